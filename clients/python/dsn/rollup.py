"""A rollup, through the URL of its observer or sequencer. docs/build/clients.md."""

from __future__ import annotations

import contextlib
import math
import os
import re
import secrets
import threading
import time
import urllib.parse
from collections.abc import Callable
from functools import partial
from typing import Any, TypeVar

from dsn import bridge
from dsn.address import address_bytes, address_text
from dsn.bridge import Operation, RollupNode, Send, SendBatch, WithdrawalStatus
from dsn.call import (LIFETIME_SECONDS_MAX, NEVER, Call, Signer, action_of, address_of, is_call, scheme_of,
                      transaction_hash)
from dsn.call_records import CallRecords
from dsn.call_status import CallStatus, ask_call_status
from dsn.call_store import CallStore, SqliteStore
from dsn.deposit_checks import DepositChecks, check_refund
from dsn.endpoints import RollupEndpoints, is_permanent, server_wait_ms
from dsn.errors import Error, Refused, Unreachable, Unsure
from dsn.items import ItemSearch
from dsn.network import check_index, check_seconds, check_type
from dsn.origination import Origination, Originations
from dsn.outcome import BridgeInfo, Deposit, Info, Outcome, Page, State, read_info, read_outcome, read_page, read_state
from dsn.payments import Order, Payments, PendingCall
from dsn.positions import Position
from dsn.receivers import Receivers
from dsn.rollup_server import last_history, read_at
from dsn.server import Server
from dsn.stream import OnStatus, Stream
from dsn.submission import Submission, is_untaken
from dsn.table_routes import TableRoutes, ask_state
from dsn.tables import Freshness, Table, TableInfo, check_history, is_lasting
from dsn.tokens import Ticket

T = TypeVar("T")

LIFETIME_SECONDS = 600
DEFAULT_STEPS = 10_000_000  # what the default maximum fee pays for
INFO_SECONDS = 60.0  # for which the address, the fees and the clock's offset are reused
POLL_SECONDS = 0.25
# A call gets these causes if it was made from an info that no longer holds.
STALE_INFO_CAUSES = ("fee", "expired", "lifetime", "signature", "malformed")
PAGE_OUTCOMES_MAX = 1000
NO_ID: Any = ...  # an id that is None by mistake must not turn the protection off


class Rollup:
    """One URL is enough; the others are tried when it fails. `timeout` is for one exchange, and each `wait` for a whole
    method with its retries, both in seconds. Threads can share the object. Its reads reflect every outcome that it has
    returned. It takes answers only from the rollup `address`, or else from the first one that answers. It signs and
    deposits nothing if the URL names another `bridge`. An operation that pays on Tezos needs both options, and a
    deposit also `tezos_url`. Each `allow_` option overrides one refusal of a deposit.

    `store` keeps the calls that have an id: the path of an SQLite file, or a CallStore. An id is remembered for
    `store_keep` seconds after its last result. With `store_calls_max` calls in the store, a new id is refused."""

    def __init__(self, *urls: str, token: str | None = None, timeout: float = 15.0,
                 rollup_node_url: str | None = None, tezos_url: str | None = None, address: str | None = None,
                 bridge: str | None = None, ethereum_url: str | None = None, any_receiver: bool = False,
                 allow_foreign_bridge: bool = False, allow_whitelist: bool = False, allow_halted: bool = False,
                 allow_pending_upgrade: bool = False, store: str | os.PathLike[str] | CallStore | None = None,
                 store_keep: float = 30 * 86_400.0, store_calls_max: int = 100_000) -> None:
        if not urls:
            raise ValueError("expected the URL of at least one observer or sequencer")
        for url in urls:
            check_type("url", url, str)
        check_seconds("timeout", timeout)
        self._endpoints = RollupEndpoints(urls, token, timeout, address)
        self._node = RollupNode(rollup_node_url, timeout, self._known_address) if rollup_node_url else None
        self._tezos = Server(tezos_url) if tezos_url else None
        self._originations = Originations(self._tezos, timeout, allow_foreign_bridge)
        self._checks = DepositChecks(self._tezos, timeout, allow_whitelist, allow_halted, allow_pending_upgrade)
        self._receivers = Receivers(any_receiver, self._tezos, ethereum_url, timeout)
        self._tables = TableRoutes(self._read_state)
        self._contract = bridge
        self._is_pinned = bool(address and bridge)
        self._lock = threading.Lock()
        self._may_be_dev = False  # `dsn dev` can move its time, so its info is never reused
        self._items_applied: dict[Server, Position] = {}
        self._info: tuple[Info, float] | None = None  # with its monotonic time
        self._matched: set[int] = set()  # items that a deposit or a forced call has returned
        self._searches = 0
        records = open_records(store, store_keep, store_calls_max)
        self._payments = Payments(records, self._endpoints, self._known_address, self.send) if records else None

    def info(self, wait: float = 10.0) -> Info:
        info = self._ask("/v1/rollup", {}, read_info, wait)
        contract = info.bridge.contract if info.bridge else "none"
        if self._contract not in (None, contract):
            raise Error(f"the URL names the bridge {contract}, expected {self._contract}")
        self._may_be_dev = info.rewinds is not None
        self._info = info, time.monotonic()
        return info

    # ---- calls ----

    def prepare(self, signer: Signer, action: str, *, max_fee: int | None = None, expires: int | None = None,
                wait: float = 10.0) -> Call:
        """A call with a random nonce. `expires` is in seconds since 1970; the default is ten minutes from now."""
        scheme_of(signer)
        info, age = self._recent_info(wait)
        if signer.scheme not in info.wallets and age > 0:
            info, age = self.info(wait), 0.0
        if signer.scheme not in info.wallets:
            raise ValueError(f"signer: this rollup accepts {', '.join(info.wallets) or 'no wallets'}, "
                             f"got {signer.scheme}")
        if expires is None:
            expires = int(info.time_ms / 1000 + age) + LIFETIME_SECONDS
        if max_fee is None:
            max_fee = info.fees.price(len(Call(info.address, action, 0, 0, 0).encode(signer)), DEFAULT_STEPS)
            max_fee += info.surcharges.get(signer.scheme, 0)
        call = Call(info.address, action, secrets.randbits(64), expires, max_fee, 2 if 2 in info.call_versions else 1)
        self._receivers.check_action(info, action)
        return call

    def sign(self, signer: Signer, action: str, *, max_fee: int | None = None, expires: int | None = None,
             wait: float = 10.0) -> bytes:
        """A new call, for send() or force(). Store the bytes first if the program must survive a crash."""
        return self.prepare(signer, action, max_fee=max_fee, expires=expires, wait=wait).signed_by(signer)

    def send(self, transaction: bytes, wait: float = 60.0) -> Outcome:
        """The outcome of a signed call, also a failed one. Sending it again returns the same outcome. Raises Rejected
        if this copy was not ordered, and Unsure if it may have been. No error allows a new signature."""
        check_call(transaction)
        check_seconds("wait", wait)
        try:
            return self._check_info(Submission(transaction).run(self._endpoints, wait))
        except Error:
            self._info = None
            raise

    def call_status(self, transaction: bytes, wait: float = 60.0) -> CallStatus:
        """What became of a signed call. Waits while it is pending, and sends no copy to be ordered. Sign the same
        action again only if the result's `may_sign_again` is true."""
        check_call(transaction)
        check_seconds("wait", wait)
        status = ask_call_status(self._endpoints, transaction, wait).status
        if status.outcome is not None:
            self._check_info(status.outcome)
        return status

    def call(self, signer: Signer, action: str, *, max_fee: int | None = None, expires: int | None = None,
             wait: float = 60.0, id: str = NO_ID) -> Outcome:
        """sign() once, then send(). Every Error that follows the signing has the bytes as `transaction`. With an `id`,
        such as an order's number, it can be repeated after any result or error, and is applied at most once."""

        def sign(seconds: float) -> bytes:
            if id is not NO_ID and isinstance(expires, int):  # the stored call would block its id until it is valid
                info, age = self._recent_info(seconds)
                if expires > info.time_ms / 1000 + age + LIFETIME_SECONDS_MAX:
                    raise ValueError(f"expires: expected a time within 24 hours for a call with an id, got {expires}")
            return self.sign(signer, action, max_fee=max_fee, expires=expires, wait=seconds)

        check_seconds("wait", wait)
        if id is NO_ID:
            return self.send(sign(wait), wait)
        if expires == NEVER:
            raise ValueError("expires: expected a time for a call with an id, got NEVER")
        return self._need_payments().call(id, Order(address_of(signer), action, sign), wait)

    def pending_calls(self, wait: float = 60.0) -> list[PendingCall]:
        """This rollup's calls with an id whose final result the application has not been told, oldest first."""
        check_seconds("wait", wait)
        return self._need_payments().pending(wait)

    def resume_call(self, id: str, *, final: bool = False, wait: float = 60.0) -> CallStatus | None:
        """Sends the stored call again unless it has run, and never signs. Returns once it has an outcome, with `final`
        a final one, or can never run. None if the store lacks the id. Raises Unsure after `wait`."""
        check_seconds("wait", wait)
        return self._need_payments().resume(id, final, wait)

    def forget_call(self, id: str, wait: float = 60.0) -> bool:
        """Removes the stored call, so that the id pays again. False if the store lacks the id. Raises Error while the
        call is pending, unless the rollup refuses it for its `lifetime`."""
        check_seconds("wait", wait)
        return self._need_payments().forget(id, wait)

    def dry_run(self, signer: Signer, action: str, *, max_fee: int | None = None, wait: float = 30.0) -> Outcome:
        """What the call would do now. Nothing is signed or ordered."""
        transaction = self.prepare(signer, action, max_fee=max_fee, wait=wait).encode(signer)

        def attempt(server: Server, seconds: float, after: Position) -> Outcome:
            return ask(server, seconds, "/v1/dry-run", {"after": after.preblock, **after.query()},
                       lambda said: read_outcome(said["outcome"]), transaction)

        return self._check_info(self._read_state(attempt, Freshness(False, None, wait)))

    # ---- reads ----

    def outcome(self, name: str, *, final: bool = False, wait: float = 60.0) -> Outcome:
        """By a transaction's hash, item-N, withdrawal-N, end-N or timer-N-K. Raises Refused (404) if it is unknown
        after `wait`, and Unreachable if it is not final by then."""
        if not re.fullmatch("(0x)?[0-9a-fA-F]{64}|(item|withdrawal|end|timer-[0-9]{1,20})-[0-9]{1,20}", name):
            raise ValueError(f"id: expected a hash, item-N, withdrawal-N, end-N or timer-N-K, got {name!r}")

        def read(said: Any) -> Outcome:
            outcome = read_outcome(said)
            if final and outcome.finality != "final":
                raise ValueError("the outcome is not final yet")
            return outcome

        query = {"wait": "final" if final else "optimistic"} if wait else {}
        try:
            return self._ask(f"/v1/outcomes/{name.removeprefix('0x').lower()}", query, read, wait)
        except Refused as refusal:
            if refusal.code == "behind":
                raise Unreachable(str(refusal)) from refusal
            raise

    def state(self, path: str, *, final: bool = False, after: int | None = None, wait: float = 60.0,
              history: str | None = None) -> State:
        """The value after pre-block `after` or a later one. The default is that of the newest outcome returned. With
        the `history` of the result that gave that index, another chain raises Refused (409 wrong_chain)."""
        check_type("path", path, str)
        freshness = Freshness(final, after, wait, history)

        def attempt(server: Server, seconds: float, least: Position) -> State:
            return ask_state(server, seconds, least, freshness, "/v1/state", {"path": path}, read_state)

        return self._read_state(attempt, freshness)

    def tables(self, *, final: bool = False, after: int | None = None, wait: float = 60.0,
               history: str | None = None) -> list[TableInfo]:
        """The application's tables, with their fields and numbers of rows."""
        return self._tables.tables(Freshness(final, after, wait, history))

    def table(self, name: str) -> Table:
        """Sends no request. A read raises Refused (404 no_table) if the application has no such table."""
        return Table(self._tables, name)

    def history(self, account: str, *, limit: int = 100, before: str | None = None, wait: float = 60.0) -> Page:
        """A page of the outcomes that name an account, newest first. `before` is the `cursor` of the previous page."""
        address_bytes(account)
        if type(limit) is not int or not 1 <= limit <= PAGE_OUTCOMES_MAX:
            raise ValueError(f"limit: expected an integer from 1 to {PAGE_OUTCOMES_MAX}, got {limit!r}")
        if before is not None and not (isinstance(before, str) and re.fullmatch("[0-9.]+", before)):
            raise ValueError(f"before: expected the cursor of a page, got {before!r}")
        query = {"account": account, "order": "desc", "limit": limit}
        if before is not None:
            return self._ask("/v1/outcomes", {**query, "after": before}, lambda said: read_page(said, 0), wait)

        def attempt(server: Server, seconds: float, least: Position) -> Page:
            return ask(server, seconds, "/v1/outcomes", {**query, **least.query()},
                       lambda said: read_page(said, least.preblock))

        return self._read_state(attempt, Freshness(False, None, wait))

    def events(self, *, account: str | None = None, event: str | None = None, kind: str | None = None,
               token: str | None = None, after: str | int | None = None, patience: float = math.inf,
               on_status: OnStatus | None = None, connect: bool = True, history: str | None = None,
               rows: bool = False) -> Stream:
        """Outcomes from now on, or after a cursor or a pre-block. It reconnects until it is closed, or until no
        endpoint has answered for `patience` seconds. `on_status` gets "online" and None, or "offline" and the cause, at
        each change. Returns once it is connected. Without `connect` the first read connects, so that close() can end
        that wait too. A new network at the URL raises Refused (409 wrong_rollup). `history` is as for state(). With
        `rows`, each outcome has the rows of tables that it has changed."""
        check_history(history)
        check_seconds("patience", patience)
        if on_status is not None and not callable(on_status):
            raise TypeError(f"on_status: expected a function, got {type(on_status).__name__}")
        given = {"account": account, "event": event, "kind": kind, "token": token, "rows": "true" if rows else None}
        filters = {name: value for name, value in given.items() if value is not None}
        return Stream(self._endpoints, filters, "" if after is None else str(after), patience, self._note,
                      on_status, connect, history)

    # ---- the bridge ----

    def deposit_operation(self, receiver: str, mutez: int, *, source: str | None = None) -> Operation:
        """`source` is the account that will sign. It is needed unless the kernel can refund every account."""
        info = self.info()
        operation = self._deposit_operation(info, receiver, mutez, source, is_simulated=False)
        self._check_on_tezos(info)
        return operation

    def deposit_token_operations(self, receiver: str, token: str | Ticket, amount: int, *,
                                 source: str | None) -> list[Operation]:
        """For one batch that `source` signs."""
        info = self._info_for_tokens(source, is_simulated=False)
        self._receivers.check_deposit(info, receiver)
        contract = bridge_of(info).contract
        operations = bridge.deposit_token_operations(contract, info.address, receiver, token, amount, source)
        self._check_on_tezos(info)
        return operations

    def inspect_bridge(self) -> Origination:
        """Whether the bridge has DSN's code and started empty. Asks the L1 node `tezos_url`."""
        return self._originations.inspect(bridge_of(self._recent_info()[0]).contract)

    def force_operation(self, transaction: bytes) -> Operation:
        operation = self._force_operation(transaction)
        self._check_pinned()
        return operation

    def deposit(self, receiver: str, mutez: int, *, source: str | None = None, send: Send | None = None,
                wait: float = 300.0) -> Outcome:
        """Sends the operation once, by `send` or else to the local L1. Returns the outcome of the next deposit of this
        amount to this receiver from `source`, which is the account that `send` signs for."""
        wanted = Deposit(mutez, address_text(address_bytes(receiver)))
        enter: Callable[[], object]
        if send:
            enter = partial(send, self.deposit_operation(receiver, mutez, source=source))
        else:
            source = source or bridge.LOCAL_SOURCE
            operation = self._deposit_operation(self.info(), receiver, mutez, source, is_simulated=True)
            enter = partial(self._need_node().send_locally, operation, source)
        return self._enter(enter, self._deposit_matcher(wanted, source, wait), wait)

    def deposit_token(self, receiver: str, token: str | Ticket, amount: int, *, source: str | None = None,
                      send_batch: SendBatch | None = None, wait: float = 300.0) -> Outcome:
        """Like deposit(), for 0.1 tez. `source` is the account that `send_batch` signs for. It also gets a refund."""
        text = bridge.deposited_token(token, amount)
        wanted = Deposit(amount, address_text(address_bytes(receiver)), text)
        enter: Callable[[], object]
        if send_batch:
            enter = partial(send_batch, self.deposit_token_operations(receiver, token, amount, source=source))
        else:
            source = source or bridge.LOCAL_SOURCE
            self._receivers.check_deposit(self._info_for_tokens(source, is_simulated=True, wait=wait), receiver)
            enter = partial(self._need_node().deposit_token_locally, receiver, text, amount, source)
        return self._enter(enter, self._deposit_matcher(wanted, source, wait), wait)

    def force(self, transaction: bytes, *, send: Send | None = None, wait: float = 300.0) -> Outcome:
        """Sends signed bytes through L1, for 1 tez. Returns the outcome of the copy that ran, this one or another."""
        name = transaction_hash(transaction)
        try:
            operation = self.force_operation(transaction) if send else self._force_operation(transaction)
            outcome = self._enter(partial(self._sender(send), operation), lambda item: item.hash == name, wait)
            if self._check_info(outcome).status not in ("duplicate", "refused"):
                return outcome
            # The kernel refuses an expired copy, also of a call that ran, and maybe with another signature.
            with contextlib.suppress(Error):
                if is_call(transaction) and (ran := self.call_status(transaction, wait=0).outcome):
                    return ran
            return self.outcome(name, wait=wait)
        except Error as error:
            error.transaction = transaction
            raise

    def withdrawal(self, name: str) -> WithdrawalStatus:
        """How far withdrawal-N has come."""
        return bridge.read_withdrawal(name, lambda path: self.state(path).value,
                                      lambda path: self.state(path, final=True, after=0).value, self._find_node())

    def execute_withdrawal(self, name: str, *, send: Send | None = None, wait: float = 60.0) -> WithdrawalStatus:
        """Waits until the withdrawal is executable, and executes its message unless someone has. The contract then
        holds the tez or tokens for claim()."""
        node, end, is_sent = self._need_node(), time.monotonic() + wait, False
        while (withdrawal := self.withdrawal(name)).status != "executed":
            if withdrawal.status == "expired" or time.monotonic() >= end:
                raise Error(f"{name} is {withdrawal.status}" + (", although its execution was sent" if is_sent else ""))
            if withdrawal.status == "executable" and not is_sent:
                is_sent = True
                if send:
                    send(node.execute_operation(self._recent_info()[0].address, withdrawal))
                else:
                    node.post_to_local_l1("execute", {"outbox_level": withdrawal.outbox_level,
                                                      "message_index": withdrawal.message_index})
            time.sleep(POLL_SECONDS)
        return withdrawal

    def claim(self, owner: str, token: str | None = None, *, send: Send | None = None) -> None:
        """Has the contract pay an address all its executed withdrawals of tez, or of this token."""
        operation = bridge.claim_operation(bridge_of(self._recent_info()[0]).contract, owner, token)
        self._sender(send)(operation)

    # ---- private ----

    def _ask(self, path: str, query: dict[str, Any], read: Callable[[Any], T], wait: float) -> T:
        def gives_up(failure: Error) -> bool:
            is_absent = isinstance(failure, Refused) and failure.status == 404 and "wait" not in query
            return is_absent or is_permanent(failure)

        check_seconds("wait", wait)
        return self._endpoints.retry(lambda server, seconds: ask(server, seconds, path, query, read), wait, gives_up)

    def _read_state(self, attempt: Callable[[Server, float, Position], T], freshness: Freshness) -> T:
        """`attempt` gets a server, its seconds, and the least position to accept."""

        def attempt_fresh(server: Server, seconds: float, seen: Position) -> T:
            if freshness.after is not None:
                return attempt(server, seconds, Position(seen.history, freshness.after))
            if not freshness.final:
                self._check_items(server, seconds, seen)
            return attempt(server, seconds, seen)

        def attempt_at(server: Server, seconds: float) -> T:
            if freshness.history:
                return attempt_fresh(server, seconds, self._endpoints.positions.of(freshness.history))
            return read_at(server, partial(attempt_fresh, server, seconds))

        return self._endpoints.retry(attempt_at, freshness.wait, is_lasting)

    def _check_items(self, server: Server, seconds: float, seen: Position) -> None:
        """An item can run between two pre-blocks, so `after` does not show that another sequencer has applied it."""
        known = self._items_applied.get(server, Position())
        if seen.item > (known.item if known.history == seen.history else 0):
            applied = server.call("/v1/rollup", lambda said: int(said["bridge"]["applied"]), seconds)
            if applied < seen.item:
                raise Unreachable(f"{server.url}: it has not applied item-{seen.item} yet")
            self._items_applied[server] = Position(seen.history, item=applied)

    def _note(self, outcome: Outcome, history: str) -> None:
        self._endpoints.positions.note(history, outcome.preblock, outcome.item)

    def _check_info(self, outcome: Outcome) -> Outcome:
        if outcome.cause in STALE_INFO_CAUSES:
            self._info = None
        return outcome

    def _recent_info(self, wait: float = 10.0) -> tuple[Info, float]:
        """With its age in seconds."""
        known = self._info
        if known is None or self._may_be_dev or time.monotonic() - known[1] > INFO_SECONDS:
            return self.info(wait), 0.0
        return known[0], time.monotonic() - known[1]

    def _info_for_tokens(self, source: str | None, is_simulated: bool, wait: float = 10.0) -> Info:
        info = self.info(wait)
        if self._tezos:
            bridge.check_takes_tokens(self._tezos, bridge_of(info).contract, self._endpoints.timeout)
        if bridge_of(info).tokens is None:
            raise Error("this rollup's kernel predates tokens, so the deposit could be locked")
        check_refund(bridge_of(info), source)
        self._check_exits(info, is_simulated)
        return info

    def _check_exits(self, info: Info, is_simulated: bool) -> None:
        """`info` must be new, because a notice may have ended since a reused one."""
        self._checks.check_halt(info.halt, is_simulated)
        self._checks.check_announcements(info.announcements, is_simulated)

    def _check_pinned(self) -> None:
        """A server could name a rollup of its own, or a genuine bridge that this rollup ignores."""
        if not self._is_pinned:
            raise Error("an operation that pays on Tezos needs the options `address` (sr1...) and `bridge` (KT1...) of "
                        "Rollup; take them from the rollup's operator, and check them with dsn verify-rollup")

    def _check_on_tezos(self, info: Info) -> None:
        self._check_pinned()
        self._originations.require(bridge_of(info).contract)
        self._checks.check_whitelist(info.address)

    def _deposit_matcher(self, wanted: Deposit, source: str | None, wait: float) -> Callable[[Outcome], bool]:
        """The log names the account that signed the operation, which is never a contract."""
        payer = address_bytes(bridge.tezos_address("source", source)["string"])
        if payer[:1] != b"\0":
            return lambda item: item.deposit == wanted
        return lambda item: item.deposit == wanted and self._item_source(item, wait) in (None, payer[1:])

    def _item_source(self, item: Outcome, wait: float) -> bytes | None:
        """None if the server does not show the item."""
        try:
            read = partial(self.state, f"/log/{item.item}", wait=wait)
            logged = read(after=0).value or read().value  # the second waits for a server that has the item
        except Refused as refusal:
            if refusal.status not in (403, 404):
                raise
            return None
        return None if logged is None else logged[4:25]

    def _deposit_operation(self, info: Info, receiver: str, mutez: int, source: str | None,
                           is_simulated: bool) -> Operation:
        self._receivers.check_deposit(info, receiver)
        check_refund(bridge_of(info), source)
        operation = bridge.deposit_operation(bridge_of(info).contract, info.address, receiver, mutez)
        self._check_exits(info, is_simulated)
        return operation

    def _force_operation(self, transaction: bytes) -> Operation:
        info, _ = self._recent_info()
        operation = bridge.force_operation(bridge_of(info).contract, info.address, transaction)
        self._receivers.check_forced(bridge_of(info), action_of(transaction), lambda: self.state("/state/kinds").value)
        return operation

    def _sender(self, send: Send | None) -> Send:
        return send or self._need_node().send_locally

    def _known_address(self, wait: float = 10.0) -> str:
        return self._endpoints.rollup.known.get("rollup") or self.info(wait).address

    def _need_payments(self) -> Payments:
        if self._payments is None:
            raise TypeError('a call with an id needs the option `store` of Rollup, such as store="calls.db"')
        return self._payments

    def _find_node(self) -> RollupNode | None:
        if self._node is None and (url := self._recent_info()[0].rollup_node_url):
            return RollupNode(url, self._endpoints.timeout, self._known_address)
        return self._node

    def _need_node(self) -> RollupNode:
        if node := self._find_node():
            node.check_rollup()
            return node
        raise Error("this URL names no rollup node: pass rollup_node_url to Rollup; on Tezos, also pass `send`")

    def _enter(self, send: Callable[[], object], matches: Callable[[Outcome], bool], wait: float) -> Outcome:
        """Sends the operation, and returns the outcome of its item. Concurrent equal operations each take another
        item."""

        def claim(number: int) -> bool:
            with self._lock:
                is_free = number not in self._matched
                self._matched.add(number)
                return is_free

        check_seconds("wait", wait)
        with self._lock:
            self._searches += 1
        try:
            # This sequencer may be behind the items that another one has given.
            known, endpoints = bridge_of(self.info(wait)), self._endpoints
            seen = endpoints.positions.of(last_history(endpoints.servers[endpoints.preferred]))
            search = ItemSearch(known, seen.item, self._find_node())
            try:
                send()
            except (Refused, Unreachable) as failure:
                if is_untaken(failure):
                    raise
                raise Unsure(search.place, failure) from failure
            try:
                return search.run(lambda number, left: self.outcome(f"item-{number}", wait=left),
                                  lambda left: bridge_of(self.info(left)), matches, claim, wait)
            except (Refused, Unreachable) as failure:
                raise Unsure(search.place, failure) from failure
        finally:
            with self._lock:
                self._searches -= 1
                if self._searches == 0:
                    self._matched.clear()


def ask(server: Server, seconds: float, path: str, query: dict[str, Any], read: Callable[[Any], T],
        body: bytes | None = None) -> T:
    """A request with a query can wait at the server."""
    limit = {"timeout_ms": server_wait_ms(seconds)} if query else {}
    text = urllib.parse.urlencode({**query, **limit}, safe="/")
    return server.call(f"{path}?{text}" if text else path, read, seconds, body)


def open_records(store: str | os.PathLike[str] | CallStore | None, keep: float, calls_max: int) -> CallRecords | None:
    check_seconds("store_keep", keep)
    check_index("store_calls_max", calls_max)
    if keep < 0:
        raise ValueError(f"store_keep: expected a number of seconds from 0, got {keep}")
    if isinstance(store, (str, os.PathLike)):
        store = SqliteStore(store)
    if store is not None and not isinstance(store, CallStore):
        raise TypeError(f"store: expected a path, or an object with get, swap and keys, got {type(store).__name__}")
    return None if store is None else CallRecords(store, keep, calls_max)


def check_call(transaction: bytes) -> None:
    check_type("transaction", transaction, bytes)
    if not is_call(transaction):
        raise ValueError("transaction: expected a wallet call, because other bytes would run again when resent")


def bridge_of(info: Info) -> BridgeInfo:
    if info.bridge is None:
        why = ": its wrapped kernel has its own contracts" if info.wrapped else ""
        raise Error(f"this rollup has no bridge{why}")
    return info.bridge

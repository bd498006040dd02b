"""A rollup with the payments kernel of release 0.2.0 upgrades to today's example, on Octez or on dsn-rollup.

Every balance must stay readable in every way, whether or not it has moved to a table. No call may run again."""

import collections
import concurrent.futures
import itertools
import threading
from collections.abc import Callable
from typing import Any

import tests.lib.package  # noqa: F401
from tests.lib.harness import check, step
from tests.lib.sandbox import get

import dsn  # isort: skip

APPLICATION = "examples/payments"
KERNEL = "tests/kernel/wallets/payments.wasm"  # today's
TEZ = 1_000_000
WAIT = 300
CALLS_MAX = 2000  # of the traffic

Holding = tuple[str, str | None]  # an account, and a token or None for tez


def old_path(holding: Holding) -> str:
    account, token = holding
    key = dsn.address_bytes(account) + (dsn.token_bytes(token) if token else b"")
    return f"/state/app/{'token' if token else 'balance'}/{key.hex()}"


class Users:
    """They keep their own books. `send` is the client's function for L1 operations, or None on dsn-rollup."""

    def __init__(self, rollup: dsn.Rollup, node_url: str, token: str, send: Callable[..., Any] | None = None) -> None:
        self.rollup, self.node_url, self.token, self.send = rollup, node_url, token, send
        self.alice, self.bob, self.idle, self.newcomer = (dsn.TezosSigner(bytes([n] * 32)) for n in range(1, 5))
        self.books: collections.Counter[Holding] = collections.Counter()
        self.calls: list[tuple[bytes, dsn.Outcome]] = []

    def pay(self, sender: dsn.TezosSigner, receiver: dsn.TezosSigner, amount: int, token: str | None = None) -> None:
        what = f"{amount} of {token}" if token else f"{amount / TEZ:.6f} tez"
        call = self.rollup.sign(sender, f"pay {what} to {receiver.address}", max_fee=1000, wait=WAIT)
        outcome = self.rollup.send(call, WAIT)
        check(outcome.ok == (amount < self.books[sender.address, token]), f"{outcome}; the books have {self.books}")
        self.calls.append((call, outcome))
        self.books[sender.address, None] -= outcome.fee
        self.books[sender.address, token] -= amount * outcome.ok
        self.books[receiver.address, token] += amount * outcome.ok

    def begin(self, source: str | None = None) -> None:
        send = self.send
        self.rollup.deposit(self.alice.address, 30 * TEZ, source=source, send=send, wait=WAIT)
        self.rollup.deposit_token(self.alice.address, self.token, 10**25, source=source, wait=WAIT,
                                  send_batch=(lambda operations: send(*operations)) if send else None)
        self.books.update({(self.alice.address, None): 30 * TEZ, (self.alice.address, self.token): 10**25})
        for receiver in self.bob, self.idle:
            self.pay(self.alice, receiver, 5 * TEZ)
            self.pay(self.alice, receiver, 10**24, self.token)
        self.pay(self.bob, self.alice, 6 * TEZ)  # fails, but could succeed later
        self.check_balances(unmoved=set(self.books))

    def trade_during(self, upgrade: Callable[[], None]) -> None:
        is_done = threading.Event()

        def trade() -> None:
            for number in range(1, CALLS_MAX):
                self.pay(self.alice, self.bob, number)
                if is_done.wait(0.2):
                    return

        before = len(self.calls)
        with concurrent.futures.ThreadPoolExecutor(1) as pool:
            trading = pool.submit(trade)
            try:
                upgrade()
            finally:
                is_done.set()
            trading.result()
        step(f"the kernel was upgraded during {len(self.calls) - before} payments")
        self.pay(self.alice, self.bob, 2 * TEZ)
        self.pay(self.alice, self.newcomer, 7, self.token)
        self.pay(self.bob, self.idle, 10**25, self.token)  # fails
        self.check_balances(self.untouched())

    def untouched(self) -> set[Holding]:
        return {(self.idle.address, None), (self.idle.address, self.token), (self.bob.address, self.token)}

    def check_balances(self, unmoved: set[Holding]) -> None:
        last = self.rollup.outcome(self.calls[-1][1].id, final=True, wait=WAIT).preblock
        node = dsn.NodeReader(self.node_url)
        for holding, amount in self.books.items():
            path = old_path(holding)
            found = [reader.state(path, final=final, after=last, wait=WAIT).number
                     for reader in (self.rollup, node) for final in (False, True)]
            check(found == [amount] * 4, f"{holding} has {found}; the books have {amount}")
            stored = get(f"{self.node_url}/global/block/head/durable/wasm_2_0_0/value?key={path}")
            check((stored is not None) == (holding in unmoved), f"the storage has {stored} for {holding}")
        if unmoved == set(self.books):
            return
        for reader, final in itertools.product((self.rollup, node), (False, True)):
            rows = {(row.key["account"], row.key.get("token")): row.value[field]
                    for name, field in (("balance", "balance"), ("token", "amount"))
                    for row in reader.table(name).scan(final=final, after=last, wait=WAIT)}
            check(rows == dict(self.books), f"the tables have {rows}; the books have {self.books}")
        step(f"{len(self.books)} balances are right in the tables and at the old paths; {len(unmoved)} are unmoved")

    def repeat_calls(self, cluster: Any) -> None:
        """Sends every call straight to the members again, and forces calls of both kernels through L1."""
        last = 0
        for size, group in itertools.groupby(sorted((call for call, _ in self.calls), key=len), len):
            calls, file = list(group), cluster.new_file("calls", "")
            file.write_bytes(b"".join(calls))
            receipts = cluster.submit([1], "call", "--file", file, "--count", len(calls), "--interval", "0ms",
                                      size=size).finish(WAIT)
            check(len(receipts) == len(calls), f"{len(receipts)} of {len(calls)} copies were ordered")
            last = max(last, *(receipt.index for receipt in receipts))
        self.rollup.state("/index", after=last, wait=WAIT)

        items = self.rollup.info().bridge.items  # unlike `applied`, this does not fall while the sequencer rewinds
        for number, (call, first) in enumerate((self.calls[0], self.calls[4], self.calls[-2]), items + 1):
            self.rollup.force(call, send=self.send, wait=WAIT)
            copy = self.rollup.outcome(f"item-{number}", wait=WAIT)
            check((copy.hash, copy.status, copy.cause) == (first.hash, "duplicate", first.cause), f"forced: {copy}")
        self.pay(self.alice, self.bob, 1)
        self.check_balances(self.untouched())
        step(f"copies of {len(self.calls) - 1} calls changed nothing")

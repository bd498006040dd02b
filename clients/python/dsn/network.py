"""A DSN network, through its observers."""

import hashlib
import math
import re
import time
from binascii import unhexlify
from collections.abc import Mapping
from dataclasses import dataclass, replace
from functools import partial
from typing import Any, Callable, Dict, List, Optional, Tuple, TypeVar, Union

from dsn.endpoints import Endpoints, is_permanent
from dsn.errors import Refused, Unreachable, Unsure
from dsn.follow import DIGEST, PAUSE_SECONDS, PreBlock, follow
from dsn.handovers import Handovers, join_pages, newest_epoch
from dsn.proof import Document, Lineage, ProofError, Proven, check_namespace, verify_with
from dsn.server import Origin, Server
from dsn.stop import Endless, pause

T = TypeVar("T")

PLACES_MAX = 10_000  # find() asks for no further page once it has this many
UNSURE_MAX = 10_000  # submissions that a Network can continue


@dataclass(frozen=True)
class Receipt:
    hash: str  # BLAKE2b-256 of the transaction
    preblock: int  # the index of the one that it is in
    has_read: Optional[bool] = None  # whether a wrapped kernel's guest has read all its messages; None: unknown
    dropped: Optional[bool] = None  # whether its wrapper has dropped it, so that it had no effect; None: unknown


@dataclass(frozen=True)
class Level:
    level: int  # of the rollup's chain
    seen: int  # when the observer learnt of it, ms since 1970


@dataclass(frozen=True)
class Place:
    preblock: int
    position: int  # in the pre-block, from 0
    timestamp: int  # of the pre-block, ms since 1970
    applied: Optional[Level]  # by the rollup; None: not yet
    finalized: Optional[Level]  # for good


@dataclass(frozen=True)
class Transaction:
    hash: str
    size: int
    data: Optional[bytes]  # None for large ones: a proof has them
    places: List[Place]  # one for each submission
    next: Optional[Dict[str, int]] = None  # None: these are all places; else find(hash, **next) gives the following ones


class Network:
    """`urls` are those of observers: one is enough, and each further one is asked when those before it fail. `timeout` is for
    one exchange, in seconds. Observers and proofs of another `namespace` are refused."""

    def __init__(self, *urls: str, token: Optional[str] = None, timeout: float = 30.0, namespace: int = 0):
        if not urls:
            raise ValueError("expected the URL of at least one observer")
        for url in urls:
            check_type("url", url, str)
        check_seconds("timeout", timeout)
        check_namespace(namespace)
        self.namespace = namespace
        chain = Origin("chain") if len(urls) > 1 else None  # with one URL, a client survives the reset of a network
        self._endpoints = Endpoints(urls, token, timeout, partial(Server, namespace=namespace, origin=chain), keeps_order=True)
        self.servers = self._endpoints.servers
        self.timeout = timeout
        self._handovers = Handovers(namespace)
        self._unsure: Dict[str, Tuple[Server, str]] = {}  # by hash: who got it, and with which ticket

    def submit(self, transaction: bytes, wait: float = 60.0, *, new_copy: bool = False) -> Receipt:
        """Returns when it is ordered. Sends it to an observer that says it is ready. If the answer is uncertain,
        resends it there in a way that cannot run it twice. After `wait` that is Unsure, and the next call with these
        bytes continues. With `new_copy` they are sent once, even if an earlier copy may still run."""
        check_type("transaction", transaction, bytes, bytearray, memoryview)
        check_seconds("wait", wait)
        end = time.monotonic() + wait
        if (earlier := self._unsure.pop(hash_of(transaction), None)) and not new_copy:
            return self._resend(*earlier, transaction, end, None)
        while True:
            answer = self.first(lambda server: self.offer(server, transaction, end, new_copy), end - time.monotonic())
            if isinstance(answer, Receipt):
                return answer
            may_pass = answer.status == 429 or answer.code == "stale_ticket"
            if not may_pass or time.monotonic() + (answer.retry_after or 0) > end:
                raise answer
            pause(answer.retry_after or PAUSE_SECONDS)

    def find(self, name: str, wait: float = 0.0, *, after: int = 0, position: int = 0) -> Transaction:
        """By its hash, with its places in the pre-blocks after index `after`; in the first of those, from `position` on. Refused
        (404) when no observer has one: with `wait`, only after so many seconds."""
        name = check_query(name, wait, after)
        check_index("position", position)
        cursor = {"after": after, "position": position}
        found = self.first(lambda server: find_at(server, name, cursor, self.timeout), wait)
        self._unsure.pop(name.lower(), None)
        return found

    def proof(self, name: str, wait: float = 0.0, *, after: int = 0, known_epoch: int = 0) -> Dict[str, Any]:
        """Of its first place after pre-block `after`. To hand on, or to keep: what verify_proof() checks. It omits the
        handovers that lead to `known_epoch`, so its verifier must have those as `known`."""
        name = check_query(name, wait, after)
        check_index("known_epoch", known_epoch)
        return join_pages(partial(self._ask_proof, name, wait, after), known_epoch)

    def _ask_proof(self, name: str, wait: float, after: int, known_epoch: int) -> Dict[str, Any]:
        path = f"/v1/transactions/{name}/proof?after={after}&linked=1&known_epoch={known_epoch}"
        return self.first(lambda server: server.call(path, dict, self.timeout), wait)

    def verify(self, name: str, committee: Document, wait: float = 0.0, known: bytes = b"", *, after: int = 0,
               strict: bool = True) -> Proven:  # fmt: skip
        """That it was ordered after pre-block `after`, without trust in any observer. `committee` and `known` as for
        verify_proof(). It fetches the headers that link a proof of an ended epoch to the known handover; without `strict`,
        only if retired keys could have forged the proof. The handovers that it has verified are not fetched again."""
        name = check_query(name, wait, after)
        check_type("committee", committee, Mapping, bytes, bytearray)
        check_type("known", known, bytes, bytearray, memoryview)

        def fetch_at(server: Server, index: int, epoch: int) -> List[bytes]:
            path = f"/v1/transactions/{name}/proof?after={after}&link_after={index}&known_epoch={epoch}"
            return server.call(path, read_link, self.timeout)

        def check(proof: Dict[str, Any], lineage: Lineage) -> Proven:
            def fetch(index: int) -> List[bytes]:
                return self.first(lambda server: fetch_at(server, index, newest_epoch(lineage)), wait)

            return verify_with(proof, lineage, strict, False, fetch)

        proven = self._handovers.verify(committee, known, partial(self._ask_proof, name, wait, after), check)
        if proven.hash != name.lower():
            raise ProofError(f"a proof of {proven.hash}, expected one of {name}")
        if proven.preblock <= after:
            raise ProofError(f"a proof for pre-block {proven.preblock}, expected one after {after}")
        return proven

    def follow(self, after: int = 0, patience: float = 60.0, *, digest: Optional[str] = None) -> Endless[PreBlock]:
        """Every pre-block behind the one with index `after`, each once, and then the new ones as they come; it does not end by
        itself. While observers fail it goes on with others: an Error when all did for `patience` seconds. Refused
        (409 wrong_chain) when their chain lacks the last pre-block given, or pre-block `after` with this `digest`.
        Any thread can close() it."""
        check_index("after", after)
        check_seconds("patience", patience)
        if digest is not None and not (after > 0 and isinstance(digest, str) and re.fullmatch(DIGEST, digest)):
            raise ValueError(f"digest: expected the 64 hex digits of pre-block `after`, got {digest!r:.70}")
        return Endless(follow(self.servers, after, digest, self.timeout, patience))

    def ask(self, path: str, read: Callable[[Any], T], wait: float) -> T:
        return self.first(lambda server: server.call(path, read, self.timeout), wait)

    def offer(self, server: Server, transaction: bytes, end: float, new_copy: bool = False) -> Union[Receipt, Refused]:
        """Submits to one observer. Raises Refused or Unreachable only where the next observer may be tried."""
        ticket = server.ready(self.timeout).new_ticket()
        try:
            return self._post(server, "none" if new_copy else ticket, transaction, end)
        except (Refused, Unreachable) as failure:
            if isinstance(failure, Refused) and failure.code in ("consensus_down", "sequencer_down"):  # not taken
                raise
            if isinstance(failure, Refused) and failure.status < 500:
                return failure
            if new_copy or not ticket:
                raise Unsure(hash_of(transaction), failure) from failure
            return self._resend(server, ticket, transaction, end, failure)

    def _post(self, server: Server, ticket: str, transaction: bytes, end: float) -> Receipt:
        def read(said: Any) -> Receipt:
            return Receipt(hash_of(transaction), int(said["preblock"]), said.get("has_read"), said.get("dropped"))

        seconds = max(end - time.monotonic(), 1.0)
        if not ticket:
            return server.call("/v1/transactions", read, seconds, transaction)
        return server.call(f"/v1/transactions?ticket={ticket}", read, min(seconds, self.timeout), transaction)

    def _resend(self, server: Server, ticket: str, transaction: bytes, end: float,
                failure: Union[Refused, Unreachable, None]) -> Receipt:
        """A refusal now says nothing about the earlier copies, so only a receipt ends the doubt."""
        while True:
            if failure is not None:
                seconds = failure.retry_after or PAUSE_SECONDS
                if is_permanent(failure) or time.monotonic() + seconds > end:
                    break
                pause(seconds)
            try:
                return self._post(server, ticket, transaction, end)
            except (Refused, Unreachable) as again:
                failure = again
        self._unsure[hash_of(transaction)] = (server, ticket)
        for oldest in list(self._unsure)[:-UNSURE_MAX]:
            self._unsure.pop(oldest, None)
        raise Unsure(hash_of(transaction), failure) from failure

    def first(self, attempt: Callable[[Server], T], wait: float) -> T:
        """What the first observer gives for which the attempt does not fail; all in turn, for `wait` seconds."""
        return self._endpoints.retry(lambda server, _: attempt(server), wait)


def hash_of(transaction: bytes) -> str:
    return hashlib.blake2b(transaction, digest_size=32).hexdigest()


def check_type(name: str, value: object, *types: type) -> None:
    if isinstance(value, bool) or not isinstance(value, types):
        raise TypeError(f"{name}: expected {types[0].__name__}, got {type(value).__name__}")


def check_seconds(name: str, value: float) -> None:
    check_type(name, value, float, int)
    if math.isnan(value):
        raise ValueError(f"{name}: expected a number of seconds, got {value}")


def check_index(name: str, value: int) -> None:
    check_type(name, value, int)
    if value < 0:
        raise ValueError(f"{name}: expected an integer from 0, got {value}")


def check_query(name: str, wait: float, after: int) -> str:
    """Returns the hash without `0x`."""
    check_type("name", name, str)
    check_seconds("wait", wait)
    check_index("after", after)
    return name[2:] if name[:2] in ("0x", "0X") else name


def read_link(answer: Any) -> List[bytes]:
    if headers := [unhexlify(header) for header in dict(answer).get("link", [])]:
        return headers
    raise ValueError("no headers that link the proof to the handover of its epoch")


def find_at(server: Server, name: str, cursor: Dict[str, int], timeout: float) -> Transaction:
    """Reads page after page from one observer, all within `timeout`."""
    deadline = time.monotonic() + timeout
    places: List[Place] = []
    while True:
        path = f"/v1/transactions/{name}?after={cursor['after']}&position={cursor['position']}"
        page = server.call(path, read_transaction, deadline - time.monotonic())
        places += page.places
        if page.next is None or len(places) >= PLACES_MAX:
            return replace(page, places=places)
        cursor = page.next


def read_level(item: Any) -> Optional[Level]:
    return Level(int(item["level"]), int(item["seen"])) if item else None


def read_place(item: Any) -> Place:
    return Place(int(item["preblock"]), int(item["position"]), int(item["timestamp"]),
                 read_level(item["applied"]), read_level(item["finalized"]))  # fmt: skip


def read_transaction(answer: Any) -> Transaction:
    data = None if answer["data"] is None else unhexlify(answer["data"])
    places = [read_place(item) for item in answer["places"]]
    cursor = {key: int(answer["next"][key]) for key in ("after", "position")} if answer.get("next") else None
    if not places:
        raise ValueError("a page without places")
    return Transaction(str(answer["hash"]), int(answer["size"]), data, places, cursor)

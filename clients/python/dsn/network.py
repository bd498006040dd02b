"""A DSN network, through its observers."""

import hashlib
import time
from binascii import unhexlify
from dataclasses import dataclass
from typing import Any, Callable, Dict, Iterator, List, Optional, TypeVar

from dsn.errors import Error, Refused, Unreachable, Unsure, sum_up
from dsn.follow import PAUSE_SECONDS, PreBlock, follow
from dsn.proof import ProofError, Proven, verify_proof
from dsn.server import Server

T = TypeVar("T")


@dataclass(frozen=True)
class Receipt:
    hash: str  # BLAKE2b-256 of the transaction
    preblock: int  # the index of the one that it is in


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


class Network:
    """`urls` are those of observers: one is enough, and each further one is asked when those before it fail. `timeout` is for
    one exchange, in seconds."""

    def __init__(self, *urls: str, token: Optional[str] = None, timeout: float = 30.0):
        if not urls:
            raise ValueError("expected the URL of at least one observer")
        self.servers = [Server(url, token) for url in urls]
        self.timeout = timeout

    def submit(self, transaction: bytes, wait: float = 60.0) -> Receipt:
        """Returns when it is ordered. Sends it once, to an observer that says it is ready, and again only to one that was too
        busy to take it. When nobody says what became of it, that is Unsure."""
        name = hashlib.blake2b(transaction, digest_size=32).hexdigest()
        end = time.monotonic() + wait
        while True:
            server = self.first(lambda server: server.ready(self.timeout), end - time.monotonic())
            try:
                seconds = max(end - time.monotonic(), 1.0)
                return server.call("/v1/transactions", lambda said: Receipt(name, int(said["preblock"])), seconds, transaction)
            except Unreachable as failure:
                raise Unsure(name, failure) from failure
            except Refused as refusal:
                if refusal.status >= 500:
                    raise Unsure(name, refusal) from refusal
                if refusal.status != 429 or time.monotonic() + (refusal.retry_after or 0) > end:
                    raise
                time.sleep(refusal.retry_after or PAUSE_SECONDS)

    def find(self, name: str, wait: float = 0.0) -> Transaction:
        """By its hash. Refused (404) when no observer has it: with `wait`, only after so many seconds."""
        return self.ask(f"/v1/transactions/{name}", read_transaction, wait)

    def proof(self, name: str, wait: float = 0.0) -> Dict[str, Any]:
        """To hand on, or to keep: what verify_proof() checks."""
        return self.ask(f"/v1/transactions/{name}/proof", dict, wait)

    def verify(self, name: str, committee: Dict[str, Any], wait: float = 0.0, known: bytes = b"") -> Proven:
        """That it was ordered, without trust in any observer. `committee` and `known` as for verify_proof()."""
        proven = verify_proof(self.proof(name, wait), committee, known)
        if proven.hash != name.lower():
            raise ProofError(f"a proof of {proven.hash}, expected one of {name}")
        return proven

    def follow(self, after: int = 0, patience: float = 60.0) -> Iterator[PreBlock]:
        """Every pre-block behind the one with index `after`, each once, and then the new ones as they come; it does not end by
        itself. While observers fail it goes on with others: an Error when all did for `patience` seconds."""
        return follow(self.servers, after, self.timeout, patience)

    def ask(self, path: str, read: Callable[[Any], T], wait: float) -> T:
        return self.first(lambda server: server.call(path, read, self.timeout), wait)

    def first(self, attempt: Callable[[Server], T], wait: float) -> T:
        """What the first observer gives for which the attempt does not fail; all in turn, for `wait` seconds."""
        end = time.monotonic() + wait
        while True:
            failures: List[Error] = []
            for server in self.servers:
                try:
                    return attempt(server)
                except (Refused, Unreachable) as failure:
                    failures.append(failure)
            error = sum_up(failures)
            if time.monotonic() >= end or (isinstance(error, Refused) and error.is_final):
                raise error
            time.sleep(PAUSE_SECONDS)


def read_level(item: Any) -> Optional[Level]:
    return Level(int(item["level"]), int(item["seen"])) if item else None


def read_place(item: Any) -> Place:
    return Place(int(item["preblock"]), int(item["position"]), int(item["timestamp"]),
                 read_level(item["applied"]), read_level(item["finalized"]))  # fmt: skip


def read_transaction(answer: Any) -> Transaction:
    data = None if answer["data"] is None else unhexlify(answer["data"])
    return Transaction(str(answer["hash"]), int(answer["size"]), data, [read_place(item) for item in answer["places"]])

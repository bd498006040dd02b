"""The stored records of calls with an id, and their bound. docs/spec/formats.md#a-clients-record-of-a-call."""

from __future__ import annotations

import contextlib
import json
import random
import threading
import time
from collections.abc import Callable, Iterator
from dataclasses import dataclass
from typing import Any

from dsn.call import transaction_hash
from dsn.call_status import Answer
from dsn.call_store import CallStore
from dsn.errors import Error

VISITS = 4  # for each new record, so that tidying outruns growth
FINAL_MS = 60_000  # after which a call is worth a question
TEXT_FIELDS = ("rollup", "id", "sender", "action", "transaction")


class Unreadable(Error):
    """Such a record may be a payment, so it is never taken for an absent one."""


@dataclass(frozen=True)
class Entry:
    key: str
    text: str  # as it was stored
    record: dict[str, Any]

    @property
    def transaction(self) -> bytes:
        return bytes.fromhex(self.record["transaction"])

    @property
    def settled(self) -> dict[str, Any] | None:
        """None while the call is in doubt."""
        settled: dict[str, Any] | None = self.record["settled"]
        return settled


# Settles a record if it can. The flag says that it is older than the time for which records are kept.
Settler = Callable[[Entry, bool], bool]


def key_of(rollup: str, name: str) -> str:
    return f"{rollup}-{transaction_hash(name.encode())}"


def now_ms() -> int:
    return int(time.time() * 1000)


class CallRecords:
    """A change returns None or False if the record has changed since it was read."""

    def __init__(self, store: CallStore, keep: float, calls_max: int) -> None:
        self._store, self._keep_ms, self._calls_max = store, 1000 * keep, calls_max
        self._lock = threading.Lock()  # for the three below
        self._count = 0  # as listed last, with this object's changes since
        self._unvisited: list[str] = []  # what is left of the last listing
        self._young: dict[str, int] = {}  # this object's new records that it has not visited, with their times

    def read(self, key: str) -> Entry | None:
        if (text := self._store.get(key)) is None:
            return None
        with contextlib.suppress(ValueError, LookupError, TypeError):
            record = json.loads(text)
            if (record["version"] == 1 and all(isinstance(record[name], str) for name in TEXT_FIELDS)
                    and isinstance(record["settled"], (dict, type(None)))
                    and key_of(record["rollup"], record["id"]) == key):
                return Entry(key, text, record)
        raise Unreadable(f"the store's record {key} is damaged, or of a later release")

    def put(self, key: str, earlier: Entry | None, call: dict[str, str]) -> Entry | None:
        entry = self._swap(key, earlier, {"version": 1, **call, "created": now_ms(), "last": None, "settled": None})
        if entry:
            with self._lock:
                self._count += earlier is None
                self._young[key] = entry.record["created"]
        return entry

    def change(self, entry: Entry, **fields: Any) -> Entry | None:
        return self._swap(entry.key, entry, entry.record | fields)

    def settle(self, entry: Entry, answer: Answer) -> bool:
        status, history = answer.status.status, answer.history
        if entry.settled and (entry.settled["status"], entry.settled["history"]) == (status, history):
            return True
        settled = {"status": status, "outcome": answer.outcome_json, "history": history, "time": now_ms()}
        return self.change(entry, settled=settled) is not None

    def in_doubt(self, rollup: str) -> Iterator[Entry]:
        for key in self._list():
            if key.startswith(f"{rollup}-") and (entry := self.read(key)) and not entry.settled:
                yield entry

    def make_room(self, rollup: str, settle: Settler) -> None:
        """Visits a few records, or all of a full store. Only those of `rollup` can be settled."""
        if not self._unvisited or self._is_full():
            keys = self._list()
            start = random.SystemRandom().randrange(len(keys) or 1)  # a short-lived program visits others each time
            with self._lock:
                self._unvisited, self._count = keys[start:] + keys[:start], len(keys)
        visits = 0
        while (visits < VISITS or self._is_full()) and (key := self._next_key(visits < VISITS // 2)):
            with contextlib.suppress(Unreadable):
                self._visit(key, rollup, settle)
            visits += 1
        if self._is_full():
            raise Error(f"nothing was signed: the store has {self._count} calls that are in doubt or recent; raise "
                        "store_calls_max or lower store_keep")

    def _list(self) -> list[str]:
        return list(self._store.keys())

    def _is_full(self) -> bool:
        return self._count >= self._calls_max

    def _next_key(self, prefers_young: bool) -> str | None:
        with self._lock:
            key = next(iter(self._young), None)
            if prefers_young and key and now_ms() - self._young[key] >= FINAL_MS:
                del self._young[key]
                return key
            return self._unvisited.pop() if self._unvisited else None

    def _visit(self, key: str, rollup: str, settle: Settler) -> None:
        if not (entry := self.read(key)):
            return
        age = now_ms() - (entry.settled["time"] if entry.settled else entry.record["created"])
        if entry.settled:
            if age >= self._keep_ms and self._store.swap(key, entry.text, None):
                with self._lock:
                    self._count -= 1
        elif entry.record["rollup"] == rollup and (age >= self._keep_ms or (entry.record["last"] and age >= FINAL_MS)):
            settle(entry, age >= self._keep_ms)

    def _swap(self, key: str, earlier: Entry | None, record: dict[str, Any]) -> Entry | None:
        text = json.dumps(record, separators=(",", ":"))
        is_swapped = self._store.swap(key, earlier.text if earlier else None, text)
        if not isinstance(is_swapped, bool):
            raise TypeError("store: expected swap() to give True or False")
        return Entry(key, text, record) if is_swapped else None

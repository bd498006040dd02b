"""The stored records of calls with an id, and their bound. docs/spec/formats.md#a-clients-record-of-a-call.

A record in doubt has a mark: another key, which is stored before the record and removed after it is settled. So a list
of the keys shows any process the few records that need a question, and it need not read the others."""

from __future__ import annotations

import contextlib
import json
import random
import re
import threading
import time
from collections.abc import Callable, Iterator
from dataclasses import dataclass
from typing import Any

from dsn.call import transaction_hash
from dsn.call_status import Answer
from dsn.call_store import CallStore
from dsn.errors import Error

VISITS = 4  # of any records for each new one, so that tidying outruns growth
FULL_VISITS = 1000  # before a full store refuses
MARK_VISITS = 2  # of records in doubt for each new one
FINAL_MS = 60_000  # after which a call is worth a question
ORPHAN_MS = 86_400_000  # after which the record of a mark will not come any more
KEY = re.compile(r"\w+-[0-9a-f]{64}(-[0-9]{1,15})?")  # with a time, it is a mark
RANDOM = random.SystemRandom()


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

    @property
    def mark(self) -> str:
        return f"{self.key}-{self.record['opened']}"


# Settles or removes a record if it can. The flag allows a failure that the application was not told.
Settler = Callable[[Entry, bool], bool]


def key_of(rollup: str, name: str) -> str:
    return f"{rollup}-{transaction_hash(name.encode())}"


def time_of(mark: str) -> int:
    return int(mark.rpartition("-")[2])


def now_ms() -> int:
    return int(time.time() * 1000)


def sealed(body: str) -> str:
    """The JSON object with its checksum as the first field."""
    return f'{{"checksum":"{transaction_hash(body.encode(errors="replace"))}",{body[1:]}'


class CallRecords:
    """A change returns None or False if the record has changed since it was read."""

    def __init__(self, store: CallStore, keep: float, calls_max: int) -> None:
        self._store, self._keep_ms, self._calls_max = store, 1000 * keep, calls_max
        self._lock = threading.Lock()  # for the three below
        self._count = 0  # as listed last, with this object's changes since
        self._marks: set[str] = set()  # likewise
        self._unvisited: list[str] = []  # what is left of the last listing

    def read(self, key: str) -> Entry | None:
        if (text := self._store.get(key)) is None:
            return None
        with contextlib.suppress(ValueError, LookupError, TypeError):
            if sealed(body := "{" + text.partition(",")[2]) == text:
                record = json.loads(body)
                if record["version"] == 1 and key_of(record["rollup"], record["id"]) == key:
                    return Entry(key, text, record)
        raise Unreadable(f"the store's record {key} is damaged, or of a later release")

    def put(self, key: str, earlier: Entry | None, call: dict[str, str]) -> Entry | None:
        entry = self._open(key, earlier, {"version": 1, **call, "created": now_ms(), "last": None, "signature": None})
        with self._lock:
            self._count += bool(entry and not earlier)
        return entry

    def reopen(self, entry: Entry) -> Entry | None:
        return self._open(entry.key, entry, entry.record)

    def note(self, entry: Entry, last: str, signature: str | None) -> None:
        """What the application is told. A signature that has once been valid stays so."""
        known = entry.record["signature"]
        fields = {"last": last, "signature": known if known == "valid" else signature or known}
        if entry.record | fields != entry.record:
            self._swap(entry.key, entry, entry.record | fields | {"since": now_ms()})

    def settle(self, entry: Entry, answer: Answer, is_news: bool = True) -> bool:
        status, history = answer.status.status, answer.history
        if entry.settled and (entry.settled["status"], entry.settled["history"]) == (status, history):
            return True
        fields = {"settled": {"status": status, "outcome": answer.outcome_json, "history": history},
                  "since": now_ms() if is_news else entry.record["since"],
                  "signature": "valid" if answer.status.outcome else entry.record["signature"]}
        if is_settled := self._swap(entry.key, entry, entry.record | fields) is not None:
            self._unmark(entry.mark)
        return is_settled

    def is_old(self, entry: Entry) -> bool:
        return bool(now_ms() - entry.record["since"] >= self._keep_ms)

    def remove(self, entry: Entry) -> bool:
        if is_removed := self._delete(entry.key, entry.text):
            self._unmark(entry.mark)
        return is_removed

    def remove_unreadable(self, key: str) -> bool:
        text = self._store.get(key)
        with contextlib.suppress(Unreadable):
            self.read(key)
            return False
        return text is not None and self._delete(key, text)

    def in_doubt(self, rollup: str) -> Iterator[Entry]:
        """Of a record that cannot be read, it gives what the mark says."""
        for mark in self._list()[1]:
            if mark.startswith(f"{rollup}-"):
                try:
                    if entry := self._marked(mark):
                        yield entry
                except Error:
                    yield self._stand_in(mark)

    def make_room(self, rollup: str, settle: Settler) -> None:
        """Visits a few records, or many of a full store. Only those of `rollup` can be settled. One that fails stops no
        other id."""
        if not self._unvisited or self._is_full():
            keys, marks = self._list()
            with self._lock:
                self._unvisited, self._count, self._marks = keys, len(keys), set(marks)
        with self._lock:
            latest = now_ms() - FINAL_MS
            due = [mark for mark in self._marks if mark.startswith(f"{rollup}-") and time_of(mark) <= latest]
        for mark in RANDOM.sample(due, min(MARK_VISITS, len(due))):
            with contextlib.suppress(Error):
                if (entry := self._marked(mark)) and entry.record["last"]:
                    settle(entry, False)
        visits = 0
        while visits < (FULL_VISITS if self._is_full() else VISITS) and (key := self._next_key()):
            with contextlib.suppress(Error):
                self._visit(key, rollup, settle)
            visits += 1
        if self._is_full():
            raise Error(f"nothing was signed: the store has {self._count} calls that are in doubt or recent; raise "
                        "store_calls_max or lower store_keep")

    def _list(self) -> tuple[list[str], list[str]]:
        """The keys of the records, and the marks."""
        found = list(filter(None, map(KEY.fullmatch, self._store.keys())))
        return [key[0] for key in found if not key[1]], [key[0] for key in found if key[1]]

    def _is_full(self) -> bool:
        return self._count >= self._calls_max

    def _next_key(self) -> str | None:
        """At random, so that a short-lived program visits others each time."""
        with self._lock:
            return self._unvisited.pop(RANDOM.randrange(len(self._unvisited))) if self._unvisited else None

    def _visit(self, key: str, rollup: str, settle: Settler) -> None:
        entry = self.read(key)
        if entry and not entry.settled and self.is_old(entry) and entry.record["rollup"] == rollup:
            entry = self.read(key) if settle(entry, True) else None
        if entry and entry.settled and self.is_old(entry):
            self.remove(entry)

    def _marked(self, mark: str) -> Entry | None:
        """The record in doubt that has this mark. A mark that a crash or a lost race has left is removed."""
        entry = self.read(mark.rpartition("-")[0])
        if entry and entry.mark == mark and not entry.settled:
            return entry
        if (entry and entry.record["opened"] >= time_of(mark)) or now_ms() - time_of(mark) >= ORPHAN_MS:
            self._unmark(mark)
        return None

    def _stand_in(self, mark: str) -> Entry:
        name = None
        with contextlib.suppress(Error):
            name = self._store.get(mark)
        return Entry(mark, "", {"id": name or "", "action": "", "sender": "", "transaction": "",
                                "created": time_of(mark), "last": "unreadable"})

    def _open(self, key: str, earlier: Entry | None, record: dict[str, Any]) -> Entry | None:
        """The marks of a key have rising times, so a late removal of one cannot hit the next."""
        opened = max(now_ms(), earlier.record["opened"] + 1 if earlier else 0)
        self._store.swap(mark := f"{key}-{opened}", None, record["id"])
        with self._lock:
            self._marks.add(mark)
        return self._swap(key, earlier, record | {"opened": opened, "since": now_ms(), "settled": None})

    def _unmark(self, mark: str) -> None:
        with self._lock:
            self._marks.discard(mark)
        with contextlib.suppress(Error):  # a mark too many does no harm
            if (text := self._store.get(mark)) is not None:
                self._store.swap(mark, text, None)

    def _delete(self, key: str, text: str) -> bool:
        is_removed = self._store.swap(key, text, None)
        with self._lock:
            self._count -= is_removed
        return is_removed

    def _swap(self, key: str, earlier: Entry | None, record: dict[str, Any]) -> Entry | None:
        text = sealed(json.dumps(record, separators=(",", ":")))
        is_swapped = self._store.swap(key, earlier.text if earlier else None, text)
        if not isinstance(is_swapped, bool):
            raise TypeError("store: expected swap() to give True or False")
        return Entry(key, text, record) if is_swapped else None

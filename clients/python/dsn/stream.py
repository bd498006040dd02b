"""The stream of outcomes. It resumes after its last event, at whichever endpoint answers, until it is closed.

If the committee was replaced, it gives a gap, and then all outcomes of the new chain."""

from __future__ import annotations

import contextlib
import time
import urllib.parse
from collections.abc import Callable, Generator
from dataclasses import dataclass, replace
from typing import Any, Optional

from dsn.changes import read_changes
from dsn.endpoints import PAUSE_SECONDS, PAUSE_SECONDS_MAX, Endpoints, is_permanent
from dsn.errors import Error, Refused, Unreachable
from dsn.outcome import Outcome, read_outcome
from dsn.rollup_server import last_history
from dsn.server import EVENT_BYTES_MAX, FOREIGN_CODE, Server, history_of, parse_json
from dsn.stop import Endless, pause

SILENCE_SECONDS = 15.0  # three of the sequencer's heartbeats

OnStatus = Callable[[str, Optional[Error]], object]  # noqa: UP045, because Python 3.9 evaluates it


@dataclass(frozen=True)
class Update:
    name: str  # optimistic, changed, final, or gap when outcomes may be missing
    outcome: Outcome | None  # None for a gap
    cursor: str  # as `after`, it resumes the stream behind this update


def read_event_outcome(server: Server, said: Any, has_rows: bool) -> Outcome:
    def ask(path: str) -> Any:
        return server.call(path, lambda part: part, SILENCE_SECONDS)

    return replace(read_outcome(said), rows=read_changes(said, ask)) if has_rows else read_outcome(said)


def read_events(server: Server, path: str, seconds: float,
                has_rows: bool = False) -> Generator[tuple[Update, str], None, None]:
    """Each with its history, and heartbeats too. It ends only with an Error."""
    with server.exchange(path, min(seconds, SILENCE_SECONDS), accept="text/event-stream") as (response, line):
        fields: dict[bytes, bytes] = {}
        while True:
            text = response.readline(EVENT_BYTES_MAX)
            if not text.endswith(b"\n"):
                raise ValueError("the stream has ended" if len(text) < EVENT_BYTES_MAX else "an event is too long")
            field, _, value = text.rstrip(b"\r\n").partition(b":")
            if field in (b"event", b"id", b"data"):
                fields[field] = value.removeprefix(b" ")
            elif not text.strip() and b"data" in fields:
                name = fields.get(b"event", b"").decode()
                has_outcome = name in ("optimistic", "changed", "final")
                outcome = read_event_outcome(server, parse_json(fields[b"data"]), has_rows) if has_outcome else None
                yield Update(name, outcome, fields.get(b"id", b"").decode()), history_of(response)
                fields = {}
                line.extend(SILENCE_SECONDS)


def is_incurable(failure: Error) -> bool:
    """An answer that is not DSN's may be a proxy's, which has no rollup behind it for now."""
    return is_permanent(failure) and isinstance(failure, Refused) and failure.code not in ("no_rollup", FOREIGN_CODE)


def is_index(cursor: str) -> bool:
    """Unlike a cursor, it names no history. 0 is in every one."""
    return cursor.isdecimal() and cursor != "0"


class Reader:
    """One connection after the other."""

    def __init__(self, endpoints: Endpoints, filters: dict[str, str], cursor: str, patience: float,
                 on_outcome: Callable[[Outcome, str], object]) -> None:
        self.cursor = cursor
        self.status: str | None = None  # None until the first attempt has ended
        self.on_status: OnStatus | None = None
        self._endpoints, self._filters, self._patience, self._on_outcome = endpoints, filters, patience, on_outcome
        self._events: Generator[tuple[Update, str], None, None] | None = None
        self._server: Server | None = None
        self.given_history: str | None = None  # of a bare index, by the caller's word
        # Of the connection. Before the first, a bare index is taken for one of the history that the client saw last.
        self._history = last_history(endpoints.servers[endpoints.preferred]) if is_index(cursor) else ""
        self._left: set[str] = set()  # a server that lags may still serve one of these histories
        self._pause = PAUSE_SECONDS  # doubles while connections break after their first event

    def updates(self) -> Generator[Update, None, None]:
        """The first one only says that it is connected."""
        try:
            first = self._connect()
            yield Update("head", None, self.cursor)
            while True:
                for update in first:
                    yield from self._deliver(update)
                yield from self._follow()
                pause(self._pause)
                self._pause = min(2 * self._pause, PAUSE_SECONDS_MAX)
                first = self._connect()
        finally:
            if self._events:
                self._events.close()

    def _report(self, status: str, cause: Error | None = None) -> None:
        pause(0)  # a closed stream reports nothing
        if status != self.status:
            self.status = status
            if self.on_status:
                self.on_status(status, cause)

    def _connect(self) -> list[Update]:
        first = self._endpoints.retry(self._resume, self._patience, is_incurable,
                                      lambda failure: self._report("offline", failure))
        if first[0].name == "head":
            self.cursor = first[0].cursor or self.cursor
        self._report("online")
        return first

    def _resume(self, server: Server, seconds: float) -> list[Update]:
        try:
            return [self._open(server, seconds, self.cursor)]
        except Refused as refusal:
            earlier, named = self._history, last_history(server)
            is_lost = refusal.code == "bad_cursor" or (refusal.code == "wrong_chain" and not self.given_history)
            if not is_lost or not earlier or named in ("", earlier, *self._left):
                raise
        first = self._open(server, seconds, "0")
        self._left.add(earlier)
        return [Update("gap", None, first.cursor), first]

    def _open(self, server: Server, seconds: float, cursor: str) -> Update:
        self._server = server
        query = {**self._filters, **({"after": cursor} if cursor else {})}
        if is_index(cursor) and (history := self.given_history or self._history):
            query["history"] = history
        self._events = read_events(server, "/v1/outcomes?" + urllib.parse.urlencode(query), seconds, "rows" in query)
        first, self._history = next(self._events)
        return first

    def _follow(self) -> Generator[Update, None, None]:
        """Until the connection breaks, or another server is the better one."""
        assert self._events
        with contextlib.closing(self._events) as events:
            while True:
                began = time.monotonic()
                try:
                    update, _ = next(events)
                except (Refused, Unreachable) as failure:
                    # A connection that is replaced at once is no outage, but a silence has been one.
                    if time.monotonic() - began >= SILENCE_SECONDS:
                        self._report("offline", failure)
                    return
                self._pause = PAUSE_SECONDS
                yield from self._deliver(update)
                if update.name == "head" and self._endpoints.choose() is not self._server:
                    return

    def _deliver(self, update: Update) -> Generator[Update, None, None]:
        self.cursor = update.cursor or self.cursor
        if update.outcome is not None:
            self._on_outcome(update.outcome, self._history)
        if update.outcome is not None or update.name == "gap":
            yield Update(update.name, update.outcome, self.cursor)


class Stream(Endless[Update]):
    """An iterator of Updates that reconnects until it is closed. With `connect` it is connected from its creation, so
    it misses no later call."""

    def __init__(self, endpoints: Endpoints, filters: dict[str, str], after: str, patience: float,
                 on_outcome: Callable[[Outcome, str], object], on_status: OnStatus | None = None,
                 connect: bool = True, history: str | None = None) -> None:
        self._reader = Reader(endpoints, filters, after, patience, on_outcome)
        self._reader.on_status, self._reader.given_history = on_status, history
        super().__init__(self._reader.updates())
        if connect:
            super().__next__()

    @property
    def cursor(self) -> str:
        """As `after`, it resumes behind the last update."""
        return self._reader.cursor

    @property
    def status(self) -> str:
        """One of online, offline and closed."""
        return "closed" if self._stop.is_set else self._reader.status or "offline"

    def __next__(self) -> Update:
        update = super().__next__()
        return super().__next__() if update.name == "head" else update

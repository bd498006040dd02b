"""The stream of outcomes. It resumes after its last event, at whichever endpoint answers.

If the committee was replaced, it gives a gap, and then all outcomes of the new chain."""

from __future__ import annotations

import contextlib
import json
import time
import urllib.parse
from collections.abc import Callable, Generator
from dataclasses import dataclass
from typing import Any

from dsn.endpoints import PAUSE_SECONDS, Endpoints
from dsn.errors import Refused, Unreachable
from dsn.outcome import Outcome, read_outcome
from dsn.rollup_server import history_of, last_history
from dsn.server import EVENT_BYTES_MAX, Server

SILENCE_SECONDS = 15.0  # three of the sequencer's heartbeats


@dataclass(frozen=True)
class Update:
    name: str  # optimistic, changed, final, or gap when outcomes may be missing
    outcome: Outcome | None  # None for a gap
    cursor: str  # as `after`, it resumes the stream behind this update


def read_events(server: Server, path: str, seconds: float) -> Generator[tuple[Update, str], None, None]:
    """Each with its history, and heartbeats too. It ends only with an Error."""
    with server.exchange(path, seconds, accept="text/event-stream") as (response, line):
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
                outcome = read_outcome(json.loads(fields[b"data"])) if has_outcome else None
                yield Update(name, outcome, fields.get(b"id", b"").decode()), history_of(response)
                fields = {}
                line.extend(SILENCE_SECONDS)


class Stream:
    """An endless iterator of Updates. It is connected from its creation, so it misses no later call."""

    def __init__(self, endpoints: Endpoints, filters: dict[str, str], after: str, patience: float,
                 on_outcome: Callable[[Outcome, str], object]) -> None:
        self.cursor = after
        self._endpoints, self._filters, self._patience, self._on_outcome = endpoints, filters, patience, on_outcome
        self._events: Generator[tuple[Update, str], None, None] | None = None
        self._server: Server | None = None
        self._history = ""  # of the connection
        self._left: set[str] = set()  # a server that lags may still serve one of these histories
        self._is_closed = False
        self._first = endpoints.retry(self._connect, patience)

    def _connect(self, server: Server, seconds: float) -> list[Update]:
        try:
            return [self._open(server, seconds, self.cursor)]
        except Refused as refusal:
            earlier, named = self._history, last_history(server)
            if refusal.code != "bad_cursor" or not earlier or named in ("", earlier, *self._left):
                raise
        first = self._open(server, seconds, "0")
        self._left.add(earlier)
        return [Update("gap", None, first.cursor), first]

    def _open(self, server: Server, seconds: float, cursor: str) -> Update:
        self._server = server
        query = {**self._filters, **({"after": cursor} if cursor else {})}
        self._events = read_events(server, "/v1/outcomes?" + urllib.parse.urlencode(query), seconds)
        first, self._history = next(self._events)
        return first

    def _read(self) -> Update:
        while not self._first:
            if self._events is not None:
                with contextlib.suppress(Refused, Unreachable, StopIteration):
                    update, _ = next(self._events)
                    if update.name == "head" and self._endpoints.choose() is not self._server:
                        self._events.close()
                    return update
            time.sleep(PAUSE_SECONDS)
            self._first = self._endpoints.retry(self._connect, self._patience)
        return self._first.pop(0)

    def __next__(self) -> Update:
        while not self._is_closed:
            update = self._read()
            self.cursor = update.cursor or self.cursor
            if update.outcome is not None:
                self._on_outcome(update.outcome, self._history)
            if update.outcome is not None or update.name == "gap":
                return Update(update.name, update.outcome, self.cursor)
        raise StopIteration

    def close(self) -> None:
        self._is_closed = True
        if self._events is not None:
            self._events.close()

    def __iter__(self) -> Stream:
        return self

    def __enter__(self) -> Stream:
        return self

    def __exit__(self, *_: Any) -> None:
        self.close()

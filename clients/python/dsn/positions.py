"""How far the outcomes that a Rollup has returned reach, so that its reads reflect them.

A replaced committee and `dsn rewind` each begin another history, in which earlier indexes mean nothing. Each history
has its own position, so a server that names a false one cannot make the client forget the true one."""

from __future__ import annotations

import threading
from dataclasses import dataclass, replace

HISTORIES_MAX = 16


@dataclass(frozen=True)
class Position:
    history: str = ""  # as in the header DSN-History; empty: the server has named none
    preblock: int = 0
    item: int = 0

    def query(self) -> dict[str, str]:
        """With this, a server of another history refuses at once."""
        return {"history": self.history} if self.history else {}


class Positions:
    def __init__(self) -> None:
        self._lock = threading.Lock()
        self._known: dict[str, Position] = {}  # the last one noted is last

    def note(self, history: str, preblock: int, item: int | None) -> None:
        with self._lock:
            known = self._find(history)
            self._known.pop(known.history, None)
            self._known[known.history] = Position(known.history, max(known.preblock, preblock),
                                                  max(known.item, item or 0))
            if len(self._known) > HISTORIES_MAX:
                del self._known[next(iter(self._known))]

    def of(self, history: str) -> Position:
        with self._lock:
            return replace(self._find(history), history=history)

    def _find(self, history: str) -> Position:
        """A server that names no history counts as one of the latest, or else of the first that is named."""
        if not history:
            return next(reversed(self._known.values()), Position())
        if "" in self._known:
            self._known[history] = replace(self._known.pop(""), history=history)
        return self._known.get(history, Position(history))

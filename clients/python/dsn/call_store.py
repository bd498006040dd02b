"""Where a Rollup keeps the calls that have an id."""

from __future__ import annotations

import contextlib
import os
from collections.abc import Iterator
from typing import TYPE_CHECKING, Protocol, runtime_checkable

from dsn.errors import Error

if TYPE_CHECKING:
    import sqlite3

BUSY_SECONDS = 30.0  # for another process's write


@runtime_checkable
class CallStore(Protocol):
    """Texts by key. None stands for an absent one."""

    def get(self, key: str) -> str | None: ...

    def swap(self, key: str, expected: str | None, new: str | None) -> bool:
        """Stores `new` only if the key has `expected`, and says whether it did. It must be atomic among all users of
        the store, and durable when it returns."""

    def keys(self) -> list[str]: ...


class SqliteStore:
    """Threads and processes can share it, also across a fork, because each step has its own connection."""

    def __init__(self, path: str | os.PathLike[str]) -> None:
        # SQLite would keep "" and ":memory:" only in memory.
        if os.fspath(path) in ("", ":memory:"):
            raise ValueError(f"store: expected the path of a file, got {path!r}")
        self._path = os.path.abspath(os.path.expanduser(path))
        with self._open("rwc") as database:
            database.execute("CREATE TABLE IF NOT EXISTS dsn_calls (key TEXT PRIMARY KEY, record TEXT NOT NULL)")

    @contextlib.contextmanager
    def _open(self, mode: str = "rw") -> Iterator[sqlite3.Connection]:
        """Only the constructor creates the file, so one that disappears is not taken for an empty one."""
        import pathlib
        import sqlite3  # some builds of Python lack it, and most programs need no store

        try:
            uri = f"{pathlib.Path(self._path).as_uri()}?mode={mode}"
            database = sqlite3.connect(uri, timeout=BUSY_SECONDS, isolation_level=None, uri=True)
            with contextlib.closing(database):
                database.execute("PRAGMA synchronous = EXTRA")
                yield database
        except sqlite3.Error as error:
            raise Error(f"the store {self._path}: {error}") from error

    def get(self, key: str) -> str | None:
        with self._open() as database:
            row = database.execute("SELECT record FROM dsn_calls WHERE key = ?", (key,)).fetchone()
        return None if row is None else str(row[0])

    def swap(self, key: str, expected: str | None, new: str | None) -> bool:
        if expected is None:
            statement = "INSERT OR IGNORE INTO dsn_calls VALUES (:key, :new)"
        elif new is None:
            statement = "DELETE FROM dsn_calls WHERE key = :key AND record = :expected"
        else:
            statement = "UPDATE dsn_calls SET record = :new WHERE key = :key AND record = :expected"
        with self._open() as database:
            return database.execute(statement, {"key": key, "expected": expected, "new": new}).rowcount == 1

    def keys(self) -> list[str]:
        with self._open() as database:
            return [key for key, in database.execute("SELECT key FROM dsn_calls")]

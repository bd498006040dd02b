"""Where a Rollup keeps the calls that have an id."""

from __future__ import annotations

import contextlib
import os
import tempfile
from collections.abc import Iterator
from typing import TYPE_CHECKING, Protocol, runtime_checkable

from dsn.errors import Error

if TYPE_CHECKING:
    import sqlite3

BUSY_SECONDS = 30.0  # for another process's write
SCHEMA = "CREATE TABLE IF NOT EXISTS dsn_calls (key TEXT PRIMARY KEY, record TEXT NOT NULL)"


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
        self._path = os.path.realpath(os.path.expanduser(path))
        try:
            if not os.path.exists(self._path):
                self._create()
            if os.path.getsize(self._path) == 0:
                raise Error(f"the store {self._path} is an empty file, so it may have lost its calls; restore it, or "
                            "delete it to begin a new one")
        except OSError as error:
            raise Error(f"the store {self._path}: {error.strerror}") from error
        with self._open() as database:
            database.execute(SCHEMA)

    def _create(self) -> None:
        """The file appears whole, so it is never empty. Only its owner can read the signed calls."""
        descriptor, draft = tempfile.mkstemp(dir=os.path.dirname(self._path))
        os.close(descriptor)
        try:
            with self._open(draft) as database:
                database.execute(SCHEMA)
            with contextlib.suppress(FileExistsError):
                os.link(draft, self._path)
        finally:
            os.unlink(draft)

    @contextlib.contextmanager
    def _open(self, draft: str | None = None) -> Iterator[sqlite3.Connection]:
        """Only the constructor creates the file, so one that disappears is not taken for an empty one."""
        import pathlib
        import sqlite3  # some builds of Python lack it, and most programs need no store

        try:
            uri = f"{pathlib.Path(draft or self._path).as_uri()}?mode=rw"
            database = sqlite3.connect(uri, timeout=BUSY_SECONDS, isolation_level=None, uri=True)
            with contextlib.closing(database):
                database.execute("PRAGMA synchronous = EXTRA")
                yield database
        except sqlite3.Error as error:
            raise Error(f"the store {self._path}: {error}") from error

    def get(self, key: str) -> str | None:
        with self._open() as database:
            row = database.execute("SELECT CAST(record AS BLOB) FROM dsn_calls WHERE key = ?", (key,)).fetchone()
        return None if row is None else text_of(row[0])

    def swap(self, key: str, expected: str | None, new: str | None) -> bool:
        if expected is None:
            statement = "INSERT OR IGNORE INTO dsn_calls VALUES (:key, :new)"
        elif new is None:
            statement = "DELETE FROM dsn_calls WHERE key = :key AND CAST(record AS BLOB) = :expected"
        else:
            statement = "UPDATE dsn_calls SET record = :new WHERE key = :key AND CAST(record AS BLOB) = :expected"
        stored = None if expected is None else expected.encode(errors="surrogateescape")
        with self._open() as database:
            return database.execute(statement, {"key": key, "expected": stored, "new": new}).rowcount == 1

    def keys(self) -> list[str]:
        with self._open() as database:
            return [text_of(key) for key, in database.execute("SELECT CAST(key AS BLOB) FROM dsn_calls")]


def text_of(stored: bytes | None) -> str:
    """Damage need not be UTF-8, and such a row must still be listed and removed."""
    return (stored or b"").decode(errors="surrogateescape")

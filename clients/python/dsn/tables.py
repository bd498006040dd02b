"""An application's tables, as Rollup and NodeReader give them. docs/build/tables.md."""

from __future__ import annotations

import re
from collections.abc import Iterator, Sequence
from dataclasses import dataclass, field
from typing import Any, Protocol

from dsn.endpoints import is_permanent
from dsn.errors import Error, Refused
from dsn.fields import Field, Fields, encode_key
from dsn.network import check_index, check_seconds, check_type
from dsn.server import HISTORY

PAGE_ROWS_MAX = 1000
KEY = "([0-9a-f]{2}){1,64}"
CURSOR = rf"{KEY}(\.{HISTORY})?"


@dataclass(frozen=True)
class TableInfo:
    name: str
    key: list[Field]
    value: list[Field]
    rows: int | None  # None while rows may still be at the paths of state_put


@dataclass(frozen=True)
class Row:
    key: Fields
    value: Fields


@dataclass(frozen=True)
class RowPage:
    rows: list[Row]
    cursor: str | None  # of the next page; None after the last one. A page before that can be short or empty
    preblock: int
    finality: str
    history: str | None = field(default=None, compare=False)  # in which `preblock` counts


@dataclass(frozen=True)
class Freshness:
    """The state that a read asks for, and the seconds that it may take."""

    final: bool
    after: int | None
    wait: float
    history: str | None = None  # None: whichever the server has

    def __post_init__(self) -> None:
        check_history(self.history)
        check_seconds("wait", self.wait)
        if self.after is not None:
            check_index("after", self.after)


@dataclass(frozen=True)
class Query:
    filters: dict[str, Any]  # some of key, prefix, low and high, as the caller gave them
    descending: bool = False
    limit: int = 1
    cursor: str | None = None

    def __post_init__(self) -> None:
        if type(self.limit) is not int or not 1 <= self.limit <= PAGE_ROWS_MAX:
            raise ValueError(f"limit: expected an integer from 1 to {PAGE_ROWS_MAX}, got {self.limit!r}")
        if self.cursor is not None and not (isinstance(self.cursor, str) and re.fullmatch(CURSOR, self.cursor)):
            raise ValueError(f"cursor: expected the cursor of a page, got {self.cursor!r:.60}")

    def encode(self, key: Sequence[Field]) -> dict[str, bytes]:
        """The filters as stored bytes. One without fields selects every row, so it is left out."""
        encoded = {name: encode_key(name, key, given, name == "key") for name, given in self.filters.items()}
        return {name: data for name, data in encoded.items() if data}


class Source(Protocol):
    """DSN's API, or a rollup node."""

    def describe(self, name: str, freshness: Freshness) -> TableInfo: ...

    def pages(self, name: str, query: Query, freshness: Freshness) -> Iterator[RowPage]:
        """Up to the one without a cursor. None is of an earlier pre-block than the one before it."""


class Table:
    """A key is one value, a tuple of values, or a dict by the fields' names. `prefix`, `low` and `high` have the first
    fields of a key, and both bounds are included.
    `final`, `after`, `history` and `wait` are as for Rollup.state()."""

    def __init__(self, source: Source, name: str) -> None:
        check_type("name", name, str)
        self._source, self.name = source, name

    def get(self, key: Any, *, final: bool = False, after: int | None = None, wait: float = 60.0,
            history: str | None = None) -> Row | None:
        return next(self._rows(Query({"key": key}), Freshness(final, after, wait, history)), None)

    def page(self, *, prefix: Any = (), low: Any = (), high: Any = (), descending: bool = False, limit: int = 100,
             cursor: str | None = None, final: bool = False, after: int | None = None, wait: float = 60.0,
             history: str | None = None) -> RowPage:
        """Rows of one state. For the next ones, pass the page's `cursor` with the same other arguments. It
        raises Refused (409 wrong_chain) if the chain has changed since."""
        query = Query({"prefix": prefix, "low": low, "high": high}, descending, limit, cursor)
        return next(self._source.pages(self.name, query, Freshness(final, after, wait, history)))

    def scan(self, *, prefix: Any = (), low: Any = (), high: Any = (), descending: bool = False,
             page_size: int = 100, final: bool = False, after: int | None = None, wait: float = 60.0,
             history: str | None = None) -> Iterator[Row]:
        """Each key of the range once, in order. Later rows can be of a later state. `wait` is for each page."""
        query = Query({"prefix": prefix, "low": low, "high": high}, descending, page_size)
        return self._rows(query, Freshness(final, after, wait, history))

    def pages(self, *, prefix: Any = (), low: Any = (), high: Any = (), descending: bool = False,
              page_size: int = 100, final: bool = False, after: int | None = None, wait: float = 60.0,
              history: str | None = None) -> Iterator[RowPage]:
        """The pages of scan(), at least one. Each names the `preblock` of its state, which never falls."""
        query = Query({"prefix": prefix, "low": low, "high": high}, descending, page_size)
        return self._source.pages(self.name, query, Freshness(final, after, wait, history))

    def count(self, *, final: bool = False, after: int | None = None, wait: float = 60.0,
              history: str | None = None) -> int:
        """Reads every row if the source does not know their number, because some have not moved yet."""
        freshness = Freshness(final, after, wait, history)
        rows = self._source.describe(self.name, freshness).rows
        return sum(1 for _ in self._rows(Query({}, limit=PAGE_ROWS_MAX), freshness)) if rows is None else rows

    def _rows(self, query: Query, freshness: Freshness) -> Iterator[Row]:
        return (row for page in self._source.pages(self.name, query, freshness) for row in page.rows)


def is_key(text: Any) -> bool:
    return isinstance(text, str) and bool(re.fullmatch(KEY, text))


def check_history(history: Any) -> None:
    if history is not None and not (isinstance(history, str) and re.fullmatch(HISTORY, history)):
        raise ValueError(f"history: expected the `history` of a state or page, got {history!r:.70}")


def is_lasting(failure: Error) -> bool:
    """Reading the state again at this server changes nothing."""
    return is_permanent(failure) or (isinstance(failure, Refused) and (failure.status == 404 or
                                                                       failure.code == "bad_table"))


def no_table(where: str, name: str, names: Sequence[str]) -> Refused:
    expected = f"expected {', '.join(names)}" if names else "the application has none"
    return Refused(where, 404, "no_table", f"no table {name!r:.40}; {expected}")

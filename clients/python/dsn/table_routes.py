"""Tables through the routes of a sequencer or observer. docs/reference/http.md."""

from __future__ import annotations

import contextlib
import json
import re
import time
import urllib.parse
from collections.abc import Callable, Iterator
from dataclasses import replace
from functools import partial
from typing import Any, TypeVar, cast

from dsn.endpoints import server_wait_ms
from dsn.errors import Error, Refused
from dsn.fields import NAME, decode_fields, parse_field, read_fields, split_fields
from dsn.outcome import State
from dsn.positions import Position
from dsn.server import Server
from dsn.tables import Freshness, Query, Row, RowPage, TableInfo, is_key, no_table

T = TypeVar("T")

# Asks one server for a path with parameters. The third argument reads the answer.
Ask = Callable[[str, dict[str, Any], Callable[[Any], Any]], Any]
# Repeats an attempt at each server. It gives the attempt a server, its seconds, and the least position to accept.
Retry = Callable[[Callable[[Server, float, Position], Any], Freshness], Any]

TYPES_SECONDS = 60.0  # for which the types of fields are reused; a new kernel can change them
PARAMETERS = {"key": "key", "prefix": "prefix", "low": "from", "high": "to"}


def ask_state(server: Server, seconds: float, after: Position, freshness: Freshness, path: str,
              parameters: dict[str, Any], read: Callable[[Any], T]) -> T:
    """A proxy may drop the query, so this checks the state that the answer names."""
    final = freshness.final

    def read_fresh(said: Any) -> T:
        if int(said["preblock"]) < after.preblock or (final and said["finality"] != "final"):
            raise ValueError(f"the {said['finality']} state of pre-block {said['preblock']} is stale")
        return read(said)

    query = {**parameters, "after": after.preblock, **after.query(), **({"final": "true"} if final else {}),
             "timeout_ms": server_wait_ms(seconds)}
    target = f"{path}?{urllib.parse.urlencode(query, safe='/', quote_via=urllib.parse.quote)}"
    result, history = server.call_in_history(target, read_fresh, seconds)
    if history and freshness.history not in (None, history):
        raise Refused(server.url, 409, "wrong_chain", "the rollup's chain has changed")
    return cast(T, replace(result, history=history or None)) if isinstance(result, (State, RowPage)) else result


def read_tables(said: Any) -> list[TableInfo]:
    def read_table(table: Any) -> TableInfo:
        key, value = ([parse_field(field["name"], field["type"]) for field in table[part]] for part in ("key", "value"))
        if not re.fullmatch(NAME, table["name"]):
            raise ValueError("expected the name of a table")
        return TableInfo(table["name"], key, value, None if table["rows"] is None else int(table["rows"]))

    return [read_table(table) for table in said["tables"]]


def read_rows(table: TableInfo, query: Query, key: bytes | None, said: Any) -> RowPage:
    rows = [Row(read_fields(table.key, row["key"]), read_fields(table.value, row["value"])) for row in said["rows"]]
    cursor = None if key else said["next"]
    if len(rows) > query.limit or (key and any(row.key != decode_fields(table.key, key) for row in rows)):
        raise ValueError("other rows than were asked for")
    if cursor is not None and (not is_key(cursor) or cursor == query.cursor):
        raise ValueError("expected the cursor of a further page")
    return RowPage(rows, cursor, int(said["preblock"]), str(said["finality"]))


class TableRoutes:
    def __init__(self, retry: Retry) -> None:
        self._retry = retry
        # By server and `final`, because an upgrade does not reach them together. With the monotonic time.
        self._known: dict[tuple[Server, bool], tuple[list[TableInfo], float]] = {}

    def tables(self, freshness: Freshness) -> list[TableInfo]:
        return list(self._run(partial(self._list, freshness.final), freshness))

    def describe(self, name: str, freshness: Freshness) -> TableInfo:
        return self._run(partial(self._find, name, freshness.final), freshness)

    def pages(self, name: str, query: Query, freshness: Freshness) -> Iterator[RowPage]:
        """All of one history, because an earlier page may have rows that another history never had."""
        key, _, history = (query.cursor or "").partition(".")
        if history and freshness.history not in (None, history):
            raise ValueError("history: expected that of the cursor")
        query, preblock = replace(query, cursor=key or None), 0
        freshness = replace(freshness, history=history or freshness.history)
        while True:
            page = self._run(partial(self._page, name, query, freshness.final), freshness, preblock)
            freshness = replace(freshness, history=freshness.history or page.history)
            yield replace(page, cursor=f"{page.cursor}.{page.history}") if page.cursor and page.history else page
            if page.cursor is None:
                return
            query, preblock = replace(query, cursor=page.cursor), page.preblock

    def _run(self, use: Callable[[Server, Ask], T], freshness: Freshness, preblock: int = 0) -> T:
        def attempt(server: Server, seconds: float, after: Position) -> T:
            least = replace(after, preblock=max(after.preblock, preblock))
            try:
                return use(server, partial(ask_state, server, seconds, least, freshness))
            except Error:
                self._known.pop((server, freshness.final), None)
                raise

        result: T = self._retry(attempt, freshness)
        return result

    def _list(self, final: bool, server: Server, ask: Ask) -> list[TableInfo]:
        tables: list[TableInfo] = ask("/v1/tables", {}, read_tables)
        self._known[server, final] = tables, time.monotonic()
        return tables

    def _find(self, name: str, final: bool, server: Server, ask: Ask) -> TableInfo:
        tables = {table.name: table for table in self._list(final, server, ask)}
        if name not in tables:
            raise no_table(server.url, name, list(tables))
        return tables[name]

    def _encode(self, name: str, query: Query, final: bool, server: Server,
                ask: Ask) -> tuple[TableInfo, dict[str, bytes]]:
        """Only types that were just read can prove the caller wrong."""
        tables, since = self._known.get((server, final), ([], 0.0))
        for table in tables:
            if table.name == name and time.monotonic() - since < TYPES_SECONDS:
                with contextlib.suppress(TypeError, ValueError):
                    return table, query.encode(table.key)
        table = self._find(name, final, server, ask)
        return table, query.encode(table.key)

    def _page(self, name: str, query: Query, final: bool, server: Server, ask: Ask) -> RowPage:
        table, filters = self._encode(name, query, final, server, ask)
        parameters: dict[str, Any] = {
            PARAMETERS[kind]: json.dumps([field.key_text(part) for field, part in split_fields(table.key, data)],
                                         ensure_ascii=False, separators=(",", ":"))
            for kind, data in filters.items()}
        if "key" not in filters:
            parameters |= {"order": "desc" if query.descending else "asc", "limit": query.limit}
        if query.cursor:
            parameters["cursor"] = query.cursor
        page: RowPage = ask(f"/v1/tables/{name}", parameters, partial(read_rows, table, query, filters.get("key")))
        return page

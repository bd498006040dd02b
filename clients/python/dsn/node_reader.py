"""A rollup's state through rollup nodes alone, for when no sequencer answers or is trusted. docs/build/tables.md."""

from __future__ import annotations

import hashlib
import itertools
import math
import re
import time
from collections.abc import Callable, Iterator
from dataclasses import replace
from functools import partial
from typing import Any, TypeVar

from dsn.endpoints import Endpoints
from dsn.errors import Error, Refused, Unreachable
from dsn.fields import decode_fields, size_of
from dsn.network import check_seconds, check_type
from dsn.outcome import State
from dsn.rollup_server import read_address
from dsn.server import Origin, Server, read_json
from dsn.stored_tables import (ABOVE_ALL, LEAF_BYTES, LEAVES_IN_VALUE, LIST_PATH, BadTable, Declaration, Span,
                               StoredTable, find_moved, parse_list)
from dsn.tables import Freshness, Query, Row, RowPage, Table, TableInfo, is_lasting, no_table

T = TypeVar("T")

PATH_BYTES_MAX = 250
KEPT_VALUES_MAX = 256  # of 16 KiB at most
# A node lists subkeys only all at once. This is enough for two million addresses.
SUBKEYS_BYTES_MAX = 128 << 20


class Block:
    """The storage of one block at one node. Pages are reused, so a read must not mix blocks."""

    def __init__(self, server: Server, final: bool, seconds: float) -> None:
        def read_hash(said: Any) -> str:
            if not re.fullmatch("[0-9A-Za-z]{1,64}", said):
                raise ValueError("expected the hash of a block")
            return str(said)

        self.server, self.seconds, self.finality = server, seconds, "final" if final else "optimistic"
        name = server.call(f"/global/block/{'finalized' if final else 'head'}/hash", read_hash, seconds)
        self._durable = f"/global/block/{name}/durable/wasm_2_0_0"
        self.deadline = math.inf  # for further requests, in monotonic time
        self._values: dict[str, bytes | None] = {}
        self._keys: dict[str, list[bytes]] = {}
        self.preblock = int.from_bytes((self.value("/index") or b"")[:8], "big")

    def value(self, path: str) -> bytes | None:
        if path in self._values:
            value = self._values.pop(path)
        elif time.monotonic() > self.deadline:
            raise Unreachable(f"{self.server.url}: no whole page in time; ask for fewer rows, or wait longer")
        else:
            value = self.server.call(f"{self._durable}/value?key={path}",
                                     lambda said: None if said is None else bytes.fromhex(said), self.seconds)
        if len(value or b"") <= LEAVES_IN_VALUE * LEAF_BYTES:
            self._values[path] = value
        if len(self._values) > KEPT_VALUES_MAX:
            del self._values[next(iter(self._values))]  # the least recently used
        return value

    def keys(self, path: str) -> list[bytes]:
        if path not in self._keys:
            try:
                with self.server.exchange(f"{self._durable}/subkeys?key={path}", self.seconds) as (response, line):
                    names = read_json(response, line, SUBKEYS_BYTES_MAX)
                    if not isinstance(names, list):
                        raise ValueError("expected a list of subkeys")
                    self._keys[path] = sorted(bytes.fromhex(name) for name in names
                                              if re.fullmatch("(?:[0-9a-f]{2})+", name))
            except (Refused, Unreachable) as failure:
                if failure.status not in (401, 403):
                    raise
                raise Refused(self.server.url, 403, "no_subkeys", f"rows may still be below {path}, and the node's "
                              "ACL refuses to list them; read single keys, or use another node") from None
        return self._keys[path]

    def find(self, name: str) -> Declaration:
        tables = {table.name: table for table in parse_list(self.value(LIST_PATH))}
        if name not in tables:
            raise no_table(self.server.url, name, list(tables))
        return tables[name]


def read_value(path: str, block: Block) -> State:
    value = block.value(path)
    if value is None and (moved := find_moved(path, partial(block.value, LIST_PATH))):
        value = StoredTable(block, moved[0]).get(moved[1])
    return State(value, block.preblock, block.finality)


def describe(block: Block, declared: Declaration) -> TableInfo:
    table = StoredTable(block, declared)
    try:
        is_counted = not table.old_keys()
    except Refused as refusal:
        if refusal.code != "no_subkeys":
            raise
        is_counted = False
    return TableInfo(declared.name, declared.key, declared.value, table.rows if is_counted else None)


def cursor_of(table: Declaration, key: bytes) -> str:
    """A cursor is the last key, whatever the table."""
    return key.hex()


def key_of_cursor(block: Block, table: Declaration, cursor: str) -> bytes:
    """Release 0.4.0 appended 4 bytes that stand for the table. Callers of that release pass `block`."""
    data, size = bytes.fromhex(cursor), size_of(table.key)
    tag = hashlib.blake2b(table.name.encode(), digest_size=32).digest()[:4]
    if len(data) != size and data[size:] != tag:
        raise ValueError(f"cursor: expected the cursor of a page of {table.name}, got {cursor!r:.60}")
    return data[:size]


def span_of(filters: dict[str, bytes], query: Query) -> Span:
    """The cursor of `query` is a key alone."""
    lows = [filters.get("prefix", b""), filters.get("low", b"")]
    ends = [filters.get(name, b"") + ABOVE_ALL for name in ("prefix", "high")]
    if query.cursor and query.descending:
        ends.append(bytes.fromhex(query.cursor))
    elif query.cursor:
        lows.append(bytes.fromhex(query.cursor) + b"\0")
    return Span(max(lows), min(ends))


def read_page(name: str, query: Query, block: Block) -> RowPage:
    declared = block.find(name)
    filters = query.encode(declared.key)
    last_key = key_of_cursor(block, declared, query.cursor).hex() if query.cursor else None
    span = span_of(filters, replace(query, cursor=last_key))
    table = StoredTable(block, declared)
    if "key" in filters:
        value = table.get(filters["key"])
        entries = [] if value is None else [(filters["key"], value)]
    else:
        entries = list(itertools.islice(table.entries(span, query.descending), query.limit + 1))
    rows = [Row(decode_fields(declared.key, key), decode_fields(declared.value, value))
            for key, value in entries[:query.limit]]
    cursor = cursor_of(declared, entries[query.limit - 1][0]) if len(entries) > query.limit else None
    return RowPage(rows, cursor, block.preblock, block.finality)


class Nodes:
    """The Source of a NodeReader."""

    def __init__(self, endpoints: Endpoints, rollup: Origin) -> None:
        self._endpoints, self._rollup = endpoints, rollup

    def read(self, use: Callable[[Block], T], freshness: Freshness, kept: Block | None = None) -> tuple[T, Block]:
        """Uses the block `kept` for as long as its node serves it, and else one that is no older."""
        if freshness.history:
            raise ValueError("history: a rollup node has only L1's state, and names no history")
        after = max(freshness.after or 0, kept.preblock if kept else 0)
        end = time.monotonic() + freshness.wait

        def attempt(server: Server, seconds: float) -> tuple[T, Block]:
            nonlocal kept
            block, kept = kept, None
            if block is None or block.server is not server:
                self._rollup.check(server.url, server.call("/global/smart_rollup_address", read_address, seconds))
                block = Block(server, freshness.final, seconds)
            if block.preblock < after:
                raise Unreachable(f"{server.url}: its {block.finality} state has pre-block {block.preblock}, "
                                  f"expected {after} or later")
            block.deadline = max(end, time.monotonic() + seconds)
            try:
                return use(block), block
            except BadTable as error:
                raise Refused(server.url, 500, "bad_table", str(error)) from None

        def gives_up(failure: Error) -> bool:
            return is_lasting(failure) or (isinstance(failure, Unreachable) and failure.status in (401, 403, 404))

        return self._endpoints.retry(attempt, freshness.wait, gives_up)

    def describe(self, name: str, freshness: Freshness) -> TableInfo:
        return self.read(lambda block: describe(block, block.find(name)), freshness)[0]

    def pages(self, name: str, query: Query, freshness: Freshness) -> Iterator[RowPage]:
        """A server's cursor keeps its history, so that the server can check it when the scan returns there."""
        key, dot, history = (query.cursor or "").partition(".")
        block, query = None, replace(query, cursor=key or None)
        while True:
            page, block = self.read(partial(read_page, name, query), freshness, block)
            yield replace(page, cursor=page.cursor and page.cursor + dot + history)
            if page.cursor is None:
                return
            query = replace(query, cursor=page.cursor)


class NodeReader:
    """The reads of Rollup, at the URLs of Octez rollup nodes or dsn-rollup. They give the state at L1's head, or with
    `final` that of the finalized block. It takes answers only from the rollup `address`, or else from the first one
    that answers."""

    def __init__(self, *urls: str, address: str | None = None, token: str | None = None, timeout: float = 15.0) -> None:
        if not urls:
            raise ValueError("expected the URL of at least one rollup node")
        for url in urls:
            check_type("url", url, str)
        check_seconds("timeout", timeout)
        self._nodes = Nodes(Endpoints(urls, token, timeout), Origin("rollup", address))

    def state(self, path: str, *, final: bool = False, after: int | None = None, wait: float = 60.0) -> State:
        """Also finds a value of state_put that has moved to a table."""
        check_type("path", path, str)
        if len(path) > PATH_BYTES_MAX or not re.fullmatch("(/[A-Za-z0-9_.-]+)+", path):
            raise ValueError(f"path: expected one such as /state/app/NAME, got {path!r:.60}")
        return self._nodes.read(partial(read_value, path), Freshness(final, after, wait))[0]

    def tables(self, *, final: bool = False, after: int | None = None, wait: float = 60.0) -> list[TableInfo]:
        return self._nodes.read(lambda block: [describe(block, table) for table in parse_list(block.value(LIST_PATH))],
                                Freshness(final, after, wait))[0]

    def table(self, name: str) -> Table:
        return Table(self._nodes, name)

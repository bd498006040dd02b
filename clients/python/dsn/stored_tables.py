"""Reads tables from the values of one block. docs/spec/tables.md has the format.

The work is bounded for any bytes. A tree has at most 10 levels of branches, a page's keys must lie between those that
its parent gives it, and a page that is marked as having rows must have one. So each leaf that a range reads, except
for its first and last, gives a new row."""

from __future__ import annotations

import bisect
import heapq
import re
import struct
from collections.abc import Callable, Iterator
from dataclasses import dataclass
from typing import Protocol

from dsn.fields import NAME, Field, parse_field, size_of

LIST_PATH = "/tables"
LIST_HEAD = "dsn-tables 1"
TABLES_MAX = 32
KEY_BYTES_MAX = 64
VALUE_BYTES_MAX = 160
HEAD = struct.Struct("<BBBBIQ24x")  # version, bytes of a key and of a value, height, root, rows
HEIGHT_MAX = 10
LEAF_BYTES = 512
BRANCH_BYTES = 2048
LEAVES_IN_VALUE = 32
CHILD_BYTES = 3
LONG_HEAD = 0xFF
ABOVE_ALL = b"\xff" * (KEY_BYTES_MAX + 1)

Entry = tuple[bytes, bytes]  # key and value


class BadTable(Exception):
    """The stored bytes are damaged, or of a later format."""


class Storage(Protocol):
    def value(self, path: str) -> bytes | None: ...

    def keys(self, path: str) -> list[bytes]:
        """The subkeys that are hex, decoded and sorted."""


@dataclass(frozen=True)
class Declaration:
    name: str
    key: list[Field]
    value: list[Field]
    moved_from: str  # "" if there is none
    has_old_values: bool  # False if the list says that there are none


@dataclass(frozen=True)
class Span:
    """The keys from `low` to before `end`."""

    low: bytes = b""
    end: bytes = ABOVE_ALL


def parse_declaration(line: str) -> Declaration:
    def parse_fields(text: str) -> list[Field]:
        pairs = (item.partition(":") for item in text.split(",") if item.strip())
        return [parse_field(name.strip(), declared.strip(" :")) for name, _, declared in pairs]

    match = re.fullmatch(rf"({NAME})\|([^|]*)\|([^|]*)(?:\|([A-Za-z0-9_.-]*)(\|moved)?)?", line)
    if not match:
        raise ValueError(f"expected NAME|KEY|VALUE, got {line!r:.60}")
    table = Declaration(match[1], parse_fields(match[2]), parse_fields(match[3]), match[4] or "",
                        bool(match[4] and not match[5]))
    if not 0 < size_of(table.key) <= KEY_BYTES_MAX or size_of(table.value) > VALUE_BYTES_MAX:
        raise ValueError(f"the rows of {table.name} have an impossible size")
    return table


def parse_list(value: bytes | None) -> list[Declaration]:
    head, *lines = (value or LIST_HEAD.encode()).decode("latin-1").removesuffix("\n").split("\n")
    if head != LIST_HEAD or len(lines) > TABLES_MAX:
        raise BadTable(f"{LIST_PATH}: expected {LIST_HEAD!r} and at most {TABLES_MAX} tables, got {head!r:.30} "
                       f"and {len(lines)}")
    try:
        return [parse_declaration(line) for line in lines]
    except ValueError as error:
        raise BadTable(f"{LIST_PATH}: {error}") from None


def find_moved(path: str, read_list: Callable[[], bytes | None]) -> tuple[Declaration, bytes] | None:
    """The table and key of the row that a value of state_put becomes."""
    if match := re.fullmatch("/state/app/([^/]+)/((?:[0-9a-f]{2})+)", path):
        listed, key = read_list() or b"", bytes.fromhex(match[2])
        # A kernel of another kind may have a value of its own at that path.
        for table in parse_list(listed) if listed.startswith(b"dsn-tables ") else []:
            if table.moved_from == match[1] and size_of(table.key) == len(key):
                return table, key
    return None


def parse_page(page: bytes, is_leaf: bool) -> list[Entry] | None:
    """None if an entry is cut short, or if the keys do not rise."""
    entries: list[Entry] = []
    at, end, key = 2, 2 + int.from_bytes(page[:2], "little"), b""
    if end > len(page):
        return None
    while at + 3 <= end:
        size = page[at] if is_leaf else CHILD_BYTES
        is_long = is_leaf or page[at] == LONG_HEAD
        shared, added = (page[at + 1], page[at + 2]) if is_long else divmod(page[at], 8)
        at += 3 if is_long else 1
        following = key[:shared] + page[at:at + added]
        if shared > len(key) or len(following) > KEY_BYTES_MAX or (entries and following <= key):
            return None
        key, at = following, at + added + size
        entries.append((key, page[at - size:at]))
    return entries if at == end else None


class StoredTable:
    def __init__(self, storage: Storage, declared: Declaration) -> None:
        self._storage, self._folder = storage, f"/state/tables/{declared.name}"
        self._old = declared.moved_from and f"/state/app/{declared.moved_from}"
        self._has_old_values = declared.has_old_values
        self._key_bytes, self._value_bytes = size_of(declared.key), size_of(declared.value)
        self._height = self._root = self.rows = 0  # without those that have not moved
        if head := storage.value(f"{self._folder}/head"):
            if head[0] != 1 or len(head) != HEAD.size:
                raise BadTable(f"{self._folder}/head: expected version 1 and {HEAD.size} bytes, got version {head[0]} "
                               f"and {len(head)}")
            _, key_bytes, value_bytes, self._height, self._root, self.rows = HEAD.unpack(head)
            if (key_bytes, value_bytes) != (self._key_bytes, self._value_bytes) or self._height > HEIGHT_MAX:
                raise BadTable(f"{self._folder}/head: expected the declared sizes, and a height up to {HEIGHT_MAX}")

    def get(self, key: bytes) -> bytes | None:
        for _, value in self._in_pages(Span(key, key + b"\0"), False):
            return value
        return self._old_value(key) if self._old else None

    def old_keys(self) -> list[bytes]:
        """Of the values of `moved_from`, in order."""
        return self._storage.keys(self._old) if self._has_old_values else []

    def entries(self, span: Span, descending: bool) -> Iterator[Entry]:
        keys = self.old_keys()
        places = range(bisect.bisect_left(keys, span.low), bisect.bisect_left(keys, span.end))
        old = ((keys[i], None) for i in places[::-1 if descending else 1] if len(keys[i]) == self._key_bytes)
        last = None
        # Of two equal keys the row comes first, and hides the old value.
        for key, value in heapq.merge(self._in_pages(span, descending), old, key=lambda entry: entry[0],
                                      reverse=descending):
            if key != last:
                found = self._old_value(key) if value is None else value
                if found is None:
                    raise BadTable(f"{self._old}/{key.hex()}: expected a value")
                yield key, found
            last = key

    def _old_value(self, key: bytes) -> bytes | None:
        value = self._storage.value(f"{self._old}/{key.hex()}")
        if value is not None and len(value) != self._value_bytes:
            raise BadTable(f"{self._old}/{key.hex()}: expected {self._value_bytes} bytes, got {len(value)}")
        return value

    def _in_pages(self, span: Span, descending: bool) -> Iterator[tuple[bytes, bytes | None]]:
        return self._walk(self._height, self._root, Span(), span, descending) if self.rows else iter(())

    def _walk(self, level: int, number: int, covered: Span, span: Span, descending: bool) -> Iterator[Entry]:
        step = -1 if descending else 1
        if level == 0:
            yield from (row for row in self._read_leaf(number, covered)[::step] if span.low <= row[0] < span.end)
            return
        for child, below in self._read_branch(number, covered)[::step]:
            if max(below.low, span.low) < min(below.end, span.end):
                yield from self._walk(level - 1, child, below, span, descending)

    def _read_leaf(self, number: int, covered: Span) -> list[Entry]:
        """Its rows, without the ids of calls."""
        path, start = f"{self._folder}/l{number // LEAVES_IN_VALUE}", number % LEAVES_IN_VALUE * LEAF_BYTES
        entries = parse_page((self._storage.value(path) or b"")[start:start + LEAF_BYTES], True) or []
        rows = [entry for entry in entries if len(entry[0]) == self._key_bytes]
        if not rows or not all(covered.low <= key < covered.end and len(value) == self._value_bytes
                               for key, value in rows):
            raise BadTable(f"{path}: leaf {number} is damaged")
        return rows

    def _read_branch(self, number: int, covered: Span) -> list[tuple[int, Span]]:
        """The children that have rows."""
        path = f"{self._folder}/b{number}"
        entries = parse_page((self._storage.value(path) or b"")[:BRANCH_BYTES], False) or []
        bounds = [covered.low, *(key for key, _ in entries[1:]), covered.end]
        children = [(int.from_bytes(value, "little") >> 1, Span(bounds[i], bounds[i + 1]))
                    for i, (_, value) in enumerate(entries) if value[0] & 1]
        if not children or entries[0][0] or bounds != sorted(bounds):
            raise BadTable(f"{path}: the branch is damaged")
        return children

"""Writes a table's pages as docs/spec/tables.md describes them, without the kernel's code."""

import os
import random
import struct

LEAF_BYTES, LEAVES_IN_VALUE = 512, 32

Entry = tuple[bytes, bytes]


def page(entries: list[Entry], is_leaf: bool) -> bytes:
    """A branch's entries get the long form."""
    body, before = b"", b""
    for key, value in entries:
        shared = len(os.path.commonprefix([before, key]))
        body += bytes([len(value) if is_leaf else 0xFF, shared, len(key) - shared]) + key[shared:] + value
        before = key
    return struct.pack("<H", len(body)) + body


def groups(entries: list[Entry], rng: random.Random, most: int) -> list[list[Entry]]:
    made: list[list[Entry]] = []
    while entries or not made:
        count = rng.randint(2, most)
        made.append(entries[:count])
        entries = entries[count:]
    return made


def table_values(entries: dict[bytes, bytes], key_bytes: int, value_bytes: int, rng: random.Random) -> dict[str, bytes]:
    """The values of the table's directory, by name. Pages are small and scattered, so few rows make a high tree.
    An entry whose key has another size is no row."""
    leaves = groups(sorted(entries.items()), rng, 5)
    numbers = rng.sample(range(len(leaves)), len(leaves))
    stored = {number: page(leaf, True).ljust(LEAF_BYTES, b"\0") for number, leaf in zip(numbers, leaves, strict=True)}
    values = {f"l{first // LEAVES_IN_VALUE}": b"".join(stored.get(first + i, b"") for i in range(LEAVES_IN_VALUE))
              for first in range(0, len(leaves), LEAVES_IN_VALUE)}

    def child(number: int, has_rows: bool) -> bytes:
        return (2 * number + has_rows).to_bytes(3, "little")

    level = [(leaf[0][0] if leaf else b"", child(number, any(len(key) == key_bytes for key, _ in leaf)))
             for number, leaf in zip(numbers, leaves, strict=True)]
    height = branches = 0
    while len(level) > 1:
        above = []
        for branch in groups(level, rng, 8):
            values[f"b{branches}"] = page([(b"", branch[0][1]), *branch[1:]], False)
            above.append((branch[0][0], child(branches, any(below[0] % 2 for _, below in branch))))
            branches += 1
        level, height = above, height + 1
    rows = sum(len(key) == key_bytes for key in entries)
    root = int.from_bytes(level[0][1], "little") // 2
    values["head"] = struct.pack("<4BIQ2I16x", 1, key_bytes, value_bytes, height, root, rows, len(leaves), branches)
    return values

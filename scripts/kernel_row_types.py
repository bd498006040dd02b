#!/usr/bin/env python3
"""kernel_row_types.py FILE.ll...: prints, as C, the members of each key and value that these files pass to a table.

The files are clang's output with debug information. tests/application/checked/rows.h tells what the result is for."""

from __future__ import annotations

import pathlib
import re
import sys
from collections.abc import Iterator
from typing import NamedTuple

BYTES_MAX = 512  # no key or value is larger
SITE = "dsn_test_site_"
WHOLE_STRUCTS = {"dsn_address": "ADDRESS", "dsn_token": "TOKEN"}
ALIASES = ("typedef", "const_type", "volatile_type", "restrict_type", "atomic_type", "enumeration_type")
KEPT_IN_UNIONS = ("WORD", "BITS", "SPARE")
FIXED_WIDTH = re.compile(r"u?int((_least|_fast)?64|max)_t")


class Member(NamedTuple):
    name: str
    kind: str
    offset: int
    size: int


class Types:
    """The metadata of one file. A node is a dictionary of its attributes, and has a name such as !12."""

    def __init__(self, text: str) -> None:
        self.is_in_kernel = SITE + "in_application_c" in text
        self.nodes = {name: {key: value.strip('"') for key, value in re.findall(r'(\w+): ("[^"]*"|[^,]*)', body)}
                      for name, body in re.findall(r"(?m)^(!\d+) = (?:distinct )?!DI\w+\((.*)\)$", text)}
        self.lists = {name: re.findall(r"!\d+", body) for name, body in re.findall(r"(?m)^(!\d+) = !\{(.*)\}$", text)}

    def base(self, node: dict[str, str], attribute: str = "baseType") -> dict[str, str]:
        """Without typedefs and qualifiers. Empty for void."""
        found = self.nodes.get(node.get(attribute, ""), {})
        return self.base(found) if found.get("tag", "").endswith(ALIASES) else found

    def is_word(self, node: dict[str, str]) -> bool:
        """True if the node's type, or that of its elements, is a pointer or a long, as size_t is."""
        found = self.nodes.get(node.get("baseType", ""), {})
        tag, name = found.get("tag", ""), found.get("name", "")
        if FIXED_WIDTH.fullmatch(name) or tag.endswith("enumeration_type"):
            return False
        if tag.endswith((*ALIASES, "array_type")):
            return self.is_word(found)
        return tag.endswith("pointer_type") or ("encoding" in found and name.split().count("long") == 1)

    def members(self, node: dict[str, str], name: str = "", offset: int = 0) -> Iterator[Member]:
        tag, size, encoding = node.get("tag", ""), size_of(node), node.get("encoding", "")
        if size == 0:
            return
        if node.get("name") in WHOLE_STRUCTS:
            yield Member(name, WHOLE_STRUCTS[node["name"]], offset, size)
        elif tag == "DW_TAG_array_type":
            element = self.base(node)
            if size_of(element) == 1 and element.get("encoding") != "DW_ATE_boolean":
                yield Member(name, "BYTES", offset, size)
            else:
                for start in range(offset, offset + size, size_of(element)):
                    yield from self.members(element, name, start)
        elif tag == "DW_TAG_structure_type":
            yield from self.parts(node, offset)
        elif tag == "DW_TAG_union_type":
            yield from (member if member.kind in KEPT_IN_UNIONS else member._replace(kind="SHARED")
                        for member in self.parts(node, offset))
        else:
            kind = "BOOL" if encoding == "DW_ATE_boolean" else "SIGNED" if "_signed" in encoding else "UNSIGNED"
            yield Member(name, kind, offset, size)

    def parts(self, node: dict[str, str], offset: int) -> Iterator[Member]:
        spare = []
        for part in (self.nodes[element] for element in self.lists[node["elements"]]):
            name, first_bit = part.get("name", ""), int(part.get("offset", 0))
            if "DIFlagBitField" in part.get("flags", ""):
                end = (first_bit + int(part["size"]) + 7) // 8
                yield Member(name, "BITS", offset + first_bit // 8, end - first_bit // 8)
                # A field may cover the bytes of its type, as far as the struct has them.
                unit = size_of(self.base(part))
                start = first_bit // 8 // unit * unit
                spare.append(Member(name, "SPARE", offset + start, min(unit, size_of(node) - start)))
            elif part["tag"] == "DW_TAG_member":
                for member in self.members(self.base(part), name, offset + first_bit // 8):
                    is_narrower = self.is_in_kernel and member.size == 8 and self.is_word(part)
                    yield member._replace(kind="WORD", size=4) if is_narrower else member
        yield from spare

    def sites(self) -> Iterator[tuple[str, list[Member]]]:
        """A site's variable points to the application's pointer or array."""
        for node in self.nodes.values():
            if node.get("name", "").startswith(SITE):
                row = self.base(self.base(self.base(node, "type")))
                if size_of(row) <= BYTES_MAX and (members := list(self.members(row))):
                    yield node["name"][len(SITE):], members


def size_of(node: dict[str, str]) -> int:
    return int(node.get("size", 0)) // 8


def main() -> None:
    print('#include "tests/application/checked/rows.h"')
    sites = {site: members for path in sys.argv[1:]
             for site, members in Types(pathlib.Path(path).read_text(errors="replace")).sites()}
    for site, members in sites.items():
        listed = ", ".join(f'{{"{name}", DSN_TEST_{kind}, {offset}, {size}}}' for name, kind, offset, size in members)
        print(f"const struct dsn_test_type dsn_test_type_{site} = "
              f"{{{len(members)}, (const struct dsn_test_member[]){{{listed}}}}};")


if __name__ == "__main__":
    main()

#!/usr/bin/env python3
"""seats_v2.tz in PyTezos' interpreter, with the view of bonds_v2.tz. seats.tz differs only in `drop`."""

import json
import pathlib
import sys

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[3]))
from tests.lib.bond_interpreter import ACCUSER, OWNER, enter_pytezos
from tests.lib.harness import check, main, step
from tests.lib.seats_chain import BONDS, SEATS, SOURCES, Seats, bonds_with, golden_code, started

ENTRY = "ab" * 114
KEYS = [f"{n:064x}" for n in range(70)]
SMALL, EQUAL, LARGE, SLASHED, LEAVING, GONE = KEYS[64:]


def apply(key, entry=ENTRY):
    return "apply", f"Pair 0x{key} 0x{entry}"


def seats_with(bonds, amounts, ticket=None, version=2):
    items = "; ".join(f"Elt 0x{key} (Pair {amount} 0x)" for key, amount in sorted(amounts.items()))
    return Seats(f'Pair "{BONDS}" {{{items}}} {ticket or started(SEATS)}', bonds, SOURCES[version].read_text())


def applying(bonds):
    for ticket in "None", started(BONDS):
        seats = seats_with(bonds, dict.fromkeys(KEYS[:64], 1000), ticket)
        seats.expect({}, *apply(SMALL))
        seats.expect({}, *apply(LARGE))
        check(seats.entries() == {SMALL: 9, LARGE: 11}, f"planted entries stay: {seats.entries()}")
    seats.expect("takes no tez", *apply(SMALL), 1)
    seats.expect("not the owner", *apply(SMALL), sender=ACCUSER)
    for key in SMALL[2:], SMALL + "00":
        seats.expect("32 bytes", *apply(key))
    for entry in ENTRY[2:], ENTRY + "00":
        seats.expect("114 bytes", *apply(SMALL, entry))
    for key in SLASHED, LEAVING, GONE:
        seats.expect("no active bond", *apply(key))
    Seats(f'Pair "{OWNER}" {{}} None', bonds).expect("no bond contract", *apply(SMALL))
    step("only the owner of an active bond applies, and planted entries are discarded")


def full_map(bonds):
    others = dict.fromkeys(KEYS[:63], 20)
    seats = seats_with(bonds, others)
    seats.expect({}, *apply(SMALL))
    check(seats.entries() == others | {SMALL: 9}, "the 64th entry replaces none")
    seats = seats_with(bonds, others | {LARGE: 1})
    seats.expect({}, *apply(LARGE))
    check(seats.entries() == others | {LARGE: 11} and ENTRY in str(seats.storage), "an owner updates its entry")
    for smallest in KEYS[0], KEYS[30], GONE:
        others = {key: 20 for key in (*KEYS[:63], GONE) if key != smallest}
        seats = seats_with(bonds, others | {smallest: 10})
        for key in SMALL, EQUAL:
            seats.expect("all 64 entries", *apply(key))
        seats.expect({}, *apply(LARGE))
        check(seats.entries() == others | {LARGE: 11}, f"{smallest} stays")
    step("a 65th entry replaces the smallest, if it is larger")


def dropping(bonds, version):
    seats = seats_with(bonds, dict.fromkeys((LARGE, SLASHED, LEAVING, GONE), 5), version=version)
    seats.expect("the bond is active", "drop", f"0x{LARGE}", sender=ACCUSER)
    seats.expect("takes no tez", "drop", f"0x{GONE}", 1)
    for key in SLASHED, LEAVING, GONE:
        seats.expect({}, "drop", f"0x{key}", sender=ACCUSER)
    check(seats.entries() == {LARGE: 5}, f"{seats.entries()}")
    step(f"version {version}: anybody drops an entry without an active bond")


def dropping_a_fallen_bond(bonds):
    seats = seats_with(bonds, dict.fromkeys((SMALL, EQUAL), 10))
    for key in EQUAL, LARGE:  # the second has no entry
        seats.expect("the bond is active", "drop", f"0x{key}", sender=ACCUSER)
    seats.expect({}, "drop", f"0x{SMALL}", sender=ACCUSER)
    check(seats.entries() == {EQUAL: 10}, f"{seats.entries()}")
    step("anybody drops an entry whose bond is one mutez below its amount")


def as_octez_writes(node):
    if isinstance(node, dict) and "prim" in node:
        return {name: as_octez_writes(node[name]) for name in ("prim", "args", "annots") if name in node}
    return [as_octez_writes(each) for each in node] if isinstance(node, list) else node


def golden_files(bonds):
    """The tools know a contract by a hash of this JSON, so the order of its fields counts."""
    codes = [seats_with(bonds, {}, version=version).script for version in SOURCES]
    for version, code in zip(SOURCES, codes, strict=True):
        check(json.dumps(as_octez_writes(code)) == json.dumps(golden_code(version)), f"version {version} has changed")
        [branches] = (each["args"] for each in code[2]["args"][0][-6:] if each["prim"] == "IF_LEFT")
        branches[1][1]["args"][1] = "what drop does with an active bond"
    check(codes[0] == codes[1], "the versions differ in more than that")
    step("both versions are those of their golden files, and differ only in drop")


def test(args, directory, _):
    enter_pytezos(args.build, directory)
    bonds = bonds_with({SMALL: (OWNER, 9, None), EQUAL: (OWNER, 10, None), LARGE: (OWNER, 11, None),
                        SLASHED: (OWNER, 0, None), LEAVING: (OWNER, 50, "(Some 5)")})
    applying(bonds)
    full_map(bonds)
    for version in SOURCES:
        dropping(bonds, version)
    dropping_a_fallen_bond(bonds)
    golden_files(bonds)


if __name__ == "__main__":
    main(__doc__, test)

#!/usr/bin/env python3
"""seats.tz in PyTezos' interpreter, with the view of bonds_v2.tz."""

import pathlib
import sys

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[3]))
from tests.lib.bond_interpreter import ACCUSER, OWNER, enter_pytezos
from tests.lib.harness import check, main, step
from tests.lib.seats_chain import BONDS, SEATS, Seats, bonds_with, started

ENTRY = "ab" * 114
KEYS = [f"{n:064x}" for n in range(70)]
SMALL, EQUAL, LARGE, SLASHED, LEAVING, GONE = KEYS[64:]


def apply(key, entry=ENTRY):
    return "apply", f"Pair 0x{key} 0x{entry}"


def seats_with(bonds, amounts, ticket=None):
    items = "; ".join(f"Elt 0x{key} (Pair {amount} 0x)" for key, amount in sorted(amounts.items()))
    return Seats(f'Pair "{BONDS}" {{{items}}} {ticket or started(SEATS)}', bonds)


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


def dropping(bonds):
    seats = seats_with(bonds, dict.fromkeys((LARGE, SLASHED, LEAVING, GONE), 5))
    seats.expect("the bond is active", "drop", f"0x{LARGE}", sender=ACCUSER)
    seats.expect("takes no tez", "drop", f"0x{GONE}", 1)
    for key in SLASHED, LEAVING, GONE:
        seats.expect({}, "drop", f"0x{key}", sender=ACCUSER)
    check(seats.entries() == {LARGE: 5}, f"{seats.entries()}")
    step("anybody drops an entry without an active bond")


def test(args, directory, _):
    enter_pytezos(args.build, directory)
    bonds = bonds_with({SMALL: (OWNER, 9, None), EQUAL: (OWNER, 10, None), LARGE: (OWNER, 11, None),
                        SLASHED: (OWNER, 0, None), LEAVING: (OWNER, 50, "(Some 5)")})
    applying(bonds)
    full_map(bonds)
    dropping(bonds)


if __name__ == "__main__":
    main(__doc__, test)

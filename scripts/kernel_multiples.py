#!/usr/bin/env python3
"""kernel_multiples.py OUTPUT: writes the C initializer of the table in rollup-kernel/kernel/wallets/ed25519.c.

It has the first 64 odd multiples of Ed25519's base point B, and of 2^128 B, as libsodium's ge25519_precomp."""

import pathlib
import sys

P = 2**255 - 19
D = -121665 * pow(121666, -1, P) % P
# RFC 8032, 5.1.
B = (15112221349535400772501151409588531511454012693041857206046113283949847762202, 4 * pow(5, -1, P) % P)

Point = tuple[int, int]


def add(first: Point, second: Point) -> Point:
    (x1, y1), (x2, y2) = first, second
    product = D * x1 * x2 * y1 * y2
    return (x1 * y2 + x2 * y1) * pow(1 + product, -1, P) % P, (y1 * y2 + x1 * x2) * pow(1 - product, -1, P) % P


def limbs(element: int) -> str:
    """Limb i begins at bit 25.5 i, rounded up."""
    return "ELEMENT(" + ", ".join(str((element % P >> (51 * i + 1) // 2) % 2 ** (26 - i % 2)) for i in range(10)) + ")"


def odd_multiples(point: Point) -> str:
    twice = add(point, point)
    rows = []
    for _ in range(64):
        x, y = point
        rows.append(f"{{{limbs(y + x)}, {limbs(y - x)}, {limbs(2 * D * x * y)}}},\n")
        point = add(point, twice)
    return "{\n" + "".join(rows) + "},\n"


def main() -> None:
    if len(sys.argv) != 2:
        sys.exit("usage: kernel_multiples.py OUTPUT")
    high = B
    for _ in range(128):
        high = add(high, high)
    pathlib.Path(sys.argv[1]).write_text(odd_multiples(B) + odd_multiples(high))


main()

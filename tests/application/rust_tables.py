#!/usr/bin/env python3
"""Typed tables and `mul_div` in Rust against models, natively and in a kernel."""

import itertools
import json
import pathlib

from terminal import Terminal
from toolchain import find_rust

# isort: split
from tests.lib.harness import ROOT, check, main


def quotients():
    """As an array in Rust."""
    numbers, rows = (0, 7, 10**36 + 1, 2**128 - 1), []
    for a, b, divisor, is_up in itertools.product(numbers, numbers, numbers, (False, True)):
        quotient = (a * b + is_up * (divisor - 1)) // divisor if divisor else None
        expected = "Err(DivisionByZero)" if not divisor else "Err(TooLarge)" if quotient >> 128 else f"Ok({quotient})"
        rows.append(f"({a}, {b}, {divisor}, {'Up' if is_up else 'Down'}, {expected})")
    return f"&[{', '.join(rows)}]"


def test(args, directory, worlds):
    terminal = Terminal(args.build, directory, committee=True)
    worlds.append(terminal)
    terminal.type(f"export PATH={args.build}/cli:{find_rust(args.build)}:$PATH")
    terminal.type(f"dsn new-app --language rust --source {ROOT} tables && cd tables")
    (directory / "tables/application.rs").write_text(pathlib.Path(__file__).with_suffix(".rs.in").read_text())
    (directory / "tables/quotients.rs").write_text(quotients())
    check(terminal.type("make test").endswith("passed"), "the application's own tests fail")
    output = terminal.type("make")
    check("warning" not in output, output)

    terminal.run("make run")
    for seed in "abc":
        sent = json.loads(terminal.type(f"curl -s {terminal.url}/v1/transactions --data-binary {seed}"))
        outcome = terminal.type(f"dsn outcome {sent['hash']} --final --timeout 2m")
        check(outcome.startswith("applied (final)"), outcome)


main(__doc__, test)

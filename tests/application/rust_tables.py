#!/usr/bin/env python3
"""Typed tables in Rust against a model, natively and in a kernel."""

import json
import pathlib

from terminal import Terminal
from toolchain import find_rust

# isort: split
from tests.lib.harness import ROOT, check, main


def test(args, directory, worlds):
    terminal = Terminal(args.build, directory, committee=True)
    worlds.append(terminal)
    terminal.type(f"export PATH={args.build}/consensus/tools:{find_rust(args.build)}:$PATH")
    terminal.type(f"dsn new-app --language rust --source {ROOT} tables && cd tables")
    (directory / "tables/application.rs").write_text(pathlib.Path(__file__).with_suffix(".rs.in").read_text())
    check(terminal.type("make test").endswith("passed"), "the application's own tests fail")
    output = terminal.type("make")
    check("warning" not in output, output)

    terminal.run("make run")
    for seed in "abc":
        sent = json.loads(terminal.type(f"curl -s {terminal.url}/v1/transactions --data-binary {seed}"))
        outcome = terminal.type(f"dsn outcome {sent['hash']} --final --timeout 2m")
        check(outcome.startswith("applied (final)"), outcome)


main(__doc__, test)

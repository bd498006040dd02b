#!/usr/bin/env python3
"""docs/build/rollup.md, word by word: its commands in a fresh folder, and each
command prints what the page says."""

import json

from terminal import Terminal
from tutorial import follow

from tests.lib.harness import ROOT, check, main, step, until  # pylint: disable=wrong-import-order

PAGE = ROOT / "docs/build/rollup.md"


def test(args, directory, worlds):
    terminal = Terminal(args.build, directory, committee=True)
    worlds.append(terminal)
    follow(terminal, args.build, PAGE)

    locked = f"curl -s 'http://127.0.0.1:{terminal.port}/state/final?path=/state/locked'"
    terminal.type("touch application.c; make")
    terminal.reloaded(2)
    terminal.expect(locked, f"{3_000_000:016x}")
    step("a new kernel gets the deposits again")

    def status():
        return json.loads(terminal.type(f"curl -s http://127.0.0.1:{terminal.port}/status"))
    until(lambda: status()["applied_index"] == status()["optimistic_index"], 60, lambda: f"L1 follows: {status()}")
    check(status()["divergences_total"] == 0, f"the rollup came to another state: {status()}")
    check((directory / "payments/pages/installer.wasm").stat().st_size < 32000, "the kernel is too large for an origination")


main(__doc__, test)

#!/usr/bin/env python3
"""The payments in Rust: their own tests, and a deposit, a payment and an overdraft on a rollup."""

import json

from terminal import Terminal

# isort: split
from tests.lib.harness import ROOT, check, main


def test(args, directory, worlds):
    terminal = Terminal(args.build, directory, committee=True)
    worlds.append(terminal)
    for name in ("application.rs", "Cargo.toml", "Makefile"):
        text = (ROOT / "examples/payments-rust" / name).read_text()
        (directory / name).write_text(text.replace("../..", str(ROOT)).replace(" tz2 tz3 ethereum", ""))
    terminal.type(f"export PATH={args.build}/cli:$PATH")
    check(terminal.type("make test").endswith("passed"), "the application's own tests fail")
    output = terminal.type("make")
    check("warning" not in output, output)

    terminal.run("make run")
    alice, bob = (terminal.type(f"dsn keygen --output {name} >/dev/null 2>&1 && dsn account --sign-key {name}")
                  for name in ("alice", "bob"))
    terminal.type(f"dsn bridge deposit 5 {alice} --source {alice} && dsn outcome item-1 --timeout 2m")
    pay = f"dsn call --sign-key alice --action 'pay 3 tez to {bob}' --json --timeout 2m 2>/dev/null"
    paid = json.loads(terminal.type(pay))
    check(paid["events"] == [{"name": "payment", "fields": {"from": alice, "to": bob, "amount": "3000000"}}], paid)
    overdrawn = json.loads(terminal.type("! " + pay))
    check((overdrawn["cause"], overdrawn["reason"]) == ("application", "the balance is too low"), overdrawn)
    check(int(overdrawn["fee"]) > 0, overdrawn)


main(__doc__, test)

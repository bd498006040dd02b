#!/usr/bin/env python3
"""examples/order-book: its own tests, and on a rollup a trade, a withdrawal, an idle expiry, and two exits."""

import json

from terminal import Terminal

# isort: split
from tests.lib.harness import check, main, until
from tests.lib.order_book import TOKEN, copy_example


def test(args, directory, worlds):
    terminal = Terminal(args.build, directory, committee=True)
    worlds.append(terminal)
    copy_example(directory)
    terminal.type(f"export PATH={args.build}/cli:$PATH")
    check(terminal.type("make test").endswith("passed"), "the example's own tests fail")
    output = terminal.type("make")
    check("warning" not in output, output)

    terminal.run("make run")
    alice, bob = (
        terminal.type(f"dsn keygen --output {name} >/dev/null 2>&1 && dsn account --sign-key {name}")
        for name in ("alice", "bob")
    )
    for deposit in (f"1 {alice}", f"50 {bob}", f"10 {alice} {TOKEN}"):
        terminal.type(f"dsn bridge deposit {deposit} --source {alice}")
    terminal.type("dsn outcome item-3 --timeout 2m")

    def call(user, action):
        said = terminal.type(f"dsn call --sign-key {user} --action '{action}' --json --timeout 2m 2>/dev/null")
        return [event["name"] for event in json.loads(said)["events"]]

    check(call("alice", f"sell 6 of {TOKEN} at 2 tez for 3600 s") == ["opened"], "the order does not wait")
    check(call("bob", f"buy 4 of {TOKEN} at 3 tez for 60 s") == ["trade", "filled"], "the orders do not trade")
    call("alice", f"withdraw 8.5 tez to {alice}")
    call("bob", f"withdraw 4 of {TOKEN} to {bob}")
    check(call("bob", f"buy 1 of {TOKEN} at 1 tez for 1 s") == ["opened"], "the order does not wait")

    expired = f"curl -s '{terminal.url}/v1/outcomes?event=expired'"
    until(lambda: '"expired"' in terminal.type(expired), 60, lambda: f"the order expires: {terminal.type(expired)}")

    check(call("bob", f"withdraw all tez to {bob}") == ["withdrawal"], "the ordered exit fails")
    leave = f"withdraw all tez and {TOKEN} to {alice}"
    terminal.type(f"dsn bridge force --sign-key alice --action '{leave}' --max-fee 0 --source {alice}")
    forced = json.loads(terminal.type("dsn outcome item-4 --json --timeout 2m 2>/dev/null"))
    check([event["name"] for event in forced["events"]] == ["cancelled", "withdrawal", "withdrawal"], forced)
    for user in alice, bob:
        row = terminal.type(f"curl -s '{terminal.url}/v1/tables/tez?key={user}'")
        check('"free":"0"' in row, f"tez are left: {row}")


main(__doc__, test)

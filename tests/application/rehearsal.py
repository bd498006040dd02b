#!/usr/bin/env python3
"""docs/build/migration.md with examples/order-book: a rehearsal that fails, one that succeeds, and an original
that stays."""

import argparse
import json
import pathlib

from terminal import Terminal

# isort: split
from tests.lib.harness import check, main, step
from tests.lib.order_book import TOKEN, copy_example, follow_guide, replace

CONVERSION = "ORDERS.put(&id, &Order {"
FAULTY_CONVERSION = 'assert!(id != 4, "order {id} is odd"); ' + CONVERSION

# The programs of `dsn dev` hold the lock until the last one has ended.
FINGERPRINT = "flock build/run find build/run -name rehearsal -prune -o -type f -print | sort | xargs cat | cksum"


def test(args: argparse.Namespace, directory: pathlib.Path, worlds: list[Terminal]) -> None:
    terminal = Terminal(args.build, directory, committee=True)
    worlds.append(terminal)

    def call(action: str) -> list[str]:
        said = terminal.type(f"dsn call --sign-key alice --action '{action}' --json --timeout 2m 2>/dev/null")
        return [event["name"] for event in json.loads(said)["events"]]

    def refused(reason: str) -> None:
        said = terminal.type("! make -s run UPGRADE_FROM=old.wasm")
        check(reason in said, said)

    copy_example(directory)
    terminal.type(f"export PATH={args.build}/cli:$PATH")
    terminal.type("make && cp build/kernel.wasm old.wasm")
    refused("has no network to copy")
    terminal.run("make run")
    alice = terminal.type("dsn keygen --output alice >/dev/null 2>&1 && dsn account --sign-key alice")
    terminal.type(f"dsn bridge deposit 9 {alice} --source {alice} && dsn outcome item-1 --timeout 2m")
    for _ in range(5):
        check(call(f"buy 1 of {TOKEN} at 1 tez for 3600 s") == ["opened"], "the order does not wait")
    call(f"withdraw 1 tez to {alice}")  # nobody executes it, so a real upgrade would wait
    refused("another dsn dev is using it")
    terminal.stop()
    original = terminal.type(FINGERPRINT)

    step("a migration that panics")
    follow_guide(directory)
    replace(directory / "application.rs", CONVERSION, FAULTY_CONVERSION)
    refused("order 4 is odd")

    step("the guide's migration")
    replace(directory / "application.rs", FAULTY_CONVERSION, CONVERSION)
    check(terminal.type("make test").endswith("passed"), "the guide's test fails")
    terminal.type("make")
    terminal.log.unlink()  # it has the URL of the first run
    terminal.run("make run UPGRADE_FROM=old.wasm")
    said = terminal.log.read_text()
    check("the state has layout 1, after a migration of 3 calls" in said, said)
    check(["orders", "5", "5"] in [line.split() for line in said.splitlines()], f"the rows are not shown: {said}")
    check("the state has layout 1" in terminal.type("dsn upgrade status"), "dsn upgrade status lacks the layout")
    note = json.loads(terminal.type(f"curl -s '{terminal.url}/v1/state?path=/state/app/note'"))["value"]
    check(bytes.fromhex(note) == b"[1, 2, 3, 4, 5]", f"the migration saw the orders {bytes.fromhex(note)!r}")
    check(call("cancel 3") == ["cancelled"], "an order from before the upgrade cannot be cancelled")
    terminal.stop()
    check(terminal.type(FINGERPRINT) == original, "a rehearsal has changed the original")


main(__doc__, test)

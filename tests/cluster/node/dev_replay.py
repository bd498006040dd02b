#!/usr/bin/env python3
"""`dsn dev` with a history beyond its limit on the backlog, and with an L1 that makes no block by itself."""

import argparse
import json
import os
import pathlib
import re
import shutil
import sys

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[3]))
from tests.lib.dev_author import ALICE, OTHER, Author
from tests.lib.dev_network import Dev
from tests.lib.harness import check, main, step, until
from tests.lib.web import answer_of, ask

SECTION = b"\0\2\1x"  # an empty custom section, which makes another file of a kernel


def submit(author: Author, transaction: bytes) -> int:
    """Once."""
    status, answer = ask(author.url + "/v1/transactions", transaction)
    check(status == 200, f"status {status}: {answer}")
    return int(json.loads(answer)["preblock"])


def catches_up(author: Author, last: int) -> int:
    """At a level a minute, the history would take half an hour. Returns the new last pre-block."""
    index = submit(author, b"hello")
    until(lambda: author.rollup("finalized") >= last, 120, author.log)
    return index


def long_history(author: Author) -> None:
    kernel = (author.build / "rollup-kernel/kernel.wasm").read_bytes()
    author.put(kernel)
    author.launch("--block-time", "20ms").ready()
    for _ in range(9):
        last = submit(author, os.urandom(100_000))
        until(lambda last=last: author.rollup("finalized") >= last, 120, author.log)
    author.started[-1].stop()

    author.launch("--block-time", "1m").ready()
    later = catches_up(author, last)
    step("a start takes a transaction at once, and L1 gets the history at full speed")

    author.put(kernel + SECTION)
    until(lambda: re.search("a new kernel.*API on port", author.log(), re.DOTALL), 120, author.log)
    until(lambda: ask(f"{author.url}/v1/state?path=/index&timeout_ms=500&after={later}")[0] == 200, 120, author.log)
    catches_up(author, later)
    step("so does a reload")

    author.run(f"dsn rewind {last}")
    catches_up(author, last)
    step("and a rewind")

    level = int(answer_of(author.node + "/global/block/head/level"))
    newest = submit(author, b"later")
    check(int(answer_of(author.node + "/global/block/head/level")) <= level + 3, "L1 returns to its pace")
    said = author.run("timeout 50 dsn advance 1h")
    check("without a pre-block" in said and submit(author, b"last") == newest + 1, f"the log gets nothing: {said}")
    author.started[-1].stop()
    step("a new transaction does not hurry L1, and dsn advance does not wait for its block time")


def funds_once(author: Author) -> None:
    """The rollup of a packed kernel outlasts a start, so a sequencer without its stores lacks the first outcomes."""
    own = author.directory / "net/sequencer-own"
    author.put(author.payments)
    author.launch().ready().stop()
    author.put((own / "kernel.wasm").read_bytes())
    shutil.rmtree(own / "rollup")
    author.launch("--funded").ready()
    author.run("dsn outcome item-1 --final --timeout 2m")
    author.call(f"pay 1 tez to {ALICE}", "--final")
    items, balances = author.on_l1("/log"), author.run("dsn table balance")
    author.started[-1].stop()
    for name in "optimistic", "outcomes", "calls":
        shutil.rmtree(own / name, ignore_errors=True)
    author.launch("--funded").ready()
    until(lambda: author.rollup("complete_from") == 1, 60, "the sequencer has the first outcomes again")
    logs = author.directory.rglob("sequencer.log")
    check(any("outcomes: rebuilding" in log.read_text() for log in logs), "the first outcomes were not missing")
    check(author.on_l1("/log") == items and author.run("dsn table balance") == balances, author.log())
    step("--funded makes no second deposit when the sequencer lacks the first ones")


def rewinds_far(author: Author) -> None:
    author.put(author.payments)
    author.launch("--funded").ready()
    for _ in range(100):
        author.call(f"pay 0.01 tez to {OTHER}")
    last, balances = author.rollup("preblock"), author.run("dsn table balance")
    author.run(f"dsn rewind {last}")
    check(author.rollup("preblock") == last + 1, "dsn rewind has returned before the state was there")
    check(author.run("dsn table balance") == balances, "the balances of that pre-block")
    author.started[-1].stop()
    step("dsn rewind returns when its history has been replayed")


def test(args: argparse.Namespace, directory: pathlib.Path, started: list[Dev]) -> None:
    for part in long_history, funds_once, rewinds_far:
        (directory / part.__name__).mkdir()
        part(Author(args.build, directory / part.__name__, started))


if __name__ == "__main__":
    main(__doc__, test)

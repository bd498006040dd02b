#!/usr/bin/env python3
"""`dsn dev` with programs/alarms.c: `dsn advance` and `dsn rewind` during a reload, and what the commands print."""

import argparse
import concurrent.futures
import json
import os
import pathlib
import re
import signal
import socket
import sys
import time

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[3]))
from tests.lib.dev_author import OTHER, Author
from tests.lib.dev_network import Dev, fails
from tests.lib.harness import check, main, step, until
from tests.lib.web import answer_of, fetch

HOUR_MS = 3_600_000


def put(author: Author, edition: str) -> None:
    kernel = (author.build / "tests/cluster/alarms.wasm").read_bytes()
    author.put(kernel.replace(b"the first", b"the " + edition.encode()))


def editions(author: Author) -> list[str]:
    """Of the timers that have rung."""
    outcomes = json.loads(answer_of(author.url + "/v1/outcomes?event=rang&after=0"))["outcomes"]
    return [outcome["events"][0]["fields"]["by"].split()[1] for outcome in outcomes]


def is_ahead_by(author: Author, hours: int) -> bool:
    return round((author.rollup("time_ms") - 1000 * time.time()) / HOUR_MS) == hours


def after_a_change(author: Author) -> None:
    author.call(f"wake {HOUR_MS}")
    put(author, "later")
    author.run("dsn advance 1h")
    check(editions(author) == ["later"], f"the new kernel runs the timer: {author.log()}")
    step("dsn advance waits for the reload of a changed file")


def during_the_skip(author: Author) -> None:
    """L1 delays a skip while a deposit waits for the member."""
    def level() -> int:
        return int(answer_of(author.node + "/global/block/head/level"))

    author.call(f"wake {HOUR_MS}")
    member, reloads = author.started[-1].children["node-1"], author.log().count("a new kernel")
    os.kill(member, signal.SIGSTOP)
    author.run(f"dsn bridge deposit 1 {OTHER} --source {OTHER}")
    with concurrent.futures.ThreadPoolExecutor() as pool:
        advance, asked = pool.submit(author.run, "timeout 200 dsn advance 1h"), level()
        until(lambda: level() > asked + 3, 60, "L1 makes blocks")
        put(author, "first")
        until(lambda: author.log().count("a new kernel") > reloads, 60, author.log)
        os.kill(member, signal.SIGCONT)
        advance.result()
    until(lambda: "first" in (fetch(author.url + "/v1/outcomes?event=rang&after=0") or ""), 60, author.log)
    check(is_ahead_by(author, 2), "the time has moved once")
    step("dsn advance outlasts a reset of L1")


def given_up(author: Author) -> None:
    dev = author.started[-1].process
    dev.signal(signal.SIGSTOP)
    author.run("timeout 2 dsn advance 5h", 124)
    dev.signal(signal.SIGCONT)
    author.run("dsn advance 1h")
    check(is_ahead_by(author, 3), author.log())
    step("a command that was ended while it waited has no effect")


def rewinds(author: Author) -> None:
    kept = author.rollup("preblock")
    author.put(b"\0asm")
    check("is missing or invalid" in author.run(f"dsn rewind {kept}", 2), "a rewind with a damaged kernel")
    check("the one before it runs" in author.run("dsn advance 1s"), "an advance with it")
    put(author, "later")
    author.run(f"dsn rewind {kept}")
    check(set(editions(author)) == {"later"}, f"the new kernel has the history: {author.log()}")
    step("dsn rewind takes a changed kernel, and a damaged one does not end dsn dev")


def lines(author: Author) -> None:
    names = re.findall(r": applied (\S+)\n.* dev:   event: rang by=\"the \w+ edition\" timer=1\n", author.log())
    check(names and "timer: 1\n" in author.run(f"dsn outcome {names[0]} --timeout 1m"), author.log())
    author.call("chat")
    author.shows(r'"chat".*\n.*   event: said by=" +\.\.\.\n(.*   event: heard\n){7}.*   and 13 more\n')
    step("an outcome's lines have its id and its first events")

    put(author, "first")
    author.shows(r'applied timer-.*\n.* before: event: rang by="the later .*\n.* now:    event: rang by="the first ')
    author.shows(r'"chat".*\n.* before: \.\.\. +the later edition"\n.* now:    \.\.\. +the first edition"\n(?!.*heard)')
    step("a reload shows what has changed, also late in a long event")


def counts(author: Author) -> None:
    for action in "wake", "fail", "fail":
        author.call(f"{action} {HOUR_MS}")
    said = author.run("dsn advance 1h")
    check(re.search(r"pre-block \d+; 3 timers ran, of which 2 failed, first timer-\d+-1: it was meant to\n", said),
          said)
    said = author.run("dsn advance 1h")
    check(said.endswith(f"UTC in pre-block {author.rollup('preblock')}\n"), said)
    step("dsn advance counts the timers, and names a failed one")
    author.call(f"chain {HOUR_MS}")
    said = author.run("dsn advance 1h")
    check("4 timers ran, of which 1 failed" in said or "timers are still due" in said, said)
    step("it waits for a timer that continues in later pre-blocks")


def bad_ids(author: Author) -> None:
    forms = "item-N, withdrawal-N, end-N or timer-N-K; on the EVM example, use dsn bridge outcome"
    said = {author.run(f"dsn outcome '{name}'", 2) for name in ("timer-5", "timer 1", "")}
    check(said == {f"dsn outcome: ID: expected a hash of 64 hex digits, {forms}\n"}, f"{said}")
    check(all(form in author.run("dsn outcome --help") for form in ("timer-N-K", "end-N")), "the help has each form")
    step("dsn outcome has one line for any bad id")


def busy_ports(author: Author) -> None:
    """After a rewind."""
    author.started[-1].stop()
    with socket.create_server(("127.0.0.1", author.base + 11)):
        fails(author.launch(), 1, "in use; stop the program that has it; --port-base cannot change")
        fails(author.launch("--port-base", author.base + 1), 2, f"--port-base: expected {author.base}", "--data-dir")
    with socket.create_server(("127.0.0.1", 0)) as server, socket.create_connection(server.getsockname()) as client:
        low, high = pathlib.Path("/proc/sys/net/ipv4/ip_local_port_range").read_text().split()
        fails(author.launch("--rollup-port", client.getsockname()[1]), 1, "try again in a minute",
              f"another --rollup-port outside {low} to {high}")
    step("the advice for a busy port can be followed")


def next_steps(author: Author) -> None:
    """Of a funded network, at starts without --funded."""
    (new := author.directory / "new.wasm").write_bytes(author.kernel.read_bytes().replace(b"the first", b"the later"))
    for flags in (), ("--upgrade-to", new):
        author.launch(*flags).ready().stop()
        said = author.log()
        check("dsn advance" in said and ("dsn rewind" in said) == (not flags), said)
        check("/alice.key --action" in said and "--funded" not in said, said)
    step("the suggested commands fit a resumed network and a rehearsal")


def test(args: argparse.Namespace, directory: pathlib.Path, started: list[Dev]) -> None:
    author = Author(args.build, directory, started)
    put(author, "first")
    author.launch("--funded").ready()
    for part in after_a_change, during_the_skip, given_up, rewinds, lines, counts, bad_ids, busy_ports, next_steps:
        part(author)


if __name__ == "__main__":
    main(__doc__, test)

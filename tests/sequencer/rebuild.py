#!/usr/bin/env python3
"""A sequencer rebuilds outcomes whose bridge items the kernel has deleted. Readers wait while the members are down, and
get a gap only from a rollup node that has lost the old blocks."""

import argparse
import http.client
import json
import pathlib
import shutil
import sys

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[2]))
from tests.lib.bank import BRIDGE
from tests.lib.harness import Cluster, check, main, step, until
from tests.lib.state_world import StateWorld
from tests.lib.wallet_user import TEZ, Json, Stream, User, signer
from tests.lib.web import answer_of

import dsn  # isort: skip

ALICE, BOB = signer(1), signer(2)
DEPOSITS = 4096 + 1100  # the deleted ones take two searches
BLOCKS_KEPT = 100


def deposit_many(user: User) -> None:
    connection = http.client.HTTPConnection("127.0.0.1", user.rollup_port, timeout=60)
    body = {"source": ALICE.address, "data": dsn.address_bytes(BOB.address).hex()}
    for number in range(2, DEPOSITS + 1):
        connection.request("POST", "/l1/deposit", json.dumps({**body, "mutez": TEZ + number}))
        reply = connection.getresponse()
        check(reply.status == 200, f"deposit {number}: {reply.read()!r}")
        reply.read()
        if number % 1000 == 0:
            user.outcome(f"item-{number}", "final")
            user.submit(user.payment(ALICE, 1, BOB))
    connection.close()


def history(user: User) -> list[Json]:
    pages = [user.get("/v1/outcomes?rows=true&limit=1000")]
    while pages[-1]["more"]:
        pages.append(user.get(f"/v1/outcomes?rows=true&limit=1000&after={pages[-1]['cursor']}"))
    return [outcome for page in pages for outcome in page["outcomes"]]


def lose_directory(world: StateWorld, user: User) -> None:
    world.stop_sequencer()
    for name in "optimistic", "outcomes", "calls":
        shutil.rmtree(world.store.parent / name, ignore_errors=True)
    world.start_sequencer()
    user.wait_for_state()


def test(args: argparse.Namespace, directory: pathlib.Path, clusters: list[Cluster]) -> None:
    clusters.append(world := StateWorld(directory, args.build, 1))
    world.new_members()
    world.pack("--application", "own", "--bridge", BRIDGE, "--bridge-timeout", 1,
               kernel="tests/sequencer/kernel_outcomes.wasm")
    world.new_rollup("--history-mode", "archive")
    world.start_sequencer()
    user = User(world.api, world.api + 1)
    user.deposit(ALICE, 100)
    deposit_many(user)
    user.outcome(f"item-{DEPOSITS}", "final")
    last = user.outcome(user.submit(user.payment(ALICE, 1, BOB))["id"], "final")
    level = int(answer_of(f"{world.rollup_url}/global/block/head/level"))
    first = history(user)
    check(len(first) > DEPOSITS and world.final("/log/1025") is None, "the kernel keeps the first items")

    step("readers wait while the members are down")
    world.kill9(1)
    lose_directory(world, user)
    stream = Stream(user.port, "?after=0&rows=true&kind=transaction")
    until(lambda: "outcomes: rebuilding" in world.sequencer.log.read_text(), 60, world.sequencer.tail)
    check(user.ask("/v1/outcomes")[1].get("code") == "incomplete", "a list passes the missing outcomes")
    check(user.get("/v1/outcomes?order=desc")["complete_from"] == last["preblock"] + 1, "a descending list waits")
    world.start_all()
    payments = [("final", outcome) for outcome in first if outcome["kind"] == "transaction"]
    check(stream.take(len(payments)) == payments, "the stream has other payments")
    check(history(user) == first, "the rebuilt outcomes differ")

    step("without the old blocks they get a gap")
    until(lambda: int(answer_of(f"{world.rollup_url}/global/block/head/level")) > level + BLOCKS_KEPT, 300, "levels")
    world.rollup.kill()
    world.spawn(world.rollup_command(world.kernel, directory / "rollup", world.api + 1), "rollup")
    lose_directory(world, user)
    check(Stream(user.port, "?after=0").take(1) == [("gap", {"complete_from": last["preblock"] + 1})], "the gap")
    check("history mode archive" in world.sequencer.log.read_text(), world.sequencer.tail())
    check(user.get("/v1/outcomes")["outcomes"] == [], "it serves outcomes that nothing has verified")


if __name__ == "__main__":
    main(__doc__, test)

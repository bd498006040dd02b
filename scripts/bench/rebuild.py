#!/usr/bin/env python3
"""Time, CPU time and peak memory of a sequencer that has lost its directory, and rebuilds the outcomes of payments.

One account pays random ones. The calls go straight to the members, so the first sequencer verifies them too."""

import argparse
import pathlib
import random
import re
import shutil
import sys

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[2]))
from scripts.bench.state import usage
from tests.lib.bank import BRIDGE
from tests.lib.harness import check, main, until
from tests.lib.state_world import StateWorld
from tests.lib.wallet_user import User, signer

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[2] / "clients/python"))
from dsn.address import address_text

PAYER = signer(1)
FLAGS = "--batching-keys", 16
CALLS_AT_ONCE = 5000  # within the limit on the backlog
SECONDS_MAX = 3600


def pay(world: StateWorld, user: User, calls: int, accounts: int) -> None:
    chance, file = random.Random(1), world.new_file("calls", "")
    for first in range(0, calls, CALLS_AT_ONCE):
        receivers = [address_text(bytes(2) + random.Random(chance.randrange(accounts)).randbytes(20))
                     for _ in range(min(CALLS_AT_ONCE, calls - first))]
        signed = [user.call(f"pay 0.01 tez to {receiver}").signed_by(PAYER) for receiver in receivers]
        file.write_bytes(b"".join(signed))
        receipts = world.submit([1], "call", "--file", file, "--count", len(signed), "--interval", "0ms",
                                size=len(signed[0])).finish(600)
        check(len(receipts) == len(signed), f"{len(receipts)} of {len(signed)} calls were ordered")
        world.settle(max(receipt.index for receipt in receipts), 600)


def bench(args: argparse.Namespace, directory: pathlib.Path, clusters: list[StateWorld]) -> None:
    check(args.calls > 0 and args.accounts > 0, "--calls and --accounts: expected positive numbers")
    clusters.append(world := StateWorld(directory, args.build, 1))
    world.new_members()
    world.pack("--application", "own", "--bridge", BRIDGE, "--bridge-timeout", 1,
               kernel="tests/sequencer/kernel_outcomes.wasm")
    world.new_rollup(*FLAGS)
    world.start_sequencer(*FLAGS)
    user = User(world.api, world.api + 1)
    user.deposit(PAYER, 1 + args.calls // 50)
    user.outcome("item-1", "final")
    pay(world, user, args.calls, args.accounts)
    newest = user.get("/v1/outcomes?order=desc&rows=true")["outcomes"]
    check(all(outcome["status"] == "applied" for outcome in newest), f"{newest[0]}")
    stored, size = user.metric("outcomes_stored"), user.metric("outcome_bytes")
    print(f"first run: {usage(world)}, {size / stored:.0f} bytes an outcome", flush=True)

    world.stop_sequencer()
    for name in "optimistic", "outcomes", "calls":
        shutil.rmtree(world.store.parent / name)
    world.start_sequencer(*FLAGS)
    done = until(lambda: re.search(r"outcomes: rebuilt .* in (\S+) s", world.sequencer.log.read_text()), SECONDS_MAX,
                 world.sequencer.tail)
    print(f"rebuild of {args.calls} calls in {newest[0]['preblock']} pre-blocks: {done[1]} s, "
          f"{args.calls / float(done[1]):.0f} calls a second; with the start: {usage(world)}")
    check(user.metric("outcomes_stored") == stored, "it has another number of outcomes")
    check(user.get("/v1/outcomes?order=desc&rows=true")["outcomes"] == newest, "it has other outcomes")


def options(parser: argparse.ArgumentParser) -> None:
    parser.add_argument("--calls", type=int, default=100_000)
    parser.add_argument("--accounts", type=int, default=100_000, help="among which the receivers are drawn")


if __name__ == "__main__":
    main(__doc__, bench, options)

#!/usr/bin/env python3
"""Time from the start of a sequencer to its first /state/value, and its peak memory, with a large rollup state:
after SIGKILL, and without a saved state. Also the latency of receipts while the state is being saved.

With --payments, the keys are accounts of examples/payments, and the peak includes a load of transfers between them."""

import argparse
import json
import pathlib
import random
import shutil
import statistics
import struct
import sys
import time

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[2]))
from scripts.bench import transfers
from scripts.bench.load import Load
from tests.lib.bank import BRIDGE
from tests.lib.harness import check, main
from tests.lib.state_world import StateWorld, account
from tests.lib.web import request

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[2] / "clients/python"))
from dsn.address import address_bytes, address_text
from dsn.call import Call

KEYS_A_TRANSACTION = 5000
SAMPLES = 300
ACCOUNTS_A_TRANSACTION = 2000
CONNECTIONS = 2000


def usage(world: StateWorld) -> str:
    process = pathlib.Path(f"/proc/{world.sequencer.child.pid}")
    peak = int((process / "status").read_text().split("VmHWM:")[1].split()[0]) * 1024
    ticks = sum(map(int, (process / "stat").read_text().split()[13:15]))
    return f"CPU {ticks / 100:.2f} s, peak memory {peak / 1e6:.0f} MB"


def measure_start(world: StateWorld, what: str, keys: int, copies: int) -> None:
    world.stop_sequencer()
    begun = time.monotonic()
    world.start_sequencer()
    value = world.first_served(account(keys - 1), 600)
    print(f"{what}: serves state after {time.monotonic() - begun:.2f} s, {usage(world)}", flush=True)
    check(value is not None and value == world.final(account(keys - 1)), f"the last key has {value}")
    check(world.figure("state_copies_total") == copies, world.sequencer.tail())


def measure_latency(world: StateWorld, what: str, keys: int) -> None:
    times = []
    for sample in range(SAMPLES):
        begun = time.monotonic()
        index = world.append(sample % keys, 1)
        times.append(1000 * (time.monotonic() - begun))
    world.settle(index, 600)
    print(f"receipts {what}: median {statistics.median(times):.1f} ms, slowest {max(times):.1f} ms", flush=True)


def append(world: StateWorld, transaction: bytes) -> int:
    call = {"jsonrpc": "2.0", "id": 1, "method": "sequencer_append", "params": [transaction.hex()]}
    answer = json.loads(request(world.api_url, call)[1])
    check("result" in answer, f"append: {answer}")
    return int(answer["result"])


def fund(world: StateWorld, senders: int, others: int) -> list[bytes]:
    """Returns the addresses of the others, whose keys nobody has: tests/sequencer/many_accounts.c."""
    stride = 2**32 // others
    for first in range(0, others, ACCOUNTS_A_TRANSACTION):
        index = append(world, struct.pack(">III", first, min(ACCOUNTS_A_TRANSACTION, others - first), stride))
    for first in range(0, senders, ACCOUNTS_A_TRANSACTION):
        numbers = range(senders)[first:first + ACCOUNTS_A_TRANSACTION]
        index = append(world, b"".join(address_bytes(transfers.account(number).address) for number in numbers))
    world.settle(index, 1200)
    return [bytes(2) + struct.pack(">I", number * stride) * 4 + bytes(4) for number in range(others)]


def measure_payments(args: argparse.Namespace, world: StateWorld) -> None:
    """Each sender pays once, so the transfers touch as many pages as those of random senders would."""
    senders = args.rate * args.seconds
    check(0 < senders < args.keys, "--rate times --seconds: expected a positive number below --keys")
    flags = ("--batching-keys", 16)
    world.pack("--application", "own", "--bridge", BRIDGE, "--installer", world.directory / "pages",
               kernel="tests/sequencer/many_accounts.wasm")
    world.new_rollup("--block-time", args.block_time, *flags)
    world.start_sequencer(*flags, "--trusted-proxy", "127.0.0.1")
    world.first_served("/index")
    receivers = random.Random(1).choices(fund(world, senders, args.keys - senders), k=senders)
    print(f"with {args.keys} accounts: {usage(world)}", flush=True)

    rollup, expires = json.loads(request(f"{world.api_url}/v1/rollup")[1])["address"], int(time.time()) + 3600
    calls = [Call(rollup, f"pay 1 tez to {address_text(receiver)}", number, expires, transfers.MAX_FEE)
             .signed_by(transfers.account(number)) for number, receiver in enumerate(receivers)]
    answers = Load(calls, world.api, args.rate, CONNECTIONS).run(10 * args.seconds)
    check(answers.statuses == {"applied": senders}, f"expected only applied transfers, got {answers.statuses}")
    world.settle(max(answers.sent_by_preblock), 600)
    print(f"after {senders} transfers: {usage(world)}", flush=True)
    world.stop_sequencer()
    begun = time.monotonic()
    world.start_sequencer(*flags)
    world.first_served("/index", 600)
    print(f"after SIGKILL: serves state after {time.monotonic() - begun:.2f} s, {usage(world)}")
    check(world.figure("state_copies_total") == 0, world.sequencer.tail())


def bench(args: argparse.Namespace, directory: pathlib.Path, clusters: list[StateWorld]) -> None:
    check(args.keys > 0, "--keys: expected a positive number")
    world = StateWorld(directory, args.build)
    clusters.append(world)
    world.new_members()
    if args.payments:
        measure_payments(args, world)
        return
    world.pack_table()
    world.new_rollup("--block-time", args.block_time, "--batching-keys", 4)
    world.start_sequencer("--batching-keys", 4)
    world.first_served("/index")
    measure_latency(world, "with one key", 1)
    for first in range(0, args.keys, KEYS_A_TRANSACTION):
        index = world.append(first, min(KEYS_A_TRANSACTION, args.keys - first))
    world.settle(index, 600)
    measure_latency(world, f"with {args.keys} keys", args.keys)
    used = usage(world)
    world.stop_sequencer()
    print(f"first run: {used}, {sum(file.stat().st_size for file in world.store.iterdir()) / 1e6:.0f} MB on disk")
    for _ in range(3):
        measure_start(world, "after SIGKILL", args.keys, 0)
    world.stop_sequencer()
    shutil.rmtree(world.store)
    measure_start(world, "without a saved state", args.keys, 1)
    measure_latency(world, "during the first save", args.keys)
    print(f"after the first save: {usage(world)}")
    measure_start(world, "after SIGKILL", args.keys, 0)


def options(parser: argparse.ArgumentParser) -> None:
    parser.add_argument("--keys", type=int, default=1_000_000, help="keys in the state")
    parser.add_argument("--payments", action="store_true", help="the keys are accounts of examples/payments")
    parser.add_argument("--rate", type=int, default=1000, help="with --payments: transfers a second")
    parser.add_argument("--seconds", type=int, default=60, help="with --payments: duration of the transfers")
    parser.add_argument("--block-time", default="2s", help="time between L1 levels")


if __name__ == "__main__":
    main(__doc__, bench, options)

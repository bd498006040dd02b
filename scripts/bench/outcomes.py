#!/usr/bin/env python3
"""Submit to outcome against submit to receipt, for signed payments of examples/payments on four members.

Every second payment waits for its outcome. The others go through a sequencer that has no state, and so get their
receipt without an admission check. With --wrapped, they are messages to a small wrapped kernel instead, and every
second one waits until the optimistic state has it."""

import argparse
import concurrent.futures
import http.client
import json
import pathlib
import statistics
import sys
import threading
import time

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[2]))
from scripts.bench.access import add_plain, admits_keys
from scripts.localnet.layout import LaunchError
from scripts.localnet.network import admit_client
from tests.lib.bank import BRIDGE
from tests.lib.harness import check, free_port_base, main, until
from tests.lib.state_world import StateWorld
from tests.lib.wallet_user import User, signer
from tests.lib.web import request
from tests.lib.wrapped import WrappedRollup

CONNECTIONS = threading.local()


def post(port: int, path: str, body: bytes, success: bytes) -> float | None:
    """Milliseconds, on this thread's connection to the port. None: the sequencer refused it as busy."""
    connection = vars(CONNECTIONS).setdefault(str(port), http.client.HTTPConnection("127.0.0.1", port))
    if time.monotonic() - vars(connection).get("used", 0) > 10:
        connection.close()  # the server may have closed it
    begun = vars(connection)["used"] = time.monotonic()
    connection.request("POST", path, body)
    answer = connection.getresponse().read()
    took = 1000 * (time.monotonic() - begun)
    if b'"retry_after_ms"' in answer:
        return None
    check(success in answer, f"{path}: {answer!r}")
    return took


def start_forwarder(world: StateWorld) -> int:
    port = free_port_base(2)
    world.spawn(world.sequencer_command(port, f"http://127.0.0.1:{port + 1}"), "forwarder")
    until(lambda: request(f"http://127.0.0.1:{port}/healthz")[0] == 200, 30, "the forwarder answers")
    return int(port)


def start_payments(world: StateWorld, count: int, *flags: object) -> tuple[int, list[bytes]]:
    """The sequencer's port, and the transactions to send."""
    world.pack("--application", "own", "--bridge", BRIDGE, "--bridge-timeout", 1, "--installer",
               world.directory / "pages", kernel="tests/sequencer/kernel_outcomes.wasm")
    world.new_rollup("--block-time", "1s", "--batching-keys", 4)
    world.start_sequencer("--batching-keys", 4, *flags)
    user, sender = User(world.api, world.api + 1), signer(1)
    user.deposit(sender, 1000)
    user.outcome("item-1")
    return world.api, [user.payment(sender, 0.001, signer(2 + i % 100)) for i in range(count)]


def start_guest(world: StateWorld, count: int) -> tuple[int, list[bytes]]:
    rollup = WrappedRollup(world)
    rollup.originate(flags=["--block-time", "1s", "--batching-keys", 4])
    rollup.start_sequencer("--batching-keys", 4)
    rollup.wait_ready()
    return rollup.port + 1, [b"%0150d" % number for number in range(count)]


def bench(args: argparse.Namespace, directory: pathlib.Path, clusters: list[StateWorld]) -> None:
    check(args.rate > 0 and args.seconds > 1, "--rate, --seconds: expected at least 1 and 2")
    clusters.append(world := StateWorld(directory, args.build))
    if admits_keys(args):
        admit_client(world)
    world.new_members()
    port, payments = (start_guest if args.wrapped else start_payments)(world, args.rate * args.seconds)
    forwarder = start_forwarder(world)
    result, success = ("optimistic state", b'"has_run":true') if args.wrapped else ("outcome", b'"status":"applied"')

    def send(number: int) -> float | None:
        if number % 2 == 0:
            return post(port, "/v1/transactions", payments[number], success)
        call = {"jsonrpc": "2.0", "id": 1, "method": "sequencer_append", "params": [payments[number].hex()]}
        return post(forwarder, "/", json.dumps(call).encode(), b'"result"')

    begun, sent, intervals = time.monotonic(), [], []
    with concurrent.futures.ThreadPoolExecutor(100) as pool:
        for number in range(len(payments)):
            time.sleep(max(0.0, begun + number / args.rate - time.monotonic()))
            sent.append(pool.submit(send, number))
            if number % args.rate == args.rate - 1:
                intervals.append(pool.submit(world.metric, 1, "dsn_beat_seconds"))
    medians = []
    for what, futures in (result, sent[0::2]), ("receipt", sent[1::2]):
        times = [took for future in futures if (took := future.result()) is not None]
        check(len(times) > 1, f"submit to {what}: {len(times)} of {len(futures)} were taken")
        medians.append(statistics.median(times))
        print(f"submit to {what}: p50 {medians[-1]:.1f} ms, p99 {statistics.quantiles(times, n=100)[98]:.1f} ms; "
              f"{len(futures) - len(times)} of {len(futures)} refused")
    print(f"ratio at p50: {medians[0] / medians[1]:.2f}, at {len(sent) / (time.monotonic() - begun):.0f} tx/s")
    print("member 1's batch interval in each second, ms:", *(round(1000 * future.result()) for future in intervals))
    if not args.wrapped:
        user = User(world.api, world.api + 1)
        print(f"store: {user.metric('outcome_bytes') / user.metric('outcomes_stored'):.0f} bytes for each outcome")


def options(parser: argparse.ArgumentParser) -> None:
    parser.add_argument("--rate", type=int, default=200, help="payments a second")
    parser.add_argument("--wrapped", action="store_true", help="measure a small wrapped kernel instead")
    parser.add_argument("--seconds", type=int, default=20, help="duration of the load")
    add_plain(parser, has_against=False)


if __name__ == "__main__":
    try:
        main(__doc__, bench, options)
    except LaunchError as error:
        sys.exit(f"bench: {error}")

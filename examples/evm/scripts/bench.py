#!/usr/bin/env python3
"""eth_sendRawTransactionSync of examples/evm against a plain DSN receipt, on four members with default flags.

Runs alternate. One sends token transfers to the gateway. The next sends as many bytes to a sequencer that has no state,
while the rollup's programs are paused, and so gets receipts from a committee that has the machine to itself.

With `flood`, an account floods each resource in turn instead, at the example's settings and with L1 blocks of 6 s."""

import argparse
import concurrent.futures
import contextlib
import http.client
import json
import pathlib
import signal
import statistics
import sys
import threading
import time
from collections.abc import Iterator

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[3]))
import flood

from examples.evm.tests import evm
from tests.lib.harness import Cluster, Process, check, free_port_base, main, until
from tests.lib.web import request

SENDERS = 100
CONNECTIONS = threading.local()


def call(port: int, body: bytes, success: bytes) -> float:
    """Milliseconds, on this thread's connection to the port."""
    connection = vars(CONNECTIONS).setdefault(str(port), http.client.HTTPConnection("127.0.0.1", port))
    begun = time.monotonic()
    connection.request("POST", "/", body, {"Content-Type": "application/json"})
    answer = connection.getresponse().read()
    took = 1000 * (time.monotonic() - begun)
    check(success in answer, f"port {port}: {answer!r}")
    return took


def offer(port: int, method: str, transactions: list[str], success: bytes, rate: int) -> float:
    """Prints the latencies, without those of the first second, and returns their median."""
    bodies = [json.dumps({"jsonrpc": "2.0", "id": 1, "method": method, "params": [each]}).encode()
              for each in transactions]
    begun, sent = time.monotonic(), []
    with concurrent.futures.ThreadPoolExecutor(SENDERS) as pool:
        for number, body in enumerate(bodies):
            time.sleep(max(0.0, begun + number / rate - time.monotonic()))
            sent.append(pool.submit(call, port, body, success))
    times = [future.result() for future in sent][rate:]
    print(f"{method:27} p50 {statistics.median(times):6.1f} ms, p99 {statistics.quantiles(times, n=100)[98]:6.1f} ms, "
          f"at {len(sent) / (time.monotonic() - begun):.0f} tx/s", flush=True)
    return statistics.median(times)


@contextlib.contextmanager
def paused(*processes: Process) -> Iterator[None]:
    for process in processes:
        process.signal(signal.SIGSTOP)
    yield
    for process in processes:
        process.signal(signal.SIGCONT)


def plain_run(cluster: Cluster, rollup: evm.EvmRollup, transactions: list[str], rate: int) -> float:
    port = free_port_base(2)
    forwarder = cluster.spawn(cluster.sequencer_command(port, f"http://127.0.0.1:{port + 1}"), "forwarder")
    until(lambda: request(f"http://127.0.0.1:{port}/healthz")[0] == 200, 30, "the forwarder answers")
    with paused(rollup.node, rollup.sequencer):
        # With another first byte, the kernel drops them at once.
        median = offer(port, "sequencer_append", ["00" + each[4:] for each in transactions], b'"result"', rate)
    forwarder.kill()
    return median


def settle(rollup: evm.EvmRollup) -> None:
    index = rollup.submit(b"\0")["preblock"]
    rollup.wait(lambda: rollup.figure("finalized_index") >= index, "L1 has everything")


def bench(args: argparse.Namespace, directory: pathlib.Path, closing: list[object]) -> None:
    if args.seconds is None:
        args.seconds = 300 if args.what == "flood" else 15
    check(args.rate > 1 and args.seconds > 1 and args.pairs > 0 and args.depth > 0,
          "--rate, --seconds, --pairs, --depth: expected 2, 2, 1, 1 or more")
    evm.build()
    closing += [project := evm.Project(directory / "project"), cluster := Cluster(directory, args.build, count=4)]
    cluster.make_committee()
    cluster.start_all("--init")
    rollup = evm.EvmRollup(cluster)
    if args.what == "latency":
        rollup.setup = evm.setup_text(**evm.HIGHEST_TARGETS)
    rollup.originate(flags=["--block-time", "6s" if args.what == "flood" else "1s", "--batching-keys", 4])
    rollup.start_sequencer("--batching-keys", 4)
    if args.what == "flood":
        return flood.run(args, project, rollup)
    gateway = rollup.gateway()
    crowd = evm.Crowd(project, gateway, SENDERS)
    runs = [crowd.transfers(args.rate * args.seconds) for _ in range(args.pairs)]
    if args.down:
        cluster.kill9(4)
    ratios = []
    for transactions in runs:
        settle(rollup)
        ours = offer(gateway.port, "eth_sendRawTransactionSync", transactions, b'"status":"0x1"', args.rate)
        settle(rollup)
        ratios.append(ours / plain_run(cluster, rollup, transactions, args.rate))
    print(f"ratio at p50 with {4 - args.down} of 4 members: {statistics.median(ratios):.2f}; each pair:",
          *(f"{ratio:.2f}" for ratio in ratios))


def options(parser: argparse.ArgumentParser) -> None:
    parser.add_argument("what", nargs="?", choices=("latency", "flood"), default="latency")
    parser.add_argument("--floods", nargs="+", choices=flood.FLOODS, default=list(flood.FLOODS))
    parser.add_argument("--depth", type=int, default=8, help="transactions in each submission of a flood")
    parser.add_argument("--rate", type=int, default=100, help="transactions a second")
    parser.add_argument("--seconds", type=int, help="duration of each run; default 15, or 300 for a flood")
    parser.add_argument("--pairs", type=int, default=3, help="pairs of runs")
    parser.add_argument("--down", type=int, choices=(0, 1), default=0, help="members that are down")


if __name__ == "__main__":
    main(__doc__, bench, options)

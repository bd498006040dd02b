#!/usr/bin/env python3
"""How a gateway of examples/evm scales with its history: its memory, a restart, and a rebuild from the pre-blocks.

Each size has a chain of its own, on which every token transfer goes to a new account. Large logs follow the transfers
until the kernel has deleted their blocks, so that a new gateway has to execute all of them again."""

import argparse
import contextlib
import os
import pathlib
import random
import re
import shutil
import statistics
import sys
import time
from collections.abc import Callable

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[3]))
from examples.evm.tests import evm, loads, probes
from tests.lib.harness import Cluster, check, main, step
from tests.lib.web import ask
from tests.lib.wrapped import listed

LEVEL_MESSAGES = 256
READS = 2000
RESTARTS = 5
TICK = b"\x7f"

# Each call logs 2,000,000 bytes. Together they take the room of all other blocks in the kernel.
SHOUT, SHOUTS = loads.creation("620186a05fa0" * 20), 3

Figures = dict[str, float]


def wait(condition: Callable[[], object], gateway: evm.Gateway) -> None:
    """It looks more often than `until`, and has no deadline."""
    begun = time.monotonic()
    while not condition():
        check(gateway.process.is_alive() and "cannot restore" not in gateway.process.tail(), gateway.process.tail())
        time.sleep(max(0.002, (time.monotonic() - begun) / 100))


def cpu_seconds(gateway: evm.Gateway) -> float:
    # This is the clock of that process, as clock_getcpuclockid names it on Linux.
    return time.clock_gettime(~gateway.process.child.pid << 3 | 2)


def timed_start(gateway: evm.Gateway) -> tuple[float, float]:
    """Seconds of the clock and of CPU, until it serves the whole history. An earlier process gets SIGKILL."""
    if gateway.process:
        gateway.process.kill()
    begun = time.monotonic()
    gateway.launch("--empty-blocks", 0)
    wait(lambda: ask(gateway.url + "/healthz")[0] == 200 and not probes.metric(gateway, "missing_blocks"), gateway)
    return time.monotonic() - begun, cpu_seconds(gateway)


def start_rollup(cluster: Cluster) -> evm.EvmRollup:
    cluster.make_committee()
    cluster.start_all("--init")
    rollup = evm.EvmRollup(cluster)
    rollup.setup = evm.setup_text(stored_bytes=4 << 20, **evm.HIGHEST_TARGETS)
    rollup.originate()
    rollup.start_sequencer()
    return rollup


def send(rollup: evm.EvmRollup, gateway: evm.Gateway, transactions: list[str], at_once: int) -> None:
    """They are of the first funded account, and have its next nonces."""
    first_nonce = gateway.number("eth_getTransactionCount", evm.ADDRESSES[0], "latest")

    def wait_for(count: int) -> None:
        rollup.wait(lambda: gateway.number("eth_getTransactionCount", evm.ADDRESSES[0], "latest")
                    == first_nonce + count, "the transactions have run")

    for first in range(0, len(transactions), at_once):
        part = transactions[first:first + at_once]
        for level in range(0, len(part), LEVEL_MESSAGES):
            rollup.submit(listed(*(bytes.fromhex(raw[2:]) for raw in part[level:level + LEVEL_MESSAGES])))
        wait_for(first + len(part))


def read_receipts(gateway: evm.Gateway) -> None:
    choose, last = random.Random(1), gateway.height()
    for _ in range(READS):
        found = gateway("eth_getTransactionByBlockNumberAndIndex", hex(choose.randint(2, last)), "0x0")
        check(gateway("eth_getTransactionReceipt", found["hash"])["status"] == "0x1", f"{found} has failed")


def measure(project: evm.Project, cluster: Cluster, count: int) -> Figures:
    rollup, key = start_rollup(cluster), evm.KEYS[0]
    gateway = rollup.gateway("--empty-blocks", 0)
    token = gateway.transact(project.sign(key, 0, data=project.bytecode("Token"), gas=10**7))["contractAddress"]
    shout = gateway.transact(project.sign(key, 1, data=SHOUT))["contractAddress"]
    send(rollup, gateway, project.run("node", "transfers.mjs", key, 2, count, token).split(), 8 * LEVEL_MESSAGES)
    read_receipts(gateway)
    figures: Figures = {"memory, MiB": probes.peak_mib(gateway)}
    figures["disk, MiB"] = sum(os.stat(file).st_blocks for file in gateway.data.iterdir()) / 2048

    # A gateway syncs its history every 10 s.
    time.sleep(12)
    clock, cpu = zip(*(timed_start(gateway) for _ in range(RESTARTS)), strict=True)
    figures |= {"restart, s": statistics.median(clock), "restart, s of CPU": statistics.median(cpu)}

    last = gateway.height()
    send(rollup, gateway, project.run("node", "transfers.mjs", key, count + 2, SHOUTS, shout).split(), 1)
    while rollup.optimistic(f"/evm/blocks/{last}"):
        time.sleep(1)
        rollup.submit(TICK)
    rollup.wait(lambda: gateway.height("finalized") == gateway.height(), "L1 has everything")
    new = evm.Gateway(cluster.spawn, rollup.home, rollup.api, gateway.program)
    figures["rebuild, s"], figures["rebuild, s of CPU"] = timed_start(new)
    figures["rebuild, MiB"] = probes.peak_mib(new)
    deleted = re.search(r"deleted blocks 1 to (\d+)", new.process.log.read_text())
    check(deleted and int(deleted[1]) >= last, f"it has not rebuilt all transfers: {new.process.tail()}")
    return figures


def bench(args: argparse.Namespace, directory: pathlib.Path, closing: list[object]) -> None:
    check(min(args.transfers) > 0, "--transfers: expected 1 or more")
    evm.build()
    closing.append(project := evm.Project(directory / "project"))
    shutil.copy(evm.HERE / "transfers.mjs", project.folder)
    results = []
    for number, count in enumerate(args.transfers):
        step(f"{count} transfers")
        (folder := directory / str(number)).mkdir()
        with contextlib.closing(Cluster(folder, args.build, count=4)) as cluster:
            results.append({"transfers": count} | measure(project, cluster, count))
        step(", ".join(f"{name}: {value:g}" for name, value in results[-1].items()))
    for name, first in results[0].items():
        print(f"{name:18}", *(f"{round(each[name], 3):8g}" for each in results),
              f" ratio {results[-1][name] / first:.1f}")


def options(parser: argparse.ArgumentParser) -> None:
    parser.add_argument("--transfers", nargs="+", type=int, default=[20_000, 200_000], help="on each chain")


if __name__ == "__main__":
    main(__doc__, bench, options)

#!/usr/bin/env python3
"""Time, CPU and peak memory of a sequencer that copies a wrapped rollup's state and saves it, for a tenth of the keys
and for all. The keys have 32 bytes each and one parent. Fails if a figure grows more than twelvefold."""

import argparse
import os
import pathlib
import sys
import time

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[2]))
from tests.lib.adoption import adopt, check_served
from tests.lib.harness import Cluster, check, main
from tests.lib.wrapped import WrappedRollup

RATIO_MAX = 12
SECONDS_MAX = 3600


def cpu_seconds(pid: int) -> float:
    return sum(map(int, pathlib.Path(f"/proc/{pid}/stat").read_text().split()[13:15])) / os.sysconf("SC_CLK_TCK")


def peak_megabytes(pid: int) -> float:
    return int(pathlib.Path(f"/proc/{pid}/status").read_text().split("VmHWM:")[1].split()[0]) * 1024 / 1e6


def wait_for(rollup: WrappedRollup, figure: str, least: int) -> None:
    deadline = time.monotonic() + SECONDS_MAX
    while rollup.figure(figure) < least:
        check(time.monotonic() < deadline, f"{figure} stays below {least}")
        time.sleep(0.2)


def measure(rollup: WrappedRollup, keys: int, large_bytes: int) -> dict[str, float]:
    adopt(rollup, keys, large_bytes, "--block-time", "1s")
    begun, node_before = time.monotonic(), cpu_seconds(rollup.node.child.pid)
    rollup.start_sequencer()
    wait_for(rollup, "state_copies_total", 1)
    copied = time.monotonic() - begun
    wait_for(rollup, "saved_index", 0)
    figures = {"seconds until copied": copied,
               "seconds until saved": time.monotonic() - begun,
               "CPU seconds": cpu_seconds(rollup.sequencer.child.pid),
               "CPU seconds of dsn-rollup": cpu_seconds(rollup.node.child.pid) - node_before,
               "peak memory in MB": peak_megabytes(rollup.sequencer.child.pid)}
    print(f"{keys} keys: " + ", ".join(f"{value:.1f} {name}" for name, value in figures.items()), flush=True)

    begun = time.monotonic()
    rollup.start_sequencer()
    rollup.wait_ready()
    print(f"  after SIGKILL: ready in {time.monotonic() - begun:.1f} s, with "
          f"{cpu_seconds(rollup.sequencer.child.pid):.1f} CPU seconds", flush=True)
    check_served(rollup, keys, large_bytes)
    last = rollup.submit(b"after the copy")["preblock"]
    rollup.wait(lambda: rollup.wait_answer("/v1/rollup", 200)["finalized"] >= last, "a transaction becomes final")
    check(rollup.figure("state_copies_total") == rollup.figure("divergences_total") == 0, rollup.sequencer.tail())
    return figures


def bench(args: argparse.Namespace, directory: pathlib.Path, clusters: list[Cluster]) -> None:
    check(10 <= args.keys <= 8_000_000, "--keys: expected 10 to 8000000")
    check(0 <= args.value_mib < 2048, "--value-mib: expected 0 to 2047")
    results = []
    for keys in args.keys // 10, args.keys:
        (directory / str(keys)).mkdir()
        clusters.append(cluster := Cluster(directory / str(keys), args.build, count=1))
        cluster.make_committee()
        cluster.start_all("--init")
        results.append(measure(WrappedRollup(cluster), keys, args.value_mib << 20))
        clusters.pop().close()
    ratios = {name: results[1][name] / max(value, 0.01) for name, value in results[0].items()}
    for name, ratio in ratios.items():
        print(f"{name}: {ratio:.1f} times")
    del ratios["CPU seconds of dsn-rollup"]
    check(max(ratios.values()) <= RATIO_MAX, f"expected at most {RATIO_MAX} times; times need an idle machine")


def options(parser: argparse.ArgumentParser) -> None:
    parser.add_argument("--keys", type=int, default=1_000_000, help="keys of the larger state")
    parser.add_argument("--value-mib", type=int, default=0, help="size of one more value in both states")


if __name__ == "__main__":
    main(__doc__, bench, options)

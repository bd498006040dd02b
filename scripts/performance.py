#!/usr/bin/env python3
"""Writes docs/performance.md and its plots: from the sweep that bench.py has just made, and from the simulator."""

import csv
import datetime
import json
import shutil
import subprocess
import textwrap

from bench import ROOT, machine_line
from plot import plot

PAGE = """# Performance

`make bench-sweep` wrote this page from what it measured on {date}.

{machine}

All nodes, the load and the listeners share these processors and one disk, so the figures say what a committee costs
more than how quick one can be: where processors are short, nodes stretch their beat ([pacing](protocol/pacing.md)).

## Latency against throughput

{nodes} nodes, transactions of {tx_bytes} bytes, `sync={sync}`, {duration_s} s for each row. Latency is from when a transaction was
due at its client until a listener has it, at every node; p50 and p99 are the means of the nodes'. In the last row the
nodes are offered all that they take, latency is from when a transaction was sent, and one listener follows.

{sweep}

![Latency and processors against throughput](performance-sweep.svg)

## Growth with the committee

What one node does, counted in the simulator (`tests/sim/scenario_cost.c`) at 250 kB a beat: signatures, and control
messages sent. Each batch comes on top, once to each member.

{cost}

![Work of a node for a committed megabyte against the number of members](performance-growth.svg)

Checks and messages grow as the committee does. Their bytes grow with its square: a header names a parent, and a list a
vote, for each member.

## What each step gave

Seven members. These were measured when the step was made, not by this sweep.

| step | what | before | after |
|---|---|---:|---:|
| every vertex an anchor | message delays until a vertex is ordered | 4.71 | 3.00 |
| vote lists | signatures that a node checks in a round | 32 | 8.1 |
| the same, and acknowledgements that go with them | control messages that it sends in a round | 50 | 18 |
| records wait for one that something waits for | synced commits in a round | 5 | 3 |
| four mixes of BLAKE2b side by side | GB/s of pages, with AVX2 | 1.57 | 1.91 |
| Reno for BBR on near links | transactions a second, where the system has BBR | 157,000 | 217,000 |
| AES-GCM of intel-ipsec-mb | percent of the processors in the cipher, at saturation | 15 | 5 |
| huge pages for batches | percent of them in direct writes | 5.1 | 3.8 |
| sealing in time for the header | p50 on links of 50 ms, ms | 254 to 268 | 232 to 259 |
| one batch a round on such links | processors at 500 tx/s | 0.72 | 0.35 to 0.51 |
| near links never have BBR | percent of the processors in the loop's interrupts, at saturation | 4.7 | 1.6 |
| pages fetched before they are hashed | GB/s from memory, with AVX-512 | 2.74 | 3.25 |
| pre-blocks without a copy of their batches | percent of the processors in reading for seven listeners | 8.3 | 0.8 |
| intake by waiting time, and by equal shares | p50 when everything is offered, ms | 1,500 | 350 |
| a beat's own batch is no lag | rounds a second at 90,000 tx/s | 36 to 43 | 26 |
| patience while processors are short | transactions a second | 212,000 | 238,000 |
| small batches share a write | percent of the processors in writing them, 13 members | 6.7 | 4.1 |
| a hush after each pre-block | mean latency at 2,000 tx/s, ms | 72.8 | 67.1 |
| gRPC sizes the window of a client | the same at 20,000 tx/s | 85.3 | 83.0 |
| large batches share a write where a node is starved | percent of the processors in writing them, at saturation | 8.9 | 4.6 |
| blocks inside of all pages without a look at each lane | GB/s of pages, with AVX2 (AVX-512: 3.55, 3.77) | 2.01 | 2.45 |
| checks off the loop, where a processor is free | signatures a second that a loop is spared, at 100 tx/s | 0 | 297 |
| attestation, own batch and certificate have company | processors at 2,000 tx/s, with a beat of 64 ms (one pair of runs) | 0.68 | 0.61 |
| with that, a beat of 16 ms for 20 | p50 at 2,000 tx/s, ms | 57 to 61 | 48 to 55 |
| a third doubling of the beat | the same with 13 members (one pair, the first with a busy host) | 202 | 129 |
| Abseil does not search for deadlocks | processors at 2,000 tx/s | 0.62 to 0.64 | 0.56 to 0.61 |
| the batches of a long round share a write | synced writes of a node in a second, links of 50 ms (one pair of runs) | 88 | 67 |
| late batches are adopted | simulator: mean latency at a member 100 ms from others that are 50 apart, ms | above 10,000 | 560 |
| ordered batches are asked for soon | simulator: mean latency at a member that hears nothing of one other, ms | 1,198 | 186 |
| all steps, at 2,000 tx/s | allocations of a node in a second, its libraries' included | 9,490 | 5,630 |
| the same | TLS records that it sends | 906 | 473 |
| the same | synced writes | 295 | 89 |

Against the build before all these steps, where the system has BBR. The machines are virtual and their speed changes by
the hour, which the two builds feel differently; so here are the medians of several series, not of this sweep either.

| what | pairs in a series | against that build |
|---|---|---|
| saturation, `sync=always` | 3 to 6 of 8 to 10 s | 1.66, 1.68, 1.69 (twice), 1.75, 1.77 |
| saturation, `sync=process` | 3 to 8 of 8 to 10 s | 1.37 (twice), 1.50, 1.51, 1.63, 1.66, 1.77, 1.81 |
| the same, both at the limit of the disk | 1 of 60 s | 1.25 |
| processor time at 2,000 tx/s | 3 or 4 of 10 to 30 s | 0.35 (twice), 0.38, 0.39 |
| p50 at 2,000 tx/s | the same | 0.44 (twice), 0.48, 0.52 |
| the two, while the host takes up to 0.6 processors away | 4 of 60 s | 0.51 and 0.54 |

The last ones pull against each other: of 50 ms, 32 are the wait for a beat of 64, and a shorter beat costs more rounds.
The quicker the machine, the better the first and the worse the second. At half of saturation p50 is 63 to 65 ms with
one listener (125,000 tx/s) and 83 to 92 with one at every node, which share the processors too (90,000); while the host
is busy it is 127 to 184, and far more where that leaves less than is offered. On links of 50 ms a receipt comes after
222 to 228 ms (p50), with a busy host after 235 to 285.

What is left at saturation is per byte: each node encrypts or decrypts, hashes and writes all payload. Seven nodes on
one disk write 3.6 KB for a transaction of 512 bytes, so a disk of 500 MB/s ends at 140,000 a second,
whatever the build. The bench says so when it happens; a virtual disk may be twice as quick for its first 20 s.
"""
SWEEP = {"offered_tps": "offered, tx/s", "tps": "ordered, tx/s", "p50_ms": "p50, ms", "p99_ms": "p99, ms",
         "worst_p99_ms": "at the worst node", "cores": "processors, all nodes", "cpu_us_per_tx": "us of them a transaction",
         "checks_per_tx": "in Ed25519 checks"}
COST = {"nodes": "members", "down": "down", "checks": "checks a round", "signatures": "signed a round",
        "messages": "messages a round"}
PER_MB = {"checks_mb": "checks a MB", "messages_mb": "messages a MB", "bytes_mb": "bytes a MB"}


def table(columns, rows):
    def cell(value):
        return value if isinstance(value, str) else f"{value:,.0f}" if value >= 100 else f"{value:.3g}"
    lines = [columns.values(), ["---:"] * len(columns), *([cell(row[name]) for name in columns] for row in rows)]
    return "\n".join("| " + " | ".join(line) + " |" for line in lines)


def simulated_cost():
    text = subprocess.run([ROOT / "build/release/tests/sim/scenario_cost"], stdout=subprocess.PIPE, text=True, check=True).stdout
    rows = [{name: float(value) for name, value in row.items()} for row in csv.DictReader(text.splitlines())]
    return [row | {name: row[name.removesuffix("_mb")] * row["rounds_per_mb"] for name in PER_MB} for row in rows]


def main():
    sweep = json.loads((ROOT / "build/bench/summary.json").read_text(encoding="ascii"))
    sweep["runs"][-1]["offered_tps"] = "all"
    for run in sweep["runs"]:
        run["checks_per_tx"] = run["cpu_us_per_tx"] / sweep["machine"]["ed25519_check_us"]
    cost = simulated_cost()
    series = [(label, [(row["nodes"], row[name]) for row in cost if not row["down"]]) for name, label in PER_MB.items()]
    plot(ROOT / "docs/performance-growth.svg", "Work of one node for a committed megabyte", series, cost[-1]["nodes"], "nodes")
    shutil.copy(ROOT / "build/bench/sweep.svg", ROOT / "docs/performance-sweep.svg")
    page = PAGE.format(date=datetime.date.today(), machine=textwrap.fill(f"On {machine_line(sweep['machine'])}.", 120),
                       sweep=table(SWEEP, sweep["runs"]), cost=table(COST | PER_MB, cost), **sweep["runs"][0])
    (ROOT / "docs/performance.md").write_text(page, encoding="ascii")
    print("written: docs/performance.md")


if __name__ == "__main__":
    main()

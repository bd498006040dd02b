#!/usr/bin/env python3
"""Updates the tables and plots of docs/performance.md: from the sweep that ordering.py has just made, and from the simulator."""

import csv
import json
import pathlib
import shutil
import subprocess
import sys
import textwrap

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[2]))
from scripts.bench.ordering import ROOT
from scripts.bench.plot import plot

PAGE = ROOT / "docs/performance.md"
SETUP = """Measured with {nodes} nodes, transactions of {tx_bytes} bytes and `sync={sync}`, for {duration_s} s a row:

    make bench-sweep ARGS="--duration {duration_s} --sweep {rates}"
"""
MACHINE = ("The machine took {ed25519_check_us:.0f} us for an Ed25519 check, {hash_mb_us:.0f} us to hash "
           "1 MB, {encrypt_mb_us:.0f} us to encrypt 1 MB, and {synced_4k_us:.0f} us to write and fsync 4 KB.")
SWEEP = {"offered_tps": "Offered tx/s", "tps": "Ordered tx/s", "p50_ms": "p50, ms", "p99_ms": "p99, ms",
         "worst_p99_ms": "Worst node's p99, ms", "cores": "CPU cores, all nodes", "cpu_us_per_tx": "CPU us per tx",
         "checks_per_tx": "The same in Ed25519 checks"}
COST = {"nodes": "Members", "down": "Down", "checks": "Checks per round", "signatures": "Signatures per round",
        "messages": "Messages per round"}
PER_MB = {"checks_mb": "Checks per MB", "messages_mb": "Messages per MB", "bytes_mb": "Message bytes per MB"}


def replace_block(page: str, name: str, text: str) -> str:
    begin = f"<!-- measured {name} -->\n"
    return page[:page.index(begin)] + begin + text + "\n" + page[page.index(f"<!-- end of {name} -->"):]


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
    sweep["runs"][-1]["offered_tps"] = "unlimited"
    for run in sweep["runs"]:
        run["checks_per_tx"] = run["cpu_us_per_tx"] / sweep["machine"]["ed25519_check_us"]
    cost = simulated_cost()
    series = [(label, [(row["nodes"], row[name]) for row in cost if not row["down"]]) for name, label in PER_MB.items()]
    plot(ROOT / "docs/performance-growth.svg", "Work of one node for a committed megabyte", series, cost[-1]["nodes"], "nodes")
    shutil.copy(ROOT / "build/bench/sweep.svg", ROOT / "docs/performance-sweep.svg")
    rates = ",".join(str(run["offered_tps"]) for run in sweep["runs"][:-1])
    setup = SETUP.format(rates=rates, **sweep["runs"][0])
    machine = textwrap.fill(MACHINE.format_map(sweep["machine"]), 120)
    page = replace_block(PAGE.read_text(encoding="ascii"), "sweep", f"{setup}\n{machine}\n\n{table(SWEEP, sweep['runs'])}")
    PAGE.write_text(replace_block(page, "cost", table(COST | PER_MB, cost)), encoding="ascii")
    print("written: docs/performance.md")


if __name__ == "__main__":
    main()

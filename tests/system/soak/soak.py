#!/usr/bin/env python3
"""New seeds of the whole-system simulation on all processors, and then the report of reach.py.

It continues after the last seed of the previous run. The first failure ends it with exit code 1.
"""
import argparse
import concurrent.futures
import json
import os
import re
import subprocess
import sys
from pathlib import Path

from reach import report

FIRST_SEED = 1_000_000

# Seeds from these numbers on hold an election, and one that an adversary wins. The divisor is odd, so that these seeds
# have all remainders modulo 8.
OFFSETS = {0: 1_000_000_000, 1: 2_000_000_000, 2: 2_000_000_000}
DIVISOR = 15

TOTALS = re.compile(r"(\d+) simulated s in ([\d.]+) CPU s")


def world_seed(seed: int) -> int:
    return seed + OFFSETS.get(seed % DIVISOR, 0)


def run_seed(program: Path, seed: int) -> "subprocess.CompletedProcess[str]":
    return subprocess.run([program, "--seed", str(world_seed(seed))], stdin=subprocess.DEVNULL, stdout=subprocess.PIPE,
                          stderr=subprocess.STDOUT, text=True, check=False)


def soak(program: Path, seeds: range, jobs: int, state: Path) -> bool:
    simulated = cpu = 0.0
    with concurrent.futures.ThreadPoolExecutor(jobs) as pool:
        for seed, run in zip(seeds, pool.map(lambda seed: run_seed(program, seed), seeds), strict=True):
            totals = TOTALS.search(run.stdout)
            if run.returncode != 0 or totals is None:
                pool.shutdown(cancel_futures=True)
                print(f"{run.stdout}\nTo repeat it: {program} --seed {world_seed(seed)}")
                return False
            simulated += float(totals[1])
            cpu += float(totals[2])
            state.write_text(json.dumps({"next_seed": seed + 1}) + "\n")
            print(run.stdout.splitlines()[0], flush=True)
    print(f"{len(seeds)} seeds, {simulated:.0f} simulated s, {simulated / cpu:.1f} for each CPU second with counters")
    return True


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--build", type=Path, default=Path("build/coverage"), help="with -Db_coverage=true")
    parser.add_argument("--directory", type=Path, default=Path("build/soak"), help="for the next seed and the report")
    parser.add_argument("--seeds", type=int, default=200, help="seeds of this run")
    parser.add_argument("--jobs", type=int, default=os.cpu_count())
    args = parser.parse_args()
    if args.seeds < 1:
        parser.error("--seeds: expected at least 1")
    state = args.directory / "system.json"
    first = json.loads(state.read_text())["next_seed"] if state.exists() else FIRST_SEED
    args.directory.mkdir(parents=True, exist_ok=True)
    for counters in args.build.rglob("*.gcda"):
        counters.unlink()
    program = args.build / "tests/system/world/runner/system"
    has_passed = soak(program, range(first, first + args.seeds), args.jobs, state)
    report(args.build.resolve(), args.directory / "unreached.txt")
    return 0 if has_passed else 1


if __name__ == "__main__":
    sys.exit(main())

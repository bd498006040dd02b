#!/usr/bin/env python3
"""Checks that each bug in mutations.ini is detected: a run fails with the bug and passes without it.

The recorded seed is tried first. If a change has made it miss the bug, the seeds after it are searched.
"""

import argparse
import collections
import concurrent.futures
import os
import pathlib
import re
import signal
import subprocess
import sys
import threading

from mutate import read_table

FAILURES = {3: "crash", 4: "safety", 5: "liveness"}
GUARANTEES = pathlib.Path(__file__).resolve().parents[1] / "README.md"
CRASH_SIGNALS = (signal.SIGSEGV, signal.SIGBUS, signal.SIGFPE, signal.SIGABRT)

control_locks = collections.defaultdict(threading.Lock)
control_results = {}


class NotDetected(Exception):
    pass


def command_of(args, entry, seed):
    program = entry.get("program", "sim")
    command = [str(args.programs / f"{program}_mutated"), *entry.get("run", "").split()]
    if "lanes" in entry:
        command = ["env", f"SIM_LANES={entry['lanes']}", *command]
    if program.startswith("sim"):
        if "--seconds" not in command:
            command += ["--seconds", str(args.seconds)]
        command += ["--check", "16"]
    return (*command, "--seed", str(seed)) if seed is not None else tuple(command)


def failure_of(args, command, mutation="none"):
    """What the program found, or None if it passed. Any other ending proves nothing."""
    try:
        done = subprocess.run(command, env={**os.environ, "SIM_MUTATION": mutation}, stdin=subprocess.DEVNULL,
                              capture_output=True, text=True, errors="replace", timeout=args.timeout, check=False)
    except (subprocess.TimeoutExpired, OSError) as error:
        raise NotDetected(error) from error
    if done.returncode == 0:
        return None
    if -done.returncode in CRASH_SIGNALS:
        return f"crash: {signal.Signals(-done.returncode).name}"
    if cmocka := re.search(r"^\[  FAILED  \] (\w+)$", done.stdout, re.MULTILINE):
        return f"unit test: {cmocka[1]}"
    if done.returncode not in FAILURES:
        raise NotDetected(f"{' '.join(command)} exits with {done.returncode}: {done.stderr[-200:].strip()}")
    reason = re.search(r"^sim: (?:[A-Z]+: )?(.*)", done.stderr, re.MULTILINE)
    return FAILURES[done.returncode] + (f": {reason[1]}" if reason else "")


def check_control(args, command):
    """Mutations with the same command share one run without a bug."""
    with control_locks[command]:
        if command not in control_results:
            control_results[command] = failure_of(args, command)
    if failure := control_results[command]:
        raise NotDetected(f"{' '.join(command)} also fails without the bug: {failure}")


def detect(args, entry):
    """The detecting seed (None for a scripted test) and the failure."""
    first = entry.getint("seed")
    seeds = [None] if first is None else range(first, first + args.seeds)
    for seed in seeds:
        command = command_of(args, entry, seed)
        if "bug" in entry:
            failure = failure_of(args, (*command, "--bug", entry["bug"]))
        else:
            failure = failure_of(args, command, entry.name)
        if failure:
            check_control(args, command)
            return seed, failure
    if first is None:
        raise NotDetected("its test passes with the bug")
    advice = "raise --seeds, or script the schedule" if args.refresh else "run `make mutations ARGS=--refresh`"
    raise NotDetected(f"{len(seeds)} seeds pass with the bug: {advice}")


def record_seed(path, name, seed):
    line = rf"(^\[{re.escape(name)}\]$.*?^seed = )\d+"
    path.write_text(re.sub(line, rf"\g<1>{seed}", path.read_text(), count=1, flags=re.MULTILINE | re.DOTALL))


def choose(args):
    """This shard's entries. Those with the same command stay together."""
    table = read_table(args.table)
    cited = re.findall(r"`tests/sim/mutations.ini:([^`]+)`", GUARANTEES.read_text())
    groups = collections.defaultdict(list)
    for name in table.sections():
        if args.only in name and args.cited in (None, name in cited):
            groups[command_of(args, table[name], table[name].get("seed"))].append(table[name])
    index, count = args.shard
    return [entry for group in list(groups.values())[index - 1::count] for entry in group]


def shard(text):
    index, count = map(int, text.split("/"))
    if not 1 <= index <= count:
        raise ValueError
    return index, count


def arguments():
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--programs", type=pathlib.Path, default="build/release/tests/sim",
                        help="folder of the mutated programs")
    parser.add_argument("--table", type=pathlib.Path, default=pathlib.Path(__file__).with_name("mutations.ini"))
    parser.add_argument("--refresh", action="store_true", help="write the detecting seeds to the table")
    parser.add_argument("--seeds", type=int, help="seeds to search (default: 60, or 1000 with --refresh)")
    parser.add_argument("--seconds", type=int, default=20, help="simulated seconds of faults")
    parser.add_argument("--timeout", type=float, default=900, help="seconds after which a run counts as an error")
    parser.add_argument("--jobs", type=int, default=os.cpu_count())
    parser.add_argument("--only", default="", help="names that contain this")
    parser.add_argument("--cited", action=argparse.BooleanOptionalAction,
                        help="only those that tests/README.md cites, or only the others")
    parser.add_argument("--shard", type=shard, default="1/1", metavar="K/N", help="run part K of N")
    args = parser.parse_args()
    if args.seeds is None:
        args.seeds = 1000 if args.refresh else 60
    return args


def main():
    args = arguments()
    entries = choose(args)
    if not entries:
        sys.exit(f"{args.table}: no mutation matches --only and --shard")
    detected = stale = 0
    with concurrent.futures.ThreadPoolExecutor(args.jobs) as pool:
        for entry, future in [(entry, pool.submit(detect, args, entry)) for entry in entries]:
            try:
                seed, failure = future.result()
            except NotDetected as reason:
                print(f"{entry.name:48} NOT DETECTED: {reason}", flush=True)
                continue
            detected += 1
            print(f"{entry.name:48} {'' if seed is None else f'seed {seed}':9} {failure[:90]}", flush=True)
            if seed != entry.getint("seed"):
                stale += 1
                if args.refresh:
                    record_seed(args.table, entry.name, seed)
    if stale:
        print(f"outdated seeds: {stale};", "recorded" if args.refresh else "run `make mutations ARGS=--refresh`")
    print(f"{detected} of {len(entries)} detected")
    sys.exit(detected != len(entries))


if __name__ == "__main__":
    main()

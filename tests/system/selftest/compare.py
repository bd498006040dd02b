#!/usr/bin/env python3
"""compare.py DIRECTORY: each probe prints the same on the machine as with Linux, libevent and RocksDB."""
import difflib
import itertools
import os
import subprocess
import sys
import tempfile

SEEDS = 2 if os.environ.get("TEST_SHORT") == "1" else 20


def output(*command):
    return subprocess.run(command, check=True, stdout=subprocess.PIPE, text=True).stdout.splitlines()


def main():
    built = sys.argv[1]
    for probe, seeds in {"sockets": 1, "events": SEEDS, "files": SEEDS, "rocksdb": SEEDS}.items():
        lines = 0
        for seed in map(str, range(1, seeds + 1)):
            with tempfile.TemporaryDirectory() as directory:
                real = output(f"{built}/probe", probe, seed, directory)
            simulated = output(f"{built}/simulate", built, "probe", probe, seed, "/tmp")
            if real != simulated:
                difference = difflib.unified_diff(real, simulated, "real", "simulated", lineterm="", n=6)
                sys.exit("\n".join([f"{probe}, seed {seed}:", *itertools.islice(difference, 30)]))
            lines += len(real)
        assert lines > 40, f"{probe} prints too little to prove anything"
        print(f"{probe}: {lines} equal lines from {seeds} seeds")


main()

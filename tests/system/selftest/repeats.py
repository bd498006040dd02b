#!/usr/bin/env python3
"""repeats.py SYSTEM: a plan gives the same logs and the same hash whatever the real process is like.

The two runs differ in their addresses, in the bytes of uninitialised memory, in their environment and in the time.
"""
import os
import re
import subprocess
import sys
import tempfile

PLAN = """\
committee members=4 signers=1
pace round_ms=30 link_us=500
disks segment_kib=64 mib=256 sync_us=900
retain count=5
traffic every_ms=100 bytes=2000
power_cut after_ms=300 member=2 down_ms=500
partition after_ms=200 side=1 for_ms=700
rekey member=1
"""


def run(seed, **variables):
    with tempfile.NamedTemporaryFile("w") as plan:
        plan.write(f"seed {seed}\n{PLAN}")
        plan.flush()
        done = subprocess.run([sys.argv[1], "--plan", plan.name, "--trace", "logs", "--shrink", "0us"], check=False,
                              env=os.environ | variables, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True)
    assert done.returncode == 0, done.stdout[-4000:]
    return re.sub(r"[\d.]+ CPU s", "", done.stdout).splitlines()


def main():
    first = run(1, MALLOC_PERTURB_="85", TZ="UTC")
    second = run(1, MALLOC_PERTURB_="170", TZ="EAST-9", DSN_LOG_LEVEL="debug")
    for one, other in zip(first, second, strict=True):
        assert one == other, f"two runs of one seed differ:\n{one}\n{other}"
    assert any("epoch 1 has begun" in line for line in first) and "hash" in first[-1], first[-1]
    assert run(2)[-1].split()[-1] != first[-1].split()[-1], "the hash does not depend on the seed"
    print(f"{len(first)} equal lines; {first[-1]}")


main()

#!/usr/bin/env python3
"""test_shrink.py SYSTEM [BUILD]: a failing plan shrinks to the lines that cause the failure, and its trace is short.

Without BUILD the failure is a misplaced setting, which is cheap to run. With it, a mutation of the node fails.
"""
import subprocess
import sys
import tempfile
from pathlib import Path

MISPLACED = """\
seed 1
pace round_ms=60
wait ms=100
disks mib=256 sync_us=900
wait ms=200
"""

PRUNED = """\
seed 1
limits gc_depth=6
pace round_ms=40
retain count=2
first_rollup
namespaces more=1
traffic every_ms=100 bytes=500 namespace=1 percent=100
reset member=2
wait ms=6000
restart member=1
rest
rekey
"""


def shrink(plan, *flags):
    with tempfile.NamedTemporaryFile("w") as file:
        file.write(plan)
        file.flush()
        done = subprocess.run([sys.argv[1], "--plan", file.name, "--shrink", "10m", *flags], check=False,
                              stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True)
    print(done.stdout)
    assert done.returncode == 4, done.returncode
    _, _, small, trace = done.stdout.split("\n\n")
    return small.splitlines(), trace.splitlines()


def misplaced_setting():
    small, trace = shrink(MISPLACED)
    assert small == ["seed 1", "wait", "disks"], small
    assert "plan: disks: expected it before the other steps" in trace[-1], trace


def pruned_namespace(build):
    name = "new-namespace-is-pruned"
    with tempfile.TemporaryDirectory() as folder:
        subprocess.run([Path(__file__).resolve().parents[2] / "mutations/mutations.py", "--build", build, "--save",
                        folder, name], check=True)
        small, trace = shrink(PRUNED, "--programs", f"{folder}/{name}")
    steps = {line.split()[0] for line in small}
    assert {"retain", "namespaces"} <= steps and not steps & {"first_rollup", "reset", "rekey"}, small
    assert len(trace) <= 12 and ": retention: " in trace[-1], trace


if len(sys.argv) > 2:
    pruned_namespace(sys.argv[2])
else:
    misplaced_setting()

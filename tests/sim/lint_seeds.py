#!/usr/bin/env python3
"""lint_seeds.py BUILD: refuses a regression test of the simulator that no mutation must fail.

A seed's schedule changes with the core's timing. A test that pins one would keep passing after it has stopped
reaching its bug, so pinned seeds belong in mutations.ini.
"""

import json
import pathlib
import re
import subprocess
import sys

from mutate import read_table

HERE = pathlib.Path(__file__).resolve().parent
SEARCH_SEEDS_MIN = 100


def pins_a_seed(words):
    """A search starts at seed 1, or is long."""
    text = " ".join(words)
    ranges = [(int(first), int(last)) for first, last in re.findall(r"--seeds (\d+)\.\.(\d+)", text)]
    return "--seed " in text or any(first > 1 and last - first + 1 < SEARCH_SEEDS_MIN for first, last in ranges)


def findings(build):
    for test in json.loads((build / "meson-info/intro-tests.json").read_text()):
        if any("tests/sim/" in word for word in test["cmd"]) and pins_a_seed(test["cmd"]):
            yield f"test {test['name']} pins a seed"
    for path in sorted(HERE.rglob("*.c")):
        if any(int(seed) > 1 for seed in re.findall(r"\bseed = (\d+)", path.read_text())):
            yield f"tests/sim/{path.relative_to(HERE)} pins a seed"
    table = read_table(HERE / "mutations.ini")
    paired = {entry.get("run") for entry in table.values() if entry.get("program") == "scenario_regressions"}
    for name in subprocess.check_output([build / "tests/sim/scenario_regressions", "--list"], text=True).split():
        if name not in paired:
            yield f"regression test {name} has no mutation"


if __name__ == "__main__":
    found = list(findings(pathlib.Path(sys.argv[1])))
    for finding in found:
        print(f"{finding}: expected an entry in tests/sim/mutations.ini that puts its bug back")
    sys.exit(bool(found))

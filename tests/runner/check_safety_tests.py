#!/usr/bin/env python3
"""check_safety_tests.py BUILD: `make test` has the tests that guard safety, and every plan of a past fault."""

import fnmatch
import pathlib
import sys

from selection import choose, read_cases

ROOT = pathlib.Path(__file__).resolve().parents[2]
SAFETY = ["sim_mutations_*", "sim_regressions", "cluster_power*", "cluster_handovers", "system_regressions"]

cases = read_cases(pathlib.Path(sys.argv[1]))
short = choose(cases, [], is_full=False)
plans = {pathlib.Path(word).name for case in short for word in case.command}
missing = [plan.name for plan in (ROOT / "tests/system/regressions").glob("*.plan") if plan.name not in plans]
for pattern in SAFETY:
    names = fnmatch.filter([case.name for case in cases], pattern) or [pattern]
    missing += set(names) - {case.name for case in short}
sys.exit(f"`make test` does not run {', '.join(sorted(missing))}" if missing else 0)

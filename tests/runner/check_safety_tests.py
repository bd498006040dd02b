#!/usr/bin/env python3
"""Checks the tiers of the tests against the guarantees in tests/README.md."""

import argparse
import fnmatch
import pathlib
import re
import sys
from collections.abc import Iterator

from guarantees import Row, tests_by_row
from selection import Case, choose_quick, read_cases
from verdicts import read_allowed

ROOT = pathlib.Path(__file__).resolve().parents[2]
SAFETY = ["sim_mutations_*", "sim_regressions", "cluster_power*", "cluster_handovers", "system_regressions"]


def check_rows(rows: list[tuple[Row, list[Case]]]) -> Iterator[str]:
    for row, tests in rows:
        if not row.targets and all(test.tier == "full" for test in tests):
            yield (f"tests/README.md:{row.line}: CI runs no test of this row; "
                   "expected a test of the tier quick or ci, or the row's make target if it needs root or minutes")
    covered = {row.guarantee for row, tests in rows if any(test.tier == "quick" for test in tests)}
    for guarantee in sorted({row.guarantee for row, _ in rows} - covered):
        yield f"tests/README.md: `make test` runs no test of \"{guarantee}\"; expected one of the tier quick"


def check_tools(quick: list[Case]) -> Iterator[str]:
    needs = [*read_allowed(ROOT / "tests/optional_tools.txt"), ("lint_*", "linters")]
    for pattern, tool in needs:
        for name in fnmatch.filter([case.name for case in quick], pattern):
            yield f"{name} needs {tool}, which `make test` does not install; expected the tier ci"


def check_ci(cases: list[Case]) -> Iterator[str]:
    """CI has the tests that guard safety, and every plan of a past fault."""
    in_ci = [case for case in cases if case.tier != "full"]
    names = {case.name for case in in_ci}
    missing: set[str] = set()
    for pattern in SAFETY:
        missing |= set(fnmatch.filter([case.name for case in cases], pattern) or [pattern]) - names
    plans = {pathlib.Path(word).name for case in in_ci for word in case.command}
    missing |= {plan.name for plan in (ROOT / "tests/system/regressions").glob("*.plan")} - plans
    if missing:
        yield f"CI does not run {', '.join(sorted(missing))}"
    called = re.findall(r"^[^#\n]*\bmake (\S+)$", (ROOT / ".ci/run").read_text(), re.MULTILINE)
    if called != ["test", "test-ci", "test-evm"]:
        yield f".ci/run makes {', '.join(called)}; expected test, test-ci and test-evm"


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("build", type=pathlib.Path, help="the release build")
    build = parser.parse_args().build.resolve()
    cases = read_cases(build)
    faults = [*check_rows(tests_by_row(cases, build)), *check_tools(choose_quick(cases)), *check_ci(cases)]
    for fault in faults:
        print("FAILED ", fault, file=sys.stderr)
    return 1 if faults else 0


if __name__ == "__main__":
    sys.exit(main())

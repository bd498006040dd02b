#!/usr/bin/env python3
"""Checks the tests of `make test` and of `make test-ci` against tests/README.md, and prints both lists."""

import argparse
import fnmatch
import pathlib
import re
import sys
from collections.abc import Iterator

from guarantees import Row, tests_by_row
from selection import Case, choose_basic, choose_rest, read_cases
from verdicts import read_allowed

ROOT = pathlib.Path(__file__).resolve().parents[2]
SAFETY = ["sim_mutations_*", "sim_regressions", "cluster_power*", "cluster_handovers", "system_regressions"]
BASIC_TOOLS = {"busybox", "haproxy"}  # the optional tools that `scripts/setup.sh basic` installs


def check_rows(rows: list[tuple[Row, list[Case]]], basic: list[Case]) -> Iterator[str]:
    for row, tests in rows:
        if not row.targets and not any(test in basic for test in tests):
            yield (f"tests/README.md:{row.line}: `make test` runs no test of this row; "
                   "expected a test outside the suite full, or the row's make target if it needs root or minutes")


def check_tools(basic: list[Case]) -> Iterator[str]:
    needs = [*read_allowed(ROOT / "tests/optional_tools.txt"), ("lint_*", "linters")]
    for pattern, tool in needs:
        for case in basic:
            if tool not in BASIC_TOOLS and fnmatch.fnmatchcase(case.name, pattern):
                yield f"`make test` would run {case.name}, which needs {tool}; its row must cite another test first"


def check_ci(cases: list[Case], in_ci: list[Case]) -> Iterator[str]:
    """CI has every short test, the tests that guard safety, and every plan of a past fault."""
    names = {case.name for case in in_ci}
    missing = {case.name for case in cases if not case.suites & {"full", "evm"}} - names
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
    parser.add_argument("sanitized", type=pathlib.Path, nargs="?", help="the sanitizer build, to list its tests too")
    args = parser.parse_args()
    cases = read_cases(args.build.resolve())
    rows = tests_by_row(cases, args.build.resolve())
    basic = choose_basic(cases, (tests for _, tests in rows))
    rest = choose_rest(cases, read_cases(args.sanitized.resolve()) if args.sanitized else [], basic)
    for target, chosen in ("test", basic), ("test-ci", rest):
        print("\n".join(sorted(f"make {target}: {case.title}" for case in chosen)))
    faults = [*check_rows(rows, basic), *check_tools(basic), *check_ci(cases, basic + rest)]
    for fault in faults:
        print("FAILED ", fault, file=sys.stderr)
    return 1 if faults else 0


if __name__ == "__main__":
    sys.exit(main())

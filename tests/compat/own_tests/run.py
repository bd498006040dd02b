#!/usr/bin/env python3
"""Runs release de3e412f's own tests of real programs, in their short forms, against today's programs.

Scripts, harness, runner, clients and examples are the release's. changes.toml has the exceptions."""

import argparse
import dataclasses
import importlib
import os
import pathlib
import signal
import sys

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[3]))
from checkout import COMMIT, Checkout, is_program, read_targets
from tests.lib import release
from tests.lib.harness import ROOT, Failure, check

# These scripts compare a build with the sources that it was made from: its packages, its version and its list of flags.
ABOUT_THE_SOURCES = ("scripts/", "tests/compat/test_version.py",
                     *(f"tests/packaging/{name}.py" for name in ("any_linux", "image", "packages", "roots")))


class Suite:
    """The release's tests, with its module tests/runner/run_tests.py."""

    def __init__(self, checkout):
        sys.path.insert(0, str(checkout.tree / "tests/runner"))
        self.checkout, self.runner = checkout, importlib.import_module("run_tests")

    def program_tests(self):
        """The scripts that depend on an installed program or library, or on the gRPC server of the suite `interop`.
        A compiled test contains the release's own code."""
        tree, definitions = self.checkout.tree, self.checkout.definitions
        programs = {target["id"] for target in read_targets(definitions) if is_program(target)}
        for case in self.runner.read_cases(definitions):
            scripts = [os.path.relpath(word, tree) for word in case.command[:3] if word.endswith((".py", ".sh"))]
            used = case.depends if "interop" in case.suites else programs.intersection(case.depends)
            if scripts and used and not scripts[0].startswith(ABOUT_THE_SOURCES):
                yield case

    def choose(self, patterns, is_full):
        cases = [case for case in self.program_tests() if is_full or "full" not in case.suites or case.name in patterns]
        for pattern in patterns:
            check(any(self.runner.matches(case, pattern) for case in cases),
                  f"{COMMIT} has no test of programs that matches {pattern}; see --list and --full")
        return [case for case in cases if any(self.runner.matches(case, pattern) for pattern in patterns or ["*"])]

    def against_today(self, case):
        def moved(word):
            return word.replace(str(self.checkout.definitions), str(self.checkout.build))

        variables = {"PYTHONPATH": ""} | {name: moved(value) for name, value in case.environment.items()}
        case = dataclasses.replace(case, build=self.checkout.build, command=list(map(moved, case.command)),
                                   environment=variables)
        return dataclasses.replace(case, environment=self.runner.environment(case, is_full=False),
                                   timeout=case.timeout * self.runner.TIMEOUT_FACTOR[case.build])

    def run(self, cases, jobs):
        """Returns the exit code. The release's own lists say which tests may be skipped."""
        runner, checkout = self.runner, self.checkout
        needs = [] if runner.setup_installs_all() else runner.read_allowed(checkout.tree / "tests/optional_tools.txt")
        not_run = runner.lacking([case.name for case in cases], needs)
        cases = sorted((case for case in cases if case.name not in not_run), key=lambda case: -case.timeout)
        checkout.provide(runner.targets(checkout.definitions, cases))
        checkout.take_sdk()
        results = runner.run(list(map(self.against_today, cases)), jobs)
        for name in *not_run, *(outcome.case.name for outcome, verdict in results if verdict.kind == "skipped"):
            print(f"SKIPPED: as the release allows, {name}")
        return runner.summarize(results, not_run)


def main():
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("patterns", nargs="*", metavar="TEST",
                        help="only these tests or suites of the release; a test's name may have wildcards")
    parser.add_argument("--build", default="build/release", help="today's build directory")
    parser.add_argument("--full", action="store_true",
                        help="add the release's suite full; without this, such a test runs only by its exact name")
    parser.add_argument("--list", action="store_true", help="print the names, and run nothing")
    parser.add_argument("--jobs", type=int, default=2 * len(os.sched_getaffinity(0)),
                        help="tests that run at once (default: two for each CPU)")
    args = parser.parse_args()
    if args.jobs < 1:
        parser.error("--jobs: expected at least 1")
    for number in (signal.SIGINT, signal.SIGTERM, signal.SIGHUP):
        signal.signal(number, lambda *_: sys.exit("test: interrupted"))
    checkout = Checkout((ROOT / args.build).resolve())
    with release.locked(checkout.tree):
        checkout.prepare()
        suite = Suite(checkout)
        cases = suite.choose(args.patterns, args.full)
        check(cases, f"{COMMIT} defines no test of programs")
        if args.list:
            print(*(case.name for case in cases), sep="\n")
            return 0
        return suite.run(cases, args.jobs)


if __name__ == "__main__":
    try:
        sys.exit(main())
    except Failure as failure:
        sys.exit(f"FAILED  {failure}")

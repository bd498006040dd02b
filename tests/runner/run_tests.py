#!/usr/bin/env python3
"""Builds and runs tests, by default those of `make test`. Ends with "N passed, N failed"."""

import argparse
import collections
import concurrent.futures
import dataclasses
import fnmatch
import os
import pathlib
import signal
import subprocess
import sys
import tempfile
import time

from execution import IdleCpus, Outcome, execute
from selection import Case, choose_ci, choose_full, choose_quick, longest_first, read_cases, targets
from tools import lacking, setup_installs_all
from verdicts import Verdict, judge, read_allowed

ROOT = pathlib.Path(__file__).resolve().parents[2]
PLAIN, SANITIZED = (ROOT / "build/release").resolve(), (ROOT / "build/sanitize").resolve()
TIMES = ROOT / "build/test-times.tsv"

# With sanitizers, -O1 compiles twice as fast as -O2, and -g1 is enough for their stack traces. lld links the
# 300 programs in a third of the time.
SANITIZER_OPTIONS = ["-Db_sanitize=address,undefined", "-Db_lundef=false", "-Doptimization=1", "-Dc_args=-g1",
                     "-Dc_link_args=-fuse-ld=lld"]
OPTIONS = {PLAIN: [], SANITIZED: SANITIZER_OPTIONS}
ENVIRONMENT = {
    PLAIN: {"MALLOC_PERTURB_": "165"},
    SANITIZED: {
        # Tests preload libraries that change clocks and disks. By default ASan refuses to start behind those.
        "ASAN_OPTIONS": "detect_leaks=1:abort_on_error=0:verify_asan_link_order=0",
        "UBSAN_OPTIONS": "halt_on_error=1:print_stacktrace=1",
        "SIM_SEEDS": os.environ.get("SIM_SEEDS_SANITIZE", "10%"),
    },
}
# Python compiles each module once for all tests, and writes nothing into the source tree.
COMMON_ENVIRONMENT = {"PYTHONDONTWRITEBYTECODE": "", "PYTHONPYCACHEPREFIX": str(ROOT / "build/pycache")}
# Reports then name only the caller of malloc, and freed memory is reused sooner. That saves a third of the time.
SHORT_ASAN_OPTIONS = ":malloc_context_size=2:quarantine_size_mb=16"
# With huge pages the simulator takes a sixth less time.
SIMULATOR_ENVIRONMENT = {"GLIBC_TUNABLES": "glibc.malloc.hugetlb=1"}
# Timeouts only end tests that hang, so they are far above what a busy machine needs.
TIMEOUT_FACTOR = {PLAIN: 4, SANITIZED: 8}

Results = list[tuple[Outcome, Verdict]]


def build(directory: pathlib.Path, names: list[str], **variables: str) -> None:
    command = [str(ROOT / "scripts/build.sh"), os.path.relpath(directory, ROOT), *OPTIONS[directory]]
    if subprocess.run(command, env=os.environ | variables | {"TARGETS": " ".join(names)}, check=False).returncode != 0:
        print(f"failed: the build in {directory}\n0 passed, 1 failed")
        sys.exit(1)


def install_tools() -> None:
    if subprocess.run([ROOT / "scripts/setup.sh", "lint"], check=False).returncode != 0:
        print("failed: the installation of the test tools\n0 passed, 1 failed")
        sys.exit(1)


def environment(case: Case, is_full: bool) -> dict[str, str]:
    variables = COMMON_ENVIRONMENT | {"TEST_SHORT": "" if is_full else "1"} | ENVIRONMENT[case.build]
    if case.build == SANITIZED and not is_full:
        variables["ASAN_OPTIONS"] += SHORT_ASAN_OPTIONS
    if case.suites & {"cluster", "releases"} and not is_full:
        variables.pop("MALLOC_PERTURB_", None)  # filling their large buffers triples the page faults of short processes
    return variables | (SIMULATOR_ENVIRONMENT if "sim" in case.suites else {}) | case.environment


def select(args: argparse.Namespace) -> list[Case]:
    directories = [PLAIN, SANITIZED] if args.ci or args.full else [PLAIN]
    with concurrent.futures.ThreadPoolExecutor() as pool:
        list(pool.map(lambda directory: build(directory, ["build.ninja"]), directories))
    plain = read_cases(PLAIN)
    if args.full:
        cases = choose_full(plain, read_cases(SANITIZED))
    elif args.ci:
        cases = choose_ci(plain, read_cases(SANITIZED))
    else:
        cases = longest_first(plain) if args.patterns else choose_quick(plain)
    if not args.patterns:
        return cases
    for pattern in args.patterns:
        if not any(matches(case, pattern, args.full) for case in cases):
            sys.exit(f"test: no test or suite of this run matches {pattern}")
    return [case for case in cases if any(matches(case, pattern, args.full) for pattern in args.patterns)]


def prepare(cases: list[Case], is_full: bool) -> tuple[list[Case], dict[str, str]]:
    """Builds the tests. Returns those that can run, and the tool that each of the others lacks."""
    needs = [] if setup_installs_all() else read_allowed(ROOT / "tests/optional_tools.txt")
    not_run = lacking([case.name for case in cases], needs)
    cases = [
        dataclasses.replace(case, environment=environment(case, is_full),
                            timeout=case.timeout * TIMEOUT_FACTOR[case.build])
        for case in cases if case.name not in not_run
    ]
    with tempfile.TemporaryDirectory() as own:
        kernels = os.environ.pop("BUILT_KERNELS", "") or own  # a test that edits an application must build it again
        for directory in sorted({case.build for case in cases}):
            build(directory, targets(directory, cases), BUILT_KERNELS=kernels)
    return cases, not_run


def matches(case: Case, pattern: str, is_full: bool) -> bool:
    """Outside a full run, only its exact name chooses a test of the tier `full`."""
    if case.tier == "full" and not is_full:
        return pattern == case.name
    return pattern in case.suites or fnmatch.fnmatchcase(case.name, pattern)


def print_output(outcome: Outcome, count: int) -> None:
    """The lines from the harness's failure message on, or else the last ones."""
    lines = outcome.log.read_text(errors="replace").splitlines()
    first = next((i for i, line in enumerate(lines) if line.startswith("FAILED")), len(lines))
    for line in lines[max(0, min(first, len(lines) - count)):][:count]:
        print(f"{outcome.case.name}: {line[:2000]}")


def run(cases: list[Case], jobs: int) -> Results:
    allowed = read_allowed(ROOT / "tests/allowed_skips.txt")
    if not setup_installs_all():
        allowed.append(("*", "this system lacks"))  # a test has left out only the step that needs an optional tool
    results = []
    for outcome in execute(cases, jobs, IdleCpus()):
        verdict = judge(outcome, allowed)
        results.append((outcome, verdict))
        print(f"{len(results):3}/{len(cases)} {verdict.kind:7} {outcome.seconds:6.1f} s  {outcome.case.title}"
              + (f": {verdict.reason}" if verdict.reason else ""), flush=True)
        if verdict.kind == "failed":
            print_output(outcome, 100)
    return results


def summarize(results: Results, not_run: dict[str, str]) -> int:
    """Repeats failures and skips for those who see only the end of the output. Returns the exit code."""
    longest = sorted((outcome for outcome, _ in results), key=lambda outcome: -outcome.seconds)
    TIMES.write_text("test\tseconds\tCPU seconds\n" + "".join(
        f"{outcome.case.title}\t{outcome.seconds:.1f}\t{outcome.cpu_seconds:.1f}\n" for outcome in longest))
    print("longest:", ", ".join(f"{outcome.case.name} {outcome.seconds:.0f} s" for outcome in longest[:5]))
    for outcome, verdict in results:
        if verdict.kind == "failed":
            print_output(outcome, 8)
        if verdict.kind != "passed":
            print(f"{verdict.kind}: {outcome.case.title}: {verdict.reason}; see {os.path.relpath(outcome.log)}")
    for name, tool in sorted(not_run.items()):
        print(f"not run: {name}: this system lacks {tool}")
    counts = collections.Counter(verdict.kind for _, verdict in results)
    skipped = f", {counts['skipped']} skipped" if counts["skipped"] else ""
    left_out = f", {len(not_run)} not run" if not_run else ""
    print(f"{counts['passed']} passed, {counts['failed']} failed{skipped}{left_out}")
    return 1 if counts["failed"] else 0


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("patterns", nargs="*", metavar="TEST",
                        help="only these tests or suites; a test's name may have wildcards")
    parser.add_argument("--ci", action="store_true",
                        help="the tier ci, and the runs with sanitizers")
    parser.add_argument("--full", action="store_true",
                        help="every tier, and each test whole in both builds")
    parser.add_argument("--install-linters", action="store_true",
                        help="run `scripts/setup.sh lint` if a test needs more than the tools of `make test`")
    parser.add_argument("--jobs", type=int, default=2 * len(os.sched_getaffinity(0)),
                        help="tests that run at once (default: two for each CPU); idle CPUs get as many more")
    args = parser.parse_args()
    if args.jobs < 1:
        parser.error("--jobs: expected at least 1")
    for number in (signal.SIGINT, signal.SIGTERM, signal.SIGHUP):
        signal.signal(number, lambda *_: sys.exit("test: interrupted"))
    begun = time.monotonic()
    cases = select(args)
    if args.install_linters and any(case.tier != "quick" for case in cases):
        install_tools()
    cases, not_run = prepare(cases, args.full)
    built = time.monotonic()
    results = run(cases, args.jobs)
    print(f"builds: {built - begun:.0f} s, tests: {time.monotonic() - built:.0f} s")
    return summarize(results, not_run)


if __name__ == "__main__":
    sys.exit(main())

"""Reads the tests of a meson build directory, and decides which build runs each one."""

import dataclasses
import json
import pathlib
import sys
from collections.abc import Iterable
from fractions import Fraction

# Each test is in exactly one of these suites. docs/develop/testing.md says what runs them.
TIERS = frozenset({"quick", "ci", "full"})

# Suites whose tests start no network.
COMPUTING_SUITES = frozenset({"sim", "fuzz", "lint", "golden", "kernel", "evm"})

# Tests start these programs by path, so they are built whether or not a test declares them.
SHARED_FOLDERS = ("tests/cluster/", "tests/bench/")


@dataclasses.dataclass(frozen=True)
class Case:
    """One test in one build directory."""

    name: str
    build: pathlib.Path
    command: list[str]
    environment: dict[str, str]
    suites: frozenset[str]
    depends: list[str]
    timeout: float
    priority: int
    is_parallel: bool

    @property
    def tier(self) -> str:
        tiers = self.suites & TIERS
        if len(tiers) != 1:
            sys.exit(f"test: {self.name} declares {len(tiers)} tiers; expected one of quick, ci and full in its suite")
        return min(tiers)

    @property
    def title(self) -> str:
        return f"{self.name} ({self.build.name})"


def share(case: Case) -> Fraction:
    """Of one job. A test of the suite `waits` spends most of its time waiting for timers and blocks."""
    return Fraction(1, 3) if "waits" in case.suites else Fraction(1)


def only_computes(case: Case) -> bool:
    return case.is_parallel and bool(case.suites & COMPUTING_SUITES)


def read_cases(build: pathlib.Path) -> list[Case]:
    return [
        Case(name=test["name"], build=build, command=test["cmd"], environment=test["env"],
             suites=frozenset(suite.rpartition(":")[2] for suite in test["suite"]), depends=test["depends"],
             timeout=test["timeout"], priority=test["priority"], is_parallel=test["is_parallel"])
        for test in json.loads((build / "meson-info/intro-tests.json").read_text())
    ]


def choose_quick(plain: list[Case]) -> list[Case]:
    return longest_first([case for case in plain if case.tier == "quick"])


def choose_ci(plain: list[Case], sanitized: list[Case]) -> list[Case]:
    """The tier `ci`, and each run under sanitizers that a test outside the tier `full` asks for."""
    by_name = {case.name: case for case in sanitized}
    cases = []
    for case in plain:
        if case.tier != "full" and "sanitize" in case.suites:
            if case.name not in by_name:
                sys.exit(f"test: {case.name} is in the suite sanitize, but the sanitizer build does not define it")
            cases.append(by_name[case.name])
        elif case.tier == "ci":
            cases.append(case)
    return longest_first(cases)


def choose_full(plain: list[Case], sanitized: list[Case]) -> list[Case]:
    """Every test in each build that defines it."""
    return longest_first(plain + [case for case in sanitized if "lint" not in case.suites])


def longest_first(cases: list[Case]) -> list[Case]:
    """Short tests then fill the end of a run."""
    return sorted(cases, key=lambda case: (-case.priority, -case.timeout))


def targets(build: pathlib.Path, cases: Iterable[Case]) -> list[str]:
    """The ninja targets of the programs, and of what these tests need in `build`."""
    needed = {target for case in cases if case.build == build for target in case.depends}
    found = []
    for target in json.loads((build / "meson-info/intro-targets.json").read_text()):
        path = str(pathlib.Path(target["filename"][0]).relative_to(build))
        is_shared = not path.startswith(("tests/", "packaging/")) or path.startswith(SHARED_FOLDERS)
        if target["id"] in needed or (target["build_by_default"] and is_shared):
            found.append(path)
    return found

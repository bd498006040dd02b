"""Reads the tests of a meson build directory, and decides which build runs each one."""

import dataclasses
import json
import pathlib
from collections.abc import Iterable
from fractions import Fraction

# `make test` runs these suites in the release build, except for their tests that are also in `ci` or `full`.
BASIC_SUITES = frozenset({"unit", "kernel", "fuzz", "sim"})

# Suites that `make test-ci` runs without sanitizers, unless a test is also in the suite `sanitize`.
PLAIN_SUITES = frozenset({"sim", "lint", "plain"})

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


def choose(plain: list[Case], sanitized: list[Case], is_full: bool) -> list[Case]:
    """Every test in both builds, or else each short test once, with sanitizers where it can afford them."""
    if is_full:
        cases = plain + [case for case in sanitized if "lint" not in case.suites]
    else:
        cases = [case for case in sanitized if "sanitize" in case.suites or not case.suites & PLAIN_SUITES]
        taken = {case.name for case in cases if "full" not in case.suites}
        cases += [case for case in plain if case.name not in taken]
        cases = [case for case in cases if "full" not in case.suites]
    return longest_first(cases)


def choose_basic(plain: list[Case], rows: Iterable[list[Case]]) -> list[Case]:
    """The tests of `make test`: the basic suites, and the first test of each row that has none among those."""
    names = {case.name for case in plain if case.suites & BASIC_SUITES and not case.suites & {"ci", "full"}}
    for tests in rows:
        short = [case.name for case in tests if "full" not in case.suites]
        if names.isdisjoint(short):
            names.update(short[:1])
    return longest_first([case for case in plain if case.name in names])


def choose_rest(plain: list[Case], sanitized: list[Case], basic: list[Case]) -> list[Case]:
    """The tests of `make test-ci`. `make test-evm` has the suite `evm`."""
    return [case for case in choose(plain, sanitized, is_full=False) if case not in basic and "evm" not in case.suites]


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

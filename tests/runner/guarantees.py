"""Reads the rows of tests/README.md, and finds the tests that run what each row cites."""

import collections
import dataclasses
import functools
import json
import os
import pathlib
import re

from selection import Case

ROOT = pathlib.Path(__file__).resolve().parents[2]
PAGE = ROOT / "tests/README.md"

# Scripts take these options, each with a value. Any other argument chooses a part of the script.
COMMON_OPTIONS = ("--build", "--slow", "--kernel")
# These tests name programs, but do not run their code.
ONLY_INSPECT = ("system_symbols", "hardening")


@dataclasses.dataclass(frozen=True)
class Row:
    line: int
    guarantee: str  # the heading above it
    citations: list[tuple[pathlib.Path, str]]  # a file, and a name in it or ""
    targets: list[str]  # of the Makefile


def read_rows(page: pathlib.Path = PAGE) -> list[Row]:
    rows, guarantee = [], ""
    lines = page.read_text().splitlines()
    for number, (line, following) in enumerate(zip(lines, [*lines[1:], ""], strict=True), 1):
        if line.startswith("## "):
            guarantee = line.removeprefix("## ")
        elif line.startswith("| ") and not following.startswith("|-"):
            tests = line.split(" | ")[-1]
            cited = re.findall(r"`(tests/[^`:]+):?([^`]*)`", tests)
            targets = re.findall(r"`make ([\w-]+)", tests)
            rows.append(Row(number, guarantee, [(ROOT / file, name) for file, name in cited], targets))
    return rows


def tests_by_file(cases: list[Case], build: pathlib.Path) -> dict[str, list[Case]]:
    """For each file below tests/, the tests that name it in their command, or that run a program made from it."""
    inputs: dict[str, list[str]] = {}
    rules = (build / "build.ninja").read_text()
    for outputs, files in re.findall(r"^build (.*?): (?!phony)\S+(.*)", rules, re.MULTILINE):
        inputs |= dict.fromkeys(outputs.split(), files.partition("||")[0].split())
    targets = json.loads((build / "meson-info/intro-targets.json").read_text())
    programs = {target["id"]: target["filename"][0] for target in targets if target["type"] == "executable"}

    @functools.cache
    def sources(file: str) -> frozenset[str]:
        path = os.path.normpath(os.path.join(build, file))
        made_from = inputs.get(path.removeprefix(f"{build}/"), [])
        return frozenset([path] if path.startswith(f"{ROOT}/tests/") else []).union(*map(sources, made_from))

    found = collections.defaultdict(list)
    for case in cases:
        if case.name in ONLY_INSPECT:
            continue
        files = case.command + [programs[target] for target in case.depends if target in programs]
        for source in frozenset().union(*map(sources, files)):
            found[source].append(case)
    return found


def runs_part(case: Case, name: str) -> bool:
    """Whether the arguments of a script leave it whole, or choose the part `name`."""
    words = case.command[next(i for i, word in enumerate(case.command) if word.endswith(".py")):]
    chosen = [word.lstrip("-").replace("-", "_") for before, word in zip(words, words[1:], strict=False)
              if not {before, word} & set(COMMON_OPTIONS) and "/" not in word]
    return not chosen or name in chosen


def tests_by_row(cases: list[Case], build: pathlib.Path) -> list[tuple[Row, list[Case]]]:
    by_file = tests_by_file(cases, build)

    def cited(file: pathlib.Path, name: str) -> list[Case]:
        if file.name == "meson.build":
            return [case for case in cases if case.name.startswith(name)]
        return [case for case in by_file[str(file)] if file.suffix != ".py" or runs_part(case, name)]

    return [(row, [case for citation in row.citations for case in cited(*citation)]) for row in read_rows()]

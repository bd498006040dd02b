#!/usr/bin/env python3
"""check_help.py DSN PROGRAM...: the --help of every program, command and command group is readable.

No line exceeds 100 columns, a long list of flags has headings, and each command has an example that names only its own
flags and all the required ones."""

import pathlib
import re
import shlex
import subprocess
import sys
from collections.abc import Iterator

PACING = pathlib.Path(__file__).resolve().parents[2] / "docs/spec/certification.md"
COLUMNS_MAX = 100
FLAGS_UNDER_ONE_HEADING_MAX = 20
FLAG = re.compile(r"^  (?:-\w, )?(--[\w-]+)(?: [A-Z:=]+)?((?:\n        .*)+)", re.MULTILINE)
COMMAND = re.compile(r"^  ([a-z][a-z -]*[a-z]) {2,}", re.MULTILINE)


def help_of(program: str, words: list[str]) -> str:
    """Empty if the program refuses."""
    done = subprocess.run([program, *words, "--help"], capture_output=True, text=True, check=False, timeout=60)
    return done.stdout if done.returncode == 0 and not done.stderr else ""


def layout_problems(text: str) -> Iterator[str]:
    if not text.startswith("usage: "):
        yield "--help fails"
    for line in text.splitlines():
        if len(line) > COLUMNS_MAX:
            yield f"{len(line)} columns: {line[:60]}"
    for paragraph in text.split("\n\n"):
        if len(FLAG.findall(paragraph)) > FLAGS_UNDER_ONE_HEADING_MAX:
            yield f"too many flags under '{paragraph.splitlines()[0]}'; see common/config/help_tables.h"


def value_problems(text: str) -> Iterator[str]:
    """A flag's value is named as its description begins."""
    names = {"file": "FILE", "key": "FILE", "PEM": "FILE", "directory": "DIR", "folder": "DIR",
             "URL": "URL", "URLs": "URL"}
    for flag, value, word in re.findall(r"(--[\w-]+) ([A-Z:=]+)\n        (\w+)", text):
        if value != names.get(word, value):
            yield f"{flag} takes {value}, but is a {word}; see common/config/help_tables.h"


def example_problems(name: str, text: str) -> Iterator[str]:
    flags = dict(FLAG.findall(text))
    required = {flag for flag, meaning in flags.items() if re.search(r"required[])]", meaning)}
    examples = text.partition("\nexamples:\n")[2].partition("\n\n")[0].replace("\\\n", "").splitlines()
    if not examples:
        yield "no example; see common/config/help_tables.h"
    for example in examples:
        used = {word for word in shlex.split(example) if word.startswith("--")}
        if not example.startswith(f"    {name} "):
            yield f"an example of another command: {example}"
        if used - set(flags):
            yield f"an example has unknown flags: {sorted(used - set(flags))}"
        if required - used and "--config" not in used:
            yield f"an example lacks required flags: {sorted(required - used)}"


def default_problems(text: str) -> Iterator[str]:
    """The node's help gives the timers' real defaults. The table in certification.md is generated from the code."""
    meanings = {flag: " ".join(meaning.split()) for flag, meaning in FLAG.findall(text)}
    defaults = re.findall(r"^\| `(--[\w-]+)` \| (\d+) (?:(ms)|bytes) \|$", PACING.read_text(), re.MULTILINE)
    if len(defaults) != sum("0 means the default" in meaning for meaning in meanings.values()):
        yield f"its timers are not the {len(defaults)} of {PACING.name}"
    for flag, number, unit in defaults:
        if f"the default, {number}{unit} " not in meanings[flag] or "default 0" in meanings[flag]:
            yield f"{flag} does not show its default, {number}{unit}"


def problems(dsn: str, programs: list[str]) -> Iterator[str]:
    overview = help_of(dsn, [])
    commands = [command.split() for command in COMMAND.findall(overview)]
    yield from (f"dsn: {problem}" for problem in layout_problems(overview))
    if len(commands) < 30:
        yield f"dsn: only {len(commands)} commands found: this check is out of date"
    for group in sorted({words[0] for words in commands if len(words) == 2}):
        text = help_of(dsn, [group])
        yield from (f"dsn {group}: {problem}" for problem in layout_problems(text))
        if COMMAND.findall(text) != [words[1] for words in commands if words[0] == group]:
            yield f"dsn {group}: --help does not list the group's commands"
    for program, words in [*((dsn, words) for words in commands), *((program, []) for program in programs)]:
        name, text = " ".join([pathlib.Path(program).name, *words]), help_of(program, words)
        yield from (f"{name}: {problem}" for problem in (*layout_problems(text), *example_problems(name, text)))
        yield from (f"{name}: {problem}" for problem in value_problems(text))
        if name == "dsn-node":
            yield from (f"{name}: {problem}" for problem in default_problems(text))


if __name__ == "__main__":
    found = list(problems(sys.argv[1], sys.argv[2:]))
    print("\n".join(found) or "docs_help: no problems")
    sys.exit(1 if found else 0)

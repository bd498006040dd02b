#!/usr/bin/env python3
"""Each row of the changed behaviour from release 0.3.0 on has tests in README.md, and they exist."""

import pathlib
import re
import sys

ROOT = pathlib.Path(__file__).resolve().parents[2]
FIRST_PROVED = [0, 3, 0]

page = (ROOT / "docs/reference/versions.md").read_text()
rows = [text for version, text in re.findall(r"^\| (\d+\.\d+\.\d+) \| (.*?) \|", page, re.MULTILINE)
        if list(map(int, version.split("."))) >= FIRST_PROVED]
proofs = dict(re.findall(r"^\| (.*?) \| (`.*`) \|$", (ROOT / "tests/compat/README.md").read_text(), re.MULTILINE))

faults = [f"no test for the row '{row}'" for row in rows if not any(words in row for words in proofs)]
for words, tests in proofs.items():
    if (count := sum(words in row for row in rows)) != 1:
        faults.append(f"{count} rows have the words '{words}'; expected 1")
    for file, _, name in (test.partition(":") for test in re.findall("`(.*?)`", tests)):
        if not (ROOT / file).is_file() or name not in (ROOT / file).read_text():
            faults.append(f"{file} has no {name}")
sys.exit("\n".join(f"FAILED  tests/compat/README.md: {fault}" for fault in faults) or 0)

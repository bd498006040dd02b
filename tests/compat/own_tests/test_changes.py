#!/usr/bin/env python3
"""Each exception in changes.toml cites a row of versions.md, and fits the last release's test."""

import json
import pathlib
import sys

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[3]))
import changes
from tests.lib import release
from tests.lib.harness import Failure, check, main

RIGHT = {"row": "HTTPS needs TLS 1.2", "file": "tests/sample.py", "old": "two", "new": "2"}
WRONG = [("row", "HTTPS needs TLS 9", "0 rows"), ("row", "", "expected 1"), ("row", "Kernel storage", "0 rows"),
         ("file", "clients/python/dsn/tables.py", "below tests/"), ("file", "tests/none.py", "has no"),
         ("old", "one", "2 times"), ("old", "three", "0 times"), ("new", 2, "the strings"), ("why", "", "the strings")]


def apply(entry, tree):
    text = "[[change]]\n" + "".join(f"{key} = {json.dumps(value)}\n" for key, value in entry.items())
    try:
        return changes.changed_files(changes.parse(text), tree)
    except Failure as failure:
        return str(failure)


def test(args, directory, _):
    (directory / "tests").mkdir()
    (sample := directory / RIGHT["file"]).write_text("one two one")
    check(apply(RIGHT, directory) == {sample: "one 2 one"}, apply(RIGHT, directory))
    for key, value, reason in WRONG:
        said = apply(RIGHT | {key: value}, directory)
        check(reason in said, f"{key} = {value!r}: expected {reason!r}, got {said}")
    if listed := changes.parse(changes.FILE.read_text()):
        changes.changed_files(listed, release.source(args.build, release.FIFTH))


main(__doc__, test)

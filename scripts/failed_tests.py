#!/usr/bin/env python3
"""Prints the last words of each test that failed in these meson testlog.json files, then their names: who sees only the
end of a long run must learn what to look for."""

import json
import pathlib
import sys

LINES, WIDTH = 5, 240

names = []
for path in filter(pathlib.Path.exists, map(pathlib.Path, sys.argv[1:])):
    for entry in map(json.loads, path.read_text(encoding="utf-8").splitlines()):
        if entry["result"] in ("OK", "EXPECTEDFAIL", "SKIP"):
            continue
        name = entry["name"].rpartition(" / ")[2]
        names.append(f"{name} ({path.parent.parent.name}, {entry['result']} after {entry['duration']:.0f} s)")
        lines = (entry.get("stdout", "") + entry.get("stderr", "")).splitlines()
        first = next((i for i, line in enumerate(lines) if line.startswith("FAILED")), -LINES)
        for line in lines[first:][:LINES]:
            print(f"{name}: {line[:WIDTH]}")
if names:
    print("failed:", ", ".join(names))

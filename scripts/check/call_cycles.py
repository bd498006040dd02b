#!/usr/bin/env python3
"""Finds source files that call each other in a cycle, from the symbols of their compiled objects.

A cycle fails the check if it leaves its folder or has more than CYCLE_FILES_MAX files.
"""

import argparse
import collections
import json
import os
import pathlib
import subprocess
import sys

CYCLE_FILES_MAX = 4

Graph = dict[str, dict[str, set[str]]]  # caller's file -> callee's file -> symbols


def product_objects(root: pathlib.Path, build: pathlib.Path) -> dict[str, str]:
    """Maps one compiled object of each source file outside the tests to that file."""
    objects = {}
    for entry in json.loads((build / "compile_commands.json").read_text()):
        source = (build / entry["file"]).resolve()
        name = os.path.relpath(source, root)
        is_product = not source.is_relative_to(build) and not name.startswith(("tests/", "examples/"))
        if is_product and not entry["output"].startswith("tests/") and (build / entry["output"]).exists():
            objects[name] = entry["output"]
    return {output: name for name, output in objects.items()}


def read_calls(build: pathlib.Path, objects: dict[str, str]) -> Graph:
    defined, used = collections.defaultdict(list), []
    for line in subprocess.check_output(["nm", "-gAP", *objects], cwd=build, text=True).splitlines():
        output, symbol, kind = line.split()[:3]
        source = objects[output.removesuffix(":")]
        if kind == "U":
            used.append((source, symbol))
        else:
            defined[symbol].append(source)
    calls: Graph = {source: {} for source in objects.values()}
    for caller, symbol in used:
        if symbol in defined:
            # Separate programs may define the same name. The nearest definition is the caller's.
            _, callee = max((len(os.path.commonpath([caller, file])), file) for file in defined[symbol])
            calls[caller].setdefault(callee, set()).add(symbol)
    return calls


def reachable(calls: Graph, start: str) -> set[str]:
    seen, pending = {start}, [start]
    while pending:
        new = calls[pending.pop()].keys() - seen
        seen |= new
        pending += new
    return seen


def cycles(calls: Graph) -> list[list[str]]:
    """The strongly connected components of more than one file."""
    reach = {file: reachable(calls, file) for file in calls}
    components = {frozenset(other for other in reach[file] if file in reach[other]) for file in calls}
    return sorted(sorted(component) for component in components if len(component) > 1)


def fault(cycle: list[str]) -> str | None:
    if len({os.path.dirname(file) for file in cycle}) > 1:
        return "expected files of one folder"
    return f"expected at most {CYCLE_FILES_MAX} files" if len(cycle) > CYCLE_FILES_MAX else None


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("build", type=pathlib.Path, help="a build directory with compiled programs")
    parser.add_argument("--root", type=pathlib.Path, default=pathlib.Path(__file__).resolve().parents[2])
    parser.add_argument("--calls", metavar="FOLDER", help="also print this folder's calls within each cycle")
    args = parser.parse_args()
    objects = product_objects(args.root.resolve(), args.build.resolve())
    if not objects:
        sys.exit(f"call_cycles: {args.build} has no compiled objects: run `make programs`")
    calls = read_calls(args.build, objects)
    found = cycles(calls)
    for cycle in found:
        print(f"a cycle of {len(cycle)} files, {fault(cycle) or 'allowed'}:", *cycle)
        for caller in cycle:
            if args.calls is not None and caller.startswith(args.calls):
                for callee in sorted(calls[caller].keys() & cycle):
                    print(f"    {caller} -> {callee}:", *sorted(calls[caller][callee]))
    findings = sum(fault(cycle) is not None for cycle in found)
    print(f"call_cycles: {len(calls)} files, {findings} findings")
    return 1 if findings else 0


if __name__ == "__main__":
    sys.exit(main())

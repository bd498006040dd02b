#!/usr/bin/env python3
"""What the seeds reached, from the counters of a build with -Db_coverage=true.

Prints how much of the code that can lose or misorder data is linked into the simulated programs, and how much of that
ran. Writes each function that no seed entered, and each branch that none took, to a file.
"""
import argparse
import dataclasses
import fnmatch
import json
import os
import re
import subprocess
from pathlib import Path

ROOT = Path(__file__).resolve().parents[3]

# The code that can lose or misorder data. The mesh, the tools and settings cannot.
PARTS = {
    "Core, order, pacing, succession": ["consensus/core", "consensus/order", "consensus/pacing",
                                              "consensus/succession"],
    "Store, history, node, worker, API, signer": ["consensus/store", "consensus/history", "consensus/migration",
                                                  "consensus/node", "consensus/worker", "consensus/api",
                                                  "consensus/signer"],
    "Sequencer and feeder": ["sequencer"],
    "Kernel and runtime": ["rollup-kernel/kernel"],
}
LEFT_OUT = [
    "consensus/node/settings.c", "sequencer/settings.c",  # flags
    "sequencer/api/*",  # HTTP routes
    "rollup-kernel/kernel/apps/*", "rollup-kernel/kernel/wallets/*",  # applications, and wallets' signatures
    *(f"consensus/api/{name}.c" for name in ("accept", "proxy", "reflection", "tls", "window")),  # TLS, gRPC's inside
]


@dataclasses.dataclass
class Source:
    """A .c file. It may be compiled several times, so each counter is true if any copy ran."""

    path: str
    text: list[str]
    is_linked: bool
    lines: dict[int, bool] = dataclasses.field(default_factory=dict)
    functions: dict[str, bool] = dataclasses.field(default_factory=dict)
    branches: dict[tuple[int, int], bool] = dataclasses.field(default_factory=dict)
    function_at: dict[int, str] = dataclasses.field(default_factory=dict)


def linked_files(build: Path) -> set[str]:
    """The sources that the debug information of the programs names."""
    programs = sorted((build / "tests/system/programs").glob("dsn*.so"))
    listing = subprocess.run(["readelf", "--debug-dump=info", "--dwarf-depth=1", *programs], check=True,
                             capture_output=True, text=True).stdout
    return {os.path.relpath(build / name, ROOT) for name in re.findall(r"DW_AT_name .* (\S+\.c)$", listing, re.M)}


def find_sources(build: Path) -> dict[str, list[Source]]:
    linked = linked_files(build)
    parts = {}
    for part, folders in PARTS.items():
        paths = sorted(str(path.relative_to(ROOT)) for folder in folders for path in (ROOT / folder).rglob("*.c"))
        parts[part] = [Source(path, (ROOT / path).read_text().splitlines(), path in linked)
                       for path in paths if not any(fnmatch.fnmatch(path, pattern) for pattern in LEFT_OUT)]
    return parts


def read_counters(build: Path, sources: dict[str, Source]) -> None:
    """From the notes of every object: gcov takes a missing file of counters for zeros."""
    notes = [path for path in build.rglob("*.gcno") if "libsystem_" not in path.parent.name]
    output = subprocess.run(["gcov", "--json-format", "--stdout", "--branch-probabilities", *notes], cwd=build,
                            check=True, capture_output=True, text=True).stdout
    for file in (file for line in output.splitlines() for file in json.loads(line)["files"]):
        source = sources.get(os.path.relpath(build / file["file"], ROOT))
        if source is None or not source.is_linked:
            continue
        for function in file["functions"]:
            name = function["name"]
            source.functions[name] = source.functions.get(name, False) or function["execution_count"] > 0
        for line in file["lines"]:
            number = line["line_number"]
            source.lines[number] = source.lines.get(number, False) or line["count"] > 0
            source.function_at[number] = line.get("function_name", "")
            for index, branch in enumerate(line["branches"]):
                source.branches[number, index] = source.branches.get((number, index), False) or branch["count"] > 0


def missed_functions(source: Source) -> list[str]:
    return [name for name, has_run in source.functions.items() if not has_run]


def missed_branches(source: Source) -> list[int]:
    """Lines that ran, but not in every way. A CHECK must never go its other way."""
    return sorted({number for (number, _), is_taken in source.branches.items()
                   if not is_taken and source.lines[number] and "CHECK(" not in source.text[number - 1]})


def describe_misses(source: Source) -> list[str]:
    if not source.is_linked:
        return [f"{source.path}: not linked"]
    return [f"{source.path}: function {name}" for name in missed_functions(source)] + \
        [f"{source.path}:{number}: branch in {source.function_at[number]}: {source.text[number - 1].strip()}"
         for number in missed_branches(source)]


def percent(part: int, whole: int) -> str:
    return f"{100 * part / whole:.1f} %" if whole else "-"


def table_row(name: str, sources: list[Source]) -> str:
    lines = sum(len(source.text) for source in sources)
    linked = sum(len(source.text) for source in sources if source.is_linked)
    counters = [has_run for source in sources for has_run in source.lines.values()]
    return (f"{name:<43}{lines:>7}{percent(linked, lines):>9}{percent(sum(counters), len(counters)):>10}"
            f"{sum(len(missed_functions(source)) for source in sources):>18}"
            f"{sum(len(missed_branches(source)) for source in sources):>17}")


def report(build: Path, listing: Path) -> None:
    parts = find_sources(build)
    sources = [source for part in parts.values() for source in part]
    read_counters(build, {source.path: source for source in sources})
    print(f"{'':<43}{'Lines':>7}{'Linked':>9}{'Executed':>10}{'Missed functions':>18}{'Missed branches':>17}")
    for name, part in (parts | {"All": sources}).items():
        print(table_row(name, part))
    listing.parent.mkdir(parents=True, exist_ok=True)
    listing.write_text("".join(f"{line}\n" for source in sources for line in describe_misses(source)))
    print(f"Executed is the share of the linked lines with code that ran. {listing} lists what no seed reached.")


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--build", type=Path, default=Path("build/coverage"))
    parser.add_argument("--listing", type=Path, default=Path("build/soak/unreached.txt"))
    args = parser.parse_args()
    report(args.build.resolve(), args.listing)


if __name__ == "__main__":
    main()

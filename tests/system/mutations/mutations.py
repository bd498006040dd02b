#!/usr/bin/env python3
"""Puts the faults of mutations.ini back into the simulated programs, one at a time. Random seeds must find each."""
import argparse
import configparser
import itertools
import json
import os
import re
import shlex
import shutil
import subprocess
import sys
import tempfile
from pathlib import Path

HERE = Path(__file__).resolve().parent
ROOT = HERE.parents[2]
PROGRAMS = "tests/system/programs"
SYSTEM = "tests/system/world/runner/system"

Fault = configparser.SectionProxy


def edited_files(fault: Fault) -> dict[str, str]:
    """The text of each file that the fault changes, by its path."""
    texts: dict[str, str] = {}
    unused = set(fault) - {"rule", "program", "checker", "plan", "seeds_from"}
    file = ""
    for number in itertools.count(1):
        file_key, from_key, to_key = (key if number == 1 else f"{key} {number}" for key in ("file", "from", "to"))
        if from_key not in fault:
            break
        unused -= {file_key, from_key, to_key}
        file = fault.get(file_key, file)
        text = texts.get(file) or (ROOT / file).read_text()
        parts = re.split(r"\s+".join(map(re.escape, fault[from_key].split())), text)
        if len(parts) != 2:
            sys.exit(f"mutations.ini: [{fault.name}]: {file} has this {len(parts) - 1} times, expected once: "
                     f"{fault[from_key]}")
        texts[file] = fault[to_key].join(parts)
    if unused or not texts:
        sys.exit(f"mutations.ini: [{fault.name}]: expected edits that are numbered without a gap")
    return texts


def build_kernel(build: Path, folder: Path, fault: Fault) -> None:
    """The kernel of examples/payments, from a copy of its sources."""
    tree = folder / "tree"
    for name in ("scripts", "common", "rollup-kernel", "examples/payments"):
        shutil.copytree(ROOT / name, tree / name, ignore=shutil.ignore_patterns("build", "target"), dirs_exist_ok=True)
    for file, text in edited_files(fault).items():
        (tree / file).write_text(text)
    subprocess.run([tree / "scripts/build_kernel.sh", folder / "kernel.wasm", build / "rollup-kernel/libsodium", "-w"],
                   env=os.environ | {"APPLICATION": str(tree / "examples/payments/application.c")}, check=True,
                   stdout=subprocess.DEVNULL)
    subprocess.run([build / "cli/dsn", "kernel", "compile", "--output", folder / "kernel.code",
                    folder / "kernel.wasm"], check=True, stdout=subprocess.DEVNULL)


def build_programs(build: Path, folder: Path, fault: Fault) -> None:
    """Copies the programs, and links one again. The changed objects come first, so they replace the others."""
    for program in (build / PROGRAMS).glob("*.so"):
        shutil.copy(program, folder)
    if fault["program"] == "kernel":
        build_kernel(build, folder, fault)
        return
    name = fault["program"] + ".so"
    link = shlex.split(subprocess.run(["ninja", "-t", "commands", "-s", f"{PROGRAMS}/{name}"], cwd=build, check=True,
                                      capture_output=True, text=True).stdout)
    at = link.index("-o") + 1
    link[at] = str(folder / name)
    commands = json.loads((build / "compile_commands.json").read_text())
    for file, text in edited_files(fault).items():
        source = folder / file.replace("/", "_")
        source.write_text(text)
        entries = [entry for entry in commands if (build / entry["file"]).resolve() == ROOT / file]
        entry = min(entries, key=lambda entry: (entry["output"] not in link, entry["output"].startswith("tests/")))
        words = shlex.split(entry["command"])
        subprocess.run([*words[:words.index("-MD")], "-w", "-c", source, "-o", f"{source}.o"], cwd=build, check=True)
        link = [word for word in link if word != entry["output"]]
        link.insert(at + 1, f"{source}.o")
    subprocess.run(link, cwd=build, check=True)


def is_found(options: argparse.Namespace, fault: Fault) -> bool:
    with tempfile.TemporaryDirectory() as folder:
        build_programs(options.build, Path(folder), fault)
        seed = str(options.seed + fault.getint("seeds_from", 0))
        runs = ["--plan", ROOT / fault["plan"]] if "plan" in fault else ["--seed", seed, "--cpu", options.cpu]
        output = subprocess.run([options.build / SYSTEM, "--programs", folder, *runs, "--shrink", "0us"],
                                check=False, stdout=subprocess.PIPE, text=True).stdout
    failure = re.search(r"^(seed \d+): FAILED: (([^:\n]*).*)", output, re.MULTILINE)
    totals = re.search(r"^(\d+) runs, .* in ([\d.]+) CPU s$", output, re.MULTILINE)
    if totals is None and "plan" not in fault:
        sys.exit(f"{fault.name}: {SYSTEM} has not finished its runs")
    found = failure is not None and failure[3] in fault["checker"].split()
    verdict = "NOT FOUND" if failure is None else f"{'found' if found else 'ANOTHER FAILURE'} at {failure[1]}"
    effort = f"after {totals[1]} seeds and {totals[2]} CPU s" if totals else f"by {fault['plan']}"
    print(f"{fault.name}: {verdict}, {effort}", flush=True)
    if failure is not None:
        print(f"    {failure[2]}", flush=True)
    return found


def main() -> int:
    table = configparser.ConfigParser(interpolation=None)
    table.read(HERE / "mutations.ini")
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("names", nargs="*", metavar="NAME", help=f"default: all of {', '.join(table.sections())}")
    parser.add_argument("--build", type=lambda path: Path(path).resolve(), default=ROOT / "build/release")
    parser.add_argument("--seed", type=int, default=1, help="the first seed")
    parser.add_argument("--cpu", default="5m", help="the CPU time in which seeds must find a fault")
    parser.add_argument("--check", action="store_true", help="only check that each edit applies")
    parser.add_argument("--save", type=Path, metavar="DIR", help="only build DIR/NAME, for `system --programs`")
    options = parser.parse_args()
    for name in set(options.names) - set(table.sections()):
        parser.error(f"{name}: expected one of {', '.join(table.sections())}")
    faults = [table[name] for name in options.names or table.sections()]
    files = {file for fault in faults for file in edited_files(fault)}
    if options.check:
        print(f"{len(faults)} faults apply to {len(files)} files")
        return 0
    if options.save:
        for fault in faults:
            (options.save / fault.name).mkdir(parents=True, exist_ok=True)
            build_programs(options.build, options.save.resolve() / fault.name, fault)
        return 0
    missed = [fault.name for fault in faults if not is_found(options, fault)]
    print(f"{len(faults)} faults; not found: {', '.join(missed) or 'none'}")
    return 1 if missed else 0


if __name__ == "__main__":
    sys.exit(main())

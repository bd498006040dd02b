#!/usr/bin/env python3
"""mutations.py BUILD [FLAG...]: random seeds find each fault of mutations.ini within five minutes of CPU.

Each fault gets a copy of the simulated programs, in which one is linked again with the changed files. The flags go to
`system`, for example --seed 1000.
"""
import configparser
import json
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


def compile_changed(build: Path, output: Path, file: str, original: str, mutated: str) -> None:
    text = (ROOT / file).read_text()
    if text.count(original) != 1:
        sys.exit(f"mutations.ini: {file} has this {text.count(original)} times, expected once: {original}")
    source = output.with_suffix(".c")
    source.write_text(text.replace(original, f"({mutated})"))
    commands = json.loads((build / "compile_commands.json").read_text())
    words = shlex.split(next(entry["command"] for entry in commands if entry["file"].endswith("/" + file)))
    subprocess.run([*words[:words.index("-MD")], "-w", "-c", source, "-o", output], cwd=build, check=True)


def link_changed(build: Path, folder: Path, entry: configparser.SectionProxy) -> None:
    """The changed objects come first, so the linker leaves out those of the libraries."""
    objects = []
    for suffix in ("", " 2"):
        if "file" + suffix in entry:
            objects.append(folder / f"{len(objects)}.o")
            compile_changed(build, objects[-1], *(entry[key + suffix] for key in ("file", "from", "to")))
    name = entry["program"] + ".so"
    command = subprocess.run(["ninja", "-t", "commands", "-s", f"{PROGRAMS}/{name}"], cwd=build, check=True,
                             capture_output=True, text=True).stdout
    words = shlex.split(command)
    at = words.index("-o")
    subprocess.run([*words[:at], "-o", folder / name, *objects, *words[at + 2:]], cwd=build, check=True)


def is_found(build: Path, name: str, entry: configparser.SectionProxy, flags: list[str]) -> bool:
    with tempfile.TemporaryDirectory() as folder:
        for program in (build / PROGRAMS).glob("*.so"):
            shutil.copy(program, folder)
        link_changed(build, Path(folder), entry)
        run = subprocess.run([build / "tests/system/world/runner/system", "--programs", folder, "--cpu", "5m",
                              "--shrink", "0us", *flags], check=False, stdout=subprocess.PIPE, text=True)
    print(f"[{name}]", *run.stdout.splitlines()[-2:], sep="\n  ", flush=True)
    failure = re.search(r"FAILED: (\w+):", run.stdout)
    return failure is not None and failure[1] in entry["checker"].split()


def main() -> int:
    table = configparser.ConfigParser(interpolation=None)
    table.read(HERE / "mutations.ini")
    build = Path(sys.argv[1]).resolve()
    missed = [name for name in table.sections() if not is_found(build, name, table[name], sys.argv[2:])]
    print(f"{len(table.sections())} faults; not found: {', '.join(missed) or 'none'}")
    return 1 if missed else 0


if __name__ == "__main__":
    sys.exit(main())

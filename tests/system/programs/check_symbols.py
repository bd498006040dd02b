#!/usr/bin/env python3
"""check_symbols.py SIMULATOR PROGRAM...: no simulated program can reach the real clock, disk or network unnoticed.

Each symbol that a program takes from outside must be the simulator's, or match allowed_symbols.txt.
"""
import fnmatch
import re
import subprocess
import sys
from pathlib import Path


def symbols(path: str, kind: str) -> set[str]:
    listing = subprocess.run(["nm", "--dynamic", kind, path], check=True, capture_output=True, text=True).stdout
    return {line.split()[-1].split("@")[0] for line in listing.splitlines()}


def imports(path: str) -> set[str]:
    """lld also lists the wrapped symbols as undefined, so only those with a relocation count."""
    listing = subprocess.run(["objdump", "--dynamic-reloc", path], check=True, capture_output=True, text=True).stdout
    return symbols(path, "--undefined-only") & {re.split("[@+]", word)[0] for word in listing.split()}


def main() -> int:
    simulator, *programs = sys.argv[1:]
    lines = Path(__file__).with_name("allowed_symbols.txt").read_text().splitlines()
    allowed = [pattern for line in lines if not line.startswith("#") for pattern in line.split()]
    # An executable also "defines" the C library's variables that it uses, such as stdout.
    replaced = symbols(simulator, "--defined-only") - {"stdin", "stdout", "stderr", "environ", "__environ"}
    leaks = 0
    for program in programs:
        needed = imports(program)
        assert "__wrap_write" in needed, f"{program} is linked without the seams"
        for name in sorted(needed - replaced):
            if not any(fnmatch.fnmatchcase(name, pattern) for pattern in allowed):
                print(f"{Path(program).name} calls the real {name}; replace it, or allow it if it is pure")
                leaks += 1
    print(f"{len(programs)} programs, {leaks} calls to the outside")
    return 1 if leaks else 0


if __name__ == "__main__":
    sys.exit(main())

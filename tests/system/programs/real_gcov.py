#!/usr/bin/env python3
"""real_gcov.py OUTPUT SEAMS COMPILER...: copies libgcov so that its calls pass the seams by.

In a build that counts coverage, each program contains libgcov, which must save its counters on the real disk.
"""
import subprocess
import sys
from pathlib import Path


def main() -> None:
    output, seams, *compiler = sys.argv[1:]
    library = subprocess.run([*compiler, "-print-file-name=libgcov.a"], check=True, capture_output=True, text=True)
    names = [option.removeprefix("--wrap=") for option in Path(seams).read_text().split()]
    renames = [f"--redefine-sym={name}=__real_{name}" for name in names]
    subprocess.run(["objcopy", *renames, library.stdout.strip(), output], check=True)


if __name__ == "__main__":
    main()

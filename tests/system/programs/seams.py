#!/usr/bin/env python3
"""seams.py OUTPUT LIBRARY...: writes the linker options that send a program's calls to the libraries' SIM_SEAMs.

OUTPUT is written only if it changes, because a change links every program again.
"""
import subprocess
import sys
from pathlib import Path

PREFIX = "__wrap_"


def main() -> None:
    output = Path(sys.argv[1])
    symbols = subprocess.run(["nm", "--defined-only", "--extern-only", *sys.argv[2:]], check=True, capture_output=True,
                             text=True).stdout.split()
    options = "".join(f"--wrap={name.removeprefix(PREFIX)}\n" for name in sorted(symbols) if name.startswith(PREFIX))
    if not output.exists() or output.read_text() != options:
        output.write_text(options)


if __name__ == "__main__":
    main()

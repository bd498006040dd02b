#!/usr/bin/env python3
"""hardening.py FILE...: each file has a stack protector, fortified calls, full RELRO and no fixed address."""

import os
import re
import subprocess
import sys

# What readelf prints for each property.
SIGNS = {
    "position independence": r"Type:\s+DYN",
    "a stack protector": r"\b__stack_chk_fail\b",
    "fortified calls": r"\b__\w+_chk\b",
    "RELRO": r"\bGNU_RELRO\b",
    "immediate binding": r"\(FLAGS(_1)?\).*(\bBIND_NOW| NOW)\b",
    "a stack that is not executable": r"GNU_STACK.* RW ",
}


def check_hardened(paths):
    faults = []
    for path in paths:
        command = ["readelf", "--wide", "--file-header", "--segments", "--dynamic", "--dyn-syms", path]
        listing = subprocess.check_output(command, env=os.environ | {"LC_ALL": "C"}, text=True)
        faults += [f"{path} lacks {name}" for name, sign in SIGNS.items() if not re.search(sign, listing)]
    if faults or not paths:
        sys.exit("FAILED  " + ("; ".join(faults) or "no file to check"))


if __name__ == "__main__":
    check_hardened(sys.argv[1:])

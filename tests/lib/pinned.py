"""Programs that Debian lacks, from scripts/downloads.txt."""

import functools
import shutil
import subprocess
import sys

from tests.lib.harness import ROOT, check


@functools.cache
def pinned_program(name):
    """That of PATH comes first. Skips the test if the program cannot be had."""
    if found := shutil.which(name):
        return found
    done = subprocess.run([ROOT / "scripts/download.sh", name], stdout=subprocess.PIPE, text=True, timeout=200,
                          check=False)
    if done.returncode == 77:
        print(f"SKIPPED: neither {name} nor micromamba is installed")
        sys.exit(77)
    check(done.returncode == 0, f"{name} cannot be installed")
    return done.stdout.strip()

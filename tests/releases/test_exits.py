#!/usr/bin/env python3
"""test_exits.py BUILD PROGRAM: runs tests/kernel/test_exits.c from the kernel of each release that has a bridge."""

import pathlib
import subprocess
import sys
import tempfile

import mixed  # noqa: F401
from tests.lib import release


def upgrade_from(commit, *options):
    build, program = (pathlib.Path(argument).resolve() for argument in sys.argv[1:])
    tree = release.source(build, commit)
    environment = release.kernel_environment(tree) | {"APPLICATION": str(tree / "tests/kernel/bank.c")}
    with tempfile.TemporaryDirectory() as directory:
        wasm, library = f"{directory}/bank.wasm", f"{directory}/bank.so"
        subprocess.run([tree / "scripts/build_kernel.sh", wasm, build / "rollup-kernel/libsodium"], env=environment,
                       check=True)
        subprocess.run([build / release.DSN, "kernel", "compile", "--output", library, wasm], check=True)
        subprocess.run([program, wasm, library, *options], check=True)


upgrade_from(release.SECOND)
upgrade_from(release.THIRD)
upgrade_from(release.FOURTH)
upgrade_from(release.FIFTH, "--has-trial")

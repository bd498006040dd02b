#!/usr/bin/env python3
"""test_former_rules.py BUILD vault|wrapper: shows on a kernel of release 0.3.0 what each changed rule prevents."""

import pathlib
import subprocess
import sys
import tempfile

import mixed  # noqa: F401
import released_kernels
from tests.lib.wrapped import GUEST


def test_vault(build):
    subprocess.run([build / "tests/kernel/upgrades/test_kernel_upgrades", build / released_kernels.VAULT,
                    released_kernels.vault(build)], check=True)


def test_wrapper(build):
    with tempfile.NamedTemporaryFile(suffix=".wasm") as file:
        pathlib.Path(file.name).write_bytes(released_kernels.wrapped_guest())
        subprocess.run([build / "tests/kernel/wrap/test_wrap_version_1", build / GUEST, file.name], check=True)


{"vault": test_vault, "wrapper": test_wrapper}[sys.argv[2]](pathlib.Path(sys.argv[1]).resolve())

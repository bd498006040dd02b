#!/usr/bin/env python3
"""test_former_rules.py BUILD NAME: shows on a released kernel what each changed rule prevents. TESTS has the names."""

import pathlib
import subprocess
import sys
import tempfile

import mixed  # noqa: F401
import released_kernels
from tests.lib import release
from tests.lib.wrapped import GUEST


def test_vault(build):
    subprocess.run([build / "tests/kernel/upgrades/test_kernel_upgrades", build / released_kernels.VAULT,
                    "--release", released_kernels.vault(build)], check=True)


def test_adoption(build: pathlib.Path) -> None:
    subprocess.run([build / "tests/kernel/upgrades/test_kernel_upgrades", build / released_kernels.VAULT,
                    "--adoption", released_kernels.vault(build, release.FIFTH)], check=True)


def test_wrapper(build, version=1, commit=release.FOURTH):
    with tempfile.NamedTemporaryFile(suffix=".wasm") as file:
        pathlib.Path(file.name).write_bytes(released_kernels.wrapped_guest(commit))
        subprocess.run([build / f"tests/kernel/wrap/test_wrap_version_{version}", build / GUEST, file.name], check=True)


def test_wrapper_2(build):
    test_wrapper(build, 2, release.FIFTH)


TESTS = {"vault": test_vault, "adoption": test_adoption, "wrapper": test_wrapper, "wrapper_2": test_wrapper_2}
TESTS[sys.argv[2]](pathlib.Path(sys.argv[1]).resolve())

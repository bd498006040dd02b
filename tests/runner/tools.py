"""Finds the tests that cannot run, because neither conda-forge nor this system has a tool that they need."""

import fnmatch
import os
import pathlib
import platform
import shutil
import sys
from collections.abc import Callable

from verdicts import Allowed

ROOT = pathlib.Path(__file__).resolve().parents[2]
sys.path.append(str(ROOT))


def uses_conda() -> bool:
    return (ROOT / "build/tools").exists()


def setup_installs_all() -> bool:
    """scripts/setup.sh has then installed Debian's packages, so a missing tool is a fault."""
    try:
        is_debian = platform.freedesktop_os_release().get("ID") == "debian"
    except OSError:
        return False
    return is_debian and not uses_conda() and not (ROOT / "build/system-tools").exists()


def is_present(tool: str) -> bool:
    if tool == "Debian's libraries":
        return not uses_conda() and bool(shutil.which("dpkg-shlibdeps"))
    if tool == "Rust for wasm32":
        from tests.lib import rust
        return rust.FOLDER is not None
    return bool(shutil.which(tool, path=os.environ["PATH"] + ":/usr/sbin"))


def lacking(names: list[str], needs: Allowed, has: Callable[[str], bool] = is_present) -> dict[str, str]:
    """For each test that cannot run, the first tool that it lacks."""
    return {name: tool for pattern, tool in reversed(needs) if not has(tool) for name in fnmatch.filter(names, pattern)}

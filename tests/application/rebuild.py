#!/usr/bin/env python3
"""`make` after an edit does not compile DSN's part again, and gives the bytes of a first build. A draft is refused."""

import argparse
import os
import pathlib
import shutil
import subprocess
import sys

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[2]))
from tests.lib.harness import ROOT, check, main, step

ROLLUP = "sr16gW4duQ14BRJ1Yj4HzGxgxUsZXhU8j2S2"
SOURCE = (ROOT / "examples/start/application.c").read_text()
EDITED = SOURCE.replace("+ 1", "+ 2") + "int helper(void) { return 1; }\n"
WITH_ANOTHER_CALL = EDITED.replace("(void)context;", '(void)context; state_delete("old", NO_KEY);')


def run_make(build: pathlib.Path, folder: pathlib.Path, *words: str) -> bytes:
    environment = {name: value for name, value in os.environ.items()
                   if not name.startswith(("MAKE", "MFLAGS", "BUILT_KERNELS"))}
    done = subprocess.run(["make", "-s", f"BUILD={build}", *words], cwd=folder, capture_output=True, text=True,
                          env=environment | {"PATH": f"{folder}/tools:{os.environ['PATH']}"}, check=False)
    check(done.returncode == 0, done.stdout + done.stderr)
    return (folder / "build/kernel.wasm").read_bytes()


def make(build: pathlib.Path, folder: pathlib.Path, source: str, *settings: str) -> tuple[bytes, bool]:
    """The kernel, and whether DSN's part was compiled."""
    (folder / "tools").mkdir(parents=True, exist_ok=True)
    (folder / "Makefile").write_text(f"DSN := {ROOT}\ninclude $(DSN)/rollup-kernel/application/application.mk\n")
    (folder / "application.c").write_text(source)
    (mark := folder / "linked").unlink(missing_ok=True)
    (folder / "build/kernel.wasm").unlink(missing_ok=True)
    (tool := folder / "tools/llvm-link").write_text(f'#!/bin/sh\n: >"{mark}"\nexec {shutil.which("llvm-link")} "$@"\n')
    tool.chmod(0o755)
    return run_make(build, folder, *settings), mark.exists()


def drafts(build: pathlib.Path, folder: pathlib.Path, reproducible: bytes) -> None:
    def dsn(*words: str) -> subprocess.CompletedProcess[str]:
        return subprocess.run([build / "cli/dsn", *words], cwd=folder, capture_output=True, text=True, check=False)

    check(run_make(build, folder, "draft") != reproducible, "a draft has other bytes")
    dsn("committee", "new", "--nodes", "1", "--dir", "net").check_returncode()
    files = "--kernel", "build/kernel.wasm", "--output", "out"
    pack = "kernel", "pack", "--committee", "net/committee.json", "--application", "own"
    for command in pack, ("upgrade", "propose", "--rollup", ROLLUP, "--until", "9000000"):
        done = dsn(*command, *files)
        check(done.returncode == 2 and "is a draft" in done.stderr, f"{done}")
    check(run_make(build, folder) == reproducible, "make replaces a draft, also without an edit")
    dsn(*pack, *files).check_returncode()
    step("a draft is never taken for the reproducible kernel")


def test(args: argparse.Namespace, directory: pathlib.Path, _: list[object]) -> None:
    first, _has_compiled = make(args.build, directory / "my app", SOURCE)
    edited, has_compiled = make(args.build, directory / "my app", EDITED)
    check(edited != first and not has_compiled, "an edit compiles only the application")
    check(make(args.build, directory / "fresh", EDITED) == (edited, True), "a first build gives the same bytes")
    step("a rebuild is quick, and reproducible")

    drafts(args.build, directory / "my app", edited)
    check(make(args.build, directory / "my app", EDITED, "STEP_LIMIT=12345678")[0] != edited, "another step limit")
    check(make(args.build, directory / "fresh", WITH_ANOTHER_CALL)[1], "another function of the SDK")
    step("it notices what changes DSN's part")


if __name__ == "__main__":
    main(__doc__, test)

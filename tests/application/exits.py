#!/usr/bin/env python3
"""tests/kernel/examples with each example that takes wallet calls, and with the state that its releases have left."""

import pathlib
import subprocess
import sys

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[2]))
from tests.lib import release
from tests.lib.harness import ROOT, check, main, step


def run(*words, **options):
    done = subprocess.run(words, capture_output=True, text=True, check=False, **options)
    check(done.returncode == 0, f"{words}: {done.stdout}{done.stderr}")
    return done.stdout


def build(args, tree, example, folder):
    folder.mkdir()
    for path in (tree / "examples" / example).iterdir():
        if path.is_file():
            (folder / path.name).write_text(path.read_text().replace("../..", str(tree)))
    run("make", f"BUILD={args.build}", "WALLETS=tz1", cwd=folder)
    return folder / "build/kernel.wasm"


def test(args, directory, _worlds):
    earlier = [release.source(args.build, commit) for commit in (release.FOURTH, release.FIFTH)]
    for example in "payments", "payments-rust", "order-book":
        new, *old = (build(args, tree, example, directory / f"{example}-{tree.name}") for tree in (ROOT, *earlier))
        for kernel in old:
            print(run(args.build / "tests/kernel/examples/test_kernel_examples", example, new, kernel))
        step(example)


main(__doc__, test)

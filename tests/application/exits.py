#!/usr/bin/env python3
"""tests/kernel/examples with each example that takes wallet calls, and with the state that release 0.3.0's has left."""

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
    earlier = release.source(args.build, release.FOURTH)
    for example in "payments", "payments-rust", "order-book":
        kernels = [build(args, tree, example, directory / f"{example}-{tree.name}") for tree in (ROOT, earlier)]
        print(run(args.build / "tests/kernel/examples/test_kernel_examples", example, *kernels))
        step(example)


main(__doc__, test)

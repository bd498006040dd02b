#!/usr/bin/env python3
"""The last release's examples in C build with today's SDK, unchanged, and pass their own tests."""

import shutil

import mixed  # noqa: F401
from tests.lib import release
from tests.lib.harness import ROOT, Cluster, main, step

TARGETS = {"start": ["build/kernel.wasm", "test"], "payments": ["build/kernel.wasm", "test"], "kernel": []}


def test(args, directory, _):
    run = Cluster(directory, args.build, count=0).run
    for name, targets in TARGETS.items():
        shutil.copytree(release.source(args.build, release.LAST) / "examples" / name, directory / name)
        run("make", "-C", directory / name, f"DSN={ROOT}", f"BUILD={args.build}", *targets, seconds=120)
        step(name)


if __name__ == "__main__":
    main(__doc__, test)

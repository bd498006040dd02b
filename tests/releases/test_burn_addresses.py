#!/usr/bin/env python3
"""With the rule of release 0.3.0, the payments example credits three addresses whose key nobody has. Today it refuses
them, and none of their neighbours."""

import os
import subprocess

import mixed  # noqa: F401
from tests.lib import release
from tests.lib.harness import ROOT, check, main

RULE = "common/wallet/receiver.c"
BURNING = ["0xdead000000000000000042069420694206942069", "0x" + "ee" * 20, "0x" + "ff" * 20]
NEIGHBOURS = [text for each in BURNING for text in (each[:-1] + "0", "0x0" + each[3:])]
KEPT, REFUSED = "6 tez held, no refund", "0 tez held, refunded"


def results(build, program, tree):
    """The rule in `tree` comes first, so the linker leaves out that of the library."""
    sources = ROOT / "tests/releases/burn_addresses.c", ROOT / "examples/payments/application.c", tree / RULE
    library = build / "rollup-kernel/application/libapplication_testing.a"
    subprocess.run(["clang", "-std=c17", f"-I{ROOT}", *sources, library, "-lsodium", "-o", program], check=True)
    return subprocess.check_output([program, *BURNING, *NEIGHBOURS], text=True,
                                   env=os.environ | {"WALLETS": "tz1 ethereum"}).splitlines()


def test(args, directory, _):
    old = results(args.build, directory / "old", release.source(args.build, release.FOURTH))
    check(old == [KEPT] * len(BURNING + NEIGHBOURS), f"with the rule of the release: {old}")
    new = results(args.build, directory / "new", ROOT)
    check(new == [REFUSED] * len(BURNING) + [KEPT] * len(NEIGHBOURS), f"today: {new}")


if __name__ == "__main__":
    main(__doc__, test)

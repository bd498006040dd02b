#!/usr/bin/env python3
"""Today's kernels take over from those of release 0.4.0, in tests/kernel's machines. With --live, its real vault
is built, in place of the recorded one."""

import subprocess

import released_kernels
from tests.lib import release
from tests.lib.harness import main
from tests.lib.wrapped import GUEST


def adoption(args, directory):
    old = (released_kernels.vault(args.build, release.FIFTH) if args.live
           else released_kernels.recorded(release.FIFTH, directory))
    return "upgrades/test_kernel_upgrades", args.build / released_kernels.VAULT, "--adoption", old


def wrapper(args, directory):
    (old := directory / "wrapped.wasm").write_bytes(released_kernels.wrapped_guest(release.FIFTH))
    return "wrap/test_wrap_whole", args.build / GUEST, old


CASES = {"adoption": adoption, "wrapper": wrapper}


def test(args, directory, _):
    program, *arguments = CASES[args.case](args, directory)
    subprocess.run([args.build / "tests/kernel" / program, *arguments], check=True)


def options(parser):
    parser.add_argument("case", choices=CASES)
    parser.add_argument("--live", action="store_true")


if __name__ == "__main__":
    main(__doc__, test, options)

#!/usr/bin/env python3
"""Today's programs open the rollups and stores that a release wrote (record.py), and go on with them.

The recorded kernels are the release's without their libraries. With --live, the last release is built and writes its
data anew, with its real kernels."""

import mixed
import file_kinds
import stored_copy
import stored_dal
import stored_dev
import stored_election
import stored_epochs
import stored_false_end
import stored_hole
import stored_migrated
import stored_operator
import stored_posting
import stored_signer
import stored_upgrades
import stored_wallets
import stored_wrapped
from recorded import Stage
from tests.lib import release
from tests.lib.harness import main, step
from tests.lib.wrapped import GUEST

STORED = {module.__name__.removeprefix("stored_"): module for module in (
    stored_copy, stored_dal, stored_dev, stored_election, stored_epochs, stored_false_end, stored_hole, stored_migrated,
    stored_operator, stored_posting, stored_signer, stored_upgrades, stored_wallets, stored_wrapped)}


def test(args, directory, _):
    old = mixed.build_release(args.build, args.release, [GUEST]) if args.live else None
    for name in args.parts:
        if old:
            with Stage(directory / name, old, args.build, args.release) as stage:
                STORED[name].write(stage)
            step(f"{name}: the release has written its data")
        else:
            mixed.unpack(args.release, name, directory / name)
        with Stage(directory / name, args.build, args.build, args.release) as stage:
            STORED[name].check_opens(stage)
        file_kinds.check_known(directory / name, getattr(STORED[name], "OWN_FILES", ()))


def options(parser):
    parser.add_argument("parts", nargs="+", choices=STORED)
    parser.add_argument("--release", choices=release.ALL[3:], default=release.LAST)
    parser.add_argument("--live", action="store_true")


if __name__ == "__main__":
    main(__doc__, test, options)

"""Runs DSN's scenarios on a loopback sandbox of real Octez programs (make test-octez)."""

import argparse
import contextlib

from deployment import Deployment
from tests.lib.harness import Failure, check, main, step
from recorder import Recorder
from tests.lib.sandbox import require_programs
from scenarios import SCENARIOS


def scenario(name):
    if name not in SCENARIOS:
        raise argparse.ArgumentTypeError(f"{name}: expected one of {', '.join(SCENARIOS)}")
    return name


def options(parser):
    parser.add_argument("scenarios", nargs="*", type=scenario, help=f"default: {' '.join(SCENARIOS)}")
    parser.add_argument("--block-time", type=int, choices=range(2, 31), default=6, metavar="SECONDS")
    parser.add_argument("--record", metavar="FILE", help="add new kinds of RPC exchange to this file")


def test(args, directory, _):
    names, failed = list(dict.fromkeys(args.scenarios or SCENARIOS)), []
    recorder = args.record and Recorder(args.record)
    for name in names:
        step(f"{name}: {SCENARIOS[name].__doc__}")
        (directory / name).mkdir()
        with contextlib.closing(Deployment(directory / name, args, recorder)) as world:
            try:
                SCENARIOS[name](world)
            except Failure as failure:
                step(f"{name} FAILED: {failure.report()}")
                failed.append(name)
    print(f"{len(names) - len(failed)} passed, {len(failed)} failed")
    check(not failed, ", ".join(failed))


if __name__ == "__main__":
    require_programs()
    main(__doc__, test, options)

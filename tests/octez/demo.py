"""Follows one transaction from a client to the kernel on a loopback sandbox of Octez (make demo-octez)."""

import contextlib
import os
import signal

from deployment import Deployment
from tests.lib.harness import check, main, step
from tests.lib.sandbox import require_programs


def options(parser):
    parser.add_argument("--block-time", type=int, choices=range(2, 31), default=4, metavar="SECONDS")


def demo(args, directory, running):
    mode = os.environ.get("MODE", "inbox")
    check(mode in ("inbox", "dal", "reveal"), f"MODE={mode}: expected inbox, dal or reveal")
    world = Deployment(directory, args)
    running.append(world)
    world.prepare(mode)
    world.originate()
    world.start()
    step(f"submitting a transaction at level {world.l1.level()}")
    index = world.submit("hello")
    step(f"the committee ordered it in pre-block {index}")
    level = world.wait_applied(index)
    step(f"the kernel applied it at level {level}")
    world.wait_cemented(level)
    if os.environ.get("KEEP") == "1":
        step(f"running until Ctrl-C; logs and keys are in {directory}")
        with contextlib.suppress(KeyboardInterrupt):
            signal.pause()


if __name__ == "__main__":
    require_programs()
    main(__doc__, demo, options)

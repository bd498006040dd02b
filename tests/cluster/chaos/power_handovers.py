#!/usr/bin/env python3
"""Four members lose power at each step of a handover, and no acknowledged transaction is lost or repeated.

In every second handover, member 4 is down with transactions that only it has accepted. It must carry them into the
next epoch, and loses power again while it does. The disks are those of power.py.
"""

import argparse
import pathlib
import random
import signal
import sys
from collections.abc import Sequence

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[3]))
from tests.lib.audit import LEVELS
from tests.lib.bad_disks import Members
from tests.lib.harness import Acknowledged, check, check_delivered, check_dense, main, step, until

ALL = (1, 2, 3, 4)
OTHERS, CARRIER = ALL[:3], ALL[3]


def strand_transactions(cluster: Members, prefix: str) -> list[Acknowledged]:
    """The carrier accepts transactions that no other member sees. All lose power, and it stays down."""
    for n in OTHERS:
        cluster.nodes[n].signal(signal.SIGSTOP)
    receipts = cluster.submit([CARRIER], prefix, "--count", 10, "--window", 1, level="accepted").finish()
    check(len(receipts) == 10, f"{len(receipts)} of 10 transactions were accepted")
    cluster.kill9(CARRIER)
    cluster.lose_power(CARRIER, part=False)
    cluster.cut_power(OTHERS, 0)
    cluster.wait_ready(OTHERS, 60)
    return receipts


def interrupt_handover(cluster: Members, nodes: Sequence[int]) -> None:
    epoch = cluster.epoch
    cluster.operate("submit", cluster.motion(), "--wait", "0us")
    for text in (f"to end epoch {epoch}", f"epoch {epoch} is closing", f"epoch {epoch + 1} has"):
        cluster.wait_for_line(nodes, text)
        cluster.cut_power(nodes, 0.2)
    cluster.cut_power(nodes, 1.5)
    cluster.handed_over()


def interrupt_carrying(cluster: Members, prefix: str) -> None:
    def has_begun() -> bool:
        check(cluster.nodes[CARRIER].is_alive(), f"node {CARRIER} ended: {cluster.nodes[CARRIER].tail()}")
        for segment in cluster.data(CARRIER).glob(f"epoch-{cluster.epoch}/batches/*.log"):
            with segment.open("rb") as file:
                if prefix.encode() in file.read(1 << 22):
                    return True
        return False

    cluster.start(CARRIER)
    until(has_begun, 60, f"node {CARRIER} carries its batches into epoch {cluster.epoch}")
    cluster.cut_power([CARRIER], 0.02)
    cluster.handed_over(0)


def test(args: argparse.Namespace, directory: pathlib.Path, clusters: list[Members]) -> None:
    step(f"seed {args.seed}")
    cluster = Members(directory, args.build, len(ALL), random.Random(args.seed))
    clusters.append(cluster)
    cluster.flags += ["--header-delay-min", "2ms"]
    cluster.make_committee()
    cluster.start_all("--init")
    loads = [cluster.submit([n], f"load-{n}", "--interval", "60ms", level=LEVELS[n % 3]) for n in OTHERS]
    receipts = []
    for number in range(args.handovers):
        if number % 2 == 0:
            interrupt_handover(cluster, ALL)
        else:
            prefix = f"stranded{number}"
            receipts += strand_transactions(cluster, prefix)
            interrupt_handover(cluster, OTHERS)
            interrupt_carrying(cluster, prefix)
        step(f"epoch {cluster.epoch}; so far {cluster.bytes_lost} bytes and {cluster.names_lost} files are gone")
    check(cluster.bytes_lost > 0, "nothing was lost: the test shows nothing")
    receipts += [receipt for load in loads for receipt in load.stop()]
    listener = cluster.verify(*ALL, flags=("--certified", "--complete"))
    listener.reach(cluster.last_index(), 60)
    listener.receive(receipts)
    items = listener.stop()
    check_dense(items)
    check_delivered(items, receipts)
    step(f"{len(receipts)} receipts, each found once")


def options(parser: argparse.ArgumentParser) -> None:
    parser.add_argument("--handovers", type=int, default=2)
    parser.add_argument("--seed", type=int, default=random.randrange(1 << 32), help="default: a random one")


if __name__ == "__main__":
    main(__doc__, test, options)

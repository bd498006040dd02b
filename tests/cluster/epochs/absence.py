#!/usr/bin/env python3
"""A member is down through more handovers than its peers keep running. What it accepted is executed exactly once,
also if it returns on an old copy of its store."""

import pathlib
import shutil
import sys

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[3]))
from tests.lib.harness import check, check_delivered, main, step, until
from tests.lib.living import LivingCluster


def an_old_copy_returns(cluster):
    """The original carried the batches into an epoch that the copy skips."""
    promises = cluster.accept_alone(4, "copied")
    copy, copied_in = shutil.copytree(cluster.data(4), cluster.directory / "copy"), cluster.epoch
    cluster.rekey(2)
    cluster.start(4)
    cluster.handed_over(0)
    cluster.wait_ordered([4])
    cluster.kill9(4)
    for _ in range(3):
        cluster.rekey(3)
    shutil.rmtree(cluster.data(4))
    copy.rename(cluster.data(4))
    cluster.start(4)
    cluster.handed_over(0)
    cluster.wait_ordered([4])
    check(f"own batches of epoch {copied_in} are given up" in cluster.nodes[4].log.read_text(), cluster.nodes[4].tail())
    return promises


def test(args, directory, clusters):
    cluster = LivingCluster(directory, args.build, count=4, flags=("--header-delay-min", "2ms"))
    clusters.append(cluster)
    cluster.make_committee()
    cluster.start_all("--init")
    promises = cluster.submit([4], "executed", "--count", 30, "--window", 1).finish()
    promises += cluster.accept_alone(4)
    for _ in range(4):
        cluster.rekey(1)
    cluster.kill9(2)  # its answer must come from its disk
    (cluster.data(3) / "executed-0").write_bytes(b"damaged")
    step("four handovers without node 4")

    # Node 4 needs two answers. While node 2 is down it keeps asking, so its question reaches node 3.
    cluster.start(4)
    until(lambda: "executed-0: expected an intact file" in cluster.nodes[3].log.read_text(), 60,
          "node 3 reports the damage")
    cluster.start(2)
    for _ in range(2):
        cluster.handed_over(0)
        promises += cluster.submit([4], f"back-{len(promises)}", "--count", 1).finish()
        cluster.kill9(4)
        cluster.start(4)
    cluster.handed_over(0)
    promises += an_old_copy_returns(cluster)
    cluster.wait_complete(4)
    listener = cluster.verify(4, flags=("--certified", "--complete"))
    listener.reach(cluster.last_index(), 60)
    listener.receive(promises)
    check_delivered(listener.stop(), promises)
    step(f"{len(promises)} receipts, each found once in the history of node 4")


if __name__ == "__main__":
    main(__doc__, test)

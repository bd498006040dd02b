#!/usr/bin/env python3
"""Members of release 0.4.0 and of this build order alike with four lanes. Windows scale only once all are upgraded."""

import pathlib
import sys

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[2]))
from tests.lib import release
from tests.lib.harness import check, check_delivered, check_dense, check_same, main, step, until
from tests.lib.living import LivingCluster


def test(args, directory, clusters):
    old, new = release.build(args.build, release.NODE, commit=release.FIFTH), args.build
    cluster = LivingCluster(directory, new, count=4)
    clusters.append(cluster)
    cluster.make_committee()

    def start(n, build, *flags):
        cluster.nodes[n] = cluster.spawn([build / release.NODE, *cluster.node_arguments(n, *flags)[1:]], f"node-{n}")

    def pass_rounds(count):
        last = cluster.value(3, "anchor_round") + count
        until(lambda: cluster.value(3, "anchor_round") > last, 300, f"round {last} is ordered")

    def miss_a_window(n, build):
        """Two rules would disagree on the member's slots once its faults are 100 rounds old."""
        cluster.kill9(n)
        pass_rounds(120)
        start(n, build)
        cluster.wait_ready()
        pass_rounds(120)

    for n in (1, 2, 3, 4):
        start(n, old if n <= 2 else new, "--init")
    cluster.wait_ready()
    load = cluster.submit([3], "load", "--interval", "10ms")
    cluster.change("--lanes", 4)
    miss_a_window(4, new)
    said = cluster.operate("submit", cluster.motion("--lane-windows", "scaled"), code=1)
    check("node-1: its node does not support scaled lane windows, so upgrade it" in said, said)
    step("a mixed committee keeps fixed windows")

    for n in (1, 2):
        cluster.terminate(n)
        start(n, new)
        cluster.wait_ready()
    cluster.change("--lane-windows", "scaled")
    check(cluster.value(1, "schedule_window") == 400, "the windows are scaled")
    miss_a_window(1, new)

    promises = load.stop()
    listeners = [cluster.verify(n, flags=("--certified",)) for n in (1, 4)]
    for listener in listeners:
        listener.reach(promises[-1].index, 120)
    check_same(listeners[0].digests, listeners[1].digests, "an upgraded member and a new one")
    items = listeners[0].stop()
    check_dense(items)
    check_delivered(items, promises)
    step(f"{len(promises)} promises kept in {len(items)} pre-blocks")


if __name__ == "__main__":
    main(__doc__, test)

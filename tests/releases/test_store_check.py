#!/usr/bin/env python3
"""A member of today checks its store with peers of the last release, and notices a loss. A member of that release
rejoins among today's, and all restart at once."""

import pathlib
import shutil
import sys

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[2]))
from tests.lib import release
from tests.lib.harness import check, check_one_vertex_per_slot, main, step
from tests.lib.living import LivingCluster

ALL = 1, 2, 3, 4


class MixedCluster(LivingCluster):
    def __init__(self, directory, build):
        super().__init__(directory, build, len(ALL))
        self.old = release.build(build, release.NODE, commit=release.LAST)
        self.upgraded = set()

    def start(self, n, *flags):
        today = self.build
        self.build = today if n in self.upgraded else self.old
        super().start(n, *flags)
        self.build = today

    def orders(self, n, what):
        self.wait_ready([n], 90)
        check(len(self.submit([n], f"{what} {n}", "--count", 3).finish()) == 3, f"node {n} orders nothing {what}")

    def upgrade(self, n):
        self.terminate(n)
        self.upgraded.add(n)
        self.start(n)
        self.orders(n, "after its upgrade")

    def lose_store(self, n, flag):
        self.terminate(n)
        shutil.rmtree(self.data(n))
        self.start(n, flag)
        self.orders(n, "after a loss")

    def rejoins(self, n):
        return self.nodes[n].log.read_text().count("node: rejoining")


def test(args, directory, clusters):
    clusters.append(cluster := MixedCluster(directory, args.build))
    cluster.make_committee()
    cluster.start_all("--init")
    cluster.terminate(4)
    cluster.upgrade(1)
    cluster.start(4)
    cluster.orders(4, "after its return")
    check(cluster.rejoins(1) == 0, "node 1 distrusts its own store")
    step("two earlier peers are enough for the check")

    cluster.lose_store(1, "--init")
    check(cluster.rejoins(1) == 1, f"node 1 has not noticed its loss: {cluster.nodes[1].tail()}")
    cluster.upgrade(2)
    cluster.lose_store(4, "--rejoin")
    step("members of both releases recover from a lost store")

    cluster.kill9(*ALL)
    cluster.start_all()
    for n in ALL:
        cluster.orders(n, "after a restart of all")
    check_one_vertex_per_slot(cluster, ALL)


if __name__ == "__main__":
    main(__doc__, test)

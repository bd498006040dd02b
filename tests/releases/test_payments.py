#!/usr/bin/env python3
"""The payments kernel of release 0.2.0 upgrades to today's example under traffic, on dsn-rollup."""

import mixed  # noqa: F401
from tests.lib import release
from tests.lib.bank import BRIDGE
from tests.lib.harness import check, main
from tests.lib.living import LivingCluster
from tests.lib.payments_upgrade import APPLICATION, KERNEL, Users, dsn
from served_rollup import Deployment

TOKEN = "KT1BEqzn5Wx8uJrZNvuS9DVHmLvG9td3fDLi:7"


def test(args, directory, clusters):
    kernels = release.kernel(args.build, release.THIRD, APPLICATION), args.build / KERNEL
    clusters.append(cluster := LivingCluster(directory, args.build, count=4))
    cluster.make_committee()
    (directory / "kernels").mkdir()
    packing = ["--application", "own", "--bridge", BRIDGE, "--bridge-timeout", 2, "--force"]
    rollup = Deployment(cluster, "payments", kernels, packing)
    rollup.start_node(args.build, "--bridge-version", 3)
    cluster.start_all("--init", "--bridge-node-url", rollup.url)
    rollup.start_sequencer(args.build, "--next-kernel", rollup.new_kernel)

    def upgrade():
        rollup.activate(rollup.announce())
        rollup.wait(rollup.is_upgraded, "the new kernel runs")

    users = Users(dsn.Rollup(rollup.sequencer_url, rollup_node_url=rollup.url), rollup.url, TOKEN)
    users.begin()
    users.trade_during(upgrade)
    users.repeat_calls(cluster)
    check(rollup.status()["divergences_total"] == 0, f"the optimistic state diverged: {rollup.sequencer.tail()}")


if __name__ == "__main__":
    main(__doc__, test)

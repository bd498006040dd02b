#!/usr/bin/env python3
"""A failed migration returns to the old kernel under traffic, on dsn-rollup."""

import mixed  # noqa: F401
from tests.lib.bank import BRIDGE
from tests.lib.failed_upgrade import TableUsers, build_failing_kernel, fail_under_traffic, rehearse_failure
from tests.lib.harness import check, main
from tests.lib.living import LivingCluster
from tests.lib.payments_upgrade import KERNEL, dsn
from tests.lib.quorum import Quorum
from served_rollup import Deployment
from test_payments import TOKEN


def refuse_plain_kernel(cluster, rollup):
    quorum = Quorum(cluster, rollup.url)
    plain = "--kernel", cluster.build / "rollup-kernel/kernel.wasm"
    quorum.decide("upgrade", (*plain, "--number", 2), plain)
    quorum.upgrade("post", "--force", *plain, *quorum.file)
    rollup.wait(lambda: "will not be activated" in quorum.upgrade("status", code=2), "status refuses the plain kernel")


def test(args, directory, clusters):
    clusters.append(cluster := LivingCluster(directory, args.build, count=4))
    cluster.make_committee()
    packing = ["--application", "own", "--bridge", BRIDGE, "--bridge-timeout", 2]
    failing = build_failing_kernel(cluster)
    rollup = Deployment(cluster, "payments", (args.build / KERNEL, failing), packing)
    rollup.start_node(args.build, "--bridge-version", 3)
    cluster.start_all("--init", "--bridge-node-url", rollup.url)
    rollup.start_sequencer(args.build)

    def upgrade():
        rollup.activate(rollup.announce(), lapses=True)
        rollup.wait(lambda: rollup.value("/fault/undone"), "the upgrade fails")

    users = TableUsers(dsn.Rollup(rollup.sequencer_url, rollup_node_url=rollup.url), rollup.url, TOKEN)
    users.begin()
    fail_under_traffic(users, cluster, upgrade)
    rehearse_failure(users, cluster, failing)
    status = rollup.status()
    check((status["divergences_total"], status["state_copies_total"]) == (0, 1), f"{status} {rollup.sequencer.tail()}")
    refuse_plain_kernel(cluster, rollup)


if __name__ == "__main__":
    main(__doc__, test)

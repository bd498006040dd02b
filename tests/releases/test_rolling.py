#!/usr/bin/env python3
"""A network of the last release, with a rollup in each mode, upgrades under load: one member at a time, then the
rollups' programs, and then their kernels. Every acknowledged transaction is ordered and applied once."""

import os

import mixed
from served_rollup import Deployment
from tests.lib import release
from tests.lib.harness import check, check_delivered, check_dense, check_same, main, step
from tests.lib.living import LivingCluster
from tests.lib.pace import SLOW_ROUNDS
from tests.lib.rollup import FLAGS, check_history

UNKNOWN = 'dsn_refused_total{reason="UNKNOWN_KIND"}'


def check_served(rollups, what):
    """New transactions reach every rollup. They are large enough for a DAL slot."""
    members, dal = rollups["dal"].members, rollups["dal"]
    before = dal.status()["ways"]["dal"]["applied"]
    members.receipt(2, os.urandom(20000).hex())
    last = members.submit([2], members.new_file("mark", "").name, "--count", 1).finish()[0].index
    for rollup in rollups.values():
        rollup.reach(last)
    dal.wait(lambda: dal.status()["ways"]["dal"]["applied"] >= before + 40000, "a slot carried the payload")
    step(what)


def upgrade_member(cluster, n, loads):
    """The three others must all vote while it is down, whichever release they run."""
    def order_more(members):
        for load, count in [(loads[m], len(loads[m].acknowledged)) for m in members]:
            load.reach(count + 5)

    version = cluster.value(n, "version")
    cluster.terminate(n)
    order_more(cluster.running())
    cluster.start(n)
    cluster.wait_complete(n)
    check(cluster.value(n, "version") != version, f"member {n} still runs {version}")
    order_more(cluster.members)
    for member in cluster.members:
        check(cluster.metric(member, UNKNOWN) == 0, f"member {member} got a message of an unknown kind")


def test(args, directory, clusters):
    old, new = mixed.build_release(args.build), args.build
    clusters.append(cluster := LivingCluster(directory, old, count=4, flags=SLOW_ROUNDS))
    cluster.make_committee()
    rollups = {mode: Deployment(cluster, mode, (old / release.KERNEL, new / release.KERNEL), FLAGS.get(mode, []))
               for mode in ("inbox", "dal", "reveal")}
    cluster.start_all("--init")
    for rollup in rollups.values():
        rollup.start_node(old)
        rollup.start_sequencer(old)
    listeners = [cluster.verify(n, flags=["--certified"]) for n in cluster.members]  # they stay the release's
    loads = {n: cluster.submit([n], f"load-{n}", "--interval", "100ms") for n in cluster.members}
    check_served(rollups, "the release serves its kernel")

    cluster.build = new
    for n in cluster.members:
        upgrade_member(cluster, n, loads)
        check_served(rollups, f"member {n} is upgraded")

    for rollup in rollups.values():
        check(rollup.pack("again.wasm").read_bytes() == rollup.packed.read_bytes(),
              f"{rollup.name}: today's dsn packs the release's kernel differently")
        rollup.start_node(new)
        rollup.start_sequencer(new, pinned=False)
    check_served(rollups, "today's programs serve the release's kernel")
    for rollup in rollups.values():
        rollup.upgrade()
    check_served(rollups, "the rollups run today's kernel")

    promises = [promise for load in loads.values() for promise in load.stop()]
    last = cluster.last_index()
    for listener in listeners:
        listener.reach(last)
        check_same(listener.digests, listeners[0].digests, "two members")
    rollups["inbox"].wait(lambda: all(rollup.applied() == listeners[0].last_id for rollup in rollups.values()),
                          "all is applied")
    items = listeners[0].stop()
    check_dense(items)
    check_delivered(items, promises)
    for rollup in rollups.values():
        check_history(rollup, items)
    step(f"{len(promises)} receipts, each found once")


if __name__ == "__main__":
    main(__doc__, test)

#!/usr/bin/env python3
"""Members keep every namespace's chain through a crash, missed handovers, a lost disk and a new member."""

import pathlib
import shutil
import sys

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[3]))
from tests.lib.harness import check, check_delivered, check_dense, check_same, main, step, until
from tests.lib.living import LivingCluster
from tests.lib.pace import SLOW_ROUNDS

BUSY, IDLE, LATE = (0, 1), 2, 3


def load(cluster, ns):
    return cluster.submit([1, 2], f"ns{ns}-", "--namespace", ns, "--interval", "100ms")


def go_on(loads):
    for submitter in loads.values():
        submitter.reach(len(submitter.acknowledged) + 5)


def read(cluster, n, ns, last):
    listener = cluster.verify(n, flags=("--namespace", ns, "--complete"))
    listener.reach(last)
    items = listener.stop()
    check_dense(items)
    return listener.digests, items


def refuse_bad_settings(cluster):
    for count in (2, 33):
        said = cluster.operate("next", "--namespaces", count, "--output", cluster.new_file("motion", ""), code=2)
        check("expected 3 (the present number) to 32" in said, said)
    for entries in ("=http://127.0.0.1:1", "http://127.0.0.1:1", "1=http://127.0.0.1:1,1=http://127.0.0.1:2"):
        said = cluster.run(*cluster.node_arguments(1, "--namespace-rollups", entries), code=2).stderr
        check("expected N=URL" in said, said)


def test(args, directory, clusters):
    cluster = LivingCluster(directory, args.build, count=4, flags=SLOW_ROUNDS)
    clusters.append(cluster)
    cluster.make_committee()
    cluster.start_all("--init")
    check("namespaces" not in cluster.fetch(1, "/status"), "a network without namespaces shows them")
    cluster.change("--namespaces", 3)
    refuse_bad_settings(cluster)
    loads = {ns: load(cluster, ns) for ns in BUSY}
    go_on(loads)
    read(cluster, 3, 1, loads[1].acknowledged[-1].index + 3)  # also those that are not certified yet

    cluster.kill9(4)
    cluster.change("--namespaces", 4, submitting=("--force",))
    loads[LATE] = load(cluster, LATE)
    for _ in range(3):
        go_on(loads)
        cluster.change(submitting=("--force",))
    go_on(loads)
    promises = {ns: submitter.stop() for ns, submitter in loads.items()} | {IDLE: []}
    cluster.start(4)
    cluster.wait_epoch([4])
    cluster.wait_complete(4)
    step("node 4 has missed four handovers, and is back")

    cluster.kill9(3)
    shutil.rmtree(cluster.data(3))
    cluster.start(3, "--rejoin")
    cluster.wait_complete(3)
    cluster.join(5)
    cluster.start_waiting(5)
    cluster.change(add=[5])
    cluster.wait_complete(5)
    cluster.kill9(1, 2, 3, 4, 5)
    for n in range(1, 6):
        cluster.start(n)
    cluster.wait_ready(range(1, 6))
    step("node 3 has lost its disk, node 5 has joined, and all have crashed")

    for ns, promised in promises.items():
        promised += cluster.submit([5], f"ns{ns}-last", "--namespace", ns, "--count", 1).finish()
        digests, items = read(cluster, 1, ns, promised[-1].index)
        check_delivered(items, promised)
        check(all(transaction.startswith(b"ns%d-" % ns) for item in items for transaction in item.transactions),
              f"namespace {ns} has another one's transaction")
        for n in (3, 4, 5):
            check_same(digests, read(cluster, n, ns, promised[-1].index)[0], f"namespace {ns} at node {n}")
    sample = f'dsn_preblock_index{{chain="{IDLE}"}} {cluster.epoch}\n'
    until(lambda: sample in cluster.fetch(1, "/metrics"), 10, sample)
    check(promises[IDLE][0].index == cluster.epoch, "the idle namespace has more than its handovers")


if __name__ == "__main__":
    main(__doc__, test)

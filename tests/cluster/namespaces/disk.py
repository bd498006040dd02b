#!/usr/bin/env python3
"""Idle and stalled namespaces keep their history, but not the batch log that a busy one has pruned."""

import pathlib
import signal
import sys

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[3]))
from tests.lib.harness import ROOT, TRANSACTIONS, check, check_delivered, check_dense, main, step, until
from tests.lib.living import LivingCluster

IDLE, STALLED, BUSY = 0, 1, 2
KEPT = 20


def one_by_one(cluster, ns, count, name):
    return cluster.submit([1], name, "--namespace", ns, "--count", count, "--window", 1).finish()


def check_history(cluster, n, promises):
    for ns, promised in promises.items():
        listener = cluster.verify(n, flags=("--namespace", ns, "--certified", "--complete"))
        listener.reach(promised[-1].index)
        items = listener.stop()
        check_dense(items)
        check_delivered(items, promised)


def test(args, directory, clusters):
    cluster = LivingCluster(directory, args.build, count=4)
    clusters.append(cluster)
    # A rollup node that never answers: its namespace keeps everything.
    flags = ("--retain", KEPT, "--retain-for", "none", "--retain-early", 0,
             "--namespace-rollups", f"{STALLED}=http://127.0.0.1:{cluster.rollup_port}")
    cluster.make_committee()
    cluster.start_all("--init", *flags)
    cluster.change("--namespaces", 3)
    cluster.kill9(4)
    promises = {IDLE: one_by_one(cluster, IDLE, 3, "idle"), STALLED: one_by_one(cluster, STALLED, 2 * KEPT, "stalled")}
    one_by_one(cluster, BUSY, KEPT + 2, "busy")
    golden = (ROOT / "tests/golden/retained_v2.txt").read_text()
    until(lambda: (cluster.data(1) / "retained").read_text() == golden, 30, "only the busy namespace has a floor")

    segments = [cluster.data(n) / "epoch-1/batches/00000001.log" for n in (1, 2, 3)]
    check(all(path.exists() for path in segments), "the first segment is missing")
    spammer = cluster.spawn([cluster.tool("dsn-spammer"), "--transactions-url", cluster.url(1, TRANSACTIONS),
                             "--namespace", BUSY, "--max-rate", "--size", 100000, "--group", 1], "spammer")
    until(lambda: cluster.value(1, "batch_log_bytes") > 160 << 20, 120, "the log has a second segment")
    spammer.signal(signal.SIGINT)
    spammer.wait(60)
    load = cluster.submit([1, 2, 3], "load", "--namespace", BUSY, "--interval", "5ms")
    until(lambda: not any(path.exists() for path in segments), 240,
          lambda: f"the first segment is deleted: {cluster.status(1)}")
    check_history(cluster, 1, promises)
    step("the first segment is deleted, and the other namespaces have all their pre-blocks")

    cluster.start(4, *flags)
    until(lambda: "starting again from it" in cluster.nodes[4].log.read_text(), 60, "node 4 starts from a checkpoint")
    cluster.wait_complete(4)
    load.stop()
    cluster.kill9(1)
    cluster.start(1, *flags)
    cluster.wait_ready()
    for ns, promised in promises.items():
        promised += one_by_one(cluster, ns, 1, "later")
    check_history(cluster, 4, promises)
    step("chains without a stored pre-block go on after a crash, and from a checkpoint")

    for _ in range(3):
        cluster.change()
    one_by_one(cluster, BUSY, KEPT, "last")
    until(lambda: not (cluster.data(1) / "epoch-1").exists(), 60, "the closed store is deleted")
    check_history(cluster, 1, promises)


if __name__ == "__main__":
    main(__doc__, test)

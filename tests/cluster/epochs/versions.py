#!/usr/bin/env python3
"""Members tell each other their version and rules, and the commit rule changes only at an epoch."""

import json
import pathlib
import sys

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[3]))
from tests.lib.harness import check, check_delivered, check_dense, check_same, main, step, until
from tests.lib.living import LivingCluster
from tests.lib.pace import SLOW_ROUNDS

ALL = (1, 2, 3, 4)


def test(args, directory, clusters):
    cluster = LivingCluster(directory, args.build, count=4, flags=SLOW_ROUNDS)
    clusters.append(cluster)
    cluster.make_committee()

    said = cluster.run(*cluster.node_arguments(4, "--init", "--commit-rule", "shoal"), code=2).stderr
    check("--commit-rule: not with --init" in said and not cluster.data(4).exists(), said)
    edited = cluster.save(json.loads(cluster.committee.read_text()) | {"commit_rule": "shoal"})
    cluster.start(3, "--init", "--commit-rule", "all-anchors")
    cluster.start(4, "--init", "--committee", edited)
    until(lambda: any("refused: commit_rule is" in cluster.nodes[n].log.read_text() for n in (3, 4)), 30, "refused by name")
    cluster.terminate(4)
    cluster.start(4)
    for n in (1, 2):
        cluster.start(n, "--init")
    cluster.wait_ready()
    listeners = [cluster.verify(n) for n in ALL]
    clients = {n: cluster.submit([n], f"load-{n}", "--interval", "10ms") for n in ALL}
    until(lambda: cluster.value(3, "peers")[2]["version"] == cluster.value(4, "version"), 30, "versions are told")

    clients[1].reach(1)  # a node that has ordered nothing may still change its rule
    cluster.terminate(1)
    said = cluster.run(*cluster.node_arguments(1, "--committee", edited), code=2).stderr
    check("has run under all-anchors, not shoal" in said, said)
    cluster.start(1)
    cluster.wait_ready()
    cluster.operate("submit", cluster.motion("--commit-rule", "shoal"))
    cluster.terminate(4)
    cluster.start(4)
    cluster.wait_ready()
    clients[4].reach(len(clients[4].acknowledged) + 10)
    cluster.handed_over()
    check(cluster.metric(1, "dsn_anchors_fast_total") == 0, "the rule is the old one")

    promises = [promise for client in clients.values() for promise in client.stop()]
    for listener in listeners:
        listener.reach(max(promise.index for promise in promises))
        check_same(listener.digests, listeners[0].digests, "two members")
    items = listeners[3].stop()
    check_dense(items)
    check_delivered(items, promises)
    step(f"another rule: {len(promises)} receipts, each found once")


if __name__ == "__main__":
    main(__doc__, test)

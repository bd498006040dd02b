#!/usr/bin/env python3
"""Half of a committee runs the last release and half this build. Under load all go over to this one, one by one with their
stores, and all back. Once a quorum is new again it changes the commit rule at an epoch, as no restart can."""

import subprocess

import release
from harness import ROOT, check, check_delivered, check_dense, check_same, main, step, until
from living import LivingCluster

# While there is no tag: the last version without epochs.
BEFORE_RELEASES = "7a6c58c"
ALL = (1, 2, 3, 4)


def build_release(build):
    tag = subprocess.run(["git", "describe", "--tags", "--abbrev=0", "--match", "v*", "HEAD^"], cwd=ROOT, capture_output=True, check=False)
    commit = tag.stdout.decode().strip() or BEFORE_RELEASES
    built = release.build(build, release.NODE, release.DSN, commit=commit)
    step(f"{commit} is built")
    return built


def test(args, directory, clusters):
    old, new = build_release(args.build), args.build
    cluster = LivingCluster(directory, old, count=4)
    clusters.append(cluster)
    cluster.make_committee()
    cluster.build = new

    def start(n, build, *flags):
        cluster.nodes[n] = cluster.spawn([build / "consensus/node/dsn-node", *cluster.node_arguments(n, *flags)[1:]], f"node-{n}")

    def roll(nodes, build):
        for n in nodes:
            cluster.terminate(n)
            start(n, build)
            cluster.wait_ready()
            clients[n].reach(len(clients[n].acknowledged) + 10)

    start(3, new, "--init")
    start(4, new, "--init", "--commit-rule", "shoal")
    until(lambda: any("refused: commit_rule is" in cluster.nodes[n].log.read_text() for n in (3, 4)), 30, "refused by name")
    cluster.terminate(4)
    start(4, new)
    for n in (1, 2):
        start(n, old, "--init")
    cluster.wait_ready()
    listeners = [cluster.verify(n) for n in ALL]
    clients = {n: cluster.submit([n], f"load-{n}", "--interval", "10ms") for n in ALL}
    until(lambda: cluster.value(3, "peers")[2]["version"] == cluster.value(4, "version"), 30, "versions are told")
    roll((1, 2), new)
    roll(ALL, old)
    roll((1, 2, 3), new)
    step("over, back, and three over again")

    cluster.terminate(1)
    said = cluster.run(*cluster.node_arguments(1, "--commit-rule", "shoal"), code=2).stderr
    check("has run under all-anchors, not shoal" in said, said)
    start(1, new)
    cluster.wait_ready()
    for n in ALL:
        if not (cluster.home(n) / "offline-key").exists():
            (cluster.home(n) / "offline-key").hardlink_to(cluster.home(n) / "key")
    cluster.operate("submit", cluster.motion("--commit-rule", "shoal"))
    roll([4], new)
    cluster.handed_over()
    check(cluster.metric(1, "dsn_anchors_fast_total") == 0, "the rule is the old one")

    promises = [promise for client in clients.values() for promise in client.stop()]
    for listener in listeners:
        listener.reach(max(promise.index for promise in promises))
        check_same(listener.digests, listeners[0].digests, "old and new")
    items = listeners[3].stop()
    check_dense(items)
    check_delivered(items, promises)
    step(f"another rule, and the last old node follows: {len(promises)} receipts, each found once")


if __name__ == "__main__":
    main(__doc__, test)

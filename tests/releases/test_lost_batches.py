#!/usr/bin/env python3
"""Today's node finds no loss in the stores that a release wrote (record.py). One of them has lost its batch files: that
member reports them, fetches them, and then serves the release's history alone. With --live, the release's own node
shows what it did instead."""

import json
import shutil

import mixed
from stored_network import StoredCluster
from tests.lib import release
from tests.lib.harness import Acknowledged, check, check_delivered, check_dense, main, step, until


def the_release_claimed_its_history(cluster, build):
    """Its peers are down."""
    command = [build / release.NODE, *cluster.node_arguments(4)[1:]]
    folders = list(cluster.data(4).glob("**/batches"))
    cluster.start_signer(4)
    for folder in folders:
        shutil.rmtree(folder)
    check("--rejoin" in cluster.run(*command, code=2).stderr, "the release gives other advice without batches/")
    for folder in folders:
        folder.mkdir()
    cluster.nodes[4] = node = cluster.spawn(command, "former")
    status = until(lambda: cluster.status(4), 60, node.tail)
    check(status["oldest_index"] == 1 and status["preblock_index"] > 1 and not status["missing_batches"], f"{status}")
    listener = cluster.verify(4, flags=("--complete",))
    until(lambda: "Exporting subdags" in listener.process.tail(), 60, listener.process.tail)
    asked = cluster.value(4, "uptime_s")
    until(lambda: cluster.value(4, "uptime_s") > asked + 5, 60, node.tail)
    check((listener.last_id, cluster.value(4, "oldest_index")) == (0, 1), "the release serves or reports something")
    node.kill()
    step("the release reported a whole history that it could not serve")


def test(args, directory, clusters):
    cluster = StoredCluster(directory, args.build)
    clusters.append(cluster)
    mixed.unpack(args.release, "network", directory)
    answers = json.loads((directory / "answers.json").read_text())
    if args.live:
        the_release_claimed_its_history(cluster, release.build(args.build, release.NODE, commit=args.release))
        return
    for folder in list(cluster.data(4).glob("**/batches")):
        shutil.rmtree(folder)
    for n in cluster.members:
        (directory / f"node-{n}.log").unlink(missing_ok=True)
        cluster.start_signer(n)
    cluster.start_all()
    for n in cluster.members:
        log = cluster.nodes[n].log.read_text()
        check(("batches are missing" in log) == (n == 4), f"node {n}: {log}")
        cluster.wait_complete(n)
    cluster.wait_ordered(list(cluster.members))
    cluster.kill9(1, 2, 3)
    for namespace, name in enumerate(("promises", "namespace_1")):
        if promises := [Acknowledged(text.encode(), *place) for text, *place in answers.get(name, [])]:
            listener = cluster.verify(4, flags=("--complete", "--namespace", namespace))
            listener.reach(max(promise.index for promise in promises))
            items = listener.stop()
            check_dense(items)
            check_delivered(items, promises)


def options(parser):
    parser.add_argument("--release", choices=release.ALL[1:], required=True)
    parser.add_argument("--live", action="store_true")


if __name__ == "__main__":
    main(__doc__, test, options)

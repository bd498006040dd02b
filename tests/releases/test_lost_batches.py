#!/usr/bin/env python3
"""Today's node finds no loss in the stores that a release wrote (record.py). One of them has lost its batch files: that
member reports them, fetches them, and then serves the release's history alone."""

import json
import shutil

import mixed
from stored_network import StoredCluster
from tests.lib import release
from tests.lib.harness import Acknowledged, check, check_delivered, check_dense, main


def test(args, directory, clusters):
    cluster = StoredCluster(directory, args.build)
    clusters.append(cluster)
    mixed.unpack(args.release, "network", directory)
    answers = json.loads((directory / "answers.json").read_text())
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


if __name__ == "__main__":
    main(__doc__, test, options)

#!/usr/bin/env python3
"""A --rejoin that was left on is refused, because it would replace the only copy of history that the peers have pruned.
The flag still works after a start without it, and when the store has lost its batch files."""

import pathlib
import shutil
import sys

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[3]))
from tests.lib.harness import check, check_delivered, main, step, until
from tests.lib.living import LivingCluster

PEERS = (1, 2, 3)


def start(cluster, *flags):
    cluster.start(4, *flags)
    cluster.wait_complete(4)


def batches_are_a_mount_point(cluster):
    batches = cluster.data(4) / "batches"
    mounted = ["unshare", "--mount", "sh", "-c", 'mount --bind "$0" "$0" && exec "$@"', batches]
    if cluster.run("env", *mounted, "true", code=None).returncode != 0:
        print("SKIPPED: a mount point needs a mount namespace")
        return
    cluster.terminate(4)
    check("is a mount point" not in cluster.nodes[4].log.read_text(), cluster.nodes[4].tail())
    shutil.rmtree(cluster.data(4) / "lost")
    (cluster.data(4) / "rejoined").unlink()
    node = cluster.spawn([*mounted, *cluster.node_arguments(4, "--rejoin")], "mounted")
    until(lambda: f"its old files are in {batches}/lost" in node.log.read_text(), 60, node.tail)
    check((batches / "lost").is_dir(), "the log names a folder that does not exist")
    step("the log says where the files of a mount point are")


def test(args, directory, clusters):
    cluster = LivingCluster(directory, args.build, 4)
    clusters.append(cluster)
    cluster.make_committee()
    for n in PEERS:
        cluster.start(n, "--init", "--retain", 2, "--retain-for", "none")
    start(cluster, "--rejoin")
    promises = cluster.submit([4], "early", "--count", 5, "--window", 1).finish()
    load = cluster.submit([1], "load", "--interval", "10ms", "--window", 4)  # an idle network makes few rounds
    until(lambda: all(cluster.value(n, "oldest_index") > promises[-1].index + 120 for n in PEERS), 120,
          "the peers prune the first rounds, with their DAG certificates")
    load.stop()
    cluster.terminate(4)

    cluster.start(4, "--rejoin")
    check(cluster.nodes[4].wait(30) == 2 and "the store is intact" in cluster.nodes[4].tail(), cluster.nodes[4].tail())
    start(cluster)
    listener = cluster.verify(4, flags=("--complete",), from_id=promises[0].index - 1)
    listener.reach(promises[-1].index)
    check_delivered(listener.stop(), promises)
    step("the second --rejoin is refused, and the node still serves what only it has")

    # That start has deleted the file `rejoined`, so the flag now does what it always did in release 0.3.0.
    cluster.terminate(4)
    check(not (cluster.data(4) / "rejoined").exists(), "a start without the flag keeps the file")
    start(cluster, "--rejoin")
    check(cluster.value(4, "oldest_index") > promises[0].index, f"{cluster.status(4)}")
    step("without the refusal, no member serves the first transaction any more")

    cluster.submit([4], "later", "--count", 1).finish()
    cluster.terminate(4)
    check((cluster.data(4) / "rejoined").exists(), "the node has not noted its --rejoin")
    for name in "lost", "batches":
        shutil.rmtree(cluster.data(4) / name)
    start(cluster, "--rejoin")
    check((cluster.data(4) / "lost/meta").exists(), "the store was not replaced")
    step("a store without its batches does not count as intact")
    batches_are_a_mount_point(cluster)


if __name__ == "__main__":
    main(__doc__, test)

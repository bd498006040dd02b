#!/usr/bin/env python3
"""A member restarts without some, or all, of its files of history. It says so in its log, /status, the metrics and
dsn doctor, fetches the history although nobody reads it, and then serves all of it while its peers are down."""

import os
import pathlib
import re
import shutil
import signal
import sys

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[3]))
from tests.lib.harness import ROOT, check, check_delivered, check_dense, main, step, until
from tests.lib.living import LivingCluster

PEERS = (1, 2, 3)
SMALL_SEGMENTS = ("--retain-bytes", "16MiB", "--retain-for", "none")  # of 2 MiB; the tests stay below the limit


def log_of(cluster):
    return cluster.nodes[4].log.read_text(errors="replace")


def commit(cluster, name, count, *flags, size=65_000):
    promises = cluster.submit([1, 4], name, "--count", count, "--window", 4, *flags, size=size).finish(120)
    cluster.wait_ordered([1, 2, 3, 4])
    return promises


def doctor(cluster):
    """Its complaint about node 4's history, if it has one."""
    done = cluster.run(cluster.tool("dsn"), "doctor", "--timeout", "100ms", *cluster.node_arguments(4)[1:], code=None)
    check(not re.search(r"WRONG +store", done.stdout), done.stdout)
    return "".join(re.findall(r"WRONG +history +(.*)", done.stdout))


def signal_peers(cluster, number):
    for n in PEERS:
        cluster.nodes[n].signal(number)


def start(cluster, *flags):
    cluster.nodes[4].log.unlink()
    cluster.start(4, *flags)
    return cluster.value(4, "missing_batches")


def reported(cluster):
    """The number of batches that node 4 has logged as missing."""
    return sum(map(int, re.findall(r"WARN.* (\d+) batches are missing", log_of(cluster))))


def serves_alone(cluster, chains, first=1):
    """After a restart, so from its disk."""
    cluster.kill9(4)
    signal_peers(cluster, signal.SIGSTOP)
    start(cluster, *SMALL_SEGMENTS)
    check(not reported(cluster) and "truncated" not in log_of(cluster), log_of(cluster))
    for namespace, promises in enumerate(chains):
        listener = cluster.verify(4, flags=("--complete", "--namespace", namespace), from_id=first - 1)
        listener.reach(max(promise.index for promise in promises))
        items = listener.stop()
        check_dense(items, first)
        check_delivered(items, [promise for promise in promises if promise.index >= first])
    signal_peers(cluster, signal.SIGCONT)
    cluster.wait_complete(4)


def recovers(cluster, chains):
    cluster.wait_complete(4)
    until(lambda: not (cluster.data(4) / "missing").exists(), 30, "node 4 deletes its note for the doctor")
    check(cluster.value(4, "oldest_index") == 1, f"{cluster.status(4)}")
    serves_alone(cluster, chains)


def all_files_while_the_peers_are_down(cluster, chains):
    cluster.terminate(4)
    check(not doctor(cluster), "the doctor complains about a whole store")
    for path in cluster.data(4).glob("batches/*"):
        path.unlink()
    complaint = doctor(cluster)
    signal_peers(cluster, signal.SIGSTOP)
    for _ in range(2):
        missing = start(cluster, *SMALL_SEGMENTS)
        count = reported(cluster)
        check(missing >= count >= 10, f"{missing} in /status: {log_of(cluster)}")
        check(f" {count} batches are missing" in complaint, f"{count} are missing: {complaint}")
        golden = (ROOT / "tests/golden/missing_v1.txt").read_text()
        check((cluster.data(4) / "missing").read_text() == golden.replace("12", str(count)), "DATA/missing has changed")
        for name in "dsn_missing_batches", "dsn_batches_rotten_total":
            check(cluster.metric(4, name) >= count, name)
        check(doctor(cluster) == complaint, "the doctor beside the running node")
        check(cluster.value(4, "oldest_index") > 1, f"{cluster.status(4)}")
        cluster.kill9(4)
    start(cluster, *SMALL_SEGMENTS)
    signal_peers(cluster, signal.SIGCONT)
    recovers(cluster, chains)
    check(not doctor(cluster), "the doctor complains after the repair")


def some_files(cluster, chains):
    cluster.terminate(4)
    first, _, middle, *_, newest = sorted(cluster.data(4).glob("batches/*"))
    os.truncate(first, first.stat().st_size // 2)
    middle.unlink()
    os.truncate(newest, 0)
    start(cluster, *SMALL_SEGMENTS)
    check(reported(cluster), log_of(cluster))
    chains[0] += cluster.submit([1], "meanwhile", "--count", 3).finish()
    recovers(cluster, chains)


def folders_of_three_epochs(cluster, chains):
    """A closed store, the open one of an ended epoch, and the present one. The last two have two namespaces."""
    chains.append([])
    for flags in ("--namespaces", 2), (), ():
        cluster.change(*flags)
        chains[0] += commit(cluster, f"epoch-{cluster.epoch}", 3, size=9000)
        chains[1] += commit(cluster, f"other-{cluster.epoch}", 3, "--namespace", 1, size=9000)
    until((cluster.data(4) / "meta/BATCHES").exists, 60, "node 4 closes the first store")
    cluster.terminate(4)
    max(cluster.data(4).glob("batches/*")).unlink()
    check(doctor(cluster), "the doctor passes a closed store without its newest file")
    for epoch in 2, 3:
        shutil.rmtree(cluster.data(4) / f"epoch-{epoch}/batches")
    start(cluster, *SMALL_SEGMENTS)
    check(" of namespace 1" in log_of(cluster) and reported(cluster), log_of(cluster))
    recovers(cluster, chains)


def fetched_history(cluster, chains):
    cluster.terminate(4)
    check(not doctor(cluster), "the doctor counts batches that run files have")
    runs = sorted(cluster.data(4).glob("history/*.run"))
    os.truncate(runs[0], runs[0].stat().st_size - 1)
    for path in runs[1:]:
        path.unlink()
    check("truncated" in doctor(cluster), "the doctor passes a truncated run file")
    start(cluster, *SMALL_SEGMENTS)
    check("truncated files" in log_of(cluster), log_of(cluster))
    recovers(cluster, chains)


def peers_have_pruned(cluster, chains):
    """Node 4 gets what they still have, and reports the rest until its own retention has passed it."""
    first = min(promise.index for promise in chains[0] if promise.transaction.startswith(b"epoch-3"))
    count = cluster.value(1, "preblock_index") - first + 1
    cluster.terminate(*PEERS)
    for n in PEERS:
        cluster.start(n, "--retain", count, "--retain-for", "none")
    for n in PEERS:
        until(lambda n=n: not (cluster.data(n) / "meta").exists(), 60, f"node {n} prunes the first epoch")
        cluster.wait_ready([n])
    cluster.terminate(4)
    for name in "batches", "epoch-3/batches":
        shutil.rmtree(cluster.data(4) / name)
    start(cluster, *SMALL_SEGMENTS)
    until(lambda: re.search("WARN.*no peer keeps them either", log_of(cluster)) and cluster.is_ready(4), 60,
          lambda: log_of(cluster))
    status = cluster.status(4)
    check(0 < status["missing_batches"] < reported(cluster) and 1 < status["oldest_index"] <= first, f"{status}")

    # As after a crash between the two steps of pruning: the file `retained` is ahead of the stores.
    cluster.kill9(4)
    (cluster.data(4) / "retained").write_text(f"version 1\nfrom {first}\n")
    check(not doctor(cluster), "the doctor counts pruned batches")
    serves_alone(cluster, chains[:1], first)


def test(args, directory, clusters):
    cluster = LivingCluster(directory, args.build, 4)
    clusters.append(cluster)
    cluster.make_committee()
    cluster.start_all("--init", *SMALL_SEGMENTS)
    chains = [commit(cluster, "first", 110)]
    for part in (all_files_while_the_peers_are_down, some_files, folders_of_three_epochs, fetched_history,
                 peers_have_pruned):
        part(cluster, chains)
        step(part.__name__.replace("_", " "))


if __name__ == "__main__":
    main(__doc__, test)

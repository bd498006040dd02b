#!/usr/bin/env python3
"""All members lose the same batches. They fetch every other one, say that no peer can read the rest, are not ready if
ordering has halted, and recover when the files are restored."""

import os
import pathlib
import sys
import time

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[3]))
from tests.lib.harness import check, main, step, until
from tests.lib.living import LivingCluster

ALL = (1, 2, 3, 4)


def batch_file(cluster, n):
    (path,) = cluster.data(n).glob("batches/*")
    return path


def commit(cluster, name):
    return cluster.submit([1], name, "--count", 1, size=9000).finish()[0].index


def is_halted(cluster, nodes):
    return any("ordering waits for lost batches" in cluster.get(n, "/readyz")[1] for n in nodes)


def two_preblocks(cluster):
    """No peer can read the newest one and one in the middle. Node 4 has lost all."""
    for name in "first", "second", "rotten", "fourth", "fifth", "newest":
        commit(cluster, name)
    until(lambda: all(b"newest" in batch_file(cluster, n).read_bytes() for n in ALL)
          and len({cluster.value(n, "preblock_index") for n in ALL}) == 1, 60, "all have the newest pre-block")
    cluster.terminate(*ALL)
    whole = batch_file(cluster, 1).read_bytes()
    for n in 1, 2, 3:
        path = batch_file(cluster, n)
        path.write_bytes(path.read_bytes().replace(b"rotten", b"ROTTEN"))
        os.truncate(path, path.read_bytes().index(b"newest"))
    batch_file(cluster, 4).unlink()
    cluster.start_all()
    until(lambda: cluster.value(4, "missing_batches") == 2 and cluster.is_ready(4), 120, lambda: f"{cluster.status(4)}")
    step("a pre-block that no peer can read does not hold up the older ones")
    until(lambda: "no peer can read them either" in cluster.nodes[4].log.read_text(), 60, cluster.nodes[4].tail)

    cluster.terminate(4)
    (cluster.data(4) / "batches/import").mkdir()
    (cluster.data(4) / "batches/import/00000001.log").write_bytes(whole)
    cluster.start(4)
    for n in ALL:
        cluster.wait_complete(n)
    step("the loss is not reported as an outage, and one imported file repairs all members")


def lose_under_load(cluster, attempt):
    before = cluster.value(1, "preblock_index")
    load = cluster.submit(ALL, f"load-{attempt}", "--interval", "5ms", "--window", 64)
    until(lambda: cluster.value(1, "preblock_index") > before + 3, 60, "the load is being ordered")
    cluster.kill9(*ALL)
    load.process.kill()
    for n in ALL:
        (cluster.data(n) / "batches").rename(cluster.directory / f"volume-{n}")
        cluster.start(n)


def halts(cluster, attempt):
    """False if no batch happened to be on its way from a DAG header to a pre-block."""
    before = max(cluster.value(n, "preblock_index") for n in ALL)
    load = cluster.submit([1], f"probe-{attempt}", "--interval", "200ms", "--window", 64, level="accepted")

    def goes_on():
        return all(cluster.value(n, "certified_index") > before + 10 for n in ALL)

    until(lambda: is_halted(cluster, ALL) or goes_on(), 120, lambda: f"{[cluster.status(n) for n in ALL]}")
    load.process.kill()
    return not goes_on()


def restore(cluster):
    """All at once, so no member can fetch what another has written since the loss."""
    cluster.terminate(*ALL)
    for n in ALL:
        (cluster.directory / f"volume-{n}").rename(cluster.data(n) / "batches/import")
    cluster.start_all()


def check_log_is_short(cluster, n, started):
    """The peers ask for the lost batches all the time, and the node warns once in each minute."""
    count = cluster.nodes[n].log.read_text().rpartition("node: recovered")[2].count("no peer has a copy")
    check(count <= (time.monotonic() - started) // 60 + 2, f"node {n} has logged one warning {count} times")


def under_load(cluster):
    for attempt in range(5):
        started = time.monotonic()
        lose_under_load(cluster, attempt)
        has_halted = halts(cluster, attempt)
        for n in ALL:
            check_log_is_short(cluster, n, started)
        restore(cluster)
        commit(cluster, f"after-{attempt}")
        for n in ALL:
            cluster.wait_complete(n)
        if has_halted:
            break
    else:
        check(False, "ordering never halted")
    step("members are not ready while ordering waits for a batch that all have lost, and go on after an import")


def missed_batch(cluster):
    """Node 4 has lost no file, but needs a batch that the others have lost. Without node 3, ordering halts."""
    for attempt in range(5):
        cluster.terminate(4)
        index = commit(cluster, f"missed-{attempt}")
        cluster.kill9(1, 2, 3)
        for n in 1, 2, 3:
            (cluster.data(n) / "batches").rename(cluster.directory / f"volume-{n}")
        for n in 1, 2, 4:
            cluster.start(n)

        def has_skipped(index=index):
            """It does if a checkpoint happened to follow the batch."""
            return cluster.status(4).get("preblock_index", 0) >= index

        until(lambda: is_halted(cluster, [4]) or has_skipped(), 60, lambda: f"{cluster.status(4)}")
        has_halted = not has_skipped()
        cluster.terminate(1, 2, 4)
        for n in 1, 2, 3:
            (cluster.data(n) / "batches").mkdir(exist_ok=True)
            (cluster.directory / f"volume-{n}").rename(cluster.data(n) / "batches/import")
        cluster.start_all()
        for n in ALL:
            cluster.wait_complete(n)
        if has_halted:
            break
    else:
        check(False, "node 4 never waited")
    step("a member without a loss of its own is not ready while it waits for a batch that its peers have lost")


def test(args, directory, clusters):
    cluster = LivingCluster(directory, args.build, 4)
    clusters.append(cluster)
    cluster.make_committee()
    cluster.start_all("--init")
    two_preblocks(cluster)
    missed_batch(cluster)
    under_load(cluster)


if __name__ == "__main__":
    main(__doc__, test)

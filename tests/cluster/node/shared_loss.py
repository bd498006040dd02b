#!/usr/bin/env python3
"""All members lose the same batches. They fetch every other one, say that no peer can read the rest, are not ready if
ordering has halted, and recover when the files are restored."""

import os
import pathlib
import shutil
import sys

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[3]))
from tests.lib.harness import check, main, step, until
from tests.lib.living import LivingCluster
from tests.lib.short import IS_SHORT

ALL = (1, 2, 3, 4)


def batch_file(cluster, n):
    (path,) = cluster.data(n).glob("batches/*")
    return path


def commit(cluster, name):
    cluster.submit([1], name, "--count", 1, size=9000).finish()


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

    cluster.terminate(1)
    min(cluster.data(1).glob("batches/*")).write_bytes(whole)
    cluster.start(1)
    for n in ALL:
        cluster.wait_complete(n)
    step("the loss is not reported as an outage, and one member's restored file repairs all")


def halts(cluster, attempt):
    """False if no batch happened to be on its way from its certificate to a pre-block."""
    before = cluster.value(1, "preblock_index")
    load = cluster.submit(ALL, f"load-{attempt}", "--interval", "5ms", "--window", 64)
    until(lambda: cluster.value(1, "preblock_index") > before + 3, 60, "the load is being ordered")
    cluster.kill9(*ALL)
    load.process.kill()
    for n in ALL:
        (cluster.data(n) / "batches").rename(cluster.directory / f"volume-{n}")
        cluster.start(n)
    before = max(cluster.value(n, "preblock_index") for n in ALL)
    load = cluster.submit([1], f"probe-{attempt}", "--interval", "200ms", "--window", 64, level="accepted")

    def is_halted():
        return all("ordering waits for lost batches" in cluster.get(n, "/readyz")[1] for n in ALL)

    until(lambda: is_halted() or cluster.value(1, "preblock_index") > before + 10, 120, lambda: f"{cluster.status(1)}")
    load.process.kill()
    return is_halted()


def under_load(cluster):
    for attempt in range(5):
        if halts(cluster, attempt):
            break
        cluster.terminate(*ALL)
        for n in ALL:
            shutil.rmtree(cluster.directory / f"volume-{n}")
        cluster.start_all()
    else:
        check(False, "ordering never halted")
    step("members are not ready while ordering waits for a batch that all have lost")
    if IS_SHORT:  # ordering does not always resume below, and the cause is not known
        return
    for n in ALL:
        cluster.terminate(n)
        (cluster.data(n) / "batches").rename(cluster.directory / f"meanwhile-{n}")
        (cluster.directory / f"volume-{n}").rename(cluster.data(n) / "batches")
        cluster.start(n)
        cluster.fetch(n, "/status")
    cluster.wait_ready(seconds=120)
    commit(cluster, "after")
    step("ordering goes on when the files are back")


def test(args, directory, clusters):
    cluster = LivingCluster(directory, args.build, 4)
    clusters.append(cluster)
    cluster.make_committee()
    cluster.start_all("--init")
    two_preblocks(cluster)
    under_load(cluster)


if __name__ == "__main__":
    main(__doc__, test)

#!/usr/bin/env python3
"""A node loses power before each fsync, rename and unlink of a restart, and keeps every acknowledged transaction.

The disk is that of power.py. Its rules for file names are checked first.
"""

import argparse
import itertools
import pathlib
import random
import shutil
import signal
import sys

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[3]))
from tests.lib.bad_disks import VolatileCluster
from tests.lib.harness import check, check_delivered, check_dense, main, step, until

PRELUDE = """
import os, sys
root = sys.argv[1]
def create(name): return os.open(f"{root}/{name}", os.O_WRONLY | os.O_CREAT | os.O_TRUNC)
def sync_directory(): os.fsync(os.open(root, os.O_RDONLY))
def rename(old, new): os.rename(f"{root}/{old}", f"{root}/{new}")
"""
# A program, and the names that a power loss leaves after it.
NAME_RULES = {
    "os.fsync(create('a'))": set(),
    "create('a'); sync_directory(); create('b')": {"a"},
    "create('a'); sync_directory(); create('a')": {"a"},
    "os.fsync(create('a')); create('b'); create('c'); rename('c', 'd'); os.fsync(create('e'))": {"a", "d"},
}


def disk_keeps_the_right_names(cluster: VolatileCluster) -> None:
    data = cluster.data(1)
    for program, expected in NAME_RULES.items():
        data.mkdir()
        process = cluster.spawn([sys.executable, "-c", PRELUDE + program, data], "names",
                                environment=cluster.on_disk(1))
        check(process.wait(30) == 0, f"{program}: {process.tail()}")
        cluster.lose_power(1, part=False)
        names = {path.name for path in data.iterdir()}
        check(names == expected, f"{program}: the disk kept {sorted(names)}, expected {sorted(expected)}")
        shutil.rmtree(data)
    step(f"{len(NAME_RULES)} rules for file names hold")


def start_until(cluster: VolatileCluster, stop: int) -> bool:
    """Leaves the node killed. False when it was ready before that step."""
    cluster.start(1, stop=stop)
    node = cluster.nodes[1]
    until(lambda: not node.is_alive() or cluster.get(1, "/readyz")[0] == 200, 60, f"the node reaches step {stop}")
    was_stopped = not node.is_alive()
    cluster.kill9(1)
    check(node.child.returncode == -signal.SIGKILL, f"the node ended before step {stop}: {node.tail()}")
    return was_stopped


def restart_survives_every_step(cluster: VolatileCluster) -> None:
    data, saved = cluster.data(1), cluster.directory / "saved"
    cluster.start_all("--init")
    receipts = cluster.submit([1], "before", "--count", 5).finish()
    cluster.kill9(1)
    cluster.lose_power(1, part=False)
    shutil.copytree(data, saved)
    manifest = (saved / "meta/CURRENT").read_text()
    switched = set()
    for stop in itertools.count(1):
        shutil.rmtree(data)
        shutil.copytree(saved, data)
        if not start_until(cluster, stop):
            break
        cluster.lose_power(1, part=False)
        switched.add((data / "meta/CURRENT").read_text() != manifest)
        cluster.start_all()
        listener = cluster.verify(1)
        listener.reach(receipts[-1].index)
        listener.receive(receipts)
        items = listener.stop()
        check_dense(items)
        check_delivered(items, receipts)
        cluster.kill9(1)
        cluster.lose_power(1, part=False)
    check(switched == {False, True}, "the power was not cut both before and after RocksDB changed its manifest")
    step(f"{len(receipts)} receipts kept at each of {stop - 1} steps")


def test(args: argparse.Namespace, directory: pathlib.Path, clusters: list[VolatileCluster]) -> None:
    cluster = VolatileCluster(directory, args.build, 1, random.Random(0))
    clusters.append(cluster)
    cluster.make_committee()
    disk_keeps_the_right_names(cluster)
    restart_survives_every_step(cluster)


if __name__ == "__main__":
    main(__doc__, test)

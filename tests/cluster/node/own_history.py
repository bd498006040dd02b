#!/usr/bin/env python3
"""A member keeps what its retention says, and its store stays bounded.

    empty_rounds   rounds without a pre-block leave no certificates
    full_disk      without a limit, a member prunes or refuses before a real file system is full (as root only)
"""

import argparse
import itertools
import json
import pathlib
import shutil
import sys

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[3]))
from tests.lib import namespaces
from tests.lib.committee_record import committee_record
from tests.lib.harness import Cluster, check, check_dense, check_same, main, step, until
from tests.lib.rollup_double import serve_as_rollup

PEERS, KEEPER = (1, 2, 3), 4
FAST = "--header-delay-min", "2ms"


def rollup_url(cluster, number):
    """A rollup node that gives `number()` as its /index and its /log."""
    return f"http://127.0.0.1:{serve_as_rollup(committee_record(cluster.committee), number)}"


def read_from_start(cluster, n, first, last):
    listener = cluster.verify(n, flags=("--certified", "--complete", "--count", last + 1 - first), from_id=first - 1)
    listener.reach(last)
    check_dense(listener.stop(), first)
    return listener.digests


def empty_rounds(args, directory, clusters):
    cluster = Cluster(directory, args.build, 4, flags=(*FAST, "--retain", 5))
    clusters.append(cluster)
    cluster.make_committee()

    def stored(n, first):
        return len(json.loads(cluster.fetch(n, f"/dag?from={first}"))["vertices"])

    for n in PEERS:
        cluster.start(n, "--init", "--retain-for", "none")
    cluster.wait_ready(PEERS)
    cluster.submit([1], "first", "--count", 3, "--window", 1).finish()
    cluster.terminate(3)
    cluster.start(3, "--idle-delay", "1us", "--bridge-node-url", rollup_url(cluster, itertools.count(1).__next__))
    until(lambda: cluster.value(1, "round") > 500, 240, "one member keeps the rounds going")
    until(lambda: stored(1, 100) == 0, 60, "rounds 100 to 131 are deleted")
    cluster.terminate(3)
    cluster.flags += ["--retain-for", "none"]
    cluster.start(3)
    cluster.start(KEEPER, "--init")
    until(lambda: cluster.is_ready(KEEPER) and cluster.status(KEEPER).get("oldest_index") == 1, 120,
          cluster.nodes[KEEPER].tail)
    check_same(read_from_start(cluster, 1, 1, 3), read_from_start(cluster, KEEPER, 1, 3), "the late member's history")
    step("empty rounds are deleted, and a late member gets the pre-blocks before them")


def full_disk(args, directory, clusters):
    try:
        namespaces.unshare(namespaces.CLONE_NEWNS)
        namespaces.run(["mount", "--make-rprivate", "/"])
    except namespaces.NotPermitted as refusal:
        print(f"SKIPPED: no file system can be mounted here: {refusal}")
        sys.exit(77)
    cluster = Cluster(directory, args.build, 1, flags=FAST)
    clusters.append(cluster)
    cluster.make_committee()
    data = cluster.data(1)
    data.mkdir()
    namespaces.mount_small(data, "96m")
    cluster.start_all("--init")
    load = cluster.submit([1], "load", "--window", 1, size=60_000)
    until(lambda: cluster.status(1)["quota"] == "full", 240, cluster.nodes[1].tail)
    load.process.kill()
    check(shutil.disk_usage(data).free > 4 << 20, f"the disk is full: {shutil.disk_usage(data)}")
    check(cluster.value(1, "oldest_index") == 1, f"{cluster.status(1)}")
    step("a member that names no rollup node deletes nothing, and refuses submissions")

    cluster.terminate(1)
    with (data / "other").open("wb") as other:
        other.write(bytes(shutil.disk_usage(data).free - (1 << 20)))
    applied = [0]
    named = "--rollup-node-url", rollup_url(cluster, lambda: applied[0]), "--backlog-levels", 0
    for flags, advice in ((), "--retain-for none"), (named, "let the rollups catch up"):
        cluster.start(1, *flags)
        check(cluster.nodes[1].wait(120) == 1 and advice in cluster.nodes[1].tail(), cluster.nodes[1].tail())
    step("once another program has taken the rest, it says what keeps the pre-blocks")

    applied[0] = 1 << 40
    cluster.start(1, *named)
    cluster.wait_ready()
    check(cluster.value(1, "oldest_index") > 1, f"{cluster.status(1)}")
    (data / "other").unlink()
    until(lambda: cluster.status(1)["quota"] == "open", 60, cluster.nodes[1].tail)
    for _ in range(20):  # pruning takes a turn, which a fast machine could outrun
        cluster.submit([1], cluster.new_file("load", "").name, "--count", 100, "--window", 1, size=60_000).finish(240)
        until(lambda: shutil.disk_usage(data).free > 28 << 20, 60, lambda: f"{shutil.disk_usage(data)}")
    step(f"when the rollup has caught up it orders more than the disk holds; {shutil.disk_usage(data)}")
    cluster.terminate(1)
    namespaces.unmount(data)


CASES = {case.__name__: case for case in (empty_rounds, full_disk)}


def options(parser: argparse.ArgumentParser) -> None:
    parser.add_argument("case", choices=CASES)


if __name__ == "__main__":
    main(__doc__, lambda args, *rest: CASES[args.case](args, *rest), options)

#!/usr/bin/env python3
"""A member keeps what its retention says, and its store stays bounded.

    empty_rounds   rounds without a pre-block leave no certificates
    full_disk      a member whose disk is full frees space at its next start with a limit (as root only)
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
        cluster.start(n, "--init")
    cluster.wait_ready(PEERS)
    cluster.submit([1], "first", "--count", 3, "--window", 1).finish()
    cluster.terminate(3)
    cluster.start(3, "--idle-delay", "1us", "--bridge-node-url", rollup_url(cluster, itertools.count(1).__next__))
    until(lambda: cluster.value(1, "round") > 500, 240, "one member keeps the rounds going")
    until(lambda: stored(1, 100) == 0, 60, "rounds 100 to 131 are deleted")
    cluster.terminate(3)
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
    for _ in range(3):  # as a supervisor would
        load = cluster.submit([1], cluster.new_file("load", "").name, "--window", 1, size=60_000)
        check(cluster.nodes[1].wait(240) == 1, cluster.nodes[1].tail())
        load.process.kill()
        cluster.start(1)
    cluster.kill9(1)
    check(shutil.disk_usage(data).free < 16 << 20, f"the disk is not full: {shutil.disk_usage(data)}")
    step("the disk is full, and restarts with the same flags do not help")

    held = "--retain", 1, "--retain-for", rollup_url(cluster, lambda: 0)
    for flags, advice in (("--retain-bytes", "1GB"), "start with a lower --retain"), (held, "let the rollups catch up"):
        cluster.start(1, *flags)
        check(cluster.nodes[1].wait(120) == 1 and advice in cluster.nodes[1].tail(), cluster.nodes[1].tail())
    step("with a limit that frees nothing, it says what keeps the pre-blocks")

    cluster.start(1, "--retain-bytes", "8MiB")
    cluster.wait_ready()
    check(shutil.disk_usage(data).free > 24 << 20, f"too little is freed: {shutil.disk_usage(data)}")
    step(f"{shutil.disk_usage(data).free >> 20} MiB are free when the member is ready")
    cluster.submit([1], "more", "--count", 2000, "--window", 1, size=60_000).finish(240)
    step(f"it orders more than the disk holds; {shutil.disk_usage(data).free >> 20} MiB are free")
    cluster.terminate(1)
    namespaces.unmount(data)


CASES = {case.__name__: case for case in (empty_rounds, full_disk)}


def options(parser: argparse.ArgumentParser) -> None:
    parser.add_argument("case", choices=CASES)


if __name__ == "__main__":
    main(__doc__, lambda args, *rest: CASES[args.case](args, *rest), options)

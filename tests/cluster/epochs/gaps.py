#!/usr/bin/env python3
"""No member has a certificate for 100 pre-blocks. Followers and the kernel cross the gap while only two members run."""

import hashlib
import pathlib
import sys
import types

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[3]))
from tests.cluster.epochs.followers import Probe, dsn
from tests.lib import release
from tests.lib.harness import EXPORT, TRANSACTIONS, check, check_dense, main, step, until
from tests.lib.living import LivingCluster
from tests.lib.observer import Observer, reach
from tests.lib.rollup import Rollup

ALL = (1, 2, 3, 4)
AFTER, BEFORE = 10, 110


def make_gap(cluster):
    """Returns a receipt from the start of the gap. The members are stopped."""
    cluster.start_all("--init")
    receipts = cluster.submit([1], "load", "--count", BEFORE + 10, "--window", 1).finish(180)
    for n in ALL:
        until(lambda n=n: cluster.value(n, "certified_index") > BEFORE, 60, f"node {n} is past the gap")
    cluster.terminate(*ALL)
    drop = cluster.build / "tests/cluster/drop_certificates"
    for n in ALL:
        cluster.run(drop, cluster.committee, cluster.data(n), AFTER, BEFORE)
    return next(receipt for receipt in receipts if receipt.index > AFTER)


def longest_run(listener, last):
    listener.reach(last, 60)
    items = listener.stop()
    check_dense(items)
    certified = [0] + [item.id for item in items if item.certified]
    return max(after - before for before, after in zip(certified, certified[1:], strict=False))


def start_rollup(cluster, name, wasm, port):
    """This kernel, with today's rollup node and sequencer."""
    kernel = cluster.directory / f"{name}.wasm"
    rollup = Rollup(types.SimpleNamespace(rollup_port=port, sequencer_port=port + 1))
    cluster.run(cluster.tool("dsn"), "kernel", "pack", "--kernel", wasm,
                "--committee", cluster.committee, "--output", kernel)
    cluster.spawn(cluster.rollup_command(kernel, cluster.directory / name, port,
                                         "--block-time", "300ms"), f"{name}-rollup")
    until(rollup.level, 60, f"the {name} rollup runs")
    sequencer = cluster.spawn(
        [cluster.build / release.SEQUENCER, "--committee", cluster.committee, "--rpc-port", port + 1,
         "--rollup-node-url", f"http://127.0.0.1:{port}", "--transactions-url", cluster.url(1, TRANSACTIONS),
         "--export-url", ",".join(cluster.url(n, EXPORT) for n in ALL)], f"{name}-sequencer")
    return rollup, sequencer


def wait_applied(rollup, sequencer, last):
    until(lambda: rollup.applied() >= last, 120, lambda: f"{rollup.applied()} of {last} applied: {sequencer.tail()}")


def followers_cross(cluster, receipt, last):
    probe = Probe(cluster, "follow", 0, cluster.url(2, EXPORT))
    observer = Observer(cluster, "observer", cluster.base)
    probe.reach(last)
    check(probe.indexes()[:last] == list(range(1, last + 1)), "libdsn gets each pre-block once")
    reach(observer, last)
    check(longest_run(observer.follow("--certified"), last) >= BEFORE - AFTER, "the relay serves the gap")

    snapshot = cluster.directory / "snapshot"
    dsn(cluster, "snapshot", "export", "--export-url", cluster.url(3, EXPORT), "--to-id", AFTER + 5, "--output",
        snapshot)
    dsn(cluster, "verify", snapshot)
    dsn(cluster, "snapshot", "import", "--data-dir", cluster.directory / "imported", snapshot)
    imported = Observer(cluster, "imported", cluster.base + 2)
    for source in (observer, imported):
        proof = source.get(f"/v1/transactions/{hashlib.blake2b(receipt.transaction, digest_size=32).hexdigest()}/proof")
        check(len(proof["headers"]) > BEFORE - receipt.index, f"a proof of {len(proof['headers'])} headers")
        dsn(cluster, "verify-proof", cluster.save(proof))
        source.process.kill()
    probe.process.kill()
    step("libdsn, observer, relay, listener, snapshot and proofs cross the gap")


def test(args, directory, clusters):
    cluster = LivingCluster(directory, args.build, len(ALL))
    clusters.append(cluster)
    cluster.make_committee()
    receipt, last = make_gap(cluster), BEFORE + 1
    cluster.start(2)
    cluster.start(3)
    rollup = start_rollup(cluster, "new", cluster.build / release.KERNEL, cluster.base + 4)
    for n in 2, 3:
        until(lambda n=n: cluster.status(n), 60, cluster.nodes[n].tail)
    followers_cross(cluster, receipt, last)
    wait_applied(*rollup, last)
    step("the kernel crosses the gap")


if __name__ == "__main__":
    main(__doc__, test)

#!/usr/bin/env python3
"""No member has a certificate for 100 pre-blocks. Followers and the kernel cross the gap while only two members run.
With a third one, the members close it.

With --live, the members run the last release, which keeps the gap, and that release's
kernel stops at it. After a handover three members are upgraded, one of them with a signer. They close the gap in the
ended epoch. The old kernel then applies everything, although its sequencer asks the member that was not upgraded first.
"""

import hashlib
import pathlib
import sys
import tempfile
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
SPAN = 20


class MixedCluster(LivingCluster):
    def __init__(self, directory, build):
        super().__init__(directory, build, len(ALL))
        self.old = release.build(build, release.NODE)
        self.upgraded = set()

    def node_arguments(self, n, *flags):
        program, *rest = super().node_arguments(n, *flags)
        return [program if n in self.upgraded else self.old / release.NODE, *rest]

    def upgrade(self, n, *flags):
        self.terminate(n)
        self.upgraded.add(n)
        self.start(n, *flags)
        self.wait_ready()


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


def start_signer(cluster, socket):
    cluster.spawn([cluster.build / release.SIGNER, "--key", cluster.home(3) / "key",
                   "--data-dir", cluster.directory / "guard", "--socket", socket], "signer")


def wait_closed(cluster, n, last):
    until(lambda: longest_run(cluster.verify(n, flags=("--certified",)), last) <= SPAN, 120, f"node {n} has no gap")


def members_close_the_gap(cluster, socket):
    until(lambda: cluster.metric(1, "dsn_backfill_given_up_total") > 0, 60, "node 1 stops asking for certificates")
    cluster.rekey(2)
    start_signer(cluster, socket)
    cluster.upgrade(2)
    cluster.upgrade(3, "--key", "", "--signer", socket)
    until(lambda: cluster.metric(2, "dsn_recertify_failed_total") > 0, 60, "two members are no quorum")
    check(cluster.metric(2, "dsn_recertify_made_total") == 0, "a certificate of two members")
    cluster.upgrade(4)
    last = cluster.last_index()
    for n in sorted(cluster.upgraded):
        until(lambda n=n: cluster.metric(n, "dsn_recertify_made_total") > 0, 120, f"node {n} makes certificates")
        wait_closed(cluster, n, last)
    check(longest_run(cluster.verify(1, flags=("--certified",)), last) > SPAN, "the old member goes on, with its gap")
    step("three upgraded members have closed the gap")
    return last


def test_live(args, directory, clusters):
    cluster = MixedCluster(directory, args.build)
    clusters.append(cluster)
    cluster.make_committee()
    receipt = make_gap(cluster)
    cluster.start_all()
    last = cluster.last_index()
    new = start_rollup(cluster, "new", cluster.build / release.KERNEL, cluster.base + 4)
    old, old_sequencer = start_rollup(cluster, "old", release.kernel(args.build), cluster.base + 6)
    followers_cross(cluster, receipt, last)
    wait_applied(*new, last)
    until(lambda: "fits a segment" in old_sequencer.log.read_text(), 60, "the sequencer reports the gap")
    check(old.applied() <= AFTER, f"the old kernel has applied {old.applied()}")
    step("today's kernel crosses the gap, and the old kernel stops at it")

    with tempfile.TemporaryDirectory() as sockets:  # a socket's path must be short
        last = members_close_the_gap(cluster, pathlib.Path(sockets) / "signer")
        wait_applied(old, old_sequencer, last)
        wait_applied(*new, last)
    step(f"both kernels have applied all {last} pre-blocks")


def test(args, directory, clusters):
    if args.live:
        test_live(args, directory, clusters)
        return
    cluster = LivingCluster(directory, args.build, len(ALL))
    clusters.append(cluster)
    cluster.make_committee()
    receipt, last = make_gap(cluster), BEFORE + 1
    with tempfile.TemporaryDirectory() as sockets:
        start_signer(cluster, f"{sockets}/signer")
        cluster.start(2)
        cluster.start(3, "--key", "", "--signer", f"{sockets}/signer")
        rollup = start_rollup(cluster, "new", cluster.build / release.KERNEL, cluster.base + 4)
        for n in 2, 3:
            until(lambda n=n: cluster.metric(n, "dsn_recertify_failed_total") > 0, 60, "two members are no quorum")
        followers_cross(cluster, receipt, last)
        wait_applied(*rollup, last)
        check(cluster.metric(2, "dsn_recertify_made_total") == 0, "a certificate of two members")
        cluster.start(4)
        for n in 2, 3, 4:
            wait_closed(cluster, n, last)
    step("three members have closed the gap")


if __name__ == "__main__":
    main(__doc__, test, lambda parser: parser.add_argument("--live", action="store_true"))

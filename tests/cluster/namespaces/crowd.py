#!/usr/bin/env python3
"""32 namespaces on disks of 300 MB. The rollup of namespace 1 has stalled, and its clients go on. Member 4 ignores
every quota, in that namespace and in one whose rollup works. The others must keep ordering, and lose no receipt.

Each honest member gets a tmpfs, and the committee file has no quota. Where the test may not mount one, members cannot
know the size, so it sets quotas instead. It measures the data directories in either case."""

import contextlib
import pathlib
import sys
import time

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[3]))
from tests.lib import namespaces
from tests.lib.harness import check, main, step, until
from tests.cluster.namespaces.quotas import LARGE, check_kept
from tests.cluster.namespaces.tenants import FAULTY, HONEST, MIB, OVERDRAFT, RollupNode, Tenants

COUNT, STALLED, WORKING = 32, 1, 2
DISK_BYTES = 300_000_000
HELD = 4 * MIB
RETAINED = 16 * MIB
QUOTAS = f"{STALLED}:held={HELD},all:daily=20GB,all:burst=1MiB"


def mount_disks(cluster, stack):
    """False if that is not permitted."""
    try:
        namespaces.unshare(namespaces.CLONE_NEWNS)
        namespaces.run(["mount", "--make-rprivate", "/"])
    except namespaces.NotPermitted as refusal:
        step(f"the data directories are only measured: {refusal}")
        return False
    for n in HONEST:
        cluster.data(n).mkdir()
        namespaces.mount_small(cluster.data(n), str(DISK_BYTES))
        stack.callback(namespaces.unmount, cluster.data(n))
    stack.callback(cluster.close)
    return True


def disk_bytes(directory):
    total = 0
    for path in directory.rglob("*"):
        with contextlib.suppress(FileNotFoundError):
            total += path.stat().st_blocks * 512
    return total


def watch(cluster, rollup, loads, seconds):
    """In each pass every namespace must order more. Returns the largest data directory."""
    end, told, sizes = time.monotonic() + seconds, 0, [0]

    def has_ordered(counts):
        check(set(HONEST) <= set(cluster.running()), f"{[cluster.nodes[n].tail() for n in HONEST]}")
        rollup.applied = cluster.chain(1, WORKING)["certified_index"]
        sizes.append(max(disk_bytes(cluster.data(n)) for n in HONEST))
        check(sizes[-1] < DISK_BYTES, f"a data directory has {sizes[-1]} bytes")
        time.sleep(0.5)
        return all(len(loads[ns].acknowledged) > count + 2 for ns, count in counts.items())

    while time.monotonic() < end or cluster.chain(1, STALLED)["quota"] != "full":
        counts = {ns: len(load.acknowledged) for ns, load in loads.items()}
        until(lambda counts=counts: has_ordered(counts), 60,
              lambda: f"every namespace orders: {[cluster.nodes[n].tail() for n in HONEST]}")
        check(cluster.chain(1, STALLED)["held_bytes"] < RETAINED + 2 * OVERDRAFT, f"{cluster.chain(1, STALLED)}")
        if time.monotonic() > told + 20:
            told = time.monotonic()
            step(f"{sum(counts.values())} transactions are ordered, on {sizes[-1] // 10**6} MB; the log has "
                 f"{cluster.value(1, 'batch_log_bytes') // 10**6} MB in round {cluster.value(1, 'round')}")
    return max(sizes)


def play(args, cluster, quotas):
    stalled, working = RollupNode(cluster, STALLED), RollupNode(cluster, WORKING)
    stalled.is_up = False
    cluster.flags += ["--retain-bytes", RETAINED, "--retain-for", "none", "--backlog-levels", 0,
                      "--namespace-rollups", f"{stalled.entry},{working.entry}"]
    cluster.make_faulty()
    cluster.start_all("--init")
    cluster.change("--namespaces", COUNT, *(("--quotas", quotas) if quotas else ()))
    # Small disks limit the bytes of a round. A small window keeps the queues short when rounds are slow.
    loads = {ns: cluster.load(HONEST, ns, "--interval", "500ms", "--window", 3, size=1000)
             for ns in range(COUNT) if ns != STALLED}
    tenant = cluster.load(HONEST, STALLED, "--interval", "100ms", size=LARGE)
    for ns in STALLED, WORKING:
        cluster.load([FAULTY], ns, "--interval", "50ms", level="accepted", size=LARGE)

    largest = watch(cluster, working, loads, args.seconds)
    check(cluster.nodes[FAULTY].is_alive(), f"the faulty member has ended: {cluster.nodes[FAULTY].tail()}")
    until(lambda: cluster.metric(1, "dsn_quota_waits_total") > 0, 120, "the faulty member exceeds a quota")
    if not quotas:
        until(lambda: cluster.metric(1, "dsn_round_limit_bytes") == 32 * 1024, 60, "member 1 shows its round limit")
    receipts = tenant.stop()
    refused = {ns: load.failed[:3] for ns, load in loads.items() if load.stop() and load.failed}
    if not quotas:  # without `daily`, the faulty member can close the namespace that it floods, for a moment
        refused[WORKING] = [line for line in loads[WORKING].failed if "RESOURCE_EXHAUSTED" not in line][:3]
    check(not any(refused.values()), f"transactions of other namespaces failed: {refused}")
    for n in HONEST:
        until(lambda n=n: cluster.metric(n, "dsn_bytes_in_flight") == 0, 60, f"member {n} has ordered all")
        check_kept(cluster, n, STALLED, receipts)
    step(f"{sum(len(load.acknowledged) for load in loads.values())} transactions in {len(loads)} namespaces, on "
         f"at most {largest // 10**6} MB; namespace 1 has its {len(receipts)} receipts in "
         f"{cluster.chain(1, STALLED)['held_bytes'] >> 20} MiB; member 1 left out "
         f"{cluster.metric(1, 'dsn_quota_batches_total'):.0f} batches")


def test(args, directory, clusters):
    clusters.append(cluster := Tenants(directory, args.build))
    with contextlib.ExitStack() as stack:
        play(args, cluster, None if mount_disks(cluster, stack) else QUOTAS)


def options(parser):
    parser.add_argument("--seconds", type=float, default=600, help="how long the others must keep ordering")


if __name__ == "__main__":
    main(__doc__, test, options)

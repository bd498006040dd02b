#!/usr/bin/env python3
"""Quotas on four real members, one case at a time."""

import pathlib
import subprocess
import sys

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[3]))
from tests.lib.harness import TRANSACTIONS, check, check_delivered, check_dense, main, step, until
from tests.cluster.namespaces.tenants import FAULTY, HONEST, KIB, MIB, OVERDRAFT, REVEAL, RollupNode, Tenants

LARGE = 60_000


def fill(cluster, n, ns):
    """Until member n refuses. Returns the receipts."""
    load = cluster.load([n], ns, "--window", 2, "--count", 400, size=LARGE)
    until(lambda: load.failed or not load.process.is_alive(), 120, "the load ends")
    check(load.failed, f"member {n} takes all {len(load.acknowledged)} transactions: {cluster.status(n)}")
    return load.stop()


def check_kept(cluster, n, ns, receipts):
    listener = cluster.verify(n, flags=("--namespace", ns, "--complete"))
    listener.reach(max(receipt.index for receipt in receipts))
    items = listener.stop()
    check_dense(items)
    check_delivered(items, receipts)


def unknown(cluster, _):
    """The committee file has no quota, and the rollup node never answers."""
    rollup = RollupNode(cluster, 1)
    rollup.is_up = False
    cluster.flags += ["--retain-bytes", "4MiB", "--retain-for", "none", "--backlog-levels", 0,
                      "--namespace-rollups", rollup.entry]
    cluster.make_faulty()
    cluster.start_all("--init")
    cluster.change("--namespaces", 2)
    receipts = fill(cluster, 1, 1)
    check("holds as many bytes" in (said := cluster.refusal(1, 1)), said)
    for _ in range(4):
        cluster.change()
    until(lambda: not any(f"{cluster.data(1)}/epoch-1/" in str(link.resolve()) for link in
                          pathlib.Path(f"/proc/{cluster.nodes[1].child.pid}/fd").iterdir()), 60, "the store is closed")
    cluster.restart(1)
    check(4 * MIB <= (held := cluster.chain(1, 1)["held_bytes"]) < 5 * MIB, f"{held} bytes are held")
    check("holds as many bytes" in (said := cluster.refusal(1, 1)), said)
    step("a member refuses at --retain-bytes, also after a restart with the pre-blocks in a closed store")

    cluster.load([FAULTY], 1, "--count", 3 * OVERDRAFT // 2 // LARGE, "--interval", "5ms", level="accepted",
                 size=LARGE).finish(120)
    until(lambda: cluster.metric(1, "dsn_quota_waits_total") > 0, 120, lambda: f"{cluster.chain(1, 1)}")
    cluster.order(2, 0, 5)
    check((now := cluster.chain(1, 1)["held_bytes"]) <= held + OVERDRAFT + MIB, f"{now} bytes are held")
    check_kept(cluster, 1, 1, receipts)
    step(f"the faulty member is stopped at {now >> 20} MiB, and namespace 0 goes on")

    rollup.is_up = True
    until(lambda: cluster.chain(1, 1)["backlog_bytes"] > now * 0.9, 60, lambda: f"the backlog: {cluster.chain(1, 1)}")
    rollup.applied = 1 << 32
    until(lambda: cluster.load([1], 1, "--count", 1).finish(), 60, lambda: f"it opens: {cluster.chain(1, 1)}")
    step("the backlog includes the closed store, and the namespace opens when its rollup has caught up")


def uncemented(cluster, _):
    rollup = RollupNode(cluster, 1, REVEAL)
    rollup.applied = 1 << 32
    cluster.start_all("--init", "--retain", 5, "--retain-for", "none", "--namespace-rollups", rollup.entry)
    cluster.change("--namespaces", 2, "--quotas", "1:held=1MiB")
    receipts = fill(cluster, 1, 1)
    until(lambda: all(cluster.chain(n, 1)["quota"] == "full" for n in HONEST), 30, "all are full")
    chain = cluster.chain(2, 1)
    check(chain["retained_bytes"] < MIB + 4 * LARGE and chain["backlog_bytes"] == 0, f"{chain}")
    check_kept(cluster, 2, 1, receipts)
    cluster.change("--quotas", "1:held=2MiB")
    until(lambda: cluster.chain(1, 1)["quota"] == "open", 30, "the namespace opens")
    cluster.order(1, 1)
    step("a rollup that applies but never cements stops at its quota, until a handover raises it")


def share(cluster, _):
    cluster.make_faulty()
    cluster.start_all("--init")
    for flag, text in (("0:held", "NAMESPACE:NAME=SIZE"), ("1:held=1GiB", "a namespace from 0 to 0"),
                       ("0:hold=1GiB", "held, daily or burst"), ("0:daily=9", "from 64KiB"), ("0:burst=1MiB", "daily")):
        said = cluster.operate("next", "--output", cluster.new_file("motion", ""), "--quotas", flag, code=2)
        check(text in said, said)
    cluster.change("--namespaces", 2, "--quotas", "1:daily=250kB")
    cluster.load([FAULTY], 1, "--count", 25, "--window", 1, "--interval", "100ms", level="accepted",
                 size=LARGE).finish()
    until(lambda: cluster.metric(1, "dsn_quota_waits_total") > 0, 60, "its header waits")
    cluster.order(2, 1)
    check((taken := cluster.chain(1, 1)["retained_bytes"]) < 700 * KIB, f"{taken} bytes are ordered")
    step(f"of 1.5 MB, the faulty member has {taken} bytes ordered")

    check(len(receipts := fill(cluster, 1, 1)) == 320 * KIB // LARGE, f"an honest member takes {len(receipts)}")
    cluster.restart(1)
    load = cluster.load([1], 1, "--count", 1, size=LARGE)
    check(not load.finish(), "a restart gives a member a new burst")
    cluster.order(1, 1)
    cluster.order(3, 1, size=LARGE)
    step("each honest member has a share of its own, and remembers what it has used")


def visible(cluster, _):
    def propose(*flags, code=0):
        return cluster.operate("next", "--output", cluster.new_file("motion", ""), *flags, code=code)

    def says(command, *texts):
        def output():
            done = subprocess.run([cluster.tool("dsn"), command, "--committee", cluster.committee, *flags],
                                  capture_output=True, text=True, check=False)
            return done.stdout + done.stderr
        own = ["--key", cluster.home(1) / "key", "--network-key", cluster.home(1) / "network-key", "--data-dir",
               cluster.data(1)]
        flags = own if command == "doctor" else []
        until(lambda: all(text in output() for text in texts), 60, output)

    cluster.start_all("--init")
    for size, cause in ("20G", "one letter is ambiguous"), ("25Mb", "b can mean bits"):
        check(cause in (said := propose("--quotas", f"0:held={size}", code=2)), said)
    cluster.change("--quotas", "0:daily=1MB")
    check(cluster.metric(1, "dsn_quota_daily_exceeded") == 0, "nothing was refused yet")
    fill(cluster, 1, 0)
    for command in "status", "doctor":
        says(command, "namespace 0 refuses submissions over its daily quota")
    step("a network with one namespace shows its refusals")

    cluster.change("--namespaces", 2, "--quotas", "1:held=64KiB")
    said = propose("--namespaces", 4, "--quotas", "3:held=1GiB")
    for text in "namespace 2 has no quota", "--quotas 2:held=65536 ", "--quotas 3:daily=1000000 ":
        check(text in said, said)
    check("3:held" not in said and "namespace 3 has no quota" not in said, said)
    step("dsn committee next names the quotas that a new namespace lacks")

    for ns, cause in (0, "its quota daily"), (1, "its held bytes"):
        fill(cluster, 1, ns)
        line = f"quota: namespace {ns} refuses submissions because of {cause}"
        until(lambda line=line: line in cluster.nodes[1].log.read_text(), 60, cluster.nodes[1].tail)
    for command in "status", "doctor":
        says(command, "namespace 0 refuses submissions over its daily quota", "namespace 1 refuses all submissions")
    check(cluster.metric(1, "dsn_quota_daily_exceeded") == 1 and cluster.metric(2, "dsn_quota_daily_exceeded") == 0,
          f"{cluster.chain(1, 0)} {cluster.chain(2, 0)}")
    step("the log, dsn status, dsn doctor and the metrics show the refusals")


def early(cluster, _):
    """Namespace 1 has no quota, 2 has one, and 0 shows how far the members could prune."""
    cluster.flags += ["--retain", 5, "--retain-for", "none", "--retain-early", "256KiB"]
    cluster.start_all("--init")
    cluster.change("--namespaces", 3, "--quotas", "2:held=512KiB")
    receipts = {1: cluster.order(1, 1, 20), 2: fill(cluster, 1, 2)}
    later = cluster.order(1, 0)[0].index
    cluster.restart(2)
    cluster.load([1], 0, "--interval", "10ms")
    until(lambda: cluster.chain(2, 0)["oldest_index"] > later + 1, 120, "later pre-blocks of namespace 0 are pruned")
    for ns, promised in receipts.items():
        check((chain := cluster.chain(2, ns))["oldest_index"] == 1, f"{chain}")
        check_kept(cluster, 2, ns, promised)
    step("namespaces that wait for their rollups are kept from pre-block 1, also across a restart")

    cluster.order(1, 1, 6, size=LARGE)
    until(lambda: cluster.chain(2, 1)["oldest_index"] > 1, 60, "namespace 1 is pruned")
    check("may be pruned now" in cluster.nodes[2].log.read_text(), cluster.nodes[2].tail())
    check((chain := cluster.chain(2, 2))["oldest_index"] == 1, f"{chain}")
    step("without a quota, one that outgrows --retain-early is pruned as the flags say")


def tokens(cluster, _):
    files = {name: cluster.directory / name for name in ("tokens", "tenant", "root")}
    for name, text in (("tenant", "tenant-token-0123456789"), ("root", "root-token-0123456789"),
                       ("tokens", "tenant tenant-token-0123456789 read submit namespaces=1\n"
                                  "root root-token-0123456789 admin")):
        files[name].touch(0o600)
        files[name].write_text(text + "\n")
    cluster.token = "root-token-0123456789"
    cluster.start_all("--init", "--accepted-tokens", files["tokens"])
    cluster.change("--namespaces", 3)
    for ns in 0, 2:
        check("bound to other namespaces" in (said := cluster.refusal(1, ns, "--token-file", files["tenant"])), said)
    for ns, name in (1, "tenant"), (2, "root"):
        cluster.run(cluster.tool("dsn"), "submit", "--transactions-url", cluster.url(1, TRANSACTIONS), "--namespace",
                    ns, "--text", "allowed", "--token-file", files[name])
    listener = cluster.listen(1, flags=("--namespace", 2, "--token-file", files["tenant"]))
    until(lambda: "bound to other namespaces" in listener.process.tail(), 30, listener.process.tail)
    step("a bound token submits and reads only in its namespace")


CASES = {case.__name__: case for case in (unknown, uncemented, share, visible, early, tokens)}


def test(args, directory, clusters):
    clusters.append(cluster := Tenants(directory, args.build))
    CASES[args.case](cluster, args)


if __name__ == "__main__":
    main(__doc__, test, lambda parser: parser.add_argument("case", choices=CASES))

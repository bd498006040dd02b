#!/usr/bin/env python3
"""Members that lose their data one at a time lose no history, across handovers and checkpoints. A member that lacks
pre-blocks says so, and ended epochs hold no descriptors."""

import pathlib
import shutil
import signal
import sys

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[3]))
from tests.cluster.epochs.many_epochs import open_stores
from tests.lib.committee_record import committee_record
from tests.lib.harness import EXPORT, check, check_delivered, check_dense, main, step, until
from tests.lib.living import LivingCluster
from tests.lib.rollup_double import serve_as_rollup

ALL = (1, 2, 3, 4)


def log_of(cluster, n):
    return cluster.nodes[n].log.read_text(errors="replace")


def commit(cluster, name, count, size=64, window=1):
    return cluster.submit([2], name, "--count", count, "--window", window, size=size).finish(120)


def read(cluster, n, first, last, *flags):
    listener = cluster.verify(n, flags=("--complete", *flags), from_id=first - 1)
    listener.reach(last, 60)
    items = listener.stop()
    check_dense(items, first)
    return items


def rejoin(cluster, n):
    cluster.kill9(n)
    shutil.rmtree(cluster.data(n))
    cluster.start(n, "--rejoin", "--committee", cluster.directory / "operator.json")
    until(lambda: cluster.status(n).get("oldest_index") == 1 and cluster.is_ready(n), 60,
          lambda: f"node {n} serves from pre-block 1: {cluster.status(n)}")


def a_reader_waits_for_the_fetch(cluster, last):
    """Node 1 rejoins while its peers are stopped. Without --complete, a listener would skip what is called pruned."""
    cluster.kill9(1)
    shutil.rmtree(cluster.data(1))
    for n in ALL[1:]:
        cluster.nodes[n].signal(signal.SIGSTOP)
    cluster.start(1, "--rejoin", "--committee", cluster.directory / "operator.json")
    cluster.fetch(1, "/status")
    listener = cluster.listen(1)
    until(lambda: "being fetched" in listener.process.tail(), 10, listener.process.tail)
    listener.process.kill()
    for n in ALL[1:]:
        cluster.nodes[n].signal(signal.SIGCONT)
    cluster.wait_complete(1)
    read(cluster, 1, 1, last)


def all_rejoin_after_a_handover(cluster):
    promises = commit(cluster, "small", 10) + commit(cluster, "large", 90, size=60_000, window=10)  # more than one run
    cluster.rekey(1)
    promises += commit(cluster, "later", 3)
    a_reader_waits_for_the_fetch(cluster, promises[-1].index)
    for n in ALL[1:]:
        rejoin(cluster, n)
        cluster.wait_complete(n)
    check_delivered(read(cluster, 1, 1, promises[-1].index), promises)
    check_delivered(read(cluster, 4, 1, promises[-1].index, "--certified"), promises)
    check(len(list((cluster.data(4) / "history").glob("*.run"))) > 1, "one run held everything")
    step("all members have rejoined, and serve the first epoch")


def a_new_machine_gets_everything(cluster):
    cluster.join(5, 4)
    cluster.start_waiting(5)
    cluster.move(4, 5)
    cluster.wait_complete(5)
    cluster.kill9(4)
    read(cluster, 5, 1, cluster.last_index())
    step("a member's new machine serves earlier epochs")


def ended_epochs_are_closed(cluster):
    """Returns the first and the last pre-block of epoch 3."""
    cluster.change()
    first = commit(cluster, "third", 3)[0].index
    cluster.change()
    last = commit(cluster, "fourth", 1)[0].index - 1
    for _ in range(2):
        cluster.change()
    for is_restarted in (False, True):
        if is_restarted:
            cluster.kill9(2)
            cluster.start(2)
            cluster.wait_ready([2])
        read(cluster, 2, 1, cluster.last_index())
        until(lambda: open_stores(cluster, 2) == {4, 5, 6}, 60, lambda: f"open: epochs {open_stores(cluster, 2)}")

    def allocated():
        return sum(path.stat().st_blocks * 512 for path in cluster.data(2).rglob("*") if path.is_file())
    until(lambda: 0.8 < cluster.metric(2, "dsn_disk_bytes") / allocated() < 1.2, 30,
          lambda: f"dsn_disk_bytes {cluster.metric(2, 'dsn_disk_bytes')} is near {allocated()}")
    step("only epochs that run hold descriptors")
    return first, last


def damage_is_repaired(cluster, last):
    run = next((cluster.data(2) / "history").glob("1-*.run"))
    run.write_bytes(run.read_bytes()[:-1])
    shutil.rmtree(cluster.data(2) / "epoch-2")
    read(cluster, 2, 1, last)
    for cause in ("corrupt or truncated", "epoch-2: no store here"):
        check(cause in log_of(cluster, 2), f"the log lacks {cause!r}")
    step("a truncated file and a deleted store are fetched again")


def a_hole_is_reported(cluster, first, last):
    """Only node 1 keeps epoch 3, and it is down. Then it loses that epoch too."""
    cluster.kill9(*cluster.running())
    for n in (2, 3, 5):
        shutil.rmtree(cluster.data(n) / "epoch-3")
        cluster.start(n)
    until(lambda: "do not wipe another member" in log_of(cluster, 3), 60, "node 3 warns")
    cluster.wait_ready([3])
    check(cluster.value(3, "missing_preblocks") == last - first + 1, cluster.status(3))
    check(cluster.value(3, "oldest_index") == last + 1, cluster.status(3))
    listener = cluster.listen(3)  # node 1 may have them, so a reader must not skip them
    until(lambda: f"pre-block {first} is still being fetched" in listener.process.tail(), 10, listener.process.tail)
    listener.process.kill()

    aside = (cluster.data(1) / "epoch-3").rename(cluster.directory / "aside")
    cluster.start(1)
    until(lambda: "a rollup may need them, and no peer has them" in log_of(cluster, 3), 60, "node 3 reports the loss")
    check(cluster.metric(3, "dsn_missing_preblocks") == last - first + 1, "the loss is not counted")
    refusal = f"pre-block {first} is not kept any more: the oldest id is {last + 1}"
    cluster.run_until(lambda done: refusal in done.stderr, cluster.tool("dsn-listener"), "--export-url",
                      cluster.url(3, EXPORT), "--complete")
    cluster.kill9(1)
    aside.rename(cluster.data(1) / "epoch-3")
    cluster.start(1)
    for n in cluster.running():
        cluster.wait_complete(n)
    read(cluster, 3, 1, last + 1)
    step("a hole is reported, what lies before it is served, and one copy fills it")


def a_checkpoint_skips_nothing(cluster, rollup):
    """The peers have pruned the start of this epoch, so node 3 rejoins from a checkpoint, on an idle network."""
    def commit_rounds(rounds):
        goal = cluster.value(2, "round") + rounds
        while cluster.value(2, "round") < goal:
            last = commit(cluster, f"round-{cluster.value(2, 'round')}", 10)[-1].index
        return last

    needed = commit_rounds(100)
    last = commit_rounds(400)
    rollup["applied"] = needed - 1
    for n in cluster.running():
        until(lambda n=n: cluster.value(n, "oldest_index") == needed
              and not list(cluster.data(n).glob("history/*.run")), 60,
              lambda n=n: f"node {n} prunes up to {needed}: {cluster.status(n)}")
    cluster.kill9(3)
    shutil.rmtree(cluster.data(3))
    cluster.start(3, "--rejoin", "--committee", cluster.directory / "operator.json")
    cluster.wait_complete(3)
    check("the store begins with a checkpoint" in log_of(cluster, 3), "node 3 needed no checkpoint")
    read(cluster, 3, needed, last)

    cluster.terminate(2)
    before = len(log_of(cluster, 2))
    del rollup["applied"]  # so the rollup node does not answer
    cluster.start(2)
    cluster.wait_complete(2)
    check("history:" not in log_of(cluster, 2)[before:], "node 2 misses what it has pruned")
    rollup["applied"] = 0
    until(lambda: cluster.value(2, "missing_preblocks") > 0, 60, "node 2 misses what a new rollup needs")
    step("a member that starts from a checkpoint gets what the rollup needs")


def test(args, directory, clusters):
    rollup = {"applied": 0}
    cluster = LivingCluster(directory, args.build, count=4, flags=("--header-delay-min", "2ms", "--retain", "1"))
    clusters.append(cluster)
    cluster.make_committee()
    port = serve_as_rollup(committee_record(cluster.committee), lambda: rollup["applied"])
    cluster.flags += ["--retain-for", f"http://127.0.0.1:{port}", "--backlog-levels", "0"]
    cluster.start_all("--init")
    all_rejoin_after_a_handover(cluster)
    a_new_machine_gets_everything(cluster)
    first, last = ended_epochs_are_closed(cluster)
    damage_is_repaired(cluster, last)
    a_hole_is_reported(cluster, first, last)
    a_checkpoint_skips_nothing(cluster, rollup)


if __name__ == "__main__":
    main(__doc__, test)

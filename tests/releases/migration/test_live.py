#!/usr/bin/env python3
"""Today's programs continue a network and a rollup of release 5b4c319 that stopped under load, one node by SIGKILL."""

import collections
import shutil

from old_network import MEMBERS, Network, wait_line

# isort: split
from tests.lib import release
from tests.lib.harness import EXPORT, TRANSACTIONS, check, check_delivered, main, step, until
from tests.lib.rollup import check_history

NOTICE = "upgrade this program if it verifies"


def start_rollup(network):
    network.rollup_node = network.spawn(
        network.rollup_command(network.directory / "packed.wasm", network.directory / "rollup", network.rollup_port,
                               "--block-time", "200ms"), "rollup")
    until(network.rollup.level, 120, network.rollup_node.tail)
    network.sequencer = network.start_sequencer(
        "--committee", network.committee, "--kernel", network.directory / "packed.wasm", "--data-dir",
                                                network.directory / "sequencer",
        "--rollup-node-url", f"http://127.0.0.1:{network.rollup_port}",
        "--export-url", network.url(1, EXPORT), "--transactions-url", network.url(1, TRANSACTIONS))


def run_old(network, today):
    """Node 3 prunes. Returns what node 1 served, and the promises."""
    network.make_committee()
    network.dsn("kernel", "pack", "--kernel", network.build / release.KERNEL, "--committee", network.committee,
                "--output", network.directory / "packed.wasm")
    for n in MEMBERS:
        network.start(n, "--init", *(["--retain", 10] if n == 3 else []))
    network.wait_ready()
    start_rollup(network)
    network.build = today
    listener = network.verify(1)
    levels = "committed", "certified", "accepted", "accepted"
    loads = [network.submit([n], f"old{n}", "--interval", "25ms", level=levels[n - 1]) for n in MEMBERS]
    until(lambda: network.value(3, "oldest_index") > 1 and network.rollup.applied(), 120,
          "node 3 prunes, and the rollup applies")
    network.kill9(4)
    listener.reach(listener.last_id + 30)
    network.terminate(1, 2, 3)
    for load in loads:
        load.process.kill()
        load.thread.join()
    return listener.stop(), [promise for load in loads for promise in load.acknowledged]


def old_followers(network, builds, items):
    """The old sequencer still runs."""
    today, last = network.build, len(items)
    wait_line(network.sequencer, NOTICE)
    network.sequencer.kill()
    network.build = builds[release.FIRST]
    plain = network.listen(2)
    plain.reach(last)
    check([item.digest for item in plain.stop()[:last]] == [item.digest for item in items],
          "the old listener reads another chain")
    wait_line(network.verify(2).process, NOTICE)
    network.build = builds[release.SECOND]
    check(network.read(2, last, "--certified", from_id=last - 2)[1].digest == items[-1].digest,
          f"{release.SECOND} reads another chain")
    network.build = today
    listener = network.verify(2, from_id=1)
    listener.reach(last)
    listener.stop()
    check(NOTICE not in listener.process.log.read_text(), "today's listener is told to upgrade")


def start_from_checkpoint(network):
    network.terminate(*MEMBERS)
    for n in 1, 2, 3:
        network.start(n, "--retain", 10)
    network.wait_ready((1, 2, 3))
    absent_since = network.value(1, "preblock_index")
    load = network.submit([1], "pruned", "--interval", "10ms")
    until(lambda: all(network.value(n, "oldest_index") > absent_since + 100 for n in (1, 2, 3)), 120,
          "the others prune")
    load.stop()
    shutil.rmtree(network.data(4))
    network.start(4, "--rejoin")
    wait_line(network.nodes[4], "begins with a checkpoint")
    network.wait_ready()


def hand_over(network):
    before = network.value(4, "preblock_index")
    listener = network.verify(4, flags=["--certified"], from_id=before)
    motion, committee = network.directory / "motion", ("--committee", network.committee)
    network.dsn("committee", "next", *committee, "--output", motion)
    for n in 1, 2, 3:
        network.dsn("committee", "sign", *committee, motion, "--offline-key", network.home(n) / "key")
    network.dsn("committee", "submit", *committee, motion, "--force")
    until(lambda: all(network.value(n, "epoch") == 1 for n in MEMBERS), 60, "epoch 1")
    network.kill9(*MEMBERS)
    network.start_all()
    promises = network.submit(MEMBERS, "epoch1", "--count", 4).finish()
    listener.reach(max(promise.index for promise in promises))
    check_delivered(listener.stop(), promises)


def both_mocks(network, old, today):
    for index, build in enumerate((old, today, today), 1):
        network.build = build
        sequencer = network.start_mocks()
        network.append_to_mocks(index)
        sequencer.kill()


def test(args, directory, clusters):
    programs = release.NODE, release.DSN, release.LISTENER, release.SEQUENCER, release.ROLLUP, release.KERNEL
    builds = {release.FIRST: release.build(args.build, *programs, commit=release.FIRST),
              release.SECOND: release.build(args.build, release.LISTENER)}
    clusters.append(network := Network(directory, builds[release.FIRST]))
    served, promises = run_old(network, args.build)
    step(f"the old network has served {len(served)} pre-blocks and acknowledged {len(promises)} transactions")
    network.start_all()
    step("migrated")
    network.wait_ordered(MEMBERS)
    items = network.check_continues((1, 2, 4), served, promises)
    counts = collections.Counter(transaction for item in items for transaction in item.transactions)
    check(max(counts.values()) == 1, f"repeated: {counts.most_common(1)}")
    old_followers(network, builds, items)

    network.rollup_node.kill()
    start_rollup(network)
    last = network.submit([3], "last", "--count", 1).finish()[0].index
    until(lambda: network.rollup.applied() >= last, 120, network.sequencer.tail)
    network.sequencer.kill()
    check_history(network.rollup, network.read(1, last))
    network.rollup_node.kill()
    start_from_checkpoint(network)
    step("a start from a checkpoint")
    hand_over(network)
    step("a handover")
    both_mocks(network, builds[release.FIRST], args.build)


if __name__ == "__main__":
    main(__doc__, test)

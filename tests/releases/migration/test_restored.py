#!/usr/bin/env python3
"""A member of release 5b4c319 starts from a checkpoint, and stops with a pending batch older than its pre-blocks."""

from old_network import MEMBERS, Network, wait_line

# isort: split
from tests.lib import release
from tests.lib.harness import check, main, step, until

OTHERS = 1, 2, 3


class OldNetwork(Network):
    """Today's clients, and that release's nodes."""

    def __init__(self, directory, build):
        self.old = release.build(build, release.NODE, release.DSN, commit=release.FIRST)
        super().__init__(directory, self.old)
        self.make_committee()
        self.build = build

    def start_old(self, members, *flags):
        today, self.build = self.build, self.old
        for n in members:
            self.start(n, *flags)
        self.build = today
        self.wait_ready(members)


def leave_behind(network):
    """Returns the promises of node 4, whose pre-blocks the others prune."""
    network.start_old(MEMBERS, "--init", "--retain", 10, "--idle-delay", "20ms")
    executed = network.submit([4], "before", "--count", 3).finish()
    network.terminate(4)
    absent_since = network.value(1, "preblock_index")
    load = network.submit([1], "pruned", "--interval", "10ms")
    until(lambda: all(network.value(n, "oldest_index") > absent_since + 100 for n in OTHERS), 300, "the others prune")
    load.stop()
    last = network.status(1)["anchor_round"]
    until(lambda: network.status(1)["anchor_round"] > last + 450, 600, "a checkpoint covers all pre-blocks")
    # Such short rounds can take all the CPU time of a node that catches up.
    network.terminate(*OTHERS)
    network.start_old(OTHERS)
    return executed


def test(args, directory, clusters):
    clusters.append(network := OldNetwork(directory, args.build))
    executed = leave_behind(network)
    network.start_old([4])
    wait_line(network.nodes[4], "begins with a checkpoint")
    network.terminate(4)
    step("node 4 has started from a checkpoint")
    network.start_old([4], "--link-delay", "1:2000,2:2000,3:2000")
    restored_at = network.value(4, "preblock_index")
    [pending] = network.submit([4], "after", "--count", 1, level="accepted").finish()
    [overtaking] = network.submit([1], "overtakes", "--count", 1).finish()
    until(lambda: network.value(4, "preblock_index") >= overtaking.index, 60, "node 4 has the pre-block")
    network.kill9(4, *OTHERS)

    network.start_all()
    network.wait_ordered(MEMBERS)
    [last] = network.submit([4], "last", "--count", 1).finish()
    items = network.read(1, last.index, "--certified", from_id=restored_at + 1)
    ordered = [transaction for item in items for transaction in item.transactions]
    check(ordered.count(pending.transaction) == 1, f"expected node 4's pending transaction once: {ordered}")
    check(not {promise.transaction for promise in executed} & set(ordered), f"repeated: {ordered}")


if __name__ == "__main__":
    main(__doc__, test)

#!/usr/bin/env python3
"""Members, keys and machines change under load, and the sequence does not: 7 -> 8 -> 6 members, then their keys one after
the other, then their machines. Listeners and the kernel know the first committee alone.

With --down 2 so many members are dead until they are removed; of six only one may be, and is. --whole replaces all keys
and machines, at 5,000 transactions a second or more.
"""

import os
import pathlib
import shutil
import sys
import time
import types

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[3]))
from tests.lib.audit import LEVELS
from tests.lib.harness import (TRANSACTIONS, check, check_bound, check_delivered, check_dense, check_same, main, step,
                               until)
from tests.lib.living import LivingCluster
from tests.lib.pace import SLOW_ROUNDS
from tests.lib.rollup import Rollup, check_history

RATE = 5000


class Clients:
    """Of each machine: a listener, who verifies at one of them; somebody who keeps receipts; and a share of the load, if it has a rate."""

    def __init__(self, cluster, rate):
        self.cluster, self.rate = cluster, rate
        self.listeners, self.submitters, self.spammers = {}, {}, {}
        self.everywhere = cluster.verify(*range(1, 15), flags=("--certified", "--complete"))

    def come(self, n):
        cluster = self.cluster
        self.listeners[n] = cluster.listen(n, flags=("--complete",), from_id=cluster.value(n, "oldest_index") - 1)
        self.submitters[n] = cluster.submit([n], f"load-{n}", "--interval", "20ms" if self.rate else "100ms",
                                            level=LEVELS[n % 3])
        if self.rate:
            self.spammers[n] = cluster.spawn([cluster.tool("dsn-spammer"), "--transactions-url", cluster.url(n, TRANSACTIONS),
                                              "--rate", self.rate, "--size", 100, "--group", 20], f"spammer-{n}")

    def catch_up(self):
        """Before a machine goes: with the last old one go the pre-blocks that no new one has."""
        self.everywhere.reach(max(self.cluster.value(n, "oldest_index") for n in self.cluster.running()) - 1, 60)

    def check(self):
        cluster = self.cluster
        for n in cluster.running():
            self.submitters[n].reach(len(self.submitters[n].acknowledged) + 5)
            refusals = [line for line in self.submitters[n].failed if "EXHAUSTED" not in line]
            check(not refusals, f"a client of node {n} noticed a handover: {refusals[:3]}")
        end = time.monotonic()
        for spammer in self.spammers.values():
            spammer.kill()
        promises = [promise for submitter in self.submitters.values() for promise in submitter.stop()]
        last = cluster.last_index()
        self.everywhere.reach(last, 60)
        self.everywhere.receive(promises)
        items = self.everywhere.stop()
        check_dense(items)
        check_delivered(items, promises)
        ours = [t for item in items for t in item.transactions if t.startswith(b"load-")]
        check(len(ours) == len(set(ours)), "something that was not acknowledged ran twice")
        pause = 0
        for n, listener in self.listeners.items():
            if n in cluster.running():
                listener.reach(last)
            times = [at for at, _ in listener.arrivals if at < end]
            ids = [index for _, index in listener.arrivals]
            check(ids == list(range(ids[0], ids[-1] + 1)), f"a gap in the stream of node {n}")
            check_same(listener.digests, self.everywhere.digests, f"node {n}")
            pause = max([pause] + [b - a for a, b in zip(times, times[1:])])
        rate = self.everywhere.transactions / (end - self.everywhere.arrivals[0][0])
        step(f"{cluster.epoch} handovers, {last} pre-blocks, {rate:.0f} transactions a second, {len(promises)} receipts "
             f"found once; longest pause {pause:.2f} s")
        return items, pause, rate


def start_rollup(cluster):
    """Payload goes by slots. Its sequencer is told of two machines, and both will be gone."""
    environment = dict(os.environ, MODE="dal", SLOTS="0-31", BUILD=str(cluster.build), LOCAL=str(cluster.directory),
                       PORT_BASE=str(cluster.base), ROLLUP_PORT=str(cluster.rollup_port),
                       SEQUENCER_PORT=str(cluster.sequencer_port))
    rollup = Rollup(cluster)
    cluster.spawn(["scripts/cluster.sh", "rollup"], "rollup", environment=environment)
    until(rollup.level, 120, "the rollup runs")
    cluster.spawn(["scripts/cluster.sh", "sequencer"], "sequencer", environment=environment)
    return rollup


def state_from(rollup, index):
    """The kernel's at one moment, once it has applied that pre-block."""
    values = {path: rollup.value(path) for path in ("/index", "/digest", "/state/app/root")}
    applied = int(values["/index"] or "0", 16)
    is_whole = all(values.values()) and rollup.applied() == applied
    return is_whole and applied >= index and types.SimpleNamespace(value=values.get, applied=lambda: applied)


def rollup_follows(cluster, rollup, items):
    """And then who has left stops by itself. A late batch may have made more pre-blocks than `items`."""
    last = items[-1].id
    state = until(lambda: state_from(rollup, last), 120, lambda: f"{last} is applied: {rollup.status()}")
    if state.applied() > last:
        rest = cluster.verify(*cluster.running(), flags=("--certified",), from_id=last)
        rest.reach(state.applied())
        items = items + rest.stop()[:state.applied() - last]
    check(int(rollup.value("/epoch"), 16) == cluster.epoch, f"the kernel is in epoch {rollup.value('/epoch')}")
    check_history(state, items)
    check(rollup.status()["divergences_total"] == 0, "the state ahead of L1 has diverged")
    for n in (7, 1):
        check(cluster.nodes[n].wait(60) == 0, f"node {n}: {cluster.nodes[n].tail()}")


def refusals(cluster):
    joins = ("--add", cluster.member_file(8))
    for signers, code, line in (([1, 2, 3, 4], 2, "stake 5 must sign"), ([1], 2, "stake 5 must sign"),
                                (None, 1, "node-8: no node that knows the present epoch answers")):
        said = cluster.operate("submit", cluster.motion(*joins, signers=signers), code=code)
        check(line in said, f"signed by {signers}: {said}")


def keys_go_astray(cluster, member):
    """Returns where they are. It has left before those who end by themselves."""
    astray = cluster.directory / "astray"
    astray.mkdir()
    cluster.operate("rekey", *cluster.alone(member), "--dir", astray, "--force")
    del cluster.members[member]
    cluster.handed_over()
    return astray


def keys_are_found(cluster, member, astray):
    check(cluster.nodes[member].is_alive(), f"node {member} has not waited for its keys: {cluster.nodes[member].tail()}")
    for key in astray.iterdir():
        shutil.move(key, cluster.home(member))
    cluster.members[member] = member
    cluster.handed_over(0)
    step("a member has waited for its keys")


def test(args, directory, clusters):
    cluster = LivingCluster(directory, args.build)
    clusters.append(cluster)
    cluster.make_committee()
    cluster.flags += ["--retain-for", f"http://127.0.0.1:{cluster.rollup_port}", "--backlog-levels", "0"]
    cluster.flags += [] if args.whole else SLOW_ROUNDS
    rollup = start_rollup(cluster)
    cluster.start_all("--init")
    cluster.kill9(*[2, 5][:args.down])
    fewest = 4 if args.down else 5  # that take transactions, while one of six moves
    clients = Clients(cluster, RATE // fewest if args.whole else 0)
    for n in cluster.running():
        clients.come(n)

    cluster.join(8)
    refusals(cluster)
    cluster.start_waiting(8)
    cluster.change(add=[8])
    clients.come(8)
    cluster.change(remove=[2, 7])
    step("7 -> 8 -> 6 members")
    members = [m for m in cluster.members if m in cluster.running()][:None if args.whole else 1]
    for member in members:
        cluster.rekey(member)
    step(f"keys of {members}")
    astray = None if args.whole or args.down else keys_go_astray(cluster, 6)
    for n, member in enumerate(members, 9):
        cluster.join(n, member)
        cluster.start_waiting(n)
        clients.catch_up()
        cluster.move(member, n)
        clients.come(n)
    step(f"machines of {members}")

    items, pause, rate = clients.check()
    if args.whole:
        check_bound(pause, 2, "the longest pause")
        check_bound(RATE / rate, 1, f"ordering {RATE} transactions")
    rollup_follows(cluster, rollup, items)
    if astray:
        keys_are_found(cluster, 6, astray)
    newest = cluster.members[members[-1]]
    late = cluster.verify(newest, flags=("--from-id", "tip"))
    cluster.submit([newest], "late", "--interval", "100ms")
    late.reach(items[-1].id + 1)
    late.stop()
    cluster.run(cluster.tool("dsn"), "verify", "--committee", cluster.committee, late.saved)


def options(parser):
    parser.add_argument("--whole", action="store_true")
    parser.add_argument("--down", type=int, default=0, choices=range(3))


if __name__ == "__main__":
    main(__doc__, test, options)

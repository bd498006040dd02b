#!/usr/bin/env python3
"""Seven members open three seats, under load. Candidates enter, are outbid, give notice and die, and no certified
transaction is lost or repeated. A rollup, its sequencer, an observer and three clients know only the first committee.

One member's L1 node lies, and another's never answers. With --release, the followers are that release's."""

import json
import os
import pathlib
import subprocess
import sys

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[3]))
from tests.lib import release
from tests.lib.election import L1, ElectionCluster
from tests.lib.harness import ROOT, check, check_delivered, check_dense, main, step, until
from tests.lib.observer import Observer, reach
from tests.lib.pace import SLOW_ROUNDS
from tests.lib.package import javascript
from tests.lib.rollup import Rollup, all_applied, check_history

PROBE = "tests/clients_c/libdsn_probe"
PYTHON = "import dsn, json, sys; print(dsn.Network(sys.argv[1]).verify(sys.argv[2], json.loads(sys.argv[3])).preblock)"


class Followers:
    def __init__(self, cluster, commit):
        self.cluster, self.rollup = cluster, Rollup(cluster)
        self.source, build = ROOT, cluster.build
        if commit:
            self.source = release.source(cluster.build, commit)
            build = release.build(cluster.build, release.DSN, release.OBSERVER, release.SEQUENCER, release.ROLLUP,
                                  release.KERNEL, PROBE, commit=commit)
        environment = dict(os.environ, BUILD=str(build), LOCAL=str(cluster.directory), PORT_BASE=str(cluster.base),
                           ROLLUP_PORT=str(cluster.rollup_port), SEQUENCER_PORT=str(cluster.sequencer_port))
        cluster.spawn(["scripts/cluster.sh", "rollup"], "rollup", environment=environment)
        until(self.rollup.level, 120, "the rollup runs")
        cluster.spawn(["scripts/cluster.sh", "sequencer"], "sequencer", environment=environment)
        self.observer = Observer(cluster, "observer")
        arguments = [build / release.OBSERVER, *self.observer.arguments()[1:]]
        self.observer.arguments = lambda: arguments
        self.observer.start()
        self.probe = cluster.spawn([build / PROBE, cluster.committee, "follow", 0, ""], "probe")

    def check_clients(self):
        cluster, url = self.cluster, f"http://127.0.0.1:{self.observer.port}"
        sent = until(lambda: (answer := self.observer.ask("/v1/transactions", b"proven"))[0] == 200 and answer[1], 30,
                     "the observer takes a transaction")
        index, committee = sent["preblock"], json.loads(cluster.committee.read_text())
        reach(self.observer, index)
        until(lambda: f"\n{index} " in self.probe.log.read_text(), 60, self.probe.tail)
        said = subprocess.check_output([sys.executable, "-B", "-c", PYTHON, url, sent["hash"], json.dumps(committee)],
                                       cwd=self.source / "clients/python", text=True)
        check(int(said) == index, "the Python client")
        package = javascript(cluster.directory / "js", self.source / "clients/js")
        said = subprocess.check_output(["node", ROOT / "tests/clients/proof_user.js", package, url], text=True,
                                       input=json.dumps({"hash": sent["hash"], "committee": committee}) + "\n")
        check(said.split() == ["ok", str(index)], "the JavaScript client")


def held_back_by_the_guard(cluster):
    """Five of seven are a quorum, but not of eight."""
    cluster.kill9(6, 7)
    period = cluster.report()["period"]
    until(lambda: cluster.report()["period"] > period, 60, "the next period begins")
    cluster.l1.put(cluster.bid(8, 100))
    until(lambda: cluster.report().get("overdue"), 90, lambda: f"the step is overdue: {cluster.report()}")
    report = cluster.report()
    check((report["epoch"], report["steps"]) == (cluster.epoch, []), "a seat is added while two members are down")
    cluster.start(6)
    cluster.start(7)
    cluster.wait_step(joins=8)
    step("no seat was added while two of seven were down")


def break_l1_nodes(cluster):
    """Machine 13 has a bond only on the false chain."""
    false, silent = L1(), L1()
    false.network = cluster.l1.network
    cluster.start_candidate(13)
    false.put(cluster.bid(13, 10**6))
    silent.answers.clear()
    for n, l1 in ((6, false), (7, silent)):
        cluster.terminate(n)
        cluster.start(n, "--l1-node-url", l1.url)
        cluster.wait_ready([n])
    until(lambda: cluster.report(6).get("steps"), 90, "node 6 signs for its false chain")


def stops_after_the_ballots(cluster):
    cluster.start_candidate(12)
    cluster.l1.put(cluster.bid(12, 100))
    until(lambda: f"asks to end epoch {cluster.epoch} " in cluster.nodes[1].log.read_text(), 90, "a quorum has signed")
    cluster.kill9(12)
    cluster.wait_step(joins=12)
    cluster.wait_step(leaves=12)
    step("a candidate stopped after the ballots; ordering went on, and it was removed")


def test(args, directory, clusters):
    cluster = ElectionCluster(directory, args.build, flags=SLOW_ROUNDS)
    clusters.append(cluster)
    cluster.make_committee()
    cluster.start_all("--init")
    followers = Followers(cluster, args.release)
    listener = cluster.verify(1, flags=("--certified", "--complete"))
    loads = [cluster.submit([1, 2], "load", "--interval", "300ms", level="certified")]
    cluster.open_election(3, int(20 * args.slow))
    for n in range(8, 12):
        cluster.start_candidate(n)
    held_back_by_the_guard(cluster)
    break_l1_nodes(cluster)
    for n, tez, leaver in ((9, 300, None), (10, 200, None), (11, 110, 8)):
        loads.append(cluster.submit([n - 1], f"load-{n}", "--interval", "300ms", level="certified"))
        cluster.l1.put(cluster.bid(n, tez))
        cluster.wait_step(joins=n, leaves=leaver)
    step("three seats are taken, and the lowest bond was outbid")
    cluster.l1.put(cluster.bid(9, 0))
    cluster.wait_step(leaves=9)
    step("a member has left after its notice")
    stops_after_the_ballots(cluster)

    promises = [promise for load in loads for promise in load.stop()]
    check(all(load.acknowledged for load in loads), "an elected member has certified nothing")
    followers.check_clients()
    listener.receive(promises)
    items = all_applied(followers.rollup, listener, cluster.last_index())
    check_dense(items)
    check_delivered(items, promises)
    check_history(followers.rollup, items)
    check(int(followers.rollup.value("/epoch"), 16) == cluster.epoch, "the kernel's epoch")
    check(followers.rollup.status()["divergences_total"] == 0, "the optimistic state has diverged")
    step(f"{cluster.epoch} handovers, and {len(promises)} certified transactions found once")


if __name__ == "__main__":
    main(__doc__, test, lambda parser: parser.add_argument("--release", help="commit of the followers' programs"))

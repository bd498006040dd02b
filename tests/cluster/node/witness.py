#!/usr/bin/env python3
"""What members conclude from their own rollup node, here a stand-in.

A member that is behind its rollup catches up. One that restarts while its rollup node is down remembers what was
applied. A committee that has lost all its stores signs nothing, nor does one whose rollup has another pre-block.
"""

import pathlib
import shutil
import sys

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[3]))
from tests.lib.committee_record import committee_record
from tests.lib.harness import TRANSACTIONS, Cluster, check, free_port_base, main, step, until
from tests.lib.rollup_double import serve_as_rollup

MEMBERS = 1, 2, 3, 4
OBJECTION = "that is not in the committee's history"


class Rollup:
    def __init__(self, cluster):
        self.cluster, self.level, self.index, self.digest = cluster, 1, 0, "00" * 32
        port = serve_as_rollup(committee_record(cluster.committee), lambda: self.index, lambda: self.digest,
                               lambda: self.level)
        self.flags = "--rollup-node-url", f"http://127.0.0.1:{port}"

    def show(self, index, digest):
        self.index, self.digest = index, digest
        self.level += 1

    def apply(self, prefix, *flags, size=64):
        index = self.cluster.submit([1], prefix, *flags, size=size).finish()[-1].index
        listener = self.cluster.verify(1)
        listener.reach(index)
        last = listener.stop()[-1]
        self.show(listener.last_id, last.digest.hex())


def submit(cluster, n, code):
    cluster.run(cluster.tool("dsn"), "submit", "--transactions-url", cluster.url(n, TRANSACTIONS), "--level",
                "accepted", "--text", cluster.new_file("text", "").name, "--timeout", "20s" if code == 0 else "1s",
                code=code)


def wait_for_objection(cluster, n):
    until(lambda: "pre-blocks that the committee lacks" in cluster.get(n, "/readyz")[1], 60,
          lambda: f"node {n} objects: {cluster.get(n, '/readyz')}")
    check(OBJECTION in cluster.nodes[n].log.read_text(), cluster.nodes[n].tail())
    submit(cluster, n, code=1)


def one_is_behind(cluster, rollup):
    cluster.terminate(4)
    rollup.apply("missed", "--count", 5, "--window", 1, size=16000)
    cluster.start(4, *rollup.flags)
    cluster.wait_ready([4])
    until(lambda: cluster.value(4, "certified_index") >= rollup.index, 30, "node 4 catches up")
    check(OBJECTION not in cluster.nodes[4].log.read_text(), cluster.nodes[4].tail())
    step("a member that is behind its rollup is ready")


def applied_is_remembered(cluster, rollup):
    """The history is larger than one level's capacity."""
    cluster.terminate(4)
    cluster.start(4, "--rollup-node-url", f"http://127.0.0.1:{free_port_base(1)}", "--backlog-levels", 1)
    cluster.wait_ready([4])
    check((cluster.data(4) / "applied-0").read_text().endswith(f"applied {rollup.index}\n"), "the stored index")
    submit(cluster, 4, code=0)
    step("after a restart without its rollup node, what was applied is no backlog")


def all_stores_are_lost(cluster, rollup):
    cluster.terminate(*MEMBERS)
    for n in MEMBERS:
        shutil.rmtree(cluster.data(n))
        cluster.start(n, "--init", *rollup.flags)
    for n in MEMBERS:
        wait_for_objection(cluster, n)
        check(cluster.value(n, "quorum_round") == 0, f"node {n} has made a round")
    said = cluster.run(cluster.tool("dsn"), "doctor", *cluster.node_arguments(1, *rollup.flags)[1:], code=1).stdout
    check(any(line.startswith("WRONG") and "has another history" in line for line in said.splitlines()), said)
    step("a committee that has lost its stores signs nothing")


def the_rollup_has_another_preblock(cluster, rollup):
    """As when the rollup node was down while the committee began anew."""
    digest = rollup.digest
    rollup.show(0, digest)
    cluster.wait_ready()
    cluster.submit([1], "anew", "--count", 1).finish()
    rollup.show(1, digest)
    wait_for_objection(cluster, 1)
    rollup.show(0, digest)
    cluster.wait_ready()
    cluster.submit([1], "again", "--count", 1).finish()
    step("another pre-block stops the members, for as long as the rollup node shows it")


def test(args, directory, clusters):
    cluster = Cluster(directory, args.build, len(MEMBERS))
    clusters.append(cluster)
    cluster.make_committee()
    rollup = Rollup(cluster)
    cluster.start_all("--init", *rollup.flags)
    for part in one_is_behind, applied_is_remembered, all_stores_are_lost, the_rollup_has_another_preblock:
        part(cluster, rollup)


if __name__ == "__main__":
    main(__doc__, test)

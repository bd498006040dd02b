#!/usr/bin/env python3
"""The same bytes again and again: each submission is executed, at a place of its own.

One text through one node one after the other, through all nodes, and at once; again after that node was killed, and
after it lost its store. Then through a sequencer: three times +5 makes 15.
"""

import concurrent.futures
import json
import pathlib
import shutil
import subprocess
import sys

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[3]))
from tests.lib.harness import EXPORT, TRANSACTIONS, Cluster, check, main, step, until
from tests.lib.rollup import Rollup

TEXT = "hello"
PLUS_FIVE = "010500000000000000"  # docs/build/kernel.md: counter


class Repeats:
    """All receipts for the text."""

    def __init__(self, cluster):
        self.cluster = cluster
        self.receipts = []

    def submit(self, n):
        done = self.cluster.run(self.cluster.tool("dsn"), "submit", "--transactions-url", self.cluster.url(n, TRANSACTIONS),
                                "--text", TEXT)
        self.receipts.append(json.loads(done.stdout))

    def places(self):
        return [(receipt["index"], receipt["position"]) for receipt in self.receipts]

    def check(self, what):
        places = self.places()
        check(len(set(places)) == len(places), f"{what}: two receipts name one place: {places}")
        step(f"{what}: {places}")


def one_text(cluster, repeats):
    for _ in range(3):
        repeats.submit(1)
    repeats.check("three times through one node")
    for n in range(1, cluster.count + 1):
        repeats.submit(n)
    repeats.check("through every node")
    with concurrent.futures.ThreadPoolExecutor(6) as pool:
        list(pool.map(repeats.submit, (2, 2, 2, 3, 3, 3)))
    repeats.check("six at once through two nodes")


def promises(cluster, repeats):
    """Receipts are signed; two true ones of one member are no evidence against it, and a changed one is nobody's."""
    files = []
    for number, receipt in enumerate([*repeats.receipts[:2], dict(repeats.receipts[0], position=9)]):
        files.append(cluster.directory / f"receipt-{number}.json")
        files[-1].write_text(json.dumps(receipt))
    for chosen, code, text in (([0], 0, "promised"), ([0, 1], 1, "no evidence"), ([2], 1, "no member")):
        done = subprocess.run([cluster.tool("dsn"), "verify-receipt", "--committee", cluster.committee,
                               *(files[i] for i in chosen)], capture_output=True, text=True, check=False)
        check(done.returncode == code and text in done.stdout + done.stderr, f"{chosen}: {done}")
    step("receipts are promises")


def restarts(cluster, repeats):
    cluster.kill9(1)
    cluster.start(1)
    cluster.wait_ready([1])
    repeats.submit(1)
    repeats.check("after a restart")
    cluster.kill9(1)
    shutil.rmtree(cluster.data(1))
    cluster.start(1, "--rejoin")
    cluster.wait_ready([1], 60)
    for _ in range(3):
        repeats.submit(1)
    repeats.check("after a lost store")


class Counter(Cluster):
    """With a sequencer, a mock rollup node in it, and the application `counter`."""

    sequencer_port = 0

    def start_sequencer(self):
        kernel = self.directory / "kernel.wasm"
        self.sequencer_port = self.port(self.count + 1, 0)
        self.run(self.tool("dsn"), "kernel", "pack", "--kernel", self.build / "rollup-kernel/kernel.wasm", "--committee",
                 self.committee, "--application", "counter", "--output", kernel)
        self.spawn([self.build / "sequencer/dsn-sequencer", "--committee", self.committee, "--kernel", kernel,
                    "--export-url", self.url(2, EXPORT), "--transactions-url", self.url(2, TRANSACTIONS),
                    "--mock-rollup", "--block-time", "200ms", "--rpc-addr", "127.0.0.1", "--rpc-port",
                    self.sequencer_port], "sequencer")


def counter(cluster, repeats):
    cluster.start_sequencer()
    rollup = Rollup(cluster)

    until(lambda: rollup.get(cluster.sequencer_port, "/readyz") == "ready", 60, "the sequencer is ready")

    def value():
        return int(rollup.optimistic("/counter") or "0", 16)

    until(lambda: value() == len(repeats.receipts), 60, lambda: f"each text has added 1: {value()}")
    for _ in range(3):
        answer = rollup.post(cluster.sequencer_port, "/broadcast", {"data": PLUS_FIVE})
        check(answer == "OK", f"/broadcast: {answer}")
    expected = len(repeats.receipts) + 15
    until(lambda: value() == expected, 60, lambda: f"three times +5 makes {expected}: {value()}")
    step("the counter: three times +5 makes 15")


def test(args, directory, clusters):
    cluster = Counter(directory, args.build, count=4)
    clusters.append(cluster)
    cluster.make_committee()
    cluster.start_all("--init")
    listener = cluster.verify(3)
    repeats = Repeats(cluster)
    one_text(cluster, repeats)
    promises(cluster, repeats)
    restarts(cluster, repeats)
    listener.reach(max(repeats.places())[0])
    found = [(item.id, position) for item in listener.stop() for position, transaction in enumerate(item.transactions)
             if transaction == TEXT.encode()]
    check(found == sorted(repeats.places()), f"receipts: {sorted(repeats.places())}, executed: {found}")
    step(f"{len(found)} submissions, {len(found)} executions, each where its receipt says")
    counter(cluster, repeats)


if __name__ == "__main__":
    main(__doc__, test)

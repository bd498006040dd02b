#!/usr/bin/env python3
"""Today's programs open what release 5b4c319 stored. make_golden.py describes the data."""

import hashlib
import json
import os
import re
import shutil
import signal
import sys

from old_network import GOLDEN, HERE, MEMBERS, Network, wait_line

# isort: split
from tests.lib.harness import EXPORT, ROOT, TRANSACTIONS, Acknowledged, check, main, read_saved, step, until
from tests.lib.observer import Observer

KEPT = "release-5b4c319"
SETTLED_AT = 3 + 153 + 8  # in DATA/migration


def contents(directory):
    return {path.relative_to(directory): path.read_bytes() for name in ("meta", "batches")
            for path in (directory / name).iterdir()}


def digest(data):
    return hashlib.blake2b(data, digest_size=32).hexdigest()


class Golden(Network):
    def extract(self, name):
        self.run("tar", "-xf", GOLDEN, "-C", self.directory, "--strip-components", 2, f"./{name}")

    def unpack(self, name):
        self.extract(name)
        text = self.committee.read_text()
        shift = self.port(1, 0) - min(map(int, re.findall(r"127\.0\.0\.1:(\d+)", text)))
        self.committee.write_text(re.sub(r"(?<=127\.0\.0\.1:)\d+", lambda port: str(int(port[0]) + shift), text))
        self.served = {n: read_saved(self.directory / f"served-{n}") for n in MEMBERS}
        self.originals = {n: contents(self.data(n)) for n in MEMBERS}
        texts = json.loads((self.directory / "acknowledged.json").read_text())
        self.promises = [Acknowledged(text.encode(), "accepted", 0, 0) for text in texts]

    def refuses(self, n, text, *flags):
        said = self.run(*self.node_arguments(n, *flags), code=2).stderr
        check(text in said, f"{flags}: {said}")

    def check_whole(self, members=MEMBERS):
        items = self.check_continues(members, self.served[1], self.promises)
        check(items[len(self.served[1]) - 1].certified, "the last old pre-block has no certificate")
        return items

    def check_originals(self):
        for n in MEMBERS:
            check(contents(self.data(n) / KEPT) == self.originals[n], f"the old store of node {n} has changed")


def followers(network, items):
    """An observer proves old transactions, and today's kernel executes the whole chain."""
    observer = Observer(network, "observer", network.base)
    network.start_sequencer("--mock-rollup", "--block-time", "50ms", "--committee", network.committee,
                            "--data-dir", network.directory / "sequencer",
                            "--export-url", network.url(4, EXPORT), "--transactions-url",
                            network.url(4, TRANSACTIONS))
    until(lambda: observer.last() >= len(items), 30, observer.process.tail)
    proof = network.directory / "proof"
    for item in items[0], items[2], network.served[1][-1]:
        proof.write_text(json.dumps(observer.get(f"/v1/transactions/{digest(item.transactions[0])}/proof")))
        network.dsn("verify-proof", "--committee", network.committee, proof)
        network.run(sys.executable, ROOT / "docs/verify_proof.py", "--committee", network.committee, proof)
    until(lambda: network.rollup.status()["applied_index"] >= len(items), 120, network.rollup.status)
    network.check_state(items)


def a_changed_original_is_refused(network, n):
    """As after going back: the kept store no longer ends where the node has reported."""
    kept = network.data(n) / KEPT
    aside = kept.rename(network.directory / "aside")
    kept.mkdir()
    network.run("tar", "-xf", GOLDEN, "-C", kept, "--strip-components", 4, f"./idle/node-{n}/data")
    network.refuses(n, "has changed since this migration began")
    shutil.rmtree(kept)
    aside.rename(kept)


def a_handover_needs_force(network):
    motion, committee = network.directory / "motion", ("--committee", network.committee)
    tool = network.tool("dsn"), "committee"
    network.run_until(lambda done: done.returncode == 0, *tool, "next", *committee, "--output", motion)
    for n in 1, 2, 3:
        network.run(*tool, "sign", *committee, motion, "--offline-key", network.home(n) / "key")
    done = network.run_until(lambda done: done.returncode == 0 or "permanently stops" in done.stdout,
                             *tool, "submit", *committee, motion)
    check(done.returncode == 1, f"a handover was submitted: {done.stdout}")


def crashed(network):
    """A quorum must wait for the member that has served one more pre-block."""
    network.unpack("crashed")
    for flag in "--init", "--rejoin":
        network.refuses(2, "start without --init and --rejoin", flag)
    network.refuses(1, "belongs to member 2", "--data-dir", network.data(2))
    check(contents(network.data(2)) == network.originals[2], "a refused start has changed the store")
    for n in 2, 3, 4:
        network.start(n)
    for n in 2, 3, 4:
        old = network.served[n]
        check([item.data for item in network.read(n, len(old))] == [item.data for item in old],
              f"node {n} serves other bytes")
        check((network.data(n) / "migration").read_bytes()[SETTLED_AT] == 0,
              f"node {n} reports that it is settled, but has voted for a batch that it has not executed")
    wait_line(network.nodes[2], "waiting for node-1 to start")
    check("migrating" in until(lambda: network.get(2, "/readyz")[1], 30, "an answer"),
          "node 2 does not say that it migrates")
    network.terminate(2)
    network.refuses(2, "start without --init and --rejoin", "--rejoin")
    a_changed_original_is_refused(network, 2)
    for n in 1, 2:
        network.start(n)
    items = network.check_whole()
    wait_line(network.nodes[3], "3 own batches are sealed again")
    step("migrated")
    followers(network, items)
    a_handover_needs_force(network)
    network.terminate(*MEMBERS)
    network.check_originals()


def killed(network):
    """Every member is killed before and after each durable step."""
    network.unpack("crashed")

    def start(n):
        (network.home(n) / "killed").mkdir(exist_ok=True)
        environment = dict(os.environ, KILLED_AT=str(network.home(n) / "killed"),
                           LD_PRELOAD=str(network.build / HERE.relative_to(ROOT) / "libkill_at_writes.so"),
                           ASAN_OPTIONS=os.environ.get("ASAN_OPTIONS", "") + ":verify_asan_link_order=0")
        network.nodes[n] = network.spawn(network.node_arguments(n), f"node-{n}", environment=environment)

    def are_ready():
        for n, node in network.nodes.items():
            if not node.is_alive():
                check(node.child.returncode == -signal.SIGKILL, f"node {n}: {node.tail()}")
                start(n)
        return all(network.get(n, "/readyz")[0] == 200 for n in MEMBERS)

    for n in MEMBERS:
        start(n)
    until(are_ready, 60, "all have migrated")
    points = [path.name for path in network.directory.glob("node-*/killed/*")]
    for kind in "after meta ", "before batches", ".run ", f"after {KEPT}", "before migration.new", "syncing":
        check(any(kind in point for point in points), f"no kill at {kind!r}: {points}")
    step(f"{len(points)} kills")
    network.check_whole()
    network.check_originals()


def idle(network):
    """A settled quorum goes on alone. Node 4 comes late, with a damaged batch. Then node 2 loses its disk."""
    network.unpack("idle")
    for n in 1, 2, 3:
        network.start(n)
    network.check_whole((1, 2, 3))
    state = (network.data(1) / "migration").read_bytes()
    check(state == (ROOT / "tests/golden/migration_v1.bin").read_bytes(),
          f"{network.data(1)}/migration is not the golden file")
    log = network.data(4) / "batches/00000001.log"
    log.write_bytes(log.read_bytes().replace(b"twelve bytes", b"rotten bytes"))
    network.start(4)
    wait_line(network.nodes[4], "1 pre-blocks of the old store are incomplete")
    network.wait_ready()
    step("the late member")

    network.kill9(1, 2)
    shutil.rmtree(network.data(1) / KEPT)
    network.start(1)
    shutil.rmtree(network.data(2) / "meta")
    network.refuses(2, "this key has run", "--init")
    for content, text in (state[:-1], "is corrupt"), (b"\2" + state[1:], "has version 2"):
        (network.data(2) / "migration").write_bytes(content)
        network.refuses(2, text)
    shutil.rmtree(network.data(2))
    network.start(2, "--rejoin")
    network.wait_ready()
    until(lambda: all(network.value(n, "missing_preblocks") == 0 for n in MEMBERS), 30, "all have the whole history")
    network.check_whole()
    network.terminate(*MEMBERS)


def lost(network):
    """The others give node 1 up. It must not come back with the pre-block that only it has."""
    network.unpack("crashed")
    network.refuses(2, "must form a quorum", "--migrate-without", "node-1,node-3")
    network.refuses(2, "expected names of members", "--migrate-without", "nobody")
    for n in 2, 3, 4:
        network.start(n, "--migrate-without", "node-1")
    kept = [promise for promise in network.promises if promise.transaction != b"committed at node 1 only"]
    network.check_continues((2, 3, 4), network.served[2], kept)
    network.start(1)
    check(network.nodes[1].wait(30) == 1, network.nodes[1].tail())
    wait_line(network.nodes[1], "the others went on without")

    for log in (network.data(1) / KEPT / "meta").glob("*.log"):
        log.unlink()
    network.refuses(1, "is corrupt; keep it", "--data-dir", network.data(1) / KEPT)
    (network.data(1) / KEPT).rename(network.home(1) / "lost")
    network.refuses(1, "do not remove it", "--data-dir", network.home(1), "--rejoin")


def files(network):
    """Saved streams and the mock's history."""
    network.unpack("crashed")
    home, committee = network.directory, ("--committee", network.committee)
    for name in "served-1", "certified":
        network.dsn("verify", *committee, home / name)
    (home / "changed").write_bytes((home / "served-1").read_bytes().replace(b"twelve bytes", b"forged bytes"))
    network.dsn("verify", *committee, home / "changed", code=1)
    network.dsn("snapshot", "import", *committee, "--data-dir", home / "imported", home / "certified")
    observer = Observer(network, "imported", network.base)
    for item in read_saved(home / "certified"):
        for position, transaction in enumerate(item.transactions):
            [found] = observer.get(f"/v1/transactions/{digest(transaction)}")["places"]
            check((found["preblock"], found["position"]) == (item.id, position), f"{transaction[:20]}: {found}")

    network.extract("mock")
    for index in 3, 4:
        sequencer = network.start_mocks()
        network.append_to_mocks(index)
        check(network.call("sequencer_read", 1, 2) == json.loads((home / "read.json").read_text()),
              "the mock has another history")
        sequencer.kill()


PARTS = {part.__name__: part for part in (crashed, killed, idle, lost, files)}


def test(args, directory, clusters):
    clusters.append(Golden(directory, args.build))
    PARTS[args.part](clusters[0])


if __name__ == "__main__":
    main(__doc__, test, lambda parser: parser.add_argument("part", choices=PARTS))

#!/usr/bin/env python3
"""Everybody who follows a network has its first committee file alone, while four members become five, all on other machines:
observers, libdsn, proofs, receipts, snapshots, dsn status and dsn doctor. Some begin before the handovers, some while the old
machines only tell of their successors, and some when they are dead."""

import json
import pathlib
import sys

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[3]))
from tests.lib.harness import EXPORT, ROOT, TRANSACTIONS, check, check_dense, main, step, until
from tests.lib.living import LivingCluster
from tests.lib.observer import Events, Observer, reach

OLD, NEW = [1, 2, 3, 4], [5, 6, 7, 8, 9]


def dsn(cluster, *words, code=0):
    return cluster.run(cluster.tool("dsn"), *words, "--committee", cluster.committee, code=code).stdout


def order(observer):
    """The answer to a new transaction, once the observer has it."""
    text = observer.cluster.new_file("transaction", "").name.encode()
    sent = until(lambda: (answer := observer.ask("/v1/transactions", text))[0] == 200 and answer[1], 30, "it is taken")
    reach(observer, sent["preblock"])
    return sent


class Probe:
    """A program with libdsn."""

    def __init__(self, cluster, *words):
        self.follows = words[0] == "follow"
        self.process = cluster.spawn([cluster.build / "tests/clients_c/libdsn_probe", cluster.committee, *words],
                                     cluster.new_file("probe", "").name)

    def indexes(self):
        lines = [line.split() for line in self.process.log.read_text().split("\n")[:-1]]
        check(self.process.is_alive() and not any("receipt" in line for line in lines), f"libdsn: {self.process.tail()}")
        return [int(line[0 if self.follows else 2]) for line in lines if line[0] != "-"]

    def reach(self, index):
        until(lambda: max(self.indexes(), default=0) >= index, 30, lambda: f"libdsn reaches {index}: {self.process.tail()}")


def check_operators(cluster):
    def shows_members(done):
        rows = [line.split() for line in done.stdout.splitlines() if line.startswith("node-")]
        return done.returncode == 0 and [(row[0], row[-2]) for row in rows] == [(f"node-{n}", "2") for n in NEW]

    cluster.run_until(shows_members, cluster.tool("dsn"), "status", "--committee", cluster.committee)
    cluster.run_until(lambda done: all(words in done.stdout for words in ("epoch 2, 5 members", "member 2, node-6", "node-9")),
                      cluster.tool("dsn"), "doctor", "--committee", cluster.committee, "--key", cluster.home(6) / "key",
                      "--network-key", cluster.home(6) / "network-key", "--data-dir", cluster.data(6))


def check_receipts(cluster, early):
    check("node-" in dsn(cluster, "verify-receipt", cluster.save(early["receipt"])), "a receipt of the first epoch")
    receipt = json.loads(cluster.receipt(6, "late"))
    check("node-6 promised" in dsn(cluster, "verify-receipt", cluster.save(receipt)), "a receipt of a new key")
    dsn(cluster, "verify-receipt", cluster.save(dict(receipt, epoch=1)), code=1)


def check_shown(observer, events):
    """Returns the index of the last handover."""
    until(lambda: [m["name"] for m in observer.get("/v1/status")["members"] if m["ready"]] == [f"node-{n}" for n in NEW], 30,
          "the present members are shown")
    network = observer.get("/v1/status")["network"]
    check((network["committee"], network["epoch"]) == (observer.cluster.status(5)["committee"], 2), f"status: {network}")
    blocks = [observer.get(f"/v1/preblocks/{network['handover'] + i}") for i in range(2)]
    check([(block["epoch"], block["handover"]) for block in blocks] == [(1, True), (2, False)], f"the handover: {blocks}")
    until(lambda: any(author == 4 for name, data in list(events.seen) if name == "dag" and data["epoch"] == 2
                      for _, author, *_ in data["vertices"]), 30, "the fifth member is in the graph")
    return network["handover"]


def check_proof(observer, sent):
    cluster, proof = observer.cluster, observer.get(f"/v1/transactions/{sent['hash']}/proof")
    for handovers, code in ((proof["handovers"], 0), ("", int(sent["receipt"]["epoch"] > 0))):
        path = cluster.save(dict(proof, handovers=handovers))
        dsn(cluster, "verify-proof", path, code=code)
        cluster.run(sys.executable, ROOT / "docs/verify_proof.py", "--committee", cluster.committee, path, code=code)


def check_relay(observer, after, last):
    listener = observer.follow("--certified", from_id=after)
    listener.reach(last)
    check_dense(listener.stop(), after + 1)


def check_snapshot(observer, after, sent):
    """One from the middle is all that another observer needs to find the members."""
    cluster, path = observer.cluster, observer.cluster.directory / "snapshot"
    dsn(cluster, "snapshot", "export", "--export-url", f"http://127.0.0.1:{observer.port + 1}", "--from-id", after,
        "--to-id", sent["preblock"], "--output", path)
    dsn(cluster, "verify", path)
    dsn(cluster, "snapshot", "import", "--data-dir", cluster.directory / "heir", path)
    heir = Observer(cluster, "heir", cluster.base + 4)
    check_proof(heir, sent)
    order(heir)
    heir.process.kill()


def check_pruned(observer, handover):
    observer.flags = ("--keep-bytes", "1")
    for _ in range(2):
        observer.process.child.terminate()
        check(observer.process.wait(30) == 0, f"it stops: {observer.process.tail()}")
        observer.start()
        until(lambda: observer.get("/v1/status")["archive"]["first"] > handover, 30, "the handovers' pre-blocks are gone")
        observer.flags = ()
    sent = order(observer)
    check_proof(observer, sent)
    check_relay(observer, sent["preblock"] - 1, sent["preblock"])


def test(args, directory, clusters):
    cluster = LivingCluster(directory, args.build, count=4)
    clusters.append(cluster)
    cluster.make_committee()
    cluster.start_all("--init")
    for n in NEW:
        cluster.join(n)
        cluster.start_waiting(n)
    observer = Observer(cluster, "observer", cluster.base)
    events, early = Events(observer, "/v1/events?dag=1"), order(observer)
    probes = [Probe(cluster, "follow", 0, cluster.url(1, EXPORT)), Probe(cluster, "submit", "early", "", 120000)]
    probes[1].reach(1)
    cluster.change(add=NEW, remove=OLD)
    cluster.rekey(6)
    index = order(observer)["preblock"]
    step("other machines, and another key")

    cluster.kill9(2)
    mixed = ",".join(cluster.url(n, EXPORT) for n in (2, *NEW, 1, 3, 4))
    probes += [Probe(cluster, "follow", 0, mixed), Probe(cluster, "follow", index, ""), Probe(cluster, "submit", "late", "", 120000)]
    for probe in probes:
        probe.reach(index + 1)
    check_operators(cluster)
    check_receipts(cluster, early)
    step("who comes late is led on by the old members")

    cluster.kill9(1, 3, 4)
    lost = cluster.spawn([cluster.build / "tests/clients_c/libdsn_probe", directory / "operator.json", "follow", 0, ""], "lost")
    probes.append(Probe(cluster, "submit", "last", cluster.url(5, TRANSACTIONS), 120000, cluster.url(5, EXPORT)))
    sent = order(observer)
    for probe in probes:
        probe.reach(sent["preblock"])
    for probe in (probes[0], *probes[2:]):  # one goes on submitting
        probe.process.kill()
    handover = check_shown(observer, events)
    for proven in (early, sent):
        check_proof(observer, proven)
    for after in (0, handover - 1):
        check_relay(observer, after, handover + 1)
    check_snapshot(observer, handover, sent)
    check_pruned(observer, handover)
    step("without the old members: proofs, relay, a snapshot from the middle, an archive that forgot")
    lost.wait(30)
    check(int(lost.tail().split()[-1]) > 1, f"who wants what only the dead had is told where to go on: {lost.tail()}")


if __name__ == "__main__":
    main(__doc__, test)

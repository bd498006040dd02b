"""A network of a release with signers, an observer and a feeder, and how the release writes its data."""

import hashlib
import json
import signal

import mixed
from recorded import take_turn
from tests.lib import release
from tests.lib.harness import EXPORT, check, until
from tests.lib.observer import Observer
from tests.lib.signers import SignerCluster
from tests.lib.web import ask

# Signed handovers contain the members' addresses, so recorded data cannot move to free ports.
HOST, PORT_BASE = "127.74.0.1", 10700


def digest(data):
    return hashlib.blake2b(data, digest_size=32).hexdigest()


class StoredCluster(SignerCluster):
    """Only the members have fixed addresses."""

    def __init__(self, directory, build):
        super().__init__(directory, build)
        self.feeder_url = f"http://127.0.0.1:{self.base + 7}"
        self.lock = take_turn(HOST)

    def host(self, n):
        return HOST

    def port(self, n, service):
        return PORT_BASE + 10 * n + service

    def run(self, *arguments, **options):
        place = ("--host", HOST, "--port-base", PORT_BASE) if arguments[1:3] == ("committee", "new") else ()
        return super().run(*arguments, *place, **options)

    def dsn(self, *words):
        return self.run(self.tool("dsn"), *words, "--committee", self.committee)

    def feeder_status(self):
        return json.loads(ask(self.feeder_url + "/status")[1] or "{}")

    def start_mock(self):
        process = self.spawn([self.build / release.SEQUENCER, "--mock-consensus", "--mock-rollup",
                              "--data-dir", self.directory / "mock", "--rpc-port", self.sequencer_port], "mock")
        until(lambda: ask(f"http://127.0.0.1:{self.sequencer_port}/readyz")[0] == 200, 60, process.tail)
        return process

    def call_mock(self, method, *params):
        call = {"jsonrpc": "2.0", "id": 1, "method": method, "params": params}
        return json.loads(ask(f"http://127.0.0.1:{self.sequencer_port}/", call)[1])["result"]


def stop(process):
    process.signal(signal.SIGTERM)
    check(process.wait(20) == 0, process.tail())


def write(cluster, killed):
    """The members in `killed` get SIGKILL under load. answers.json records what the release promised and answered."""
    home = cluster.directory
    cluster.make_committee()
    cluster.start_all("--init", "--header-delay-min", "100ms", "--header-delay-max", "1s")  # few rounds, small stores
    observer = Observer(cluster, "observer", cluster.base)
    feeder = mixed.start_feeder(cluster, cluster.build, home, cluster.base + 7, flags=("--keep", "1s"))
    listener = cluster.verify(1, flags=["--certified"])
    promises = cluster.submit([1, 2], "before", "--count", 6, "--window", 2, size=9000).finish()
    cluster.change("--namespaces", 2)
    other = cluster.submit([1, 4], "other", "--namespace", 1, "--count", 4).finish()
    promises += cluster.submit([3, 4], "after", "--count", 6, "--window", 2).finish()
    last = max(promise.index for promise in promises)
    listener.reach(last)
    listener.stop()
    listener.saved.rename(home / "stream")
    until(lambda: min(observer.last(), cluster.feeder_status().get("last", 0)) >= last, 60,
          "the release's observer and feeder follow")

    transactions = [f"/v1/transactions/{digest(promise.transaction)}" for promise in promises]
    paths = transactions + [f"/v1/preblocks/{index}" for index in range(1, last + 1)]
    answers = {"observer": {path: observer.get(path) for path in paths}}
    (home / "proof").write_text(json.dumps(observer.get(transactions[-1] + "/proof")))
    (home / "receipt").write_text(cluster.receipt(1, "receipt"))
    cluster.dsn("snapshot", "export", "--export-url", cluster.url(1, EXPORT), "--to-id", last,
                "--output", home / "snapshot")
    cluster.motion().rename(home / "proposal")

    until(lambda: cluster.feeder_status()["pages"] == 0, 60, "the page files expire")
    for process in observer.process, feeder:  # after a crash, both would fetch their latest data again
        stop(process)
    load = cluster.submit([1, 2, 3, 4], "interrupted", "--interval", "30ms", "--window", 4)
    load.reach(10)
    cluster.kill9(*killed)
    load.process.kill()
    load.thread.join()
    promises += load.acknowledged
    if others := cluster.running():
        promises += cluster.submit(others, "without", "--count", 3).finish()
        cluster.terminate(*others)

    mock = cluster.start_mock()
    answers["mock"] = cluster.call_mock("sequencer_read", 1, cluster.call_mock("sequencer_append", "c0ffee"))
    stop(mock)
    for process in cluster.processes:
        process.kill()
    for name, kept in ("promises", promises), ("namespace_1", other):
        answers[name] = [(each.transaction.decode(), each.level, each.index, each.position) for each in kept]
    (home / "answers.json").write_text(json.dumps(answers))

#!/usr/bin/env python3
"""The last release writes its data across a handover and is killed under load. Today's programs open all of it.
The release's C, Python and JavaScript clients then use today's network."""

import hashlib
import json
import os
import shutil
import signal
import sys
import urllib.request

import mixed
import release
from bridge import ask
from harness import EXPORT, ROOT, check, check_delivered, check_dense, main, step, until
from observer import Observer
from signer import SignerCluster, wait_line


def digest(data):
    return hashlib.blake2b(data, digest_size=32).hexdigest()


def contains(new, old):
    """Equality of JSON values, except that objects may gain fields. "learnt" is an observer's local time."""
    if isinstance(old, dict):
        return isinstance(new, dict) and all(key in new and (key == "learnt" or contains(new[key], old[key]))
                                             for key in old)
    if isinstance(old, list):
        return isinstance(new, list) and len(new) == len(old) and all(map(contains, new, old))
    return new == old


class Stored:
    """What the release wrote, and what it answered about it."""

    def __init__(self, cluster):
        self.cluster, home = cluster, cluster.directory
        self.feeder = f"http://127.0.0.1:{cluster.base + 7}"
        cluster.make_committee()
        cluster.start_all("--init")
        self.observer = Observer(cluster, "observer", cluster.base)
        feeder = mixed.start_feeder(cluster, cluster.build, home, cluster.base + 7, flags=("--keep", "1s"))
        listener = cluster.verify(1, flags=["--certified"])
        self.promises = cluster.submit([1, 2], "before", "--count", 20, "--window", 2, size=9000).finish()
        cluster.change()
        self.promises += cluster.submit([3, 4], "after", "--count", 20, "--window", 2).finish()
        self.last = max(promise.index for promise in self.promises)
        listener.reach(self.last)
        self.items = listener.stop()
        until(lambda: min(self.observer.last(), self.feeder_status().get("last", 0)) >= self.last, 60,
              "the release's observer and feeder follow")

        self.transactions = [f"/v1/transactions/{digest(promise.transaction)}" for promise in self.promises]
        paths = self.transactions + [f"/v1/preblocks/{index}" for index in range(1, self.last + 1)]
        self.answers = {path: self.observer.get(path) for path in paths}
        (home / "proof").write_text(json.dumps(self.observer.get(self.transactions[-1] + "/proof")))
        (home / "receipt").write_text(cluster.receipt(1, "receipt"))
        self.dsn("snapshot", "export", "--endpoint", cluster.url(1, EXPORT), "--to-id", self.last,
                 "--output", home / "snapshot")

        until(lambda: self.feeder_status()["pages"] == 0, 60, "the page files expire")
        for process in self.observer.process, feeder:  # after a crash, both would fetch their latest data again
            process.signal(signal.SIGTERM)
            check(process.wait(20) == 0, process.tail())
        load = cluster.submit([1, 2, 3, 4], "interrupted", "--interval", "10ms")
        load.reach(20)
        for process in cluster.processes:
            process.kill()
        load.thread.join()
        self.promises += load.acknowledged

    def dsn(self, *words):
        return self.cluster.run(self.cluster.tool("dsn"), *words, "--committee", self.cluster.committee)

    def feeder_status(self):
        return json.loads(ask(self.feeder + "/status")[1] or "{}")

    def check_answers(self, observer):
        for path, old in self.answers.items():
            new = observer.get(path)
            check(contains(new, old), f"{observer.name}: {path} is {new}, and was {old}")


def observer_archive(stored):
    """No member runs, so the answers come from disk."""
    stored.observer.start()
    stored.check_answers(stored.observer)


def snapshot(stored):
    home = stored.cluster.directory
    stored.dsn("snapshot", "import", "--data-dir", home / "imported", home / "snapshot")
    observer = Observer(stored.cluster, "imported", stored.cluster.base + 2)
    stored.check_answers(observer)
    observer.process.kill()


def signer_guard(stored):
    """A node without its store asks for a second header of round 1."""
    cluster = stored.cluster
    for n in cluster.members:
        cluster.signers[n].log.unlink()
        cluster.start_signer(n)
    first = cluster.directory / "first-committee.json"
    shutil.copy(cluster.committee, first)
    cluster.start(1, "--init", "--committee", first, "--data-dir", cluster.directory / "empty")
    wait_line(cluster.signers[1], "header of round 1: ")
    cluster.kill9(1)


def node_stores(stored):
    cluster = stored.cluster
    cluster.start_all()
    promises = stored.promises + cluster.submit([1, 2, 3, 4], "today", "--count", 20).finish()
    for n in cluster.members:
        listener = cluster.verify(n)
        listener.reach(max(promise.index for promise in promises))
        items = listener.stop()
        check_dense(items)
        check_delivered(items, promises)
        check(all(items[old.id - 1].digest == old.digest for old in stored.items), f"node {n} has another history")


def feeder_page_index(stored):
    """The page files have expired. Only the index knows which pre-block has a page."""
    cluster = stored.cluster
    mixed.start_feeder(cluster, cluster.build, cluster.directory, cluster.base + 7)
    until(stored.feeder_status, 30, "today's feeder answers")
    wanted = stored.items[0].payload.hex()
    with urllib.request.urlopen(f"{stored.feeder}/00{wanted}", timeout=300) as reply:
        check(digest(reply.read()) == wanted, "the feeder serves another page")
    check(stored.feeder_status()["read_again"] >= 1, f"the index was not used: {stored.feeder_status()}")


def proof_and_receipt(stored):
    for kind in "proof", "receipt":
        stored.dsn(f"verify-{kind}", stored.cluster.directory / kind)


def c_client(cluster, old):
    """The release's example: its binary with either library, and its source with today's header."""
    source, new = release.source(cluster.build), cluster.build
    for name, tree, linked, loaded in ("old", source, old, old), ("abi", source, old, new), ("api", ROOT, new, new):
        program = cluster.directory / f"example-{name}"
        cluster.run("gcc", "-Wall", "-Werror", f"-I{tree}/clients/c", source / "clients/c/example.c",
                    linked / mixed.LIBDSN, "-o", program)
        cluster.run_until(lambda done, name=name: done.stdout.endswith(f": {name}\n"),
                          "env", f"LD_LIBRARY_PATH={loaded}/clients/c", program, cluster.committee, name)
    step("the C client")


def script_client(stored, language, interpreter):
    """The two examples of the release's manual, with its package: submit, find and prove; then follow."""
    cluster = stored.cluster
    package = cluster.directory / language
    shutil.copytree(release.source(cluster.build) / "clients" / language, package)
    if language == "js":
        cluster.run("npm", "ci", "--prefer-offline", "--prefix", package)

    def start(name, code):
        script = package / f"example-{name}.{language}"
        for port in ":64000", ":64002":
            code = code.replace(port, f":{stored.observer.port}")
        script.write_text(code)
        return cluster.spawn([*interpreter, script], script.name, before=lambda: os.chdir(cluster.directory))

    submit, follow = mixed.examples(cluster.build, "clients.md", language)
    process = start("submit", submit)
    check(process.wait(60) == 0 and "proven: " in process.tail(), f"{language}: {process.tail()}")
    process = start("follow", follow)
    wait_line(process, f"pre-block {stored.observer.last()}: ")
    process.kill()
    lines = process.log.read_text().splitlines()
    check(all(lines.count("  " + promise.transaction.decode()) == 1 for promise in stored.promises),
          f"{language} did not follow each transaction once")
    step(f"the {language} client")


def test(args, directory, clusters):
    old = mixed.build_release(args.build)
    cluster = SignerCluster(directory, old)
    clusters.append(cluster)
    stored = Stored(cluster)
    cluster.build = args.build
    for part in observer_archive, snapshot, signer_guard, node_stores, feeder_page_index, proof_and_receipt:
        part(stored)
        step(part.__name__.replace("_", " "))

    c_client(cluster, old)
    last = cluster.last_index()
    until(lambda: stored.observer.last() >= last, 60, "the observer extends the release's archive")
    script_client(stored, "python", [sys.executable, "-u"])
    script_client(stored, "js", ["node"])
    cluster.build = old
    for listener in cluster.verify(1, flags=["--certified"]), stored.observer.follow():
        listener.reach(last)
        check_delivered(listener.stop(), stored.promises)
    step("the release's dsn-listener")


if __name__ == "__main__":
    main(__doc__, test)

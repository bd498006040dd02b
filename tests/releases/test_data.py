#!/usr/bin/env python3
"""Today's programs open the data that the releases wrote (record.py).

With --live, the last release is built and writes its data anew, and all members are killed under load. Its C, Python
and JavaScript clients then use today's network."""

import json
import os
import shutil
import sys

import mixed
import file_kinds
from tests.lib import release
import stored_network
import stored_rollup
from tests.lib.harness import (ROOT, Acknowledged, Cluster, check, check_delivered, check_dense, main,
                                       read_saved, step, until)
from tests.lib.observer import Observer
from tests.lib.signers import wait_line
from tests.lib.web import answer_of
from recorded import contains
from stored_network import StoredCluster, digest


class Stored:
    """What the release wrote, and what it answered about it."""

    def __init__(self, cluster):
        answers = json.loads((cluster.directory / "answers.json").read_text())
        self.cluster, self.answers, self.mock = cluster, answers["observer"], answers["mock"]
        self.promises, self.namespace_1 = (
            [Acknowledged(text.encode(), *place) for text, *place in answers.get(name, [])]
            for name in ("promises", "namespace_1"))
        self.items = read_saved(cluster.directory / "stream")
        self.observer = Observer(cluster, "observer", cluster.base)

    def check_answers(self, observer):
        for path, old in self.answers.items():
            new = observer.get(path)
            check(contains(new, old), f"{observer.name}: {path} is {new}, and was {old}")


def observer_archive(stored):
    """No member runs, so the answers come from disk."""
    stored.check_answers(stored.observer)


def snapshot(stored):
    home = stored.cluster.directory
    stored.cluster.dsn("snapshot", "import", "--data-dir", home / "imported", home / "snapshot")
    observer = Observer(stored.cluster, "imported", stored.cluster.base + 2)
    stored.check_answers(observer)
    observer.process.kill()


def signer_guard(stored):
    """A quorum has lost its stores, so only the signer can keep a node from a second header of round 1."""
    cluster = stored.cluster
    for n in cluster.members:
        (cluster.directory / f"signer-{n}.log").unlink(missing_ok=True)
        cluster.start_signer(n)
    first = cluster.directory / "first-committee.json"
    shutil.copy(cluster.committee, first)
    for n in (1, 2, 3):
        cluster.start(n, "--init", "--committee", first, "--data-dir", cluster.directory / f"empty-{n}")
    wait_line(cluster.signers[1], "header of round 1: ")
    cluster.kill9(1, 2, 3)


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
        retained = (cluster.data(n) / "retained").read_text()
        check(stored.namespace_1 or retained == (ROOT / "tests/golden/retained_v1.txt").read_text(),
              f"DATA/retained is {retained!r}")
    until(lambda: stored.observer.last() >= items[-1].id, 60, "the observer extends the release's archive")


def second_namespace(stored):
    cluster = stored.cluster
    promises = stored.namespace_1 + cluster.submit([2], "other-today", "--namespace", 1, "--count", 1).finish()
    for n in cluster.members:
        listener = cluster.verify(n, flags=("--namespace", 1))
        listener.reach(promises[-1].index)
        items = listener.stop()
        check_dense(items)
        check_delivered(items, promises)


def feeder_page_index(stored):
    """The page files have expired. Only the index knows which pre-block has a page."""
    cluster = stored.cluster
    mixed.start_feeder(cluster, cluster.build, cluster.directory, cluster.base + 7)
    until(cluster.feeder_status, 30, "today's feeder answers")
    wanted = stored.items[0].payload.hex()
    check(digest(answer_of(f"{cluster.feeder_url}/00{wanted}")) == wanted, "the feeder serves another page")
    check(cluster.feeder_status()["read_again"] >= 1, f"the index was not used: {cluster.feeder_status()}")


def stream_proof_and_receipt(stored):
    stored.cluster.dsn("verify", stored.cluster.directory / "stream")
    for kind in "proof", "receipt":
        stored.cluster.dsn(f"verify-{kind}", stored.cluster.directory / kind)


def signed_proposal(stored):
    cluster = stored.cluster
    cluster.operate("submit", cluster.directory / "proposal")
    cluster.epoch = 1
    cluster.handed_over()


def mock_sequencer(stored):
    cluster, count = stored.cluster, len(stored.mock)
    cluster.start_mock()
    check(contains(cluster.call_mock("sequencer_read", 1, count), stored.mock), "the mock has another history")
    check(cluster.call_mock("sequencer_append", "00") == count + 1, "the mock does not go on at the next index")


def c_client(cluster, old):
    """The release's example: its binary with either library, and its source with today's header."""
    source, new = release.source(cluster.build, release.LAST), cluster.build
    variants = [("old", source, old, old), ("abi", source, old, new), ("api", ROOT, new, new)]
    for name, tree, linked, loaded in variants:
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
    shutil.copytree(release.source(cluster.build, release.LAST) / "clients" / language, package)
    if language == "js":
        cluster.run("npm", "ci", "--prefer-offline", "--prefix", package)

    def start(name, code):
        script = package / f"example-{name}.{language}"
        for port in ":64000", ":64002":
            code = code.replace(port, f":{stored.observer.port}")
        script.write_text(code)
        return cluster.spawn([*interpreter, script], script.name, before=lambda: os.chdir(cluster.directory))

    submit, follow = mixed.examples(cluster.build, "build/clients.md", language)[:2]
    process = start("submit", submit)
    check(process.wait(60) == 0 and "proven: " in process.tail(), f"{language}: {process.tail()}")
    process = start("follow", follow)
    wait_line(process, f"pre-block {stored.observer.last()}: ")
    process.kill()
    lines = process.log.read_text().splitlines()
    check(all(lines.count("  " + promise.transaction.decode()) == 1 for promise in stored.promises),
          f"{language} did not follow each transaction once")
    step(f"the {language} client")


def clients(stored, old):
    """`old` is the release's build."""
    cluster = stored.cluster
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


def test(args, directory, clusters):
    old = mixed.build_release(args.build, args.release) if args.live else None
    cluster = StoredCluster(directory, old or args.build)
    clusters.append(cluster)
    if args.live:
        stored_network.write(cluster, killed=cluster.members)
        cluster.build = args.build
    else:
        mixed.unpack(args.release, "network", directory)
    stored = Stored(cluster)
    namespaces = [] if args.release == release.SECOND else [second_namespace]
    for part in (observer_archive, snapshot, signer_guard, node_stores, *namespaces, feeder_page_index,
                 stream_proof_and_receipt, signed_proposal, mock_sequencer):
        part(stored)
        step(part.__name__.replace("_", " "))
    if args.live:
        clients(stored, old)
        return
    for commit in (release.FIRST, release.SECOND) if args.release == release.SECOND else (args.release,):
        clusters.append(Cluster(mixed.unpack(commit, "rollup", directory / commit), args.build, count=0))
        stored_rollup.check_opens(clusters[-1])
        if commit != release.FIRST:
            stored_rollup.check_packs(clusters[-1])
        step(f"packed kernel and rollup directory of {commit}")
    file_kinds.check_known(directory, own=[f"{commit}/*" for commit in release.ALL])


def options(parser):
    parser.add_argument("--release", choices=release.ALL[1:], default=release.LAST)
    parser.add_argument("--live", action="store_true")


if __name__ == "__main__":
    main(__doc__, test, options)

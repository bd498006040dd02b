#!/usr/bin/env python3
"""Writes tests/golden/5b4c319/stores.tar.xz with the programs of that release. Its keys are for tests only.

idle/      all transactions are certified; node 4 was killed, and the others were stopped
crashed/   the same network later, all killed. Node 4 is behind, and others have executed its last batch. Only node 1
           has the last pre-block, without a certificate. Node 3 has two unordered batches, one of the greatest size
mock/      a sequencer's --mock-consensus, without the rollup and its compiled kernel

Then run `test_golden.py idle`, and copy the file that it names to tests/golden/migration_v1.bin.
"""

import json
import shutil
import tarfile
from concurrent.futures import ThreadPoolExecutor

from old_network import GOLDEN, MEMBERS, Network

# isort: split
from tests.lib import release
from tests.lib.harness import TRANSACTIONS, check, main, read_saved, until


def submit(network, n, text, level="committed"):
    network.dsn("submit", "--transactions-url", network.url(n, TRANSACTIONS), "--text", text, "--level", level)
    return text


def freeze(network, target, acknowledged):
    """Copies the stores, with what the old node serves from each. Returns their last and last certified indexes."""
    ends = {}
    for n in MEMBERS:
        shutil.copytree(network.home(n), target / f"node-{n}", ignore=shutil.ignore_patterns("LOG*"))
        network.start(n)
        ends[n] = network.value(n, "preblock_index"), network.value(n, "certified_index")
        listener = network.verify(n)
        listener.reach(ends[n][0])
        listener.stop()
        shutil.copy(listener.saved, target / f"served-{n}")
        if n == 1:
            listener = network.listen(n, flags=["--certified"])
            listener.reach(ends[n][1])
            listener.stop()
            shutil.copy(listener.saved, target / "certified")
        network.kill9(n)
    shutil.copy(network.committee, target)
    (target / "acknowledged.json").write_text(json.dumps(acknowledged))
    return ends


def make_idle(network, target):
    network.make_committee()
    network.start_all("--init")
    texts = ["a", "twelve bytes", "pages " * 1500] + [f"old transaction {i}" for i in range(21)]
    acknowledged = [submit(network, MEMBERS[i % 4], text) for i, text in enumerate(texts)]
    until(lambda: all(network.value(n, "certified_index") == len(texts) for n in MEMBERS), 30, "all is certified")
    network.kill9(4)
    network.terminate(1, 2, 3)
    freeze(network, target, acknowledged)
    return acknowledged


def make_crashed(network, target, acknowledged):
    """Node 1 hears the others sooner than they hear it, so it commits first."""
    for n in MEMBERS:
        delays = ",".join(f"{peer}:{1 if peer == 1 else 500}" for peer in MEMBERS if peer != n)
        full = ["--batch-size", 480000, "--batch-delay-min", "5s", "--batch-delay-max", "5s"] if n == 3 else []
        network.start(n, "--link-delay", delays, *full)
    network.wait_ready()
    acknowledged.append(unseen := submit(network, 4, "executed after its author died", "certified"))
    network.kill9(4)
    acknowledged += [submit(network, 2, f"without node 4: {i}") for i in range(2)]
    acknowledged.append(submit(network, 1, "committed at node 1 only"))
    network.kill9(1, 2)
    with ThreadPoolExecutor(4) as pool:
        acknowledged += pool.map(lambda letter: submit(network, 3, letter * 119996, "accepted"), "wxyz")
    acknowledged.append(submit(network, 3, "only accepted", "accepted"))
    network.kill9(3)
    ends = freeze(network, target, acknowledged)
    has = [any(unseen.encode() in item.transactions for item in read_saved(target / f"served-{n}")) for n in (1, 4)]
    check(ends[1][0] > max(ends[1][1], ends[2][0], ends[3][0]) and has == [True, False],
          f"bad luck, run it again: {ends} {has}")


def make_mock(network, target):
    sequencer = network.start_mocks()
    for index in 1, 2:
        network.append_to_mocks(index)
    answer = network.call("sequencer_read", 1, 2)
    sequencer.kill()
    shutil.copytree(network.directory / "mock", target / "mock", ignore=shutil.ignore_patterns("rollup*", "*.wasm"))
    (target / "read.json").write_text(json.dumps(answer))


def anonymous(entry):
    entry.uid = entry.gid = entry.mtime = 0
    entry.uname = entry.gname = ""
    return entry


def make(args, directory, clusters):
    old = release.build(args.build, release.NODE, release.DSN, release.LISTENER, release.SEQUENCER,
                        commit=release.FIRST)
    clusters.append(network := Network(directory, old))
    golden = directory / "golden"
    make_mock(network, golden / "mock")
    make_crashed(network, golden / "crashed", make_idle(network, golden / "idle"))
    with tarfile.open(GOLDEN, "w:xz") as archive:
        archive.add(golden, ".", filter=anonymous)


if __name__ == "__main__":
    main(__doc__, make)

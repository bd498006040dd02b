#!/usr/bin/env python3
"""`dsn snapshot fetch` with sources that are down, pruned, cut off or corrupt, and when it is stopped or killed."""

import pathlib
import re
import signal
import sys

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[3]))
from tests.lib.harness import check, free_port_base, main, step, until
from tests.lib.living import LivingCluster
from tests.lib.observer import Events, Observer
from tests.lib.replica_set import Link, Replica, fetch_command, request

MARK = b"Z" * 16


def fetch(cluster, name, urls, *flags, code=0):
    done = cluster.run(*fetch_command(cluster, name, urls, *flags), code=code)
    return done.stdout + done.stderr


def remains(cluster, name):
    return [path.name for path in cluster.directory.glob(name + "*")]


def check_readiness(cluster, down):
    """A new replica follows a server that has nothing, while the members report a tip."""
    base = free_port_base(4)
    empty = Observer(cluster, "empty", base, "--export-url", down)
    late = Observer(cluster, "late", base + 2, "--replica", "--export-url", f"http://127.0.0.1:{base + 1}")
    check("the archive is empty" in str(empty.ask("/readyz")), f"the chart needs these words: {empty.ask('/readyz')}")
    events = Events(late)
    until(lambda: len(events.seen) > 3, 30, "it has polled the members")
    until(lambda: "catching up" in str(late.ask("/readyz")), 10, lambda: f"it is not ready: {late.ask('/readyz')}")
    late.process.kill()
    empty.process.kill()


def without_a_source(cluster, down):
    check("--first-replica" in fetch(cluster, "none", [down], "--wait", "0s", code=1), "no advice")
    check("from the members" in fetch(cluster, "none", [down], "--wait", "0s", "--first-replica"), "no fallback")
    check("--export-url" in fetch(cluster, "none", ["ftp://"], "--first-replica", code=2), "a wrong URL")
    check(not remains(cluster, "none"), f"left {remains(cluster, 'none')}")
    check("empty directory" in fetch(cluster, cluster.home(1), [down], code=2), "a directory with other files")
    step("without a source, only the first replica starts")


def when_it_fails(cluster, corrupt):
    command = fetch_command(cluster, "copy", [corrupt], "--wait", "0s", "--timeout", "1s", "--first-replica")
    done = cluster.run_until(lambda done: "from the members" not in done.stdout, *command)
    check(done.returncode == 1 and not remains(cluster, "copy"), f"a corrupt source: {done}")
    for how, left in (signal.SIGTERM, []), (signal.SIGKILL, ["copy.fetching"]):
        process = cluster.spawn(fetch_command(cluster, "copy", [corrupt], "--wait", "1h"), how.name)
        until((cluster.directory / "copy.fetching/label.json").exists, 30, process.tail)
        check("another process" in fetch(cluster, "copy", [corrupt], code=1), "two at once")
        process.signal(how)
        check(process.wait(30) != 0 and remains(cluster, "copy") == left, f"{how.name}: {remains(cluster, 'copy')}")
    step("a failed fetch leaves no archive")


def check_namespace(cluster, other):
    """`other` serves namespace 0, whose chain is longer."""
    cluster.change("--namespaces", 2)
    base, flags = free_port_base(4), ("--namespace", 1)
    source = Replica(cluster, "one", base, *flags).wait_ready()
    _, token, receipt = until(lambda: (got := request(base, "/v1/transactions", b"f"))[0] == 200 and got, 30, "a write")
    check(token[:8] != request(other.port, "/v1/status")[1][:8], "two namespaces share their tokens")
    until(lambda: source.last() >= receipt["preblock"], 30, "the source has it")
    said = fetch(cluster, "one-copy", [other.export_url, source.export_url], *flags)
    check(f"pre-blocks 1 to {source.last()} fetched" in said, said)
    Replica(cluster, "one-copy", base + 2, *flags).wait_ready().get(f"/v1/transactions/{receipt['hash']}?seen={token}")
    step("a replica of namespace 1 starts from a snapshot")


def test(args, directory, clusters):
    cluster = LivingCluster(directory, args.build, count=4)
    clusters.append(cluster)
    cluster.make_committee()
    cluster.start_all("--init")
    base = free_port_base(10)
    down = f"http://127.0.0.1:{base + 9}"
    source = Replica(cluster, "source", base).wait_ready()
    check("no pre-block yet" in fetch(cluster, "new", [source.export_url]), "a new network")
    receipts = [source.ask("/v1/transactions", data)[1] for data in (b"a", b"b", b"c", MARK * 100, b"d")]

    check_readiness(cluster, down)
    cluster.rekey(4)
    receipts.append(
        until(lambda: (answer := source.ask("/v1/transactions", b"e"))[0] == 200 and answer[1], 30, "epoch 1")
    )
    until(lambda: source.last() >= receipts[-1]["preblock"], 30, "the source has all")

    without_a_source(cluster, down)
    corrupt = Link(base + 1, lambda data: data.replace(MARK, MARK.lower())).url
    when_it_fails(cluster, corrupt)
    cut = Link(base + 1, lambda data: None if MARK in data else data).url
    said = fetch(cluster, "copy/", [down, cut, corrupt, source.export_url], "--timeout", "1s")
    check(all(url in said for url in (down, cut, corrupt)) and remains(cluster, "copy") == ["copy"], said)
    check("already" in fetch(cluster, "copy", [down]), "a second start")
    step("it fails over to a good source")

    pruned = Replica(cluster, "pruned", base + 2, "--from-id", 2).wait_ready()
    check(re.search(r"pre-blocks 3 to \d+ fetched", said := fetch(cluster, "short", [pruned.export_url])), said)

    check_namespace(cluster, source)
    cluster.kill9(1, 2, 3, 4)
    copy = Observer(cluster, "copy", base + 4)
    for receipt in receipts:
        check(copy.get(f"/v1/transactions/{receipt['hash']}")["places"][0]["preblock"] == receipt["preblock"], receipt)
    check(copy.get("/v1/status")["network"]["epoch"] == 1, "the handover is missing")
    check("empty" not in str(copy.ask("/readyz")), copy.ask("/readyz"))


if __name__ == "__main__":
    main(__doc__, test)

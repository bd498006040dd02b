#!/usr/bin/env python3
"""An observer beside a cluster under load: killed with -9 and restarted, a member killed under it, another observer behind it.
At the end it has every pre-block once, a listener verifies what it hands on, every acknowledged transaction is found by its hash
at the place that its receipt names, and its page's events came without a gap."""

import hashlib
import json
import pathlib
import re
import subprocess
import sys

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[3]))
from tests.lib.harness import EXPORT, TRANSACTIONS, Cluster, check, check_dense, check_same, main, step, until
from tests.lib.observer import Events, Observer
from tests.lib.pace import SLOW_ROUNDS
from tests.lib.web import is_listening


def check_dag(observer):
    """Members' news of the DAG name each vertex once, a quorum in each round, and as last anchors of rounds the leaders of pre-blocks."""
    events = Events(observer, "/v1/events?dag=1")

    def news(kind):
        return [item for name, data in list(events.seen) if name == "dag" for item in data[kind]]

    def led():
        """{round: author} of the leaders whose round is among the news, and not the last."""
        told = {number for number, *_ in news("anchors")[:-1]}
        return {data["round"]: data["vertices"][-1][1] for name, data in list(events.seen)
                if name == "preblock" and data["round"] in told}

    until(lambda: len(led()) > 5, 60, lambda: f"pre-blocks of anchors that were told of: {led()} {news('anchors')[-3:]}")
    leaders = led()
    told = [number for number, *_ in news("anchors")]
    anchors = {number: authors[-1] for number, authors, _ in news("anchors") if authors}
    for number, author in leaders.items():
        check(anchors.get(number) == author, f"round {number}: led by {author}, its last anchor is of {anchors.get(number)}")
    slots = [(number, author) for number, author, *_ in news("vertices")]
    check(len(set(slots)) == len(slots), "a vertex is told of twice")
    rounds = [number for number, _ in slots]
    for before, number in zip(told, told[1:]):
        # Only an observer that is 200 rounds behind leaps, to the last 100; the first round after that has no vertices.
        check(number == before + 1 or number > before + 60, f"the news leap from round {before} to {number}")
        check(number > before + 1 or rounds.count(number) >= 3, f"round {number} has {rounds.count(number)} vertices")
    step(f"{len(anchors)} anchors and {len(slots)} vertices of the DAG, as members have them")


def check_proof(observer, digest, cluster):
    """`dsn verify-proof` believes it, and nothing that was changed."""
    proof = observer.get(f"/v1/transactions/{digest}/proof")

    def verify(**changed):
        return subprocess.run([cluster.tool("dsn"), "verify-proof", "--committee", cluster.committee],
                              input=json.dumps(dict(proof, **changed)), capture_output=True, text=True, check=False)

    done = verify()
    check(done.returncode == 0 and digest in done.stdout, f"the proof of {digest}: {done.stdout}{done.stderr}")
    for name, value in (("transaction", b"another".hex()), ("offset", proof["offset"] + 1), ("pages", proof["pages"][:-1]),
                        ("certificate", proof["certificate"][:-2] + "ff"), ("headers", [])):
        done = verify(**{name: value})
        check(done.returncode == 1 and "not proven" in done.stderr, f"{name} changed: {done.returncode} {done.stdout}{done.stderr}")


def check_snapshot(observer, cluster):
    """What the observer has goes into a file, and from there into a new archive; a changed byte is seen, a cut file, too."""
    path, whole = cluster.directory / "snapshot", observer.last()

    def snapshot(*words, data=None):
        return subprocess.run([cluster.tool("dsn"), "snapshot", *words], input=data, capture_output=True, check=False)

    done = snapshot("export", "--export-url", f"http://127.0.0.1:{observer.port + 1}", "--committee", cluster.committee, "--to-id",
                    str(whole), "--output", path)
    check(done.returncode == 0, f"export: {done}")
    data = path.read_bytes()
    info = json.loads(snapshot("info", path).stdout)
    check((info["first"], info["last"], info["sealed"]) == (1, whole, True), f"info: {info}")
    middle = len(data) // 2
    for wrong in (data[:-1], data[:middle], data[:middle] + bytes([data[middle] ^ 1]) + data[middle + 1:]):
        check(snapshot("info", data=wrong).returncode == 1, "a damaged file is taken for a good one")
    done = snapshot("import", "--committee", cluster.committee, "--data-dir", cluster.directory / "third", data=data)
    check(done.returncode == 0 and f"pre-blocks 1 to {whole} imported" in done.stdout.decode(), f"import: {done}")
    third = Observer(cluster, "third", cluster.base + 4)
    check(third.get("/v1/preblocks/1")["digest"] == observer.get("/v1/preblocks/1")["digest"], "another first pre-block")
    until(lambda: third.last() > whole, 60, lambda: f"it goes on behind the snapshot: {third.last()} {third.process.tail()}")
    step(f"a snapshot of {whole} pre-blocks, {len(data)} bytes: written, checked, the beginning of another observer")


def check_liars(observer, cluster):
    """Who changes a byte, leaves a pre-block out or keeps back what is new is named in the log, and left for the next."""
    urls = []
    for number, lie in enumerate(("byte", "drop", "stop")):
        port = cluster.base + 6 + 10 * number
        cluster.spawn([cluster.build / "tests/cluster/liar", cluster.url(2 + number, EXPORT), f"127.0.0.1:{port}", lie,
                       str(5 + 10 * number)], f"liar-{lie}")
        until(lambda port=port: is_listening(port), 60, lambda: "a liar listens")  # else it is passed over
        urls.append(f"http://127.0.0.1:{port}")
    misled = Observer(cluster, "misled", cluster.base + 8, "--export-url", ",".join([*urls, cluster.url(4, EXPORT)]))
    until(lambda: misled.last() >= observer.last(), 120, lambda: f"it has the true chain: {misled.last()} {misled.process.tail()}")
    log = (cluster.directory / "misled.log").read_text()
    for url, words in zip(urls, ("pre-block 5: .*going to the next", "sent sub-DAG 16 after 14", "kept pre-blocks from 25 on back")):
        check(re.search(rf"{url}.*{words}", log), f"{url} is not named: {log}")
    check(misled.get("/v1/preblocks/30")["digest"] == observer.get("/v1/preblocks/30")["digest"], "another chain")
    step("three liars are named and left")


def check_receipts(observer, acknowledged):
    for receipt in acknowledged:
        digest = hashlib.blake2b(receipt.transaction, digest_size=32).hexdigest()
        found = observer.get(f"/v1/transactions/{digest}")
        places = [(place["preblock"], place["position"]) for place in found["places"]]
        check(places == [(receipt.index, receipt.position)], f"{digest}: at {places}, not {receipt.index}, {receipt.position}")
        check(bytes.fromhex(found["data"]) == receipt.transaction, f"another transaction: {found}")


def check_recount(observer, items):
    """The index has every transaction of these pre-blocks at its places, and at no others."""
    counted = {}
    for item in items:
        for position, transaction in enumerate(item.transactions):
            counted.setdefault(hashlib.blake2b(transaction, digest_size=32).hexdigest(), []).append((item.id, position))
    for digest, places in counted.items():
        found = [(place["preblock"], place["position"]) for place in observer.get(f"/v1/transactions/{digest}")["places"]]
        check(found == places, f"{digest}: at {found}, not {places}")
    step(f"the index is equal to a recount of {len(counted)} transactions")


def check_lists(observer, items):
    """All pre-blocks, page by page, are those that the listener has."""
    seen, path = [], "/v1/preblocks?limit=100"
    while path:
        page = observer.get(path)
        seen += page["items"]
        path = page["next"] and f"/v1/preblocks?limit=100&before={page['next']}"
    known = {item.id: item for item in items}
    check([item["index"] for item in reversed(seen)] == list(range(1, len(seen) + 1)), "a pre-block is missing or doubled")
    for item in seen:
        if item["index"] in known:
            check(item["digest"] == known[item["index"]].digest.hex(), f"pre-block {item['index']} is another one")
    middle = seen[len(seen) // 2]
    check(observer.get(f"/v1/preblocks/{middle['digest']}")["index"] == middle["index"], "by digest")
    check(observer.get(f"/v1/preblocks?time={middle['timestamp']}&limit=1")["items"][0]["index"] == middle["index"], "by time")


def check_answers_under_load(observer, cluster):
    """While members send more than it takes."""
    flood = cluster.spawn([cluster.tool("dsn-spammer"), "--transactions-url", cluster.url(3, TRANSACTIONS), "--max-rate", "--group", "100",
                           "--size", "64"], "flood")
    begun = cluster.value(3, "preblock_index")
    until(lambda: cluster.value(3, "preblock_index") > begun + 20, 60, "the flood is ordered")
    for _ in range(5):
        until(lambda: observer.get("/v1/status"), 60, "an answer in the middle of a flood")
    flood.kill()
    step("under a flood it answers")


def test(args, directory, clusters):
    cluster = Cluster(directory, args.build, count=4, flags=SLOW_ROUNDS)
    clusters.append(cluster)
    cluster.make_committee()
    cluster.start_all("--init")
    witness = cluster.listen(2)
    first = Observer(cluster, "first", cluster.base, "--export-url", f"{cluster.url(1, EXPORT)},{cluster.url(2, EXPORT)}")
    load = cluster.submit([1, 2, 3], "seen", "--interval", "20ms", "--window", "1")
    load.reach(20)
    events = Events(first)
    code, sent = first.ask("/v1/transactions", b"hello")
    check(code == 200 and sent["hash"] == hashlib.blake2b(b"hello", digest_size=32).hexdigest(), f"submitted: {code} {sent}")
    until(lambda: first.last() >= sent["preblock"], 30, "it is there")
    check(first.get(f"/v1/transactions/{sent['hash']}")["places"][0]["preblock"] == sent["preblock"], "and found by its hash")
    code, refused = first.ask("/v1/transactions/" + "00" * 32)
    check(code == 404 and refused["code"] == "not_found", f"what was never sent: {code} {refused}")
    check_proof(first, sent["hash"], cluster)
    story = Events(first, f"/v1/transactions/{sent['hash']}/events")
    until(lambda: story.seen and story.seen[0][1]["places"][0]["preblock"] == sent["preblock"], 30, "its own events")
    step("a transaction submitted through the observer is found by its hash, and proven")
    check_dag(first)
    second = Observer(cluster, "second", cluster.base + 2, "--export-url", f"http://127.0.0.1:{first.port + 1}")
    until(lambda: len(events.indexes()) > 20, 30, "events come")
    for _ in range(3):
        at = first.last()
        first.process.kill()
        first.start()
        until(lambda at=at: first.last() > at, 60, lambda: f"it goes on: {first.last()} {first.process.tail()}")
    indexes = events.indexes()
    check(indexes == list(range(indexes[0], indexes[0] + len(indexes))), f"events have a gap: {indexes}")
    again = Events(first, **{"Last-Event-ID": str(indexes[-1])})
    until(lambda: len(again.indexes()) > 20, 30, "events come again")
    missed = again.indexes()
    check(missed == list(range(indexes[-1] + 1, indexes[-1] + 1 + len(missed))), f"events behind {indexes[-1]}: {missed}")
    step("the observer was killed three times, and went on; who listens goes on where he was")
    cluster.kill9(1)
    check_snapshot(first, cluster)
    check_liars(first, cluster)
    at = first.last()
    until(lambda: first.last() > at + 20, 60, lambda: f"without member 1: {first.process.tail()}")
    step("member 1 was killed: another one is followed")
    listener = first.follow()
    acknowledged = load.stop()
    last = acknowledged[-1].index
    listener.reach(last)
    items = listener.stop()
    check_dense(items)
    witness.reach(last)
    check_same(listener.digests, witness.digests, "the observer and member 2")
    until(lambda: first.last() >= last and second.last() >= last, 60, "both observers have all")
    for observer in (first, second):
        check_receipts(observer, acknowledged[:: max(1, len(acknowledged) // 200)])
        check_lists(observer, items)
    step(f"{len(acknowledged)} receipts, {len(items)} pre-blocks: found where they are, at both observers")
    check_recount(first, items)
    check_answers_under_load(first, cluster)


if __name__ == "__main__":
    main(__doc__, test)

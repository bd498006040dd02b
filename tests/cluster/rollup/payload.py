#!/usr/bin/env python3
"""Payload beside the inbox, with faults: `make demo` in mode `reveal` or `dal`, then, under load,

- reveal: the feeder is killed; every page on disk is lost while it is down, so that the rollup stands still, says which page
  it waits for, and goes on when the feeder is back; pages of long ago are asked for by their hash;
- dal: slots are stolen, attested late, and never, and blocks that published some are undone;
- both: sequencer and rollup node killed; and a quorum goes back to the inbox, at once, and out again, after notice.

At the end the rollup has applied every pre-block exactly once and in order, as in rollup.py."""

import hashlib
import json
import os
import pathlib
import signal
import sys
import time

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[3]))
from tests.lib.harness import ScriptCluster, check, check_dense, main, step, until
from tests.lib.pace import SLOW_ROUNDS
from tests.lib.rollup import FLAGS, Rollup, all_applied, check_history
from tests.lib.short import short_or_full
from tests.lib.web import answer_of, send
from tests.cluster.rollup.rollup import demo

NOTICE = 6  # levels
BLOCKS = "--block-time 300ms"
FAULTS = "slot_stolen=20%,slot_late=25%:2,slot_lost=20%,slot_garbage=10%,dal_down=8%:6,slot_early=15%,reorg=4%:2,seed=5"
FAULTS_SEEN = ("slots_stolen", "slots_late", "slots_lost", "slots_garbage", "dal_node_down", "slots_early", "reorgs")


def quorum_of(cluster):
    return range(1, cluster.count - (cluster.count - 1) // 3 + 1)


def feeder(cluster, path="/status"):
    return answer_of(f"http://127.0.0.1:{cluster.feeder_port}{path}")


def pages_are_lost(cluster, rollup):
    """What the rollup needs next is on no disk that it can read, and nobody serves it."""
    log, posts = cluster.directory / "rollup.log", cluster.directory / "sequencer.log"

    def count(path, text):
        return path.read_text(errors="replace").count(text)

    def waits():
        return count(log, "waiting for preimage")

    before = waits()
    while waits() == before:
        posted = count(posts, ": segment of pre-blocks")
        until(lambda posted=posted: count(posts, ": segment of pre-blocks") > posted, 60, "a header is on its way")
        cluster.script_kill9("feeder")
        for page in (cluster.directory / "pages").iterdir():
            page.unlink(missing_ok=True)
        level = rollup.level()
        until(lambda level=level: waits() > before or rollup.level() > level + 5, 60, "it was included")
        if waits() == before:  # it had been applied already
            cluster.script("start-feeder")
            rollup.goes_on("once more", count=1)
    at = rollup.applied()
    until(lambda: rollup.status().get("rollup_blocks_late", 0) > 3, 60, "the rollup node falls behind L1")
    until(lambda: "feeder" in (rollup.status().get("unready") or ""), 60, lambda: f"the sequencer says so: {rollup.status()}")
    check(rollup.applied() == at, "the rollup went on without a page")
    step(f"every page lost: pre-block {at} is the last; {log.read_text().splitlines()[-1].split('WARN ')[1]}")
    cluster.script("start-feeder")
    rollup.goes_on("the feeder is back")


def pages_of_before(cluster, items):
    """The manifest of the first pre-block, long gone from disk: by its hash, from the committee."""
    for page in (cluster.directory / "pages").iterdir():
        page.unlink(missing_ok=True)
    page = feeder(cluster, "/00" + items[0].payload.hex())
    check(hashlib.blake2b(page, digest_size=32).digest() == items[0].payload, f"the page is another one: {page.hex()}")
    check(json.loads(feeder(cluster))["read_again"] >= 1, f"it came from consensus: {feeder(cluster)}")
    step("a page that was deleted is read again from consensus")
    # Another feeder, which no consensus node answers, has it from this one.
    port = cluster.base + 8
    other = cluster.spawn([cluster.build / "sequencer/dsn-feeder", "--committee", cluster.committee, "--rollup-node-url", "",
                           "--export-url", "http://127.0.0.1:1", "--pages-dir", cluster.directory / "other-pages",
                           "--data-dir", cluster.directory / "other-feeder", "--rpc-port", port, "--peer-url",
                           f"http://127.0.0.1:{cluster.feeder_port}"], "other-feeder")
    until(lambda: "pages on port" in other.log.read_text(), 30, "the other feeder is there")
    check(answer_of(f"http://127.0.0.1:{port}/00{items[0].payload.hex()}") == page, "a peer gives another page")
    other.signal(signal.SIGTERM)
    check(other.wait(20) == 0, f"the other feeder ends: {other.tail()}")
    step("and another feeder has it from this one")


def headers_ahead(cluster, items):
    """A feeder with a full disk still serves the headers that a certificate ahead of it makes the kernel ask for."""
    url = f"http://127.0.0.1:{cluster.base + 8}"
    full = cluster.spawn(cluster.feeder_command(cluster.base + 8, "http://127.0.0.1:1", "--disk", "1MiB",
                                                "--pages-dir", cluster.directory / "full-pages",
                                                "--data-dir", cluster.directory / "full-feeder", nodes=[3]), "full-feeder")

    def get(path):
        return answer_of(url + path)

    until(lambda: "pages on port" in full.log.read_text() and json.loads(get("/status"))["bytes"] >= 2**20, 60, "it is full")
    item = items[json.loads(get("/status"))["last"] + 30]
    header = get("/00" + item.digest.hex())
    check(hashlib.blake2b(header, digest_size=32).digest() == item.digest, f"another header: {header.hex()}")
    check(json.loads(get("/status"))["last"] < item.id, "it wrote payload beyond its limit")
    full.signal(signal.SIGTERM)
    check(full.wait(20) == 0, f"the full feeder ends: {full.tail()}")
    step("a full feeder serves a header ahead of its pages")


def a_quorum_withholds(cluster, rollup):
    """A quorum signs a pre-block and gives nobody its payload. In this mode they can stop the rollup, and nothing in the
    inbox helps, not even the way back to it; only the pages do."""
    index, digest = rollup.applied(), rollup.value("/digest")
    keys = [cluster.home(member) / "key" for member in quorum_of(cluster)]
    address = json.loads(rollup.get(cluster.rollup_port, "/global/smart_rollup_address"))
    bundle, *pages = cluster.run(cluster.build / "tests/cluster/withhold", cluster.committee, address, index, digest,
                                  *keys).stdout.split()
    rollup.post(cluster.rollup_port, "/local/batcher/injection", [bundle])
    names = ["00" + hashlib.blake2b(bytes.fromhex(page), digest_size=32).hexdigest() for page in pages]
    log = cluster.directory / "rollup.log"
    until(lambda: f"waiting for preimage {names[0]}" in log.read_text(errors="replace"), 60, "the rollup says which page")
    level = rollup.level()
    change(cluster, rollup, 3, "--mode", "inbox")
    time.sleep(3)
    check(rollup.level() == level, "the rollup went on without the page")
    # What the committee makes at that place is another pre-block.
    cluster.submit([3], "after", "--count", "1").finish()
    for name, page in zip(names, pages):
        part = cluster.directory / "pages.part"
        part.write_bytes(bytes.fromhex(page))
        part.rename(cluster.directory / "pages" / name)
    until(lambda: rollup.applied() == index + 1, 60, lambda: f"it goes on with them: {rollup.applied()}")
    until(lambda: rollup.value("/settings")[:2] == "00", 60, "and takes the way back to the inbox")
    step(f"a quorum withheld pre-block {index + 1}: all stood still until its {len(pages)} pages were there")
    until(lambda: "ALARM" in (cluster.directory / "sequencer.log").read_text(errors="replace"), 60, "the sequencer says so")
    until(lambda: cluster.status(3).get("rollup_node") == "other_history", 60, "and so do the members")


def reveal(cluster, rollup):
    cluster.script_kill9("feeder")
    until(lambda: "feeder" in (rollup.status().get("unready") or ""), 60, lambda: f"no feeder: {rollup.status()}")
    cluster.script("start-feeder")
    rollup.goes_on("feeder killed")
    set_faults(cluster, "reorg=30%:2")
    rollup.goes_on("blocks are undone", count=20)
    check(set_faults(cluster, "")["counts"]["reorgs"] > 0, "some were")
    os.environ["ROLLUP_ARGS"] = BLOCKS
    cluster.script_kill9("rollup")
    cluster.script("start-rollup")
    rollup.goes_on("a rollup node that waits for pages")
    set_faults(cluster, "page_late=100%:3,page_lost=1%:2")
    rollup.goes_on("every page comes late", count=20)
    until(lambda: json.loads(rollup.get(cluster.rollup_port, "/admin/faults"))["counts"]["pages_lost"], 60, "one is refused")
    check(set_faults(cluster, "")["counts"]["pages_late"] >= 20, "they were late")
    rollup.goes_on("and some only when they are asked for again", count=20)
    pages_are_lost(cluster, rollup)


def set_faults(cluster, text):
    url = f"http://127.0.0.1:{cluster.rollup_port}/admin/faults"
    return json.loads(answer_of(url, text.encode()))


def slots_by_name(cluster, rollup):
    """What a DAL node says of a slot: one that the sequencer published, and one of our own."""
    def get(path):
        return json.loads(rollup.get(cluster.rollup_port, path) or "null")

    def attested():
        """One of the sequencer's; some were lost to the faults, and the oldest may expire between two requests."""
        for item in get("/publisher/1/local/dal/injected/operations/statuses"):
            if item["status"]["status"] == "included":
                found = f"/levels/{item['status']['layer1']['level']}/slots/{item['status']['operation']['slot_index']}"
                if get(found + "/status") == {"kind": "attested", "attestation_lag": 2}:
                    answers = get(found + "/pages"), get(found + "/content")
                    if all(answers):
                        return answers
        return None

    pages, content = until(attested, 60, "a slot was published and attested")
    check(len(pages) == 96 and "".join(pages) == content, "the pages are the slot's")
    check(bytes.fromhex(pages[0]).startswith(b"DSN2"), f"another content: {pages[0][:80]}")

    def publish():
        reply = send(f"http://127.0.0.1:{cluster.rollup_port}/slots?slot_index=150", b"\0\0\0\4mine")
        check(reply.status in (200, 503), f"a slot of our own: {reply}")
        # 503 is the last of the faults: the node is away for some levels more.
        return json.loads(reply.body) if reply.status == 200 else None

    begun = rollup.level()
    check("commitment" in until(publish, 60, "the DAL node takes a slot"), "a commitment")
    until(lambda: any(get(f"/levels/{level}/slots/150/status") not in (None, "unpublished")
                      for level in range(begun, rollup.level() + 1)), 60, "it is published")


def dal(cluster, rollup):
    def admin(text):
        return set_faults(cluster, text)

    def counts():
        return json.loads(rollup.get(cluster.rollup_port, "/admin/faults"))["counts"]

    check("through the batcher's" not in (cluster.directory / "sequencer.log").read_text(errors="replace"), "a separate node publishes")
    admin(FAULTS)
    rollup.goes_on("slots stolen, late, lost and damaged, the DAL node away", count=40)
    until(lambda: all(counts()[what] > 0 for what in FAULTS_SEEN), 90, lambda: f"each of them happened: {counts()}")
    admin("")
    slots_by_name(cluster, rollup)


def change(cluster, rollup, number, *flags):
    """Other settings, signed by a quorum of the members, through the inbox."""
    dsn, file = [cluster.tool("dsn"), "settings"], cluster.directory / f"change-{number}.json"
    address = json.loads(rollup.get(cluster.rollup_port, "/global/smart_rollup_address"))
    cluster.run(*dsn, "propose", "--rollup", address, "--number", number, "--until", 1000000, "--notice", NOTICE, "--output",
                file, *flags)
    message = [*dsn, "message", "--committee", cluster.committee, file]
    for member in quorum_of(cluster):
        done = cluster.run(*message, code=2)
        check(f"{len(quorum_of(cluster))} are needed" in done.stderr, f"a message without a quorum: {done.stderr}")
        cluster.run(*dsn, "sign", "--committee", cluster.committee, "--key", cluster.home(member) / "key", file)
    rollup.post(cluster.rollup_port, "/local/batcher/injection", [cluster.run(*message).stdout.strip()])


def back_and_out_again(cluster, rollup, flags):
    def mode():
        return rollup.status().get("payload_mode")
    was = mode()
    change(cluster, rollup, 1, "--mode", "inbox")
    until(lambda: mode() == 0, 60, "payload comes through the inbox")
    rollup.goes_on("a quorum went back to the inbox")
    at = rollup.level()
    change(cluster, rollup, 2, *flags)
    until(lambda: mode() == was, 60, "and beside it again")
    check(rollup.level() >= at + NOTICE, "after notice")
    rollup.goes_on("and out again")


def check_ways(cluster, rollup):
    """The sequencer says where payload is: on the way of this mode, and on no other."""
    def way(name=cluster.mode):
        return rollup.status()["ways"][name]

    until(lambda: way()["published"] > 0, 60, lambda: f"some is published: {way()}")
    until(lambda: way()["applied"] > 30 * 60000, 60, lambda: f"the large ones are applied: {way()}")
    check((way()["tez"] > 0) == (cluster.mode == "dal") and way("inbox")["tez"] > 0, f"fees: {rollup.status()}")
    check(not any(way("dal" if cluster.mode == "reveal" else "reveal").values()), f"another way: {rollup.status()}")
    until(lambda: f"payload: {cluster.mode}: bytes waiting" in (cluster.directory / "sequencer.log").read_text(errors="replace"),
          60, "the log names this mode's backlog")


def test(args, directory, clusters):
    cluster = ScriptCluster(directory / "local", args.build, count=short_or_full(4, 7))
    clusters.append(cluster)
    cluster.mode = args.mode
    cluster.directory.mkdir()
    # As octez is: the node ends at the first page that is refused.
    os.environ |= {"ROLLUP_ARGS": f"{BLOCKS} --exit-on-missing-page", "NOTICE": str(NOTICE)}
    os.environ["NODE_ARGS"] = " ".join(["--backlog-levels 0", *SLOW_ROUNDS])  # the load goes on while the rollup is stopped
    demo(cluster)
    rollup = Rollup(cluster)
    listener = cluster.verify(3, flags=["--certified"])
    load = cluster.submit([3, 4], "payload", "--interval", "50ms", "--window", "1", size=9000)
    rollup.goes_on("load")
    # A pre-block of more pages than one message-driven step of the state ahead of L1 takes.
    cluster.submit([cluster.count], "large", "--count", "30", "--window", "30", size=60000).finish()
    rollup.goes_on("large pre-blocks", count=10)
    check(rollup.optimistic("/index"), "there is a state ahead of L1")
    check(rollup.status()["divergences_total"] == 0, f"divergences: {rollup.status()}")
    check_ways(cluster, rollup)
    {"reveal": reveal, "dal": dal}[args.mode](cluster, rollup)
    for name in ("sequencer", "rollup"):
        cluster.script_kill9(name)
        cluster.script(f"start-{name}")
        rollup.goes_on(f"{name} killed")
    back_and_out_again(cluster, rollup, FLAGS[args.mode])
    items = all_applied(rollup, listener, load.stop()[-1].index)
    check_dense(items)
    check_history(rollup, items)
    until(lambda: all(rollup.optimistic(path) == rollup.value(path) for path in ("/index", "/state/app/root")), 60,
          lambda: f"the state ahead of L1 is the rollup's: {rollup.status()}")
    check(rollup.status()["divergences_total"] == 0, f"divergences: {rollup.status()}")
    if args.mode == "reveal":
        pages_of_before(cluster, items)
        headers_ahead(cluster, items)
        a_quorum_withholds(cluster, rollup)
    cluster.script_kill()


def options(parser):
    parser.add_argument("--mode", choices=("reveal", "dal"), default="reveal")


if __name__ == "__main__":
    main(__doc__, test, options)

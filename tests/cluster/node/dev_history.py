#!/usr/bin/env python3
"""`dsn dev` for an author: funded accounts, outcome lines, reloads, `dsn advance`, `dsn rewind`, and upgrades."""

import argparse
import datetime
import http.server
import json
import pathlib
import re
import shutil
import struct
import sys
import threading
import time
from collections.abc import Iterator

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[3]))
from tests.lib.dev_author import ALICE, OTHER, Author
from tests.lib.dev_network import Dev, fails, finalize
from tests.lib.harness import ROOT, Process, check, free_port_base, main, step, until
from tests.lib.package import javascript
from tests.lib.web import answer_of, ask, fetch, send
from tests.lib.wrapped import GUEST

import dsn  # isort: skip
from dsn.address import base58_encode  # isort: skip

DAY = 86400
WAIT = 300
WRONG_CHAIN = -8  # of libdsn
SECTION = b"\0\2\1x"  # an empty custom section, which makes another file of a kernel


def funds_and_outcomes(author: Author) -> None:
    author.put(author.payments)
    author.launch("--funded").ready()
    check("  1000 tez\n" in author.run(f"dsn table balance {ALICE}"), "Alice has funds when the URL is printed")
    author.call(f"pay 600 tez to {OTHER}", "--final")
    author.shows(rf'pre-block \d+: applied "pay 600 tez to {OTHER}" by {ALICE}\n')
    author.call(f"pay 600 tez to {OTHER}", code=1)
    author.shows(r'pre-block \d+: failed "pay 600 tez .*: \w')
    check(all(" dev: " in line for line in author.log().splitlines()), f"internal lines: {author.log()}")
    step("the accounts have funds, and each outcome has a line")


def reloads(author: Author) -> None:
    cursor = author.cursor()
    author.put(author.payments + SECTION)
    author.shows(r"replayed 2 transactions and 3 other outcomes: 1 failed, 0 changed their result\n")
    check(author.has_gap(cursor), "a stream from before the reload gets gap")
    check(not author.has_gap(author.cursor()), "a later one does not")
    author.put((author.build / "tests/kernel/kernel_calls.wasm").read_bytes())
    author.shows(r"replayed 4 transactions.*: [1-9]\d* failed, [1-9]\d* changed their result.*\n.* dev:   pre-block ")
    author.put(author.payments)
    until(lambda: author.log().count("replayed ") == 3, 60, author.log)
    step("a reload is summed up, and open streams notice it")


def others_keep_their_time(author: Author) -> None:
    """While the network is a day ahead."""
    base = free_port_base(20)
    author.run(f"dsn committee new --dir real --nodes 1 --port-base {base}")
    real = author.directory / "real"
    node = Process(["env", f"DSNDEV_CLOCK={author.directory}/net/clock", author.build / "consensus/node/dsn-node",
                    "--init", "--committee", real / "committee.json", "--data-dir", real / "data",
                    "--key", real / "node-1/key", "--network-key", real / "node-1/network-key"], real / "log")
    try:
        ready = until(lambda: re.search(r"(\S+)Z INFO node: ready", node.log.read_text()), 60, node.tail)
    finally:
        node.kill()
    logged = datetime.datetime.fromisoformat(ready[1] + "+00:00").timestamp()
    check(logged < time.time() + DAY / 2 and "DSNDEV_CLOCK: ignored" in node.log.read_text(), node.tail())
    step("a node that dsn dev has not started ignores its clock")


def advances_and_rewinds(author: Author) -> None:
    kept, balances = author.rollup("preblock"), author.run("dsn table balance")
    signed = author.call(f"pay 1 tez to {OTHER}", "--sign-only").strip()
    author.run(f"dsn bridge deposit 7 {OTHER} --source {OTHER}; dsn advance 1d")
    check(author.rollup("time_ms") / 1000 > time.time() + DAY - 600, "the sequencer's time")
    others_keep_their_time(author)
    check("expired" in author.run(f"dsn call --signed {signed}", 1), "a call of yesterday")
    author.run("dsn outcome item-4 --final --timeout 1m")
    check(author.on_l1("/forced") == b"", "the deposit was ordered, and not forced")
    author.call(f"withdraw 1 tez to {OTHER}", "--final")
    until(lambda: "executable" in author.run("dsn bridge withdrawals"), 60, "the withdrawal can be executed")
    author.run("dsn advance 11d")
    check("executable" not in author.run("dsn bridge withdrawals"), "L1 lets a withdrawal's message expire")
    step("dsn advance expires calls and withdrawals")

    cursor = author.cursor()
    for command, code, words in (("rewind 999", 2, "expected at most"), ("rewind", 2, "PREBLOCK"),
                                 ("advance 1.5s", 2, "whole"), ("advance 3650d", 2, "at most 3650 days"),
                                 (f"advance 1d --rollup-node-url 127.0.0.1:{author.base + 4}", 1, "no dsn dev")):
        check(words in author.run("dsn " + command, code), command)
    author.run(f"dsn rewind {kept}")
    check(author.run("dsn table balance") == balances, "the state of that pre-block")
    check(author.rollup("time_ms") / 1000 < time.time() + 600, "and its time")
    check(author.has_gap(cursor), "a stream from beyond the new end gets gap")
    author.call(f"pay 2 tez to {OTHER}", "--final")
    check(author.on_l1("/log") == struct.pack(">Q", 3), "the later deposit is gone")
    step("dsn rewind returns to a pre-block, and the network goes on")


def advance(author: Author, duration: str) -> int:
    said = author.run(f"dsn advance {duration}")
    index = int(re.findall(r" UTC in pre-block (\d+)\n", said)[0])
    newest = json.loads(answer_of(author.url + "/v1/status"))["archive"]["last"]
    check(newest == author.rollup("preblock") == index, f"the observer and the sequencer have it: {said}")
    return index


def returns_to_an_advance(author: Author) -> None:
    kept, before = author.rollup("preblock"), author.run("dsn table balance")
    snapshot = advance(author, "1d")
    check(snapshot == kept + 1, "an advance without timers makes a pre-block")
    outcomes = json.loads(answer_of(f"{author.url}/v1/outcomes?after={kept}"))["outcomes"]
    check(outcomes == [], f"the application gets nothing: {outcomes}")
    author.call(f"pay 1 tez to {OTHER}")
    author.run(f"dsn advance 1d; dsn rewind {snapshot}")
    check(round((author.rollup("time_ms") / 1000 - time.time()) / DAY) == 1, "the time of the first advance")
    check(author.run("dsn table balance") == before, author.log())
    author.run(f"dsn rewind {kept}")
    step("a rewind returns to the state just after an advance")


def clients_follow(author: Author) -> None:
    signer, action = dsn.TezosSigner((author.directory / "net/alice.key").read_text()), f"pay 1 tez to {OTHER}"
    caller, watcher, reader = (dsn.Rollup(author.url) for _ in range(3))
    kept = caller.call(signer, action).preblock
    author.run("dsn advance 2d")
    with watcher.events() as stream:
        for _ in range(3):
            check(caller.call(signer, action).status == "applied", "a call after dsn advance")
        reader.outcome(caller.deposit(OTHER, 1_000_000).id)
        author.run(f"dsn rewind {kept}")
        check(caller.history(ALICE).outcomes[0].preblock == kept, "the history after dsn rewind")
        check(caller.dry_run(signer, action).status == "applied", "a call after dsn rewind")
        next(update for update in stream if update.name == "gap")
    check(watcher.tables(), "a read after the gap")
    check(reader.table("balance").get(ALICE), "a read by an object that has only asked for an outcome")

    script = shutil.copy(pathlib.Path(__file__).with_name("dev_clients.mjs"), javascript(author.directory / "js"))
    author.run(f"node {script} {base58_encode(bytes.fromhex('0d0f25d9'), signer.public_key)} '{action}'")
    step("the clients sign with the new time, and wait for no deleted outcome")


def ids_and_cursors(author: Author) -> None:
    signer, action = dsn.TezosSigner((author.directory / "net/alice.key").read_text()), f"pay 1 tez to {OTHER}"

    def client() -> dsn.Rollup:
        return dsn.Rollup(author.url, store=author.directory / "calls.db")

    def balance_after_paying() -> int:
        check(client().call(signer, action, id="order-1", wait=WAIT).ok, "the payment")
        status = client().resume_call("order-1", final=True, wait=WAIT)
        check(status and status.status == "applied", f"{status}")
        return int(client().table("balance").get(OTHER).value["balance"])

    kept, paid = client().call(signer, action).preblock, balance_after_paying()
    check(balance_after_paying() == paid, "the same id pays once")
    page = client().table("balance").page(limit=1)
    author.run(f"dsn rewind {kept}")
    says_changed(client().table("balance").page(cursor=cursor) for cursor in [page.cursor])
    says_changed(client().events(after=index, history=page.history) for index in [page.preblock])
    check(balance_after_paying() == paid, "a payment that was undone is made again")
    step("a rewind leaves no false payment, and ends a table's cursor")


def says_changed(preblocks: Iterator[object]) -> None:
    try:
        check(False, f"it goes on with {next(preblocks)}")
    except dsn.Refused as refusal:
        check(refusal.code == "wrong_chain", f"{refusal}")


def table_stops(author: Author, old: str) -> None:
    """Its first page is of the history `old`, and the second request reaches the rewound sequencer."""
    class Handler(http.server.BaseHTTPRequestHandler):
        def do_GET(self) -> None:
            reply = send(author.url + re.sub(r"limit=\d+", "limit=1", self.path))
            self.send_response(reply.status)
            self.send_header("DSN-History", old)
            self.end_headers()
            self.wfile.write(reply.body)

    with http.server.HTTPServer(("127.0.0.1", 0), Handler) as server:
        threading.Thread(target=server.serve_forever, daemon=True).start()
        table = Process([author.build / "cli/dsn", "table", "balance", "--sequencer-url",
                         f"http://127.0.0.1:{server.server_port}"], author.directory / "table.log")
        check(table.wait(60) == 3 and "chain has changed" in table.log.read_text(), table.tail())
        server.shutdown()


def followers_stop(author: Author) -> None:
    signer, action = dsn.TezosSigner((author.directory / "net/alice.key").read_text()), f"pay 1 tez to {OTHER}"
    rollup, network = dsn.Rollup(author.url), dsn.Network(author.url)
    kept, *_, last = (rollup.call(signer, action).preblock for _ in range(4))
    preblocks, rows = network.follow(last - 1, WAIT), rollup.table("balance").scan(page_size=1)
    digest, cursor, _ = next(preblocks).digest, author.cursor(), next(rows)
    export, committee = f"http://127.0.0.1:{author.base + 11}", author.directory / "net/committee.json"
    listen = [author.build / "cli/dsn-listener", "--export-url", export, "--from-id"]
    commands = {"listener": [*listen, last - 1, "--json"],
                "probe": [author.build / "tests/clients_c/libdsn_probe", committee, "follow", last - 1, export]}
    readers = [Process(command, author.directory / f"{name}.log") for name, command in commands.items()]
    for reader in readers:
        until(lambda reader=reader: digest in reader.log.read_text(), 60, reader.tail)
    until(lambda: "\ndsn_observer_listeners 1\n" in ask(author.url + "/metrics")[1], 60, "one stream is open")
    history = send(author.url + "/v1/rollup").headers["DSN-History"]
    has_said = threading.Event()

    def follow_idle() -> None:
        says_changed(network.follow(last, WAIT))
        has_said.set()

    threading.Thread(target=follow_idle, daemon=True).start()
    until(lambda: "\ndsn_observer_listeners 2\n" in ask(author.url + "/metrics")[1], 60, "a follower waits at the tip")
    author.run(f"dsn rewind {kept}")
    says_changed(preblocks)
    says_changed(rows)
    table_stops(author, history)
    while rollup.call(signer, action).preblock <= last:
        pass
    says_changed(network.follow(last, WAIT, digest=digest))
    until(has_said.is_set, 60, "a follower that has had no pre-block says that the chain has changed")
    check("bad_cursor" in ask(f"{author.url}/v1/outcomes?after={cursor}")[1], "a list goes on after a deleted outcome")
    readers += [Process([*listen, last, "--from-digest", digest, *flags], author.directory / f"from-{len(flags)}.log")
                for flags in ([], ["--committee", committee])]
    for reader in readers:
        check(reader.wait(60) == (reader.name == "dsn-listener") and "the chain has changed" in reader.log.read_text(),
              reader.tail())
    check(f"- {WRONG_CHAIN} " in readers[1].log.read_text(), readers[1].tail())
    step("followers, scans and lists say that the chain has changed, whether it is shorter or longer")


def repeats_an_upgrade(author: Author) -> None:
    (author.directory / "new.wasm").write_bytes(new := author.payments + SECTION)
    rollup = json.loads(answer_of(author.node + "/global/smart_rollup_address"))
    committee = "--committee net/committee.json"
    said = author.run(f"dsn upgrade propose --rollup {rollup} --number 1 --until 9000000 --kernel new.wasm "
                      "--output up.json; "
                      f"dsn upgrade sign {committee} --key net/node-1/key --kernel new.wasm up.json; "
                      f"dsn upgrade post {committee} --kernel new.wasm up.json")
    until(lambda: author.on_l1("/upgrade"), 60, "the announcement is on L1")
    author.run("dsn advance 6d; ! dsn upgrade status")
    author.run("dsn advance 2d")
    until(lambda: author.run("dsn upgrade status >/dev/null 2>&1 || echo waits") == "", 60, "the timelock ends")
    step("dsn advance ends the notice of a week")

    root = re.findall(r"[0-9a-f]{64}", said)[0]
    author.run(f"dsn committee next {committee} --rollup {rollup} --kernel {root} --output motion; "
               f"dsn committee sign {committee} --offline-key net/node-1/offline-key motion; "
               f"dsn committee submit {committee} --force motion")
    until(lambda: author.on_l1("/kernel/boot.wasm") == new, 60, "the new kernel runs")
    author.call(f"pay 3 tez to {OTHER}", "--final")
    last, balances = author.rollup("preblock"), author.run("dsn table balance")
    author.started[-1].stop()
    author.launch("--funded").ready()
    check(author.run("dsn table balance") == balances, "the same state, without further funds")
    author.call(f"pay 4 tez to {OTHER}", "--final")
    check("only from pre-block" not in author.log(), author.log())
    check(author.on_l1("/kernel/boot.wasm") == new, f"the upgrade is repeated: {author.log()}")
    author.started[-1].stop()
    step("a resumed network repeats its upgrade")

    author.put((author.build / "tests/kernel/kernel_upgrading_library.wasm").read_bytes())
    author.launch("--kernel-state", "/dsn").ready()
    until(lambda: int.from_bytes(author.on_l1("/dsn/index"), "big") > last, 60, author.log)
    until(lambda: fetch(f"{author.url}/v1/state?path=/index&timeout_ms=500&after={last}"), 60, author.log)
    author.started[-1].stop()
    step("a custom kernel that allows upgrades does not halt at the past one")


def wrapped(author: Author) -> None:
    author.put((author.build / GUEST).read_bytes())
    author.launch().ready()
    _, (first, _) = finalize(author.url, b"today")
    advance(author, "1d")
    finalize(author.url, b"tomorrow")
    check(author.on_l1("/count") == struct.pack("<I", 2), "the advance gives the guest no message")
    check(struct.unpack_from("<Q", author.on_l1("/dsn/wrapper"), 152)[0] > time.time() + DAY - 600, "the guest's time")
    author.run(f"dsn rewind {first}")
    finalize(author.url, b"again")
    check(author.on_l1("/count") == struct.pack("<I", 2), "the guest has the first and the last message")
    author.started[-1].stop()
    step("a wrapped kernel follows both commands")

    replays = author.directory / "net/sequencer-own/replays"
    shutil.copy(ROOT / "tests/golden/dev_clock_v1.bin", author.directory / "net/clock")  # three days
    shutil.copy(ROOT / "tests/golden/dev_replays_v1.bin", replays)  # five changes, two of them rewinds
    author.launch().ready()
    check(abs(author.rollup("time_ms") / 1000 - time.time() - 3 * DAY) < 600, "the time of a resumed network")
    check(author.rollup("rewinds") == 2, "its rewinds")
    check(replays.read_bytes()[:8] == struct.pack("<II", 1, 6), "another kernel counts as a change")
    author.started[-1].stop()
    fails(author.launch("--seats", 1), 2, "--seats", "was advanced")
    step("the stored clock and count of replays are read")


def test(args: argparse.Namespace, directory: pathlib.Path, started: list[Dev]) -> None:
    author = Author(args.build, directory, started)
    for part in (funds_and_outcomes, reloads, advances_and_rewinds, returns_to_an_advance, clients_follow,
                 ids_and_cursors, followers_stop, repeats_an_upgrade):
        part(author)
    (directory / "guest").mkdir()
    wrapped(Author(args.build, directory / "guest", started))


if __name__ == "__main__":
    main(__doc__, test)

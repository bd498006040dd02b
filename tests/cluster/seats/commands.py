#!/usr/bin/env python3
"""`dsn election` with wrong input, failing transfers and a member that lies.

Four nodes make the handovers, in which a quorum seats two keys by hand. Scripted members then replace the nodes."""

import fcntl
import json
import os
import pathlib
import re
import shutil
import socketserver
import sys
import threading
import time

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[3]))
from tests.lib.bond_interpreter import ACCUSER, OWNER, enter_pytezos
from tests.lib.bond_statements import TEZ, formats
from tests.lib.committee_record import committee_record
from tests.lib.harness import HTTP, PRIMARY, ROOT, WORKER, check, main, step
from tests.lib.living import LivingCluster
from tests.lib.origination_tools import recorded
from tests.lib.rollup_double import BLOCK, serve_as_rollup, settings
from tests.lib.seats_chain import BONDS, SEATS, SOURCES, Chain, bonds_with, serve, started

KNOCK_TRIAL, KNOCK_SEATS = 4, 5
QUOTA = "--quotas", "all:daily=5GB"


class Network(LivingCluster):
    def __init__(self, directory, build):
        super().__init__(directory, build, 4)
        self.make_committee()
        self.chain, self.keys, self.answers = Chain(directory), {}, {}
        self.proposal = directory / "proposal"
        self.digest = formats.digest(bytes.fromhex(committee_record(self.committee))).hex()

    def committee_arguments(self):
        return [*super().committee_arguments(), "--stakes", "3,3,3,3"]

    def dsn(self, text, *words, code=0):
        done = self.run_until(lambda done: "no member of epoch" not in done.stderr, "env",
                              f"DSN_COMMITTEE={self.directory / 'operator.json'}", "DSN_SOURCE=alice",
                              f"DSN_OCTEZ_CLIENT={self.chain.client}", self.tool("dsn"), *words)
        check(done.returncode == code and text in done.stdout + done.stderr, f"expected {code} and {text!r}: {done}")
        return done.stdout

    def open(self, text, seats, *flags, code=0):
        return self.dsn(text, "election", "open", "--output", self.proposal, "--seats", seats, *flags, code=code)

    def script(self, n, port=PRIMARY):
        """Machine n gives `answers[n, kind]` to a pre-TLS request, or nothing if that is None."""
        answers = self.answers

        class Handler(socketserver.StreamRequestHandler):
            def handle(self):
                if head := self.rfile.read(40):
                    self.rfile.read(int.from_bytes(head[36:], "little"))
                    if (answer := answers.get((n, head[3]), "")) is not None:
                        self.wfile.write(len(answer.encode()).to_bytes(4, "little") + answer.encode())

        class Server(socketserver.ThreadingTCPServer):
            allow_reuse_address = daemon_threads = True

            def handle_error(self, *_):
                """A node has tried to open a link."""

        server = Server(("127.0.0.1", self.port(n, port)), Handler)
        threading.Thread(target=server.serve_forever, daemon=True).start()


def serve_wrapped(net, mode=0):
    """A rollup node whose wrapper has every flag, among them that it has a committee."""
    values = {"/hash": BLOCK, "/dsn/wrapper": b"DSNW".hex() + "ff" * 220, "/dsn/mode": f"{mode:02x}",
              "/dsn/settings": settings(mode), "/dsn/authorities/0": committee_record(net.committee)}
    return serve(0, lambda request: json.dumps(next((values[end] for end in values if request.path.endswith(end)),
                                                    None)))


def opening(net):
    chain, flags = net.chain, ("--bonds", BONDS, *QUOTA)
    net.dsn("no open election", "election", "status", code=2)
    chain.bonds = bonds_with({})
    net.open("another network", 2, *flags, code=2)
    chain.bonds = bonds_with({}, net.digest, 18 * 86400)
    net.open("--seat-quota: expected 1kB..23477kB", 2, *flags, "--seat-quota", "23478kB", code=2)
    net.open("--seat-quota: expected 1kB..", 2, *flags, "--seat-quota", 999, code=2)
    net.open("--seats: expected", 256, *flags, code=2)
    net.open("notice of", 3, *flags, code=2)
    net.open("not declared as wrapped", 6, *flags, code=2)
    net.open("--stake: expected less than half", 1, *flags, "--stake", 6, "--wrapped", code=2)
    net.open("period in seconds", 2, *flags, "--period", "1h", code=2)
    net.open("expected a rollup node", 6, *flags, "--wrapped", code=2)
    plain = f"http://127.0.0.1:{serve_as_rollup(committee_record(net.committee), lambda: 1)}"
    net.open("is not wrapped", 6, *flags, "--wrapped", "--rollup-node-url", plain, code=2)
    net.open("the code of seats.tz", 2, *flags, "--contract", BONDS, code=2)
    script, chain.scripts[BONDS] = chain.scripts[BONDS], recorded()["bonds"]["script"]
    net.open("the code of bonds_v2.tz", 2, *flags, code=2)
    chain.scripts[BONDS] = script
    check(chain.operations == 0 and not net.proposal.exists(), "a refused command has had an effect")

    net.open(f"originated {SEATS}", 2, *flags)
    net.open(f"--bonds: expected {BONDS}", 2, *QUOTA, "--contract", SEATS, "--bonds", SEATS, code=2)
    net.open("NOT GUARDED", 2, *QUOTA, "--contract", SEATS, "--stake", 3, "--wrapped",
             "--rollup-node-url", serve_wrapped(net))
    quota = "--contract", SEATS, "--mode"
    check("at most 40 tez a day in mode inbox" in net.open("seat quota: 11738 kB", 2, *quota, "inbox"), "the cost")
    net.open("seat quota: 1370995 kB", 2, *quota, "dal", "--posting-accounts", 2)
    net.open("--mode: expected inbox", 2, *quota, "dal", "--rollup-node-url", serve_wrapped(net), code=2)
    net.open("--mode: expected dal", 2, *quota, "reveal", "--rollup-node-url", serve_wrapped(net, 2), code=2)
    net.open("LOCAL", 2, *flags, "--contract", SEATS, "--local", "--minimum", 5)
    for n in 1, 2, 3:
        said = net.operate("sign", net.proposal, *net.alone(n))
        check(f"ELECTION {SEATS}: 2 seats" in said and "KERNEL" not in said, said)
        check("NEW CONTRACT" in said, said)
    net.operate("submit", net.proposal)
    net.handed_over()
    step("open refuses unsafe terms before it spends anything")


def joining(net):
    net.dsn("--ip: expected", "election", "join", "--ip", "localhost", "--dir", net.home(5), code=2)
    net.dsn("unicast", "election", "join", "--ip", "0.0.0.0", "--dir", net.home(5), code=2)
    for n in 5, 6, 7:
        join = "election", "join", "--ip", "127.0.0.1", "--port-base", net.port(n, 0), "--dir", net.home(n)
        net.keys[n] = re.search(r"key (\w+)", net.dsn("name seat-", *join))[1]
    net.dsn("exists already", *join, code=2)
    for n in 5, 6:
        net.script(n)
        net.operate("submit", net.motion("--add", net.member_file(n), signers=[1, 2, 3, 4]))
        net.handed_over()
        net.answers[n, KNOCK_TRIAL] = "I object"
    step("an elected member cannot veto a proposal")


def changing(net):
    change = "committee", "next", "--output", net.proposal
    net.dsn("namespaces: 0 to 1", *change, "--namespaces", 2)
    net.open("seat quota: 7825 kB", 3, "--local")
    net.dsn("not declared as wrapped", *change, "--remove", "node-1,node-2,node-3", code=2)
    net.open("expected at most 1", 1, code=2)
    net.open("the contract of the present terms", 0, "--contract", BONDS, code=2)
    net.dsn(f"--contract: expected {BONDS}", "bond", "deposit", "--contract", SEATS, "--candidate", "--tez", 5,
            "--proof", "00", code=2)
    net.open("1 seats of stake 2, minimum bond 5 tez", 1, "--stake", 2, "--remove", "seat-" + net.keys[5][:32])
    net.open("wrapped: namespaces 0 to 1", 9, "--local", "--wrapped", "--namespaces", 2, *QUOTA)
    net.proposal.write_bytes(net.proposal.read_bytes().replace(b"DSNSEATS\3\x09\2", b"DSNSEATS\3\x09\1"))
    for word in "sign", "submit":
        net.dsn("namespace 1 is not declared", "committee", word, net.proposal, *net.alone(1), code=2)
    check(net.open("the election ends", 0).count("leaves: seat-") == 2, "elected members stay")
    net.open("no member would remain", 0, "--remove", "node-1,node-2,node-3,node-4", code=2)
    for epoch, period, text in (441, "24h", "--contract"), (442, "24h", "4096 handovers"), (442, "25h", "--contract"):
        old = net.save(json.loads(net.committee.read_text()) | {"epoch": epoch})
        net.open(text, 2, *QUOTA, "--committee", old, "--period", period, code=2)
    net.dsn("--data-dir", "election", "pause", "--data-dir", net.directory, "--for", "1h", code=2)
    net.run("sh", "-c", 'umask 077; "$0" election pause --data-dir "$1"', net.tool("dsn"), net.data(1))
    check((net.data(1) / "election-pause").stat().st_mode & 0o004, "a node of another user cannot read the pause")
    step("every proposal must meet the terms")


def applying(net):
    chain, key, apply = net.chain, net.keys[7], ("election", "apply", "--dir", net.home(7))
    net.dsn("no node", *apply, code=1)
    net.script(7)
    net.dsn("worker port", *apply, code=1)
    net.script(7, WORKER)
    net.dsn("no member has", *apply[:3], net.home(5), code=2)
    net.dsn("files of dsn election join", *apply[:3], net.home(1), code=2)
    for text, code, bond in ("at least 5 tez", 1, (OWNER, 5 * TEZ - 1, None)), ("owner", 2, (ACCUSER, 5 * TEZ, None)):
        chain.bonds = bonds_with({key: bond}, net.digest)
        net.dsn(text, *apply, code=code)
    others = [f"{n:064x}" for n in range(64)]
    chain.bonds = bonds_with({key: (OWNER, 5 * TEZ, None), others[0]: (ACCUSER, 9 * TEZ, None),
                              others[1]: (ACCUSER, 9 * TEZ, "(Some 5)")}, net.digest)
    items = "; ".join(f"Elt 0x{other} (Pair {9 * TEZ} 0x)" for other in others)
    chain.install(SEATS, f'Pair "{BONDS}" {{{items}}} {started(SEATS)}', SOURCES[2].read_text())
    net.dsn("stored on L1", *apply)
    check(set(chain.seats.entries()) ^ set(others) == {key, others[1]}, "a stale entry keeps a candidate out")
    step("apply needs a running node and a bond, and drops a stale entry")


def paying(net):
    chain, journal = net.chain, net.directory / "journal"
    pay = "election", "pay", "--journal-file", journal, "--days", 30, "--tez", 900
    chain.bonds = bonds_with({net.keys[5]: (OWNER, TEZ, None), net.keys[6]: (ACCUSER, 0, None)}, net.digest)
    net.dsn(f"due: 900 tez to {OWNER}", *pay, "--dry-run")
    chain.bonds = bonds_with({net.keys[5]: (OWNER, TEZ, None), net.keys[6]: (ACCUSER, 9 * TEZ, None)}, net.digest)
    net.dsn("nothing was sent", *pay, code=1)
    check(not chain.received, f"a run without a journal has sent {chain.received}")
    chain.unconfirmed = {OWNER}
    for receivers in [OWNER], [OWNER, ACCUSER], [OWNER, ACCUSER]:
        net.dsn("unknown: ", *pay, code=1)
        check([owner for owner, _ in chain.received] == receivers, f"{chain.received}")
    journal.write_text(journal.read_text().replace("unknown", "paid"))
    net.dsn("paid: ", *pay)
    net.dsn("the same --tez", *pay[:-1], 901, code=2)
    mistyped = journal.with_name("jornal")
    for _ in range(2):
        net.dsn("already for these days", *pay, "--journal-file", mistyped, code=2)
    os.utime(journal, (time.time() - 28 * 86400,) * 2)
    net.dsn("nothing was sent", *pay, "--journal-file", mistyped, code=1)  # the next month's payment
    mistyped.unlink()
    (_, longer), (_, shorter) = chain.received
    check(longer > shorter and 0 <= 900 * TEZ - longer - shorter <= 1, f"{chain.received}")
    shutil.copy(ROOT / "tests/golden/pay_journal_v1.json", journal)
    with journal.with_suffix(".lock").open() as lock:
        fcntl.flock(lock, fcntl.LOCK_EX)
        net.dsn("another command", *pay, code=1)
    net.dsn("paid: ", *pay)
    check(chain.received[2:] == [(ACCUSER, 299500000)], f"{chain.received}")
    step("pay divides by time, and sends no transfer twice")


def withholding(net):
    """Founders have stake 3 and seats stake 1, so F + 1 is 5 and a quorum 10."""
    def shares(*lapses, code=0, text="due: "):
        for n in range(1, 7):
            listed = [{"key": net.keys[seat], "from_ms": begin, "to_ms": end}
                      for members, seat, begin, end in lapses if n in members]
            net.answers[n, KNOCK_SEATS] = json.dumps({"version": 1, "lapses": listed})
        said = net.dsn(text, "election", "pay", "--journal-file", net.directory / "unused", "--tez", 900, "--dry-run",
                       code=code)
        return {owner: float(tez) for tez, owner in re.findall(r"due: (\S+) tez to (\w+)", said)}

    always = 0, 2**62
    paid = shares(((1, 5), 6, *always), ((1, 5), 6, *always), ((1, 2, 3), 6, 0, 1000))
    check(set(paid) == {OWNER, ACCUSER} and sum(paid.values()) > 899.99, f"stake F takes pay: {paid}")
    paid = shares(((1, 2), 6, *always), text=f"s of key {net.keys[6]}")
    check(set(paid) == {OWNER} and 450 <= paid[OWNER] < 900, f"a member without work is paid: {paid}")
    shares(((1, 2), 5, *always), ((3, 4), 6, *always), code=1, text="nobody to pay")
    net.answers[3, KNOCK_SEATS] = net.answers[4, KNOCK_SEATS] = None
    net.dsn("expected stake 10", "election", "pay", "--journal-file", net.directory / "unused", "--tez", 900, code=1)
    net.dsn("paid: ", "election", "pay", "--journal-file", net.directory / "journal", "--tez", 900)
    check(len(net.chain.received) == 3, f"{net.chain.received}")
    step("pay withholds the share of a lapse that stake F + 1 report")


def status(net):
    def answers(code, *documents):
        for n, document in enumerate(documents, 1):
            net.answers[n, KNOCK_SEATS] = json.dumps(document)
        said = net.dsn("ELECTION", "election", "status", code=code)
        check("\x1b" not in said, repr(said))
        return [line for line in said.splitlines() if not line.startswith("node-1: ")]

    candidates = [{"name": name, "mutez": "7000000", "address": "there", "answers": True} for name in "ba"]
    true = {"epoch": 3, "price_mutez": "5000000", "candidates": candidates}
    expected = answers(0, *[true] * 6)
    check(expected[-3:] == ["price of a seat: 5 tez", *(f"candidate {name}: 7 tez, at there" for name in "ba")],
          f"{expected}")
    lie = {"epoch": 3, "price_mutez": "1", "overdue": True, "candidates": candidates[::-1] * 99, "members": [0, {}],
           "problem": "\x1b[2J\nprice of a seat: 1 tez", "steps": [{"newcomer": "a", "signers": ["node-1"]}]}
    for document in lie, [], true | {"epoch": 4}:
        check(answers(0, document) == expected, f"one member changes the status with {document}")
    signers = ["node-3", "node-4", *("seat-" + net.keys[n][:32] for n in (5, 6))]
    late = true | {"overdue": True, "steps": [{"newcomer": "b", "signers": signers}]}
    said = answers(1, lie | {"overdue": False}, true, *[late] * 4)
    check(said[-3:] == ["next step: nobody leaves, b joins", "has not signed: node-1", "has not signed: node-2"],
          f"{said}")
    for asked, text in (False, "is being asked"), (True, "has not answered"):
        waiting = true | {"candidates": [candidates[0] | {"answers": False, "asked": asked}]}
        check(answers(0, *[waiting] * 6)[-1] == f"candidate b: {text}", f"asked: {asked}")
    answers(1, true, *[{"epoch": 3}] * 5)
    step("one member decides neither the status nor its exit code")


def tokens(net):
    seen, file = {}, net.directory / "token"
    file.write_text("t" * 32)
    file.chmod(0o600)
    for n in 2, 5:
        serve(net.port(n, HTTP), lambda request, n=n: seen.update({n: "t" * 32 in str(request.headers)})
              or json.dumps({"committee": "x" + "\u00e9" * 20}))
    for words in ("status", "--json", "--token-file"), ("doctor", *net.node_arguments(1)[3:], "--node-token-file"):
        seen.clear()
        net.dsn("node-2", *words, file, "--timeout", "20s", code=1)
        check(seen == {2: True, 5: False}, f"dsn {words[0]} sent tokens: {seen}")
    step("an elected member gets no token")


def test(args, directory, clusters):
    enter_pytezos(args.build, directory)
    net = Network(directory, args.build)
    clusters.append(net)
    net.start_all("--init")
    opening(net)
    joining(net)
    net.kill9(*net.members)
    for n in net.members:
        net.script(n)
    for part in changing, applying, paying, withholding, status, tokens:
        part(net)


if __name__ == "__main__":
    main(__doc__, test)

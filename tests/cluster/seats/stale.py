#!/usr/bin/env python3
"""Entries that count for more than their bonds keep candidates out of seats.tz, and not out of seats_v2.tz. A network
moves from the first to the second, and keeps its elected member.

The real contracts run in PyTezos' interpreter, and four nodes read them. No seat changes by a step."""

import pathlib
import re
import sys
import time

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[3]))
from tests.lib.bond_interpreter import ACCUSER, OWNER, enter_pytezos, possession
from tests.lib.bond_statements import TEZ, Key
from tests.lib.harness import check, main, step
from tests.lib.living import LivingCluster
from tests.lib.seats_chain import BONDS, NEXT_SEATS, SEATS, SOURCES, Chain, Seats, bonds_with, started
from tests.lib.short import short_or_full

DAY = 86400
SCOPE_BOND = 18
MEMBER, CANDIDATE = 5, 6  # their machines
SQUATTERS = [f"{n:064x}" for n in range(64)]


def an_entry_outlives_its_bond():
    """Only calls that the owner can make: it gets its 50,000 tez back, and keeps the key's bond active with 1 tez."""
    key = Key(bytes(32))
    bonds, proof = bonds_with({key.public: (OWNER, 50_000 * TEZ, None)}), key.sign(possession(bytes(1)), SCOPE_BOND)
    contracts = {version: Seats(f'Pair "{BONDS}" {{}} None', bonds, path.read_text())
                 for version, path in SOURCES.items()}
    for seats in contracts.values():
        seats.expect({}, "apply", f"Pair 0x{key.public} 0x{'00' * 114}")
    bonds.expect({}, "notice", f"0x{key.public}")
    bonds.expect({OWNER: 50_000 * TEZ}, "withdraw", f"0x{key.public}", now=30 * DAY)
    bonds.expect({}, "deposit", f"Pair 0x{key.public} 0x{proof}", TEZ, now=30 * DAY)
    for version, result, left in (1, "the bond is active", {key.public: 50_000 * TEZ}), (2, {}, {}):
        contracts[version].expect(result, "drop", f"0x{key.public}", sender=ACCUSER)
        check(contracts[version].entries() == left, f"version {version}: {contracts[version].entries()}")
    step("only version 2 drops an entry of 50,000 tez whose bond is 1 tez")


class Network(LivingCluster):
    def __init__(self, directory, build):
        self.chain, self.keys = Chain(directory), {}
        self.chain.genesis = int(time.time()) - 2 * DAY
        super().__init__(directory, build, 4, ("--l1-node-url", self.chain.url))
        self.make_committee()
        self.proposal = directory / "proposal"

    def dsn(self, *words, text="", code=0):
        done = self.run_until(
            lambda done: (done.returncode == code and text in done.stdout + done.stderr) or time.sleep(0.5), "env",
            f"DSN_COMMITTEE={self.directory / 'operator.json'}", "DSN_SOURCE=alice",
            f"DSN_OCTEZ_CLIENT={self.chain.client}", self.tool("dsn"), *words)
        return done.stdout + done.stderr

    def open(self, *flags, **expected):
        return self.dsn("election", "open", "--output", self.proposal, "--seats", 1, "--local", *flags, **expected)

    def submit_proposal(self):
        """The members then read L1 as it is now, because that becomes its whole history."""
        self.chain.history = [(0, self.chain.context())]
        said = [self.operate("sign", self.proposal, *self.alone(n)) for n in (1, 2, 3, 4)]
        self.operate("submit", self.proposal)
        self.handed_over()
        return said[0]

    def fill(self, address, version):
        """As after an_entry_outlives_its_bond, for 64 keys."""
        items = "; ".join(f"Elt 0x{key} (Pair {50_000 * TEZ} 0x)" for key in SQUATTERS)
        self.chain.install(address, f'Pair "{BONDS}" {{{items}}} {started(address)}', SOURCES[version].read_text())

    def apply(self, **expected):
        return self.dsn("election", "apply", "--dir", self.home(CANDIDATE), **expected)

    def line(self, kind, n):
        return f"{kind} seat-{self.keys[n][:32]}: {20_000 if n == MEMBER else 10_000} tez"


def version_1_keeps_working(net):
    """The member is seated by hand, and needs no node. The candidate's bond is too small to outbid it."""
    chain, digest = net.chain, net.value(1, "committee")
    chain.bonds = bonds_with({}, digest)
    chain.install(SEATS, f'Pair "{BONDS}" {{}} None', SOURCES[1].read_text())
    net.open("--quotas", "all:daily=5MB", "--contract", SEATS, text="--new-contract")
    net.submit_proposal()
    for n in MEMBER, CANDIDATE:
        said = net.dsn("election", "join", "--ip", "127.0.0.1", "--port-base", net.port(n, 0), "--dir", net.home(n))
        net.keys[n] = re.search(r"key (\w+)", said)[1]
    net.start_waiting(CANDIDATE)
    chain.bonds = bonds_with(dict.fromkeys(SQUATTERS, (ACCUSER, TEZ, None)) | {
        net.keys[MEMBER]: (OWNER, 20_000 * TEZ, None), net.keys[CANDIDATE]: (OWNER, 10_000 * TEZ, None)}, digest)
    chain.install(SEATS, f'Pair "{BONDS}" {{}} None', SOURCES[1].read_text())
    net.apply(text="stored on L1")
    chain.history = [(0, chain.context())]
    net.operate("submit", net.motion("--add", net.member_file(MEMBER)), "--force")
    net.handed_over()
    said = net.dsn("election", "status", text=net.line("candidate", CANDIDATE))
    check(net.line("member", MEMBER) in said, said)
    step("the commands and the nodes work with version 1")


def stale_entries_keep_a_candidate_out_of_version_1(net):
    net.fill(SEATS, 1)
    net.chain.seats.expect("all 64 entries", "apply", f"Pair 0x{net.keys[CANDIDATE]} 0x{'00' * 114}")
    operations = net.chain.operations
    check("--new-contract" in net.apply(text="64 entries count for more than their bonds", code=1), "no remedy")
    check(net.chain.operations == operations, "apply has sent an operation that could only fail")
    step("64 tez keep 10,000 tez out of version 1, and apply says so")


def the_network_moves_to_version_2(net):
    operations = net.chain.operations
    net.open("--new-contract", "--contract", SEATS, text="--new-contract: not with --contract", code=2)
    net.open("--new-contract", "--bonds", SEATS, text=f"--bonds: expected {BONDS}", code=2)
    net.open("--new-contract", "--seats", 0, text="--new-contract: not with", code=2)
    check(net.chain.operations == operations, "a refused command has originated a contract")
    change = re.search(r"(?m)^change \w+", net.open("--new-contract", text=f"originated {NEXT_SEATS}"))[0]
    said = net.open("--contract", NEXT_SEATS, "--bonds", BONDS, text=change)
    check("--new-contract" not in said and "must apply again" in said, said)
    check("NEW CONTRACT" in net.submit_proposal(), "the signers are not warned")
    said = net.dsn("election", "status", text=net.line("member", MEMBER))
    check(NEXT_SEATS in said and "candidate seat-" not in said, said)
    net.dsn("election", "pay", "--journal-file", net.directory / "journal", "--tez", 9, "--dry-run", text=OWNER)
    step("the member keeps its seat and its pay, without an entry in the new contract")

    net.fill(NEXT_SEATS, 2)
    net.apply(text="stored on L1")
    entries = net.chain.contracts[NEXT_SEATS].entries()
    check(set(entries) == {*SQUATTERS[1:], net.keys[CANDIDATE]}, f"{entries}")
    step("in version 2, apply drops such an entry")


def members_read_version_2(net):
    net.open()
    net.submit_proposal()
    net.dsn("election", "status", text=net.line("candidate", CANDIDATE))
    step("the members list the candidate")


def test(args, directory, clusters):
    enter_pytezos(args.build, directory)
    if short_or_full(False, True):  # the interpreter needs seconds for a deposit's signature
        an_entry_outlives_its_bond()
    clusters.append(net := Network(directory, args.build))
    net.start_all("--init")
    version_1_keeps_working(net)
    stale_entries_keep_a_candidate_out_of_version_1(net)
    the_network_moves_to_version_2(net)
    if short_or_full(False, True):
        members_read_version_2(net)


if __name__ == "__main__":
    main(__doc__, test)

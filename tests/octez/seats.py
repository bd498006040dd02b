"""An election on Octez: seats.tz and then seats_v2.tz, `dsn election`, and members that read the real L1 node."""

import json
import re

from bonds import fails
from contracts import cost

from tests.lib import formats, release
from tests.lib.bank import unbase58
from tests.lib.bond_statements import TEZ, Key, header
from tests.lib.committee_record import committee_record
from tests.lib.harness import ROOT, check, step
from tests.lib.signers import wait_line

CANDIDATE = 5  # its machine
ENTRIES_MAX = 64
PERIOD_LEVELS = 10
NOTICE_LEVELS = 3 * PERIOD_LEVELS  # the least for one seat
SCOPE_POSSESSION = 18


def entries_of(l1, contract):
    """The recorded mutez, by key."""
    items = l1.block(f"context/contracts/{contract}/storage")["args"][1]
    return {key["bytes"]: int(value["args"][0]["int"]) for key, value in (item["args"] for item in items)}


class Election:
    """The account `user` opens it with version 1 of the contract, and `owner` has the candidate's bond."""

    def __init__(self, world):
        self.world, self.l1, self.cluster = world, world.l1, world.cluster
        self.owner, _ = self.l1.new_key("owner")
        self.l1.client("transfer", 10100, "from", "user", "to", "owner", "--burn-cap", 1)
        said = self.dsn("bond", "originate", "--source", "user", "--notice", f"{NOTICE_LEVELS * self.l1.block_time}s")
        self.bonds = re.search(r"New contract (KT1\w+)", said)[1]
        said = self.l1.client("--wait", 1, "originate", "contract", "seats", "transferring", 0, "from", "user",
                              "running", "text:" + (ROOT / "tests/contracts/seats.tz").read_text(),
                              "--init", f'Pair "{self.bonds}" {{}} None', "--burn-cap", 3)
        cost("originate version 1", said)
        self.contract = re.search(r"New contract (KT1\w+)", said)[1]
        self.propose("--bonds", self.bonds, "--contract", self.contract,
                     "--period", f"{PERIOD_LEVELS * self.l1.block_time}s")
        self.expect_handover("the election opens", 1, 2, 3, 4)

    def propose(self, *flags):
        """Returns what `dsn election open` has printed."""
        motion = self.cluster.new_file("motion", "")
        said = self.dsn("election", "open", "--seats", 1, "--local", "--output", motion, *flags)
        for n in 1, 2, 3, 4:
            self.cluster.operate("sign", motion, *self.cluster.alone(n))
        self.cluster.operate("submit", motion)
        return said

    def move(self):
        """`open` also checks that L1 shows the new contract with the fingerprint that the tools have."""
        said = self.propose("--new-contract", "--source", "user")
        cost("originate version 2", said)
        self.contract = re.search(r"originated (KT1\w+)", said)[1]
        self.expect_handover("the member keeps its seat under version 2", 1, 2, 3, 4, CANDIDATE)

    def let_fall(self, number):
        """The user takes back the bond of one of its keys, and deposits 1 tez for that key."""
        key, (deposit, _) = self.bids(number, 1)
        self.bond("notice", "--source", "user", key)
        free = self.l1.level() + NOTICE_LEVELS
        self.l1.wait(lambda: self.l1.level() > free, "the notice period ends", levels=2 * NOTICE_LEVELS)
        self.bond("withdraw", "--source", "user", key)
        self.send([deposit])

    def dsn(self, *words):
        return self.l1.run(self.cluster.tool("dsn"), *words, DSN_COMMITTEE=str(self.world.directory / "operator.json"))

    def bond(self, command, *words):
        return self.dsn("bond", command, "--contract", self.bonds, *words)

    def expect_handover(self, what, *machines):
        world, cluster = self.world, self.cluster
        self.l1.wait(lambda: cluster.status(1).get("epoch", 0) > cluster.epoch, what, levels=4 * PERIOD_LEVELS)
        cluster.members = {n: n for n in machines}
        cluster.handed_over()
        check(len(cluster.status(1)["peers"]) + 1 == len(machines), f"the members: {cluster.status(1)}")
        world.wait_applied(world.submit(f"epoch{cluster.epoch}", 10))
        check(world.node.number("/epoch") == cluster.epoch, "the kernel is in another epoch than the committee")
        step(f"{what}, and the rollup applies epoch {cluster.epoch}")

    def bids(self, number, tez):
        """A new key, and the user's deposit and application for it. No node has that key."""
        key = Key(formats.uint(number, 32))
        addresses = b"\1" + unbase58(self.bonds) + b"\0", b"\0\0" + unbase58(self.l1.user)
        network = formats.digest(bytes.fromhex(committee_record(self.cluster.committee)))
        proof = key.sign(network + b"".join(b"\5\x0a\0\0\0\x16" + each for each in addresses), SCOPE_POSSESSION)
        calls = (self.bonds, "deposit", tez, proof), (self.contract, "apply", 0, "00" * 114)
        return key.public, [{"destination": to, "entrypoint": name, "amount": str(amount),
                             "arg": f"Pair 0x{key.public} 0x{data}"} for to, name, amount, data in calls]

    def send(self, calls):
        return self.l1.client("multiple", "transfers", "from", "user", "using", json.dumps(calls), "--burn-cap", 10)

    def fill(self, has_bonds=False):
        """Returns the keys, from the smallest bond on."""
        bids = [self.bids(n, 2 + n) for n in range(ENTRIES_MAX)]
        for first in range(0, ENTRIES_MAX, 16):
            self.send([call for _, calls in bids[first:first + 16] for call in calls[has_bonds:]])
        fails("all 64 entries have at least this amount", self.send, self.bids(ENTRIES_MAX, 2)[1])
        return [key for key, _ in bids]

    def apply(self):
        """As docs/operate/elections.md says. Returns the candidate's key."""
        cluster, home = self.cluster, self.cluster.home(CANDIDATE)
        committee = "--committee", self.world.directory / "operator.json"
        self.dsn("election", "join", "--ip", "127.0.0.1", "--port-base", cluster.port(CANDIDATE, 0), "--dir", home)
        wait_line(cluster.spawn([cluster.build / release.SIGNER, "--bonded", "--key", home / "key",
                                 "--data-dir", home / "signer", "--socket", home / "socket"], "signer"), "serving on")
        cluster.nodes[CANDIDATE] = cluster.spawn(
            [cluster.build / release.NODE, *committee, "--member", home / "member.json", "--signer", home / "socket",
             "--network-key", home / "network-key", "--data-dir", home / "data", "--l1-node-url", self.l1.url,
             "--init"], "candidate")
        cluster.wait_epoch([CANDIDATE])
        proof = self.bond("prove", "--candidate", "--owner", self.owner, "--key", home / "key", "--signer-data-dir",
                          home / "signer")
        cost("deposit", self.bond("deposit", "--candidate", "--source", "owner", "--tez", 10000, "--proof", proof))
        cost("apply to a full contract", self.dsn("election", "apply", "--dir", home, "--source", "owner"))
        return Key.read(home / "key")

    def drop(self, key, contract=None):
        return self.send([{"destination": contract or self.contract, "entrypoint": "drop", "amount": "0",
                           "arg": f"0x{key}"}])


def seats(world):
    """A 65th candidate is seated under version 1 of the contract. After the move to version 2, which drops an entry
    whose bond has fallen, it is paid, slashed and removed. An earlier release's kernel applies each handover."""
    l1 = world.l1
    old = release.build(world.build, release.DSN, release.KERNEL, commit=release.FOURTH)
    world.prepare("inbox")
    world.originate(build=old)
    world.start(member_flags=("--l1-node-url", l1.url))
    election = Election(world)
    _, *others = election.fill()
    key = election.apply()
    check(set(entries_of(l1, election.contract)) == {*others, key.public}, "the smallest entry must leave")
    election.expect_handover("the candidate has a seat", 1, 2, 3, 4, CANDIDATE)
    fails("the bond is active", election.drop, key.public)

    first = election.contract
    election.move()
    keys = election.fill(has_bonds=True)
    fails("the bond is active", election.drop, keys[-1])
    election.let_fall(ENTRIES_MAX - 1)
    fails("the bond is active", election.drop, keys[-1], first)
    cost("drop a fallen bond", election.drop(keys[-1]))
    check(set(entries_of(l1, election.contract)) == set(keys[:-1]), "only the entry with the fallen bond must leave")
    step("only version 2 drops an entry whose bond has fallen")

    before = l1.balance(election.owner)
    pay = ("election", "pay", "--source", "user", "--tez", 900, "--days", 30, "--journal-file",
           world.directory / "journal.json")
    fails("nothing was sent", election.dsn, *pay)
    for _ in range(2):
        election.dsn(*pay)
    check(l1.balance(election.owner) == before + 900 * TEZ, "the owner must get its share once")

    evidence = world.directory / "evidence.json"
    evidence.write_text(json.dumps(key.evidence(*(header(n, epoch=world.cluster.epoch) for n in (1, 2)))))
    cost("slash", election.bond("slash", "--source", "user", evidence))
    election.expect_handover("the slashed member is removed", 1, 2, 3, 4)
    cost("drop", election.drop(key.public, first))
    check(set(entries_of(l1, first)) == set(others), "the slashed entry must leave")

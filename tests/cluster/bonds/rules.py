#!/usr/bin/env python3
"""bonds_v2.tz in PyTezos' interpreter gets what `dsn bond` passes to octez-client. Both judge evidence alike."""

import copy
import json
import pathlib
import sys

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[3]))
from tests.lib.bond_interpreter import ACCUSER, CONTRACT, OWNER, SOURCE, Contract, enter_pytezos, possession
from tests.lib.bond_statements import BURN, TEZ, Key, argument, header, pairs, receipt
from tests.lib.bonded import BondedCluster
from tests.lib.harness import ROOT, check, main, step
from tests.lib.origination_tools import recorded
from tests.lib.short import short_or_full

MONTH = 30 * 86400
BONDED = f'Some (Pair "{OWNER}" 100000005 None)'
LEAVING = f'Some (Pair "{OWNER}"\n           100000005\n           (Some "2027-01-01T00:00:00Z"))'

# Answers reads from files beside it, and records an operation's arguments.
CLIENT = """#!/bin/sh
cd "$(dirname "$0")" || exit 1
case "$1 $3" in
rpc*/script) cat script ;;
"get storage" | "run bond") cat "$3" ;;
*) printf '%s\\0' "$@" >sent ;;
esac
"""


class Tool:
    def __init__(self, cluster):
        self.cluster, self.client = cluster, cluster.directory / "client"
        self.client.write_text(CLIENT)
        self.client.chmod(0o755)
        self.scripts = {name: json.dumps(case["script"]) for name, case in recorded().items()}
        self.answers = {"script": self.scripts["bonds_v2 with a bond"], "bond": BONDED,
                        "storage": f"Pair 0x{cluster.network.hex()} {MONTH} 4 None"}

    def run(self, command, *words, code=0, **answers):
        for name, text in (self.answers | answers | {"sent": ""}).items():
            self.client.with_name(name).write_text(text)
        done = self.cluster.run(*self.cluster.bond(command, *words), "--octez-client", self.client,
                                *["--contract", CONTRACT] * (command != "originate"),
                                *["--source", OWNER] * (command != "status"), code=code)
        sent = self.client.with_name("sent").read_text().split("\0")
        self.after = dict(zip(sent, sent[1:], strict=False))
        check(code == 0 or not self.after, f"a refused command sent {sent}")
        return done.stdout + done.stderr

    def refuses(self, text, *words, code=2, **answers):
        said = self.run(*words, code=code, **answers)
        check(text in said, f"{words}: expected {text!r}: {said}")

    def call(self, *words, **answers):
        self.run(*words, **answers)
        return self.after["--entrypoint"], self.after["--arg"], round(float(self.after["transfer"]) * TEZ)


def deposits(cluster, tool, contract):
    words = "deposit", "--tez", "99.000005", "--proof", cluster.prove(1, CONTRACT, OWNER)
    call = tool.call(*words, bond="None")
    contract.expect("bad signature", *call, sender=ACCUSER)
    contract.expect("at least 1 tez", *call[:2], TEZ - 1)
    Contract(f"Pair 0x{cluster.network.hex()} {365 * 86400 + 1} {{}} None").expect("365 days", *call)
    contract.expect({}, *call)
    contract.expect({}, *call[:2], TEZ)
    contract.expect("not the owner", *call, sender=ACCUSER)
    for name in "other code", "bridge_v4 with everything":
        tool.refuses("the code of bonds.tz", *words, script=tool.scripts[name])
    tool.refuses("cannot read", *words, script="", code=1)
    tool.refuses("another network", *words, storage=f"Pair 0x{'00' * 32} 60 4")
    tool.refuses("--proof", *words[:-1], cluster.prove(1, CONTRACT, ACCUSER))
    step("a proof of possession serves one owner")
    return call


def planted_bonds_are_discarded(cluster, deposit):
    for started in "None", '(Some (Pair "KT18amZmM5W7qDWVt2pH6uj7sCEd3kbzLrHT" Unit 1))':
        contract = Contract(f'Pair 0x{cluster.network.hex()} 60 {{Elt 0xff (Pair "{ACCUSER}" 5 (Some 0))}} {started}')
        contract.expect("no bond", "withdraw", "0xff", sender=ACCUSER)
    contract.expect({}, *deposit)
    contract.expect("no bond", "withdraw", "0xff", sender=ACCUSER)


def only_a_member_or_candidate_gets_a_bond(cluster, tool):
    stranger = Key(bytes(32))
    proof = stranger.public + stranger.sign(possession(cluster.network), scope=18)
    words = "deposit", "--tez", 1, "--proof", proof
    tool.refuses("pass --candidate", *words, bond="None")
    check(stranger.public in tool.call(*words, "--candidate", bond="None")[1], "a candidate's deposit")


def status(tool, key):
    said = tool.run("status", "--tez", 100, code=1)  # no member says whether the committee has changed
    check(said.count(f"100.000005 tez of {OWNER}") == 4, "four bonds")
    tool.refuses("less than 101 tez", "status", key.public, "--tez", 101, code=1)
    tool.refuses("shorter than --notice", "status", key.public, "--notice", "721h", code=1)
    for text, bond in ("no bond", "None"), ("free at 2027", LEAVING), ("slashed", BONDED.replace("100000005", "0")):
        tool.refuses(text, "status", key.public, code=1, bond=bond)


def the_rule(cluster, tool, contract, key):
    """Signatures are checked last, so an empty one shows quickly that a pair satisfies the rule."""
    for number, (namespace, first, second, refusal) in enumerate(pairs(cluster.network)):
        orders = (first, second), (second, first)
        for a, b in short_or_full([orders[number % 2]], orders):
            contract.expect(refusal or "bad signature", "slash",
                            f"Pair 0x{key.public} {namespace} 0x{a.hex()} 0x 0x{b.hex()} 0x")
            tool.run("slash", cluster.save(key.evidence(a, b, namespace)), code=2 if refusal else 0)
    for which, signature in enumerate((Key(bytes(32)).sign(header(1)), key.sign(header(2), scope=11))):
        forged = key.evidence(header(1), header(2))
        forged["statements"][which]["signature"] = signature
        contract.expect("bad signature", "slash", argument(forged))
        tool.refuses("not the key's", "slash", cluster.save(forged))
    golden = ROOT / "tests/golden/evidence_v1.json"
    contract.expect("no bond", *tool.call("slash", golden))
    check(tool.after["--arg"] == argument(json.loads(golden.read_text())), "the golden evidence is submitted as it is")
    step("the contract and dsn agree on every pair, and refuse forgeries")


def endings(cluster, tool, contract, key, deposit):
    notice, withdraw = tool.call("notice", key.public), tool.call("withdraw", key.public, bond=LEAVING)
    receipts = [receipt(cluster.network, 3, batch=batch) for batch in (1, 2)]
    slashes = [tool.call("slash", cluster.save(evidence))
               for evidence in (key.evidence(header(1), header(2)), key.evidence(*receipts, 3))]
    before_notice = copy.copy(contract)
    for call in notice, withdraw, slashes[0]:
        contract.expect("only a deposit", *call[:2], 1)
    contract.expect("no notice", *withdraw, now=9 * MONTH)
    contract.expect("not the owner", *notice, sender=ACCUSER)
    contract.expect({}, *notice, now=100)
    for call in notice, deposit:
        contract.expect("notice was given", *call)
    contract.expect("has not ended", *withdraw, now=99 + MONTH)
    contract.expect("not the owner", *withdraw, now=100 + MONTH, sender=ACCUSER)
    for slashed, slash in zip((before_notice, copy.copy(contract)), slashes, strict=True):
        slashed.expect({ACCUSER: 10 * TEZ, BURN: 90 * TEZ + 5}, *slash, sender=ACCUSER, now=2 * MONTH)
        for call in *slashes, deposit, notice, withdraw:
            slashed.expect("is slashed", *call, now=2 * MONTH)
    contract.expect({OWNER: 100 * TEZ + 5}, *withdraw, now=100 + MONTH)
    for call in withdraw, slashes[0]:
        contract.expect("no bond", *call, now=2 * MONTH)
    step("a bond is paid once: to its owner after the notice, or a tenth to the accuser")


def test(args, directory, clusters):
    enter_pytezos(args.build, directory)
    cluster = BondedCluster(directory, args.build)
    clusters.append(cluster)
    cluster.make_committee()
    tool, key = Tool(cluster), cluster.keys[1]
    tool.refuses("notice", "originate", "--notice", "8761h")
    tool.run("originate")
    check(tool.after["running"] == "text:" + SOURCE.read_text(), "the code")
    contract = Contract(tool.after["--init"])
    deposit = deposits(cluster, tool, contract)
    planted_bonds_are_discarded(cluster, deposit)
    only_a_member_or_candidate_gets_a_bond(cluster, tool)
    status(tool, key)
    the_rule(cluster, tool, contract, key)
    endings(cluster, tool, contract, key, deposit)


main(__doc__, test)

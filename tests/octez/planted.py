"""Contracts whose originator chose their storage: harmless in the newest versions, and detected in the earlier ones.

With RECORD_ORIGINATIONS=1, this also writes the golden file of tests/cluster/rollup/originations.py."""

import hashlib
import json
import lzma
import os
import re
import shutil

from bonds import fails
from contracts import cost
from liar import BASE58, signature_bytes
from seats import entries_of
from tests.lib.sandbox import request
from tests.lib.bonded import BondedCluster
from tests.lib.contracts import CONTRACTS
from tests.lib.harness import check, step
from tests.lib.origination_tools import GOLDEN, Tools, source_hash

TEZ = 10**6
TICKET = "(ticket (pair nat (option bytes)))"
ROLLUP_TYPE = f"or bytes (or (pair address bytes {TICKET}) nat)"
BOND = "(pair address mutez (option timestamp))"
OWN_TICKET = "PUSH nat 1 ; UNIT ; TICKET"

# `make` originates CODE with a delegate, and with the storage that STORAGE makes of the address given to `set`.
FACTORY = """parameter (or (address %set) (unit %make)) ; storage address ;
code { UNPAIR ; IF_LEFT { DIP { DROP } ; NIL operation } { DROP ; DUP ; STORAGE ; PUSH mutez 0 ; PUSH key_hash "BAKER" ;
SOME ; CREATE_CONTRACT { CODE } ; DIP { DROP } ; NIL operation ; SWAP ; CONS } ; PAIR }"""


def code_of(name):
    return re.sub("#.*", "", CONTRACTS[f"{name}.tz"].read_text())


def first_address(operation):
    """Of the first contract that these signed bytes originate."""
    nonce = hashlib.blake2b(operation, digest_size=32).digest() + bytes(4)
    data = b"\x02\x5a\x79" + hashlib.blake2b(nonce, digest_size=20).digest()
    number = int.from_bytes(data + hashlib.sha256(hashlib.sha256(data).digest()).digest()[:4], "big")
    return "".join(BASE58[number // 58**n % 58] for n in reversed(range(36)))


class Originator:
    """The account `thief`. `cases` has what L1 says about each of its contracts."""

    def __init__(self, l1):
        self.l1, self.cases = l1, {}
        self.address, _ = l1.new_key("thief")
        self.baker = l1.client("show", "address", "baker").split()[1]
        self.send("transfer", 1000, "from", "user", "to", "thief")

    def send(self, *words):
        return self.l1.client("--wait", 1, *words, "--burn-cap", 9)

    def call(self, contract, entrypoint, argument, tez=0, source="thief"):
        return self.send("transfer", tez, "from", source, "to", contract, "--entrypoint", entrypoint, "--arg", argument)

    def refuses(self, why, *call):
        fails(f'with "{why}', self.call, *call)

    def originate(self, code, storage, *flags):
        said = self.send("originate", "contract", "new", "transferring", 0, "from", "thief", "running",
                         "text:" + " ".join(code.split()), "--init", storage, "--force", *flags)
        return re.search(r"New contract (KT1\w+)", said)[1]

    def note(self, name, verdict, address):
        level = self.l1.level()
        while self.l1.block(f"context/contracts/{address}/balance", level - 1) is not None:
            level -= 1
        source = name.split()[0] + ".tz"
        self.cases[name] = {"address": address, "level": level, "verdict": verdict,
                            "source": None if verdict == "foreign" else source_hash(source),
                            "script": self.l1.block(f"context/contracts/{address}/script"),
                            "operations": self.l1.block("operations/3", level)}
        return address

    def directly(self, name, verdict, storage, *flags):
        return self.note(name, verdict, self.originate(code_of(name.split()[0]), storage, *flags))

    def by_factory(self, name, verdict, storage):
        """The call of `make` is signed first, so the factory can learn the new address before that call is injected."""
        l1, code = self.l1, FACTORY.replace("STORAGE", storage).replace("BAKER", self.baker)
        self.factory = self.originate(code.replace("CODE", code_of(name.split()[0])), f'"{self.address}"')
        counter = int(l1.block(f"context/contracts/{self.address}/counter")) + 1
        content = {"kind": "transaction", "source": self.address, "counter": str(counter), "fee": "100000",
                   "gas_limit": "100000", "storage_limit": "20000", "amount": "0", "destination": self.factory,
                   "parameters": {"entrypoint": "make", "value": {"prim": "Unit"}}}
        _, forged = request(f"{l1.url}/chains/main/blocks/head/helpers/forge/operations",
                            {"branch": l1.block("hash", "head~2"), "contents": [content]})
        signed = forged + signature_bytes(l1.client("sign", "bytes", "0x03" + forged, "for", "thief").split()[-1]).hex()
        address = first_address(bytes.fromhex(signed))
        self.call(self.factory, "set", f'"{address}"', source="user")
        fails("negative ticket balance", self.send, "transfer", 1, "tickets", "from", "user", "to", "thief", "with",
              "entrypoint", "default", "and", "contents", "Unit", "and", "type", "unit", "and", "ticketer", address)
        status, answer = request(f"{l1.url}/injection/operation", signed)
        check(status == 200, f"L1 refuses the call of the factory: {answer}")
        l1.wait(lambda: l1.block(f"context/contracts/{address}/balance", "head~1"), f"the factory makes {address}")
        return self.note(name, verdict, address)

    def delegate(self, contract):
        return self.l1.block(f"context/contracts/{contract}/delegate")


def bridge_maps(thief, binding, is_planted):
    """Instructions that put the fields of version 3 on the stack, last first."""
    credit = f'PUSH mutez {TEZ} ; SOME ; PUSH address "{thief}" ; UPDATE ;'
    ticket = "PUSH nat 5 ; PUSH (pair nat (option bytes)) (Pair 0 None) ; TICKET ; PUSH bytes 0x01 ; UPDATE ;"
    return f"""EMPTY_BIG_MAP address (pair address bytes address) ; EMPTY_BIG_MAP bytes nat ;
               EMPTY_BIG_MAP bytes {TICKET} ; {ticket * is_planted} EMPTY_BIG_MAP (pair address bytes) nat ;
               EMPTY_BIG_MAP (pair address nat) unit ; EMPTY_BIG_MAP address mutez ; {credit * is_planted}
               PUSH (or address address) ({binding})"""


def earlier_bridges(thief, rollup):
    me = thief.address
    left, credit = f'Left "{me}"', f'{{Elt "{me}" {TEZ}}}'
    for name, binding, maps in ("bridge", "", 2), ("bridge_v2", f"({left})", 2), ("bridge_v3", f"({left})", 6):
        thief.directly(name, "empty", f"Pair {binding}" + " {}" * maps)
    thief.directly("bridge with a credit", "planted", f"Pair {credit} {{}}")
    thief.directly("bridge_v2 with a paid number", "planted", f'Pair ({left}) {{}} {{Elt (Pair "{rollup}" 1) Unit}}')
    thief.directly("bridge_v3 with a route", "planted",
                   f'Pair ({left}){" {}" * 5} {{Elt "{me}" (Pair "{rollup}" 0x "{me}")}}')
    thief.by_factory("bridge_v3 from a factory", "empty", f"DROP ; {bridge_maps(me, left, False)} ; PAIR 7")
    thief.by_factory("bridge_v3 with a factory's maps", "planted", f"DROP ; {bridge_maps(me, left, True)} ; PAIR 7")
    thief.note("other code", "foreign", thief.factory)
    bridge = thief.directly("bridge_v3 with a credit", "planted", f'Pair (Right "{rollup}") {credit}' + " {}" * 5)
    thief.call(bridge, "deposit", f'Pair "{rollup}" 0x', 1, "user")
    thief.call(bridge, "claim", f'"{me}"')
    check(thief.l1.balance(bridge) == 0, "the planted credit of version 3 takes the deposit")


def newest_bridge(thief, rollup):
    l1, me = thief.l1, thief.address
    maps = (f'{{Elt "{me}" {TEZ}}} {{Elt (Pair "{rollup}" 1) Unit}} {{Elt (Pair "{me}" 0x01) 5}} {{}} {{Elt 0x01 5}} '
            f'{{Elt "{me}" (Pair "{rollup}" 0x "{me}")}}')
    deposit, seal = ("deposit", f'Pair "{rollup}" 0x', 1), f"DROP ; {OWN_TICKET}"
    unbound = [
        thief.directly("bridge_v4 with everything", "empty", f'Pair (Left "{me}") {maps} None', "--delegate", "baker"),
        thief.by_factory("bridge_v4 with a factory's tickets", "empty",
                         f"""{seal} ; {bridge_maps(me, f'Left "{me}"', True)} ; PAIR 8""")]
    for bridge in unbound:
        check(thief.delegate(bridge) == thief.baker, "the originator chose a delegate")
        thief.refuses("the bridge is not bound", bridge, "announce_ticket", f'Pair "{rollup}" 0x "{me}"', 0.1)
        thief.refuses("the bridge is not bound", bridge, "claim", f'"{me}"')
        cost("bind", thief.call(bridge, "bind", f'"{rollup}"'))
        ids = re.findall(r"\b\d+\b", l1.client("get", "contract", "storage", "for", bridge))[:6]
        check([l1.block(f"context/big_maps/{each}") for each in ids] == [[]] * 6, f"the maps {ids} are not empty")
        check(thief.delegate(bridge) is None, "the delegate stays")
        cost("deposit", thief.call(bridge, *deposit, "user"))
        thief.refuses("no credit", bridge, "claim", f'"{me}"')
        thief.refuses("the bridge is bound", bridge, "bind", f'"{rollup}"')
        check(l1.balance(bridge) == TEZ, "the bridge keeps the deposit")
    right = f'Right "{rollup}"'
    for bridge in (thief.originate(code_of("bridge_v4"), f"Pair ({right}) {maps} None"),
                   thief.by_factory("bridge_v4 that claims to be bound", "empty",
                                    f"{seal} ; {bridge_maps(me, right, True)} ; PAIR 8")):
        thief.refuses("the bridge is not bound", bridge, *deposit)
        thief.refuses("the bridge is bound", bridge, "bind", f'"{rollup}"')
    forged = f'Pair ({right}) {maps} (Some (Ticket "{bridge}" unit Unit 1))'
    fails("forged value", thief.originate, code_of("bridge_v4"), forged)


def bond_contracts(thief, cluster):
    l1, network = thief.l1, f"0x{cluster.network.hex()}"
    bond = f'PUSH (option {BOND}) (Some (Pair "{thief.address}" {TEZ} (Some 0))) ; PUSH bytes 0xff'
    fields = f"PUSH nat 86400 ; PUSH bytes {network}"
    honest = thief.directly("bonds", "empty", f"Pair {network} 86400 {{}}")
    old = thief.by_factory("bonds with a bond", "planted", f"""EMPTY_BIG_MAP (pair address bytes) {BOND} ; {bond} ;
                           DIG 3 ; PAIR ; UPDATE ; {fields} ; PAIR 3""")
    new = thief.by_factory("bonds_v2 with a bond", "empty", f"""DROP ; {OWN_TICKET} ; EMPTY_BIG_MAP bytes {BOND} ;
                           {bond} ; UPDATE ; {fields} ; PAIR 4""")

    def deposit(contract):
        flags = "--source", "user", "--tez", 1, "--proof", cluster.prove(1, contract, l1.user)
        return l1.run(*cluster.bond("deposit", "--contract", contract, *flags))

    fails("planted storage", deposit, old)
    proof = cluster.prove(1, old, l1.user)
    thief.call(old, "deposit", f"Pair 0x{proof[:64]} 0x{proof[64:]}", 1, "user")
    thief.call(old, "withdraw", "0xff")
    check(l1.balance(old) == 0, "the planted bond of version 1 takes the deposit")

    check(l1.client("run", "view", "bond", "on", "contract", new, "with", "input", "0xff") == "None", "the view")
    check(thief.delegate(new) == thief.baker, "the originator chose a delegate")
    thief.refuses("no bond", new, "withdraw", "0xff")
    for contract in honest, new, new:
        cost("deposit", deposit(contract))
    thief.refuses("no bond", new, "withdraw", "0xff")
    for contract, tez in (honest, 1), (new, 2):
        l1.run(*cluster.bond("status", "--contract", contract, "--tez", tez, cluster.keys[1].public))
    check((l1.balance(new), thief.delegate(new)) == (2 * TEZ, None), "version 2 keeps the bond, and has no delegate")
    return new


def seats_contracts(thief, bonds, key, name):
    """The user has a bond for `key`."""
    entries = "{Elt 0xff (Pair 99000000 0x)}"
    for contract in (thief.originate(code_of(name), f'Pair "{bonds}" {entries} None'),
                     thief.by_factory(f"{name} with an entry", "empty", f"""DROP ; {OWN_TICKET} ;
                         PUSH (map bytes (pair mutez bytes)) {entries} ; PUSH address "{bonds}" ; PAIR 3""")):
        thief.call(contract, "apply", f"Pair 0x{key} 0x{'00' * 114}", source="user")
        check(entries_of(thief.l1, contract) == {key: 2 * TEZ}, "the planted entry stays")


def planted(world):
    """Planted storage, also from a factory that knows the address: harmless in new contracts, detected in old ones."""
    l1 = world.l1
    cluster = world.cluster = BondedCluster(world.directory, world.build)
    l1.constants["max_operations_time_to_live"] = 120  # a factory's call waits between signing and injection
    l1.start()
    cluster.make_committee()
    thief = Originator(l1)
    said = thief.send("originate", "smart", "rollup", "rollup", "from", "user", "of", "kind", "wasm_2_0_0", "of",
                      "type", ROLLUP_TYPE, "with", "kernel", "00")
    rollup = re.search(r"sr1\w+", said)[0]
    earlier_bridges(thief, rollup)
    step("a planted credit takes a deposit from version 3 of the bridge")
    newest_bridge(thief, rollup)
    step("version 4 discards planted storage, or takes no deposit")
    bonds = bond_contracts(thief, cluster)
    step("a planted bond takes a deposit from version 1 of the bonds, and none from version 2")
    for name in "seats", "seats_v2":
        seats_contracts(thief, bonds, cluster.keys[1].public, name)
        step(f"{name}.tz discards planted entries")
    if os.environ.get("RECORD_ORIGINATIONS"):
        GOLDEN.write_bytes(lzma.compress(json.dumps(thief.cases).encode()))

    tools = Tools(cluster, l1.url, f'{shutil.which("octez-client")} --base-dir {l1.wallet} "$@"')
    for name in "bridge", "bridge_v3 with a credit", "bridge_v3 with a factory's maps", "bridge_v4 with everything":
        tools.expect(name, thief.cases[name], thief.cases[name]["verdict"])
    step("the tools tell them apart")

"""bonds_v2.tz and `dsn bond` on Octez, against a committee that really forks."""

import re

from contracts import cost
from tests.lib.bond_statements import BURN, TEZ, Key, argument, header, pairs, receipt
from tests.lib.bonded import BondedCluster
from tests.lib.harness import Failure, check, step

NOTICE_LEVELS = 20


def fails(text, function, *words):
    try:
        said = function(*words)
    except Failure as failure:
        check(text in " ".join(str(failure).split()), f"expected {text!r}: {failure}")
    else:
        raise Failure(f"expected {text!r}, but it succeeded: {said}")


class Bonds:
    def __init__(self, l1, cluster):
        self.l1, self.cluster = l1, cluster
        said = l1.run(*cluster.bond("originate", "--source", "user", "--notice", f"{NOTICE_LEVELS * l1.block_time}s"))
        cost("originate", said)
        self.contract = re.search(r"New contract (KT1\w+)", said)[1]

    def dsn(self, command, *words):
        source = {"status": ("--notice", "1s"), "slash": ("--source", "accuser")}.get(command, ("--source", "user"))
        return self.l1.run(*self.cluster.bond(command, "--contract", self.contract, *source, *words))

    def call(self, entrypoint, parameter, tez=0):
        """Without the checks of `dsn bond`."""
        return self.l1.client("transfer", tez, "from", "accuser", "to", self.contract, "--entrypoint", entrypoint,
                              "--arg", parameter, "--burn-cap", 1, "--dry-run")

    def refuses(self, text, evidence):
        fails(f'with "{text}"', self.call, "slash", argument(evidence))

    def bad_evidence(self):
        key, stranger = self.cluster.keys[1], Key(bytes(32))
        for namespace, first, second, refusal in pairs(self.cluster.network):
            if refusal:
                self.refuses(refusal, key.evidence(first, second, namespace))
            else:
                check(BURN in self.call("slash", argument(key.evidence(first, second, namespace))), "a dry run burns")
        self.refuses("no bond", stranger.evidence(header(1), header(2)))
        for which in 0, 1:
            forged = key.evidence(header(0), header(1))
            forged["statements"][which]["signature"] = stranger.sign(header(which))
            self.refuses("bad signature", forged)
        step("forged, foreign and consistent statements are refused")


def bonds(world):
    """Equivocators lose their bonds, an honest member gets its own back, and bad evidence is refused."""
    l1 = world.l1
    cluster = world.cluster = BondedCluster(world.directory, world.build)
    l1.start()
    cluster.make_committee()
    accuser, _ = l1.new_key("accuser")
    l1.client("--wait", 1, "transfer", 10, "from", "user", "to", accuser, "--burn-cap", 1)
    contract = Bonds(l1, cluster)
    fails("4 of 4 keys", contract.dsn, "status")
    for n in cluster.keys:
        proof = cluster.prove(n, contract.contract, l1.user)
        fails('with "bad signature"', contract.call, "deposit", f"Pair 0x{proof[:64]} 0x{proof[64:]}", 1)
        cost("deposit", contract.dsn("deposit", "--tez", 1000, "--proof", proof))
    step(contract.dsn("status", "--tez", 1000, *(key.public for key in cluster.keys.values())))
    contract.bad_evidence()
    honest = cluster.keys[1].public
    for n in 2, 1:
        cost("notice", contract.dsn("notice", cluster.keys[n].public))
    free_level = l1.level() + NOTICE_LEVELS
    fails('with "the notice period has not ended"', contract.dsn, "withdraw", honest)

    observer, _ = cluster.first_history()
    cluster.second_history()
    l1.wait(lambda: cluster.accused(observer) == [2, 3], "the observer finds the fork", levels=60)
    slash = "slash", "--observer-url", f"http://127.0.0.1:{observer.port}"
    for said in contract.dsn(*slash).split("Operation successfully injected")[1:]:
        cost("slash for attestations", said)
    receipts = [receipt(cluster.network, 3, batch=batch) for batch in (1, 2)]
    cost("slash for receipts", contract.dsn("slash", cluster.save(cluster.keys[4].evidence(*receipts, 3))))
    for evidence in observer.get("/v1/evidence")["items"]:
        contract.refuses("the key is slashed", evidence)
    fails("already slashed", contract.dsn, *slash)
    balances = [l1.balance(address) // TEZ for address in (contract.contract, BURN, accuser)]
    check(balances == [1000, 2700, 309], f"tez of the contract, burnt, and of the accuser after fees: {balances}")

    l1.wait(lambda: l1.level() > free_level, "the notice period ends", levels=3 * NOTICE_LEVELS)
    before = l1.balance(l1.user)
    cost("withdraw", contract.dsn("withdraw", honest))
    check((l1.balance(l1.user) - before) // TEZ == 999 and l1.balance(contract.contract) == 0, "the bond is back")

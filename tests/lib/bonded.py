"""Members whose signers are bonded, and the two histories of a fork."""

import json
import shutil

from tests.lib.bond_statements import Key, formats
from tests.lib.committee_record import committee_record
from tests.lib.harness import TRANSACTIONS, until
from tests.lib.observer import Observer
from tests.lib.signers import SignerCluster, wait_line


class BondedCluster(SignerCluster):
    def make_committee(self):
        super().make_committee()
        self.network = formats.digest(bytes.fromhex(committee_record(self.committee)))
        self.keys = {n: Key.read(self.vault(n) / "key") for n in self.members}
        for signer in self.signers.values():
            wait_line(signer, "serving on")

    def signer_arguments(self, n):
        return [*super().signer_arguments(n), "--bonded"]

    def bond(self, command, *words):
        return self.tool("dsn"), "bond", command, "--committee", self.committee, *words

    def prove(self, n, contract, owner):
        return self.run(*self.bond("prove", "--contract", contract, "--owner", owner, "--key", self.vault(n) / "key",
                                   "--signer-data-dir", self.vault(n) / "data")).stdout.strip()

    def first_history(self):
        """Without member 4. Returns an observer that has it, and member 2's first receipt."""
        for n in 1, 2, 3:
            self.start(n, "--init")
        self.wait_ready([1, 2, 3])
        observer = Observer(self, "observer", self.base, "--detect-conflicts",
                            "--transactions-url", self.url(1, TRANSACTIONS))
        receipts = [json.loads(self.receipt(2, f"first {i}")) for i in range(6)]
        until(lambda: observer.last() >= receipts[-1]["index"], 60, "the observer has the first history")
        return observer, receipts[0]

    def second_history(self):
        """Returns member 2's first receipt."""
        self.kill9(1, 2, 3)
        for n in 1, 2, 3:
            shutil.rmtree(self.data(n))
        for n in 2, 3:
            self.signers[n].kill()
            shutil.rmtree(self.vault(n) / "data")
            for mark in self.vault(n).glob("*.bonded"):
                mark.unlink()
            self.start_signer(n)
        for n in 2, 3, 4, 1:
            self.start(n, "--init")
        self.wait_ready([2, 3, 4])
        receipts = [json.loads(self.receipt(2, f"second {i}")) for i in range(4)]
        return receipts[0]

    def accused(self, observer):
        keys = [item["key"] for item in observer.get("/v1/evidence")["items"]]
        return sorted(n for n, key in self.keys.items() for each in keys if each == key.public)

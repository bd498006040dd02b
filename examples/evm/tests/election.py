"""The chain while an election replaces its whole committee."""

import contextlib
import time
import types

from examples.evm.tests import evm
from examples.evm.tests.network import Network
from tests.lib.dev_election import DevElection
from tests.lib.harness import check, step, until


class Payments:
    """Each call sends one, or sends the last one again until it has a receipt."""

    def __init__(self, wallet):
        self.wallet, self.receipts, self.raw, self.digest = wallet, [], None, None

    def __call__(self):
        wallet = self.wallet
        if not self.raw:
            self.raw = wallet.sign(evm.ADDRESSES[2], value=1)
            self.digest = wallet.project.digest(self.raw)
        wallet.rpc.ask("eth_sendRawTransaction", self.raw)
        time.sleep(0.3)
        if receipt := wallet.rpc.ask("eth_getTransactionReceipt", self.digest).get("result"):
            self.receipts.append(receipt)
            self.raw = None
        return receipt


def election(world):
    """Under traffic, elected members replace the founders one by one. Every receipt keeps its block hash."""
    with contextlib.closing(Network(world.build, world.directory / "election")) as network:
        network.start(DSN_SEATS="4", DSN_PERIOD="20s")
        rpc = network.rpc
        payments, before = Payments(evm.Wallet(world.project, rpc, 1)), rpc.balance(evm.ADDRESSES[2])
        dev = types.SimpleNamespace(process=network.process, url=f"http://127.0.0.1:{network.base}")
        with contextlib.closing(DevElection(dev, world.build, network.folder, payments)) as members:
            members.replace_founders()
            last = until(payments, 60, "the elected members order a payment")
            until(lambda: rpc.height("finalized") >= int(last["blockNumber"], 16), 120, "the payments are final")
            for receipt in payments.receipts:
                block = rpc("eth_getBlockByNumber", receipt["blockNumber"], False)
                check(rpc.receipt(receipt["transactionHash"]) == receipt and block["hash"] == receipt["blockHash"],
                      f"{receipt} has changed")
            check(rpc.balance(evm.ADDRESSES[2], "finalized") == before + len(payments.receipts), "the final balance")
    step(f"{len(payments.receipts)} receipts have kept their block hashes")

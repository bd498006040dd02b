"""What the docs promise to the users of the EVM rollup. Each check begins its failure with the promise's name."""

import contextlib
import dataclasses
import re
import struct
from collections.abc import Iterator
from typing import Any

from costs import LEVEL_MUTEZ
from scene import BYTE_FEE, Scene

from examples.evm.tests import evm
from examples.evm.tests.evm import MUTEZ, TEZ, WITHDRAWALS
from tests.lib.harness import check, until
from tests.lib.web import answer_of

SUPPLY = "supply equals deposits less withdrawals"
EXITS = "every forced exit is paid"
RECEIPTS = "no finalized receipt disappears"
SIMULATIONS = "a simulated transaction succeeds"
BYTES = "fees cover the bytes"

SETTINGS = struct.Struct(">QQIIII")
TICK_MUTEZ, FORCED_WITHDRAWAL_MUTEZ = 65, 85_000


def billed_bytes(size: int) -> int:
    return size + 128 + (192 + size // 50 if size > 1800 else 0)


def withdrawals(receipt: Any) -> list[tuple[int, int]]:
    """The number and the mutez of each."""
    return [(int(log["topics"][2], 16), int(log["data"][66:130], 16))
            for log in receipt["logs"] if log["address"] == WITHDRAWALS]


@dataclasses.dataclass
class Block:
    is_empty: bool
    has_load: bool
    # Of each transaction that was not forced.
    sizes: list[int]


class Promises:
    """Reads each block once, when it is finalized."""

    def __init__(self, scene: Scene) -> None:
        self.scene, self.blocks = scene, [Block(True, False, [])]
        self.receipts: list[Any] = []
        self.withdrawn: list[tuple[int, int]] = []
        self.settings = evm.GWEI, BYTE_FEE, 85_000
        self.earned = self.burnt = 0

    def read_block(self, number: int) -> None:
        """The fee account gets the minimum prices, and only what load adds is burnt."""
        rpc, (base_fee, byte_fee, withdrawal_fee) = self.scene.rpc, self.settings
        header, receipts = rpc("eth_getBlockByNumber", hex(number), False), rpc("eth_getBlockReceipts", hex(number))
        block, fees, least = Block(not receipts, int(header["baseFeePerGas"], 16) > base_fee, []), 0, 0
        for receipt in receipts:
            self.withdrawn += (made := withdrawals(receipt))
            if int(receipt["effectiveGasPrice"], 16) == 0:
                # It comes from the forced transaction's fee.
                share = FORCED_WITHDRAWAL_MUTEZ * MUTEZ if made else 0
                fees, least = fees + share, least + share
                self.burnt -= share
                continue
            block.sizes.append(len(rpc("debug_getRawTransaction", receipt["transactionHash"])) // 2 - 1)
            for_withdrawals = len(made) * withdrawal_fee * MUTEZ
            fees += evm.paid(receipt) + (0 if receipt["to"] == WITHDRAWALS else for_withdrawals)
            least += billed_bytes(block.sizes[-1]) * byte_fee + for_withdrawals
        earned = rpc.balance(self.scene.fee_account, hex(number)) - self.earned
        check(earned >= least, f"{BYTES}: block {number} earns {earned} wei, and its costs on L1 are {least}")
        check(earned <= fees if block.has_load else earned == fees,
              f"{SUPPLY}: block {number} earns {earned} wei of fees of {fees}")
        self.earned, self.burnt = self.earned + earned, self.burnt + fees - earned
        self.settings = SETTINGS.unpack(bytes.fromhex(header["parentBeaconBlockRoot"][2:]))[:3]
        self.blocks.append(block)
        self.receipts += receipts

    def check_receipts(self, gateway: evm.Gateway) -> None:
        for receipt in self.receipts:
            found = gateway.ask("eth_getTransactionReceipt", receipt["transactionHash"])
            check(found.get("result") == receipt, f"{RECEIPTS}: {receipt['transactionHash']} now has {found}")

    def read_blocks(self) -> int:
        last = self.scene.settle()
        for number in range(len(self.blocks), last + 1):
            self.read_block(number)
        return last

    def check_all(self) -> None:
        """Call it when no deposit or forced transaction is on its way."""
        scene, last = self.scene, self.read_blocks()
        for gateway in scene.gateways:
            self.check_receipts(gateway)
        until(lambda: len(evm.outbox(scene.l1)) >= len(self.withdrawn), 60, f"{SUPPLY}: L1 has each withdrawal")
        outbox = evm.outbox(scene.l1)
        check(outbox == self.withdrawn, f"{SUPPLY}: L1 has {outbox}, and the receipts {self.withdrawn}")
        # A forced transaction's fee is a deposit and a fee at once, so its address keeps nothing.
        supply = self.earned + sum(scene.gateways[1].balance(address, hex(last)) for address in scene.addresses)
        expected = scene.deposited - MUTEZ * sum(mutez for _, mutez in outbox) - self.burnt
        check(supply == expected, f"{SUPPLY}: the balances are {supply} wei, and should be {expected}")

    def check_exit(self, raw: str, mutez: int, said: str) -> None:
        """`said` is the output of `dsn bridge force`."""
        scene, digest = self.scene, self.scene.project.digest(raw)
        outcome = re.search(r"block (\d+): succeeded", said)
        check(outcome, f"{EXITS}: {said}")
        block = hex(int(outcome[1] if outcome else 0))
        until(lambda: (scene.rpc.ask("eth_getTransactionReceipt", digest).get("result") or {}).get("blockNumber")
              == block and scene.settle() >= int(block, 16), 120, f"{EXITS}: its receipt is in block {block}")
        receipt = scene.rpc.receipt(digest)
        check([made[1] for made in withdrawals(receipt)] == [mutez] and not evm.paid(receipt), f"{EXITS}: {receipt}")
        fee_address = "0x" + scene.project.digest("0x" + b"forced".hex() + digest[2:])[-40:]
        check(scene.rpc.balance(fee_address) < TEZ, f"{SUPPLY}: the forced transaction's fee was not taken")

    def posted_mutez(self) -> int:
        text = answer_of(self.scene.sequencer + "/metrics").decode()
        return round(1e6 * float(re.findall(r"^dsn_sequencer_fees_tez_total (.*)", text, re.MULTILINE)[0]))

    @contextlib.contextmanager
    def covered_bytes(self) -> Iterator[None]:
        """For traffic through the first gateway alone. L1 has all that was ordered before a finalized payment."""
        payer = self.scene.users[0]
        payer.transact(payer.address)
        first, posted = self.read_blocks(), -self.posted_mutez()
        yield
        payer.transact(payer.address)
        self.read_blocks()
        posted += self.posted_mutez()
        self.read_blocks()
        sizes = [size for block in self.blocks[first + 1:] for size in block.sizes]
        ticks = sum(block.is_empty for block in self.blocks[first + 1:])
        if not any(block.has_load for block in self.blocks[first:]):
            # Each gateway can still have a tick on its way, for a base fee that has reached its minimum.
            ticks = min(ticks, len(self.scene.gateways))
        paid = sum(map(billed_bytes, sizes)) * BYTE_FEE // MUTEZ
        # At worst each has an L1 level of its own.
        fixed = ticks * TICK_MUTEZ + (ticks + len(sizes)) * LEVEL_MUTEZ
        check(paid + fixed >= posted, f"{BYTES}: L1 took {posted} mutez; {len(sizes)} transactions paid {paid} for "
                                      f"their bytes, and the fixed cost with {ticks} ticks is at most {fixed}")

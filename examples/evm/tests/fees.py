"""Prices that follow the load, and the admin's settings.

A backlog drains with the time of the blocks. What must see a backlog is therefore in the submission that causes it."""

import contextlib
import struct
import time

from examples.evm.tests import evm, loads
from examples.evm.tests.evm import ADDRESSES, GWEI, KEYS, MUTEZ, TEZ
from examples.evm.tests.network import Network
from tests.lib.harness import check, step, until

FEE_ACCOUNT = "0x" + "fee".zfill(40)
WITHDRAWAL_FEE = 85_000 * MUTEZ
BURST, WITHDRAWALS_PER_SECOND = 100, 10


def block_of(rpc, receipt):
    return rpc("eth_getBlockByHash", receipt["blockHash"], False)


def base_fee(rpc, receipt):
    return int(block_of(rpc, receipt)["baseFeePerGas"], 16)


def burnt(rpc, receipt):
    """The transaction's block has no other one."""
    number = int(receipt["blockNumber"], 16)
    return evm.paid(receipt) - rpc.balance(FEE_ACCOUNT, hex(number)) + rpc.balance(FEE_ACCOUNT, hex(number - 1))


def withdrawals(project, network):
    rpc, count = network.rpc, 110
    flooder = evm.Wallet(project, rpc, 0)
    contract = flooder.transact(data=loads.WITHDRAWING)["contractAddress"]
    fields = contract, loads.WITHDRAW, count * TEZ
    check(flooder.estimate(*fields) < loads.GAS, "the gas of a contract's withdrawals includes their fees")

    payment = project.sign(KEYS[1], 0, ADDRESSES[2], value=1, price=GWEI)
    network.submit(*(raws := [flooder.sign(*fields, gas=loads.GAS), flooder.sign(*fields, gas=loads.GAS), payment]))
    first, second, paid = (rpc.receipt(project.digest(raw)) for raw in raws)
    check([len(receipt["logs"]) for receipt in (first, second)] == [count] * 2, "withdrawals have failed")
    usual, raised = (TEZ - int(receipt["logs"][0]["data"][66:130], 16) * MUTEZ for receipt in (first, second))
    check(WITHDRAWAL_FEE == usual < raised, f"the withdrawals have paid {usual} and {raised} wei")
    check([burnt(rpc, receipt) for receipt in (first, second)] == [-count * WITHDRAWAL_FEE] * 2,
          "the fee account has got more or less than the least fees")
    check(paid["status"] == "0x1" and base_fee(rpc, paid) == GWEI, f"the payment behind them has {paid}")
    step("a contract's withdrawals pay from their values, a queue raises it, and a payment behind them costs the usual")

    began, sent = int(block_of(rpc, first)["timestamp"], 16), []

    def has_sent_all():
        sent[:] = [number for number, _ in evm.outbox(network.l1)]
        seconds = time.time() - began
        check(len(sent) <= BURST + WITHDRAWALS_PER_SECOND * seconds, f"{len(sent)} have left after {seconds:.1f} s")
        return sent == list(range(1, 2 * count + 1))

    until(has_sent_all, 120, lambda: f"every withdrawal leaves without further traffic; {len(sent)} have")
    step("they all leave without further traffic, at a rate that L1 can take")


def settings(project, network):
    """Leaves the least target for computation, so that little of it raises the base fee."""
    def message(fee, byte_fee):
        return struct.pack(">QQIIII", fee, byte_fee, 85_000, 1_000_000, 64_000, 64_000)

    rpc, user = network.rpc, evm.Wallet(project, network.rpc, 2)
    height = rpc.height()
    evm.send_as_admin(network.l1, message(3 * GWEI, MUTEZ), sender=evm.DEPOSIT["sender"])
    evm.send_as_admin(network.l1, message(101 * GWEI, MUTEZ))
    evm.send_as_admin(network.l1, message(2 * GWEI, 0))
    until(lambda: rpc.number("eth_gasPrice") == 2 * GWEI, 120, "the admin's fee is quoted")
    receipt = user.transact(ADDRESSES[3], value=1)
    check(evm.paid(receipt) == 21_000 * 2 * GWEI, f"at the new fees: {receipt}")
    seen = {rpc("eth_getBlockByNumber", hex(n), False)["baseFeePerGas"] for n in range(height, rpc.height() + 1)}
    check(seen == {hex(GWEI), hex(2 * GWEI)}, f"blocks had these base fees: {seen}")
    evm.send_as_admin(network.l1, message(GWEI, MUTEZ))
    until(lambda: rpc.number("eth_gasPrice") == GWEI, 120, "the admin's second fee is quoted")
    step("the admin sets the fees within their bounds, and nobody else does")


def computation(project, network):
    rpc, flooder, user = network.rpc, evm.Wallet(project, network.rpc, 3), evm.Wallet(project, network.rpc, 4)
    contract = flooder.transact(data=loads.COMPUTATION)["contractAddress"]
    heavy = [flooder.sign(contract, gas=5_400_000, price=100 * GWEI) for _ in range(3)]
    stingy = project.sign(KEYS[1], 1, contract, gas=1_600_000, price=GWEI)
    payment = user.sign(ADDRESSES[2], value=1, price=100 * GWEI)
    network.submit(*heavy, stingy, payment)
    *floods, paid = (rpc.receipt(project.digest(raw)) for raw in (*heavy, payment))
    prices = [base_fee(rpc, receipt) for receipt in (*floods, paid)]
    check(GWEI == prices[0] < prices[2] < prices[3], f"the base fees are {prices}")
    check(paid["status"] == "0x1" and rpc.number("eth_getTransactionCount", ADDRESSES[1], "latest") == 1,
          "the going fee does not suffice, or the least one does")
    excess = burnt(rpc, floods[2])
    check(0 < excess <= int(floods[2]["gasUsed"], 16) * (prices[2] - GWEI), f"{excess} wei were burnt")
    step(f"computation raises its own price to {prices[3] / GWEI:.2f} gwei, and the excess is burnt")

    user.transact(ADDRESSES[2], value=1)
    held = rpc.transact(project.sign(KEYS[1], 1, ADDRESSES[2], value=1, price=GWEI))
    check(base_fee(rpc, held) == GWEI, f"the held transaction has {held}")
    step("a wallet pays the going fee, and a transaction at the least fee runs once the load is gone")
    return held


def fees(world):
    """Withdrawals and computation raise their own prices, others get through, and a restart keeps the blocks."""
    with contextlib.closing(Network(world.build, world.directory / "fees")) as network:
        network.start()
        withdrawals(world.project, network)
        settings(world.project, network)
        last = computation(world.project, network)
        network.interrupt()
        network.forget_gateway()
        network.start()
        check(network.rpc.receipt(last["transactionHash"]) == last, "the replay has given another receipt")
        step("the next start replays the load at its own times, and ends in the same block")

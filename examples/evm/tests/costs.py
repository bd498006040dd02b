"""What senders pay, against what the sequencer pays L1 in mode `inbox`."""

import contextlib
import re
from concurrent.futures import ThreadPoolExecutor
from typing import Any

from examples.evm.tests import evm, standard
from examples.evm.tests.evm import ADDRESSES, GWEI, KEYS, MUTEZ, TEZ
from examples.evm.tests.network import Network
from examples.evm.tests.probes import metric
from tests.lib.harness import Process, check, step, until
from tests.lib.web import answer_of

FEE_ACCOUNT = "0x" + "fee".zfill(40)
# What one batching key can post.
BYTES_PER_SECOND = 4500
# A message's frame, a pre-block's place in the chain, and the certificate of four members.
LEVEL_MUTEZ = 22 + 35 + 2 + 3 * 65


class Books:
    """Counts from its creation on."""

    def __init__(self, network: Network, gateway: evm.Gateway):
        self.network, self.gateway = network, gateway
        self.first = self.totals()

    def totals(self) -> list[int]:
        rpc = self.gateway
        until(lambda: rpc.height("finalized") == rpc.height(), 120, "every block is final")
        text = answer_of(self.network.sequencer + "/metrics").decode()
        (posted,) = re.findall(r"^dsn_sequencer_fees_tez_total (.*)", text, re.MULTILINE)
        names = "byte_fees_mutez_total", "submitted_bytes_total", "unpaid_bytes_total"
        return [rpc.height(), rpc.balance(FEE_ACCOUNT) // MUTEZ, round(float(posted) * 1e6),
                *(metric(rpc, name) for name in names)]

    def close(self, levels: int) -> str:
        """The fees must cover all but the fixed cost of so many L1 levels."""
        blocks, earned, posted, fees, submitted, unpaid = (now - first for now, first
                                                           in zip(self.totals(), self.first, strict=True))
        text = (f"{blocks} blocks earned {earned} mutez and cost {posted}; "
                f"the gateway counts {fees} mutez for {submitted} bytes, {unpaid} of them unpaid")
        check(earned + levels * LEVEL_MUTEZ >= posted and earned >= fees >= submitted and unpaid < 1000, text)
        return text


def lone_payments(world: Any, network: Network, gateway: evm.Gateway) -> None:
    books, count = Books(network, gateway), 10
    for nonce in range(count):
        gateway.transact(world.project.sign(KEYS[1], nonce, ADDRESSES[2], value=1, gas=21_000, price=GWEI))
        books.totals()
    check(gateway.height() == books.first[0] + count, "a payment has made more than one block")
    step(f"{count} payments, each in an L1 level of its own: {books.close(count)}")


def burst(world: Any, network: Network, gateway: evm.Gateway) -> None:
    """The first transactions raise the base fee, and the other senders then replace theirs."""
    sign, keys = world.project.sign, [f"0x{evm.word(1000 + number)}" for number in range(20)]
    senders = [world.project.run("cast", "wallet", "address", key) for key in keys]
    for nonce, sender in enumerate(senders):
        gateway.transact(sign(KEYS[0], nonce, sender, value=TEZ))
    books, price = Books(network, gateway), gateway.number("eth_gasPrice")
    large = [sign(key, 0, ADDRESSES[4], "0x" + "00" * 20_000, gas=230_000, price=price) for key in keys]
    with ThreadPoolExecutor(len(keys)) as threads:
        names = list(threads.map(lambda raw: gateway("eth_sendRawTransaction", raw), large))
    for key in keys:
        replacement = sign(key, 0, ADDRESSES[4], gas=21_000, price=100 * GWEI, tip=1)
        until(lambda raw=replacement: "already being ordered" not in str(gateway.ask("eth_sendRawTransaction", raw)),
              120, "the transaction has run, or is replaced")
    until(lambda: metric(gateway, "pool_transactions") == 0, 120, "the pool is empty")
    ran = sum(bool(gateway("eth_getTransactionReceipt", name)) for name in names)
    step(f"{ran} of {len(names)} large transactions ran: {books.close(len(keys))}")


def costs(world: Any) -> None:
    """Fees cover the posted bytes, on a quiet chain and in a burst."""
    network = Network(world.build, world.directory / "costs", bytes_per_second=BYTES_PER_SECOND)
    with contextlib.ExitStack() as stack:
        stack.callback(network.close)
        network.start(GATEWAY_FLAGS="--empty-blocks 0", **standard.unavailable(network.folder / "packages"))
        gateway = evm.Gateway(lambda words, name: Process(words, world.directory / f"{name}.log"), world.directory,
                              network.sequencer)
        gateway.start("--idle-blocks", 3600)
        stack.callback(gateway.process.kill)
        until(gateway.height, 120, "a new chain gets the present time")
        lone_payments(world, network, gateway)
        burst(world, network, gateway)

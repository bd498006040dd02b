"""Deposits and forced exits with `dsn bridge`."""

import contextlib
import json
import struct
import subprocess
from typing import Any

from examples.evm.tests import evm, loads, standard
from examples.evm.tests.evm import ADDRESSES, GWEI, KEYS, MUTEZ, TEZ, WITHDRAWALS
from examples.evm.tests.network import Network
from tests.lib.harness import check, step, until
from tests.lib.web import answer_of

KEY = "0x" + evm.word(77)


class User:
    """It has only what it deposits, and asks no gateway."""

    def __init__(self, world: Any, network: Network) -> None:
        self.project, self.network, self.dsn = world.project, network, world.build / "cli/dsn"
        self.address = self.project.run("cast", "wallet", "address", KEY)

    def bridge(self, *words: object, code: int = 0) -> str:
        done = subprocess.run([self.dsn, "bridge", "--rollup-node-url", self.network.l1, *map(str, words)],
                              env=evm.environment(), capture_output=True, text=True, check=False)
        said = done.stdout + done.stderr
        check(done.returncode == code, f"dsn bridge {words}: exit code {done.returncode}: {said}")
        return said

    def exit(self, nonce: int, tez: int, receiver: str = loads.TEZOS_ACCOUNT, gwei: int = 0) -> str:
        return str(self.project.run(
            "cast", "mktx", "--private-key", KEY, "--chain", 1337, "--nonce", nonce, "--gas-limit", 100_000,
            "--gas-price", gwei * GWEI, "--priority-gas-price", 0, "--value", tez * TEZ, WITHDRAWALS,
            "withdraw(string)", receiver, ETH_RPC_URL="http://127.0.0.1:" + str(self.network.base + 49)))


def deposits(user: User) -> None:
    wrong_checksum = user.address[:2] + user.address[2:].swapcase()
    for why, *words in (("RECEIVER: expected", 1, wrong_checksum), ("RECEIVER: expected", 1, loads.TEZOS_ACCOUNT),
                        ("nobody has the key", 1, WITHDRAWALS), ("TEZ: expected", 0, user.address),
                        ("takes only tez", 1, user.address, evm.ADMIN + ":0")):
        check(why in user.bridge("deposit", *words, code=2), f"deposit {words} lacks the reason {why}")
    check(user.bridge("deposit", 10, user.address) == "10 tez deposited\n", "the deposit has other words")
    until(lambda: user.network.rpc.balance(user.address) == 10 * TEZ, 60, "the deposit arrives")


def raise_prices(user: User) -> None:
    """The admin sets its highest prices, and a stranger's backlog multiplies them for minutes."""
    project, network = user.project, user.network
    evm.send_as_admin(network.l1, struct.pack(">QQIIII", 100 * GWEI, 10 * MUTEZ, 10**6, 10**6, 4000, 10**4))
    until(lambda: network.rpc.number("eth_gasPrice") == 100 * GWEI, 60, "the admin's fee is quoted")
    heavy = (project.sign(KEYS[2], nonce, data="0xfe", gas=loads.GAS, price=50_000 * GWEI) for nonce in range(5))
    network.submit(*heavy)
    until(lambda: network.rpc.number("eth_gasPrice") > 1000 * GWEI, 60, "the load raises the fee")


def forced(user: User) -> None:
    rpc = user.network.rpc
    first = user.exit(0, 3, gwei=2)
    check("no finalized block" in user.bridge("outcome", user.project.digest(first), code=3), "an early outcome")
    for raw in first, user.exit(1, 2):
        said, name = user.bridge("force", raw), user.project.digest(raw)
        receipt = rpc.receipt(name)
        outcome = f"block {int(receipt['blockNumber'], 16)}: succeeded\n"
        check(said.endswith(f"transaction {name}\n{outcome}"), said)
        check((receipt["status"], evm.paid(receipt)) == ("0x1", 0), str(receipt))
        check(user.bridge("outcome", name) == outcome == user.bridge("force", raw), "a repetition pays again")
    step("the highest settings and a stranger's load do not stop a forced exit")

    for raw, why in ((user.exit(7, 1), "nonce is too high; the sender's next nonce: 2"),
                     (user.exit(2, 6), "value exceeds the sender's balance"), ("0x02c0", "no valid transaction"),
                     (user.exit(2, 1, "nobody"), "reverted: the receiver is not a tz address")):
        check(why in user.bridge("force", raw, code=1), f"force lacks the reason {why}")
        check(why in user.bridge("outcome", user.project.digest(raw), code=1), f"outcome lacks the reason {why}")
    for unpaid in "02" * 4073, "80ff":
        check("outcome is unknown" in user.bridge("force", unpaid, code=3), "force trusts an unpaid message")
    early, missing = user.exit(4, 4), user.exit(3, 1)
    user.bridge("force", early, code=1)
    for raw in "0x73" + missing.removeprefix("0x"), early:
        user.bridge("force", raw)
    until(lambda: evm.outbox(user.network.l1) == [(number, tez * 10**6) for number, tez in enumerate((3, 2, 1, 4), 1)],
          60, lambda: f"the outbox has {evm.outbox(user.network.l1)}")
    check(rpc.balance(user.address) == 0, "some of the deposit has not left")
    step("each refusal has its reason, and the whole deposit has left")


def exits(world: Any) -> None:
    """`dsn bridge` deposits, forces exits at any price, and reports each outcome."""
    with contextlib.closing(Network(world.build, world.directory / "exits", upgrade_notice=3600)) as network:
        network.start(**standard.unavailable(network.folder / "packages"))
        user = User(world, network)
        user.bridge("force", world.project.sign(KEYS[1], 0, ADDRESSES[0], price=0))  # before the chain has a block
        deposits(user)
        raise_prices(user)
        forced(user)
        evm.send_as_admin(network.l1, bytes(33))
        until(lambda: network.rpc("gateway_getUpgrade"), 60, "the kernel is announced")
        announcement = network.l1 + "/global/block/head/durable/wasm_2_0_0/value?key=/evm/upgrade"
        until(lambda: json.loads(answer_of(announcement)), 60, "L1 has the announcement")
        check("--allow-pending-upgrade" in user.bridge("deposit", 1, user.address, code=2), "a deposit is too late")

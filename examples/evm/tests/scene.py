"""The network on which adversary.py acts: a governed `dsn dev` without funded accounts, and two gateways."""

import contextlib
import functools
import os
import pathlib
import random
import signal
import subprocess
from collections.abc import Iterator
from typing import Any

from examples.evm.tests import evm
from examples.evm.tests.evm import TEZ
from tests.lib.dev_network import Dev
from tests.lib.harness import Process, check, until
from tests.lib.lost_committee import DEV_FLAGS
from tests.lib.web import answer_of
from tests.lib.wrapped import listed

# That of setup.yaml, and L1's price.
BYTE_FEE = evm.MUTEZ
# What one batching key can post.
BYTES_PER_SECOND = 4500
# Idle ticks are a fixed cost that grows with the test's duration.
GATEWAY_FLAGS = "--idle-blocks", 0


@functools.cache
def address_of(project: evm.Project, key: str) -> str:
    return str(project.run("cast", "wallet", "address", key)).lower()


class Account:
    def __init__(self, scene: "Scene", number: int) -> None:
        self.scene, self.key = scene, "0x" + evm.word(5000 + number)
        self.address = address_of(scene.project, self.key)
        scene.addresses.add(self.address)

    def nonce(self) -> int:
        return int(self.scene.rpc.number("eth_getTransactionCount", self.address, "latest"))

    def sign(self, nonce: int, *fields: Any, **more: Any) -> str:
        return str(self.scene.project.sign(self.key, nonce, *fields, **more))

    def send(self, to: str | None, data: str = "0x", value: int = 0, gas: int = 0) -> str:
        """As a wallet does, at twice the quoted price. Without `gas` it takes the estimate. Returns the hash."""
        rpc = self.scene.rpc
        gas = gas or rpc.number("eth_estimateGas", {"from": self.address, "to": to, "data": data, "value": hex(value)})
        raw = self.sign(self.nonce(), to, data, value, gas, price=2 * rpc.number("eth_gasPrice"))
        self.scene.sent.append(raw)
        return str(rpc("eth_sendRawTransaction", raw))

    def transact(self, to: str | None, data: str = "0x", value: int = 0, gas: int = 0) -> Any:
        return self.scene.rpc.receipt(self.send(to, data, value, gas))


class Scene:
    """`example` has the programs. The first byte of the fee account is `mutation`."""

    def __init__(self, world: Any, stack: contextlib.ExitStack, seed: int, example: pathlib.Path, mutation: int):
        self.build, self.project, self.stack, self.example = world.build, world.project, stack, example
        self.random, self.folder = random.Random(seed), world.directory / f"adversary-{mutation}-{seed}"
        self.folder.mkdir()
        self.fee_account = f"0x{mutation:02x}{0xfee:038x}"
        text = evm.SETUP.read_text().replace(f"{0xfee:040x}", self.fee_account[2:])
        (self.folder / "setup.yaml").write_text(evm.setup_text(text, bytes_per_second=BYTES_PER_SECOND))
        self.dev = self.start_network("network", "--block-time", "200ms", *DEV_FLAGS)
        self.sequencer, self.l1 = (f"http://127.0.0.1:{self.dev.base + n}" for n in (2, 3))
        self.old_sequencer: str | None = None
        self.members = [pid for name, pid in sorted(self.dev.children.items()) if name.startswith("node-")]
        # Users send to the first, as the docs advise.
        self.gateways = [self.new_gateway(), self.new_gateway()]
        self.rpc = self.gateways[0]

        # What the test has done, for promises.py.
        self.addresses, self.deposited = {evm.WITHDRAWALS}, 0
        self.sent: list[str] = []
        self.users = [Account(self, number) for number in range(3)]
        self.strangers = [Account(self, number) for number in range(10, 22)]
        self.spammers = [Account(self, number) for number in range(30, 32)]
        self.contracts: dict[str, str] = {}

    def start_network(self, name: str, *flags: object) -> Dev:
        dev = Dev([self.build / "cli/dsn"], self.folder / f"{name}.log", "--data-dir", self.folder / name,
                  "--kernel", self.example / "build" / evm.KERNEL.name, "--setup", self.folder / "setup.yaml", *flags)
        self.stack.callback(dev.close)
        dev.ready()
        return dev

    @functools.cached_property
    def other_sequencer(self) -> str:
        """Of a network with the same setup file."""
        return f"http://127.0.0.1:{self.start_network('other').base + 2}"

    def spawn(self, words: list[object], name: str) -> Process:
        process = Process(words, self.folder / f"{name}.log")
        self.stack.callback(process.kill)
        return process

    def new_gateway(self) -> evm.Gateway:
        gateway = evm.Gateway(self.spawn, self.folder, self.sequencer, self.example / "build" / evm.GATEWAY.name)
        self.restart(gateway)
        return gateway

    def restart(self, gateway: evm.Gateway) -> None:
        gateway.sequencer_url = self.sequencer
        gateway.start(*GATEWAY_FLAGS)

    def bridge(self, *words: object) -> str:
        """What `dsn bridge` says."""
        command = [self.build / "cli/dsn", "bridge", "--rollup-node-url", self.l1, "--timeout", "30m"]
        done = subprocess.run([*command, *map(str, words)], env=evm.environment(), capture_output=True, text=True,
                              check=False)
        waits = done.returncode == 3 and "which moves with each new block" in done.stderr
        check(done.returncode in (0, 1) or waits, f"dsn bridge {words}: exit code {done.returncode}: {done.stderr}")
        return done.stdout + done.stderr

    def deposit(self, account: Account, tez: int) -> None:
        before = self.rpc.balance(account.address)
        check("deposited" in (said := self.bridge("deposit", tez, account.address)), said)
        self.deposited += tez * TEZ
        until(lambda: self.rpc.balance(account.address) == before + tez * TEZ, 120, "a deposit arrives")

    def force(self, raw: str) -> str:
        return self.bridge("force", raw)

    def order(self, *messages: str) -> None:
        """As the committee can, without a gateway. They run in that order."""
        body = listed(*(bytes.fromhex(message[2:]) for message in messages))
        answer_of(self.sequencer + "/v1/transactions", body)

    @contextlib.contextmanager
    def stopped_members(self, count: int) -> Iterator[None]:
        pids = self.random.sample(self.members, count)
        for pid in pids:
            os.kill(pid, signal.SIGSTOP)
        try:
            yield
        finally:
            for pid in pids:
                os.kill(pid, signal.SIGCONT)

    def settle(self) -> int:
        """Waits until both gateways call the present blocks finalized. Returns the last."""
        def height(gateway: evm.Gateway, tag: str) -> int:
            check(gateway.process.is_alive(), gateway.process.tail())
            block = gateway.ask("eth_getBlockByNumber", tag, False).get("result")
            return int(block["number"], 16) if block else -1

        newest = self.rpc.height()
        until(lambda: height(self.rpc, "finalized") >= min(newest, height(self.rpc, "latest")) >= 0, 120,
              f"block {newest} is finalized")
        last = int(self.rpc.height("finalized"))
        until(lambda: height(self.gateways[1], "finalized") >= last, 120, f"the second gateway has block {last}")
        return last

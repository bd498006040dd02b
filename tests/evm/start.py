"""`make run` of the example."""

import contextlib
import os
import pathlib
import re
import signal
import socket

from tests.lib import evm
from tests.lib.harness import Process, check, free_port_base, is_over, step, until


class Network:
    def __init__(self, build, folder):
        folder.mkdir(exist_ok=True)
        self.folder, self.base, self.process = folder, free_port_base(50), None
        self.rpc = evm.Rpc(f"http://127.0.0.1:{self.base + 4}")
        self.command = ["make", "--silent", "-C", evm.EXAMPLE, "run"]
        self.environment = evm.environment(
            BUILD=str(build), DATA_DIR=str(folder / "a b"), PORT_BASE=str(self.base), PORT=str(self.base + 2),
            ROLLUP_PORT=str(self.base + 3), RPC_PORT=str(self.base + 4), DSN_BLOCK_TIME="200ms")

    def spawn(self):
        """As the foreground job of a terminal."""
        (log := self.folder / "terminal.log").unlink(missing_ok=True)
        self.process = Process(self.command, log, before=os.setsid, environment=self.environment)

    def start(self):
        """Returns what the terminal shows."""
        self.spawn()
        until(lambda: check(self.process.is_alive(), self.process.tail())
              or "Ctrl-C stops everything" in self.shown(), 120, self.process.tail)
        return self.shown()

    def shown(self):
        return self.process.log.read_text()

    def programs(self):
        """The process id of each that uses the folder, by its name."""
        found = {}
        for entry in pathlib.Path("/proc").glob("[0-9]*"):
            with contextlib.suppress(OSError):
                if bytes(self.folder) in (entry / "cmdline").read_bytes() and not is_over(int(entry.name)):
                    found[(entry / "comm").read_text().strip()] = int(entry.name)
        return found

    def expect_end(self):
        self.process.wait(30)
        check(not self.programs(), f"still running: {self.programs()}")

    def interrupt(self):
        os.killpg(self.process.child.pid, signal.SIGINT)
        self.expect_end()

    def close(self):
        if self.process and self.process.is_alive():
            self.interrupt()


def start(world):
    """One command prints the URL, the chain id and keys. Ctrl-C stops everything, and the next start has the chain."""
    with contextlib.closing(Network(world.build, world.directory / "start")) as network:
        rpc, shown = network.rpc, network.start()
        check(f"RPC URL   {rpc.url}\nChain id  1337\n" in shown, shown)
        accounts = re.findall(r"^  (0x\w{40}) (0x\w{64})$", shown, re.MULTILINE)
        check(len(accounts) == 5, shown)
        for index, (address, key) in enumerate(accounts):
            check(key == world.project.run("cast", "wallet", "private-key", "test " * 11 + "junk", index), key)
            check(world.project.run("cast", "wallet", "address", key).lower() == address, f"{key} is not {address}'s")
            check(rpc.balance(address) == 10**22, f"{address} has {rpc.balance(address)} wei")
        created = rpc.transact(world.project.sign(evm.KEYS[0], 0, data=world.project.bytecode("Token")))
        check({"dsn-node", "dsn-sequencer", "evm-gateway"} <= set(network.programs()), str(network.programs()))
        network.interrupt()
        step("Ctrl-C has stopped every program")

        network.start()
        token, payment = created["contractAddress"], evm.transfer_call(evm.ADDRESSES[1], 5)
        rpc.transact(world.project.sign(evm.KEYS[0], 1, token, payment))
        check(rpc.tokens(token, evm.ADDRESSES[1]) == 5, "the token is gone")
        os.kill(network.programs()["evm-gateway"], signal.SIGKILL)
        network.expect_end()
        step("a second start has the token, and ends when a program exits")

        with socket.create_server(("127.0.0.1", network.base + 4)):
            network.spawn()
            until(lambda: not network.process.is_alive(), 120, network.process.tail)
            network.expect_end()
        check(network.process.child.returncode and f":{network.base + 4}" in network.process.tail(), network.shown())

"""`make run` of the EVM example, as a user's terminal runs it."""

import contextlib
import os
import pathlib
import shutil
import signal

from examples.evm.tests import evm
from tests.lib.harness import Process, check, free_port_base, is_over, until
from tests.lib.web import answer_of
from tests.lib.wrapped import listed


class Network:
    def __init__(self, build, folder, **config):
        """`config` has numbers for /evm/config. With any, the accounts have their funds without deposits."""
        folder.mkdir(exist_ok=True)
        self.folder, self.base, self.process = folder, free_port_base(50), None
        self.rpc = evm.Rpc(f"http://127.0.0.1:{self.base + 4}")
        self.sequencer, self.l1 = (f"http://127.0.0.1:{self.base + n}" for n in (2, 3))
        self.command = ["make", "--silent", "-C", evm.EXAMPLE, "run"]
        self.environment = evm.environment(
            BUILD=str(build), DATA_DIR=str(folder / "a b"), PORT_BASE=str(self.base), PORT=str(self.base + 2),
            ROLLUP_PORT=str(self.base + 3), RPC_PORT=str(self.base + 4), DSN_BLOCK_TIME="200ms")
        if config:
            (setup := folder / "setup.yaml").write_text(evm.setup_text(**config))
            self.environment["SETUP_FILE"] = str(setup)

    def spawn(self, **variables):
        """As the foreground job of a terminal."""
        (log := self.folder / "terminal.log").unlink(missing_ok=True)
        self.process = Process(self.command, log, before=os.setsid, environment=self.environment | variables)

    def start(self, **variables):
        """Returns what the terminal shows."""
        self.spawn(**variables)
        until(lambda: check(self.process.is_alive(), self.process.tail())
              or "Ctrl-C stops everything" in self.shown(), 120, self.process.tail)
        return self.shown()

    def shown(self):
        return self.process.log.read_text()

    def submit(self, *raws):
        """Past the gateway, in one submission. The transactions therefore run in that order, and at one time."""
        answer_of(self.sequencer + "/v1/transactions", listed(*(bytes.fromhex(raw[2:]) for raw in raws)))

    def forget_gateway(self):
        shutil.rmtree(self.folder / "a b/gateway")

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

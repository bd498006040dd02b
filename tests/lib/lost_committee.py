"""The commands of docs/operate/lost-committee.md, on a governed `dsn dev`."""

import json
import os
import pathlib
import re
import signal
import subprocess
from collections.abc import Callable
from typing import Any

from tests.lib.dev_network import Dev
from tests.lib.harness import ROOT, Process, check, free_port_base, step, until
from tests.lib.web import answer_of, ask

GOVERNANCE = "KT1RhQpaVtZFWFyYrEEX5cMDCWEKqWXx7694"  # also the admin of the EVM example
DEV_FLAGS = ("--governance", GOVERNANCE, "--bridge-timeout", 90)
CLOSED = "the rollup follows another committee"
REPLACED = "the rollup has replaced this committee"
RETIRING = "about to replace this committee"


class Runbook:
    """`variables` are further ones for the commands."""

    def __init__(self, build: pathlib.Path, directory: pathlib.Path, dev: Dev, **variables: str) -> None:
        text = (ROOT / "docs/operate/lost-committee.md").read_text().replace("\\\n", "")
        self.blocks: list[str] = re.findall(r"(?ms)^```sh\n(.*?)^```$", text)
        self.unused, self.directory, self.dev = set(self.blocks), directory, dev
        self.started: list[Process] = []
        self.base = base = free_port_base(50)
        self.node, self.old_sequencer = (f"http://127.0.0.1:{dev.base + n}" for n in (3, 2))
        folders = [build / name for name in ("cli", "consensus/node", "sequencer", "observer")]
        self.variables = {
            "PATH": ":".join([*map(str, folders), variables.pop("PATH", os.environ["PATH"])]), "no_proxy": "*",
            "ROLLUP": self.read(self.node + "/global/smart_rollup_address"), "GOVERNANCE": GOVERNANCE,
            "NODE": self.node, "PORT_BASE": str(base), "OLD_SEQUENCER": f"127.0.0.1:{dev.base + 2}",
            "OLD_OBSERVER": f"127.0.0.1:{dev.base}", "OBSERVER": f"127.0.0.1:{base}",
            "EXPORT": f"127.0.0.1:{base + 1}", "SEQUENCER": f"127.0.0.1:{base + 2}", **variables}

    def close(self) -> None:
        for process in self.started:
            process.kill()

    @staticmethod
    def read(url: str, body: bytes | None = None) -> Any:
        return json.loads(answer_of(url, body))

    def block(self, words: str) -> str:
        [block] = (block for block in self.blocks if words in block)
        self.unused.discard(block)
        return block

    def shell(self, script: str, **more: str) -> list[str]:
        settings = (f"{name}={value}" for name, value in (self.variables | more).items())
        return ["env", "-C", str(self.directory), *settings, "sh", "-ec", script]

    def follow(self, words: str) -> str:
        """Repeats the block until it succeeds, as an operator would."""
        tries: list[subprocess.CompletedProcess[str]] = []

        def succeeds() -> bool:
            for process in self.dev.process, *self.started:
                check(process.is_alive(), process.tail())
            tries.append(subprocess.run(self.shell(self.block(words)), capture_output=True, text=True, check=False))
            check(tries[-1].returncode != 2, f"{words}: {tries[-1].stderr}")
            return tries[-1].returncode == 0
        until(succeeds, 120, lambda: f"{words}: {tries[-1].stdout}{tries[-1].stderr}")
        return tries[-1].stdout

    def start(self, program: str, **more: str) -> Process:
        [line] = (line for line in self.block(program + " --").splitlines() if line.startswith(program))
        self.started.append(Process(self.shell("exec " + line, **more),
                                    self.directory / f"{program}-{len(self.started)}.log"))
        return self.started[-1]

    def lose_committee(self, last_submissions: Callable[[], None]) -> None:
        """L1 gets none of what the committee orders meanwhile."""
        answer_of(self.node + "/admin/faults", b"drop=100%")
        last_submissions()
        tip = self.read(self.old_sequencer + "/status")["optimistic_index"]
        until(lambda: self.read(self.dev.url + "/v1/status")["archive"]["last"] >= tip, 30, "the observer has all")
        for name, pid in self.dev.children.items():
            if name.startswith("node-"):
                os.kill(pid, signal.SIGKILL)
        step("all members are killed")

    def replace_committee(self) -> None:
        """Steps 1 to 3."""
        self.follow("dsn committee new")
        for n in range(1, 5):
            self.start("dsn-node", N=str(n))
        self.follow("dsn status")
        self.follow("upgrade propose")
        self.follow("l1/transfer")
        self.follow(".governance.replacement")
        self.start("dsn-sequencer", DSN_EXPORT_URL=f"http://127.0.0.1:{self.base + 11}",
                   DSN_TRANSACTIONS_URL=f"http://127.0.0.1:{self.base + 12}")
        self.start("dsn-observer")
        step("the decision is sent, and the new network runs")

        until(lambda: CLOSED in ask(self.old_sequencer + "/readyz")[1], 120, "the old sequencer stops")
        answer_of(self.node + "/admin/faults", b"")
        self.follow("$OBSERVER/v1/rollup")
        step("the rollup follows the new network")

    def submit_dropped(self) -> list[bytes]:
        self.follow("applied_index")
        self.follow("<dropped.hex")
        return [bytes.fromhex(line) for line in (self.directory / "dropped.hex").read_text().split()]

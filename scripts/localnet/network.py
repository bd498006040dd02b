"""Starts the programs of a layout and waits until they are ready."""

import subprocess
import sys
from collections.abc import Mapping

from scripts.localnet.layout import DEFAULTS, HTTP, Command, LaunchError, Layout, Nodes
from scripts.localnet.pid_files import PidFiles
from scripts.localnet.probes import http_get, poll


def run(command: Command) -> str:
    done = subprocess.run(list(map(str, command)), stdout=subprocess.PIPE, text=True, check=False)
    if done.returncode != 0:
        code = done.returncode if done.returncode > 0 else 128 - done.returncode
        raise LaunchError(f"{command[0]} {command[1]} failed with exit code {code}", code)
    return done.stdout


def admit_client(nodes: Nodes) -> None:
    """Gives a new committee the guide's configuration."""
    key = run([nodes.tool("dsn"), "keygen", "--output", nodes.client_key]).strip()
    for n in range(1, nodes.count + 1):
        run([nodes.tool("dsn"), "committee", "admit", "--dir", nodes.home(n), "operator", key])
    nodes.admits_keys = True


class Network(Layout):
    def __init__(self, variables: Mapping[str, object]) -> None:
        super().__init__(variables)
        self.processes = PidFiles(self.directory)
        self.ready_seconds = self.number("READY_SECONDS")

    def start(self) -> None:
        """Replaces a stopped network by a new committee whose nodes are ready. A failure leaves no new process."""
        local = self.settings["LOCAL"]
        if self.processes.running("node-*"):
            prefix = "" if local == DEFAULTS["LOCAL"] else f"LOCAL={local} "
            raise LaunchError(f"already running: the nodes of {local}; {prefix}make kill-dsn stops them")
        if http_get(f"{self.url(1, HTTP)}/healthz", 2)[0]:
            raise LaunchError(f"another network answers on port {self.port(1, HTTP)}; stop it, or set PORT_BASE")
        self.processes.stop()
        run(["rm", "-rf", "--", local])  # unlike shutil.rmtree, it refuses "." and "/"
        self.directory.mkdir(parents=True, exist_ok=True)
        run(self.committee_arguments())
        if self.admits_keys:
            admit_client(self)
        try:
            for n in self.members:
                self.start_node(n)
            for n in self.members:
                self.wait_ready(f"node-{n}", f"{self.url(n, HTTP)}/readyz")
        except BaseException:
            self.processes.stop()
            raise

    def start_node(self, n: int, *flags: object) -> None:
        program, *rest = self.node_arguments(n, *flags)
        init = [] if self.data(n).is_dir() else ["--init"]
        rollup = ["--rollup-node-url", self.urls["rollup"], "--allow-absent-rollup"]
        self.processes.spawn(f"node-{n}", [program, *init, *rollup, *rest])

    def prepare(self, service: str) -> Command:
        """Packs the kernel if the service needs that, and returns the service's command line."""
        if not self.committee.is_file():
            raise LaunchError("no local committee; make run-dsn first")
        if service == "rollup" or (service == "sequencer" and not self.kernel.is_file()):
            sys.stderr.write(run(self.pack_arguments()))
        return getattr(self, f"{service}_arguments")()

    def start_service(self, service: str, *flags: object) -> None:
        self.processes.spawn(service, [*self.prepare(service), *flags])

    def check_running(self, *names: str) -> None:
        for name in names:
            if not self.processes.running(name):
                raise LaunchError(f"{name} has exited: {self.directory / name}.log\n{self.processes.tail(name, 3)}")

    def wait_ready(self, name: str, url: str = "") -> None:
        """Until the URL answers 200. A service needs no URL."""
        url = url or self.urls[name] + ("/global/block/head/level" if name == "rollup" else "/readyz")
        is_ready = poll(lambda: http_get(url, 10)[0] == 200 or not self.processes.running(name), self.ready_seconds)
        self.check_running(name)
        if not is_ready:
            raise LaunchError(f"{name.replace('-', ' ')} is not ready after {self.ready_seconds} s: "
                              f"{self.directory / name}.log")

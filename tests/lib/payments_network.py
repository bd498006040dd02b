"""Four members, a local rollup node, two sequencers and an observer, each of which can be killed and started again."""

import contextlib
import json
import signal

from tests.lib.harness import Cluster, check, free_port_base, until
from tests.lib.web import fetch

BRIDGE = "KT18amZmM5W7qDWVt2pH6uj7sCEd3kbzLrHT"
BRIDGE_TIMEOUT_LEVELS = 15
MEMBERS = ["node-1", "node-2", "node-3", "node-4"]
SEQUENCERS = ["sequencer-1", "sequencer-2"]
PROGRAMS = ["rollup", *MEMBERS, *SEQUENCERS, "observer"]


class Network(Cluster):
    def __init__(self, directory, build):
        super().__init__(directory, build, count=4)
        base = free_port_base(10)
        self.ports = {"rollup": base, "sequencer-1": base + 1, "sequencer-2": base + 2, "observer": base + 3}
        self.urls = {name: f"http://127.0.0.1:{port}" for name, port in self.ports.items()}
        self.unpacked = self.build / "tests/payments/kernel_payments.wasm"
        self.kernel = directory / "packed.wasm"
        self.running = {}
        self.reads_bridge = True  # else the members ignore the bridge's log, and L1 forces its items
        self.l1_faults = ""

    def command(self, name):
        home = self.directory / name
        if name in MEMBERS:
            n = MEMBERS.index(name) + 1
            return self.node_arguments(n, *([] if self.data(n).is_dir() else ["--init"]),
                                       *(["--bridge-node-url", self.urls["rollup"]] if self.reads_bridge else []))
        if name == "rollup":
            return self.rollup_command(self.kernel, home, self.ports[name], "--block-time", "300ms",
                                       "--batching-keys", 4, "--bridge-version", 3, "--faults", self.l1_faults)
        if name == "observer":
            return self.observer_command(home, self.ports[name], "--sequencer-url", self.urls["sequencer-1"],
                                         "--public-rollup-node-url", self.urls["rollup"])
        members = (1, 2) if name == "sequencer-1" else (3, 4)
        return self.sequencer_command(self.ports[name], self.urls["rollup"], "--kernel", self.kernel,
                                      "--data-dir", home, nodes=members)

    def launch(self):
        self.make_committee()
        self.run(self.tool("dsn"), "kernel", "pack", "--kernel", self.unpacked,
                 "--committee", self.committee, "--application", "own", "--bridge", BRIDGE,
                 "--bridge-timeout", BRIDGE_TIMEOUT_LEVELS, "--output", self.kernel)
        for name in PROGRAMS:
            self.running[name] = self.spawn(self.command(name), name)
        for name in "sequencer-1", "sequencer-2", "observer":
            until(lambda name=name: self.check_alive() or fetch(f"{self.urls[name]}/v1/state?path=/index"), 60,
                  lambda name=name: f"{name} has a state: {self.running[name].tail()}")

    def restart(self, *names):
        """With SIGKILL."""
        members = [MEMBERS.index(name) + 1 for name in names if name in MEMBERS]
        self.check_alive()
        for name in names:
            self.running[name].kill()
        for name in names:
            self.running[name] = self.spawn(self.command(name), name)
        for n in members:
            until(lambda n=n: self.check_alive() or self.get(n, "/readyz")[0] == 200, 30, f"node {n} is ready again")

    @contextlib.contextmanager
    def paused(self, names=("rollup", *MEMBERS)):
        """By default nothing is ordered or forced meanwhile."""
        for name in names:
            self.running[name].signal(signal.SIGSTOP)
        try:
            yield
        finally:
            for name in reversed(names):
                self.running[name].signal(signal.SIGCONT)

    def set_l1_faults(self, faults):
        """Also for the rollup node's later starts."""
        self.l1_faults = faults
        until(lambda: fetch(self.urls["rollup"] + "/admin/faults", faults.encode()), 30, "L1 takes the faults")

    def check_alive(self):
        for name, process in self.running.items():
            check(process.is_alive(), f"{name} has exited with {process.child.returncode}: {process.tail()}")

    def read(self, url):
        return json.loads(until(lambda: self.check_alive() or fetch(url), 30, f"an answer from {url}"))

    def on_l1(self, key, query="value"):
        """From the rollup node's finalized block."""
        return self.read(f"{self.urls['rollup']}/global/block/finalized/durable/wasm_2_0_0/{query}?key={key}")

    def number_on_l1(self, key):
        return int(self.on_l1(key) or "0", 16)

    def table_on_l1(self, key, order="big"):
        return {entry["key"].rpartition("/")[2]: int.from_bytes(bytes.fromhex(entry["value"]), order)
                for entry in self.on_l1(key, "values")}

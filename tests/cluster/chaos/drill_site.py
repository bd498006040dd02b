"""Where a fire drill takes place: four members under a light load, if wanted all that stands behind them, and Prometheus."""

import json
import os
import struct
import sys

from tests.cluster.chaos.disks import set_delay
from tests.lib.bank import USER, Rollup
from tests.lib.election import ElectionCluster
from tests.lib.harness import EXPORT, HTTP, TRANSACTIONS, free_port_base, until
from tests.lib.lost_committee import GOVERNANCE
from tests.lib.prometheus import Prometheus
from tests.lib.scripted_protocols import l1_answers
from tests.lib.web import ask

BLOCK_TIME = "--block-time", "400ms"
ROOM = 400 * 10**9
SPARE = 5  # a machine that waits to be admitted


class Machine:
    """What one program sees of it: slow_disk.c and bad_machine.c."""

    def __init__(self, site, name):
        self.disk, self.rest = site.directory / f"{name}.disk", site.directory / f"{name}.machine"
        self.disk.touch()
        self.rest.touch()
        self.slow(0)
        self.set()
        libraries = " ".join(str(site.build / f"tests/cluster/lib{name}.so") for name in ("slow_disk", "bad_machine"))
        self.environment = dict(os.environ, LD_PRELOAD=libraries, SLOW_DISK=str(self.disk), BAD_MACHINE=str(self.rest))

    def slow(self, seconds):
        set_delay(self.disk, int(seconds * 1e6))

    def set(self, free=ROOM, ahead=0, wrong_signatures=False, wrong_digests=False):
        with open(self.rest, "r+b", buffering=0) as file:
            file.write(struct.pack("=4Q", free, ahead, wrong_signatures, wrong_digests))


class Site(ElectionCluster):
    def __init__(self, directory, build):
        # The real disk is shared by all, and how long it takes to sync is not ours to say.
        super().__init__(directory, build, count=4, flags=("--sync", "process"))
        self.machines, self.programs = {}, {}
        self.ports = {"sequencer": self.sequencer_port, "observer": self.base}
        self.l1_port = self.base + 9
        self.nowhere = f"127.0.0.1:{free_port_base(1)}"
        self.targets, self.rollup, self.load, self.prometheus = {}, None, None, None

    def spawn(self, arguments, name, before=None, environment=None):
        if name.startswith("node-") or name in self.ports:
            self.machines[name] = Machine(self, name)
            environment = self.machines[name].environment
        return super().spawn(arguments, name, before, environment)

    def open(self, rollup=None, spare=False):
        """`rollup`: with a "bridge", also a "governed" one, or with a "feeder". A bridge has a kernel to compile."""
        self.make_committee()
        if rollup:
            self.start_rollup(rollup)
        self.start_all("--init")
        if spare:
            self.join(SPARE)
            self.start_waiting(SPARE)
        self.targets["dsn-node"] = [self.port(n, HTTP) for n in self.nodes]
        self.load = self.submit([1], "load", "--interval", "200ms")
        for name, port in self.ports.items() if rollup else ():
            self.targets[f"dsn-{name}"] = [port]
            self.start_program(name)
        for name, program in self.programs.items():
            until(lambda name=name: self.ask(name, "/readyz")[0] == 200, 30, program.tail)
        if rollup:
            until(lambda: self.rollup.number("/index") and self.ask("sequencer", "/state/value?path=/index")[0] == 200, 30,
                  "pre-blocks are applied, on L1 and ahead of it")
        self.prometheus = Prometheus(self)

    def start_rollup(self, kind):
        """L1's accounts are files behind a web server: dsn-rollup has none."""
        if kind != "feeder":
            self.rollup = Rollup(self, 1000, *["--governance", GOVERNANCE] * (kind == "governed"))
            self.rollup.start(*BLOCK_TIME)
            self.flags += ["--bridge-node-url", self.rollup.url]
        else:
            self.ports["feeder"] = self.base + 7
            self.rollup = Rollup(self, 1000, "--mode", "reveal", "--bridge", "", "--application", "log",
                                 "--kernel", self.build / "rollup-kernel/kernel.wasm")
            self.rollup.start(*BLOCK_TIME, "--kernel", self.rollup.kernel, "--preimages-endpoint", self.url_of("feeder"))
        self.set_balance(1000)
        self.set_protocols()
        self.spawn([sys.executable, "-m", "http.server", "-b", "127.0.0.1", "-d", self.directory / "l1", self.l1_port], "l1")

    def set_balance(self, tez):
        account = self.directory / "l1/chains/main/blocks/head/context/contracts" / USER
        account.mkdir(parents=True, exist_ok=True)
        (account / "balance").write_text(f'"{tez * 10**6}"')

    def set_protocols(self, **coming):
        for path, answer in l1_answers(**coming).items():
            file = self.directory / "l1" / path[1:]
            file.parent.mkdir(parents=True, exist_ok=True)
            file.write_text(json.dumps(answer))

    def url_of(self, name):
        return f"http://127.0.0.1:{self.ports[name]}"

    def ask(self, name, path):
        return ask(self.url_of(name) + path)

    def start_program(self, name, *flags, member_url=None):
        """In the place of the one that runs."""
        home, port = self.directory, self.ports[name]
        between = ["--rpc-port", port, "--rollup-node-url", self.rollup.url, "--export-url", member_url or self.url(1, EXPORT)]
        publisher = ["--publisher-url", self.url_of("feeder")] if "feeder" in self.ports else []
        program, *usual = {
            "sequencer": ["sequencer/dsn-sequencer", *between, "--transactions-url", self.url(1, TRANSACTIONS), "--kernel",
                          self.rollup.kernel, "--data-dir", home / "rollup", *publisher,
                          "--l1-node-url", f"http://127.0.0.1:{self.l1_port}", "--fee-accounts", USER],
            "feeder": ["sequencer/dsn-feeder", *between, "--pages-dir", home / "pages", "--data-dir", home / name],
            "observer": ["observer/dsn-observer", "--http-port", port, "--export-listen", f"127.0.0.1:{port + 1}",
                         "--data-dir", home / name]}[name]
        if name in self.programs:
            self.programs[name].kill()
        self.programs[name] = self.spawn([self.build / program, "--committee", self.committee, *usual, *flags], name)

    def restart(self, n, *flags, before=None):
        self.kill9(n)
        self.nodes[n] = self.spawn(self.node_arguments(n, *flags), f"node-{n}", before)
        self.fetch(n, "/healthz")

    def wrong_addresses(self):
        """The same committee, on another host of the loopback network."""
        path = self.directory / "elsewhere.json"
        path.write_text(self.committee.read_text().replace("127.0.0.1", "127.0.0.2"))
        return "--committee", path

    def cut_off(self, n):
        self.restart(n, *self.wrong_addresses(), "--http-listen", f"127.0.0.1:{self.port(n, HTTP)}")

"""The ports, files and command lines of a local network. Nothing here starts a process."""

import pathlib
from collections.abc import Iterable, Mapping

ROOT = pathlib.Path(__file__).resolve().parents[2]
PRIMARY, EXPORT, TRANSACTIONS, WORKER, HTTP = range(5)
SERVICES = ("rollup", "sequencer", "feeder", "observer")
DEFAULTS = {
    "NODES": "7", "BUILD": "build/release", "LOCAL": "build/local", "NODE_ARGS": "", "ROLLUP_ARGS": "",
    "PORT_BASE": "64000", "ROLLUP_PORT": "8932", "SEQUENCER_PORT": "8080", "FEEDER_PORT": "8090", "READY_SECONDS": "60",
    "MODE": "inbox", "PUBLISHERS": "tz1Ke2h7sDdakHJQh8WX4Z372du1KChsksyU", "SLOTS": "8-14", "NOTICE": "14400",
}

Command = list[object]


class LaunchError(Exception):
    """A message for the user, and the exit code of cluster.sh."""

    def __init__(self, text: str, code: int = 1) -> None:
        super().__init__(text)
        self.code = code


class Nodes:
    """Nodes 1 to `count`, where `dsn committee new` puts them."""

    admits_keys = False  # the guide's configuration: only `client_key` gets in, over TLS and through the proxy

    def __init__(self, directory: pathlib.Path, build: pathlib.Path, count: int, base: int,
                 flags: Iterable[object]) -> None:
        self.directory, self.build, self.count, self.base, self.flags = directory, build, count, base, list(flags)
        self.committee = directory / "committee.json"
        self.client_key = directory / "operator.key"

    def tool(self, name: str) -> pathlib.Path:
        return self.build / "cli" / name

    def home(self, n: int) -> pathlib.Path:
        return self.directory / f"node-{n}"

    def data(self, n: int) -> pathlib.Path:
        return self.home(n) / "data"

    def offline_key(self, n: int) -> pathlib.Path:
        """Outside loopback it is beside the member's folder."""
        beside = self.directory / f"node-{n}.offline-key"
        return beside if beside.exists() else self.home(n) / "offline-key"

    def port(self, n: int, service: int) -> int:
        return self.base + 10 * n + service

    def scheme(self, service: int) -> str:
        return "https" if self.admits_keys and service in (EXPORT, TRANSACTIONS) else "http"

    def url(self, n: int, service: int) -> str:
        return f"{self.scheme(service)}://127.0.0.1:{self.port(n, service)}"

    def key_flags(self) -> Command:
        return ["--client-key", self.client_key] if self.admits_keys else []

    def listener_flags(self) -> Command:
        """It verifies with and without keys, so that benchmarks of both do the same work."""
        return ["--committee", self.committee, *self.key_flags()]

    def spammer_flags(self) -> Command:
        return ["--committee", self.committee, *self.key_flags()] if self.admits_keys else []

    def committee_arguments(self) -> Command:
        return [self.tool("dsn"), "committee", "new", "--nodes", self.count, "--dir", self.directory,
                "--port-base", self.base]

    def node_arguments(self, n: int, *flags: object) -> Command:
        admitted = ["--admitted", self.home(n) / "admitted"] if self.admits_keys else []
        return [self.build / "consensus/node/dsn-node", "--committee", self.committee, "--id", n,
                "--key", self.home(n) / "key", "--network-key", self.home(n) / "network-key",
                "--data-dir", self.data(n), *admitted, *self.flags, *flags]

    def endpoints(self, service: int, *nodes: int) -> str:
        return ",".join(self.url(n, service) for n in nodes or range(1, self.count + 1))

    def rollup_command(self, kernel: object, data: object, port: int, *flags: object) -> Command:
        return [self.build / "rollup-kernel/dsn-rollup", "--kernel", kernel, "--data-dir", data, "--rpc-port", port,
                *flags]

    def sequencer_command(self, port: int, rollup_url: str, *flags: object, nodes: Iterable[int] = (1,)) -> Command:
        return [self.build / "sequencer/dsn-sequencer", "--committee", self.committee, "--rollup-node-url", rollup_url,
                "--export-url", self.endpoints(EXPORT, *nodes), *self.key_flags(),
                "--transactions-url", self.endpoints(TRANSACTIONS, *nodes), "--rpc-port", port, *flags]

    def feeder_command(self, port: int, rollup_url: str, *flags: object, nodes: Iterable[int] = (1,)) -> Command:
        return [self.build / "sequencer/dsn-feeder", "--committee", self.committee, "--rollup-node-url", rollup_url,
                "--export-url", self.endpoints(EXPORT, *nodes), *self.key_flags(), "--rpc-port", port, *flags]

    def observer_command(self, data: object, port: int, *flags: object) -> Command:
        """Its Export service takes the port after `port`."""
        return [self.build / "observer/dsn-observer", "--committee", self.committee, "--data-dir", data,
                "--http-port", port, "--export-listen", f"127.0.0.1:{port + 1}", *self.key_flags(), *flags]


class Layout(Nodes):
    """The nodes and the services around them, from the variables of cluster.sh. An empty variable has its default."""

    def __init__(self, variables: Mapping[str, object]) -> None:
        self.settings = DEFAULTS | {name: str(value) for name, value in variables.items() if value != ""}
        self.settings.setdefault("OBSERVER_PORT", self.settings["PORT_BASE"])
        local, build = (pathlib.Path(self.settings[name]).expanduser() for name in ("LOCAL", "BUILD"))
        super().__init__(local, build, self.number("NODES"), self.number("PORT_BASE"),
                         self.settings["NODE_ARGS"].split())
        self.members = range(1, self.count + 1)
        self.mode = self.settings["MODE"]
        self.kernel = self.directory / "kernel.wasm"
        self.ports = {name: self.number(f"{name.upper()}_PORT") for name in SERVICES}
        self.urls = {name: f"http://127.0.0.1:{port}" for name, port in self.ports.items()}

    def number(self, name: str) -> int:
        if not self.settings[name].isdecimal():
            raise LaunchError(f"{name}={self.settings[name]}: expected a whole number", 2)
        return int(self.settings[name])

    def pack_arguments(self) -> Command:
        slots = ["--publishers", self.settings["PUBLISHERS"], "--slots", self.settings["SLOTS"]]
        return [self.tool("dsn"), "kernel", "pack", "--kernel", self.build / "rollup-kernel/kernel.wasm",
                "--committee", self.committee, "--output", self.kernel, "--mode", self.mode,
                "--notice", self.settings["NOTICE"], *(slots if self.mode == "dal" else [])]

    def rollup_arguments(self) -> Command:
        pages = ["--preimages", self.directory / "pages", "--preimages-endpoint", self.urls["feeder"]]
        return self.rollup_command(self.kernel, self.directory / "rollup", self.ports["rollup"],
                                   *self.settings["ROLLUP_ARGS"].split(), *(pages if self.mode == "reveal" else []))

    def sequencer_arguments(self, n: int = 1) -> Command:
        """Only the first sequencer saves its optimistic state. The others keep theirs in memory."""
        port, nodes = self.ports["sequencer"] + n - 1, [1, 2] if n == 1 else [n]
        state = ["--kernel", self.kernel, "--data-dir", self.directory / f"sequencer-{port}"]
        publisher = {"reveal": self.urls["feeder"], "dal": f"{self.urls['rollup']}/publisher/{n}"}.get(self.mode)
        return self.sequencer_command(port, self.urls["rollup"], *(state if n == 1 else []),
                                      *(["--publisher-url", publisher] if publisher else []), nodes=nodes)

    def feeder_arguments(self) -> Command:
        return self.feeder_command(self.ports["feeder"], self.urls["rollup"], "--pages-dir", self.directory / "pages",
                                   "--data-dir", self.directory / "feeder", nodes=(3, 4))

    def observer_arguments(self) -> Command:
        return self.observer_command(self.directory / "observer", self.ports["observer"],
                                     "--sequencer-url", self.urls["sequencer"], "--no-require-sequencer",
                                     "--public-rollup-node-url", self.urls["rollup"])

    def spammer_arguments(self) -> Command:
        return [self.tool("dsn-spammer"), "--transactions-url", self.endpoints(TRANSACTIONS), "--connections",
                self.count, "--rate", 10, "--group", 1, "--min-size", 32, "--max-size", 128, *self.spammer_flags()]

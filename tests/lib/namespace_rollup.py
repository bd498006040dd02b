"""One namespace's rollup node, sequencer and feeder, and the state that its transactions must give."""

import json

from tests.lib import release
from tests.lib.formats import digest
from tests.lib.harness import EXPORT, TRANSACTIONS, check, free_port_base, until
from tests.lib.rollup import durable
from tests.lib.web import ask

NOT_TAKEN = -32002, -32003


class NamespaceRollup:
    """A dsn-rollup with the application log, and its sequencer."""

    state_key = "/state/app/root"

    def __init__(self, cluster, namespace):
        self.cluster, self.namespace, self.port = cluster, namespace, free_port_base(3)
        self.url, self.api, self.feeder = (f"http://127.0.0.1:{self.port + n}" for n in range(3))
        self.home = cluster.directory / f"rollup-{namespace}"
        self.kernel = cluster.directory / f"kernel-{namespace}.wasm"
        self.sent = {}  # by pre-block, because each transaction waits for the one before
        self.node = self.sequencer = None

    def packing(self, kernel):
        return (self.cluster.tool("dsn"), "kernel", "pack", "--committee", self.cluster.committee, "--kernel", kernel,
                "--namespace", self.namespace, "--notice", 3, "--output", self.kernel)

    def follower(self, program, *flags):
        return [self.cluster.build / program, "--committee", self.cluster.committee, "--namespace", self.namespace,
                "--rollup-node-url", self.url, "--export-url", self.cluster.url(1, EXPORT), *flags]

    def start(self, kernel, mode, *flags):
        cluster, pages = self.cluster, self.home / "pages"
        cluster.run_until(lambda done: done.returncode == 0, *self.packing(kernel), "--mode", mode, *flags,
                          "--installer", pages)
        self.node = cluster.spawn(
            cluster.rollup_command(pages / "installer.wasm", self.home / "node", self.port, "--preimages", pages,
                                   "--block-time", "200ms",
                                   *(["--preimages-endpoint", self.feeder] if mode == "reveal" else [])),
            self.home.name)
        if mode == "reveal":
            cluster.spawn(self.follower(release.FEEDER, "--pages-dir", self.home / "fed", "--rpc-port", self.port + 2,
                                        "--data-dir", self.home / "feeder"), "feeder")
        self.start_sequencer("--publisher-url", self.feeder if mode == "reveal" else self.url + "/publisher/1")

    def start_sequencer(self, *flags):
        self.sequencer = self.cluster.spawn(
            self.follower(release.SEQUENCER, "--transactions-url", self.cluster.url(1, TRANSACTIONS), "--rpc-port",
                          self.port + 1, "--kernel", self.kernel, "--data-dir", self.home / "sequencer", *flags),
            f"sequencer-{self.namespace}")

    def wait(self, condition, what):
        return until(lambda: check(self.sequencer.is_alive(), self.sequencer.tail()) or condition(), 60,
                     lambda: f"namespace {self.namespace}: {what}: {ask(self.api + '/status')} {self.sequencer.tail()}")

    def value(self, key):
        return bytes.fromhex(durable(self.url, key) or "")

    def number(self, key):
        return int.from_bytes(self.value(key), "big")

    def status(self):
        return json.loads(ask(self.api + "/status")[1])

    def rpc(self, method, *parameters):
        return json.loads(ask(self.api, {"jsonrpc": "2.0", "id": 1, "method": method, "params": parameters})[1])

    def wait_ready(self):
        self.wait(lambda: ask(self.api + "/readyz")[0] == ask(self.api + "/state/value?path=/index")[0] == 200, "ready")

    def send(self):
        """To the counter, each transaction adds a bit that no other one has."""
        data = b"\1" + (1 << 16 * self.namespace + len(self.sent)).to_bytes(8, "little")

        def append():
            answer = self.rpc("sequencer_append", data.hex())
            check("result" in answer or answer["error"]["code"] in NOT_TAKEN, f"{answer}")
            return answer.get("result")

        self.sent[self.wait(append, "a transaction is ordered")] = data

    def expected_state(self):
        root = bytes(32)
        for index in range(1, self.number("/index") + 1):
            root = digest(root + (b"\1" + digest(self.sent[index]) if index in self.sent else b"\0"))
        return root

    def expect(self, state):
        self.wait(lambda: self.value(self.state_key) == state, f"the state is {state.hex()}")
        self.wait(lambda: ask(f"{self.api}/state/value?path={self.state_key}")[1] == state.hex(), "also ahead of L1")
        check(self.status()["divergences_total"] == 0, self.sequencer.tail())
        check(not self.value("/fault/fork") and self.number("/fault/faulty") == 0, f"{self.home.name} has a fault")

    def expect_own(self, empty_preblocks):
        count = len(self.sent) + empty_preblocks
        self.wait(lambda: self.number("/index") == count, f"{count} pre-blocks are applied")
        check(self.number("/epoch") == self.cluster.epoch, f"{self.home.name} is in epoch {self.number('/epoch')}")
        self.expect(self.expected_state())

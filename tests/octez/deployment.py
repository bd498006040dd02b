"""DSN on the sandbox, set up as docs/operate/tezos.md describes: four members, operator.sh and sequencers."""

import re
import shutil

import tests.lib.package  # noqa: F401
from tests.lib.contracts import CONTRACTS
from tests.lib.harness import EXPORT, ROOT, TRANSACTIONS, check, free_port_base, step
from tests.lib.living import LivingCluster
from tests.lib.sandbox import SLOTS, Sandbox, get, local, request

import dsn  # isort: skip

SCRIPT = "sh", ROOT / "docker/operator/operator.sh"
NO_CONTRACT = "KT18amZmM5W7qDWVt2pH6uj7sCEd3kbzLrHT"


class RollupNode:
    """The RPC of Octez' rollup node or of dsn-rollup."""

    def __init__(self):
        self.port = free_port_base(1)
        self.url = local(self.port)

    def durable(self, what, key, block="head"):
        return get(f"{self.url}/global/block/{block}/durable/wasm_2_0_0/{what}?key={key}")

    def value(self, key, block="head"):
        return self.durable("value", key, block)

    def number(self, key, block="head"):
        return int(self.value(key, block) or "0", 16)

    def tree(self, key):
        """Every value at or below the key."""
        values = {} if (value := self.value(key)) is None else {key: value}
        for name in filter(None, self.durable("subkeys", key)):
            values |= self.tree(f"{key}/{name}")
        return values


class Operator:
    """One installation of operator.sh."""

    def __init__(self, l1, name, **settings):
        self.l1, self.name = l1, name
        self.node, self.publisher = RollupNode(), RollupNode()
        self.settings = settings | {"NETWORK": "sandbox", "NODE_URI": l1.url, "DAL_NODE_URI": l1.dal_url or "",
                                    "OPERATOR_HOME": str(l1.directory / name), "RPC_PORT": str(self.node.port),
                                    "PUBLISHER_PORT": str(self.publisher.port)}
        self.address = self.run("generate_key")
        l1.client("transfer", 20000, "from", "user", "to", self.address, "--burn-cap", 1)

    def run(self, *words):
        return self.l1.run(*SCRIPT, *words, **self.settings)

    def originate_bridge(self, version):
        """deploy_bridge has only version 4. deploy_rollup and deposits take the others only with their overrides."""
        if version == 4:
            return self.run("deploy_bridge").split()[-1]
        binding = f'(Left "{self.address}")'
        name, storage = {1: ("bridge.tz", "Pair {} {}"), 2: ("bridge_v2.tz", f"Pair {binding}" + " {}" * 2),
                         3: ("bridge_v3.tz", f"Pair {binding}" + " {}" * 6)}[version]
        said = self.l1.client("--wait", 1, "originate", "contract", f"{self.name}-bridge", "transferring", 0, "from",
                              "user", "running", CONTRACTS[name], "--init", storage, "--burn-cap", 9)
        self.settings["ALLOW_FOREIGN_BRIDGE"] = "1"
        return re.search(r"New contract (KT1\w+)", said)[1]

    def spawn(self, command, *flags):
        if "executor" not in self.run("account_info"):  # the scenario wants no automatic execution of withdrawals
            self.run("fund_keys", 100)
            self.settings["OUTBOX_CONTRACTS"] = NO_CONTRACT
        return self.l1.spawn(f"{self.name}-{command}", *SCRIPT, command, *flags, **self.settings)

    def start(self, command, *flags):
        process = self.spawn(command, *flags)
        node = self.node if command == "run_node" else self.publisher
        self.l1.wait(lambda: node.value("/settings") or node.value("/dsn/settings"), f"{command}: the kernel runs")
        return process


class Deployment:
    def __init__(self, directory, args, recorder=None, sandbox=Sandbox):
        self.directory, self.build, self.recorder = directory, args.build, recorder
        self.l1 = sandbox(directory, args.block_time)
        self.cluster = LivingCluster(directory, args.build, count=4)
        self.kernel = directory / "kernel/packed.wasm"
        self.kernel.parent.mkdir()
        self.sequencers = {}  # URL: process

    def close(self):
        self.cluster.close()
        self.l1.close()

    def dsn(self, *words):
        return self.l1.run(self.cluster.tool("dsn"), *words)

    def client(self, **options):
        """The Python client, with all that a deposit needs."""
        self.l1.wait(lambda: self.node.value("/bridge"), "the kernel names its bridge")
        bridge = dsn.address.address_text(b"\1" + bytes.fromhex(self.node.value("/bridge"))[:20] + b"\0")
        return dsn.Rollup(*self.sequencers, rollup_node_url=self.url, tezos_url=self.l1.url, address=self.address,
                          bridge=bridge, **options)

    def prepare(self, mode, keys=1, fund=True):
        """Starts L1 and creates the keys."""
        self.mode, self.keys = mode, keys
        self.l1.start(dal=mode == "dal")
        self.cluster.make_committee()
        shutil.copy(CONTRACTS["bridge_v4.tz"], self.kernel.parent)
        self.operator = Operator(self.l1, "operator", BATCHING_KEYS=str(keys), KERNEL=str(self.kernel))
        self.accounts = dict(re.findall(r"(\S+): (tz\w+),", self.operator.run("fund_keys", 100))) if fund else {}
        self.node = self.operator.node
        self.url = self.for_clients(self.node)

    def for_clients(self, node):
        return self.recorder.proxy(node.url) if self.recorder else node.url

    def pack(self, output, *flags, build=None, kernel="rollup-kernel/kernel.wasm"):
        build = build or self.build
        self.l1.run(build / "cli/dsn", "kernel", "pack", "--kernel", build / kernel, "--committee",
                    self.cluster.committee, "--notice", 3, "--output", output, *flags)

    def originate(self, *flags, installer=False, **source):
        if self.mode == "dal":
            flags += "--publishers", self.accounts["publisher"], "--slots", SLOTS
        if installer:
            flags += "--installer", self.kernel.parent
            self.operator.settings["KERNEL"] = str(self.kernel.parent / "installer.wasm")
        self.pack(self.kernel, "--mode", self.mode, *flags, **source)
        if b"dsn-features" not in self.kernel.read_bytes():  # as dsn-operator does for the container
            info = self.l1.run(self.build / "cli/dsn", "kernel", "info", self.operator.settings["KERNEL"])
            self.operator.settings["KERNEL_INFO"] = info
        self.address = self.operator.run("deploy_rollup").split()[-1]
        step(f"originated {self.address} in mode {self.mode}: a kernel of {self.kernel.stat().st_size} bytes")

    def start(self, sequencers=1, member_flags=(), sequencer_flags=(), node_flags=(), runs_any_kernel=False):
        flags = [*sequencer_flags, "--batching-keys", self.keys, "--sequencers", sequencers]
        if not runs_any_kernel:
            flags += "--kernel", self.kernel
        if self.mode == "reveal":
            flags += "--publisher-url", self.start_feeder()
        self.operator.start("run_node", *node_flags)
        if self.mode == "dal":
            self.operator.start("run_publisher", *node_flags)
            flags += "--publisher-url", self.for_clients(self.operator.publisher)
        self.cluster.start_all("--init", "--rollup-node-url", self.url, "--batching-keys", self.keys, *member_flags)
        for n in range(1, sequencers + 1):
            self.sequencers |= self.start_sequencer(f"sequencer-{n}", self.url, "--node-id", n, *flags)
        step(f"rollup node at {self.node.url}, sequencer at {', '.join(self.sequencers)}")

    def follow(self, url):
        return ("--committee", self.cluster.committee, "--rollup-node-url", url,
                "--export-url", self.cluster.url(1, EXPORT))

    def start_feeder(self):
        """Its pages are not in the node's directory, so the node has to fetch them."""
        port = free_port_base(1)
        self.l1.spawn("feeder", self.build / "sequencer/dsn-feeder", *self.follow(self.url), "--rpc-port", port,
                      "--pages-dir", self.directory / "pages", "--data-dir", self.directory / "feeder")
        self.operator.settings["FEEDER_URI"] = local(port)
        return local(port)

    def spawn_sequencer(self, name, url, *flags):
        port = free_port_base(1)
        process = self.l1.spawn(name, self.build / "sequencer/dsn-sequencer", *self.follow(url), "--rpc-port", port,
                                "--transactions-url", self.cluster.url(1, TRANSACTIONS),
                                "--data-dir", self.directory / name, *flags)
        return local(port), process

    def wait_ready(self, url):
        self.l1.wait(lambda: request(url + "/readyz")[0] == 200, lambda: f"{url} is ready: {request(url + '/readyz')}")

    def start_sequencer(self, name, url, *flags):
        own, process = self.spawn_sequencer(name, url, *flags)
        self.wait_ready(own)
        return {own: process}

    def submit(self, prefix, count=1, size=144, rate=20):
        """Sends transactions one by one, and returns the index of the last pre-block."""
        load = self.cluster.submit([1, 2], prefix, "--count", count, "--interval", f"{1000 // rate}ms", size=size)
        receipts = load.finish(40 + count / rate)
        check(len(receipts) == count, f"{len(receipts)} of {count} transactions have a receipt: {load.failed[-2:]}")
        return max(receipt.index for receipt in receipts)

    def wait_applied(self, index):
        """Returns the L1 level in which the kernel applied that pre-block."""
        self.l1.wait(lambda: self.node.number("/index") >= index,
                     lambda: f"pre-block {index} is applied: {[get(url + '/status') for url in self.sequencers]}")
        level = get(self.node.url + "/global/block/head/level")
        while self.node.number("/index", level - 1) >= index:
            level -= 1
        return level

    def on_l1(self, path):
        return self.l1.block(f"context/smart_rollups/smart_rollup/{self.address}/{path}")

    def wait_cemented(self, level):
        self.l1.wait(lambda: self.on_l1("last_cemented_commitment_hash_with_level")["level"] >= level,
                     f"L1 cements level {level}", levels=30)
        step(f"L1 has cemented level {level}")

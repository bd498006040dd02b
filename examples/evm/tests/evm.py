"""examples/evm for tests and benchmarks: its build, Ethereum's tools, its gateway, and a rollup beside a cluster."""

import json
import os
import random
import re
import shutil
import subprocess
import threading

from tests.lib.harness import ROOT, check, die_with_parent, free_port_base, until
from tests.lib.variables import inherited_variables
from tests.lib.web import answer_of, send
from tests.lib.wrapped import WrappedRollup

EXAMPLE = ROOT / "examples/evm"
HERE = EXAMPLE / "tests"
KERNEL, GATEWAY, SETUP = EXAMPLE / "build/kernel.wasm", EXAMPLE / "build/evm-gateway", EXAMPLE / "setup.yaml"
TOOLS = ROOT / "build/evm-tools"
FUNDED = re.findall(r"(?m)^(0x\w+) \d+ (0x\w+)$", (EXAMPLE / "accounts.txt").read_text())
KEYS, ADDRESSES = [key for _, key in FUNDED], [address for address, _ in FUNDED]
# For a test that needs no deposit, these accounts have their funds in block 0.
UNBACKED_SETUP = SETUP.read_text() + (EXAMPLE / "scripts/unbacked.yaml").read_text()
WITHDRAWALS = "0xff00000000000000000000000000000000000001"
GWEI, MUTEZ, TEZ = 10**9, 10**12, 10**18
ADMIN = "KT1RhQpaVtZFWFyYrEEX5cMDCWEKqWXx7694"
# For a benchmark of speed, in which the load must not raise the base fee.
HIGHEST_TARGETS = {"gas_per_second": 10**9, "bytes_per_second": 10**8, "state_bytes_per_second": 10**8}
DEPOSIT = json.loads((EXAMPLE / "deposit.json").read_text())
# Offline, Foundry downloads no compiler and looks up no selector. Hardhat reaches out only from a terminal.
VARIABLES = {"FOUNDRY_OFFLINE": "true", "FOUNDRY_SOLC": str(TOOLS / "bin/solc"), "NO_COLOR": "1",
             "npm_config_userconfig": os.environ.get("npm_config_userconfig", os.path.expanduser("~/.npmrc")),
             "CARGO_TARGET_DIR": os.environ.get("CARGO_TARGET_DIR", str(ROOT / "build/evm-target"))}


def environment(**variables):
    """Without the user's own settings for Ethereum, which may name a real network or key."""
    outer = {name: value for name, value in inherited_variables().items()
             if not name.startswith(("ETH_", "FOUNDRY_", "ANVIL_", "HARDHAT_", "CHAIN", "MAKE", "MFLAGS"))}
    return outer | VARIABLES | {"PATH": f"{TOOLS}/bin:{outer['PATH']}"} | variables


def build():
    """The example and the tools."""
    for command in [EXAMPLE / "scripts/tools.sh"], ["make", "--silent", "-C", EXAMPLE]:
        check(subprocess.run(command, env=environment(), check=False).returncode == 0, f"{command[0]} failed")


def setup_text(text=None, **config):
    """UNBACKED_SETUP, or that text, with these numbers below /evm/config."""
    text = text or UNBACKED_SETUP
    for name in config:
        text = re.sub(f"  - set:\n.*\n +to: /evm/config/{name}\n", "", text)
    return text + "".join(
        f'  - set:\n      value: "{value:016x}"\n      to: /evm/config/{name}\n' for name, value in config.items())


def word(value):
    """A number or an address, as an argument of a call."""
    return f"{int(str(value), 0):064x}"


def transfer_call(receiver, amount):
    return "0xa9059cbb" + word(receiver) + word(amount)


def paid(receipt):
    return int(receipt["gasUsed"], 16) * int(receipt["effectiveGasPrice"], 16) + int(receipt["l1Fee"], 16)


def outbox(l1_url):
    """The number and the mutez of each withdrawal that the simulated L1 has."""
    calls = [message["message"]["transactions"][0]["parameters"]["args"]
             for level in json.loads(answer_of(l1_url + "/local/outbox/pending")) for message in level["messages"]]
    return [(int(number["int"]), int(rest["args"][1]["args"][-1]["int"])) for number, rest in calls]


def send_as_admin(l1_url, payload, sender=ADMIN):
    """`Right payload`, through the simulated L1."""
    data = f"05080a{len(payload):08x}{payload.hex()}"
    answer_of(l1_url + "/l1/transfer", {"sender": sender, "source": DEPOSIT["source"], "data": data})


class Project:
    """A built copy of examples/evm/contracts, in which the tools run. `sources` are further contracts."""

    def __init__(self, folder, *sources):
        self.folder, self.signing = folder, threading.Lock()
        shutil.copytree(EXAMPLE / "contracts", folder, ignore=shutil.ignore_patterns("node_modules", "out", "cache"))
        (folder / "node_modules").symlink_to(TOOLS / "node_modules")
        for source in sources:
            shutil.copy(source, folder / "src")
        shutil.copy(HERE / "signer.mjs", folder)
        self.variables = {"HOME": str(folder), "KEYS": " ".join(KEYS), "ENTRY_POINT": str(TOOLS / "entry-point-0.7.0")}
        self.run("forge", "build")
        self.signer = subprocess.Popen(["node", "signer.mjs"], cwd=folder, stdin=subprocess.PIPE,
                                       stdout=subprocess.PIPE, text=True)

    def run(self, *words, fails=False, within=".", **variables):
        """Its stdout, and its stderr too if it must fail."""
        done = subprocess.run(["timeout", "1800", *map(str, words)], cwd=self.folder / within, input="",
                              env=environment(**self.variables | variables), capture_output=True, text=True,
                              preexec_fn=die_with_parent, check=False)
        check((done.returncode != 0) == fails,
              f"{' '.join(map(str, words))[:300]}: exit code {done.returncode}: {done.stdout}{done.stderr}")
        return (done.stdout + (done.stderr if fails else "")).strip()

    def digest(self, raw):
        return self.run("cast", "keccak", raw)

    def bytecode(self, name):
        return json.loads((self.folder / f"out/{name}.sol/{name}.json").read_text())["bytecode"]["object"]

    def sign(self, key, nonce, to=None, data="0x", value=0, gas=2_000_000, price=2 * GWEI, tip=0):
        fields = {"key": key, "nonce": nonce, "to": to, "data": data, "value": str(value), "gas": gas,
                  "price": str(price), "tip": str(tip)}
        with self.signing:
            print(json.dumps(fields), file=self.signer.stdin, flush=True)
            raw = self.signer.stdout.readline().strip()
        check(raw, f"the signer refused {fields}")
        return raw

    def close(self):
        self.signer.communicate()


class Rpc:
    def __init__(self, url):
        self.url = url

    def ask(self, method, *params):
        """The whole answer. Without one, the error is the reason."""
        reply = send(self.url, {"jsonrpc": "2.0", "id": 1, "method": method, "params": params})
        return json.loads(reply.body) if reply.status == 200 else {"error": reply.body.decode()}

    def __call__(self, method, *params):
        answer = self.ask(method, *params)
        check("result" in answer, f"{method}: {answer}")
        return answer["result"]

    def number(self, method, *params):
        return int(self(method, *params), 16)

    def height(self, tag="latest"):
        return int(self("eth_getBlockByNumber", tag, False)["number"], 16)

    def balance(self, address, tag="latest"):
        return self.number("eth_getBalance", address, tag)

    def tokens(self, token, owner, tag="latest"):
        return self.number("eth_call", {"to": token, "data": "0x70a08231" + word(owner)}, tag)

    def receipt(self, digest):
        return until(lambda: self("eth_getTransactionReceipt", digest), 60, f"{digest} has a receipt")

    def transact(self, raw):
        """The receipt, which must show success."""
        receipt = self.receipt(self("eth_sendRawTransaction", raw))
        check(receipt["status"] == "0x1", f"a transaction failed: {receipt}")
        return receipt


class Wallet:
    """The funded account of that number, or another key's. It must not have sent anything."""

    def __init__(self, project, rpc, number=None, key=None):
        self.project, self.rpc, self.key, self.nonce = project, rpc, key or KEYS[number], 0
        self.address = project.run("cast", "wallet", "address", key) if key else ADDRESSES[number]

    def sign(self, *fields, **more):
        self.nonce += 1
        return self.project.sign(self.key, self.nonce - 1, *fields, **more)

    def estimate(self, to=None, data="0x", value=0):
        return self.rpc.number("eth_estimateGas", {"from": self.address, "to": to, "data": data, "value": hex(value)})

    def prepare(self, *fields, **more):
        """As ethers does: it offers twice the newest base fee, and the suggested tip."""
        tip = self.rpc.number("eth_maxPriorityFeePerGas")
        price = tip + 2 * int(self.rpc("eth_getBlockByNumber", "latest", False)["baseFeePerGas"], 16)
        return self.sign(*fields, **more, gas=self.estimate(*fields, **more), price=price, tip=tip)

    def transact(self, *fields, **more):
        return self.rpc.transact(self.prepare(*fields, **more))


class Crowd:
    """New accounts that have tez and tokens. The first funded account must not have sent anything."""

    def __init__(self, project, rpc, size):
        self.project, self.sent = project, 0
        self.keys = [f"0x{word(10**9 + number)}" for number in range(size)]
        self.addresses = [project.run("cast", "wallet", "address", key) for key in self.keys]
        self.token = rpc.transact(project.sign(KEYS[0], 0, data=project.bytecode("Token")))["contractAddress"]
        for number, address in enumerate(self.addresses):
            rpc.transact(project.sign(KEYS[0], 2 * number + 1, address, value=10**19))
            rpc.transact(project.sign(KEYS[0], 2 * number + 2, self.token, transfer_call(address, 10**9)))

    def transfers(self, count):
        """The next signed token transfers, from each account in turn to a random other one."""
        numbers, size = range(self.sent, self.sent + count), len(self.keys)
        self.sent += count
        receivers = (self.addresses[(n + random.Random(n).randrange(1, size)) % size] for n in numbers)
        return [self.project.sign(self.keys[n % size], n // size, self.token, transfer_call(receiver, 1), gas=60_000,
                                  price=100 * GWEI)
                for n, receiver in zip(numbers, receivers, strict=True)]


class Gateway(Rpc):
    """`spawn(arguments, name)` starts a program."""

    def __init__(self, spawn, directory, sequencer_url, program=GATEWAY):
        self.port = free_port_base(1)
        super().__init__(f"http://127.0.0.1:{self.port}")
        self.spawn, self.data, self.sequencer_url = spawn, directory / f"gateway-{self.port}", sequencer_url
        self.program, self.process = program, None

    def launch(self, *flags):
        """In the place of the one before."""
        if self.process:
            self.process.kill()
        self.process = self.spawn([self.program, "--sequencer-url", self.sequencer_url, "--http-listen",
                                   f"127.0.0.1:{self.port}", "--data-dir", self.data, *flags], self.data.name)

    def start(self, *flags):
        """Also waits until it answers."""
        self.launch(*flags)
        until(lambda: check(self.process.is_alive(), self.process.tail()) or "result" in self.ask("eth_blockNumber"),
              120, lambda: f"the gateway answers: {self.process.tail()}")
        return self


class EvmRollup(WrappedRollup):
    """`setup` is the text of a setup file, in the place of UNBACKED_SETUP."""

    example, setup = EXAMPLE, None

    def wrap(self, *flags, version=1):
        wrapped = self.cluster.new_file("wrapped", ".wasm")
        (setup := wrapped.with_suffix(".yaml")).write_text(self.setup or UNBACKED_SETUP)
        self.cluster.run(self.cluster.tool("dsn"), "kernel", "wrap", self.example / "build" / KERNEL.name, "--setup",
                         setup, "--no-pace", "-o", wrapped, *flags)
        return wrapped

    def announce(self, wrapped):
        """As the admin, with the root of the pages that `kernel pack` writes. Returns the packed kernel."""
        pages = self.cluster.new_file("pages", "")
        packed = self.pack(wrapped, "--installer", pages)
        shutil.copytree(pages, self.preimages, dirs_exist_ok=True, ignore=shutil.ignore_patterns("installer.wasm"))
        send_as_admin(self.url, b"\0" + (pages / "installer.wasm").read_bytes()[-32:])
        return packed

    def has_kernel(self, packed):
        path = "/kernel/boot.wasm"
        return self.durable("length", path) == str(packed.stat().st_size) and self.value(path) == packed.read_bytes()

    def gateway(self, *flags):
        return Gateway(self.cluster.spawn, self.home, self.api, self.example / "build" / GATEWAY.name).start(*flags)

"""examples/evm for tests and benchmarks: its build, Ethereum's tools, its gateway, and a rollup beside a cluster."""

import json
import os
import random
import re
import shutil
import subprocess

from tests.lib.harness import ROOT, check, die_with_parent, free_port_base, until
from tests.lib.web import send
from tests.lib.wrapped import WrappedRollup

EXAMPLE = ROOT / "examples/evm"
HERE = EXAMPLE / "tests"
KERNEL, GATEWAY, SETUP = EXAMPLE / "build/kernel.wasm", EXAMPLE / "build/evm-gateway", EXAMPLE / "setup.yaml"
TOOLS = ROOT / "build/evm-tools"
FUNDED = re.findall(r"# key (0x\w+)\n.*\n.*/evm/accounts/(\w+)", SETUP.read_text())
KEYS, ADDRESSES = [key for key, _ in FUNDED], ["0x" + address for _, address in FUNDED]
WITHDRAWALS = "0xff00000000000000000000000000000000000001"
MUTEZ = 10**12
# Offline, Foundry downloads no compiler and looks up no selector. Hardhat reaches out only from a terminal.
VARIABLES = {"FOUNDRY_OFFLINE": "true", "FOUNDRY_SOLC": str(TOOLS / "bin/solc"), "NO_COLOR": "1",
             "CARGO_TARGET_DIR": os.environ.get("CARGO_TARGET_DIR", str(ROOT / "build/evm-target"))}


def environment(**variables):
    """Without the user's own settings for Ethereum, which may name a real network or key."""
    outer = {name: value for name, value in os.environ.items()
             if not name.startswith(("ETH_", "FOUNDRY_", "ANVIL_", "HARDHAT_", "CHAIN", "MAKE", "MFLAGS"))}
    return outer | VARIABLES | {"PATH": f"{TOOLS}/bin:{outer['PATH']}"} | variables


def build():
    """The example and the tools."""
    for command in [EXAMPLE / "scripts/tools.sh"], ["make", "--silent", "-C", EXAMPLE]:
        check(subprocess.run(command, env=environment(), check=False).returncode == 0, f"{command[0]} failed")


def word(value):
    """A number or an address, as an argument of a call."""
    return f"{int(str(value), 0):064x}"


def transfer_call(receiver, amount):
    return "0xa9059cbb" + word(receiver) + word(amount)


class Project:
    """A built copy of examples/evm/contracts, in which the tools run. `sources` are further contracts."""

    def __init__(self, folder, *sources):
        self.folder = folder
        shutil.copytree(EXAMPLE / "contracts", folder, ignore=shutil.ignore_patterns("node_modules", "out", "cache"))
        (folder / "node_modules").symlink_to(TOOLS / "node_modules")
        for source in sources:
            shutil.copy(source, folder / "src")
        shutil.copy(HERE / "signer.mjs", folder)
        self.variables = {"HOME": str(folder), "KEYS": " ".join(KEYS)}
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

    def bytecode(self, name):
        return json.loads((self.folder / f"out/{name}.sol/{name}.json").read_text())["bytecode"]["object"]

    def sign(self, key, nonce, to=None, data="0x", value=0, gas=2_000_000):
        fields = {"key": key, "nonce": nonce, "to": to, "data": data, "value": str(value), "gas": gas}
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
        return [self.project.sign(self.keys[n % size], n // size, self.token, transfer_call(receiver, 1), gas=60_000)
                for n, receiver in zip(numbers, receivers, strict=True)]


class Gateway(Rpc):
    """`spawn(arguments, name)` starts a program."""

    def __init__(self, spawn, directory, sequencer_url, program=GATEWAY):
        self.port = free_port_base(1)
        super().__init__(f"http://127.0.0.1:{self.port}")
        self.spawn, self.data, self.sequencer_url = spawn, directory / f"gateway-{self.port}", sequencer_url
        self.program, self.process = program, None

    def start(self, *flags):
        """In the place of the one before."""
        if self.process:
            self.process.kill()
        self.process = self.spawn([self.program, "--sequencer", self.sequencer_url, "--listen",
                                   f"127.0.0.1:{self.port}", "--data", self.data, *flags], self.data.name)
        until(lambda: check(self.process.is_alive(), self.process.tail()) or "result" in self.ask("eth_blockNumber"),
              120, lambda: f"the gateway answers: {self.process.tail()}")
        return self


class EvmRollup(WrappedRollup):
    example = EXAMPLE

    def wrap(self, *flags, version=1):
        wrapped = self.cluster.new_file("wrapped", ".wasm")
        self.cluster.run(self.cluster.tool("dsn"), "kernel", "wrap", self.example / "build" / KERNEL.name, "--setup",
                         self.example / SETUP.name, "--no-pace", "-o", wrapped, *flags)
        return wrapped

    def gateway(self, *flags):
        return Gateway(self.cluster.spawn, self.home, self.api, self.example / "build" / GATEWAY.name).start(*flags)

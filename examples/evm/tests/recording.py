"""A chain of examples/evm: the transactions that make it, what the gateway must answer about it, and the directory of
`make run-evm`. releases.py checks them."""

import contextlib
import re
import shutil
import subprocess
import time

from examples.evm.tests import evm, standard
from examples.evm.tests.evm import ADDRESSES, KEYS
from examples.evm.tests.network import Network
from tests.releases import recorded
from tests.lib import release
from tests.lib.harness import check, until
from tests.lib.web import answer_of

# `dsn dev` makes the rollup anew at each start, and those files contain the kernel with its libraries.
LEFT_OUT = "terminal.log", "network/*.log", "sequencer-own/kernel.wasm", "sequencer-own/rollup"
CRATES = "chain", "gateway", "hasher", "kernel"
# Adds its argument to slot 0, and logs and returns the sum. Contracts from a compiler would contain fetched code.
ADDER = "0x715f355f5401805f555f5260205fa060205ff35f526012600ef3"
TEZOS_ACCOUNT = "tz1KqTpEZ7Yob7QbPE4Hy4Wo8fHG8LhKxZSx"
DEPOSITED = "0x" + "11" * 20
WAITING_KEY = KEYS[3]  # its second transaction is in the pool, and waits for the first
SYNC_SECONDS = 10  # SYNC_INTERVAL of the release's history.rs


def is_changed(commit, *paths):
    command = ["git", "diff", "--quiet", commit, "--", *paths]
    return subprocess.run(command, cwd=evm.EXAMPLE, check=False).returncode != 0


def build_example(current, commit):
    """Returns the release's example, with kernel and gateway in its folder build. Today's example must be built.

    Cargo gives both trees' crates the same file names, and trusts a file that is newer than its source. So the release
    gets a copy of today's target directory, and the sources that differ get a new time."""
    example = release.source(current, commit) / "examples/evm"
    built = example / "build"
    with release.locked(example):
        if all((built / path.name).exists() for path in (evm.KERNEL, evm.GATEWAY)):
            return example
        built.mkdir(exist_ok=True)
        changed = [crate for crate in CRATES if is_changed(commit, crate)]
        if not changed and not is_changed(commit, "Cargo.*", ".cargo", "Makefile"):
            for path in evm.KERNEL, evm.GATEWAY:
                shutil.copy(path, built)
            return example
        shutil.copytree(evm.VARIABLES["CARGO_TARGET_DIR"], built / "cargo", dirs_exist_ok=True,
                        ignore=shutil.ignore_patterns("debug"))
        for path in (path for crate in changed for path in (example / crate).rglob("*")):
            path.touch()
        rust = subprocess.check_output([evm.EXAMPLE / "scripts/rust.sh"], text=True).strip()
        variables = evm.environment(CARGO_TARGET_DIR=str(built / "cargo"))
        done = subprocess.run(["make", "--silent", "-C", example], check=False,
                              env=variables | {"PATH": f"{rust}:{variables['PATH']}"})
        check(done.returncode == 0, f"the EVM example of release {commit} does not build in {example}")
        shutil.rmtree(built / "cargo")
    return example


def flags(usage):
    """Each flag of the gateway with its default."""
    found = re.findall(r"^  (--\S+).*?(default [^]]*)\]", usage, re.MULTILINE | re.DOTALL)
    for name, value, text in re.findall(r"^ {6}(--\S+)( <.*>)?\n(.*)", usage, re.MULTILINE):  # clap's layout
        default = re.search(r"default: ([^]]*)", text)
        meant = default[1] if default else "none" if value else "off"
        found += [(each, f"default {meant}") for each in [name, *re.findall(r"alias: (--[^]]+)", text)]]
    return [" ".join(each) for each in found]


class Chain:
    """One account's transactions, on a chain that may have earlier ones."""

    def __init__(self, project, rpc, adder=None):
        self.project, self.rpc, self.adder = project, rpc, adder

    def transact(self, *fields, **more):
        nonce = self.rpc.number("eth_getTransactionCount", ADDRESSES[0], "latest")
        return self.rpc.transact(self.project.sign(KEYS[0], nonce, *fields, **more))

    def add(self, number, padding=0):
        """Returns the sum in the log."""
        return int(self.transact(self.adder, "0x" + evm.word(number) + "01" * padding)["logs"][0]["data"], 16)

    def withdraw(self):
        order = self.project.run("cast", "calldata", "withdraw(string)", TEZOS_ACCOUNT)
        return int(self.transact(evm.WITHDRAWALS, order, 5 * evm.MUTEZ)["logs"][0]["topics"][2], 16)

    def begin(self, node_url):
        """The sum is then 7, and there is one withdrawal."""
        self.adder = self.transact(data=ADDER)["contractAddress"]
        self.transact(ADDRESSES[1], value=10**18)
        self.add(3)
        answer_of(node_url + "/l1/transfer", evm.DEPOSIT)
        until(lambda: self.rpc.balance(DEPOSITED), 60, "the deposit arrives")
        self.withdraw()
        time.sleep(SYNC_SECONDS)  # the gateway writes the next block, and all before it, to the disk
        self.add(4, padding=5000)  # a transaction in several parts
        until(lambda: self.rpc.height("finalized") == self.rpc.height(), 60, "every block is final")

    def answers(self):
        """Each is a method, its parameters, and the result."""
        height = self.rpc.height("finalized")
        requests = [("eth_chainId",), ("eth_getLogs", {"fromBlock": "0x0", "toBlock": hex(height)})]
        for number in map(hex, range(height + 1)):
            block = self.rpc("eth_getBlockByNumber", number, False)
            requests += [("eth_getBlockByNumber", number, True), ("eth_getBlockByHash", block["hash"], False),
                         ("eth_getBlockReceipts", number), ("eth_getCode", self.adder, number),
                         ("eth_getStorageAt", self.adder, "0x0", number),
                         ("eth_getTransactionCount", ADDRESSES[0], number),
                         ("eth_call", {"to": self.adder, "data": "0x" + evm.word(1)}, number),
                         *(("eth_getBalance", address, number) for address in (*ADDRESSES[:3], DEPOSITED)),
                         *((method, each) for each in block["transactions"]
                           for method in ("eth_getTransactionByHash", "eth_getTransactionReceipt"))]
        return [[*request, self.rpc(*request)] for request in requests]

    def check_answers(self, answers):
        for *request, old in answers:
            new = self.rpc(*request)
            check(recorded.contains(new, old), f"{request} is {str(new)[:2000]}, and was {str(old)[:2000]}")


def write(stage):
    evm.build()
    example = build_example(stage.current, stage.commit.removesuffix(release.STAND_IN))
    network = stage.own(Network(stage.build, stage.directory / "run"))
    network.command = ["env", f"--chdir={example}", "./run.sh", stage.build / release.DSN,
                       *map(network.environment.get, ("DATA_DIR", "RPC_PORT", "PORT_BASE", "PORT", "ROLLUP_PORT"))]
    network.start(**standard.unavailable(stage.directory / "packages"))
    with contextlib.closing(evm.Project(stage.directory / "project")) as project:
        chain = Chain(project, network.rpc)
        chain.begin(f"http://127.0.0.1:{network.base + 3}")
        usage = project.run(example / "build" / evm.GATEWAY.name, "--help")
        waiting = network.rpc("eth_sendRawTransaction", project.sign(WAITING_KEY, 1, DEPOSITED, value=1))
    check(all(network.rpc("eth_getCode", each, "latest") == "0x" for each in standard.CONTRACTS),
          "the chain has fetched code")
    stage.remember(adder=chain.adder, answers=chain.answers(), flags=flags(usage), waiting=waiting)
    shutil.rmtree(project.folder)
    shutil.rmtree(stage.directory / "packages")
    network.interrupt()

"""Checks examples/evm with Ethereum's own tools (make test-evm)."""

import argparse
import concurrent.futures
import contextlib
import pathlib
import re
import shutil
import subprocess
import sys

from adversary import adversary, mutants
from costs import costs
from election import election
from exits import exits
from failures import failures
from fees import fees
from fork import fork
from history import history
from keeping import keeping
from limits import limits
from lost import lost
from releases import stored, stored_8e774df4, stored_de3e412f, upgraded, upgraded_8e774df4, upgraded_de3e412f
from secure import secure
from start import start
from testing import testing
from tools import foundry, hardhat

from examples.evm.tests import evm
from examples.evm.tests.network import Network
from tests.lib.harness import ROOT, Failure, Process, check, free_port_base, main, step, until


class World:
    """The parts share a project, and a network that starts when the first one needs it."""

    def __init__(self, args, directory):
        self.args, self.build, self.directory = args, args.build, directory
        self.project = evm.Project(directory / "project", evm.HERE / "Workload.sol")
        for script in evm.HERE.glob("*.mjs"):
            shutil.copy(script, self.project.folder)
        self.network = None

    def connect(self):
        """The project, with its tools pointed at the network."""
        if not self.network:
            self.network = Network(self.build, self.directory / "network")
            self.network.start()
        self.project.variables["ETH_RPC_URL"] = self.network.rpc.url
        return self.project

    def close(self):
        if self.network:
            self.network.close()
        self.project.close()


def unit(_):
    """The example's unit tests, and clippy."""
    code = subprocess.run([evm.EXAMPLE / "scripts/unit.sh"], check=False).returncode
    check(code == 0, "cargo test failed")


def libraries(world):
    """viem and ethers deploy and use a token and an NFT."""
    print(world.connect().run("node", "--test-reporter=spec", "libraries.mjs"))


def rpc(world):
    """Filters, subscriptions, fees, sending, later nonces, and errors."""
    print(world.connect().run("node", "--test-reporter=spec", "rpc.mjs"))


def wallets(world):
    """A wallet's "Max", EIP-7702, precompiles after a failed one, and an ERC-4337 bundler."""
    print(world.connect().run("node", "--test-reporter=spec", "wallets.mjs"))


def differential(world):
    """Seeded transactions have the same results on the rollup and on anvil."""
    project = world.connect()
    for seed in world.args.seeds:
        port = free_port_base(1)
        url = f"http://127.0.0.1:{port}"
        anvil = Process([evm.TOOLS / "bin/anvil", "--port", port, "--chain-id", 1337, "--hardfork", "osaka",
                         "--no-mining", "--order", "fifo", "--gas-limit", 10**9, "--quiet"],
                        world.directory / "anvil.log", environment=evm.environment(**project.variables))
        try:
            until(lambda url=url: "result" in evm.Rpc(url).ask("eth_chainId"), 30, anvil.tail)
            step(project.run("node", "differential.mjs", seed, world.args.rounds, ANVIL_URL=url))
        finally:
            anvil.kill()


def guide(world):
    """The commands of docs/build/evm.md."""
    print(world.project.run(sys.executable, evm.HERE / "guide.py", "--build", world.build,
                            HOME=str(pathlib.Path.home()), PYTHONPATH=str(ROOT)))


PARTS = {each.__name__: each for each in (unit, foundry, libraries, hardhat, differential, rpc, wallets, limits, start,
                                          guide, testing, fork, fees, costs, exits, failures, history, keeping, secure,
                                          stored, stored_de3e412f, stored_8e774df4, upgraded, upgraded_de3e412f,
                                          upgraded_8e774df4, election, lost, adversary, mutants)}
LONG_PARTS = "upgraded", "upgraded_de3e412f", "upgraded_8e774df4", "election", "adversary", "mutants"
# Without named parts, these groups and the remaining parts run side by side, because each of them mostly waits.
GROUPS = (("unit", "fees", "costs", "exits", "testing"), ("start", "guide", "failures"),
          ("history", "keeping", "lost", "stored", "stored_de3e412f", "stored_8e774df4"))


def part(name):
    if name not in PARTS:
        raise argparse.ArgumentTypeError(f"{name}: expected one of {', '.join(PARTS)}")
    return name


def options(parser):
    parser.add_argument("parts", nargs="*", type=part, help=f"of {' '.join(PARTS)}; default: all but the long ones")
    parser.add_argument("--long", action="store_true", help=f"adds {', '.join(LONG_PARTS)} and slow cases of failures")
    parser.add_argument("--seeds", nargs="+", type=int, default=[1], help="of the differential test")
    parser.add_argument("--rounds", type=int, default=25, help="of 20 transactions, for each seed; at least 5")
    parser.add_argument("--seed", type=int, default=1, help="the adversary's first")
    parser.add_argument("--count", type=int, default=1, help="of the adversary's seeds")
    parser.add_argument("--mutations", nargs="+", type=int, help="their places in mutations.ini, from 1; default: all")


def run_group(names):
    """Returns how many of the parts passed."""
    done = subprocess.run([sys.executable, *sys.argv[:1], *names, *sys.argv[1:]], stdout=subprocess.PIPE,
                          stderr=subprocess.STDOUT, text=True, errors="replace", check=False)
    print(done.stdout, end="", flush=True)
    counts = re.findall(r"^(\d+) passed, \d+ failed$", done.stdout, re.MULTILINE)
    return len(names) if done.returncode == 0 else min(len(names) - 1, int(counts[-1]) if counts else 0)


def run_all(is_long):
    names = [name for name in PARTS if is_long or name not in LONG_PARTS]
    rest = [name for name in names if not any(name in group for group in GROUPS)]
    with concurrent.futures.ThreadPoolExecutor(len(GROUPS) + 1) as pool:
        passed = sum(pool.map(run_group, [rest, *GROUPS]))
    print(f"{passed} passed, {len(names) - passed} failed")
    check(passed == len(names), "the lines with FAILED name the parts")


def test(args, directory, _):
    if not args.parts:
        subprocess.run([evm.EXAMPLE / "scripts/rust.sh"], stdout=subprocess.DEVNULL, check=False)  # for both builds
        # The last steps of each build use one core. The part unit shows a failure of this one.
        with subprocess.Popen([evm.EXAMPLE / "scripts/unit.sh", "--no-run"], stderr=subprocess.DEVNULL):
            evm.build()
        run_all(args.long)
        return
    evm.build()
    names, failed = list(dict.fromkeys(args.parts)), []
    with contextlib.closing(World(args, directory)) as world:
        for name in names:
            step(f"{name}: {PARTS[name].__doc__}")
            try:
                PARTS[name](world)
            except Failure as failure:
                step(f"{name} FAILED: {failure.report()}")
                failed.append(name)
    print(f"{len(names) - len(failed)} passed, {len(failed)} failed")
    check(not failed, ", ".join(failed))


if __name__ == "__main__":
    main(__doc__, test, options)

"""Four members and an operator follow the manual on separate hosts, each with a rollup node of Octez. L1 is on the
user's host. `dsn-operator` is its script without the container. tests/lib/organisations_life.py has what they go
through. This is a program of its own, because it leaves the network in which it starts."""

import json
import shutil
import subprocess
import sys

from deployment import SCRIPT
from tests.lib.harness import ROOT, check, die_with_parent, main
from tests.lib.namespaces import HUB, address
from tests.lib.organisations import World, blocks
from tests.lib.organisations_life import ROLLUP_PORT, Life
from tests.lib.sandbox import Sandbox

L1 = f"{address(HUB)}:8732"
FOLLOWER_PORT = 8942
SETTINGS = "/global/block/head/durable/wasm_2_0_0/value?key=/settings"


class OctezChain:
    def __init__(self, world, l1):
        self.world, self.l1 = world, l1
        (self.staker_line,), (self.follower_line,) = blocks("tezos.md", "4.")
        ((node_line,),) = blocks("tezos.md", "The L1 node")
        l1.node_flags = node_line.replace("10.0.0.5:8732", L1).split()[2:]
        l1.start()
        config = json.loads((l1.wallet / "config").read_text())
        (l1.wallet / "config").write_text(json.dumps(config | {"endpoint": f"http://{L1}"}))
        world.words |= {"10.0.0.5:8732": L1, "127.0.0.1:8732": L1, "tz1...": l1.user}
        for one in world.of.values():
            one.variables |= {"TEZOS_CLIENT_DIR": one.folder, "TEZOS_CLIENT_UNSAFE_DISABLE_DISCLAIMER": "yes"}

    def install_operator(self, operator, settings):
        (operator.folder / "pages").mkdir()
        for contract in (ROOT / "rollup-kernel/contracts").glob("*.tz"):
            shutil.copy(contract, operator.folder / "pages")
        (operator.folder / "operator.env").write_text("\n".join(settings).replace("10.0.0.5:8732", L1) + "\n")
        program = operator.folder / "dsn-operator"
        program.write_text(f'#!/bin/sh\nset -a\n. ./operator.env\nexec sh {SCRIPT[1]} "$@"\n')
        program.chmod(0o755)
        operator.variables |= {"PATH": f"{operator.folder}:{self.world.path}", "TEZOS_CLIENT_DIR": self.l1.wallet,
                               "OPERATOR_HOME": operator.folder / "volume"}

    def start_rollup_node(self, one, line, port):
        node = one.start(line)
        self.l1.wait(lambda: check(node.is_alive(), node.tail()) or one.get(port, SETTINGS)[1].startswith('"'),
                     lambda: f"{one.name}: the kernel runs: {node.tail()}", levels=30)

    def originate(self, operator):
        settings, (generate, *funding) = blocks("tezos.md", "2.")
        self.install_operator(operator, settings)
        self.l1.client("transfer", 11000, "from", "user", "to", operator.type(generate).strip(), "--burn-cap", 1)
        for line in *funding, *blocks("tezos.md", "3.")[0]:
            operator.type(line)
        self.start_rollup_node(operator, self.staker_line, ROLLUP_PORT)

    def start_follower(self, member, operator):
        shutil.copytree(operator.folder / "pages", member.folder / "rollup/wasm_2_0_0")
        self.start_rollup_node(member, self.follower_line, FOLLOWER_PORT)

    def deposit(self, operator, account, tez):
        line = next(line for line in blocks("tezos.md", "6.")[0] if " deposit " in line)
        operator.type(line.replace("5 $ALICE", f"{tez} {account}"))


def organisations(world):
    """Organisations on separate hosts follow the manual through changes, losses and a flood of five minutes (root)."""
    command = sys.executable, __file__, "--build", world.build, "--block-time", str(world.l1.block_time)
    check(subprocess.run(command, preexec_fn=die_with_parent, check=False).returncode == 0, "see above")


def options(parser):
    parser.add_argument("--block-time", type=int, default=6)
    parser.add_argument("--flood-seconds", type=int, default=300)


def test(args, directory, clusters):
    clusters.append(world := World(directory, args.build))
    clusters.append(l1 := Sandbox(directory, args.block_time))
    Life(world, OctezChain(world, l1)).run(args.flood_seconds)


if __name__ == "__main__":
    main(__doc__, test, options)

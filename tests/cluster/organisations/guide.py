#!/usr/bin/env python3
"""Four members and an operator follow docs/operate/tezos.md and committee.md on separate hosts, with dsn-rollup in
place of Octez. tests/lib/organisations_life.py has what they go through."""

import pathlib
import sys

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[3]))
from tests.lib.harness import main
from tests.lib.organisations import World, blocks
from tests.lib.organisations_life import ROLLUP_PORT, Life
from tests.lib.payments_network import BRIDGE


class LocalChain:
    """The members' own rollup nodes are ports that lead to the operator's."""

    def originate(self, operator):
        ((_, pack, *_),) = blocks("tezos.md", "3.")
        operator.world.words |= {"KT1...": BRIDGE, "--l1-node-url http://10.0.0.5:8732": ""}
        operator.type(pack)
        operator.start("dsn-rollup --kernel packed.wasm --data-dir rollup --block-time 500ms")
        operator.world.words["sr1..."] = operator.read(ROLLUP_PORT, "/global/smart_rollup_address")

    def start_follower(self, member, operator):
        member.typed += 1
        member.forward(8942, operator, ROLLUP_PORT)

    def deposit(self, operator, account, tez):
        operator.type(f"dsn bridge deposit {tez} {account} --source {account}")


def test(args, directory, clusters):
    clusters.append(world := World(directory, args.build))
    Life(world, LocalChain()).run(args.flood_seconds)


if __name__ == "__main__":
    main(__doc__, test, lambda parser: parser.add_argument("--flood-seconds", type=int, default=10))

"""Compares the CPU time that Octez' rollup node takes for a tz1 transfer, between kernels and numbers of accounts.

Each rollup has its own committee and rollup node, in mode reveal on one L1. They take turns to apply a backlog."""

import argparse
import contextlib
import itertools
import pathlib
import random
import signal
import statistics
from collections.abc import Iterator
from typing import Any

from deployment import Deployment
from payments import KERNEL, dsn
from tests.lib import release
from tests.lib.harness import check, main, step
from tests.lib.sandbox import Sandbox, get, require_programs
from transfers import ACCOUNTS_PER_CALL, cpu_seconds, order, sign

MINTED, PAID = 10**9, 1_500_000  # mutez
# Accounts are minted in groups of neighbours, whose leaves fit into the kernel's cache. Within a group the order is
# random, so the leaves are as full as after any other history.
GROUP_ACCOUNTS = 3000
SAMPLES = 20
RELEASES = release.THIRD, release.FOURTH, release.FIFTH
SETTINGS = {"WALLETS": "tz1 tz2 tz3 ethereum", "STEP_LIMIT": "20000000"}  # as in tests/payments/meson.build


class SharedL1(Sandbox):
    """A running sandbox, with another folder for logs."""

    def __init__(self, l1: Sandbox, directory: pathlib.Path) -> None:
        vars(self).update(vars(l1), directory=directory)

    def start(self, dal: bool = False) -> None:
        pass


def start_rollup(world: Any, *packing: str, kernel: pathlib.Path) -> Any:
    """Returns the rollup node's process."""
    world.prepare("reveal", fund=False)
    world.operator.settings["ROLLUP_TYPE"] = "bytes"
    world.originate(*packing, "--force", installer=True, kernel=kernel)  # also of earlier releases
    # The sandbox cements after 20 levels, so a node would collect garbage far more often than on Tezos.
    world.start(member_flags=("--backlog-levels", 0, "--retain-for", world.url),
                node_flags=("--history-mode", "archive"))
    return world.l1.process("operator-run_node")


def apply_backlog(world: Any, node: Any, transactions: list[bytes], index: str = "/index") -> float:
    """Returns the node's CPU seconds. The sequencer waits until the members have ordered all transactions."""
    (sequencer,) = world.sequencers.values()
    sequencer.signal(signal.SIGSTOP)
    last = max(order(world, transactions))
    level = world.l1.level()
    world.l1.wait(lambda: (get(world.url + "/global/block/head/level") or 0) >= level, "the node catches up", 600)
    used = cpu_seconds(node)
    sequencer.signal(signal.SIGCONT)
    world.l1.wait(lambda: world.node.number(index) >= last, f"Octez applies pre-block {last}", levels=600)
    return float(cpu_seconds(node) - used)


def in_groups(hashes: list[bytes]) -> Iterator[bytes]:
    ranked = sorted(hashes)
    for first in range(0, len(ranked), GROUP_ACCOUNTS):
        yield from sorted(ranked[first:first + GROUP_ACCOUNTS], key=lambda each: each[::-1])


class Subject:
    """One rollup. Only the accounts that will pay have keys."""

    def __init__(self, l1: Sandbox, args: argparse.Namespace, name: str) -> None:
        kernel, _, accounts = name.rpartition(":")
        self.name, self.costs = name, list[float]()
        chance, numbers = random.Random(1), range(int(accounts))
        self.pairs = [[chance.sample(numbers, 2) for _ in range(args.transfers)] for _ in range(args.rounds)]
        self.signers = {sender: dsn.TezosSigner(chance.randbytes(32)) for pairs in self.pairs for sender, _ in pairs}
        self.accounts = [dsn.address_bytes(self.signers[n].address) if n in self.signers
                         else bytes(2) + chance.randbytes(20) for n in numbers]
        self.kernel = (release.kernel(args.build, kernel, "tests/payments", **SETTINGS) if kernel in RELEASES
                       else args.build / KERNEL if kernel == "today" else pathlib.Path(kernel).resolve())
        (directory := l1.directory / f"rollup-{len(l1.processes)}").mkdir()
        self.world: Any = Deployment(directory, args, sandbox=lambda *_: SharedL1(l1, directory))

    def start(self) -> None:
        self.node = start_rollup(self.world, "--application", "own", kernel=self.kernel)
        texts = [dsn.address_text(account) for account in in_groups(self.accounts)]
        texts += [dsn.address_text(bytes(2) + random.randbytes(20)) for _ in range(-len(texts) % ACCOUNTS_PER_CALL)]
        minter = next(iter(self.signers.values()))
        self.apply([(minter, "mint " + " ".join(texts[first:first + ACCOUNTS_PER_CALL]))
                    for first in range(0, len(texts), ACCOUNTS_PER_CALL)])
        step(f"{self.name}: each account has a balance")

    def apply(self, calls: list[tuple[dsn.TezosSigner, str]]) -> float:
        return apply_backlog(self.world, self.node, sign(self.world, calls))

    def measure(self) -> None:
        pairs = self.pairs[len(self.costs)]
        seconds = self.apply([(self.signers[sender], f"pay 1.5 tez to {dsn.address_text(self.accounts[receiver])}")
                              for sender, receiver in pairs])
        self.costs.append(1e6 * seconds / len(pairs))
        step(f"{self.name}: {self.costs[-1]:.0f} us for each of {len(pairs)} transfers")

    def check_balances(self) -> None:
        receivers = [receiver for pairs in self.pairs for _, receiver in pairs if receiver not in self.signers]
        check(receivers, "every receiver has also paid; expected more accounts or fewer transfers")
        node = dsn.NodeReader(self.world.url)
        for receiver in random.choices(receivers, k=SAMPLES):
            found = node.state(f"/state/app/balance/{self.accounts[receiver].hex()}").number
            check(found == MINTED + PAID * receivers.count(receiver), f"{self.name}: account {receiver} has {found}")


def options(parser: argparse.ArgumentParser) -> None:
    parser.add_argument("rollups", nargs="*", metavar="KERNEL:ACCOUNTS",
                        default=[f"{release.FIFTH}:100000", "today:100000", "today:1000000"],
                        help=f"KERNEL is {', '.join(RELEASES)}, today, or a file built from "
                             "tests/payments/application.c")
    parser.add_argument("--rounds", type=int, default=5)
    parser.add_argument("--transfers", type=int, default=20_000, help="in each round")
    parser.add_argument("--block-time", type=int, choices=range(2, 31), default=6, metavar="SECONDS")


def compare(args: argparse.Namespace, directory: pathlib.Path, clusters: list[Any]) -> None:
    with contextlib.closing(Sandbox(directory, args.block_time)) as l1:
        l1.start()
        subjects = []
        for name in args.rollups:
            subjects.append(subject := Subject(l1, args, name))
            clusters.append(subject.world.cluster)
            subject.start()
        for _ in range(args.rounds):
            for subject in subjects:
                subject.measure()
        for subject in subjects:
            subject.check_balances()
            step(f"{subject.name}: median {statistics.median(subject.costs):.0f} us, "
                 f"spread {min(subject.costs):.0f} to {max(subject.costs):.0f} us")
        for before, subject in itertools.pairwise(subjects):
            median = statistics.median(subject.costs)
            place = "above" if median > max(before.costs) else "below" if median < min(before.costs) else "within"
            step(f"{subject.name}: {median / statistics.median(before.costs):.2f} of {before.name}, {place} its spread")


if __name__ == "__main__":
    require_programs()
    main(__doc__, compare, options)

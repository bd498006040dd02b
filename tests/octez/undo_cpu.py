"""Compares the CPU time that Octez' rollup node takes for a wrapped guest, without the undo (wrapper 2) and with it.

The guest's keys are all top-level names, or all below one name. Each of the four rollups has its own committee and
rollup node on one L1. They take turns to apply levels with one write, and levels with many writes to distinct keys."""

import argparse
import contextlib
import itertools
import pathlib
import random
import statistics
from typing import Any

from deployment import Deployment
from tests.lib import release
from tests.lib.harness import check, main, step
from tests.lib.sandbox import Sandbox, require_programs
from transfer_cpu import SharedL1, apply_backlog, start_rollup

LAYOUTS = {"top-level keys": "/k_{:07}", "keys below one name": "/k/{:07}"}
WRITES = 400  # in a level with many
SAMPLES = 20
# An external message is a value of 32 bytes, and the paths of 10 bytes that get it.
GUEST = """(module
  (import "smart_rollup_core" "read_input" (func $read (param i32 i32 i32) (result i32)))
  (import "smart_rollup_core" "store_write" (func $write (param i32 i32 i32 i32 i32) (result i32)))
  (memory (export "memory") 1)
  (func (export "kernel_run") (local $end i32) (local $at i32)
    (loop $messages
      (local.set $end (call $read (i32.const 8192) (i32.const 0) (i32.const 4096)))
      (if (i32.eqz (local.get $end)) (then (return)))
      (br_if $messages (i32.eqz (i32.load8_u (i32.const 0))))
      (local.set $at (i32.const 33))
      (loop $paths
        (br_if $messages (i32.ge_u (local.get $at) (local.get $end)))
        (drop (call $write (local.get $at) (i32.const 10) (i32.const 0) (i32.const 1) (i32.const 32)))
        (local.set $at (i32.add (local.get $at) (i32.const 10)))
        (br $paths)))))"""


class Subject:
    """One rollup. Its guest is wrapped so that each transaction has a level."""

    def __init__(self, l1: Sandbox, args: argparse.Namespace, name: str, kernel: pathlib.Path, layout: str) -> None:
        self.name, self.args, self.kernel, self.layout = name, args, kernel, layout
        self.chance = random.Random(1)
        self.values = dict[int, list[str]]()  # of each key's last backlog, whose order the members choose
        self.level_costs, self.write_costs = list[float](), list[float]()
        (directory := l1.directory / f"rollup-{len(l1.processes)}").mkdir()
        self.world: Any = Deployment(directory, args, sandbox=lambda *_: SharedL1(l1, directory))

    def start(self) -> None:
        self.node = start_rollup(self.world, kernel=self.kernel)
        keys = self.args.keys
        self.apply([[n % keys for n in range(first, first + WRITES)] for first in range(0, keys, WRITES)])
        step(f"{self.name}: {keys} keys have a value")

    def apply(self, levels: list[list[int]]) -> float:
        """Returns the node's CPU microseconds for each level."""
        transactions, values = [], dict[int, list[str]]()
        for keys in levels:
            value = self.chance.randbytes(32)
            transactions.append(value + "".join(map(self.layout.format, keys)).encode())
            for key in keys:
                values.setdefault(key, []).append(value.hex())
        self.values |= values
        return 1e6 * apply_backlog(self.world, self.node, transactions, "/dsn/index") / len(levels)

    def measure(self) -> None:
        one, many = (self.apply([self.chance.sample(range(self.args.keys), writes) for _ in range(levels)])
                     for writes, levels in ((1, self.args.levels), (WRITES, -(-self.args.writes // WRITES))))
        self.level_costs.append(one)
        self.write_costs.append((many - one) / (WRITES - 1))
        step(f"{self.name}: {one:.0f} us for a level with one write, {self.write_costs[-1]:.0f} us for a further write")

    def check_values(self) -> None:
        check(self.world.node.value("/dsn/unread") is None, f"{self.name}: the guest has not read every transaction")
        for key in self.chance.sample(range(self.args.keys), SAMPLES):
            found = self.world.node.value(self.layout.format(key))
            check(found in self.values[key], f"{self.name}: key {key} has {found}, expected one of {self.values[key]}")


def summary(costs: list[float]) -> str:
    return f"{statistics.median(costs):.0f} us ({min(costs):.0f} to {max(costs):.0f})"


def wrap(l1: Sandbox, build: pathlib.Path) -> dict[str, pathlib.Path]:
    (source := l1.directory / "guest.wat").write_text(GUEST)
    l1.run("wat2wasm", source, "-o", guest := source.with_suffix(".wasm"))
    kernels = {}
    for name, tools in ("wrapper 2", release.build(build, release.DSN, commit=release.FIFTH)), ("today", build):
        kernels[name] = l1.directory / f"{name}.wasm"
        isolate = "--test-isolate" if tools == build else "--isolate"
        l1.run(tools / release.DSN, "kernel", "wrap", guest, isolate, "--no-pace", "-o", kernels[name])
    return kernels


def options(parser: argparse.ArgumentParser) -> None:
    parser.add_argument("--keys", type=int, default=20_000, help=f"at least {WRITES}")
    parser.add_argument("--rounds", type=int, default=5)
    parser.add_argument("--levels", type=int, default=500, help="with one write, in each round")
    parser.add_argument("--writes", type=int, default=10_000, help=f"in levels of {WRITES}, in each round")
    parser.add_argument("--block-time", type=int, choices=range(2, 31), default=6, metavar="SECONDS")


def compare(args: argparse.Namespace, directory: pathlib.Path, clusters: list[Any]) -> None:
    check(args.keys >= WRITES, f"--keys {args.keys}: expected at least {WRITES}")
    with contextlib.closing(Sandbox(directory, args.block_time)) as l1:
        kernels = wrap(l1, args.build)
        l1.start()
        subjects = []
        for layout, wrapper in itertools.product(LAYOUTS, kernels):
            subjects.append(subject := Subject(l1, args, f"{layout}, {wrapper}", kernels[wrapper], LAYOUTS[layout]))
            clusters.append(subject.world.cluster)
            subject.start()
        for _ in range(args.rounds):
            for subject in subjects:
                subject.measure()
        for subject in subjects:
            subject.check_values()
            step(f"{subject.name}: medians of {summary(subject.level_costs)} for a level with one write, "
                 f"and {summary(subject.write_costs)} for a further write")


if __name__ == "__main__":
    require_programs()
    main(__doc__, compare, options)

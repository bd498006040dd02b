#!/usr/bin/env python3
"""Which kernel a sequencer runs, and how large a kernel file may be."""

import hashlib
import os

from state_world import StateWorld
from world import request

# isort: split
from tests.cluster.lib.harness import EXPORT, TRANSACTIONS, check, main, step, until

SEQUENCER = "sequencer/dsn-sequencer"
PADDING = b"\x00\x80\x80\x40" + bytes(1 << 20)  # a custom section of 1 MiB


def start(world, *flags):
    world.stop_sequencer()
    world.sequencer = world.spawn([world.build / SEQUENCER, "--rpc-port", world.api, *flags],
                                  world.new_file("sequencer", "").name)


def serves(world, *flags):
    """Returns whether it compiled a kernel."""
    start(world, *flags)
    check(world.first_served("/index") is not None, world.sequencer.tail())
    world.reach(world.append(), "optimistic_index")
    return "kernel: compiling" in world.sequencer.log.read_text()


def check_limit(world):
    huge, output = world.directory / "huge.wasm", world.directory / "output"
    huge.touch()
    os.truncate(huge, (64 << 20) + 1)
    mocked = world.build / SEQUENCER, "--mock-consensus", "--mock-rollup", "--rpc-port", 0
    for command in ((*mocked, "--kernel"), (*mocked, "--next-kernel"),
                    (world.tool("dsn"), "kernel-compile", "--output", output),
                    (world.tool("dsn"), "pack-kernel", "--committee", world.committee, "--output", output, "--kernel"),
                    (world.build / "rollup-kernel/dsn-rollup", "--data-dir", output, "--rpc-port", 0, "--kernel")):
        done = world.run(*command, huge, code=None)
        check(done.returncode > 0 and f"{huge}: too large; expected a kernel of at most 64 MiB" in done.stderr,
              str(done))


def test(args, directory, clusters):
    world = StateWorld(directory, args.build)
    clusters.append(world)
    check_limit(world)
    world.pack()
    stock = world.kernel.rename(directory / "stock.wasm")
    large, built = directory / "large.wasm", (args.build / "rollup-kernel/kernel.wasm").read_bytes()
    large.write_bytes(built[:8] + PADDING + built[8:])
    world.pack("--installer", directory / "pages", kernel=large)
    world.start_all("--init")
    world.new_rollup()
    flags = ("--committee", world.committee, "--rollup-node-url", world.rollup_url,
             "--primary-node-url", world.url(1, EXPORT), "--worker-node-url", world.url(1, TRANSACTIONS))
    stored = *flags, "--data-dir", directory / "own"

    check(serves(world, *flags) and serves(world, *stored), "the kernel was taken for the built-in one")
    step("without --kernel it runs the rollup's kernel")

    start(world, *stored, "--kernel", stock)
    until(lambda: "another kernel than this program was given" in world.sequencer.log.read_text(), 60, "a refusal")
    check(request(f"{world.api_url}/state/value?path=/index")[0] == 503, "a pinned sequencer runs another kernel")
    step("with --kernel it refuses that kernel, although it ran it before")

    name = hashlib.blake2b(world.kernel.read_bytes(), digest_size=32).hexdigest()
    (directory / "own/kernels").mkdir()
    world.run(world.tool("dsn"), "kernel-compile", "--output", directory / f"own/kernels/{name}.cwasm", world.kernel)
    check(not serves(world, *stored), "DATA/kernels is ignored")
    step("DATA/kernels needs no flag")

    serves(world, *flags, "--kernel", world.kernel)
    serves(world, "--mock-consensus", "--mock-rollup", "--block-time", "100ms", "--kernel", large)
    step("--kernel takes more than 1 MiB, packed or not")


if __name__ == "__main__":
    main(__doc__, test)

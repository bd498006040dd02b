#!/usr/bin/env python3
"""Which kernel a sequencer runs, and how large a kernel file may be."""

import hashlib
import os
import pathlib
import shutil
import sys

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[2]))
from tests.lib.harness import EXPORT, TRANSACTIONS, check, main, step, until
from tests.lib.held_compiler import environment, held, wait_compiling
from tests.lib.state_world import StateWorld
from tests.lib.web import request

SEQUENCER = "sequencer/dsn-sequencer"
PADDING = b"\x00\x80\x80\x40" + bytes(1 << 20)  # a custom section of 1 MiB


def start(world, *flags):
    world.stop_sequencer()
    world.sequencer = world.spawn([world.build / SEQUENCER, "--rpc-port", world.api, *flags],
                                  world.new_file("sequencer", "").name, environment=environment(world))


def serves(world, *flags):
    """Returns whether it compiled a kernel."""
    start(world, *flags)
    check(world.first_served("/index") is not None, world.sequencer.tail())
    world.reach(world.append(), "optimistic_index")
    return "kernel: compiling" in world.sequencer.log.read_text()


def works_while_compiling(world, *flags):
    start(world, *flags)
    wait_compiling(world.sequencer)
    until(lambda: "compiling the rollup's kernel" in request(f"{world.api_url}/state/value?path=/index")[1], 60,
          "the answer says what the state waits for")
    check(request(f"{world.api_url}/healthz")[0] == 200, "the liveness probe fails")
    index = world.append()
    until(lambda: int(world.final("/index"), 16) >= index, 60, "it posts meanwhile")
    return index


def sequencer_compiles(world, flags, stored):
    with held(world):
        works_while_compiling(world, *flags)
        world.sequencer.child.terminate()
        check(world.sequencer.wait(60) == 0, f"it does not stop cleanly: {world.sequencer.tail()}")
        index = works_while_compiling(world, *stored)
    world.reach(index, "optimistic_index", "saved_index")
    with held(world):
        index = works_while_compiling(world, *stored)
    world.reach(index, "optimistic_index")
    check(world.figure("state_copies_total") == 0, f"the saved state was given up: {world.sequencer.tail()}")


def rollup_compiles(world):
    world.rollup.kill()
    home = world.directory / "rollup"
    for file in (home / "kernels").iterdir():
        file.unlink()
    with held(world):
        rollup = world.spawn([world.build / "rollup-kernel/dsn-rollup", "--data-dir", home, "--rpc-port", world.api + 1,
                              "--block-time", "200ms"], "restarted-rollup", environment=environment(world))
        wait_compiling(rollup)
        check(request(f"{world.rollup_url}/global/block/head/level")[0] == 200, "dsn-rollup does not answer")


def changed_kernel_compiles(world, kernel):
    """What `dsn dev --kernel` runs."""
    changed = shutil.copy(kernel, kernel.with_suffix(".new"))
    changed.write_bytes(changed.read_bytes().replace(PADDING, PADDING[:-1] + b"!"))
    with held(world):
        changed.rename(kernel)
        wait_compiling(world.sequencer, 2)
        world.reach(world.append(), "optimistic_index")
    until(lambda: world.sequencer.log.read_text().count("API on port") == 2, 60, "the new kernel starts")
    check(world.sequencer.log.read_text().count("kernel: compiling") == 2, "it was compiled twice")


def check_limit(world):
    huge, output = world.directory / "huge.wasm", world.directory / "output"
    huge.touch()
    os.truncate(huge, (64 << 20) + 1)
    mocked = world.build / SEQUENCER, "--mock-consensus", "--mock-rollup", "--rpc-port", 0
    for command in ((*mocked, "--kernel"), (*mocked, "--next-kernel"),
                    (world.tool("dsn"), "kernel", "compile", "--output", output),
                    (world.tool("dsn"), "kernel", "pack", "--committee", world.committee, "--output", output,
                     "--kernel"),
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
             "--export-url", world.url(1, EXPORT), "--transactions-url", world.url(1, TRANSACTIONS))
    stored = *flags, "--data-dir", directory / "own"

    sequencer_compiles(world, flags, stored)
    step("without --kernel it runs the rollup's kernel, and works while it compiles that")

    start(world, *stored, "--kernel", stock)
    until(lambda: "another kernel than this program was given" in world.sequencer.log.read_text(), 60, "a refusal")
    check(request(f"{world.api_url}/state/value?path=/index")[0] == 503, "a pinned sequencer runs another kernel")
    step("with --kernel it refuses that kernel, although it ran it before")

    name = hashlib.blake2b(world.kernel.read_bytes(), digest_size=32).hexdigest()
    (directory / "own/kernels").mkdir()
    world.run(world.tool("dsn"), "kernel", "compile", "--output", directory / f"own/kernels/{name}.cwasm", world.kernel)
    check(not serves(world, *stored), "DATA/kernels is ignored")
    step("DATA/kernels needs no flag")

    serves(world, *flags, "--kernel", world.kernel)
    serves(world, "--mock-consensus", "--mock-rollup", "--block-time", "100ms", "--kernel", large,
           "--data-dir", directory / "mock")
    step("--kernel takes more than 1 MiB, packed or not")
    changed_kernel_compiles(world, large)
    rollup_compiles(world)
    step("a mock sequencer and dsn-rollup answer while they compile")


if __name__ == "__main__":
    main(__doc__, test)

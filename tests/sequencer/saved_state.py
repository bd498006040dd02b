#!/usr/bin/env python3
"""A sequencer that was killed resumes from its saved state without a copy. The first value that it serves is never
older than the rollup's, and never from a damaged store or the store of another rollup."""

import json
import pathlib
import shutil
import sys

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[2]))
from tests.lib.harness import check, free_port_base, main, step, until
from tests.lib.state_world import StateWorld, account
from tests.lib.web import request

ROOT, TRACE = "/state/app/root", "/state/app/trace"


def restart(world, what, path, expected, rejected=None, post=False):
    """`rejected` is the reason in the log. Unless it posts, the rollup stays where it is."""
    world.start_sequencer(*(() if post else ("--batcher-url", world.nowhere)))
    served = world.first_served(path)
    log = world.sequencer.log.read_text()
    check(served == expected, f"{what}: {path} is {served}, not {expected}: {log}")
    check((rejected or "resumed from") in log, f"{what}: {log}")
    check(world.figure("state_copies_total") == bool(rejected), f"{what}: copies: {log}")
    check(world.figure("divergences_total") == 0, f"{what}: {log}")
    step(what)


def back_up(world):
    world.stop_sequencer()
    return shutil.copytree(world.store, world.new_file("store", ""))


def restore(world, backup):
    world.stop_sequencer()
    shutil.rmtree(world.store, ignore_errors=True)
    shutil.copytree(backup, world.store)


def one_rollup(world):
    world.start_sequencer()
    world.first_served("/index")
    world.settle(world.append())
    early = back_up(world)
    restart(world, "level with the rollup", ROOT, world.final(ROOT))
    world.reach(world.append(), "saved_index")
    ahead = world.first_served(ROOT)
    check(ahead != world.final(ROOT), "the rollup is behind")
    restart(world, "ahead of the rollup", ROOT, ahead, post=True)
    world.settle(max(world.append() for _ in range(30)))
    restore(world, early)
    restart(world, "behind the rollup", ROOT, world.final(ROOT))

    world.stop_sequencer()
    table = max(world.store.glob("*.sst"), key=lambda file: file.stat().st_size)
    data = bytearray(table.read_bytes())
    data[len(data) // 2] ^= 1
    table.write_bytes(data)
    restart(world, "a damaged file", ROOT, world.final(ROOT), "Corruption")
    world.reach(1, "saved_index")

    world.kill9(1)
    world.start(1, "--retain", 20, "--retain-for", "none")
    world.wait_ready()
    restart(world, "the store is rebuilt", ROOT, world.final(ROOT), post=True)

    def pruned():
        world.reach(max(world.append() for _ in range(18)), "applied_index")
        return world.value(1, "oldest_index") > 3
    until(pruned, 120, "the member prunes")
    world.settle(world.append())
    restore(world, early)
    restart(world, "pruned history", ROOT, world.final(ROOT), "is not used")
    return early


def created_again(world, early):
    """Each rollup is new and empty; `early` has one pre-block."""
    address = json.loads(request(world.rollup_url + "/global/smart_rollup_address")[1])
    restore(world, early)
    world.new_members()
    world.new_rollup("--rollup-address", address)
    world.submit([1], "other", "--count", 1).finish()
    world.start_sequencer()
    first = world.first_served(ROOT)
    check("another chain" in world.sequencer.log.read_text(), world.sequencer.tail())
    world.settle(1)
    check(first in (None, world.final(ROOT)), "a value of the old chain was served")
    step("the same committee and address, another chain")

    same_chain = back_up(world)
    world.pack("--application", "counter")
    world.new_rollup("--rollup-address", address)
    restart(world, "the same chain and address, another application", "/application", "02", "another kernel")

    restore(world, same_chain)
    committee, digest = world.committee.read_text(), world.value(1, "committee")
    world.committee.write_text(json.dumps(json.loads(committee) | {"network": "ab" * 32}))
    world.new_members()
    world.pack("--application", "counter")
    world.new_rollup("--rollup-address", address)
    both = f"committee {digest[:16]}; expected committee {world.value(1, 'committee')[:16]}"
    restart(world, "another network", "/application", "02", both)
    world.committee.write_text(committee)

    restore(world, same_chain)
    world.new_members()
    world.pack_table()
    world.new_rollup()
    restart(world, "another address", ROOT, None, "another rollup", post=True)


def with_a_bridge(world):
    world.settle(world.append(0, 5000))
    world.stop_sequencer()
    shutil.rmtree(world.store)
    restart(world, "a table is copied", TRACE, world.final(TRACE), "copied the rollup's state")
    names = json.loads(request(world.api_url + "/state/subkeys?path=/state/app/accounts")[1])
    check(names == sorted(account(n)[-64:] for n in range(5000)), "the copy has every key")

    last = world.append(7, 1)
    world.reach(last, "saved_index")
    world.stop_sequencer()
    world.force(6000, 1)
    trace = f"{(5000 * 31 + 6001) * 31 + 8:016x}"
    restart(world, "forced before a saved pre-block while it was down", TRACE, trace, post=True)
    check(world.figure("rewinds_total") == 1 and int(world.first_served(account(7)), 16) == 2, "applied once")
    world.settle(last)
    check(world.final(TRACE) == trace, "the rollup agrees")

    world.sequencer.child.terminate()
    check(world.sequencer.wait(30) == 0, world.sequencer.tail())
    world.new_rollup()
    world.force(7000, 1)
    restart(world, "the same kernel and chain, another bridge item", account(6000), None, "other bridge items")


def test(args, directory, clusters):
    world = StateWorld(directory, args.build)
    clusters.append(world)
    world.nowhere = f"http://127.0.0.1:{free_port_base(1)}"
    world.new_members()
    world.pack()
    world.new_rollup()
    created_again(world, one_rollup(world))
    with_a_bridge(world)


if __name__ == "__main__":
    main(__doc__, test)

#!/usr/bin/env python3
"""Real nodes lose power: what they wrote and did not sync is gone.

Seven nodes run with a disk (volatile_disk.c, preloaded) that keeps a record of what was not synced. Under load
all of them, or two, are killed at once, and of everything that was not synced nothing is kept, or a part: any
prefix of what was appended, with holes in it or behind it, any of the overwritten places, files without a name.
They start again. In the end every acknowledged transaction is in the stream exactly once, where its receipt
says, all nodes serve the same history, and nobody has signed two headers for a round.
"""

import pathlib
import random
import sys
import time

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[3]))
from tests.cluster.chaos.faults import Loaded, same_history
from tests.lib.bad_disks import VolatileCluster
from tests.lib.harness import check, check_delivered, check_dense, check_one_vertex_per_slot, main, step, until

ALL = list(range(1, 8))


def blow(cluster, load, nodes, part):
    load.begin(nodes=ALL)
    load.reach(60)
    time.sleep(cluster.random.random())
    cluster.kill9(*nodes)
    load.end()
    for n in nodes:
        cluster.lose_power(n, part)
    begun = time.monotonic()
    for n in nodes:
        cluster.start(n)
    cluster.wait_ready(nodes, 60)
    until(lambda: len({cluster.status(n).get("preblock_index") for n in ALL}) == 1, 30,
          lambda: f"all have the same pre-blocks: {[cluster.status(n).get('preblock_index') for n in ALL]}")
    step(f"power lost by {len(nodes)}, {'a part' if part else 'nothing'} kept of what was not synced: ready again after "
         f"{time.monotonic() - begun:.2f} s; so far {cluster.bytes_lost} bytes and {cluster.names_lost} files are gone")


def test(args, directory, clusters):
    seed = args.seed if args.seed is not None else random.randrange(1 << 32)
    step(f"seed {seed}")
    cluster = VolatileCluster(directory, args.build, len(ALL), random.Random(seed))
    clusters.append(cluster)
    cluster.make_committee()
    cluster.start_all("--init")
    cluster.set_lanes(args.lanes)
    listener = cluster.verify(1, 2, 3)
    load = Loaded(cluster)
    for number in range(args.rounds):
        nodes = ALL if number % 2 == 0 else sorted(cluster.random.sample(ALL, 2))
        blow(cluster, load, nodes, part=number % 4 >= 2)
    check(cluster.bytes_lost > 0, "nothing was lost: the test shows nothing")
    load.promises += cluster.submit([7], "last", "--count", 5).finish()
    last = load.promises[-1].index
    listener.reach(last)
    listener.receive(load.promises)
    same_history(cluster, listener, *ALL[1:])
    slots = check_one_vertex_per_slot(cluster, ALL)
    items = listener.stop()
    check_dense(items)
    check_delivered(items, load.promises)
    step(f"{last} pre-blocks, {slots} vertices, {len(load.promises)} promises kept")


def flags(parser):
    parser.add_argument("--rounds", type=int, default=4, help="power losses")
    parser.add_argument("--lanes", type=int, default=1, choices=range(1, 5), help="of the DAG")
    parser.add_argument("--seed", type=int, help="of what is lost (drawn)")


if __name__ == "__main__":
    main(__doc__, test, flags)

"""The scenario in which the payload outlives the committee."""

import os

from deployment import RollupNode
from tests.lib.sandbox import get
from tests.lib.harness import check, step
from tests.lib.feeder import Feeder
from tests.lib.ipfs import Kubo
from tests.lib.observer import Observer


def submit(world, name):
    world.cluster.receipt(1, os.urandom(40000).hex())
    return world.submit(name, 20, size=3000)


def ipfs(world):
    """With every member stopped, a new rollup node in mode reveal catches up from L1 and Kubo, across a handover."""
    cluster, l1 = world.cluster, world.l1
    kubo = Kubo(cluster).start()
    world.prepare("reveal", fund=False)
    world.originate()
    chain = list(l1.processes)
    world.start()
    observer = Observer(cluster, "observer").start(*kubo.observer_flags)
    submit(world, "before")
    cluster.change()
    level = world.wait_applied(last := submit(world, "after"))
    state_hash = f"/global/block/{level}/state_hash"
    expected = l1.wait(lambda: get(world.node.url + state_hash), "the first node's state hash")
    observer.wait_metric("ipfs_last_index", last)

    observer.stop()
    cluster.kill9(1, 2, 3, 4)
    for process in l1.processes[len(chain):]:
        l1.stop(process)
    kubo.run("repo", "gc")
    step(f"pre-block {last} is applied and pinned; only L1 and Kubo still run")

    feeder, node = Feeder(cluster, "ipfs-feeder").start("--ipfs-gateway", kubo.url), RollupNode()
    l1.spawn("new-node", "octez-smart-rollup-node", "--base-dir", l1.wallet, "--endpoint", l1.url, "run", "observer",
             "for", world.address, "with", "operators", "--data-dir", world.directory / "new-node",
             "--rpc-addr", "127.0.0.1", "--rpc-port", node.port, "--slow-vm-fallback",
             "--pre-images-endpoint", feeder.url)
    found = l1.wait(lambda: node.number("/index") >= last and get(node.url + state_hash), "the new node catches up")
    check(found == expected, f"level {level}: the state is {found}, expected {expected}")
    check(node.number("/epoch") == 1, "the new node has not applied the handover")
    check((pages := feeder.metric("ipfs_pages_total")) >= 40, "the two large batches did not come from IPFS")
    step(f"the new node has state {found} at level {level}, from {pages:.0f} pages")

"""A dsn-rollup in mode dal, with slots that L1 has attested and slots that it has yet to attest."""

import random

import recorded
import stored_network
from served_rollup import Deployment
from tests.lib import release
from tests.lib.harness import check, step, until
from tests.lib.rollup import FLAGS, check_history

LEFT_OUT = ["dal/*.log"]
OWN_FILES = LEFT_OUT


def slots(rollup):
    return {path.name for path in (rollup.home / "rollup/dal").glob("[0-9]*")}


def order_long(cluster, name):
    """Less, or what compresses, would go through the inbox."""
    (payload := cluster.new_file("payload", ".log")).write_bytes(random.Random(0).randbytes(size := 20_000))
    return cluster.submit([1], name, "--count", 1, "--file", payload, size=size).finish()[0].index


def deployment(stage, cluster, old_kernel=None):
    return Deployment(cluster, "dal", (old_kernel, None), FLAGS["dal"])


def write(stage):
    cluster = stage.new_members(*recorded.FEW_ROUNDS)
    cluster.start_all("--init")
    rollup = deployment(stage, cluster, stage.build / release.KERNEL)
    rollup.start_node(stage.build, "--block-time", "1s")
    rollup.start_sequencer(stage.build)
    rollup.reach(order_long(cluster, "applied"))
    attested, last = slots(rollup), order_long(cluster, "waiting")
    until(lambda: slots(rollup) - attested, 20, "another slot is published")
    check(rollup.applied() < last, "the second slot was attested too soon")
    stored_network.stop(rollup.node)
    rollup.sequencer.kill()
    stage.remember(last=last)
    cluster.terminate(*cluster.members)


def check_opens(stage):
    cluster, last = stage.stored_members(), stage.recall()["last"]
    rollup = deployment(stage, cluster)
    rollup.start_node(stage.build)
    until(lambda: rollup.applied() >= last, 30, lambda: f"the kernel reads the waiting slot: {rollup.node.tail()}")
    step("without members and sequencer, L1 attests the release's slot, and the kernel applies it")
    cluster.start_all()
    rollup.start_sequencer(stage.build)
    listener = cluster.verify(1, flags=["--certified"])
    listener.reach(last := order_long(cluster, "today"))
    rollup.reach(last)
    check_history(rollup, listener.stop())

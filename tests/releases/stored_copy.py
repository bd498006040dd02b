"""A sequencer's unfinished copy of a rollup's state, `optimistic.part`."""

import recorded
from tests.lib.adoption import adopt, check_served
from tests.lib.copy_relay import Relay
from tests.lib.harness import check, step
from tests.lib.wrapped import GUEST, WrappedRollup

KEYS, COPIED = 1100, 600
CALLS = 4  # of a copy at once


def start_copy(rollup, limit):
    relay = Relay(rollup.url)
    relay.allow(limit)
    rollup.start_sequencer("--rollup-node-url", relay.url, "--batcher-url", rollup.url)
    return relay


def write(stage):
    cluster = stage.new_members(*recorded.FEW_ROUNDS)
    cluster.start_all("--init")
    rollup = WrappedRollup(cluster)
    adopt(rollup, KEYS, 0, "--block-time", "500ms")
    relay = start_copy(rollup, COPIED)
    rollup.wait(lambda: any(key == COPIED + CALLS - 1 for _, key in relay.listed), "every request waits")
    rollup.wait(lambda: rollup.figure("copy_keys_saved") == rollup.figure("copy_keys") >= COPIED, "the part is saved")
    stage.remember(block=relay.listed[0][0])
    rollup.sequencer.kill()
    rollup.node.kill()
    (stage.directory / "guest").write_bytes((stage.build / GUEST).read_bytes())
    cluster.terminate(*cluster.members)


def check_opens(stage):
    cluster, block = stage.stored_members(), stage.recall()["block"]
    cluster.start_all()
    rollup = WrappedRollup(cluster)
    rollup.start_node(stage.directory / "guest", "--block-time", "1s")
    relay = start_copy(rollup, KEYS)
    rollup.wait_ready()
    check({each for each, _ in relay.listed} == {block}, f"the copy began anew: {rollup.sequencer.tail()}")
    check(min(key for _, key in relay.listed) > COPIED - 100, "saved keys were read again")  # it saved some others too
    check_served(rollup, KEYS, 0)
    last = rollup.submit(b"today")["preblock"]
    rollup.wait(lambda: (state := rollup.wait_answer("/v1/rollup", 200))["finalized"] >= last
                and state["final_check"] == "digest", "the copied state is the rollup's")
    check(rollup.figure("divergences_total") == 0, rollup.sequencer.tail())
    step("the sequencer reads only the keys that the release had not saved")

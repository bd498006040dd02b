"""A gateway keeps its finalized blocks, and gets every block back without another gateway."""

import contextlib
import time
from typing import Any

from failures import Story, reorganize
from history import DELETED, hashes, wait_whole

from examples.evm.tests import evm
from examples.evm.tests.evm import ADDRESSES
from examples.evm.tests.probes import metric
from tests.lib.harness import Cluster, check, step, until
from tests.lib.web import answer_of

STORED_BYTES = 8000


def overrun(story: Story, number: int) -> None:
    """Until the kernel has deleted that block."""
    def is_deleted() -> bool:
        story.rpc.transact(story.sign(ADDRESSES[4], "0x" + "01" * 3000))
        time.sleep(0.5)
        return story.rollup.optimistic(f"/evm/blocks/{number}") is None

    until(is_deleted, 120, f"the kernel deletes block {number}")


def forced_items(story: Story) -> None:
    """The members order none of L1's items, so L1 forces each."""
    reorganize(story)
    answer_of(story.rollup.url + "/l1/transfer", evm.DEPOSIT)
    until(lambda: story.rpc.balance("0x" + "11" * 20), 60, "the deposit arrives")
    overrun(story, last := story.rpc.height())
    wait_whole(fresh := story.rollup.gateway("--empty-blocks", 0), last)
    check(hashes(fresh, last) == hashes(story.rpc, last), "the rebuilt blocks differ")
    check(DELETED in fresh.process.log.read_text(), fresh.process.tail())
    fresh.process.kill()
    step("a new gateway has rebuilt a forced message and a forced deposit")


def earlier_states(story: Story) -> None:
    """The simulated L1 keeps the states of only 100 levels, so the gap is short."""
    stopped = story.rollup.gateway("--empty-blocks", 0)
    story.wait_final()
    stopped.height("finalized")
    stopped.process.kill()
    story.rpc.transact(story.payment(ADDRESSES[4], 1))
    story.wait_final()
    overrun(story, last := story.rpc.height())
    story.wait_final()
    wait_whole(stopped.start("--empty-blocks", 0, "--rollup-node-url", story.rollup.url), last)
    check(hashes(stopped, last) == hashes(story.rpc, last), "the copied blocks differ")
    check(any(line.startswith("restored") and line.endswith(story.rollup.url)
              for line in stopped.process.log.read_text().splitlines()), stopped.process.tail())
    stopped.process.kill()
    step("a restarted gateway has copied deleted blocks from the rollup node's earlier states")


def other_chain(story: Story, other: Story) -> None:
    """Both have the same setup file. No client asks for `finalized`."""
    rpc, ours = story.rpc, story.rpc.sequencer_url
    receipt = rpc.transact(story.payment(ADDRESSES[4], 1))
    last = int(receipt["blockNumber"], 16)
    until(lambda: metric(rpc, "finalized_block") >= last, 120, "the gateway learns what L1 has finalized")
    blocks = hashes(rpc, last)
    rpc.sequencer_url = other.rpc.sequencer_url
    rpc.launch()
    until(lambda: not rpc.process.is_alive(), 120, "the gateway exits at another chain")
    check(rpc.process.child.returncode == 1 and "and the history is of sr1" in rpc.process.tail(), rpc.process.tail())
    rpc.sequencer_url = ours
    rpc.start("--empty-blocks", 0)
    check(hashes(rpc, last) == blocks and rpc.receipt(receipt["transactionHash"]) == receipt, "a block is gone")
    check("removed block" not in rpc.process.log.read_text().rpartition("is of sr1")[2], rpc.process.tail())
    step("with the URL of another network the gateway exits, and then still has every block")

    rpc.sequencer_url = other.rpc.sequencer_url
    rpc.start("--empty-blocks", 0, "--delete-contradicted-blocks")
    check(hashes(rpc, 1) == hashes(other.rpc, 1), "the operator's order had no effect")


def keeping(world: Any) -> None:
    """A wrong URL deletes no block, and forced items or a rollup node's states close a gap."""
    with contextlib.ExitStack() as stack:
        def new_story(name: str) -> Story:
            (folder := world.directory / name).mkdir()
            cluster = stack.enter_context(contextlib.closing(Cluster(folder, world.build, count=4)))
            return Story(world.project, cluster, False, stored_bytes=STORED_BYTES)

        story = new_story("keeping")
        forced_items(story)
        earlier_states(story)
        other_chain(story, new_story("other"))

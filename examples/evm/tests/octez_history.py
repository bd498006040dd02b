"""A new gateway of examples/evm gets its history from Octez' rollup node."""

import contextlib

from examples.evm.tests import evm as example
from examples.evm.tests.evm import ADDRESSES
from examples.evm.tests.history import DELETED, hashes, wait_whole
from examples.evm.tests.octez import originate, start_gateway
from tests.lib.harness import check, step
from tests.octez.deployment import Deployment

STORED_BYTES = 8000


def evm_history(world: Deployment) -> None:
    """The kernel deletes blocks and the members are dead, so only the rollup node's earlier states have them."""
    example.build()
    world.prepare("inbox")
    originate(world, example.setup_text(stored_bytes=STORED_BYTES))
    world.start(node_flags=("--history-mode", "archive"))
    rpc, receipts = start_gateway(world), []
    with contextlib.closing(example.Project(world.directory / "project")) as project:
        sender = example.Wallet(project, rpc, 0)

        def is_third_deleted() -> bool:
            receipts.append(sender.transact(ADDRESSES[1], "0x" + "01" * 3000))
            world.l1.wait(lambda: rpc.height("finalized") == rpc.height(), "the block is final", 30)
            return len(receipts) > 2 and not world.node.value(f"/evm/blocks/{int(receipts[2]['blockNumber'], 16)}")

        world.l1.wait(is_third_deleted, "the kernel deletes the third transaction's block", 100)
    last = rpc.height()
    blocks = hashes(rpc, last)
    rpc.process.kill()
    world.cluster.kill9(*world.cluster.running())

    fresh = start_gateway(world, "--rollup-node-url", world.url)
    wait_whole(fresh, last)
    log = fresh.process.log.read_text()
    check(DELETED in log and any(line.startswith("restored") and line.endswith(world.url) for line in log.splitlines()),
          fresh.process.tail())
    check(hashes(fresh, last) == blocks, "the copied blocks differ")
    check([fresh.receipt(each["transactionHash"]) for each in receipts] == receipts, "the copied receipts differ")
    step(f"a new gateway has all {last} blocks and {len(receipts)} receipts, without members or another gateway")

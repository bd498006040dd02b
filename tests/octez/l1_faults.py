"""Payments on Octez while L1 replaces its head and loses operations, and while the L1 and rollup nodes crash."""

import concurrent.futures
import contextlib
import itertools
import os
import re
import threading
import time
from datetime import datetime

from guest import ARCHIVE
from l1_fault_users import GuestUsers, WalletUsers
from tests.lib.harness import Failure, check, step
from tests.lib.sandbox import get, request
from tests.lib.wrapped import listed

POSTS = {"inbox": "smart_rollup_add_messages", "dal": "dal_publish_commitment"}
FINALITY_LEVELS = 2
OUTAGE_LEVELS = 5
PATIENCE_LEVELS = 60  # a sequencer publishes a lost slot again after about 10
FILLER_LEVELS = 4  # each slot takes the DAL node several seconds of CPU time


def posts(world, operations):
    return [each["hash"] for each in operations if each["contents"][0]["kind"] == POSTS[world.mode]]


class Chain:
    """Stops the baker and bakes by hand. Nobody attests a block before the next is baked, so the head can change."""

    def __init__(self, world):
        self.l1, self.node = world.l1, world.node
        self.lost = []  # hashes of operations that must never reach the chain
        self.l1.stop(self.l1.process("baker"))

    def bake(self):
        """In round 0. Without the flag, the client would first replace the head."""
        due = datetime.fromisoformat(self.l1.block("header/shell")["timestamp"]).timestamp() + self.l1.block_time
        time.sleep(max(0, due - time.time()))
        self.l1.client("bake", "for", "baker", "--minimal-timestamp", *self.dal_flags())

    def bake_until(self, condition, what):
        """Tests the condition after each block that the rollup node has processed."""
        for _ in range(PATIENCE_LEVELS):
            self.bake()
            self.follow()
            if found := condition():
                return found
        raise Failure(f"not within {PATIENCE_LEVELS} levels: {what}")

    def dal_flags(self):
        """Only while a slot waits for its attestation. An RPC server that misses closed streams keeps one for each
        `bake for`, and the DAL node accepts no more than 100 connections."""
        recent = [each for age in (1, 2) for each in self.l1.block("operations/3", f"head~{age}")]
        is_waiting = any(each["contents"][0]["kind"] == POSTS["dal"] for each in recent)
        return ["--dal-node", self.l1.dal_url] if is_waiting else []

    def follow(self):
        head = self.l1.block("hash")
        self.l1.wait(lambda: get(self.node.url + "/global/block/head/hash") == head, f"the rollup node is at {head}")

    def operations(self, block="head"):
        return self.l1.block("operation_hashes/3", block)

    def mempool(self):
        return get(self.l1.url + "/chains/main/mempool/pending_operations")["validated"]

    def replace_head(self):
        """By an empty block of a later round. The L1 node moves the head's operations back to its mempool."""
        old = self.l1.block("header")
        self.l1.wait(self.propose, "the head's round is over")
        new = self.l1.block("header")
        check(new["predecessor"] == old["predecessor"] and new["hash"] != old["hash"], f"{new} did not replace {old}")
        check(not self.operations(), f"the new head has {self.operations()}")
        self.follow()

    def propose(self):
        try:
            self.l1.client("propose", "for", "baker", "--minimal-fees", 10**6)
        except Failure as failure:
            check("already a valid proposal" in str(failure), str(failure))
            return False
        return True

    def ban(self, operation):
        status, answer = request(self.l1.url + "/chains/main/mempool/ban_operation", operation)
        check(status == 200, f"the ban of {operation}: {status} {answer}")
        self.lost.append(operation)

    def inclusions(self, operation):
        return sum(operation in self.operations(level) for level in range(2, self.l1.level() + 1))


class Traffic:
    """One payment a second, and a sample of `finalized` twice a second."""

    def __init__(self, world, users):
        self.world, self.l1, self.users, (self.url,) = world, world.l1, users, world.sequencers
        self.payments = []  # the pre-block of each
        self.finalized = {}  # L1 level: the highest `finalized` that was seen while the head was not above that level
        self.is_over = threading.Event()
        self.tasks = []

    def pay(self):
        for number in itertools.count(1000):
            self.payments.append(self.users.pay(number))
            if self.is_over.wait(1):
                return

    def fill_slots(self):
        """Too much for the inbox. The payments alone are so few that the sequencer would never publish a slot."""
        due, file = 0, self.world.directory / "filler"
        while self.world.mode == "dal" and not self.is_over.wait(0.5):
            if (head := self.l1.block("header/shell")) and head["level"] >= due:
                due = head["level"] + FILLER_LEVELS
                size = file.write_bytes(listed(*(os.urandom(4000) for _ in range(5))))
                self.world.cluster.submit([1], "filler", "--count", 1, "--file", file, size=size).finish()

    def sample(self):
        highest = 0
        while not self.is_over.wait(0.5):
            highest = max(highest, (get(self.url + "/v1/rollup") or {}).get("finalized", 0))
            if head := self.l1.block("header/shell"):
                self.finalized[head["level"]] = highest

    @contextlib.contextmanager
    def running(self):
        with concurrent.futures.ThreadPoolExecutor(3) as pool:
            self.tasks = [pool.submit(task) for task in (self.pay, self.fill_slots, self.sample)]
            try:
                yield
            finally:
                self.is_over.set()
        self.raise_failure()

    def raise_failure(self):
        for task in self.tasks:
            if task.done():
                task.result()

    def wait_payments(self, count=3):
        count += len(self.payments)
        self.l1.wait(lambda: self.raise_failure() or len(self.payments) >= count, "payments are acknowledged")

    def settle(self, chain):
        """Bakes until the payments so far are final. Returns the levels that this took."""
        self.raise_failure()
        level, index = self.l1.level(), self.payments[-1]
        chain.bake_until(lambda: (get(self.url + "/v1/rollup") or {}).get("finalized", 0) >= index,
                         f"pre-block {index} is final")
        return self.l1.level() - level


def applied(world, traffic):
    """Pre-blocks, in L1's head."""
    return world.node.number(traffic.users.index) - world.node.number(traffic.users.index, world.l1.level() - 1)


def replace_post(world, chain, traffic, is_lost):
    """The kernel applies a post to the inbox in the post's own block, and a slot several levels later."""
    def find_posts():
        return (world.mode == "dal" or applied(world, traffic)) and posts(world, world.l1.block("operations/3"))

    traffic.wait_payments()
    operations = chain.bake_until(find_posts, "L1 includes a post")
    before = world.node.number(traffic.users.index)
    chain.replace_head()
    undone = before - world.node.number(traffic.users.index)
    check(undone > 0 or world.mode == "dal", "the rollup node kept the pre-blocks of the replaced block")
    for operation in operations if is_lost else ():
        chain.ban(operation)
    levels = traffic.settle(chain)
    step(f"a new head undid {undone} pre-blocks and a post, which {'was lost' if is_lost else 'stayed valid'}; "
         f"the payments were final {levels} levels later")


def replace_slot_blocks(world, chain, traffic):
    def attests_slot():
        return int(world.l1.block("metadata")["dal_attestation"])

    def reads_slot():
        kinds = [operation["contents"][0]["kind"] for operation in world.l1.block("operations/3")]
        return applied(world, traffic) and POSTS["inbox"] not in kinds

    for what, condition in ("L1 attests a slot", attests_slot), ("the kernel reads a slot", reads_slot):
        chain.bake_until(condition, what)
        chain.replace_head()
    levels = traffic.settle(chain)
    step(f"new heads replaced a slot's attestation and its reading; the payments were final {levels} levels later")


def replace_deposit(world, chain, traffic, is_lost):
    """Returns the operation's hash."""
    def count_items():
        return get(traffic.url + "/status")["bridge_items"]

    def wait_items(count):
        world.l1.wait(lambda: count_items() == count, f"the bridge's log has {count} items")

    items = count_items()
    operation = re.search(r"Operation hash is '(\w+)'", traffic.users.deposit(is_lost))[1]
    chain.bake_until(lambda: operation in chain.operations(), "L1 includes the deposit")
    wait_items(items + 1)
    chain.replace_head()
    wait_items(items)
    return operation


def crash_l1(world, chain, traffic):
    l1 = world.l1
    traffic.wait_payments()
    pending = chain.bake_until(lambda: traffic.wait_payments() or posts(world, chain.mempool()),
                               "a post is in the mempool")
    l1.stop(node := l1.process("l1"))
    check(l1.block("hash") is None, "the L1 node still answers")
    traffic.wait_payments()
    l1.spawn("l1", *node.child.args)
    l1.wait(lambda: get(l1.url + "/chains/main/mempool/pending_operations"), "the L1 node is back")
    check(not set(pending) & set(posts(world, chain.mempool())), "the post survived the crash")
    chain.lost += pending
    step(f"the L1 node was killed and lost a post; the payments were final {traffic.settle(chain)} levels later")


def crash_rollup_node(world, chain, traffic):
    l1 = world.l1
    l1.stop(l1.process("operator-run_node"))
    check(world.node.value(traffic.users.index) is None, "the rollup node still answers")
    for _ in range(OUTAGE_LEVELS):
        chain.bake()
    l1.wait(lambda: request(traffic.url + "/readyz")[0] == 503, "the sequencer reports the outage")
    traffic.wait_payments()
    world.operator.start("run_node", *ARCHIVE)
    levels = traffic.settle(chain)
    world.wait_ready(traffic.url)
    step(f"the rollup node was killed and missed {OUTAGE_LEVELS} levels; the payments were final {levels} levels later")


def crash_publisher(world, chain, traffic):
    world.l1.stop(world.l1.process("operator-run_publisher"))
    for _ in range(OUTAGE_LEVELS):
        chain.bake()
    world.operator.start("run_publisher", *ARCHIVE)
    levels = traffic.settle(chain)
    chain.bake_until(lambda: posts(world, world.l1.block("operations/3")), "the publisher publishes again")
    step(f"the publisher was killed and missed {OUTAGE_LEVELS} levels; the payments were final {levels} levels later")


def check_finalized(world, traffic):
    samples = traffic.finalized
    check(len(set(samples.values())) > 1, f"`finalized` never advanced: {samples}")
    for level, finalized in samples.items():
        index = world.node.number(traffic.users.index, level - FINALITY_LEVELS)
        check(finalized <= index, f"at level {level}, `finalized` was {finalized}, and L1's final block has {index}")
    step(f"`finalized` was never ahead of the surviving chain, in {len(samples)} levels")


def run_faults(world, users):
    chain, traffic = Chain(world), Traffic(world, users)
    with traffic.running():
        replace_post(world, chain, traffic, is_lost=False)
        replace_post(world, chain, traffic, is_lost=True)
        chain.ban(replace_deposit(world, chain, traffic, is_lost=True))
        traffic.settle(chain)
        returned = replace_deposit(world, chain, traffic, is_lost=False)
        chain.bake_until(lambda: chain.inclusions(returned), "the deposit returns")
        step("two deposits were in replaced blocks: one was lost, and one returned")
        if world.mode == "dal":
            replace_slot_blocks(world, chain, traffic)
            crash_publisher(world, chain, traffic)
        crash_l1(world, chain, traffic)
        crash_rollup_node(world, chain, traffic)
    traffic.settle(chain)
    chain.bake_until(lambda: (rollup := get(traffic.url + "/v1/rollup")) and rollup["finalized"] == rollup["preblock"],
                     "the last filler is final")

    for operation in chain.lost:
        check(not chain.inclusions(operation), f"{operation} was not lost")
    users.check()
    check_finalized(world, traffic)


def l1_faults(world):
    """Under payments, L1 replaces its head and loses operations, and the L1 node and the rollup node are killed."""
    run_faults(world, WalletUsers(world, "inbox"))


def l1_faults_dal(world):
    """The same in mode dal, where L1 also replaces blocks that attest or read a slot, and the publisher is killed."""
    run_faults(world, WalletUsers(world, "dal"))


def l1_faults_wrapped(world):
    """The faults of l1_faults, for a wrapped guest that sends outbox messages and has levels undone."""
    run_faults(world, GuestUsers(world))

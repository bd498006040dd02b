"""Payments on Octez while L1 replaces its head and loses operations, and while the L1 and rollup nodes crash."""

import concurrent.futures
import contextlib
import dataclasses
import itertools
import re
import threading
import time
from datetime import datetime

from payments import WAIT, compare, dsn, sender, start
from tests.lib.harness import Failure, check, step
from tests.lib.payments_upgrade import KERNEL, TEZ
from tests.lib.sandbox import get, request

POST = "smart_rollup_add_messages"
ARCHIVE = "--history-mode", "archive"  # the last check reads the rollup's state at every level
FINALITY_LEVELS = 2
OUTAGE_LEVELS = 5
FUNDS, LOST, RETURNED = 100 * TEZ, 7 * TEZ, 3 * TEZ
PAYER, RECEIVER, DEPOSITOR = (dsn.TezosSigner(bytes([n] * 32)) for n in range(1, 4))


def posts(operations):
    return [each["hash"] for each in operations if each["contents"][0]["kind"] == POST]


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
        self.l1.client("bake", "for", "baker", "--minimal-timestamp")

    def bake_until(self, condition, what):
        """Tests the condition after each block that the rollup node has processed."""
        for _ in range(30):
            self.bake()
            self.follow()
            if found := condition():
                return found
        raise Failure(f"not within 30 levels: {what}")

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
    """One payment a second, each of another amount, and a sample of `finalized` twice a second."""

    def __init__(self, world, rollup):
        self.l1, self.rollup, (self.url,) = world.l1, rollup, world.sequencers
        self.payments = []  # (mutez, the outcome that acknowledged it)
        self.finalized = {}  # L1 level: the highest `finalized` that was seen while the head was not above that level
        self.is_over = threading.Event()
        self.tasks = []

    def pay(self):
        for mutez in itertools.count(1000):
            action = f"pay {mutez / TEZ:.6f} tez to {RECEIVER.address}"
            outcome = self.rollup.call(PAYER, action, max_fee=1000, wait=WAIT)
            check(outcome.status == "applied", f"a payment failed: {outcome}")
            self.payments.append((mutez, outcome))
            if self.is_over.wait(1):
                return

    def sample(self):
        highest = 0
        while not self.is_over.wait(0.5):
            highest = max(highest, (get(self.url + "/v1/rollup") or {}).get("finalized", 0))
            if head := self.l1.block("header/shell"):
                self.finalized[head["level"]] = highest

    @contextlib.contextmanager
    def running(self):
        with concurrent.futures.ThreadPoolExecutor(2) as pool:
            self.tasks = [pool.submit(self.pay), pool.submit(self.sample)]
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
        level, index = self.l1.level(), self.payments[-1][1].preblock
        chain.bake_until(lambda: (get(self.url + "/v1/rollup") or {}).get("finalized", 0) >= index,
                         f"pre-block {index} is final")
        return self.l1.level() - level


def replace_post(world, chain, traffic, is_lost):
    def applied():
        return world.node.number("/index") - world.node.number("/index", world.l1.level() - 1)

    traffic.wait_payments()
    operations = chain.bake_until(lambda: applied() and posts(world.l1.block("operations/3")), "L1 includes a post")
    before = world.node.number("/index")
    chain.replace_head()
    undone = before - world.node.number("/index")
    check(undone > 0, "the rollup node kept the pre-blocks of the replaced block")
    for operation in operations if is_lost else ():
        chain.ban(operation)
    levels = traffic.settle(chain)
    step(f"a new head undid {undone} pre-blocks, {'and lost their post' if is_lost else 'whose post stayed valid'}; "
         f"the payments were final {levels} levels later")


def replace_deposit(world, chain, rollup, mutez):
    """Returns the operation's hash."""
    def wait_items(count):
        world.l1.wait(lambda: rollup.info().bridge.items == count, f"the bridge's log has {count} items")

    items = rollup.info().bridge.items
    said = sender(world, "--wait", "none")(rollup.deposit_operation(DEPOSITOR.address, mutez))
    operation = re.search(r"Operation hash is '(\w+)'", said)[1]
    chain.bake_until(lambda: operation in chain.operations(), "L1 includes the deposit")
    wait_items(items + 1)
    chain.replace_head()
    wait_items(items)
    return operation


def crash_l1(world, chain, traffic):
    l1 = world.l1
    traffic.wait_payments()
    pending = chain.bake_until(lambda: traffic.wait_payments() or posts(chain.mempool()), "a post is in the mempool")
    l1.stop(node := l1.process("l1"))
    check(l1.block("hash") is None, "the L1 node still answers")
    traffic.wait_payments()
    l1.spawn("l1", *node.child.args)
    l1.wait(lambda: get(l1.url + "/chains/main/mempool/pending_operations"), "the L1 node is back")
    check(not set(pending) & set(posts(chain.mempool())), "the post survived the crash")
    chain.lost += pending
    step(f"the L1 node was killed and lost a post; the payments were final {traffic.settle(chain)} levels later")


def crash_rollup_node(world, chain, traffic):
    l1 = world.l1
    l1.stop(l1.process("operator-run_node"))
    check(world.node.value("/index") is None, "the rollup node still answers")
    for _ in range(OUTAGE_LEVELS):
        chain.bake()
    l1.wait(lambda: request(traffic.url + "/readyz")[0] == 503, "the sequencer reports the outage")
    traffic.wait_payments()
    world.operator.start("run_node", *ARCHIVE)
    levels = traffic.settle(chain)
    world.wait_ready(traffic.url)
    step(f"the rollup node was killed and missed {OUTAGE_LEVELS} levels; the payments were final {levels} levels later")


def check_payments(world, rollup, payments):
    for _, first in payments:
        final = rollup.outcome(first.id, final=True, wait=WAIT)
        check(final == dataclasses.replace(first, finality="final"), f"{first} became {final}")
    paid, fees = sum(mutez for mutez, _ in payments), sum(outcome.fee for _, outcome in payments)
    found = {row.key["account"]: row.value["balance"] for row in dsn.NodeReader(world.url).table("balance").scan()}
    wanted = {PAYER.address: FUNDS - paid - fees, RECEIVER.address: paid, DEPOSITOR.address: RETURNED}
    check(found == wanted, f"Octez has the balances {found}; expected {wanted}")
    held = world.node.number("/state/locked"), world.l1.balance(rollup.info().bridge.contract)
    check(held == (FUNDS + RETURNED,) * 2, f"the kernel and the bridge hold {held} mutez")
    compare(world, rollup, payments[-1][1])
    step(f"{len(payments)} payments are final as they were acknowledged, and the balances on Octez are exact")


def check_finalized(world, samples):
    check(len(set(samples.values())) > 1, f"`finalized` never advanced: {samples}")
    for level, finalized in samples.items():
        index = world.node.number("/index", level - FINALITY_LEVELS)
        check(finalized <= index, f"at level {level}, `finalized` was {finalized}, and L1's final block has {index}")
    step(f"`finalized` was never ahead of the surviving chain, in {len(samples)} levels")


def l1_faults(world):
    """Under payments, L1 replaces its head and loses operations, and the L1 node and the rollup node are killed."""
    _, send = start(world, KERNEL, node_flags=ARCHIVE)
    rollup = dsn.Rollup(*world.sequencers, rollup_node_url=world.url, tezos_url=world.l1.url)
    check(rollup.deposit(PAYER.address, FUNDS, source=world.l1.user, send=send, wait=WAIT).ok, "the deposit failed")
    chain, traffic = Chain(world), Traffic(world, rollup)
    with traffic.running():
        replace_post(world, chain, traffic, is_lost=False)
        replace_post(world, chain, traffic, is_lost=True)
        chain.ban(replace_deposit(world, chain, rollup, LOST))
        traffic.settle(chain)
        returned = replace_deposit(world, chain, rollup, RETURNED)
        chain.bake_until(lambda: chain.inclusions(returned), "the deposit returns")
        step("two deposits were in replaced blocks: one was lost, and one returned")
        crash_l1(world, chain, traffic)
        crash_rollup_node(world, chain, traffic)
    traffic.settle(chain)

    for operation in chain.lost:
        check(not chain.inclusions(operation), f"{operation} was not lost")
    check_payments(world, rollup, traffic.payments)
    check_finalized(world, traffic.finalized)

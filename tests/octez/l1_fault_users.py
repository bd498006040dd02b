"""The rollups of l1_faults.py, what their users do, and what must be left of it.

`pay` returns the payment's pre-block, and `deposit` the output of octez-client, which does not wait for a block."""

import dataclasses

from guest import ARCHIVE, Guest
from guest_commands import REBOOT, command, send, write
from payments import WAIT, compare, dsn, sender, start
from tests.lib.harness import check, step
from tests.lib.payments_upgrade import KERNEL, TEZ
from tests.lib.wrapped import listed
from wrapped import submit

FUNDS, LOST, RETURNED = 100 * TEZ, 7 * TEZ, 3 * TEZ
PAYER, RECEIVER, DEPOSITOR = (dsn.TezosSigner(bytes([n] * 32)) for n in range(1, 4))
DROP_PERIOD = 3


class WalletUsers:
    """Of the payments example. Each payment has another amount."""

    index = "/index"

    def __init__(self, world, mode):
        _, send_operations = start(world, KERNEL, node_flags=ARCHIVE, mode=mode)
        self.world, self.payments = world, []  # (mutez, the outcome that acknowledged it)
        self.rollup = world.client()
        funded = self.rollup.deposit(PAYER.address, FUNDS, source=world.l1.user, send=send_operations, wait=WAIT)
        check(funded.ok, "the deposit failed")

    def pay(self, mutez):
        outcome = self.rollup.call(PAYER, f"pay {mutez / TEZ:.6f} tez to {RECEIVER.address}", max_fee=1000, wait=WAIT)
        check(outcome.status == "applied", f"a payment failed: {outcome}")
        self.payments.append((mutez, outcome))
        return outcome.preblock

    def deposit(self, is_lost):
        operation = self.rollup.deposit_operation(DEPOSITOR.address, LOST if is_lost else RETURNED)
        return sender(self.world, "--wait", "none")(operation)

    def check(self):
        world, rollup, payments = self.world, self.rollup, self.payments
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


class GuestUsers:
    """Of a wrapped guest. A payment is a write and an outbox message. Every third one then reboots and loops."""

    index = "/dsn/index"

    def __init__(self, world):
        world.prepare("inbox")
        self.world, self.guest = world, Guest(world, steps=10**7, node_flags=ARCHIVE)
        self.guest.originate_forwarder()
        self.since, self.receipts = world.l1.level(), {}

    def pay(self, number):
        ending = [*REBOOT, command("LOOP")] if number % DROP_PERIOD == 0 else []
        answer = submit(self.world, self.guest.url, listed(write(f"/paid/{number}"), send(number), *ending))
        self.receipts[number], self.guest.index = answer["receipt"], answer["preblock"]
        return answer["preblock"]

    def deposit(self, _):
        return self.guest.transfer("--wait", "none")

    def check(self):
        guest, paid = self.guest, [number for number in self.receipts if number % DROP_PERIOD]
        for number, receipt in self.receipts.items():
            guest.check_fate(receipt, has_read=number in paid, dropped=number not in paid)
        found = sorted(map(int, self.world.node.durable("subkeys", "/paid")))
        check(found == paid, f"Octez has the payments {found}; expected {paid}")
        check((sent := guest.outbox(self.since)) == paid, f"the outboxes have {sent}; expected {paid}")
        counts = guest.counts()
        wanted = {"transfers": 1, "dropped": len(self.receipts) - len(paid), "real_traps": 0, "fallbacks": 0}
        check(wanted.items() <= counts.items(), f"Octez has {counts}; expected {wanted}")
        guest.compare()
        step(f"{len(paid)} payments are in the storage and the outbox once, and {wanted['dropped']} left nothing")

"""What docs/rollup/calls.md and the payments example promise, for calls and deposits in a given order."""

import collections
from dataclasses import dataclass

from tests.clients import package  # noqa: F401
from tests.cluster.lib.harness import check

import dsn  # isort: skip

FEES = dsn.Fees(call=20, byte=1, million_steps=10)
STEP_LIMIT = 20_000_000  # as in meson.build
PAYMENT_STEPS_MAX = 2_000_000
CAUSES = {"trap": "trap", "divide": "trap", "recurse": "stack_limit"}


@dataclass
class Payment:
    number: int
    sender: str
    verb: str  # pay or withdraw
    mutez: int
    to: str
    fault: str  # "", or a word of application.c
    max_fee: int
    delivery: str  # a method of Traffic
    transaction: bytes = b""

    def action(self):
        words = self.number, self.fault, self.verb, f"{self.mutez // 10**6}.{self.mutez % 10**6:06}", "tez to", self.to
        return " ".join(str(word) for word in words if word != "")


class Model:
    def __init__(self):
        self.balances = collections.Counter()
        self.fees = self.deposited = 0
        self.withdrawals = []  # (receiver, mutez)
        self.results = {}  # the outcome of each spent call, by its number

    def deposit(self, outcome, refund_to):
        mutez, receiver = outcome.deposit.amount, outcome.deposit.receiver
        self.deposited += mutez
        if receiver.startswith("KT1"):
            self.expect(outcome, "failed", "application", 0, [], [self.withdraw(refund_to, mutez)])
        else:
            self.balances[receiver] += mutez
            self.expect(outcome, "applied", "none", 0, [dsn.Event("deposit", {"to": receiver, "amount": str(mutez)})])

    def call(self, outcome, payment):
        """Only the steps, and with them up to 20 mutez of a payment's fee, are taken from the outcome."""
        check((outcome.sender, outcome.action) == (payment.sender, payment.action()), f"{payment}: {outcome}")
        if first := self.results.get(payment.number):
            self.expect(outcome, "duplicate", first.cause, 0)
            return
        self.results[payment.number] = outcome
        balance = self.balances[payment.sender]
        if balance < payment.max_fee:
            self.expect(outcome, "failed", "fee", 0)
            return
        fee = FEES.price(len(payment.transaction), outcome.steps)
        cause = "application" if payment.mutez > balance else CAUSES.get(payment.fault, "none")
        if cause == "none" and payment.fault == "loop":
            fee = min(payment.max_fee, FEES.price(len(payment.transaction), STEP_LIMIT))
            cause = "fee" if fee == payment.max_fee else "step_limit"
        else:
            check(0 < outcome.steps < PAYMENT_STEPS_MAX, f"{payment}: {outcome}")
        if cause == "none" and balance - payment.mutez < fee:
            cause = "fee"
        self.balances[payment.sender] -= fee
        self.fees += fee
        if cause == "none":
            self.apply(outcome, payment, fee)
        else:
            self.expect(outcome, "failed", cause, fee)
            check(cause != "application" or outcome.reason == "the balance is too low", f"the reason of {outcome}")

    def apply(self, outcome, payment, fee):
        fields = {"from": payment.sender, "to": payment.to, "amount": str(payment.mutez)}
        self.balances[payment.sender] -= payment.mutez
        if payment.verb == "pay":
            self.balances[payment.to] += payment.mutez
            self.expect(outcome, "applied", "none", fee, [dsn.Event("payment", fields)])
        else:
            self.expect(outcome, "applied", "none", fee, [dsn.Event("withdrawal", fields)],
                        [self.withdraw(payment.to, payment.mutez)])

    def withdraw(self, receiver, mutez):
        self.withdrawals.append((receiver, mutez))
        return dsn.Withdrawal(f"withdrawal-{len(self.withdrawals)}", mutez, receiver)

    @staticmethod
    def expect(outcome, status, cause, fee, events=(), withdrawals=()):
        wanted = status, cause, fee, list(events), list(withdrawals)
        check((outcome.status, outcome.cause, outcome.fee, outcome.events, outcome.withdrawals) == wanted,
              f"the model has {wanted}, the sequencer {outcome}")

"""What docs/build/calls.md and the payments example promise, for calls and deposits in a given order."""

import collections
from dataclasses import dataclass

from tests.lib import package  # noqa: F401
from tests.lib.harness import check

import dsn  # isort: skip

FEES = dsn.Fees(call=20, byte=1, million_steps=10)
STEP_LIMIT = 20_000_000  # as in meson.build
PAYMENT_STEPS_MAX = 2_000_000
CAUSES = {"trap": "trap", "divide": "trap", "recurse": "stack_limit"}
TRAPPING_DEPOSIT = 13  # of a token, as in application.c
WITHDRAWAL_FEE = 100_000


@dataclass
class Payment:
    number: int
    sender: str
    verb: str  # pay or withdraw
    amount: int
    token: str | None  # None for tez
    to: str
    fault: str  # "", or a word of application.c
    max_fee: int
    delivery: str  # a method of Traffic
    transaction: bytes = b""
    altered: bytes = b""  # the same call with another valid signature
    attempt: int = 0  # how often the user has signed this payment before
    expires: int | None = None  # None if the test ends before

    @property
    def key(self):
        """Of the call."""
        return self.number, self.attempt

    def action(self):
        tez = f"{self.amount // 10**6}.{self.amount % 10**6:06} tez"
        funds = f"{self.amount} of {self.token}" if self.token else tez
        words = self.number, self.fault, self.verb, funds, "to", self.to
        return " ".join(str(word) for word in words if word != "")


def event(name, amount, token, **accounts):
    return dsn.Event(name, {**accounts, "amount": str(amount), **({"token": token} if token else {})})


class Model:
    """The token None is tez."""

    def __init__(self):
        self.balances = collections.Counter()  # by (account, token)
        self.deposited = collections.Counter()  # by token
        self.fees = self.withdrawal_fees = 0  # the rollup has no owner, so nobody gets the latter
        self.withdrawals = []
        self.results = {}  # the outcome of each spent call, by its key
        self.expired = set()  # keys of calls

    def deposit(self, outcome, refund_to):
        amount, token, receiver = outcome.deposit.amount, outcome.deposit.token, outcome.deposit.receiver
        self.deposited[token] += amount
        if receiver.startswith("KT1") or amount == TRAPPING_DEPOSIT:
            cause = "application" if receiver.startswith("KT1") else "trap"
            self.expect(outcome, "failed", cause, 0, [], [self.withdraw(refund_to, amount, token)])
        else:
            self.balances[receiver, token] += amount
            self.expect(outcome, "applied", "none", 0, [event("deposit", amount, token, to=receiver)])

    def call(self, outcome, payment):
        """Only the steps, and with them up to 20 mutez of a payment's fee, are taken from the outcome."""
        if payment.expires and outcome.status == "refused":
            self.expect(outcome, "refused", "expired", 0)
            self.expired.add(payment.key)
            return
        check(payment.key not in self.expired, f"{payment} had expired before {outcome}")
        check((outcome.sender, outcome.action) == (payment.sender, payment.action()), f"{payment}: {outcome}")
        if first := self.results.get(payment.key):
            self.expect(outcome, "duplicate", first.cause, 0)
            return
        self.results[payment.key] = outcome
        balance = self.balances[payment.sender, None]
        if balance < payment.max_fee:
            self.expect(outcome, "failed", "fee", 0)
            return
        fee = FEES.price(len(payment.transaction), outcome.steps)
        mutez = WITHDRAWAL_FEE * (payment.verb == "withdraw") + (0 if payment.token else payment.amount)
        is_overdraft = payment.amount > self.balances[payment.sender, payment.token]
        cause = "application" if is_overdraft or mutez > balance else CAUSES.get(payment.fault, "none")
        if cause == "none" and payment.fault == "loop":
            fee = min(payment.max_fee, FEES.price(len(payment.transaction), STEP_LIMIT))
            cause = "fee" if fee == payment.max_fee else "step_limit"
        else:
            check(0 < outcome.steps < PAYMENT_STEPS_MAX, f"{payment}: {outcome}")
        if cause == "none" and balance - mutez < fee:
            cause = "fee"
        self.balances[payment.sender, None] -= fee
        self.fees += fee
        if cause == "none":
            self.apply(outcome, payment, fee)
        else:
            self.expect(outcome, "failed", cause, fee)
            reason = "the balance is too low" if is_overdraft else "a withdrawal costs 0.1 tez"
            check(cause != "application" or outcome.reason == reason, f"the reason of {outcome}")

    def apply(self, outcome, payment, fee):
        amount, token, accounts = payment.amount, payment.token, {"from": payment.sender, "to": payment.to}
        self.balances[payment.sender, token] -= amount
        if payment.verb == "pay":
            self.balances[payment.to, token] += amount
            self.expect(outcome, "applied", "none", fee, [event("payment", amount, token, **accounts)])
            return
        self.balances[payment.sender, None] -= WITHDRAWAL_FEE
        self.withdrawal_fees += WITHDRAWAL_FEE
        withdrawal = event("withdrawal", amount, token, **accounts, fee=str(WITHDRAWAL_FEE))
        self.expect(outcome, "applied", "none", fee, [withdrawal], [self.withdraw(payment.to, amount, token)])

    def withdraw(self, receiver, amount, token):
        self.withdrawals.append(dsn.Withdrawal(f"withdrawal-{len(self.withdrawals) + 1}", amount, receiver, token))
        return self.withdrawals[-1]

    @staticmethod
    def expect(outcome, status, cause, fee, events=(), withdrawals=()):
        wanted = status, cause, fee, list(events), list(withdrawals)
        check((outcome.status, outcome.cause, outcome.fee, outcome.events, outcome.withdrawals) == wanted,
              f"the model has {wanted}, the sequencer {outcome}")

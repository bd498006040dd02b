"""Calls with an id that the application chooses: docs/build/clients.md#paying-once.

Invariant: of all calls that were ever sent for one id, at most one has been applied or can still be.
  - A call is sent only after it has been swapped into the id's record. The loser of a race discards its signature.
  - A record gets another call only after the rollup has said that its call failed finally, or can never run.
    That is an answer for the call's status, never the refusal of a copy alone. A damaged record gets no other call.
  - The client removes a record only when its result is older than the time that records are kept, and is final, or was
    `applied` and cannot be checked any more. The application can remove one that the rollup would not take now.
A stored result is given without asking only in the history that it came from, so a rewind or another chain cannot
inherit it."""

from __future__ import annotations

import math
import re
import threading
import time
import weakref
from collections.abc import Callable
from dataclasses import dataclass
from typing import Any

from dsn.call import LIFETIME_SECONDS_MAX, expiry_of, transaction_hash
from dsn.call_records import CallRecords, Entry, Settler, Unreadable, key_of
from dsn.call_status import FINAL_STATUSES, Answer, CallStatus, ask_call_status
from dsn.endpoints import Endpoints
from dsn.errors import Error, Refused, Unreachable, Unsure
from dsn.outcome import Outcome, read_info, read_outcome
from dsn.rollup_server import INFO_PATH
from dsn.server import Server
from dsn.stop import pause
from dsn.submission import Rejected

POLL_SECONDS = 0.5
CHECK_SECONDS = 1.0  # for a question that only tidies the store


class IdInUse(Error):
    """The store has this id for a call with another action or sender. Nothing was signed."""

    def __init__(self, record: dict[str, Any]) -> None:
        self.id, self.action, self.sender = str(record["id"]), str(record["action"]), str(record["sender"])
        super().__init__(f"the id {self.id!r} belongs to another call: {self.action[:200]!r} by {self.sender}")


@dataclass(frozen=True)
class PendingCall:
    id: str
    action: str
    sender: str
    transaction: bytes
    created: int  # when it was signed, in ms since 1970
    # What call() or resume_call() has last said, which was not final: applied, failed or rejected. A damaged record
    # is "unreadable", with an empty action, sender and transaction.
    last: str | None


@dataclass(frozen=True)
class Order:
    sender: str
    action: str
    sign: Callable[[float], bytes]  # gets the seconds that its requests may take


class Payments:
    """`address` and `send` also get their seconds."""

    def __init__(self, records: CallRecords, endpoints: Endpoints, address: Callable[[float], str],
                 send: Callable[[bytes, float], Outcome]) -> None:
        self.records, self._endpoints, self.address, self.send = records, endpoints, address, send
        self._lock = threading.Lock()
        self._signing: weakref.WeakValueDictionary[str, Any] = weakref.WeakValueDictionary()

    def call(self, name: str, order: Order, wait: float) -> Outcome:
        run = Run(self, name, order, False, wait)
        status = run.finish()
        if status and status.outcome:
            return status.outcome
        error = run.rejection or Error(f"the call {name!r} has expired without running; repeat it with the same id")
        error.transaction = run.entry.transaction if run.entry else None
        raise error

    def resume(self, name: str, final: bool, wait: float) -> CallStatus | None:
        return Run(self, name, None, final, wait).finish()

    def pending(self, wait: float) -> list[PendingCall]:
        settle, found = self.settler(wait), []
        for entry in self.records.in_doubt(self.address(wait)):
            if (record := entry.record)["last"] in (None, "unreadable") or not settle(entry, False):
                found.append(PendingCall(record["id"], record["action"], record["sender"], entry.transaction,
                                         record["created"], record["last"]))
        return sorted(found, key=lambda call: (call.last == "unreadable", call.created))

    def forget(self, name: str, wait: float) -> bool:
        check_id(name)
        key = key_of(self.address(wait), name)
        while True:
            try:
                entry = self.records.read(key)
            except Unreadable:
                if self.records.remove_unreadable(key):
                    return True
                continue
            if not entry:
                return False
            if not entry.settled and self._is_live(entry, wait):
                raise Error(f"the call {name!r} is pending, so it is not forgotten; resume it, or wait for its expiry")
            if self.records.remove(entry):
                return True

    def _is_live(self, entry: Entry, wait: float) -> bool:
        """The rollup would take it now, or its outcome can change."""
        left = expiry_of(entry.transaction) - self._clock(wait)
        try:
            return left <= LIFETIME_SECONDS_MAX and self.status(entry, wait).status.status == "pending"
        except Refused as refusal:
            if refusal.status not in (400, 403):
                raise
            return left > 0

    def signing_lock(self, key: str) -> Any:
        """So that concurrent calls ask the signer once."""
        with self._lock:
            return self._signing.setdefault(key, threading.RLock())

    def status(self, entry: Entry, wait: float) -> Answer:
        """It does not wait while the call is pending."""
        try:
            answer = ask_call_status(self._endpoints, entry.transaction, wait, (*FINAL_STATUSES, "pending"))
        except Refused as refusal:
            if (refusal.code, entry.record["signature"]) != ("bad_transaction", "refused"):
                raise
            return Answer(CallStatus("never", "its signature is invalid", None), None)
        if answer.status.status == "never" and self._clock(wait) < expiry_of(entry.transaction):
            return Answer(CallStatus("pending", "the call has not expired", None), answer.history)
        return answer

    def _clock(self, wait: float) -> float:
        """The rollup's, in seconds."""
        return self._endpoints.retry(lambda server, left: server.call(INFO_PATH, read_info, left), wait).time_ms / 1000

    def history(self, wait: float) -> str | None:
        """None where a final outcome can change, as on `dsn dev`."""

        def attempt(server: Server, seconds: float) -> str | None:
            info, history = server.call_in_history(INFO_PATH, read_info, seconds)
            return history if history and info.rewinds is None else None

        return self._endpoints.retry(attempt, wait)

    def settler(self, wait: float) -> Settler:
        """It settles a record whose final status the application was told, and removes an old applied one that no
        server will tell about. After a failure, or after `wait`, it asks no more."""
        end = time.monotonic() + (wait or math.inf)

        def settle(entry: Entry, takes_news: bool) -> bool:
            nonlocal end
            if time.monotonic() >= end:
                return False
            try:
                answer = self.status(entry, CHECK_SECONDS)
            except (Refused, Unreachable) as failure:
                if failure.status not in (400, 403):
                    end = 0
                    return False
                answer = Answer(CallStatus("unknown", str(failure), None), "")
            status, last = answer.status.status, entry.record["last"]
            if status == "unknown":
                return last == "applied" and self.records.is_old(entry) and self.records.remove(entry)
            is_news = status != ("never" if last == "rejected" else last)
            may_settle = status in FINAL_STATUSES and (not is_news or (takes_news and status != "applied"))
            return may_settle and self.records.settle(entry, answer, is_news)

        return settle


def check_id(name: str) -> None:
    # Half a surrogate pair has no UTF-8.
    if not isinstance(name, str) or not re.fullmatch("[^\ud800-\udfff]{1,256}", name):
        kind = ValueError if isinstance(name, str) else TypeError
        raise kind(f"id: expected a string of 1 to 256 characters, got {name!r:.70}")


class Run:
    """One call() or resume_call(). A step returns None if the record must be read again."""

    def __init__(self, payments: Payments, name: str, order: Order | None, final: bool, wait: float) -> None:
        check_id(name)
        self._payments, self._records = payments, payments.records
        self._name, self._order, self._final, self._wait = name, order, final, wait
        self._end = time.monotonic() + wait
        self._rollup = payments.address(wait)
        self._key = key_of(self._rollup, name)
        self._may_sign = order is not None
        self._has_seen_pending = False
        self.entry: Entry | None = None
        self.rejection: Rejected | None = None

    def finish(self) -> CallStatus | None:
        try:
            while True:
                entry, order = self._records.read(self._key), self._order
                if entry and order and (entry.record["action"], entry.record["sender"]) != (order.action, order.sender):
                    raise IdInUse(entry.record)
                if not entry and not self._may_sign:
                    return None
                self.entry = entry
                if status := self._continue(entry) if entry else self._begin():
                    return status
        except Error as error:
            if self.entry and not isinstance(error, IdInUse):
                error.transaction = self.entry.transaction
            raise

    def _left(self) -> float:
        """A wait of 0 means one attempt with its whole timeout, so only the caller can choose it."""
        return self._wait and max(0.001, self._end - time.monotonic())

    def _continue(self, entry: Entry) -> CallStatus | None:
        try:
            answer = self._status_of(entry)
            if (status := answer.status).status not in FINAL_STATUSES:
                return self._pursue(entry, status)
        except (Refused, Unreachable) as failure:
            if isinstance(failure, Refused) and failure.code == "wrong_rollup":
                raise
            raise Unsure(transaction_hash(entry.transaction), failure) from failure
        if not self._records.settle(entry, answer):
            return None
        # Whoever has seen a call pending has asked for that call's outcome, also if it is a failure.
        if not (self._may_sign and status.may_sign_again) or (status.status == "failed" and self._has_seen_pending):
            return status
        return self._begin()

    def _status_of(self, entry: Entry) -> Answer:
        settled = entry.settled
        if settled and (settled["history"] is None or settled["history"] == self._payments.history(self._left())):
            outcome = settled["outcome"] and read_outcome(settled["outcome"])
            return Answer(CallStatus(settled["status"], "as stored", outcome), settled["history"], settled["outcome"])
        try:
            return self._payments.status(entry, self._left())
        except Refused as refusal:
            if refusal.status not in (400, 403):
                raise
            return Answer(CallStatus("pending", str(refusal), None), "")  # a copy gets the reason, or the outcome

    def _pursue(self, entry: Entry, status: CallStatus) -> CallStatus | None:
        if status.status == "unknown":
            before = entry.settled["status"] if entry.settled else entry.record["last"]
            raise Unreachable(status.message + (f"; its last known result is {before!r}" if before else ""))
        opened = self._records.reopen(entry) if entry.settled else entry
        if not opened:
            return None
        self._has_seen_pending = True
        return self._report(opened, status.outcome) if status.outcome else self._send(opened)

    def _begin(self) -> CallStatus | None:
        began = time.monotonic()
        with self._payments.signing_lock(self._key):
            entry = self._sign()
        self._may_sign = False
        self._end += time.monotonic() - began  # the user's time at the wallet does not count
        if not entry:
            return None
        self.entry = entry
        return self._send(entry)

    def _sign(self) -> Entry | None:
        """None if another call has taken the record meanwhile."""
        order, spent = self._order, self.entry and self.entry.transaction
        assert order

        def is_free(entry: Entry | None) -> bool:
            return not entry or (entry.transaction == spent and
                                 (entry.settled or {}).get("status") in ("failed", "never"))

        if not is_free(self._records.read(self._key)):
            return None
        if not self.entry:
            self._records.make_room(self._rollup, self._payments.settler(self._left()))
        call = {"rollup": self._rollup, "id": self._name, "sender": order.sender, "action": order.action,
                "transaction": order.sign(self._left()).hex()}
        while is_free(current := self._records.read(self._key)):
            if entry := self._records.put(self._key, current, call):
                return entry
        return None

    def _send(self, entry: Entry) -> CallStatus | None:
        try:
            outcome = self._payments.send(entry.transaction, self._left())
        except Rejected as rejection:
            self.rejection, cause = rejection, rejection.outcome.cause
            if cause == "expired" and (self._may_sign or not self._order):
                return self._await(entry, "it is expiring")
            self._records.note(entry, "rejected", "refused" if cause == "signature" else None)
            if cause == "lifetime":
                rejection.args = (f"the stored call {self._name!r} expires over 24 hours after the rollup's clock, as "
                                  "after a rewind; forget_call frees the id",)
            raise
        if outcome.status == "refused":  # that is about one copy: another may have run before the expiry
            return self._await(entry, outcome.reason or outcome.cause)
        return self._report(entry, outcome)

    def _report(self, entry: Entry, outcome: Outcome) -> CallStatus | None:
        if self._final:
            return self._await(entry, "its outcome is not final")
        last = "applied" if outcome.ok else "failed"
        self._records.note(entry, last, "valid")
        return CallStatus(last if outcome.finality == "final" else "pending", "the call ran", outcome)

    def _await(self, entry: Entry, why: str) -> CallStatus | None:
        if time.monotonic() >= self._end:
            raise Unsure(transaction_hash(entry.transaction), Unreachable(f"the call is pending: {why}"))
        pause(min(POLL_SECONDS, self._left()))
        return None

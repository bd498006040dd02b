"""Asks what became of a signed call. Only this answer allows a new signature: docs/build/calls.md#signing-again."""

from __future__ import annotations

from dataclasses import dataclass
from typing import Any

from dsn.call import transaction_hash
from dsn.endpoints import Endpoints, is_permanent
from dsn.errors import Error, Refused, Unreachable
from dsn.outcome import Outcome, read_outcome
from dsn.server import Server

FINAL_STATUSES = ("applied", "failed", "never")


@dataclass(frozen=True)
class CallStatus:
    status: str  # applied, failed or never, which are final; pending or unknown
    message: str
    outcome: Outcome | None  # of the copy that ran; optimistic while the status is pending

    @property
    def may_sign_again(self) -> bool:
        """The call had no effect but a fee, and no copy of it can have one."""
        return self.status in ("failed", "never")


@dataclass(frozen=True)
class Answer:
    status: CallStatus
    history: str | None  # in which it holds; None: in every one
    outcome_json: Any = None


class Undecided(Unreachable):
    """Another endpoint, or a later request, may know more."""

    def __init__(self, answer: CallStatus) -> None:
        super().__init__(answer.message)
        self.answer = answer


def read_call_status(said: Any, name: str) -> CallStatus:
    if said["hash"] != name:
        raise ValueError("an answer for another transaction")
    outcome = None if said["outcome"] is None else read_outcome(said["outcome"])
    if outcome is None:
        possible = ["never", "pending", "unknown"]
    elif outcome.finality == "final" and outcome.status in ("applied", "failed", "duplicate"):
        possible = ["applied" if outcome.ok else "failed"]
    else:
        possible = ["pending"]
    if said["status"] not in possible:
        raise ValueError(f"the status {said['status']!r:.20} does not fit the outcome")
    return CallStatus(said["status"], str(said["message"]), outcome)


def ask_call_status(endpoints: Endpoints, transaction: bytes, wait: float,
                    enough: tuple[str, ...] = FINAL_STATUSES) -> Answer:
    """`enough` has the statuses that end the wait."""
    name = transaction_hash(transaction)
    undecided: dict[Server, Answer] = {}  # each server's last answer

    def attempt(server: Server, seconds: float) -> Answer:
        (status, outcome), history = server.call_in_history(
            "/v1/call-status", lambda said: (read_call_status(said, name), said["outcome"]), seconds, transaction)
        answer = Answer(status, history, outcome)
        if status.status in enough:
            return answer
        undecided[server] = answer
        raise Undecided(status)

    def gives_up(failure: Error) -> bool:
        if isinstance(failure, Undecided):
            return failure.answer.status == "unknown"
        return is_permanent(failure) or (isinstance(failure, Refused) and failure.status == 404)

    try:
        return endpoints.retry(attempt, wait, gives_up)
    except (Refused, Unreachable) as failure:
        if undecided:
            return max(undecided.values(), key=lambda answer: answer.status.status == "pending")
        failure.transaction = transaction
        raise

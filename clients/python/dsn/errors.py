"""What can go wrong with a call. What is wrong with a proof is a ProofError."""

from typing import Any, Optional, Sequence, Tuple


class Error(Exception):
    """Any of these."""

    transaction: Optional[bytes] = None  # the signed call that a Rollup was sending: it is safe to send these bytes again

    def __reduce__(self) -> Tuple[Any, ...]:
        """For pickle, which would call __init__ with the message alone. An error can then leave a worker process."""
        return type(self).__new__, (type(self), *self.args), self.__dict__


class Unreachable(Error):
    """No answer, or none that makes sense: says from where, and why."""

    status = 0  # of an error page that is not an observer's
    retry_after: Optional[float] = None  # the seconds that such a page asked to wait


class Refused(Error):
    """An observer answered, and said no. `retry_after` is the seconds to wait before trying again, if it named a time."""

    answer: Any = None  # its whole JSON

    def __init__(self, where: str, status: int, code: str, message: str, retry_after: Optional[float] = None):
        super().__init__(f"{where}: {message} ({status} {code})")
        self.status, self.code, self.retry_after = status, code, retry_after

    @property
    def is_final(self) -> bool:
        """Asking again changes nothing. Of what is not there, or of who is busy, it may."""
        return 400 <= self.status < 500 and self.status not in (404, 429)


class Unsure(Error):
    """A transaction was sent, and nobody said what became of it: it may have been ordered, now or in a while. Look for
    `hash`, or give the same bytes to the same client again, which continues this submission."""

    def __init__(self, name: str, reason: Error):
        super().__init__(f"transaction {name} was sent, and no answer came: {reason}")
        self.hash = name


def sum_up(failures: Sequence[Error]) -> Error:
    """Of several observers: a refusal says more than silence."""
    refused = [failure for failure in failures if isinstance(failure, Refused)]
    return refused[0] if refused else Unreachable("; ".join(map(str, failures)))

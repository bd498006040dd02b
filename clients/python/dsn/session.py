"""Read-your-writes and monotonic reads at one URL with several replicas behind it: docs/operate/observer.md#replicas.

Each URL has its own session, so that a false token from one server cannot block the others."""

from __future__ import annotations

import re
import threading
import time
from collections.abc import Callable
from typing import TypeVar

from dsn.errors import Refused, Unreachable
from dsn.stop import pause

T = TypeVar("T")

PAUSE_SECONDS = 0.05
BROKEN_READS_MAX = 3
LOCK = threading.Lock()  # not in the session, which would keep clients from being copied or pickled


class Session:
    def __init__(self) -> None:
        self.chain = ""  # empty until a replica has answered
        self.index = 0

    def note(self, token: str) -> None:
        """Takes the header DSN-Seen of an answer."""
        if found := re.fullmatch(r"([0-9a-f]{8})\.([0-9]{1,15})", token):
            with LOCK:
                self.index = max(int(found[2]), self.index if found[1] == self.chain else 0)
                self.chain = found[1]

    def advance(self, index: int) -> None:
        """A stream has delivered this pre-block."""
        self.note(f"{self.chain}.{index}")

    def add_to(self, path: str) -> str:
        with LOCK:
            return f"{path}{'&' if '?' in path else '?'}seen={self.chain}.{self.index}" if self.chain else path

    def read(self, attempt: Callable[[float], T], seconds: float) -> T:
        """Repeats a request without side effects if its replica is behind or gone. `attempt` gets the seconds left."""
        end, broken = time.monotonic() + seconds, 0
        while True:
            try:
                return attempt(seconds)
            except (Refused, Unreachable) as failure:
                broken += isinstance(failure, Unreachable)
                again = failure.code == "replica_behind" if isinstance(failure, Refused) else broken < BROKEN_READS_MAX
                is_asked_to_wait = isinstance(failure, Unreachable) and failure.retry_after
                seconds = end - time.monotonic() - PAUSE_SECONDS
                if not (self.chain and again and seconds > 0) or is_asked_to_wait:
                    raise
            pause(PAUSE_SECONDS)

"""The URLs of one network or rollup. A request goes to one after the other, until one answers or its time is over."""

from __future__ import annotations

import contextlib
import time
from collections.abc import Callable, Sequence
from functools import partial
from typing import TypeVar

from dsn.errors import Error, Refused, Unreachable, sum_up
from dsn.positions import Positions
from dsn.rollup_server import INFO_PATH, RollupServer
from dsn.server import Origin, Server
from dsn.stop import pause

T = TypeVar("T")

PAUSE_SECONDS = 0.05  # doubles after each round of failures
PAUSE_SECONDS_MAX = 1.0
ATTEMPT_SECONDS_MIN = 1.0
SERVER_WAIT_MS_MAX = 20_000
READY_SECONDS = 4.0  # between questions for readiness; less than between a stream's heartbeats


def is_permanent(failure: Error) -> bool:
    """Asking this server again changes nothing."""
    return isinstance(failure, Refused) and (failure.is_final or failure.status == 501) and failure.status != 408


def server_wait_ms(seconds: float) -> int:
    """The server ends its wait before an exchange of `seconds` times out."""
    return max(1, int(min(seconds * 700, SERVER_WAIT_MS_MAX)))


class Endpoints:
    """A request begins at the server that answered last. With `keeps_order`, it always begins at the first."""

    def __init__(self, urls: Sequence[str], token: str | None, timeout: float,
                 make_server: Callable[[str, str | None], Server] = Server, keeps_order: bool = False) -> None:
        self.servers = [make_server(url, token) for url in urls]
        self.timeout = timeout
        self.preferred = 0
        self._keeps_order = keeps_order

    def choose(self) -> Server:
        """The server to ask first."""
        return self.servers[self.preferred]

    def retry(self, attempt: Callable[[Server, float], T], wait: float,
              gives_up: Callable[[Error], bool] = is_permanent, on_retry: Callable[[Error], object] | None = None) -> T:
        """`attempt` gets a server and its seconds. Each server is tried at least once, and not again before its
        Retry-After. A round of failures ends the retries before `wait` if `gives_up` holds for all of them, or if all
        ask for a longer pause than is left."""
        end, backoff = time.monotonic() + wait, PAUSE_SECONDS
        failures: dict[int, Error] = {}
        due: dict[int, float] = {}
        self.choose()
        while True:
            for index in self._in_order():
                if due.get(index, 0.0) > time.monotonic():
                    continue
                seconds = min(self.timeout, max(end - time.monotonic(), ATTEMPT_SECONDS_MIN) if wait else self.timeout)
                try:
                    result = attempt(self.servers[index], seconds)
                except (Refused, Unreachable) as failure:
                    failures[index], due[index] = failure, time.monotonic() + (failure.retry_after or 0)
                else:
                    self.preferred = 0 if self._keeps_order else index
                    return result
            summary, now, earliest = sum_up(list(failures.values())), time.monotonic(), min(due.values())
            if all(map(gives_up, failures.values())) or max(earliest, now) >= end:
                raise summary
            if on_retry:
                on_retry(summary)
            pause(min(max(backoff, earliest - now), end - now))
            backoff = min(2 * backoff, PAUSE_SECONDS_MAX)

    def _in_order(self) -> list[int]:
        first = self.preferred
        return [*range(first, len(self.servers)), *range(first)]


class RollupEndpoints(Endpoints):
    def __init__(self, urls: Sequence[str], token: str | None, timeout: float, address: str | None) -> None:
        self.rollup = Origin("rollup", address)
        self.positions = Positions()
        super().__init__(urls, token, timeout, partial(RollupServer, rollup=self.rollup, positions=self.positions))
        self._ready_due = 0.0

    def choose(self) -> Server:
        """Prefers a server that is ready. One that has lost its members or its rollup node may still answer, and
        cannot know what it misses."""
        if len(self.servers) > 1 and time.monotonic() >= self._ready_due:
            seconds = min(self.timeout, ATTEMPT_SECONDS_MIN)
            for index in self._in_order():
                with contextlib.suppress(Refused, Unreachable):
                    if not self.rollup.known:  # the earlier URL decides, even if it is not ready
                        self.servers[index].call(INFO_PATH, dict, seconds)
                    self.servers[index].ready(seconds)
                    self.preferred = index
                    break
            self._ready_due = time.monotonic() + READY_SECONDS
        return super().choose()

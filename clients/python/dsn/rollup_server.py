"""One URL of a rollup. Each of its answers counts only if it is known to come from that rollup."""

from __future__ import annotations

import http.client
import re
from collections.abc import Callable
from typing import Any, TypeVar

from dsn.errors import Refused, Unreachable
from dsn.positions import Position, Positions
from dsn.server import Origin, Server, history_of

T = TypeVar("T")

INFO_PATH = "/v1/rollup"
ROLLUP_STATUSES = (200, 404, 409, 410, 422)  # the others say nothing about a rollup's state


def read_address(said: Any) -> str:
    if not re.fullmatch("sr1[0-9A-Za-z]{33}", said):
        raise ValueError("expected an sr1 address")
    return str(said)


class RollupServer(Server):
    def __init__(self, url: str, token: str | None, rollup: Origin, positions: Positions) -> None:
        super().__init__(url, token)
        self.rollup = rollup
        self.positions = positions
        self.history = ""  # that it has named last

    def call_in_history(self, path: str, read: Callable[[Any], T], seconds: float,
                        body: bytes | None = None) -> tuple[T, str]:
        def read_info(said: Any) -> T:
            self.rollup.check(self.url + path, read_address(said["address"]))
            return read(said)

        return super().call_in_history(path, read_info if path == INFO_PATH else read, seconds, body)

    def check_origin(self, response: http.client.HTTPResponse, path: str) -> None:
        if path == "/readyz" and response.getheader("DSN-Sequencer") == "unready":
            raise Refused(self.url + path, 503, "not_ready", "the observer's sequencer is not ready")
        if (named := response.getheader("DSN-Rollup")) is not None:
            self.rollup.check(self.url + path, read_address(named))
        elif path not in (INFO_PATH, "/readyz") and response.status in ROLLUP_STATUSES:
            # A status below 500 would mean that a submission had no effect.
            raise Refused(self.url + path, 501 if response.status == 200 else 409, "no_rollup",
                          f"the answer with status {response.status} lacks the header DSN-Rollup")
        self.history = history_of(response) or self.history

    def note_answer(self, response: http.client.HTTPResponse, path: str, said: Any) -> None:
        """Only of the routes whose outcome a Rollup returns."""
        if path.startswith("/v1/outcomes/") and response.status == 200:
            outcome = said
        elif path in ("/v1/transactions", "/v1/call-status") and response.status in (200, 422):
            outcome = said.get("outcome")
        else:
            return
        if isinstance(outcome, dict) and isinstance(outcome.get("preblock"), int):
            self.positions.note(history_of(response), outcome["preblock"], outcome.get("item"))


def read_at(server: Server, attempt: Callable[[Position], T]) -> T:
    """`attempt` gets the position in the server's history. It is repeated if its failure shows another history."""
    assert isinstance(server, RollupServer)
    history = server.history
    try:
        return attempt(server.positions.of(history))
    except (Refused, Unreachable):
        if server.history == history:
            raise
    return attempt(server.positions.of(server.history))


def last_history(server: Server) -> str:
    return server.history if isinstance(server, RollupServer) else ""

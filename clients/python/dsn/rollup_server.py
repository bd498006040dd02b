"""One URL of a rollup. Each of its answers counts only if it is known to come from that rollup."""

from __future__ import annotations

import http.client
import re
from collections.abc import Callable
from typing import Any, TypeVar

from dsn.errors import Refused
from dsn.server import Origin, Server

T = TypeVar("T")

INFO_PATH = "/v1/rollup"
ROLLUP_STATUSES = (200, 404, 409, 410, 422)  # the others say nothing about a rollup's state


def read_address(said: Any) -> str:
    if not re.fullmatch("sr1[0-9A-Za-z]{33}", said):
        raise ValueError("expected an sr1 address")
    return str(said)


class RollupServer(Server):
    def __init__(self, url: str, token: str | None, rollup: Origin) -> None:
        super().__init__(url, token)
        self.rollup = rollup
        self.is_dev = False  # an answer has come from `dsn dev`

    def call(self, path: str, read: Callable[[Any], T], seconds: float, body: bytes | None = None) -> T:
        def read_info(said: Any) -> T:
            self.rollup.check(self.url + path, read_address(said["address"]))
            return read(said)

        return super().call(path, read_info if path == INFO_PATH else read, seconds, body)

    def check_origin(self, response: http.client.HTTPResponse, path: str) -> None:
        if path == "/readyz" and response.getheader("DSN-Sequencer") == "unready":
            raise Refused(self.url + path, 503, "not_ready", "the observer's sequencer is not ready")
        self.is_dev |= response.getheader("DSN-Dev") is not None
        if (named := response.getheader("DSN-Rollup")) is not None:
            self.rollup.check(self.url + path, read_address(named))
        elif path not in (INFO_PATH, "/readyz") and response.status in ROLLUP_STATUSES:
            # A status below 500 would mean that a submission had no effect.
            raise Refused(self.url + path, 501 if response.status == 200 else 409, "no_rollup",
                          f"the answer with status {response.status} lacks the header DSN-Rollup")

"""Asks a process or a server for its state, and waits for a condition."""

from __future__ import annotations

import pathlib
import time
import urllib.parse
from collections.abc import Callable
from typing import TYPE_CHECKING, TypeVar

if TYPE_CHECKING:
    import ssl

T = TypeVar("T")


def poll(condition: Callable[[], T], seconds: float) -> T:
    """The first true value of `condition()`, or its last one. Pauses grow, to leave the CPU to the programs."""
    begun = time.monotonic()
    while not (value := condition()) and (waited := time.monotonic() - begun) < seconds:
        time.sleep(min(0.002 + waited / 4, 0.02 + waited / 20, 0.1))
    return value


def http_get(url: str, seconds: float, token: str | None = None, tls: ssl.SSLContext | None = None) -> tuple[int, str]:
    """The status code and the body, or (0, "") without a complete answer."""
    import http.client  # slow to load, and most commands make no request

    host = urllib.parse.urlsplit(url).netloc
    connection = http.client.HTTPSConnection(host, context=tls) if tls else http.client.HTTPConnection(host)
    connection.timeout = seconds
    headers = {"Connection": "close"} | ({"Authorization": f"Bearer {token}"} if token else {})
    try:
        connection.request("GET", url.partition(host)[2], headers=headers)
        with connection.getresponse() as reply:
            return reply.status, reply.read().decode(errors="replace")
    except (OSError, http.client.HTTPException):
        return 0, ""
    finally:
        connection.close()


def is_over(pid: int) -> bool:
    """Whether the last thread has exited. Only then are the ports and locks of the process free."""
    process = pathlib.Path(f"/proc/{pid}")
    try:
        state = (process / "stat").read_text().rpartition(")")[2].split()[0]
        return state in "ZX" and len(list((process / "task").iterdir())) <= 1
    except (FileNotFoundError, ProcessLookupError):
        return True

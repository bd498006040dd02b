"""The connections of all clients in this process. One whose answer was read to its end serves the next request."""

from __future__ import annotations

import atexit
import contextlib
import functools
import io
import os
import socket
import ssl
import threading
import time
from collections.abc import Iterator
from typing import Any, NamedTuple

from dsn.stop import WAIT_SECONDS_MAX, interruptible

IDLE_SECONDS = 20.0  # DSN's servers close a connection after 30 s of silence
IDLE_MAX = 64


class Peer(NamedTuple):
    host: str
    port: int
    tls: ssl.SSLContext | None


@functools.lru_cache(maxsize=4)
def context_for(_file: str | None, _folder: str | None) -> ssl.SSLContext:
    """Reading the trust store takes as long as a hundred requests."""
    context = ssl.create_default_context()
    context.set_alpn_protocols(["http/1.1"])
    return context


def peer_of(scheme: str, host: str, port: int | None) -> Peer:
    if scheme == "http":
        return Peer(host, port or 80, None)
    return Peer(host, port or 443, context_for(os.environ.get("SSL_CERT_FILE"), os.environ.get("SSL_CERT_DIR")))


class Line(io.RawIOBase):
    """A socket as http.client uses it, with one deadline for all that is done on it. With a timeout for each read, as
    in urllib3 and httpx, a server could hold us for as long as it sends a byte now and then."""

    sock: socket.socket

    def __init__(self, seconds: float) -> None:
        self.extend(seconds)
        self.is_reused = self.has_answer = self.is_reusable = False

    def extend(self, seconds: float) -> None:
        self.deadline = time.monotonic() + seconds

    def in_time(self) -> socket.socket:
        left = self.deadline - time.monotonic()
        if left <= 0:
            raise TimeoutError("no whole answer in time")
        self.sock.settimeout(min(left, WAIT_SECONDS_MAX))
        return self.sock

    def connect(self, peer: Peer) -> None:
        addresses = socket.getaddrinfo(peer.host, peer.port, type=socket.SOCK_STREAM)
        for tried, (family, kind, protocol, _, address) in enumerate(addresses):
            left = len(addresses) - tried
            try:
                self.sock = socket.socket(family, kind, protocol)
                with closed_on_error(self), interruptible(self.sock):
                    self.sock.settimeout((self.in_time().gettimeout() or 0) / left)  # each address gets its turn
                    self.sock.connect(address)
                break
            except OSError:
                if left == 1:
                    raise
        with closed_on_error(self):
            self.sock.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
            if peer.tls:
                self.sock = secure = peer.tls.wrap_socket(self.in_time(), server_hostname=peer.host,
                                                          do_handshake_on_connect=False)
                with interruptible(secure):
                    secure.do_handshake()

    def sendall(self, data: bytes) -> None:
        self.in_time().sendall(data)

    def makefile(self, _mode: str) -> io.BufferedReader:
        return io.BufferedReader(self)

    def readable(self) -> bool:
        return True

    def readinto(self, buffer: Any) -> int:
        count = self.in_time().recv_into(buffer)
        self.has_answer |= count > 0
        return count

    def close(self) -> None:
        """Not yet: http.client closes when the answer is still to be read."""


@contextlib.contextmanager
def closed_on_error(line: Line) -> Iterator[None]:
    try:
        yield
    except BaseException:
        line.sock.close()
        raise


def is_quiet(sock: socket.socket) -> bool:
    """The server has neither closed it nor sent anything."""
    sock.setblocking(False)
    try:
        sock.recv(1)
    except (BlockingIOError, ssl.SSLWantReadError):
        return True
    except OSError:
        pass
    return False


class Pool:
    def __init__(self) -> None:
        self._lock = threading.Lock()
        self._idle: list[tuple[Peer, socket.socket, float]] = []  # the oldest first, each with its monotonic time

    def take(self, peer: Peer) -> socket.socket | None:
        while True:
            with self._lock:
                while self._idle and time.monotonic() - self._idle[0][2] > IDLE_SECONDS:
                    self._idle.pop(0)[1].close()
                at = next((at for at in reversed(range(len(self._idle))) if self._idle[at][0] == peer), None)
                if at is None:
                    return None
                sock = self._idle.pop(at)[1]
            if is_quiet(sock):
                return sock
            sock.close()

    def keep(self, peer: Peer, sock: socket.socket) -> None:
        with self._lock:
            self._idle.append((peer, sock, time.monotonic()))
            if len(self._idle) > IDLE_MAX:
                self._idle.pop(0)[1].close()

    def reset(self) -> None:
        """A forked child would read its parent's answers."""
        idle, self._idle, self._lock = self._idle, [], threading.Lock()
        for _, sock, _ in idle:
            sock.close()


POOL = Pool()
atexit.register(POOL.reset)
if hasattr(os, "register_at_fork"):  # Windows does not fork
    os.register_at_fork(after_in_child=POOL.reset)


@contextlib.contextmanager
def connected(line: Line, peer: Peer, may_reuse: bool) -> Iterator[None]:
    """The connection is kept if the block sets `line.is_reusable`."""
    if may_reuse and (sock := POOL.take(peer)):
        line.sock, line.is_reused = sock, True
    else:
        line.connect(peer)
    try:
        with interruptible(line.sock):
            yield
    finally:
        if line.is_reusable:
            POOL.keep(peer, line.sock)
        else:
            line.sock.close()

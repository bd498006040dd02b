"""Endless iterators that another thread, or a signal handler, can end while they wait."""

from __future__ import annotations

import contextlib
import contextvars
import socket
import threading
import time
from collections.abc import Generator, Iterator
from typing import Any, Generic, TypeVar

from dsn.errors import Error

T = TypeVar("T")
Self = TypeVar("Self")

WAIT_SECONDS_MAX = 2_000_000.0  # for one system call, which counts milliseconds in 31 bits


class Stopped(Exception):
    """Unwinds the reader of a closed iterator. It is no Error, so nothing retries after it."""


class Stop:
    def __init__(self) -> None:
        self.is_set = False
        # An Event would deadlock a signal handler that interrupts its wait.
        self._gate = threading.Lock()
        self._gate.acquire()
        self._lock = threading.RLock()  # keeps a socket from being closed, and its number reused, during set()
        self._sockets: set[socket.socket] = set()

    def set(self) -> None:
        with self._lock:
            if not self.is_set:
                self.is_set = True
                self._gate.release()
            for sock in list(self._sockets):
                with contextlib.suppress(OSError):
                    socket.socket.shutdown(sock, socket.SHUT_RDWR)  # below TLS, whose state is the reader's

    def wait(self, seconds: float) -> None:
        if self.is_set or self._gate.acquire(timeout=seconds):
            raise Stopped

    @contextlib.contextmanager
    def watching(self, sock: socket.socket) -> Iterator[None]:
        try:
            with self._lock:
                self._sockets.add(sock)
                if self.is_set:
                    raise Stopped
            yield
        finally:
            with self._lock:
                self._sockets.discard(sock)


# Of the iterator that this thread is reading.
STOP: contextvars.ContextVar[Stop | None] = contextvars.ContextVar("stop", default=None)


def pause(seconds: float) -> None:
    stop = STOP.get()
    (stop.wait if stop else time.sleep)(min(max(seconds, 0.0), WAIT_SECONDS_MAX))


def interruptible(sock: socket.socket) -> contextlib.AbstractContextManager[None]:
    stop = STOP.get()
    return stop.watching(sock) if stop else contextlib.nullcontext()


class Endless(Generic[T]):
    """An iterator that ends only with an Error, or when it is closed."""

    def __init__(self, items: Generator[T, None, None]) -> None:
        self._items = items
        self._stop = Stop()
        self._reading = threading.Lock()

    def close(self) -> None:
        """Any thread can call it. A loop that waits for the next item ends at once."""
        self._stop.set()
        self._release()

    def _release(self) -> None:
        if self._stop.is_set and self._reading.acquire(blocking=False):
            try:
                self._items.close()
            finally:
                self._reading.release()

    def __next__(self) -> T:
        """Any exception closes it."""
        outer = STOP.set(self._stop)
        try:
            with self._reading:
                if not self._stop.is_set:
                    return next(self._items)
        except BaseException as error:
            if not (self._stop.is_set and isinstance(error, (Error, Stopped))):
                self._stop.set()
                raise
        finally:
            STOP.reset(outer)
            self._release()
        raise StopIteration

    def __iter__(self: Self) -> Self:
        return self

    def __enter__(self: Self) -> Self:
        return self

    def __exit__(self, *_: Any) -> None:
        self.close()

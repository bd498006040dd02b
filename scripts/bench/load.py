"""Posts transactions at a fixed rate to /v1/transactions, and times their outcomes.

A transaction that the sequencer refuses for now is counted and not sent again, so the offered rate stays the given one.

The load shares the machine with the programs, so it uses epoll directly, and reads an answer without a JSON parser."""

import collections
import heapq
import re
import select
import socket
import time
from dataclasses import dataclass, field

from scripts.localnet.layout import LaunchError

PATIENCE_SECONDS = 300
RETRY_SECONDS = 0.1
# New connections between two polls. More would overflow the server's listen queue, which costs a second.
OPENED_AT_ONCE = 64
# A server closes a connection after 30 s of silence.
IDLE_SECONDS = 20
ASK_OUTCOME = b"GET /v1/outcomes/%s?wait=optimistic HTTP/1.1\r\nHost: 127.0.0.1\r\n\r\n"
LENGTH = re.compile(rb"Content-Length: (\d+)")
HASH = re.compile(rb'"hash":"(\w+)"')
PREBLOCK = re.compile(rb'"preblock":(\d+)')
STATUS = re.compile(rb'"status":"(\w+)"')


@dataclass
class Answers:
    begun: float  # wall time
    sent_by_preblock: dict[int, list[float]] = field(default_factory=lambda: collections.defaultdict(list))
    seconds: dict[int, float] = field(default_factory=dict)  # to the outcome, by the transaction's number
    late: dict[int, float] = field(default_factory=dict)  # the part of that before it was first sent
    statuses: collections.Counter[str] = field(default_factory=collections.Counter)
    refused: int = 0
    retries: int = 0
    connections: int = 0  # the most that were open at once


@dataclass
class Connection:
    sock: socket.socket
    number: int = -1  # of the transaction that it waits for; -1: none
    received: bytes = b""
    idle_since: float = 0.0


class Load:
    """A transaction that is due takes the connection that was used last, or a new one, or waits for one."""

    def __init__(self, transactions: list[bytes], port: int, rate: int, connections_max: int) -> None:
        head = b"POST /v1/transactions HTTP/1.1\r\nHost: 127.0.0.1\r\nContent-Length: %d\r\n\r\n"
        self.requests = [head % len(transaction) + transaction for transaction in transactions]
        self.port, self.rate, self.connections_max = port, rate, connections_max
        self.poller = select.epoll()
        self.connections: dict[int, Connection] = {}
        self.idle: list[Connection] = []
        self.retries: list[tuple[float, int]] = []  # a heap of (time, number)
        self.may_run: set[int] = set()  # the numbers of those that were sent without a clear answer
        self.next = 0
        self.answers = Answers(time.time())

    def close(self, connection: Connection) -> None:
        del self.connections[connection.sock.fileno()]
        connection.sock.close()

    def take_connection(self, now: float) -> Connection | None:
        while self.idle:
            connection = self.idle.pop()
            if now - connection.idle_since < IDLE_SECONDS:
                return connection
            self.close(connection)
        if len(self.connections) == self.connections_max:
            return None
        connection = Connection(socket.create_connection(("127.0.0.1", self.port)))
        self.connections[connection.sock.fileno()] = connection
        self.poller.register(connection.sock, select.EPOLLIN)
        self.answers.connections = max(self.answers.connections, len(self.connections))
        return connection

    def retry(self, number: int) -> None:
        """Safe for wallet calls, which run at most once."""
        self.answers.retries += 1
        self.may_run.add(number)
        heapq.heappush(self.retries, (time.time() + RETRY_SECONDS, number))

    def send_due(self, now: float) -> float:
        """Returns the seconds until it has more to send."""
        opened_max = len(self.connections) + OPENED_AT_ONCE
        while len(self.connections) < opened_max:
            new = self.answers.begun + self.next / self.rate if self.next < len(self.requests) else now + 1
            is_retry = bool(self.retries) and self.retries[0][0] <= max(now, new)
            due = self.retries[0][0] if is_retry else new
            if due > now:
                return due - now
            if (connection := self.take_connection(now)) is None:
                return 1
            connection.number = heapq.heappop(self.retries)[1] if is_retry else self.next
            self.next += not is_retry
            self.answers.late.setdefault(connection.number, time.time() - due)
            try:
                connection.sock.sendall(self.requests[connection.number])
            except OSError:
                self.retry(connection.number)
                self.close(connection)
        return 0

    def note(self, number: int, code: int, answer: bytes) -> None:
        if code in (429, 503) and number not in self.may_run:
            self.answers.refused += 1
        elif code in (429, 503, 504):
            self.retry(number)
        elif code != 200:
            self.answers.statuses[f"http {code}"] += 1
        elif b'"outcome":null' in answer and (found := HASH.search(answer)):
            self.requests[number] = ASK_OUTCOME % found[1]
            self.retry(number)
        else:
            start = max(0, answer.find(b'"outcome":'))
            status, preblock = STATUS.search(answer, start), PREBLOCK.search(answer, start)
            if not status or not preblock:
                raise LaunchError(f"expected an outcome, got {answer[-300:]!r}")
            due = self.answers.begun + number / self.rate
            self.answers.statuses[status[1].decode()] += 1
            self.answers.seconds[number] = time.time() - due
            self.answers.sent_by_preblock[int(preblock[1])].append(due)

    def receive(self, connection: Connection) -> None:
        try:
            data = connection.sock.recv(65536)
        except OSError:
            data = b""
        if not data:
            if connection.number < 0:
                self.idle.remove(connection)
            else:
                self.retry(connection.number)
            self.close(connection)
            return
        answer = connection.received = connection.received + data
        end, length = answer.find(b"\r\n\r\n"), LENGTH.search(answer)
        if end < 0 or not length or len(answer) < end + 4 + int(length[1]):
            return
        self.note(connection.number, int(answer[9:12]), answer)
        connection.number, connection.received, connection.idle_since = -1, b"", time.time()
        self.idle.append(connection)

    def run(self, duration: int) -> Answers:
        """Transactions that have found no connection after the duration are not sent.

        Times count from when a transaction is due, so they include its wait for a connection."""
        end = self.answers.begun + duration
        while self.next < len(self.requests) or self.retries or len(self.idle) < len(self.connections):
            now = time.time()
            wait = self.send_due(now)
            if now > end:
                del self.requests[self.next:]
            if now > end + PATIENCE_SECONDS:
                raise LaunchError(f"transactions are without an outcome {PATIENCE_SECONDS} s after the load")
            for descriptor, _ in self.poller.poll(wait):
                self.receive(self.connections[descriptor])
        for connection in self.idle:
            self.close(connection)
        self.poller.close()
        return self.answers

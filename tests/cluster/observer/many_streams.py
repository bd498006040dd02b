#!/usr/bin/env python3
"""1,000 users have a stream each, at an observer and then at a sequencer. An outcome wakes only its own, a stream takes
one descriptor and at most 64 KiB, and all can resume at once.

With --measure N the observer has 10,000 streams, and it prints the CPU time of N payments with and without them."""

import argparse
import concurrent.futures
import itertools
import os
import pathlib
import re
import resource
import select
import socket
import struct
import sys
import time
from collections.abc import Callable

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[3]))
from tests.lib.harness import Cluster, check, main, step, until
from tests.lib.observer import Observer
from tests.lib.stream_world import StreamWorld
from tests.lib.wallet_user import User, signer

RICH, SHOP = signer(1), signer(2)
PAYMENTS = 10


class Crowd:
    """A stream for each account."""

    def __init__(self, port: int, accounts: list[str], cursors: list[bytes] | None = None) -> None:
        self.poller = select.epoll()
        self.links: list[socket.socket] = []
        self.numbers: dict[int, int] = {}
        self.texts = [b""] * len(accounts)
        for number, account in enumerate(accounts):
            link = socket.create_connection(("127.0.0.1", port))
            link.setsockopt(socket.SOL_SOCKET, socket.SO_LINGER, struct.pack("ii", 1, 0))  # frees its port at once
            link.sendall(b"GET /v1/outcomes?account=%s HTTP/1.1\r\nHost: localhost\r\nAccept: text/event-stream\r\n"
                         b"Last-Event-ID: %s\r\n\r\n" % (account.encode(), cursors[number] if cursors else b""))
            self.links.append(link)
            self.numbers[link.fileno()] = number
            self.poller.register(link, select.EPOLLIN)
        self.wait(b"event: head", [1] * len(accounts))

    def take(self) -> None:
        for descriptor, _ in self.poller.poll(0, len(self.links)):
            number = self.numbers[descriptor]
            data = self.links[number].recv(65536)
            self.texts[number] += data
            check(data and self.texts[number].startswith(b"HTTP/1.1 200"), f"{number}: {self.texts[number]!r}")

    def wait(self, event: bytes, counts: list[int]) -> None:
        """Until the first streams have had the event so often."""
        def has_come() -> bool:
            self.take()
            return all(text.count(event) >= count for text, count in zip(self.texts, counts, strict=False))
        until(has_come, 300, f"the streams have {event!r}")

    def close(self) -> list[bytes]:
        """Their cursors."""
        for link in self.links:
            link.close()
        self.poller.close()
        return [re.findall(rb"id: (\S+)\n", text)[-1] for text in self.texts]


def kibibytes(pid: int) -> int:
    return int(pathlib.Path(f"/proc/{pid}/status").read_text().split("VmRSS:")[1].split()[0])


def descriptors(pid: int) -> int:
    return len(os.listdir(f"/proc/{pid}/fd"))


def cpu_seconds(pids: list[int]) -> list[float]:
    return [time.clock_gettime(~pid << 3 | 2) for pid in pids]  # as clock_getcpuclockid(3)


def accounts_of(count: int) -> list[str]:
    return [f"0x{number:040d}" for number in range(1, count + 1)]


def open_crowd(port: int, pid: int, accounts: list[str]) -> Crowd:
    memory, files = kibibytes(pid), descriptors(pid)
    crowd = Crowd(port, accounts)
    each = (kibibytes(pid) - memory) / len(accounts)
    check(each <= 64, f"a stream takes {each:.0f} KiB")
    check(descriptors(pid) - files < 1.1 * len(accounts), f"{descriptors(pid) - files} more descriptors")
    step(f"{len(accounts)} streams are open, in {each:.0f} KiB each")
    return crowd


def pay(user: User) -> None:
    last = [user.submit(user.payment(RICH, 0.001, SHOP)) for _ in range(PAYMENTS)][-1]
    user.outcome(last["id"], "final")


def counts(server: Observer | User, port: int, pid: int, direct: User) -> None:
    accounts = [SHOP.address, *accounts_of(999)]
    crowd = open_crowd(port, pid, accounts)
    check(direct.metric("outcome_streams") == (1000 if server is direct else 1), "the sequencer's streams")
    woken, pages = server.metric("stream_wakeups_total"), 0 if server is direct else server.metric("stream_pages_total")
    pay(direct)
    crowd.wait(b"event: final", [PAYMENTS])
    woken = server.metric("stream_wakeups_total") - woken
    check(0 < woken <= 2 * PAYMENTS, f"{PAYMENTS} payments woke {woken} streams")
    if server is not direct:  # one that began before the feed may have needed another
        pages = server.metric("stream_pages_total") - pages
        check(pages < 100, f"{PAYMENTS} payments took {pages} pages")
    check(not any(b"event: final" in text for text in crowd.texts[1:]), "another account's stream has a payment")

    cursors = crowd.close()
    pay(direct)
    crowd = Crowd(port, accounts, cursors)
    crowd.wait(b"event: final", [PAYMENTS])
    check(crowd.texts[0].count(b"event: final") == PAYMENTS, "the resumed stream repeats a payment")
    crowd.close()
    until(lambda: direct.metric("outcome_streams") == 0, 120, "the streams of clients that have left end")
    step(f"{PAYMENTS} payments woke {woken:.0f} streams, and all resumed at once")


def measure(world: StreamWorld, observer: Observer, front: User, count: int) -> None:
    """A second observer and sequencer have no streams. Each pair takes every other payment."""
    world.run_sequencer(1)
    bare, other = world.run_observer(1)
    pids = [each.child.pid for each in (observer.process, world.sequencers[0], bare.process, world.sequencers[1])]

    def spent(work: Callable[[], object]) -> tuple[float, float, float]:
        """The CPU seconds of the pair with streams and of the other, and the time."""
        before, began = cpu_seconds(pids), time.monotonic()
        work()
        used = [after - first for after, first in zip(cpu_seconds(pids), before, strict=True)]
        return used[0] + used[1], used[2] + used[3], time.monotonic() - began

    def pay_all() -> None:
        with concurrent.futures.ThreadPoolExecutor(32) as pool:
            outcomes = list(pool.map(User.submit, itertools.cycle([front, other]), payments))
        last = max(outcomes, key=lambda outcome: (outcome["preblock"], outcome["position"]))
        for user in front, other:
            user.outcome(last["id"], "final")

    payments = [front.payment(RICH, 0.001, SHOP) for _ in range(count)]
    crowds: list[Crowd] = []
    opening = spent(lambda: crowds.append(open_crowd(front.port, pids[0], accounts_of(10_000))))
    time.sleep(5)
    idle, busy = spent(lambda: time.sleep(15)), spent(pay_all)
    beats = (idle[0] - idle[1]) / idle[2]
    crowds[0].close()
    print(f"opening all streams: {opening[0] - opening[1]:.1f} s; their heartbeats: {1e3 * beats:.0f} ms a second\n"
          f"a payment, at {count / busy[2]:.0f} a second: {1e6 * busy[1] / count:.0f} us without streams; with them "
          f"{busy[0] / busy[1]:.2f} of that, and {(busy[0] - beats * busy[2]) / busy[1]:.2f} without the heartbeats")


def test(args: argparse.Namespace, directory: pathlib.Path, clusters: list[Cluster]) -> None:
    most = resource.getrlimit(resource.RLIMIT_NOFILE)[1]
    needed = 19_000 if args.measure else 4096
    check(most >= needed, f"ulimit -Hn is {most}, expected at least {needed}")
    resource.setrlimit(resource.RLIMIT_NOFILE, (most, most))
    clusters.append(world := StreamWorld(directory, args.build, 2))
    direct = world.run_sequencer(0)
    observer, front = world.run_observer(0)
    direct.deposit(RICH, 1000)
    direct.outcome("item-1", "final")
    if args.measure:
        measure(world, observer, front, args.measure)
        return
    counts(observer, observer.port, observer.process.child.pid, direct)
    counts(direct, direct.port, world.sequencers[0].child.pid, direct)


if __name__ == "__main__":
    main(__doc__, test, lambda parser: parser.add_argument("--measure", type=int, default=0))

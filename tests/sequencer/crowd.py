#!/usr/bin/env python3
"""10,000 clients wait at once, at a sequencer and through an observer, both with default settings.

A client whose wait times out asks again, so on a slow machine they are all connected, but do not all wait at one
moment. The unit test http_crowd holds them without a deadline."""

import argparse
import collections
import json
import pathlib
import re
import resource
import select
import signal
import socket
import struct
import sys
from collections.abc import Callable

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[2]))
from tests.lib.bank import BRIDGE
from tests.lib.harness import Cluster, check, free_port_base, main, step, until
from tests.lib.observer import Observer
from tests.lib.state_world import StateWorld
from tests.lib.wallet_user import Json, User, signer

# isort: split
from dsn.call import transaction_hash

KERNEL = "tests/sequencer/kernel_outcomes.wasm"
CROWD = 10_000
SENDERS = [signer(number) for number in range(1, 21)]
LONGEST = "timeout_ms=20000"
LAG = b"finalized block is ahead of this sequencer's state"


def get(path: str) -> bytes:
    return f"GET {path} HTTP/1.1\r\nHost: localhost\r\n\r\n".encode()


def post(transaction: bytes) -> bytes:
    head = f"POST /v1/transactions HTTP/1.1\r\nHost: localhost\r\nContent-Length: {len(transaction)}\r\n\r\n"
    return head.encode() + transaction


class Crowd:
    """A connection for each request. After a status in `repeated` it asks on a new one, because the server may
    have closed the old one as idle. It also repeats what a sequencer refuses because the machine is too slow for it to
    follow L1."""

    def __init__(self, port: int, requests: list[bytes], repeated: tuple[int, ...] = ()) -> None:
        self.port, self.requests, self.repeated = port, requests, repeated
        self.poller = select.epoll()
        self.open: dict[int, tuple[int, socket.socket]] = {}
        self.received: dict[int, bytes] = collections.defaultdict(bytes)
        self.repeats = 0
        self.answers: dict[int, tuple[int, Json]] = {}
        for number in range(len(requests)):
            self.ask(number)

    def ask(self, number: int) -> None:
        link = socket.create_connection(("127.0.0.1", self.port))
        link.setsockopt(socket.SOL_SOCKET, socket.SO_LINGER, struct.pack("ii", 1, 0))  # frees its port at once
        link.sendall(self.requests[number])
        self.open[link.fileno()] = number, link
        self.poller.register(link, select.EPOLLIN)

    def take(self) -> None:
        for descriptor, _ in self.poller.poll(0):
            number, link = self.open[descriptor]
            data = link.recv(65536)
            check(data, f"connection {number} was closed")
            self.received[number] += data
            head, _, body = self.received[number].partition(b"\r\n\r\n")
            length = re.search(rb"Content-Length: (\d+)", head)
            if not length or len(body) < int(length[1]):
                continue
            del self.received[number]
            self.open.pop(descriptor)[1].close()
            if int(head[9:12]) in self.repeated:
                self.repeats += 1
                self.ask(number)
            elif int(head[9:12]) == 503 and LAG in body:
                self.ask(number)
            else:
                self.answers[number] = int(head[9:12]), json.loads(body)

    def wait(self, condition: Callable[[], object], what: str) -> None:
        def holds() -> object:
            for _ in range(10):
                self.take()
            return condition()
        until(holds, 300, lambda: f"{what}: {len(self.answers)} answers, such as {list(self.answers.values())[:1]}")

    def close(self) -> None:
        for _, link in self.open.values():
            link.close()
        self.poller.close()

    def finish(self) -> list[Json]:
        self.wait(lambda: not self.open, "all are answered")
        self.close()
        failed = [answer for answer in self.answers.values() if answer[0] != 200]
        check(not failed, f"{len(failed)} failed, such as {failed[:1]}")
        return [self.answers[number][1] for number in range(len(self.requests))]


def megabytes(pid: int) -> int:
    return int(pathlib.Path(f"/proc/{pid}/status").read_text().split("VmRSS:")[1].split()[0]) // 1024


def is_woken_by_its_event(user: User, path: str, cause: Callable[[], object], others: int = 1) -> None:
    """A deadline would end an older request first. If that one ends before the cause, nothing is shown."""
    older = Crowd(user.port, [get(f"/v1/outcomes/{'00' * 32}?wait=final&{LONGEST}")] * others)
    user.get("/healthz")
    waiter = Crowd(user.port, [get(f"{path}&{LONGEST}")], (404, 503))
    user.get("/healthz")
    cause()
    older.take()
    was_in_time = not older.answers
    waiter.finish()
    older.take()
    check(not older.answers or not was_in_time, f"{path} was answered only at its deadline")
    older.close()


def events_wake_only_their_waiters(user: User) -> None:
    step("meanwhile, an event wakes its own requests and few others")
    before = user.metric("waiting_wakeups_total")
    payment, state = user.payment(SENDERS[0], 1, SENDERS[1]), user.get("/v1/rollup")
    is_woken_by_its_event(user, f"/v1/outcomes/{transaction_hash(payment)}?wait=optimistic",
                          lambda: user.submit(payment))
    index = user.get("/v1/state?path=/index")["preblock"]
    is_woken_by_its_event(user, f"/v1/state?path=/index&after={index + 1}",
                          lambda: user.submit(user.payment(SENDERS[0], 1, SENDERS[1])))
    item = f"item-{state['bridge']['items'] + 1}"
    is_woken_by_its_event(user, f"/v1/outcomes/{item}?wait=final",
                          lambda: (user.deposit(SENDERS[0], 1), until(
                              lambda: user.ask(f"/v1/outcomes/{item}")[1].get("finality") == "final", 120, "final")))
    woken = user.metric("waiting_wakeups_total") - before
    check(woken < 2 * CROWD, f"three events woke {woken} requests")


def waiters(user: User, port: int, pid: int, held: Callable[[], float]) -> None:
    payments = [user.payment(sender, 0.001, SENDERS[0]) for sender in SENDERS]
    ids = [transaction_hash(payments[number % len(payments)]) for number in range(CROWD)]
    before = megabytes(pid)
    # An observer with few descriptors queues some, and answers 429 if their time ends there.
    crowd = Crowd(port, [get(f"/v1/outcomes/{name}?wait=optimistic&{LONGEST}") for name in ids],
                  (404,) if port == user.port else (404, 429))
    crowd.wait(lambda: crowd.answers or crowd.repeats >= CROWD or held() >= CROWD, "all wait")
    check(not crowd.answers, f"refused: {list(crowd.answers.values())[:1]}")
    step(f"{held():.0f} wait, in {megabytes(pid) - before} MiB more; health routes and other requests are answered")
    other = User(port, user.rollup_port)
    other.get("/healthz")
    other.get("/readyz")
    other.submit(other.payment(SENDERS[0], 1, SENDERS[1]))
    if port == user.port:
        events_wake_only_their_waiters(user)
    for payment in payments:
        other.submit(payment)
    check([outcome["id"] for outcome in crowd.finish()] == ids, "each gets its own outcome")


def submitters(world: StateWorld, user: User, port: int) -> None:
    step(f"{CROWD} submissions wait while the committee has no quorum")
    payments = [user.payment(SENDERS[number % len(SENDERS)], 0.001, SENDERS[0]) for number in range(CROWD)]
    admitted = 'admission_checks_total{result="admitted"}'
    before = user.metric(admitted)
    for n in 3, 4:
        world.nodes[n].signal(signal.SIGSTOP)
    # A member's answer is uncertain after 10 s. The call's copy then waits for the first, or is refused for now.
    crowd = Crowd(port, list(map(post, payments)), (429, 504))
    if port == user.port:
        crowd.wait(lambda: crowd.answers or user.metric(admitted) >= before + CROWD, "all are admitted")
    check(not crowd.answers, f"answered without a quorum: {list(crowd.answers.values())[:1]}")
    user.get("/healthz")
    for n in 3, 4:
        world.nodes[n].signal(signal.SIGCONT)
    for payment, answer in zip(payments, crowd.finish(), strict=True):
        outcome = answer["outcome"] or user.outcome(answer["hash"])
        check((outcome["id"], outcome["status"]) == (transaction_hash(payment), "applied"), f"{answer}")


def is_woken_behind_a_crowd(user: User, path: str, cause: Callable[[], object]) -> None:
    """Each progress asks a few requests without a reason, but would not get past so many in time."""
    is_woken_by_its_event(user, f"{path}?wait=optimistic",
                          lambda: (cause(), until(lambda: user.ask(path)[0] == 200, 120, f"{path} is known")),
                          CROWD // 2)


def changes_of_the_past(world: StateWorld) -> None:
    flags = "--batcher-url", f"http://127.0.0.1:{free_port_base(1)}"  # so no pre-block reaches L1
    world.new_members()
    world.pack("--application", "own", "--bridge", BRIDGE, "--bridge-timeout", 1, "--installer",
               world.directory / "pages", kernel=KERNEL)
    world.new_rollup()
    world.start_sequencer(*flags)
    user = User(world.api, world.api + 1)
    user.deposit(SENDERS[0], 5)
    user.outcome("item-1", "final")
    user.submit(user.payment(SENDERS[0], 1, SENDERS[1]))
    step("an item that L1 forces before the last outcome wakes its request")
    is_woken_behind_a_crowd(user, "/v1/outcomes/item-2", lambda: user.deposit(SENDERS[0], 1))

    step("a request that came before the state is woken")
    world.rollup.signal(signal.SIGSTOP)
    world.start_sequencer(*flags)
    until(lambda: user.ask("/healthz")[0] == 200, 120, "it listens")
    is_woken_behind_a_crowd(user, "/v1/outcomes/item-1", lambda: world.rollup.signal(signal.SIGCONT))


def test(args: argparse.Namespace, directory: pathlib.Path, clusters: list[Cluster]) -> None:
    most = resource.getrlimit(resource.RLIMIT_NOFILE)[1]
    check(most >= 2 * CROWD, f"ulimit -Hn is {most}, expected at least {2 * CROWD}")
    resource.setrlimit(resource.RLIMIT_NOFILE, (1024, most))  # the programs must raise it themselves
    clusters.append(world := StateWorld(directory, args.build))
    world.new_members("--bridge-node-url", world.rollup_url)
    world.pack("--application", "own", "--bridge", BRIDGE, "--installer", directory / "pages", kernel=KERNEL)
    world.new_rollup()
    world.start_sequencer()
    observer = Observer(world, "observer", free_port_base(2), "--sequencer-url", world.api_url)
    resource.setrlimit(resource.RLIMIT_NOFILE, (most, most))
    user = User(world.api, world.api + 1)
    check(world.figure("waiting_requests_limit") >= CROWD, "the sequencer states a lower limit")
    for sender in SENDERS:
        user.deposit(sender, 1000)
    user.outcome(f"item-{len(SENDERS)}")
    step("at the sequencer")
    waiters(user, user.port, world.sequencer.child.pid, lambda: user.metric("waiting_requests"))
    step("through the observer")
    waiters(user, observer.port, observer.process.child.pid, lambda: observer.metric("forwarded"))
    for port in user.port, observer.port:
        submitters(world, user, port)
    observer.stop()
    world.close()
    (directory / "past").mkdir()
    clusters.append(world := StateWorld(directory / "past", args.build))
    changes_of_the_past(world)


if __name__ == "__main__":
    main(__doc__, test)

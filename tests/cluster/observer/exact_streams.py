#!/usr/bin/env python3
"""Streams that rest, at a sequencer or behind an observer's feed, give what a plain reader of the store gives.

A seeded user pays, forces calls, and opens and resumes streams. After each step, each stream must have given the page
that a sequencer has for the same filter and start. Then the observer loses each of its two sequencers."""

import argparse
import concurrent.futures
import json
import pathlib
import random
import signal
import sys

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[3]))
from tests.lib.harness import Cluster, check, main, step, until
from tests.lib.observer import Observer
from tests.lib.stream_world import StreamWorld
from tests.lib.wallet_user import TEZ, Json, Stream, User, signer

# isort: split
from dsn.call import transaction_hash

ACCOUNTS = [signer(number) for number in range(1, 5)]
RICH, SHOP = signer(8), signer(9)
FILTERS = ["", "event=payment", "kind=forced", "kind=transaction&event=payment", "event=none", "rows=true",
           f"rows=true&account={ACCOUNTS[0].address}",
           *(f"account={account.address}" for account in ACCOUNTS), f"account={ACCOUNTS[1].address}&event=payment"]

Event = tuple[str, Json]


def read_pages(user: User, query: str, cursor: str) -> tuple[list[Event], str]:
    events: list[Event] = []
    page = {"more": True, "cursor": cursor}
    while page["more"]:
        page = user.get(f"/v1/relay/page?{query}&after={page['cursor']}")
        for text in str(page["events"]).split("\n\n")[:-1]:
            fields = dict(line.split(": ", 1) for line in text.split("\n"))
            events.append((fields["event"], json.loads(fields["data"])))
    return events, str(page["cursor"])


def is_certain(event: Event) -> bool:
    """A bridge item can be final before a stream looks."""
    return event[0] == "final" or event[1]["kind"] == "transaction"


class Checked:
    """A stream, and the cursor of a plain reader beside it."""

    def __init__(self, judge: User, port: int, query: str, after: str) -> None:
        self.judge, self.query = judge, query
        self.stream = Stream(port, f"?{query}&after={after}" if after else f"?{query}")
        self.cursor = self.stream.cursor
        self.counts: dict[str, int] = {}

    def expect(self, events: list[Event]) -> None:
        for expected in filter(is_certain, events):
            while not is_certain(found := self.stream.take(1)[0]):
                pass
            check(found == expected, f"?{self.query} after {self.cursor}: expected {expected}, got {found}")
            self.counts[found[0]] = self.counts.get(found[0], 0) + 1

    def catch_up(self) -> None:
        events, cursor = read_pages(self.judge, self.query, self.cursor)
        self.expect(events)
        self.cursor = cursor

    def await_head(self) -> None:
        check((event := self.stream.event())[0] == "head", f"?{self.query}: one too many: {event}")

    def resume(self, port: int) -> None:
        again = read_pages(self.judge, self.query, self.stream.cursor)[0]
        check(all(name == "changed" for name, _ in again), f"?{self.query}: {self.stream.cursor} repeats {again}")
        self.stream.connection.close()
        self.stream = Stream(port, f"?{self.query}", self.stream.cursor)
        self.expect(again)


def settle(users: list[User], name: str, finality: str) -> None:
    for user in users:
        user.outcome(name, finality)


def adversary(world: StreamWorld, direct: list[User], front: User, seed: int) -> list[Checked]:
    chance, judge = random.Random(seed), direct[1]
    ports = [front.port, front.port, direct[0].port]
    for account, tez in (RICH, 1000), *((account, 5) for account in ACCOUNTS):
        judge.deposit(account, tez)
    settle(direct, f"item-{len(ACCOUNTS) + 1}", "final")
    streams = [Checked(judge, port, query, "") for query in FILTERS for port in ports[1:]]
    for number in range(24):
        sender, receiver = chance.sample(ACCOUNTS, 2)
        index = judge.get("/v1/rollup")["preblock"]
        if number % 6 == 5:  # it runs before all optimistic payments, and leaves some without funds
            tenths = max(judge.balance(sender, 0, "&final=true") // (TEZ // 10) - 2, 1)
            judge.on_l1("force", {"data": (call := judge.payment(sender, tenths / 10, receiver)).hex()})
            settle(direct, transaction_hash(call), "final")
            until(lambda: all(user.ask("/v1/state?path=/index&after=0")[0] == 200 for user in direct), 60, "a state")
        else:
            code, answer = front.ask("/v1/transactions", front.payment(sender, chance.choice([0.5, 1, 2]), receiver))
            check(code in (200, 422), f"a payment: {code} {answer}")
            if code == 200:
                settle(direct, answer["hash"], "optimistic")
        for stream in streams:
            stream.catch_up()
        chance.choice(streams).resume(chance.choice(ports))
        query = chance.choice(FILTERS)
        listed = judge.get(f"/v1/outcomes?limit={chance.randint(1, 20)}&{query}")["cursor"]
        after = chance.choice(["", "0", str(index), str(judge.get("/v1/rollup")["preblock"]), listed])
        streams.append(Checked(judge, chance.choice(ports), query, after))
        streams[-1].catch_up()
    step(f"seed {seed}: {len(streams)} streams are exact through payments and forcings")

    world.run_sequencer(1)
    last = judge.get("/v1/outcomes?order=desc&kind=transaction&limit=1")["outcomes"][0]
    settle(direct, last["id"], "final")
    for stream in streams:
        stream.catch_up()
    for stream in streams:
        stream.await_head()
        stream.resume(front.port)
    for name in "optimistic", "changed", "final":
        check(sum(stream.counts.get(name, 0) for stream in streams) > 10, f"seed {seed} gives few events {name}")
    step("and when all becomes final, and after a heartbeat's cursor")
    return streams


def pay_through(front: User, stream: Stream, others: list[Stream]) -> None:
    """Four users pay at once, while a fifth waits for one of those payments."""
    payments = [front.payment(RICH, 1, SHOP) for _ in range(4)]
    before = front.balance(SHOP, 0)
    with concurrent.futures.ThreadPoolExecutor(5) as pool:
        waiter = pool.submit(front.outcome, transaction_hash(payments[0]))
        answers = list(pool.map(front.submit, payments))
        check(waiter.result()["status"] == "applied", f"the waiting request: {waiter.result()}")
    check(all(answer["status"] == "applied" for answer in answers), f"{answers}")
    check(front.balance(SHOP, 0) == before + 4 * TEZ, "each payment counts once, at once")
    ids = sorted(answer["id"] for answer in answers)
    for each in stream, *others:
        events = each.take(4)
        while sum(name == "final" for name, _ in events) < 4:
            events += each.take(1)
        check(sorted(outcome["id"] for name, outcome in events if name == "final") == ids, f"{events}")
        optimistic = [outcome["id"] for name, outcome in events if name != "final"]
        check(len(set(optimistic)) == len(optimistic) and set(optimistic) <= set(ids), f"{events}")


def losses(world: StreamWorld, observer: Observer, front: User) -> None:
    world.run_sequencer(0)
    stream = Stream(front.port, f"?account={SHOP.address}")
    others = [Stream(front.port, "?event=payment")]
    for number, blow in (1, signal.SIGSTOP), (0, signal.SIGSTOP), (1, signal.SIGKILL):
        until(lambda: observer.metric("ready_sequencers") == 2, 120, observer.process.tail)
        world.sequencers[number].signal(blow)
        pay_through(front, stream, others)
        if blow == signal.SIGSTOP:
            world.sequencers[number].signal(signal.SIGCONT)
    check(observer.metric("forward_failures_total") == 0, "a user got a failure")
    step("payments, waits and streams go on while a sequencer hangs or is killed")
    world.sequencers[0].kill()
    until(lambda: not stream.reply.readline(), 60, "the stream ends with the last sequencer")


def test(args: argparse.Namespace, directory: pathlib.Path, clusters: list[Cluster]) -> None:
    clusters.append(world := StreamWorld(directory, args.build, 2))
    direct = [world.run_sequencer(number, posts=False) for number in range(2)]
    observer, front = world.run_observer(0, 1)
    for each in adversary(world, direct, front, args.adversary):
        each.stream.connection.close()
    losses(world, observer, front)
    observer.stop()


if __name__ == "__main__":
    main(__doc__, test, lambda parser: parser.add_argument("--adversary", type=int, default=1, help="its seed"))

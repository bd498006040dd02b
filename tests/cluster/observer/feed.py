#!/usr/bin/env python3
"""An observer's streams against a scripted sequencer, for what a real one shows only in races or after days: a client
that is slower than the feed or ahead of it, gaps, a changed history, and a malformed feed."""

import argparse
import http.client
import pathlib
import queue
import sys
import time
import urllib.parse

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[3]))
from tests.lib.harness import Cluster, Failure, check, main, step, until
from tests.lib.observer import Observer
from tests.lib.scripted_sequencer import Exchange, ScriptedSequencer
from tests.lib.wallet_user import Stream

HISTORY = "00" * 56
STREAM = {"Accept": "text/event-stream"}


def cursor(final: int, seen: int, forcings: int = 0) -> str:
    """At the ends of these pre-blocks."""
    return f"{final}.0.0.{seen}.0.0.{forcings}"


def places(text: str) -> str:
    """Without the name."""
    return ".".join(str(int(number)) for number in text.split("."))


def place(preblock: int) -> str:
    return f"{preblock:016x}fffffffe{'ff' * 8}"


def event(name: str, at: str, data: str = "{}") -> str:
    return f"id: {at}\nevent: {name}\ndata: {data}\n\n"


def large(number: int) -> str:
    return event("final", cursor(number, number), f'{{"n":{number},"text":"{"x" * 8000}"}}')


class Relay:
    """The routes of sequencer/streams/relay.h. A page has what `page` gives for the client's cursor."""

    def __init__(self, sequencer: ScriptedSequencer, observer: Observer) -> None:
        self.sequencer, self.observer = sequencer, observer
        self.lines: queue.Queue[str | None] = queue.Queue()
        self.now, self.history, self.last = cursor(0, 0), HISTORY, 0
        self.events = ""  # of the next page
        sequencer.script = self.serve

    def serve(self, exchange: Exchange) -> None:
        (self.feed if exchange.path.startswith("/v1/relay/feed") else self.page)(exchange)

    def feed(self, exchange: Exchange) -> None:
        lines, at = self.lines, self.now
        exchange.begin(200, "text/event-stream")
        text: str | None = f"about: {self.history}\n{event('head', at)}"
        while text is not None:
            exchange.wfile.write(text.encode())
            at = text.rsplit("id: ", 1)[1].split()[0]
            try:
                text = lines.get(timeout=2)
            except queue.Empty:
                text = f"about: {self.history}\n{event('head', at)}"

    def page(self, exchange: Exchange) -> None:
        query = dict(urllib.parse.parse_qsl(urllib.parse.urlsplit(exchange.path).query))
        at = places(exchange.headers.get("Last-Event-ID") or self.now)
        text, first = event("head", at) if "first" in query else "", int(at.split(".")[0])
        numbers = range(first + 1, min(self.last, first + int(query["bytes"]) // 8000 + 1) + 1)
        if numbers:
            text, at = text + "".join(map(large, numbers)), cursor(numbers[-1], numbers[-1])
        elif self.events:
            text, at, self.events = text + self.events, self.now, ""
        exchange.reply(200, {"events": text, "cursor": at, "covers": at, "checked": query["checked"],
                             "gap": int(query["gap"]), "tags": "",
                             "more": bool(numbers) and numbers[-1] < self.last, "history": self.history})

    def send(self, about: str, name: str, at: str, data: str = "{}") -> None:
        self.lines.put(f"about: {about}\n{event(name, at, data)}")
        self.now = at

    def open(self, *starts: str) -> list[Stream]:
        """When the feed has begun, so that a first page reaches it."""
        keeper = Stream(self.observer.port)
        check(keeper.event()[0] == "head", "a heartbeat shows that the feed runs")
        streams = [Stream(self.observer.port, "", start) for start in starts]
        keeper.connection.close()
        return streams


def expect(stream: Stream, name: str, number: int, at: str) -> None:
    found = stream.take(1)[0]
    check((found[0], found[1].get("n"), places(stream.cursor)) == (name, number, at),
          f"expected {name} {number} {at}, got {found[0]} {found[1].get('n')} {stream.cursor}")


def expect_end(stream: Stream, what: str) -> None:
    def has_ended() -> bool:
        line = stream.reply.readline()
        check(not line.startswith(b"event: ") or line == b"event: head\n", f"{what}: {line!r}")
        return not line
    until(has_ended, 60, what)


def ahead_of_the_feed(relay: Relay) -> list[Stream]:
    even, ahead = streams = relay.open("", cursor(1, 2))
    for number in 1, 2, 3:
        relay.send(place(number), "optimistic", cursor(0, number), f'{{"n":{number}}}')
        expect(even, "optimistic", number, cursor(0, number))
    expect(ahead, "optimistic", 3, cursor(1, 3))
    for number in 1, 2:
        relay.send(place(number), "final", cursor(number, 3), f'{{"n":{number}}}')
        expect(even, "final", number, cursor(number, 3))
    expect(ahead, "final", 2, cursor(2, 3))
    step("a client that is ahead of the feed gets nothing twice, and its cursor never goes back")

    further = Stream(relay.observer.port, "", cursor(2, 4))
    relay.events = event("changed", cursor(2, 4), '{"n":3}') + event("changed", cursor(2, 4), '{"n":4}')
    relay.now = cursor(2, 4, 1)
    relay.lines.put(f"about: {place(3)}\n" + event("changed", cursor(2, 3), '{"n":3}')
                    + f"about: {place(4)}\n" + event("optimistic", relay.now, '{"n":4}'))
    for number in 3, 4:
        expect(further, "changed", number, cursor(2, 4))
    for stream in streams:
        expect(stream, "changed", 3, cursor(2, 3))
        expect(stream, "optimistic", 4, cursor(2, 4, 1))
    step("a forcing sends it back to the sequencer, which knows what has changed for it")
    return [*streams, further]


def gaps(relay: Relay, behind: list[Stream]) -> None:
    beyond = Stream(relay.observer.port, "", cursor(8, 8, 1))
    for _ in range(2):
        relay.send(f"{9:016x}{place(7)}", "gap", relay.now, '{"n":9}')
    late = Stream(relay.observer.port, "", relay.now)
    relay.send(place(9), "final", cursor(9, 9, 1), '{"n":9}')
    for stream in *behind, late:
        expect(stream, "gap", 9, cursor(2, 4, 1))
    for stream in *behind, late, beyond:
        expect(stream, "final", 9, cursor(9, 9, 1))
    step("the feed's gap reaches those before it, once")

    past = Stream(relay.observer.port, "", cursor(12, 12, 1))
    relay.send(f"{0:016x}{place(11)}", "gap", relay.now, '{"n":12}')
    relay.send(place(13), "final", cursor(13, 13, 1), '{"n":13}')
    expect(past, "final", 13, cursor(13, 13, 1))
    step("those before outcomes that are being rebuilt get nothing more from the feed")

    relay.history = "00000001" + HISTORY[8:]
    relay.lines.put(None)
    for stream in *behind, late, beyond, past:
        expect_end(stream, "a stream ends when the history changes")
    relay.lines, relay.now = queue.Queue(), cursor(0, 0)


def slow_clients(relay: Relay) -> None:
    """16 MB exceed every buffer on the way, and what the feed keeps."""
    count = 2000
    fast, slow, *stalled = relay.open(*[""] * 10)
    pages, began = relay.observer.metric("stream_pages_total"), time.monotonic()
    for first in range(1, count, 200):
        numbers = range(first, first + 200)
        relay.lines.put("".join(f"about: {place(number)}\n{large(number)}" for number in numbers))
        relay.last, relay.now = numbers[-1], cursor(numbers[-1], numbers[-1])
        for number in numbers:
            expect(fast, "final", number, cursor(number, number))
    check(relay.observer.metric("stream_pages_total") == pages, "a client that reads nothing is given pages")
    for number in range(1, count + 1):
        try:
            expect(slow, "final", number, cursor(number, number))
        except (Failure, http.client.IncompleteRead):
            if time.monotonic() - began < 30:  # after so long a client counts as stalled
                raise
            slow = Stream(relay.observer.port, "", slow.cursor)
            expect(slow, "final", number, cursor(number, number))
    check(relay.observer.metric("stream_pages_total") > pages, "the observer has kept all for a slow client")
    step("a slow client delays nobody, and gets from the sequencer what the feed has dropped")

    relay.sequencer.script = lambda exchange: exchange.reply(503, {"code": "behind"})
    relay.lines.put("about: zz\n" + event("final", cursor(count + 1, count + 1)))
    expect_end(fast, "a malformed feed ends the streams")
    for stream in stalled:
        stream.connection.close()


def refusals(relay: Relay) -> None:
    def ask(query: str = "") -> http.client.HTTPResponse:
        connection = http.client.HTTPConnection("127.0.0.1", relay.observer.port, timeout=120)
        connection.request("GET", "/v1/outcomes" + query, headers=STREAM)
        return connection.getresponse()

    def lags(exchange: Exchange) -> None:
        exchange.reply(*((409, {"code": "bad_cursor"}) if "last=" in exchange.path else (202, {})))

    relay.sequencer.script = lags
    check(ask("?after=9").status == 409, "the sequencer has the last word on a cursor that it does not reach")
    check(ask("?event=" + "a" * 5000).status == 400, "a stream may hold a query of any length")
    for code, answer in (200, {"events": ""}), (404, {"code": "not_found"}), (403, {}):
        relay.sequencer.answer_with(code, answer)
        check(b"sequencer_down" in ask().read(), f"a page with status {code}")
    step("refusals")


def test(args: argparse.Namespace, directory: pathlib.Path, clusters: list[Cluster]) -> None:
    clusters.append(cluster := Cluster(directory, args.build, 1))
    cluster.make_committee()
    sequencer = ScriptedSequencer(cluster.base + 2)
    observer = Observer(cluster, "observer", cluster.base, "--sequencer-url", f"http://127.0.0.1:{cluster.base + 2}")
    relay = Relay(sequencer, observer)
    gaps(relay, ahead_of_the_feed(relay))
    slow_clients(relay)
    refusals(relay)
    observer.stop()


if __name__ == "__main__":
    main(__doc__, test)

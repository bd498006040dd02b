#!/usr/bin/env python3
"""Observers that lie, drip, flood and fall silent. Each call of either client ends as it must, with a text that says why, and
takes no more than a few MB of what never ends. A transaction is sent again only when it was not taken.

usage: test_hostile.py FOLDER      which takes the JavaScript package
"""

import collections
import json
import pathlib
import socketserver
import subprocess
import sys
import threading
import time
import urllib.parse
from concurrent.futures import ThreadPoolExecutor
from typing import Callable, Iterable, NamedTuple

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[2]))
from tests.lib import proofs
from tests.lib.package import ROOT, javascript

import dsn

FLOOD_BYTES = 1 << 28
TAKEN_BYTES_MAX = 1 << 25  # the clients' own limits, and what the system's buffers hold
DRIP_SECONDS = 40  # much longer than the clients' timeout of 1 s, which each byte would prolong if it were for each read
OK = b"HTTP/1.1 200 OK\r\n"
STREAM_START = OK + b"\r\nevent: state\ndata: {}\n\n"
SIGNERS = proofs.Network(1)
PROOF = SIGNERS.prove([[b"hello"]], 0, 0, [0])
HASH = proofs.formats.digest(b"hello").hex()


def answer(value):
    body = json.dumps(value).encode()
    return OK + b"Connection: close\r\nContent-Length: %d\r\n\r\n" % len(body) + body


def flood(head, piece):
    yield head
    for _ in range(FLOOD_BYTES // len(piece)):
        yield piece


def drip(head):
    yield head
    for _ in range(DRIP_SECONDS * 10):
        time.sleep(0.1)
        yield b" "


def refusal(status, header=b"", code=b"reason"):
    return b"HTTP/1.1 %d Oh\r\n%b\r\n" % (status, header) + b'{"code": "%b", "message": "because"}' % code


DOWN = refusal(503, code=b"consensus_down")


def silence():
    time.sleep(DRIP_SECONDS)
    yield from ()


def ticks():
    """Events, and never a pre-block."""
    yield OK + b"\r\n"
    while True:
        time.sleep(0.1)
        yield b"event: second\ndata: {}\n\n"


def event(index, transactions):
    data = json.dumps({"index": index, "digest": "00" * 32, "timestamp": 0, "transactions": transactions})
    return OK + b"\r\nevent: preblock\ndata: " + data.encode() + b"\n\n"


def quiet_then_cut(_path: str, count: int) -> Iterable[bytes]:
    """Two streams that work for longer than the client's patience and then end; the third has a pre-block."""
    if count == 2:
        yield event(1, 0)
        return
    yield STREAM_START
    for _ in range(3):
        time.sleep(0.5)
        yield b"event: second\ndata: {}\n\n"


def places(total: int) -> Callable[[str, int], Iterable[bytes]]:
    """Pages of 100 places of a transaction that is three times in each pre-block."""

    def page(path: str, _count: int) -> Iterable[bytes]:
        query = dict(urllib.parse.parse_qsl(path.partition("?")[2]))
        start = 3 * int(query.get("after", 0)) + int(query.get("position", 0))
        end = min(start + 100, total)
        items = [{"preblock": 1 + i // 3, "position": i % 3, "timestamp": 0, "applied": None, "finalized": None}
                 for i in range(start, end)]
        cursor = {"after": end // 3, "position": end % 3} if end < total else None
        yield answer({"hash": "00", "size": 1, "data": "00", "places": items, "next": cursor})

    return page


def first_is_down(path: str, _count: int) -> Iterable[bytes]:
    yield DOWN if path.endswith("/v1/transactions") and "/other/" not in path else answer({"preblock": 7})


def proof_after(after: int) -> Callable[[str, int], Iterable[bytes]]:
    """The proof of pre-block 7, for a client that asks with this `after`."""
    return lambda path, _: [answer(PROOF) if path.endswith(f"/proof?after={after}&linked=1&known_epoch=0") else refusal(404)]


class Case(NamedTuple):
    """One server: what it says to each request, piece by piece, and how the client's call must end."""

    call: str
    says: Callable[[str, int], Iterable[bytes]]  # path, how many were sent there before
    end: str = "Unreachable"
    text: str = ""
    submissions: int = 0

    @property
    def seconds(self):
        """For each exchange: where nothing has to be in time, more than any machine needs."""
        return 1 if self.text == "time" else 60

    def urls(self, url):
        """Of the case, and if it needs another observer, of that."""
        return [url, f"{url}/other"] if self.call.endswith(" either") else [f"\ufeff{url} \r\n"]  # as read from a file


def submissions(*answers):
    """Ready, and then one of these for each submission; None: nothing, for long."""
    return lambda path, count: [OK + b"\r\n"] if path.endswith("/readyz") else answers[count] or silence()


CASES = {
    "falls silent": Case("find", lambda *_: silence(), text="time"),
    "drips a head": Case("find", lambda *_: drip(OK + b"X: "), text="time"),
    "drips a body": Case("find", lambda *_: drip(OK + b"Content-Length: 1000\r\n\r\n"), text="time"),
    "floods the head": Case("find", lambda *_: flood(OK, b"X: " + b"x" * 60000 + b"\r\n")),
    "floods the body": Case("find", lambda *_: flood(OK + b"\r\n", b" " * 60000), text="an answer of more than"),
    "has a long proof": Case("proof", lambda *_: [answer({"headers": ["00" * 153] * 15000})], "done", "15000"),
    "lists empty objects": Case("proof", lambda *_: [answer({"headers": [{}] * 200000})], text="too many values"),
    "quotes brackets": Case("proof", lambda *_: [answer({"headers": ["\\", '"' + "{[" * 100000]})], "done", "2"),
    "hangs up": Case("find", lambda *_: []),
    "hangs up early": Case("find", lambda *_: [OK + b"Content-Length: 1000\r\n\r\n{"]),
    "nests deeply": Case("find", lambda *_: [OK + b"\r\n" + b"[" * 1000000]),
    "speaks no JSON": Case("find", lambda *_: [b"HTTP/1.1 502 Bad Gateway\r\n\r\n<html>"], text="502 Bad Gateway"),
    "says null": Case("find", lambda *_: [answer(None)]),
    "makes no sense": Case("find", lambda *_: [answer({"hash": 1, "size": [], "data": "zz", "places": {}})]),
    "sends elsewhere": Case("find", lambda *_: [b"HTTP/1.1 302 Found\r\nLocation: /\r\nConnection: close\r\n\r\n"]),
    "leaves a gap": Case("follow", lambda *_: [event(2, 0)], text="sent pre-block 2, expected 1"),
    "floods a line": Case("follow", lambda *_: flood(OK + b"\r\ndata: ", b"x" * 60000), text="an event is too long"),
    "drips a line": Case("follow", lambda *_: drip(OK + b"\r\ndata: "), text="time"),
    "ends": Case("follow", lambda *_: [OK + b"\r\n"], text="the stream has ended"),
    "floods transactions": Case("follow", lambda path, _: [
        answer({"items": [{"data": "00" * 250000}]}) if "/transactions" in path else event(1, 10**9)],
        text="expected 1000000000 transactions in"),
    "keeps transactions back": Case("follow", lambda path, _: [
        answer({"items": []}) if "/transactions" in path else event(1, 5)], text="expected 5 transactions in"),
    "has forgotten it": Case("follow on", lambda *_: [refusal(404)], "Refused", "because (404 reason)"),
    "has lost the members": Case("follow either", lambda path, _: [event(1, 0)] if "/other/" in path else ticks(), "done", "1"),
    "takes it and falls silent": Case("submit", submissions(None), "Unsure", "time", 1),
    "takes it and has no members": Case("submit", submissions([refusal(503)]), "Unsure", "was sent, and no answer came", 1),
    "is busy without a time": Case("submit", submissions([refusal(429, b"Retry-After: -x\r\n")], [answer({"preblock": 7})]), "done", "7", 2),
    "reaches no member, unlike the next": Case("submit either", first_is_down, "done", "7", 1),
    "reaches no member at first": Case("submit", submissions([DOWN], [answer({"preblock": 7})]), "done", "7", 2),
    "reaches no member": Case("submit once", submissions([DOWN]), "Refused", "(503 consensus_down)", 1),
    "takes it and fails, unlike the next": Case("submit either", submissions([refusal(504)]), "Unsure", "(504 reason)", 1),
    "restarts after a quiet while": Case("follow briefly", quiet_then_cut, "done", "1"),
    "only opens streams": Case("follow briefly", lambda *_: [STREAM_START], text="the stream has ended"),
    "has three pages of places": Case("count", places(205), "done", "205 to 69, all"),
    "has places after an index": Case("count after 6", places(205), "done", "187 to 69, all"),
    "has places without end": Case("count", places(10**9), "done", "10000 to 3334, more"),
    "has over 10,000 places": Case("count the rest", places(10005), "done", "5 to 3335, all"),
    "has pages without places": Case("find", places(0), text="a page without places"),
    "proves a later place": Case("verify after 6", proof_after(6), "done", "7"),
    "proves an earlier place": Case("verify after 7", proof_after(7), "ProofError", "pre-block 7, expected one after 7"),
    "gets an index as text": Case("follow text", lambda *_: [event(6, 0)], "TypeError", "after: expected"),
    "gets a fraction as index": Case("find fraction", places(1), "TypeError", "after: expected"),
    "gets a duration as text": Case("submit text", submissions([answer({"preblock": 7})]), "TypeError", "wait"),
    "gets a hash as bytes": Case("find bytes", places(1), "TypeError", "expected"),
    "is not ready": Case("submit", lambda path, _: silence() if path.endswith("/readyz") else [], text="time"),
}


class Hostile(socketserver.StreamRequestHandler):
    """The path begins with the language and the number of the case."""

    taken = collections.Counter()  # bytes by language and case
    asked = collections.Counter()  # requests by path

    def handle(self):
        request, length = self.rfile.readline().split(), 0
        if not request:
            return  # a client whose time was over
        path = request[1].decode()
        while line := self.rfile.readline().strip().lower():
            if line.startswith(b"content-length:"):
                length = int(line.split()[1])
        self.rfile.read(length)
        _, language, number, _ = path.split("/", 3)
        Hostile.asked[path] += 1
        for piece in list(CASES.values())[int(number)].says(path, Hostile.asked[path] - 1):
            try:
                self.wfile.write(piece)
            except OSError:
                return
            Hostile.taken[language, int(number)] += len(piece)


class Server(socketserver.ThreadingTCPServer):
    daemon_threads = True
    request_queue_size = 50


def summary(found: dsn.Transaction) -> str:
    return f"{len(found.places)} to {found.places[-1].preblock}, {'more' if found.next else 'all'}"


CALLS = {
    "find": lambda network: network.find("00" * 32),
    "proof": lambda network: len(network.proof("00" * 32)["headers"]),
    "follow": lambda network: next(network.follow(patience=0)).index,
    "follow on": lambda network: next(network.follow(patience=10**6)).index,
    "follow either": lambda network: next(network.follow()).index,
    "submit": lambda network: network.submit(b"hello", wait=network.timeout).preblock,
    "submit either": lambda network: network.submit(b"hello").preblock,
    "submit once": lambda network: network.submit(b"hello", wait=0),
    "submit text": lambda network: network.submit(b"hello", wait="5"),
    "follow briefly": lambda network: next(network.follow(patience=1)).index,
    "follow text": lambda network: network.follow("5"),
    "find fraction": lambda network: network.find(HASH, after=0.5),
    "find bytes": lambda network: network.find(bytes(32)),
    "count": lambda network: summary(network.find(HASH)),
    "count after 6": lambda network: summary(network.find(HASH, after=6)),
    "count the rest": lambda network: summary(network.find(HASH, **network.find(HASH).next)),
    "verify after 6": lambda network: network.verify(HASH, SIGNERS.committee, after=6).preblock,
    "verify after 7": lambda network: network.verify(HASH, SIGNERS.committee, after=7).preblock,
}


def by_python(url):
    """How each call ends: "NAME OF THE ERROR: text", or "done: .."."""
    for number, case in enumerate(CASES.values()):
        try:
            yield f"done: {CALLS[case.call](dsn.Network(*case.urls(f'{url}/{number}'), timeout=case.seconds))}"
        except (dsn.Error, dsn.ProofError, TypeError) as error:
            yield f"{type(error).__name__}: {error}"


def by_javascript(package, url):
    asked = [{"call": case.call, "urls": case.urls(f"{url}/{number}"), "seconds": case.seconds}
             for number, case in enumerate(CASES.values())]
    # Whoever has its answers and does not end still holds a stream open.
    done = subprocess.run(["timeout", "240", "node", "--expose-gc", ROOT / "tests/clients/hostile.js", package],
                          input=json.dumps({"asked": asked, "hash": HASH, "committee": SIGNERS.committee}),
                          capture_output=True, text=True, check=False)
    assert done.returncode == 0, done.stderr
    return done.stdout.splitlines()


def main():
    package = javascript(sys.argv[1])
    server = Server(("127.0.0.1", 0), Hostile)
    threading.Thread(target=server.serve_forever, daemon=True).start()
    url = f"http://127.0.0.1:{server.server_address[1]}"
    with ThreadPoolExecutor() as both:
        said = {"python": both.submit(lambda: list(by_python(f"{url}/python")))}
        said["javascript"] = both.submit(by_javascript, package, f"{url}/javascript")
    wrong = 0
    for language, done in said.items():
        answers = done.result()
        assert len(answers) == len(CASES), answers
        for number, ((name, case), text) in enumerate(zip(CASES.items(), answers)):
            taken, sent = Hostile.taken[language, number], Hostile.asked[f"/{language}/{number}/v1/transactions"]
            is_right = text.startswith(f"{case.end}: ") and case.text in text
            is_right = is_right and taken < TAKEN_BYTES_MAX and sent == case.submissions
            wrong += not is_right
            print(f"{'' if is_right else 'WRONG '}{language}: who {name}: {taken} bytes, {text[:300]}")
    return 1 if wrong else 0


if __name__ == "__main__":
    sys.exit(main())

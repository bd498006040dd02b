"""A client that submits distinct transactions through a Service, and never repeats one."""

import collections
import hashlib
import json
import threading

from tests.lib.harness import check, until
from tests.lib.web import send


def ask(url, body=None):
    """(status, JSON); status 0 if there is no answer."""
    reply = send(url, body, seconds=60)
    return reply.status, json.loads(reply.body) if reply.status // 100 == 2 else {}


def places_of(url, data):
    """None if the observer does not tell."""
    code, answer = ask(f"{url}/v1/transactions/{hashlib.blake2b(data, digest_size=32).hexdigest()}")
    return {200: answer.get("places"), 404: []}.get(code)


def wait_final(url, data):
    return until(
        lambda: (places := places_of(url, data)) and places[0]["finalized"] and places,
        150,
        lambda: f"{data[:40]} is final at {url}: {places_of(url, data)}",
    )


class Traffic(threading.Thread):
    def __init__(self, url, size=0):
        super().__init__(daemon=True)
        self.url, self.size = url, size
        self.sent = []  # (transaction, status)
        self.stopped = threading.Event()
        self.start()

    def run(self):
        while not self.stopped.wait(0.5):
            data = f"transaction {len(self.sent)}".encode().ljust(self.size)
            self.sent.append((data, ask(f"{self.url}/v1/transactions", data)[0]))

    def flows(self):
        """Returns a transaction that was ordered after this call."""
        begin = len(self.sent) + 1
        return until(
            lambda: next((data for data, code in self.sent[begin:] if code == 200), None),
            150,
            lambda: f"a submission succeeds: {self.sent[-5:]}",
        )

    def stop(self):
        self.stopped.set()
        self.join()

    def audit(self, replicas):
        """A submission without an answer may be ordered or not, but every replica must agree."""
        last = self.flows()
        self.stop()
        for url in replicas:
            wait_final(url, last)
        for data, code in self.sent:
            seen = [
                wait_final(url, data) if code == 200 else until(lambda u=url, d=data: looked_up(u, d), 30, url)[0]
                for url in replicas
            ]
            positions = {tuple((place["preblock"], place["position"]) for place in places) for places in seen}
            check(len(positions) == 1 and len(seen[0]) <= 1, f"{data[:40]} got status {code}, and is at {positions}")
        return dict(collections.Counter(code for _, code in self.sent))


def looked_up(url, data):
    places = places_of(url, data)
    return places is not None and [places]

"""What a cluster's rollup node and sequencer say, and whether the rollup has applied the right history."""

import hashlib
import json

from tests.lib.harness import check, step, until
from tests.lib.web import answer_of, fetch

PUBLISHER = "tz1Ke2h7sDdakHJQh8WX4Z372du1KChsksyU"
FLAGS = {"reveal": ["--mode", "reveal"], "dal": ["--mode", "dal", "--publishers", PUBLISHER, "--slots", "8-14"]}


def durable(url, key, block="head"):
    """A key of a rollup node's durable storage, as hex. None if the key is absent or the node does not answer."""
    return json.loads(fetch(f"{url}/global/block/{block}/durable/wasm_2_0_0/value?key={key}") or "null")


class Rollup:
    """The rollup node's and the sequencer's answers."""

    def __init__(self, cluster):
        self.cluster = cluster

    def get(self, port, path):
        return fetch(f"http://127.0.0.1:{port}{path}")

    def post(self, port, path, body):
        """The answer, decoded."""
        return json.loads(answer_of(f"http://127.0.0.1:{port}{path}", body))

    def value(self, path):
        return durable(f"http://127.0.0.1:{self.cluster.rollup_port}", path)

    def applied(self):
        return int(self.value("/index") or "0", 16)

    def level(self):
        return int(self.get(self.cluster.rollup_port, "/global/block/head/level") or 0)

    def optimistic(self, path):
        return self.get(self.cluster.sequencer_port, f"/state/value?path={path}")

    def status(self):
        return json.loads(self.get(self.cluster.sequencer_port, "/status") or "{}")

    def goes_on(self, what, count=3):
        """The kernel applies more than what it had when asked."""
        begun = until(self.applied, 60, f"{what}: the rollup answers")
        until(lambda: self.applied() >= begun + count, 90,
              lambda: f"{what}: pre-block {begun + count} is applied ({self.applied()}, {self.status()})")
        step(f"{what}: applied {begun} -> {self.applied()}")


def all_applied(rollup, listener, last):
    """The listener's items when the rollup has them all: `last`, and what was on its way when the load ended."""
    until(lambda: last <= listener.last_id == rollup.applied(), 120,
          lambda: f"{last} is applied, and all after it: {rollup.status()}")
    return listener.stop()


def check_history(rollup, items):
    """The application's running root over every transaction of every pre-block, in order."""
    root = bytes(32)
    transactions = 0
    for item in items:
        hashes = b"".join(hashlib.blake2b(t, digest_size=32).digest() for t in item.transactions)
        count = len(item.transactions)
        length = bytearray()
        while count >= 128:
            length.append(count & 127 | 128)
            count >>= 7
        length.append(count)
        root = hashlib.blake2b(root + bytes(length) + hashes, digest_size=32).digest()
        transactions += len(item.transactions)
    check(rollup.value("/digest") == items[-1].digest.hex(),
          f"the last applied pre-block, {rollup.applied()}, is another one than {items[-1].id} of the listener")
    check(rollup.value("/state/app/root") == root.hex(),
          f"the application saw other transactions: {rollup.value('/state/app/root')}, not {root.hex()}")
    step(f"{len(items)} pre-blocks, {transactions} transactions: applied once each, in order")

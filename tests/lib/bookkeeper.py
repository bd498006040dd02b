"""bookkeeper.py URL SEED PAYEE ORDERS: a service that keeps one Rollup and one Network. bookkeeper.mjs is the same.

It pays N mutez in its N-th payment, until it has made as many as the file ORDERS says. It prints its records as JSON:
the payee's balance after each payment, its stream of outcomes, and the pre-blocks that it follows."""

import itertools
import json
import os
import pathlib
import sys
import threading
import time
from collections.abc import Callable

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[2] / "clients/python"))
import dsn

WAIT = 1800


def record(kind: str, *fields: object) -> None:
    os.write(1, json.dumps([kind, *fields]).encode() + b"\n")


def follow(network: dsn.Network) -> None:
    while True:
        try:
            for preblock in network.follow(0, patience=WAIT):
                record("preblock", preblock.index, preblock.digest, len(preblock.transactions))
        except dsn.Refused as refusal:
            record("changed", refusal.code)
            time.sleep(0.5)


def watch(stream: dsn.Stream) -> None:
    for update in stream:
        if update.outcome is None:
            record("gap")
        elif update.name == "final":
            record("final", update.outcome.id)


def start(task: Callable[[], None]) -> None:
    threading.Thread(target=task, daemon=True).start()


def main(url: str, seed: str, payee: str, orders: str) -> None:
    threading.excepthook = lambda failure: (record("error", repr(failure.exc_value)), os._exit(1))
    rollup, signer = dsn.Rollup(url), dsn.TezosSigner(bytes.fromhex(seed))
    stream = rollup.events(account=payee, patience=WAIT)
    start(lambda: watch(stream))
    start(lambda: follow(dsn.Network(url)))
    for number in itertools.count(1):
        while int(pathlib.Path(orders).read_text()) < number:
            time.sleep(0.1)
        record("paying", number)
        outcome = rollup.call(signer, f"pay 0.{number:06} tez to {payee}", wait=WAIT)
        row = rollup.table("balance").get(payee)
        record("paid", outcome.id, row and row.value["balance"], rollup.history(payee).outcomes[0].id,
               rollup.dry_run(signer, f"pay 1 tez to {payee}").status)


if __name__ == "__main__":
    main(*sys.argv[1:])

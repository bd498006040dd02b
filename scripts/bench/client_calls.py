"""The public calls of the Python client, for clients.py. client_calls.mjs has the same for JavaScript."""

import itertools
import pathlib
import secrets
from collections.abc import Callable
from typing import Any

import dsn

LARGE_BYTES = 200_000
MUTEZ = 1_000_000
TOKEN = "KT18amZmM5W7qDWVt2pH6uj7sCEd3kbzLrHT:7"

Calls = dict[str, Callable[[], object]]


def network_calls(url: str, given: dict[str, Any]) -> Calls:
    network, committee = dsn.Network(url), pathlib.Path(given["committee"]).read_bytes()
    small, large = given["small"], given["large"]

    def follow(receipt: dict[str, Any]) -> object:
        with network.follow(receipt["preblock"] - 1) as preblocks:
            return list(itertools.islice(preblocks, given["followed"] if receipt is small else 1))

    return {
        "submit, 32 B": lambda: network.submit(secrets.token_bytes(32)),
        "find": lambda: network.find(small["hash"]),
        "proof, 32 B": lambda: network.proof(small["hash"]),
        "proof, 200 kB": lambda: network.proof(large["hash"]),
        "verify, 32 B": lambda: network.verify(small["hash"], committee),
        "verify, 200 kB": lambda: network.verify(large["hash"], committee),
        "follow, 20 pre-blocks": lambda: follow(small),
        "follow, 200 kB": lambda: follow(large),
        "submit, 200 kB": lambda: network.submit(secrets.token_bytes(32).ljust(LARGE_BYTES)),
    }


def reads(client: dsn.Rollup | dsn.NodeReader, me: str) -> Calls:
    table = client.table("balance")
    return {
        "state": lambda: client.state("/index"),
        "tables, count": lambda: [client.tables(), table.count()],
        "get": lambda: table.get(me),
        "page, 100 rows": table.page,
        "scan, 10 pages": lambda: list(itertools.islice(table.scan(page_size=10), 100)),
    }


def reader_calls(url: str, given: dict[str, Any]) -> Calls:
    return reads(dsn.NodeReader(url), given["me"])


def rollup_calls(url: str, given: dict[str, Any]) -> Calls:
    rollup = dsn.Rollup(url, rollup_node_url=given["node"], store=f"{given['folder']}/calls.db")
    signer = dsn.TezosSigner(given["key"])
    me, signed = signer.address, bytes.fromhex(given["signed"])
    pay = f"pay 0.001 tez to {me}"

    def stream() -> object:
        with rollup.events(after=0) as updates:
            return list(itertools.islice(updates, 100))

    def forget() -> None:
        rollup.call(signer, pay, id="forgotten")
        rollup.resume_call("forgotten", final=True)
        rollup.forget_call("forgotten")

    def withdraw() -> None:
        rollup.execute_withdrawal(rollup.call(signer, f"withdraw 1 tez to {me}").withdrawals[0].id, wait=300)
        rollup.claim(me)

    return {
        "info": rollup.info,
        "sign": lambda: rollup.sign(signer, pay),
        "call": lambda: rollup.call(signer, pay),
        "call, 2 kB": lambda: rollup.call(signer, "x" * 2048),
        "resume_call, pending_calls": lambda: [rollup.call(signer, pay, id="one"), rollup.resume_call("one"),
                                               rollup.pending_calls()],
        "call with an id": lambda: rollup.call(signer, pay, id=secrets.token_hex(8)),
        "a call to its forget_call": forget,
        "send, again": lambda: rollup.send(signed),
        "call_status": lambda: rollup.call_status(signed),
        "dry_run": lambda: rollup.dry_run(signer, pay),
        "outcome": lambda: rollup.outcome(dsn.transaction_hash(signed)),
        **reads(rollup, me),
        "history, 1": lambda: rollup.history(me, limit=1),
        "history, 100": lambda: rollup.history(me),
        "events, 100": stream,
        "deposit": lambda: rollup.deposit(me, MUTEZ),
        "deposit_token": lambda: rollup.deposit_token(me, TOKEN, 1),
        "force": lambda: rollup.force(rollup.sign(signer, pay)),
        "a withdrawal to its claim": withdraw,
    }

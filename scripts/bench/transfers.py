"""Funds the accounts of examples/payments, and signs tz1 transfers between them, for rollup.py."""

import asyncio
import functools
import hashlib
import json
import random
import sys
import time
from typing import Any

from scripts.localnet.layout import ROOT, LaunchError

sys.path.insert(0, str(ROOT / "clients/python"))
from dsn.address import address_bytes
from dsn.bridge import LOCAL_SOURCE
from dsn.call import Call
from dsn.signers import TezosSigner

BALANCE_MUTEZ = 10**9
MAX_FEE = 2000
LIFETIME_SECONDS = 12 * 3600
# dsn-rollup holds 20,000 operations that are not final.
DEPOSITS_AT_ONCE = 5000
DEPOSIT_CONNECTIONS = 32
PATIENCE_SECONDS = 300


class Connection:
    """HTTP/1.1 with little CPU time, because the load shares the machine with the programs."""

    def __init__(self, port: int) -> None:
        self.port = port
        self.streams: tuple[asyncio.StreamReader, asyncio.StreamWriter] | None = None

    def close(self) -> None:
        if self.streams:
            self.streams[1].close()
        self.streams = None

    async def ask(self, path: str, body: bytes = b"") -> tuple[int, Any]:
        """The status and the JSON. The status is 0 if the connection broke."""
        try:
            reader, writer = self.streams = self.streams or await asyncio.open_connection("127.0.0.1", self.port)
            writer.write(f"{'POST' if body else 'GET'} {path} HTTP/1.1\r\nHost: 127.0.0.1\r\n"
                         f"Content-Length: {len(body)}\r\n\r\n".encode() + body)
            head = (await reader.readuntil(b"\r\n\r\n")).lower()
            answer = await reader.readexactly(int(head.split(b"content-length:")[1].split()[0]))
        except (OSError, asyncio.IncompleteReadError) as error:
            self.close()
            return 0, str(error)
        return int(head.split()[1]), json.loads(answer)

    async def insist(self, path: str, body: bytes = b"") -> tuple[int, Any]:
        """Asks again while the server is busy or away. Only for requests that are safe to repeat."""
        deadline = time.monotonic() + PATIENCE_SECONDS
        while (answer := await self.ask(path, body))[0] in (0, 429, 503, 504):
            if time.monotonic() > deadline:
                raise LaunchError(f"{path}: no answer in {PATIENCE_SECONDS} s: {answer[1]}")
            await asyncio.sleep(0.1)
        return answer


@functools.cache
def account(number: int) -> TezosSigner:
    return TezosSigner(hashlib.sha256(str(number).encode()).digest())


async def wait_for_deposits(count: int, sequencer_port: int) -> str:
    """Until the sequencer has applied so many. Returns the rollup's address."""
    sequencer, applied, deadline = Connection(sequencer_port), -1, 0.0
    while (rollup := (await sequencer.insist("/v1/rollup"))[1])["bridge"]["applied"] < count:
        if rollup["bridge"]["applied"] > applied:
            applied, deadline = rollup["bridge"]["applied"], time.monotonic() + PATIENCE_SECONDS
        if time.monotonic() > deadline:
            raise LaunchError(f"the sequencer stays at {applied} of {count} deposits")
        await asyncio.sleep(0.2)
    sequencer.close()
    return str(rollup["address"])


async def fund(accounts: int, rollup_port: int, sequencer_port: int) -> None:
    """Deposits for each account, and waits until the sequencer has all."""

    async def deposit(l1: Connection, receivers: range) -> None:
        for receiver in map(account, receivers):
            fields = {"source": LOCAL_SOURCE, "data": address_bytes(receiver.address).hex(), "mutez": BALANCE_MUTEZ}
            status, answer = await l1.ask("/l1/deposit", json.dumps(fields).encode())
            if status != 200:
                raise LaunchError(f"the deposit for {receiver.address}: {answer}")
        l1.close()

    for first in range(0, accounts, DEPOSITS_AT_ONCE):
        await wait_for_deposits(first - DEPOSITS_AT_ONCE, sequencer_port)
        print(f"bench: {first:,} of {accounts:,} deposits sent", file=sys.stderr, flush=True)
        receivers = range(accounts)[first:first + DEPOSITS_AT_ONCE]
        await asyncio.gather(*(deposit(Connection(rollup_port), receivers[i::DEPOSIT_CONNECTIONS])
                               for i in range(DEPOSIT_CONNECTIONS)))
    await wait_for_deposits(accounts, sequencer_port)


def sign(accounts: int, rollup: str, count: int) -> list[bytes]:
    """Sender and receiver are uniformly random."""
    chance, expires = random.Random(count), int(time.time()) + LIFETIME_SECONDS
    pairs = (map(account, chance.sample(range(accounts), 2)) for _ in range(count))
    return [Call(rollup, f"pay 1.5 tez to {to.address}", chance.getrandbits(64), expires, MAX_FEE).signed_by(sender)
            for sender, to in pairs]

"""Operations on L1 for the bridge, and the status of withdrawals. docs/rollup/bridge.md."""

from __future__ import annotations

import json
import re
import struct
from collections.abc import Callable
from dataclasses import dataclass
from typing import Any

from dsn.address import address_bytes, address_text
from dsn.errors import Error
from dsn.server import Server

MUTEZ_MIN = 1_000_000  # of a deposit; also the fee of a forced transaction
TRANSACTION_BYTES_MAX = 4000
MESSAGE_WITHDRAWALS_MAX = 16
OUTBOX_LEVELS = 151_200  # for which L1 keeps a message executable
LOCAL_SOURCE = "tz1KqTpEZ7Yob7QbPE4Hy4Wo8fHG8LhKxZSx"  # every account of the local L1 has unlimited tez

# The content of a manager operation as Tezos' RPC has it, without source, fee, counter and limits.
Operation = dict[str, Any]
# Signs and injects an operation, and returns when L1 has included it.
Send = Callable[[Operation], object]


@dataclass(frozen=True)
class WithdrawalStatus:
    id: str
    amount: int  # in mutez
    to: str
    status: str  # queued, pending, executable, expired, executed, or sent if only a rollup node could tell which
    outbox_level: int | None = None
    message_index: int | None = None


def contract_call(contract: str, entrypoint: str, mutez: int, value: Any) -> Operation:
    return {"kind": "transaction", "destination": contract, "amount": str(mutez),
            "parameters": {"entrypoint": entrypoint, "value": value}}


def into_rollup(rollup: str, data: bytes) -> Any:
    return {"prim": "Pair", "args": [{"string": rollup}, {"bytes": data.hex()}]}


def deposit_operation(contract: str, rollup: str, receiver: str, mutez: int) -> Operation:
    if type(mutez) is not int or not MUTEZ_MIN <= mutez < 1 << 62:
        raise ValueError(f"mutez: expected an integer of at least {MUTEZ_MIN}, got {mutez!r}")
    return contract_call(contract, "deposit", mutez, into_rollup(rollup, address_bytes(receiver)))


def force_operation(contract: str, rollup: str, transaction: bytes) -> Operation:
    if not 0 < len(transaction) <= TRANSACTION_BYTES_MAX:
        raise ValueError(f"transaction: expected 1 to {TRANSACTION_BYTES_MAX} bytes, got {len(transaction)}")
    return contract_call(contract, "force", MUTEZ_MIN, into_rollup(rollup, transaction))


def claim_operation(contract: str, owner: str) -> Operation:
    if address_bytes(owner)[0] > 1:
        raise ValueError(f"owner: expected an address on Tezos, got {owner}")
    return contract_call(contract, "claim", 0, {"string": owner})


class RollupNode:
    """An Octez rollup node, or the local one, which also stands in for L1. It never gets the rollup's token."""

    def __init__(self, url: str, timeout: float) -> None:
        self.server, self.timeout = Server(url), timeout

    def post_to_local_l1(self, name: str, body: dict[str, Any]) -> None:
        """Once: a repeated deposit would be a second deposit."""
        self.server.call(f"/l1/{name}", dict, self.timeout, json.dumps(body).encode())

    def send_locally(self, operation: Operation) -> None:
        name, value = operation["parameters"]["entrypoint"], operation["parameters"]["value"]
        if name == "claim":
            self.post_to_local_l1(name, {"source": value["string"]})
        else:
            self.post_to_local_l1(name, {"source": LOCAL_SOURCE, "data": value["args"][1]["bytes"],
                                         "mutez": int(operation["amount"])})

    def message_status(self, level: int, index: int) -> str:
        def read(outboxes: Any) -> str | None:
            return next((str(outbox["status"]) for outbox in outboxes if outbox["outbox_level"] == level
                         for message in outbox["messages"] if message["message_index"] == index), None)

        head = self.server.call("/global/block/head/level", int, self.timeout)
        if status := self.server.call(f"/local/outbox/pending?outbox_level={level}", read, self.timeout):
            return "expired" if status == "lost" else status
        # A node also omits a message that it has not processed yet, or that expired long ago.
        return "executed" if 0 <= head - level < OUTBOX_LEVELS else "sent"

    def execute_operation(self, rollup: str, withdrawal: WithdrawalStatus) -> Operation:
        def read(said: Any) -> Operation:
            return {"kind": "smart_rollup_execute_outbox_message", "rollup": rollup,
                    "cemented_commitment": str(said["commitment"]), "output_proof": str(said["proof"])}

        path = f"/global/block/head/helpers/proofs/outbox/{withdrawal.outbox_level}/messages"
        return self.server.call(f"{path}?index={withdrawal.message_index}", read, self.timeout)


def withdrawal_number(name: str) -> int:
    if not (match := re.fullmatch("withdrawal-([1-9][0-9]{0,18})", name)):
        raise ValueError(f"id: expected withdrawal-N, got {name!r}")
    return int(match[1])


def read_withdrawal(name: str, optimistic: Callable[[str], bytes | None], final: Callable[[str], bytes | None],
                    node: RollupNode | None) -> WithdrawalStatus:
    """The two functions read the rollup's state. docs/rollup/storage.md has the paths."""
    number = withdrawal_number(name)
    settled = final(f"/withdrawals/{number}")
    value = settled or optimistic(f"/withdrawals/{number}")
    if value is None or len(value) != 30:
        raise Error(f"{name}: the rollup has no such withdrawal")
    amount, to = int.from_bytes(value[22:], "little"), address_text(value[:22])
    for first in range(number, max(number - MESSAGE_WITHDRAWALS_MAX, 0), -1) if settled else ():
        message = final(f"/withdrawals/{first}/message")
        if message is None or len(message) != 12:
            continue
        count, level, index = struct.unpack("<III", message)
        if number >= first + count:
            break
        if final(f"/withdrawals/{first}/paid") is not None:
            return WithdrawalStatus(name, amount, to, "executed", level, index)
        return WithdrawalStatus(name, amount, to, node.message_status(level, index) if node else "sent", level, index)
    return WithdrawalStatus(name, amount, to, "queued")

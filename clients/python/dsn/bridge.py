"""Operations on L1 for the bridge, and the status of withdrawals. docs/spec/kernel.md#the-bridge."""

from __future__ import annotations

import json
import re
import struct
from collections.abc import Callable
from dataclasses import dataclass
from typing import Any

from dsn.address import address_bytes, address_or_hex
from dsn.errors import Error
from dsn.server import Origin, Server
from dsn.tokens import LIMIT, TICKET, TOKEN_BYTES, Ticket, token_bytes, token_text

MUTEZ_MIN = 1_000_000  # of a deposit; also the fee of a forced transaction
TOKEN_FEE_MUTEZ = 100_000  # of a token's deposit
TRANSACTION_BYTES_MAX = 4000
MESSAGE_WITHDRAWALS_MAX = 16
OUTBOX_LEVELS = 151_200  # for which L1 keeps a message executable
LOCAL_SOURCE = "tz1KqTpEZ7Yob7QbPE4Hy4Wo8fHG8LhKxZSx"  # every account of the local L1 has unlimited tez

# The content of a manager operation as Tezos' RPC has it, without source, fee, counter and limits.
Operation = dict[str, Any]
# Signs and injects an operation, and returns when L1 has included it.
Send = Callable[[Operation], object]
# The same for several, as one batch: all take effect or none.
SendBatch = Callable[[list[Operation]], object]


@dataclass(frozen=True)
class WithdrawalStatus:
    id: str
    amount: int  # in mutez, or in the token's smallest unit
    to: str
    status: str  # queued, pending, executable, expired, executed, or sent if only a rollup node could tell which
    outbox_level: int | None = None
    message_index: int | None = None
    token: str | None = None  # None for tez


def contract_call(contract: str, entrypoint: str, mutez: int, value: Any) -> Operation:
    return {"kind": "transaction", "destination": contract, "amount": str(mutez),
            "parameters": {"entrypoint": entrypoint, "value": value}}


def pair(*values: Any) -> Any:
    return {"prim": "Pair", "args": list(values)}


def into_rollup(rollup: str, data: bytes, *more: Any) -> Any:
    return pair({"string": rollup}, {"bytes": data.hex()}, *more)


def tezos_address(name: str, address: str | None) -> Any:
    if address is None or address_bytes(address)[0] > 1:
        raise ValueError(f"{name}: expected an address on Tezos, got {address}")
    return {"string": address}


def deposit_operation(contract: str, rollup: str, receiver: str, mutez: int) -> Operation:
    if type(mutez) is not int or not MUTEZ_MIN <= mutez < 1 << 62:
        raise ValueError(f"mutez: expected an integer of at least {MUTEZ_MIN}, got {mutez!r}")
    return contract_call(contract, "deposit", mutez, into_rollup(rollup, address_bytes(receiver)))


def deposited_token(token: str | Ticket, amount: int) -> str:
    """The token's text. Raises ValueError if either argument is invalid."""
    if type(amount) is not int or not 0 < amount < LIMIT:
        raise ValueError(f"amount: expected an integer from 1 to 2^120 - 1, got {amount!r}")
    return token.token if isinstance(token, Ticket) else token_text(token_bytes(token))


def deposit_token_operations(contract: str, rollup: str, receiver: str, token: str | Ticket, amount: int,
                             source: str | None) -> list[Operation]:
    """The bridge is an operator of the source's FA2 token only within this batch."""
    text, owner = deposited_token(token, amount), tezos_address("source", source)

    def deposit(entrypoint: str, *what: Any) -> Operation:
        value = into_rollup(rollup, address_bytes(receiver), owner, *what)
        return contract_call(contract, entrypoint, TOKEN_FEE_MUTEZ, value)

    if isinstance(token, Ticket):
        return [deposit("announce_ticket"), token.transfer(amount, contract, "deposit_ticket")]
    if token_bytes(text)[:1] == TICKET:
        raise ValueError("token: expected a Ticket, because a ticket's text lacks its contents")
    fa2, token_id = text.split(":")
    operator = pair(owner, {"string": contract}, {"int": token_id})
    add, remove = (contract_call(fa2, "update_operators", 0, [{"prim": side, "args": [operator]}])
                   for side in ("Left", "Right"))
    return [add, deposit("deposit_fa2", {"string": fa2}, {"int": token_id}, {"int": str(amount)}), remove]


def check_takes_tokens(tezos: Server, contract: str, timeout: float) -> None:
    path = f"/chains/main/blocks/head/context/contracts/{contract}/entrypoints"
    if not tezos.call(path, lambda said: "deposit_fa2" in said["entrypoints"], timeout):
        raise Error(f"the bridge {contract} takes only tez: tokens need version 3 of the contract")


def force_operation(contract: str, rollup: str, transaction: bytes) -> Operation:
    if not 0 < len(transaction) <= TRANSACTION_BYTES_MAX:
        raise ValueError(f"transaction: expected 1 to {TRANSACTION_BYTES_MAX} bytes, got {len(transaction)}")
    return contract_call(contract, "force", MUTEZ_MIN, into_rollup(rollup, transaction))


def claim_operation(contract: str, owner: str, token: str | None = None) -> Operation:
    address = tezos_address("owner", owner)
    if token is None:
        return contract_call(contract, "claim", 0, address)
    return contract_call(contract, "claim_token", 0, pair(address, {"bytes": token_bytes(token).hex()}))


class RollupNode:
    """An Octez rollup node, or the local one, which also stands in for L1. It never gets the rollup's token."""

    def __init__(self, url: str, timeout: float, rollup: Callable[[], str] | None = None) -> None:
        self.server, self.timeout, self.rollup = Server(url), timeout, rollup

    def check_rollup(self) -> None:
        if self.rollup is None:
            return
        found = self.server.call("/global/smart_rollup_address", str, self.timeout)
        Origin("rollup", self.rollup()).check(self.server.url, found)

    def read_item(self, number: int) -> str | None:
        """An item at L1's head in hex, without its level, which a reorganisation can change."""
        path = f"/global/block/head/durable/wasm_2_0_0/value?key=/log/{number}"
        return self.server.call(path, lambda said: None if said is None else str(said[8:]), self.timeout)

    def post_to_local_l1(self, name: str, body: dict[str, Any]) -> None:
        """Once: a repeated deposit would be a second deposit."""
        self.server.call(f"/l1/{name}", dict, self.timeout, json.dumps(body).encode())

    def send_locally(self, operation: Operation, source: str = LOCAL_SOURCE) -> None:
        name, value = operation["parameters"]["entrypoint"], operation["parameters"]["value"]
        if name == "claim":
            self.post_to_local_l1(name, {"source": value["string"]})
        elif name == "claim_token":
            owner, token = value["args"][0]["string"], bytes.fromhex(value["args"][1]["bytes"])
            self.post_to_local_l1("claim", {"source": owner, "token": token_text(token)})
        else:
            self.post_to_local_l1(name, {"source": source, "data": value["args"][1]["bytes"],
                                         "mutez": int(operation["amount"])})

    def deposit_token_locally(self, receiver: str, token: str, amount: int, source: str | None) -> None:
        self.post_to_local_l1("deposit", {"source": source or LOCAL_SOURCE, "data": address_bytes(receiver).hex(),
                                          "token": token, "amount": str(amount)})

    def message_status(self, level: int, index: int) -> str:
        def read(outboxes: Any) -> str | None:
            return next((str(outbox["status"]) for outbox in outboxes if outbox["outbox_level"] == level
                         for message in outbox["messages"] if message["message_index"] == index), None)

        self.check_rollup()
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


def stored_withdrawal(number: int, read: Callable[[str], bytes | None]) -> bytes | None:
    """A call that failed leaves its withdrawals behind, with numbers above the count."""
    count = int.from_bytes(read("/state/withdrawals") or b"", "big")
    return read(f"/withdrawals/{number}") if number <= count else None


def read_withdrawal(name: str, optimistic: Callable[[str], bytes | None], final: Callable[[str], bytes | None],
                    node: RollupNode | None) -> WithdrawalStatus:
    """The two functions read the rollup's state. docs/spec/kernel.md#durable-storage has the paths."""
    number = withdrawal_number(name)
    settled = stored_withdrawal(number, final)
    value = settled or stored_withdrawal(number, optimistic)
    if value is None or len(value) not in (30, 30 + TOKEN_BYTES + 16):
        raise Error(f"{name}: the rollup has no such withdrawal")
    token = token_text(value[30:-16]) if len(value) > 30 else None
    amount, to = int.from_bytes(value[-16:] if token else value[22:], "little"), address_or_hex(value[:22])
    for first in range(number, max(number - MESSAGE_WITHDRAWALS_MAX, 0), -1) if settled else ():
        message = final(f"/withdrawals/{first}/message")
        if message is None or len(message) != 12:
            continue
        count, level, index = struct.unpack("<III", message)
        if number >= first + count:
            break
        is_paid = final(f"/withdrawals/{first}/paid") is not None
        status = "executed" if is_paid else node.message_status(level, index) if node else "sent"
        return WithdrawalStatus(name, amount, to, status, level, index, token)
    return WithdrawalStatus(name, amount, to, "queued", token=token)

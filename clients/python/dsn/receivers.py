"""Checks the receiver of a deposit or of an action before anything is signed or sent. A kernel cannot ask other chains,
and older kernels check less. docs/build/calls.md has the rules, which `dsn` and the JavaScript client share."""

from __future__ import annotations

import json
import re
from collections.abc import Callable
from dataclasses import dataclass
from typing import Any

from dsn.address import ETHEREUM_TAG, address_bytes
from dsn.errors import Unreachable
from dsn.outcome import BridgeInfo, Info
from dsn.server import Server

CANNOT_SIGN = "the receiver cannot sign calls: "
# Words of an action that have a checksum.
ADDRESS = re.compile("0x[0-9a-fA-F]{40}|(tz[1-57a]|KT1).{33}")
# A receiver of this length and prefix is meant as an address. Others may be names that the application knows.
NEAR_ADDRESS = re.compile("(?=0x|tz[1-57a]|KT1|sr1).{30,50}")
# No code, or that of an account with a key that has delegated to a contract (EIP-7702).
KEY_ACCOUNT_CODE = re.compile("0x(ef0100[0-9a-f]{40})?")
# Written by scripts/fingerprints.py.
SPELLED_BURN_ADDRESSES = [
    address_bytes("tz1burnburnburnburnburnburnburjAYjjX"),
    address_bytes("tz1ZZZZZZZZZZZZZZZZZZZZZZZZZZZZNkiRg"),
    address_bytes("0xdead000000000000000042069420694206942069"),
    address_bytes("0xeeeeeeeeeeeeeeeeeeeeeeeeeeeeeeeeeeeeeeee"),
    address_bytes("0xffffffffffffffffffffffffffffffffffffffff"),
]
# End of the burn addresses.


def refuse(receiver: str, problem: str) -> ValueError:
    return ValueError(f"receiver {receiver}: {problem}")


def is_burn_address(data: bytes) -> bool:
    """Finding a key for a hash that begins with 16 zero bytes takes 2^128 attempts."""
    return data in SPELLED_BURN_ADDRESSES or (data[0] != 1 and not any(data[2:18]))


@dataclass(frozen=True)
class Receivers:
    """Its methods raise ValueError for a receiver that is refused, and Error if a node gives no answer."""

    any_receiver: bool
    tezos: Server | None
    ethereum_url: str | None
    timeout: float

    def check_deposit(self, info: Info, receiver: str) -> None:
        data = address_bytes(receiver)
        if self.any_receiver:
            return
        scheme = "ethereum" if data[:2] == ETHEREUM_TAG else receiver[:3]
        if info.wallets and scheme not in info.wallets:
            cause = "it is a contract" if scheme == "KT1" else "this rollup accepts no wallet of its kind"
            raise refuse(receiver, CANNOT_SIGN + cause)
        if is_burn_address(data):
            raise refuse(receiver, CANNOT_SIGN + "it is a burn address")
        if scheme == "ethereum" and self.ethereum_url and self._is_contract(self.ethereum_url, receiver):
            raise refuse(receiver, CANNOT_SIGN + "it is an Ethereum contract, such as a smart-contract wallet")

    def check_action(self, info: Info, action: str) -> None:
        """The checksum of each address, and the receiver of "pay ... to" and "withdraw ... to"."""
        for word in re.findall("[0-9a-zA-Z]+", action):
            if ADDRESS.fullmatch(word):
                address_bytes(word)
        transfer = re.match("(pay|withdraw)(?= ).*? to ([0-9a-zA-Z]*)", action)
        if self.any_receiver or not transfer or not NEAR_ADDRESS.fullmatch(transfer[2]):
            return
        if transfer[1] == "pay":
            self.check_deposit(info, transfer[2])
        else:
            token = re.search(r" of (KT1\w{33}:\S+)", action)
            self._check_payout(info, transfer[2], token[1] if token else "")

    def check_forced(self, bridge: BridgeInfo, action: str, read_kinds: Callable[[], bytes | None]) -> None:
        """Forcing costs 1 tez, also if the kernel refuses the withdrawal. `read_kinds` reads /state/kinds."""
        withdrawal = re.match("withdraw(?= ).*? to (tz[7a][0-9a-zA-Z]{33})", action)
        if self.any_receiver or not withdrawal:
            return
        if not bridge.refunds_all_accounts:
            raise refuse(withdrawal[1], "the rollup's kernel or sequencer predates this kind of account")
        if not int.from_bytes(read_kinds() or b"", "little") >> address_bytes(withdrawal[1])[1] & 1:
            raise refuse(withdrawal[1], "the kernel has not seen this kind of account on L1 yet, and would refuse the "
                                        "withdrawal; first deposit from such an account")

    def _check_payout(self, info: Info, receiver: str, token: str) -> None:
        data = address_bytes(receiver)
        is_fa2 = bool(token) and ":ticket:" not in token
        if data[0] > 1:
            raise refuse(receiver, "the receiver is no address on Tezos")
        if is_burn_address(data):
            raise refuse(receiver, "the receiver is a burn address")
        if receiver.startswith("tz5"):
            raise refuse(receiver, "the receiver is a tz5 account, which Tezos abolishes")
        if info.bridge and receiver == info.bridge.contract:
            raise refuse(receiver, "the receiver is the bridge, which cannot claim")
        if is_fa2 and token.startswith(receiver):
            raise refuse(receiver, "the receiver is the token's own contract")
        if data[0] == 1 and not self.tezos and info.rewinds is None:  # `dsn dev` has no contracts to ask
            raise refuse(receiver, "could not check that this contract can receive: that needs tezos_url")
        if data[0] == 1 and self.tezos:
            # The bridge pays tez and tickets to the default entrypoint. An FA2 token calls no receiver.
            found, wanted = self._default_type(self.tezos, receiver), "ticket" if token else "unit"
            if not is_fa2 and found != wanted:
                raise refuse(receiver, f"the receiver's default entrypoint takes no {wanted}")

    def _is_contract(self, url: str, address: str) -> bool:
        def read(said: Any) -> bool:
            if not str(said["result"]).startswith("0x"):
                raise ValueError("no result for eth_getCode")
            return not KEY_ACCOUNT_CODE.fullmatch(said["result"])

        node = Server(url)
        node.headers["Content-Type"] = "application/json"
        request = {"jsonrpc": "2.0", "id": 1, "method": "eth_getCode", "params": [address.lower(), "latest"]}
        return node.call("", read, self.timeout, json.dumps(request).encode())

    def _default_type(self, tezos: Server, contract: str) -> str:
        path = f"/chains/main/blocks/head/context/contracts/{contract}/entrypoints/default"
        try:
            return tezos.call(path, lambda said: str(said["prim"]), self.timeout)
        except Unreachable as failure:
            if f"{path}: 404 " in str(failure):  # Octez sends it without a body
                raise refuse(contract, "the receiver does not exist on L1") from failure
            raise

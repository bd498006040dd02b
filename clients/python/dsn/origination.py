"""Whether a bridge has the code of bridge_v4.tz, which discards the storage that its originator chose."""

from __future__ import annotations

import hashlib
import json
import time
from dataclasses import dataclass
from typing import Any

from dsn.deposit_checks import refuse, warn
from dsn.errors import Error, Unreachable
from dsn.server import Server

# The SHA-256 of the JSON that L1 has as the contract's `code`, without any white space.
FINGERPRINT = "f05224708e23b624ea7eb4c6eb2088f03d8af411390c0192268c51065a003407"
CODE_ATTEMPTS = 3
CODE_PAUSE_SECONDS = 0.2
CONTRACTS_PATH = "/chains/main/blocks/head/context/contracts"


@dataclass(frozen=True)
class Origination:
    verdict: str  # empty, foreign or unknown
    reason: str  # one line for the user


class Unanswered(Origination):
    """L1 has the contract, and each request for its code failed. Hostile code could cause that, so deposits stop."""


def fingerprint_of(script: Any) -> str:
    text = json.dumps(script["code"], separators=(",", ":")).replace(" ", "")
    return hashlib.sha256(text.encode()).hexdigest()


class Originations:
    def __init__(self, tezos: Server | None, timeout: float, allow_foreign: bool = False) -> None:
        self._tezos, self._timeout, self._allow_foreign = tezos, timeout, allow_foreign

    def inspect(self, contract: str) -> Origination:
        def unknown(reason: str) -> Origination:
            return Origination("unknown", f"could not check that {contract} started empty: {reason}")

        def foreign(what: str) -> Origination:
            return Origination("foreign", f"{contract} has {what}, so its originator may be able to take deposits")

        if self._tezos is None:
            return unknown("that needs tezos_url")
        found = self._fingerprint(self._tezos, contract)
        if found == FINGERPRINT:
            return Origination("empty", f"{contract} is version 4, which always starts empty")
        if isinstance(found, str):
            return foreign("foreign code or a version before 4")
        if not self._exists(self._tezos, contract):
            return unknown("the L1 node does not show its code")
        # An originator can write code that is too deep for a JSON parser.
        if isinstance(found.__cause__, (RecursionError, LookupError, TypeError)):
            return foreign("unreadable code")
        return Unanswered("unknown", unknown(f"the request for its code failed; try again ({found})").reason)

    def require(self, contract: str) -> None:
        """Before a deposit. Raises Error for any other code, and logs a warning if the code is unknown."""
        origination = self.inspect(contract)
        if isinstance(origination, Unanswered) and not self._allow_foreign:
            raise Unreachable(origination.reason)
        if origination.verdict == "foreign":
            refuse(origination.reason, self._allow_foreign, "allow_foreign_bridge")
        if origination.verdict == "unknown":
            warn(origination.reason)

    def _fingerprint(self, tezos: Server, contract: str) -> str | Error:
        """Repeats a request that gives no code."""
        for attempt in range(CODE_ATTEMPTS):
            time.sleep(CODE_PAUSE_SECONDS if attempt else 0)
            try:
                return tezos.call(f"{CONTRACTS_PATH}/{contract}/script", fingerprint_of, self._timeout)
            except Error as error:
                failure = error
        return failure

    def _exists(self, tezos: Server, contract: str) -> bool:
        try:
            tezos.call(f"{CONTRACTS_PATH}/{contract}/balance", int, self._timeout)
        except Error:
            return False
        return True

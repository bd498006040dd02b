"""Whether a bridge's contract started with empty big maps. cli/bridge/origination.c explains the steps."""

from __future__ import annotations

import hashlib
import json
import time
from collections.abc import Callable
from dataclasses import dataclass
from typing import Any

from dsn.deposit_checks import refuse
from dsn.errors import Error, Unreachable
from dsn.server import Server

# Written by scripts/fingerprints.py.
VERSIONS = {
    "5fc0b3e11ee1569ecd7e6012f9274bde96d575c4256323b249336ae24f3151cf": 1,
    "36368f7eba657eadd4967404bfbf62edec8fb9e6435f48d3bba912e560d447c8": 2,
    "9b7372d9af80417a0326925b7aec9718c41f2e93f123ab55c36da78cdc4ab455": 3,
    "f05224708e23b624ea7eb4c6eb2088f03d8af411390c0192268c51065a003407": 4,
}
DISCARDS_STORAGE = 4  # the first version that does
# End of the fingerprints.
COPIES_MAX = 16  # of a big map that are followed: one for each contract that passed it on
CODE_ATTEMPTS = 3
CODE_PAUSE_SECONDS = 0.2
BLOCKS_PATH = "/chains/main/blocks"


@dataclass(frozen=True)
class Origination:
    verdict: str  # empty, planted, foreign or unknown
    reason: str  # one line for the user


def unknown(contract: str, reason: str) -> Origination:
    return Origination("unknown", f"could not check that {contract} started empty: {reason}")


def unsafe(verdict: str, contract: str, what: str) -> Origination:
    return Origination(verdict, f"{contract} has {what}, so its originator may be able to take deposits")


def version_of(script: Any) -> int:
    """0 for any other code."""
    text = json.dumps(script["code"], separators=(",", ":")).replace(" ", "")
    return VERSIONS.get(hashlib.sha256(text.encode()).hexdigest(), 0)


def is_new_and_empty(big_map: Any, temporary: dict[str, Any]) -> bool:
    """A factory makes a temporary map, and the origination copies it."""
    for _ in range(COPIES_MAX + 1):
        if big_map is None or big_map["diff"].get("updates") != []:
            return False
        if big_map["diff"]["action"] == "alloc":
            return True
        big_map = temporary.get(big_map["diff"].get("source"))
    return False


def started_empty(operations: Any, contract: str) -> bool | None:
    """None if the block lacks the origination."""
    for content in (content for operation in operations for content in operation["contents"]):
        metadata = content.get("metadata", {})
        steps = [(content["kind"], metadata.get("operation_result", {}))]
        steps += [(step["kind"], step["result"]) for step in metadata.get("internal_operation_results", [])]
        temporary = {each["id"]: each for _, result in reversed(steps) for each in result.get("lazy_storage_diff", [])
                     if each["id"].startswith("-")}
        for kind, result in steps:
            found = kind, result.get("status"), result.get("originated_contracts")
            if found == ("origination", "applied", [contract]) and (maps := result.get("lazy_storage_diff")):
                return all(is_new_and_empty(each, temporary) for each in maps)
    return None


class Originations:
    """An earlier version counts as foreign code. With `allow_foreign`, it is judged by its origination instead."""

    def __init__(self, tezos: Server | None, timeout: float, allow_foreign: bool = False) -> None:
        self._tezos, self._timeout, self._allow_foreign = tezos, timeout, allow_foreign

    def inspect(self, contract: str) -> Origination:
        if self._tezos is None:
            return unknown(contract, "that needs tezos_url")
        version = self._version(self._tezos, contract)
        if isinstance(version, Error):
            if not self._exists(contract, "head"):
                return unknown(contract, "the L1 node does not show its code")
            # An originator can write code that is too deep for a JSON parser.
            if isinstance(version.__cause__, (RecursionError, LookupError, TypeError)):
                return unsafe("foreign", contract, "unreadable code")
            return unknown(contract, f"the request for its code failed; try again ({version})")
        if version >= DISCARDS_STORAGE:
            return Origination("empty", f"{contract} is version {version}, which always starts empty")
        if version == 0 or not self._allow_foreign:
            return unsafe("foreign", contract, "foreign code or a version before 4")
        is_empty = self._get(f"{self._first_level(contract)}/operations/3", lambda said: started_empty(said, contract))
        if is_empty is None:
            return unknown(contract, "the L1 node has no receipt of its origination; an archive node keeps it")
        if is_empty:
            return Origination("empty", f"{contract} is version {version}, and started with empty big maps")
        return unsafe("planted", contract, "planted storage")

    def require(self, contract: str) -> None:
        """Before a deposit. The override is for code that the user trusts, and not for planted storage, which a node
        that fails could hide."""
        origination = self.inspect(contract)
        if origination.verdict == "foreign" or self._tezos is None:
            refuse(origination.reason, self._allow_foreign, "allow_foreign_bridge")
        elif origination.verdict == "unknown":
            raise Unreachable(origination.reason)
        elif origination.verdict == "planted":
            raise Error(origination.reason)

    def _version(self, tezos: Server, contract: str) -> int | Error:
        """Repeats a request that gives no code."""
        for attempt in range(CODE_ATTEMPTS):
            time.sleep(CODE_PAUSE_SECONDS if attempt else 0)
            try:
                return tezos.call(f"{BLOCKS_PATH}/head/context/contracts/{contract}/script", version_of, self._timeout)
            except Error as error:
                failure = error
        return failure

    def _get(self, path: str, read: Callable[[Any], Any]) -> Any:
        """None if there is no answer, or one of another form."""
        try:
            return self._tezos.call(f"{BLOCKS_PATH}/{path}", read, self._timeout) if self._tezos else None
        except (Error, AttributeError):
            return None

    def _exists(self, contract: str, block: int | str) -> bool:
        return self._get(f"{block}/context/contracts/{contract}/balance", int) is not None

    def _first_level(self, contract: str) -> int:
        """A pruned level or a failed request gives a level that is too high, whose block then lacks the origination."""
        absent, present = 0, self._get("head/header", lambda header: int(header["level"])) or 0
        while present > absent + 1:
            level = (absent + present) // 2
            absent, present = (absent, level) if self._exists(contract, level) else (level, present)
        return present

"""Whether a bridge's contract started with empty big maps. docs/spec/old-formats.md."""

from __future__ import annotations

import hashlib
import json
import time
from collections.abc import Callable
from dataclasses import dataclass
from typing import Any

from dsn.deposit_checks import refuse, warn
from dsn.errors import Error, Unreachable
from dsn.server import Server

# By the SHA-256 of the JSON that L1 has as the contract's `code`, without any white space.
VERSIONS = {
    "5fc0b3e11ee1569ecd7e6012f9274bde96d575c4256323b249336ae24f3151cf": 1,
    "36368f7eba657eadd4967404bfbf62edec8fb9e6435f48d3bba912e560d447c8": 2,
    "9b7372d9af80417a0326925b7aec9718c41f2e93f123ab55c36da78cdc4ab455": 3,
    "f05224708e23b624ea7eb4c6eb2088f03d8af411390c0192268c51065a003407": 4,
}
DISCARDS_STORAGE = 4  # the first version that does
COPIES_MAX = 16  # of a big map that are followed: one for each contract that passed it on
CODE_ATTEMPTS = 3
CODE_PAUSE_SECONDS = 0.2
UNREADABLE = -1  # in place of a version


@dataclass(frozen=True)
class Origination:
    verdict: str  # empty, planted, foreign or unknown
    reason: str  # one line for the user


class Unanswered(Origination):
    """L1 has the contract, and each request for its code failed. Hostile code could cause that, so deposits stop."""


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


def judge_block(operations: Any, contract: str) -> str | None:
    for content in (content for operation in operations for content in operation["contents"]):
        metadata = content.get("metadata", {})
        steps = [(content["kind"], metadata.get("operation_result", {}))]
        steps += [(step["kind"], step["result"]) for step in metadata.get("internal_operation_results", [])]
        temporary = {each["id"]: each for _, result in reversed(steps) for each in result.get("lazy_storage_diff", [])
                     if each["id"].startswith("-")}
        for kind, result in steps:
            is_it = (kind, result.get("status"), result.get("originated_contracts")) == (
                "origination", "applied", [contract])
            if is_it and (maps := result.get("lazy_storage_diff")):
                return "empty" if all(is_new_and_empty(each, temporary) for each in maps) else "planted"
    return None


class Originations:
    """Keeps a verdict once it is certain, because finding an origination takes about log2(level) requests."""

    def __init__(self, tezos: Server | None, timeout: float, allow_foreign: bool = False) -> None:
        self._tezos, self._timeout, self._allow_foreign = tezos, timeout, allow_foreign
        self._certain: dict[str, Origination] = {}
        self._first_levels: dict[str, int] = {}

    def inspect(self, contract: str) -> Origination:
        if contract in self._certain:
            return self._certain[contract]
        # On another branch, a factory can give the same address other code or storage.
        is_final = self._exists(contract, "head~2")
        origination = self._look_up(contract)
        if is_final and origination.verdict in ("empty", "planted"):
            self._certain[contract] = origination
        return origination

    def require(self, contract: str) -> None:
        """Before a deposit. Raises Error for planted storage or foreign code, and logs a warning if that is unknown."""
        origination = self.inspect(contract)
        if isinstance(origination, Unanswered) and not self._allow_foreign:
            raise Unreachable(origination.reason)
        if origination.verdict == "planted":
            raise Error(origination.reason)
        if origination.verdict == "foreign":
            refuse(origination.reason, self._allow_foreign, "allow_foreign_bridge")
        if origination.verdict == "unknown":
            warn(origination.reason)

    def _get(self, path: str, read: Callable[[Any], Any]) -> Any:
        """None if there is no answer, or one of another form."""
        try:
            return self._tezos.call(f"/chains/main/blocks/{path}", read, self._timeout) if self._tezos else None
        except (Error, AttributeError):
            return None

    def _version(self, tezos: Server, contract: str) -> int | Error:
        """Repeats a request that gives no code."""
        path = f"/chains/main/blocks/head/context/contracts/{contract}/script"
        for attempt in range(CODE_ATTEMPTS):
            time.sleep(CODE_PAUSE_SECONDS if attempt else 0)
            try:
                return tezos.call(path, version_of, self._timeout)
            except Error as error:
                failure = error
        # An originator can write code that is too deep for a JSON parser.
        return UNREADABLE if isinstance(failure.__cause__, (RecursionError, LookupError, TypeError)) else failure

    def _exists(self, contract: str, block: int | str) -> bool:
        return self._get(f"{block}/context/contracts/{contract}/balance", int) is not None

    def _first_level(self, contract: str) -> int:
        """A pruned level or a failed request gives a level that is too high, whose block then lacks the origination."""
        last = self._first_levels.get(contract)
        if last and self._exists(contract, last) and not self._exists(contract, last - 1):
            return last
        absent, present = 0, self._get("head/header", lambda header: int(header["level"])) or 0
        while present > absent + 1:
            level = (absent + present) // 2
            if self._exists(contract, level):
                present = level
            else:
                absent = level
        self._first_levels[contract] = present
        return present

    def _look_up(self, contract: str) -> Origination:
        def unknown(reason: str) -> Origination:
            return Origination("unknown", f"could not check that {contract} started empty: {reason}")

        if self._tezos is None:
            return unknown("that needs tezos_url")
        version = self._version(self._tezos, contract)
        if (isinstance(version, Error) or version == UNREADABLE) and not self._exists(contract, "head"):
            return unknown("the L1 node does not show its code")
        if isinstance(version, Error):
            return Unanswered("unknown", unknown(f"the request for its code failed; try again ({version})").reason)
        if version <= 0:
            what = "unreadable code" if version == UNREADABLE else "foreign code"
            return Origination("foreign", f"{contract} has {what}, so its originator may be able to take deposits")
        if version >= DISCARDS_STORAGE:
            return Origination("empty", f"{contract} is version {version}, which always starts empty")
        level = self._first_level(contract)
        verdict = self._get(f"{level}/operations/3", lambda operations: judge_block(operations, contract))
        if verdict is None:
            return unknown("the L1 node has no receipt of its origination; an archive node keeps it")
        planted = "planted storage, so its originator may be able to take deposits"
        how = "empty big maps" if verdict == "empty" else planted
        return Origination(verdict, f"{contract} is version {version}, and started at level {level} with {how}")

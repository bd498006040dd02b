"""Finds the item that an operation on L1 became. docs/spec/kernel.md#forcing."""

from __future__ import annotations

import contextlib
import time
from collections.abc import Callable

from dsn.bridge import RollupNode
from dsn.errors import Refused, Unreachable
from dsn.outcome import BridgeInfo, Outcome

POLL_SECONDS = 0.25
SETTLE_LEVELS = 3  # one block includes an operation, and two more make it final
EARLIER_MAX = 64  # each takes a request


class ItemSearch:
    """Create it before the operation is sent."""

    def __init__(self, log: BridgeInfo, known_final: int, node: RollupNode | None) -> None:
        self._next = max(log.final_items, known_final) + 1
        self._head_items = log.items
        self._doubtful: list[tuple[int, Outcome]] = []  # equal items that may be older than the operation
        self._settled_level: int | None = None
        self._node = node
        self._earlier: list[str] = []  # the items that were not final, as far as the node showed them
        with contextlib.suppress(Refused, Unreachable):
            for number in range(self._next, log.items + 1)[-EARLIER_MAX:]:
                if node and (item := node.read_item(number)):
                    self._earlier.append(item)

    @property
    def place(self) -> str:
        return f"item-{self._doubtful[0][0] if self._doubtful else self._next} or a later one"

    def run(self, read_item: Callable[[int, float], Outcome], read_log: Callable[[float], BridgeInfo],
            matches: Callable[[Outcome], bool], claim: Callable[[int], bool], wait: float) -> Outcome:
        """The readers get the seconds left. `claim` is false for an item that another search has returned."""
        end = time.monotonic() + wait
        while True:
            left = max(end - time.monotonic(), 0)
            log = read_log(left) if self._doubtful else None
            if log is None or self._next <= log.final_items:
                number, outcome = self._next, read_item(self._next, left)
                is_candidate = matches(outcome) and not self._is_earlier(number)
                self._next += 1
                if is_candidate and number <= self._head_items:
                    self._doubtful.append((number, outcome))
                elif is_candidate and claim(number):
                    return outcome
            elif self._is_settled(log):
                number, outcome = self._doubtful.pop()
                if claim(number):
                    return outcome
            elif left > 0:
                time.sleep(POLL_SECONDS)
            else:
                raise Unreachable("the block that may have the operation is not final yet")

    def _is_earlier(self, number: int) -> bool:
        """True if L1 had this final item before the operation was sent."""
        if not self._node or not self._earlier or number > self._head_items:
            return False
        item = self._node.read_item(number)
        if item is None or item not in self._earlier:
            return False
        self._earlier.remove(item)
        return True

    def _is_settled(self, log: BridgeInfo) -> bool:
        """True if no later item can be the operation."""
        self._settled_level = self._settled_level or log.level + SETTLE_LEVELS
        return log.level >= self._settled_level

"""Refuses a deposit that the rollup could keep. docs/build/verify.md#what-every-deposit-checks."""

from __future__ import annotations

import logging
from dataclasses import dataclass

from dsn.address import address_bytes
from dsn.bridge import tezos_address
from dsn.errors import Error
from dsn.outcome import Announcement, BridgeInfo, Halt
from dsn.server import Server

KIND_TZ5 = 4


def refuse(reason: str, is_allowed: bool, option: str) -> None:
    if not is_allowed:
        raise Error(f"{reason}; {option}=True deposits anyway")
    logging.getLogger("dsn").warning("%s", reason)


def check_refund(bridge: BridgeInfo, source: str | None) -> None:
    """The source is also the refund address."""
    if bridge.refunds_all_accounts:
        return
    if source is None:
        raise ValueError("source: expected the account that signs, because this rollup cannot refund every kind")
    tag, kind = address_bytes(tezos_address("source", source)["string"])[:2]
    if tag == 0 and kind > KIND_TZ5:
        raise Error(f"this rollup's kernel or sequencer predates {source[:3]} accounts, so a failed deposit could be "
                    "lost; deposit from a tz1 to tz4 account")


@dataclass(frozen=True)
class DepositChecks:
    """Its methods raise Error for a refusal, also if they cannot tell. The simulated L1 has no real funds, so it
    refuses only what would lose the deposit at once."""

    tezos: Server | None
    timeout: float
    allow_whitelist: bool
    allow_halted: bool
    allow_pending_upgrade: bool = False

    def check_announcements(self, announcements: list[Announcement] | None, is_simulated: bool) -> None:
        def refuse_pending(reason: str, is_allowed: bool) -> None:
            refuse(reason, is_allowed or self.allow_pending_upgrade, "allow_pending_upgrade")

        if announcements is None:
            refuse_pending("could not check whether a new kernel is announced: the sequencer does not say",
                           is_simulated)
        for each in announcements or []:
            if each.kind == "settings":
                refuse_pending("new settings are announced, and a staker whose node cannot follow them cannot defend "
                               "deposits", is_simulated)
            elif each.state == "notice":
                refuse_pending(f"kernel {each.kernel} is announced, and would control all deposits; to leave first, L1 "
                               f"must have your exit before level {each.notice_ends}, in about {each.seconds_left} s",
                               is_simulated)
            else:
                refuse_pending(f"the notice of kernel {each.kernel} has ended, so that kernel can take a new deposit "
                               "before any exit", False)

    def check_halt(self, halt: Halt | None, is_simulated: bool) -> None:
        if halt is not None:
            refuse(halt.reason, self.allow_halted or (is_simulated and halt.cause == "handover"), "allow_halted")

    def check_whitelist(self, rollup: str) -> None:
        if reason := self._doubt_whitelist(rollup):
            refuse(reason, self.allow_whitelist, "allow_whitelist")

    def _doubt_whitelist(self, rollup: str) -> str | None:
        if self.tezos is None:
            return f"could not check who may stake on {rollup}: that needs tezos_url"
        path = f"/chains/main/blocks/head/context/smart_rollups/smart_rollup/{rollup}/whitelist"
        try:
            is_public = self.tezos.call(path, lambda said: said is None, self.timeout)
        except Error:
            return f"could not check who may stake on {rollup}: the L1 node does not show its whitelist"
        return None if is_public else f"{rollup} has a whitelist of stakers, who can take all deposits"

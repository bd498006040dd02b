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


def warn(reason: str) -> None:
    logging.getLogger("dsn").warning("%s", reason)


def refuse(reason: str, is_allowed: bool, option: str) -> None:
    if not is_allowed:
        raise Error(f"{reason}; {option}=True deposits anyway")
    warn(reason)


def check_refund(bridge: BridgeInfo, source: str | None) -> None:
    """The source is also the refund address."""
    if source is None or bridge.refunds_all_accounts:
        return
    tag, kind = address_bytes(tezos_address("source", source)["string"])[:2]
    if tag == 0 and kind > KIND_TZ5:
        raise Error(f"this rollup's kernel or sequencer predates {source[:3]} accounts, so a failed deposit could be "
                    "lost; deposit from a tz1 to tz4 account")


@dataclass(frozen=True)
class DepositChecks:
    """Its methods raise Error for a refusal, and log a warning if they cannot tell."""

    tezos: Server | None
    timeout: float
    allow_whitelist: bool
    allow_halted: bool
    allow_pending_upgrade: bool = False

    def check_announcements(self, announcements: list[Announcement] | None) -> None:
        """Forced exits work under any settings, so only a new kernel is a reason to refuse."""
        if announcements is None:
            warn("could not check whether a new kernel is announced: the sequencer does not say")
        for each in announcements or []:
            if each.kind == "settings":
                warn("new settings are announced; a staker whose node cannot follow them cannot defend deposits")
            elif each.state == "notice":
                warn(f"kernel {each.kernel} is announced, and would control all deposits; to leave first, "
                     f"L1 must have your exit before level {each.notice_ends}, in about {each.seconds_left} s")
            else:
                refuse(f"the notice of kernel {each.kernel} has ended, so that kernel can take a new deposit before "
                       "any exit", self.allow_pending_upgrade, "allow_pending_upgrade")

    def check_halt(self, halt: Halt | None) -> None:
        if halt is None:
            return
        if halt.cause == "handover":  # deposits and exits run, and the operator can end it
            warn(halt.reason)
        else:
            refuse(halt.reason, self.allow_halted, "allow_halted")

    def check_whitelist(self, rollup: str) -> None:
        if self.tezos is None:
            warn(f"could not check who may stake on {rollup}: that needs tezos_url")
            return
        path = f"/chains/main/blocks/head/context/smart_rollups/smart_rollup/{rollup}/whitelist"
        try:
            is_public = self.tezos.call(path, lambda said: said is None, self.timeout)
        except Error:
            warn(f"could not check who may stake on {rollup}: the L1 node does not show its whitelist")
            return
        if not is_public:
            refuse(f"{rollup} has a whitelist of stakers, who can take all deposits", self.allow_whitelist,
                   "allow_whitelist")

"""What the rollup API answers, as typed values. docs/reference/http.md describes each field."""

from __future__ import annotations

from dataclasses import dataclass, field
from typing import Any


@dataclass(frozen=True)
class Event:
    name: str
    fields: dict[str, str]  # numbers are in decimal


@dataclass(frozen=True)
class Deposit:
    amount: int  # in mutez, or in the token's smallest unit
    receiver: str  # an address, or else hex
    token: str | None = None  # None for tez


@dataclass(frozen=True)
class Withdrawal:
    id: str  # withdrawal-N
    amount: int  # in mutez, or in the token's smallest unit
    to: str
    token: str | None = None  # None for tez


@dataclass(frozen=True)
class Timer:
    id: int
    time: int  # for which it was set, in ms since 1970
    data: bytes


@dataclass(frozen=True)
class RowChange:
    table: str
    key: dict[str, Any] | None  # None: the table has lost all its rows
    value: dict[str, Any] | None  # None: the row is deleted


@dataclass(frozen=True)
class Outcome:
    id: str
    kind: str  # transaction, forced, deposit, end_block, timer or migration
    status: str  # applied, failed, refused or duplicate
    cause: str  # "none" without a failure
    reason: str | None
    finality: str  # optimistic or final
    preblock: int
    position: int | None
    hash: str | None
    item: int | None
    sender: str | None
    action: str | None
    fee: int
    steps: int
    events: list[Event]
    debug: list[str]
    deposit: Deposit | None
    withdrawals: list[Withdrawal]
    truncated: bool
    timer: Timer | None = None  # of a timer that ran
    rows: list[RowChange] | None = None  # only in a stream with `rows`, and if the server has recorded them

    @property
    def ok(self) -> bool:
        """It was applied, or is a duplicate of a call that was."""
        return self.status == "applied" or (self.status == "duplicate" and self.cause == "none")


@dataclass(frozen=True)
class Fees:
    call: int
    byte: int
    million_steps: int

    def price(self, size: int, steps: int) -> int:
        """Of a call whose transaction has `size` bytes."""
        return self.call + self.byte * size + (self.million_steps * steps + 999_999) // 1_000_000


@dataclass(frozen=True)
class BridgeInfo:
    contract: str
    items: int  # in its log at L1's head
    applied: int
    locked: int  # mutez
    withdrawals: int
    tokens: dict[str, int] | None = None  # locked amounts; None if the kernel takes no tokens
    final_items: int = 0  # in the log of the finalized block
    level: int = 0  # of L1's head
    refunds_all_accounts: bool = False  # also tza, and the other kinds above tz5


@dataclass(frozen=True)
class Announcement:
    """A change that can take the deposits. Only an exit that L1 has before `notice_ends` completes first."""

    kind: str  # kernel or settings
    kernel: str | None  # its root, in hex
    state: str  # notice, exits or ready
    notice_ends: int | None  # a level
    seconds_left: int
    lapses: int | None  # a level


@dataclass(frozen=True)
class Halt:
    """Why a rollup runs no ordered transaction."""

    cause: str  # upgrade, clock or handover
    reason: str
    exits_work: bool  # whether a withdrawal that is forced through L1 runs
    until_ms: int | None  # when a halt by the clock ends


@dataclass(frozen=True)
class Info:
    address: str
    preblock: int
    finalized: int
    time_ms: int  # the sequencer's clock
    outcomes: bool
    wallets: list[str]
    fees: Fees
    bridge: BridgeInfo | None
    rollup_node_url: str | None  # only an observer publishes one
    surcharges: dict[str, int] = field(default_factory=dict)  # by scheme, and for a "refund"
    announcements: list[Announcement] | None = None  # None if the server does not know
    wrapped: bool = False  # such a kernel has neither outcomes, wallets nor DSN's bridge
    call_versions: tuple[int, ...] = (1,)  # the versions of calls that the rollup takes
    wrapper_version: int | None = None
    halt: Halt | None = None
    rewinds: int | None = None  # only on `dsn dev`, where time_ms can jump: the runs of `dsn rewind`


@dataclass(frozen=True)
class State:
    value: bytes | None
    preblock: int
    finality: str
    history: str | None = field(default=None, compare=False)  # in which `preblock` counts

    @property
    def number(self) -> int:
        """The value as state_put_u64 writes it; 0 without a value."""
        return int.from_bytes(self.value or b"", "big")


@dataclass(frozen=True)
class Page:
    outcomes: list[Outcome]
    cursor: str | None  # of the next page; None after the last one
    complete_from: int | None  # the server may lack outcomes before this pre-block


def optional(kind: type, value: Any) -> Any:
    return None if value is None else kind(value)


def read_deposit(said: Any) -> Deposit:
    return Deposit(int(said["amount"]), str(said["receiver"]), optional(str, said.get("token")))


def read_outcome(said: Any) -> Outcome:
    deposit, timer = said["deposit"], said.get("timer")
    return Outcome(
        id=str(said["id"]), kind=str(said["kind"]), status=str(said["status"]), cause=str(said["cause"]),
        reason=optional(str, said["reason"]), finality=str(said["finality"]), preblock=int(said["preblock"]),
        position=optional(int, said["position"]), hash=optional(str, said["hash"]), item=optional(int, said["item"]),
        sender=optional(str, said["sender"]), action=optional(str, said["action"]), fee=int(said["fee"]),
        steps=int(said["steps"]), debug=[str(line) for line in said["debug"]], truncated=bool(said["truncated"]),
        events=[Event(str(event["name"]), dict(event["fields"])) for event in said["events"]],
        deposit=None if deposit is None else read_deposit(deposit),
        withdrawals=[Withdrawal(str(item["id"]), int(item["amount"]), str(item["to"]), optional(str, item.get("token")))
                     for item in said["withdrawals"]],
        timer=None if timer is None else Timer(int(timer["id"]), int(timer["time"]), bytes.fromhex(timer["data"])),
    )


def read_announcement(said: Any) -> Announcement:
    return Announcement(str(said["kind"]), optional(str, said["kernel"]), str(said["state"]),
                        optional(int, said["notice_ends"]), int(said["seconds_left"]), optional(int, said["lapses"]))


def read_halt(said: Any) -> Halt | None:
    if said is None:
        return None
    return Halt(str(said["cause"]), str(said["reason"]), bool(said["exits_work"]), optional(int, said["until_ms"]))


def read_info(said: Any) -> Info:
    fees, bridge, announced = said["fees"], said["bridge"], said["announcements"]
    if bridge is not None:
        items, applied, locked, count = (int(bridge[name]) for name in ("items", "applied", "locked", "withdrawals"))
        listed = bridge["tokens"]
        tokens = None if listed is None else {str(entry["token"]): int(entry["locked"]) for entry in listed}
        bridge = BridgeInfo(str(bridge["contract"]), items, applied, locked, count, tokens,
                            int(bridge["final_items"]), int(bridge["level"]),
                            bridge.get("refunds_all_accounts") is True)
    return Info(str(said["address"]), int(said["preblock"]), int(said["finalized"]), int(said["time_ms"]),
                bool(said["outcomes"]), [str(scheme) for scheme in said["wallets"]],
                Fees(int(fees["call"]), int(fees["byte"]), int(fees["million_steps"])), bridge,
                optional(str, said.get("rollup_node_url")),
                surcharges={str(name): int(price) for name, price in dict(said["surcharges"]).items()},
                announcements=None if announced is None else [read_announcement(each) for each in announced],
                wrapped=said.get("wrapped") is True, wrapper_version=optional(int, said.get("wrapper_version")),
                call_versions=tuple(int(version) for version in said["call_versions"]),
                halt=read_halt(said["halt"]), rewinds=optional(int, said.get("rewinds")))


def read_state(said: Any) -> State:
    value = None if said["value"] is None else bytes.fromhex(said["value"])
    return State(value, int(said["preblock"]), str(said["finality"]))


def read_page(said: Any, preblock_min: int) -> Page:
    if int(said["preblock"]) < preblock_min:
        raise ValueError(f"the outcomes up to pre-block {said['preblock']} are stale")
    return Page([read_outcome(item) for item in said["outcomes"]], str(said["cursor"]) if said["more"] else None,
                optional(int, said["complete_from"]))

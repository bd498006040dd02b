"""A rollup that adopts DSN when its bare guest has filled the storage."""

import struct

from tests.lib.harness import check, until
from tests.lib.wrapped import GUEST, WrappedRollup

SLICE_BYTES = 2048


def key_path(number: int) -> str:
    return f"/keys/{number:07}"


def adopt(rollup: WrappedRollup, keys: int, large_bytes: int, *flags: str) -> None:
    """`flags` are the rollup node's. Returns when the adoption is final."""
    rollup.start_node(rollup.cluster.build / GUEST, *flags)
    rollup.post(b"K" + struct.pack("<I", keys))
    rollup.post(b"V" + struct.pack("<I", large_bytes // SLICE_BYTES))
    upgrade = rollup.upgrade_message(rollup.pack(rollup.wrap(), "--bridge-timeout", 1))
    until(lambda: rollup.value("/count") == struct.pack("<I", 2), 600, "the bare guest fills its storage")
    rollup.post(upgrade)
    until(lambda: rollup.value("/dsn/accepted", "finalized"), 600, "the rollup adopts DSN")


def check_served(rollup: WrappedRollup, keys: int, large_bytes: int) -> None:
    for number in *range(0, keys, keys // 20 + 1), keys - 1:
        check(rollup.optimistic(key_path(number)) == struct.pack("<I", number) * 8, f"{key_path(number)} differs")
    large = b"".join(struct.pack("<I", number) * (SLICE_BYTES // 4) for number in range(large_bytes // SLICE_BYTES))
    check((rollup.optimistic("/large") or b"") == large, "/large differs")

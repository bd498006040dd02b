#!/usr/bin/env python3
"""`dsn dev` with a kernel that it wraps: the wrapper's options, a setup file, messages on L1, and long lists."""

import argparse
import functools
import json
import os
import pathlib
import struct
import subprocess
import sys
import time

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[3]))
from tests.lib.dev_network import Dev, fails, finalize, start_dev
from tests.lib.harness import check, main, step, until
from tests.lib.web import answer_of
from tests.lib.wrapped import GUEST, preimage_name, refuses_a_cut_list

PAGE = b"\0\0\0\0\2hi"
SETUP = f"instructions:\n- {{reveal: {preimage_name(PAGE)}, to: /a}}\n- {{move: {{from: /a, to: /b}}, note: x}}\n"
PLAIN = "plain external message"


def on_l1(dev: Dev, path: str) -> bytes:
    url = f"http://127.0.0.1:{dev.base + 3}/global/block/head/durable/wasm_2_0_0/value?key={path}"
    return bytes.fromhex(json.loads(answer_of(url)) or "")


def clock(dev: Dev) -> tuple[int, int]:
    """The time and the number of the guest's last level."""
    seconds, _, _, number = struct.unpack_from("<QQII", on_l1(dev, "/dsn/wrapper"), 152)
    return seconds, number


def expect_messages(dev: Dev) -> None:
    """A transaction, and three direct messages in two items."""
    until(lambda: on_l1(dev, "/count") == struct.pack("<I", 4), 60, dev.process.tail)
    check(on_l1(dev, "/dsn/log").strip(b"\0") == b"\2", f"items: {on_l1(dev, '/dsn/log')!r}")


def count(dev: Dev) -> int:
    return int.from_bytes(on_l1(dev, "/count"), "little")


def last_message(dev: Dev) -> bytes:
    return on_l1(dev, f"/messages/{count(dev) - 1:06}")


def long_lists(build: pathlib.Path, dev: Dev) -> None:
    """An argument has no zero byte, so each message has 0x0101 bytes."""
    def to_member(text: bytes) -> subprocess.CompletedProcess[bytes]:
        return subprocess.run([build / "cli/dsn", "submit", "--text", text, "--transactions-url",
                               f"http://127.0.0.1:{dev.base + 12}"], capture_output=True, check=False,
                              env=os.environ | {"DSN_LEVEL": "committed"})

    before, transaction = count(dev), (b"\1\1" + b"x" * 257) * 300
    finalize(dev.url, transaction)
    check((taken := to_member(transaction)).returncode == 0, f"{taken.stdout + taken.stderr!r}")
    until(lambda: count(dev) == before + 600, 60, lambda: f"the guest got {count(dev) - before} of 600 messages")
    until(lambda: refuses_a_cut_list(build, f"http://127.0.0.1:{dev.base + 12}"), 60, "a cut list is refused")


def test(args: argparse.Namespace, directory: pathlib.Path, started: list[Dev]) -> None:
    begun = int(time.time())
    os.environ["DSN_LEVEL"] = "plain"  # meant for dsn submit
    start = functools.partial(start_dev, args.build, directory, started, "--nodes", 1)
    (directory / preimage_name(PAGE)).write_bytes(PAGE)
    (directory / "setup.yaml").write_text(SETUP)
    dev = start("--kernel", args.build / GUEST, "--setup", directory / "setup.yaml", "--preimages", directory).ready()
    finalize(dev.url, b"hello")
    check(on_l1(dev, "/b") == b"hi" and 'the key "note"' in dev.process.log.read_text(), dev.process.tail())
    step("the setup is applied, and its warning is shown")

    injection = f"http://127.0.0.1:{dev.base + 3}/local/batcher/injection"
    frame = "00" + on_l1(dev, "/dsn/wrapper")[48:68].hex()
    answer_of(injection, [frame + "0941", frame + "0942"])
    answer_of(injection, [frame + "0943"])
    expect_messages(dev)
    answer_of(injection, ["41", frame + "0041"])
    until(lambda: f"2 {PLAIN}" in dev.process.log.read_text(), 60, dev.process.tail)
    check(dev.process.log.read_text().count(PLAIN) == 1, dev.process.tail())
    seconds, _ = clock(dev)
    check(begun <= seconds <= time.time(), f"the guest's time is {seconds}, and the test began at {begun}")
    dev.stop()
    step("the direct messages of a request share a block, and plain ones get a warning")

    until(lambda: time.time() > seconds + 2, 10, "the time goes on")
    dev = start("--kernel", args.build / GUEST).ready()
    expect_messages(dev)
    head = json.loads(answer_of(f"http://127.0.0.1:{dev.base + 3}/global/tezos_level"))
    check(clock(dev)[0] == seconds and clock(dev)[1] <= head, f"{clock(dev)}: expected {seconds}, and at most {head}")
    dev.stop()
    step("a second start gives the guest the same time, and no level number beyond L1's")

    dev = start("--kernel", args.build / GUEST, "--level", "count", "--steps", 123456789).ready()
    expect_messages(dev)
    options = struct.unpack_from("<IQI", on_l1(dev, "/dsn/wrapper"), 12)
    check(options == (8, 123456789, 0), f"flags, steps and seconds: {options}")
    injection = f"http://127.0.0.1:{dev.base + 3}/local/batcher/injection"
    # The last recursion gets the extra stack, overflows the native one, and traps as on Tezos. The others are dropped.
    answer_of(injection, [frame + "0940"] * 16 + [frame + "0941"])
    until(lambda: last_message(dev) == b"\1A" and count(dev) == 6, 60, dev.process.tail)
    until(lambda: "from L1 without any effect, the last in item 3" in dev.process.log.read_text(), 60, dev.process.tail)
    step("a kernel with other options gets the same items, and endless recursion stops nothing")
    long_lists(args.build, dev)
    dev.stop()
    step("a long list arrives through the observer and through a member, which refuses a malformed one")

    fails(start("--level", "clock"), 2, "--level: only with --kernel")
    fails(start("--steps", 5, "--kernel", args.build / "rollup-kernel/kernel.wasm"), 2, "--steps", "not DSN's")
    wrapped = directory / "a b/net/sequencer-own/kernel.wasm"
    fails(start("--level", "clock", "--kernel", wrapped), 2, "--level", "wrapped already")
    step("the options are refused where they cannot apply")


if __name__ == "__main__":
    main(__doc__, test)

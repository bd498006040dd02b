"""Turns the log of tests/kernel/inbox_rules/recorder.wat into a recording, and gives that to check_inbox.c."""

import collections
import pathlib
import struct
import subprocess

from tests.lib.harness import ROOT, check

RECORDER = "tests/kernel/inbox_rules/recorder.wasm"
FROM_OCTEZ = ROOT / "tests/golden/inbox_octez.txt.xz"

Reading = tuple[int, int, bytes]  # level, id, message
Operation = tuple[str, list[bytes]]  # "operation" or "transaction", and the messages with their kind byte


def read_log(log: bytes) -> list[Reading]:
    readings, at = [], 0
    while at < len(log):
        level, number, length = struct.unpack_from("<3I", log, at)
        at += 12 + length
        readings.append((level, number, log[at - length:at]))
    return readings


def make_recording(origination: int, operations: list[Operation], readings: list[Reading]) -> bytes:
    lines = [f"origination {origination}"]
    for route, messages in operations:
        lines += [route, *(f"sent {message.hex()}" for message in messages)]
    lines += [f"read {level} {number} {message.hex()}".rstrip() for level, number, message in readings]
    return "".join(line + "\n" for line in lines).encode()


def unread(recording: bytes) -> list[bytes]:
    """The checker accepts any loss once a guest has stopped reading, so tests compare these themselves."""
    lines = [line.split() for line in recording.decode().splitlines()]
    sent = collections.Counter(words[1] for words in lines if words[0] == "sent")
    sent.subtract(words[3] for words in lines if len(words) == 4)
    return [bytes.fromhex(message) for message in sent.elements()]


def violations(build: pathlib.Path, profile: str, recording: bytes) -> list[str]:
    done = subprocess.run([build / "tests/kernel/inbox_rules/check_inbox", profile], input=recording,
                          capture_output=True, check=False)
    check(done.returncode == bool(done.stdout), f"check_inbox exited with {done.returncode}: {done.stderr.decode()}")
    return done.stdout.decode().splitlines()

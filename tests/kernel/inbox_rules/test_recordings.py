#!/usr/bin/env python3
"""The checker passes what a guest read on Octez and under today's wrapper, and fails what it read under version 1."""

import argparse
import lzma
import pathlib
import subprocess

from tests.lib.harness import ROOT, check, main
from tests.lib.inbox_recording import FROM_OCTEZ, RECORDER, Operation, make_recording, read_log, unread, violations

FROM_WRAPPER_1 = ROOT / "tests/golden/inbox_wrapper_v1.txt.xz"
ORIGINATION = 99  # in wrap_compare
ADDRESS = bytes(range(20))
TRANSFER = "transfer", [b"\x03\x0b" + bytes(20 + 21)]  # Unit, a sender and a source
END = "end", []

Input = tuple[str, list[bytes]]  # a word of wrap_compare's scripts, and the messages

# Two equal deposits in one L1 block, and a list that begins with the 256th message of a pre-block.
CROWDED: list[Input] = [TRANSFER, TRANSFER, END, *(("tx", [b"%d" % n]) for n in range(255)),
                        ("tx", [b"first", bytes(4095)]), END]
# Both kinds of L1 message in one block, and a guest that reboots, stops and traps, also inside a list.
INTERRUPTED: list[Input] = [("direct", [b"early"]), TRANSFER, ("direct", [b"t"]), ("direct", [b"late"]), END,
                            ("tx", [b"b", b"s", bytes(4095)]), ("tx", [b"t"]), ("tx", [b"next"]), ("end 20000", []),
                            ("tx", [b"last"]), END]


def script_line(word: str, messages: list[bytes]) -> str:
    data = messages[0] if len(messages) == 1 else b"".join(len(m).to_bytes(2, "little") + m for m in messages)
    return f"{word} {data.hex()}\n"


def operation(word: str, messages: list[bytes]) -> Operation:
    framed = [b"\0\0" + message + ADDRESS if word == "transfer" else b"\1" + message for message in messages]
    return "transaction" if word == "tx" else "operation", framed


def record(build: pathlib.Path, guest: pathlib.Path, directory: pathlib.Path, setting: str,
           inputs: list[Input]) -> bytes:
    """The log is that of the wrapped guest, and not of the bare one beside it."""
    (directory / "script").write_text(f"address {ADDRESS.hex()}\ndump dump\n{setting}\n"
                                      + "".join(script_line(*each) for each in inputs))
    subprocess.run([build / "tests/kernel/wrap/wrap_compare", guest, "script"], cwd=directory, check=True)
    values = dict(line.split(" ") for line in (directory / "dump").read_text().splitlines())
    return make_recording(ORIGINATION, [operation(*each) for each in inputs if each[1]],
                          read_log(bytes.fromhex(values["/log"])))


def test(args: argparse.Namespace, directory: pathlib.Path, _: object) -> None:
    guest = args.build / RECORDER
    if args.record:
        FROM_WRAPPER_1.write_bytes(lzma.compress(record(args.record.resolve(), guest, directory, "", CROWDED)))
    found = violations(args.build, "clock", lzma.decompress(FROM_WRAPPER_1.read_bytes()))
    for problem in "had this level and id", "id 257: the operation of this message is split":
        check(any(problem in line for line in found), f"version 1: '{problem}' is not in {found}")

    for profile, setting in ("clock", ""), ("count", "count-levels"):
        recording = record(args.build, guest, directory, setting, CROWDED + INTERRUPTED)
        found = violations(args.build, profile, recording)
        check(not found, f"--level {profile}: {found}")
        check(unread(recording) == [b"\1" + bytes(4095)], f"--level {profile}: only the rest of a list may be lost")

    found = violations(args.build, "tezos", lzma.decompress(FROM_OCTEZ.read_bytes()))
    check(not found, f"Octez: {found}")


def options(parser: argparse.ArgumentParser) -> None:
    parser.add_argument("--record", type=pathlib.Path, metavar="BUILD", help="record version 1 with that build of it")


if __name__ == "__main__":
    main(__doc__, test, options)

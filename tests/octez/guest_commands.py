"""Messages for tests/kernel/wrap/guest.c, whose commands.h names and explains the commands."""

import re
import struct

from tests.lib.harness import ROOT

GUEST = "tests/kernel/wrap/guest_1.wasm"
MEMORY_BYTES = 2 * 65536
HEADER = (ROOT / "tests/kernel/wrap/commands.h").read_text()
KINDS, CALLS, JOBS = (re.findall(rf"^    {prefix}_(\w+)[, ]", HEADER, re.MULTILINE)
                      for prefix in ("COMMAND", "CALL", "JOB"))
# Added to the guest's memory, this address would wrap around to the start of the wrapper's.
WRAPS = 2**32 - 28 * 65536


def command(kind, *arguments, function=None):
    """An argument of type bytes becomes the address of those bytes."""
    text, in_text, numbers = b"", 0, [0] * 5
    for n, argument in enumerate(arguments):
        if isinstance(argument, bytes):
            numbers[n], in_text, text = len(text), in_text | 1 << n, text + argument
        else:
            numbers[n] = argument
    return struct.pack("<c3B5I72s", b"!", KINDS.index(kind), CALLS.index(function) if function else 0, in_text,
                       *numbers, text)


def call(function, *arguments, kind="CALL"):
    """An argument of type str is a path, and becomes its address and its length."""
    flat = [part for each in arguments for part in ((each.encode(), len(each)) if isinstance(each, str) else (each,))]
    return command(kind, *flat, function=function)


def write(path):
    return call("WRITE", path, 0, b"value", 5)


def send(number):
    """An outbox message that Octez can decode: a call of a contract that does not exist, with the number as bytes."""
    transaction = struct.pack(">BII", 10, 4, number) + b"\1" + bytes(21) + struct.pack(">I7s", 7, b"default")
    message = struct.pack(">BI", 0, len(transaction)) + transaction
    return call("WRITE_OUTPUT", message, len(message))


def store_job(kind, rounds, depth):
    return command("STORE_JOB", rounds, depth, 1 + JOBS.index(kind))


OUTSIDE = command("STORE", WRAPS + 70000)
REBOOT = command("ASK_REBOOT"), command("RETURN")
IGNORED = bytes(len(OUTSIDE))  # as long as a command

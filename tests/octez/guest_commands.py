"""Messages for tests/kernel/wrap/guest.c, whose commands.h names and explains the commands."""

import re
import struct

from tests.lib.harness import ROOT

GUEST = "tests/kernel/wrap/guest_1.wasm"
MEMORY_BYTES = 2 * 65536
HEADER = (ROOT / "tests/kernel/wrap/commands.h").read_text()
KINDS, CALLS = (re.findall(rf"^    {prefix}_(\w+),", HEADER, re.MULTILINE) for prefix in ("COMMAND", "CALL"))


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


def one_level(messages):
    """A transaction whose messages the guest gets in one level. A last message makes it long enough to be a list."""
    return b"".join(struct.pack("<H", len(each)) + each for each in (*messages, bytes(4095)))

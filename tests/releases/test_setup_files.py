#!/usr/bin/env python3
"""A setup file that release 0.3.0 applied gives the same values today, unless the release misread it. One that release
0.4.0 applied does too, unless that release left out a value that 0.3.0 had set. Seeded edits of one file try both."""

import random
import struct
import subprocess

import mixed  # noqa: F401
from tests.lib import release
from tests.lib.harness import check, main, step

# (module (memory (export "m") 1) (func (export "kernel_run")))
GUEST = bytes.fromhex("0061736d01000000 010401600000 03020100 0503010001 071202016d02000a") + b"kernel_run" \
    + bytes.fromhex("0000 0a040102000b")
FEE = "instructions:\n  - set:\n      to: /fee\n      value: "
SAMPLE = FEE + "00ff\n  - set:\n      value: 0a\n      to: /admin\n"
INDENTS = "", "", " ", "  ", "    ", "\t", "\u00a0", "\u00a0\u00a0", "\ufeff", "- ", "  - ", ", ", "{", "["
ENDINGS = " # note", "#note", ",", "}", "]", "\r", "\n", "\n---", "\u00a0"

# What 0.3.0 wrote to /fee for each value that is refused today. The installer refuses them too.
MISREAD = {"{{ feed }}": "feed", "[10]": "10", "\n        - 10": "10", "00#ff": "00"}
CLEAR = {"{{ 00ff }}": "00ff", "[0a]": "0a", "10": "10", "feed": "feed", "00#note": "00", "00 #ff": "00",
         "00ff#1": "00ff"}


def read_values(wasm):
    """From `setup_at` and `setup_len` of struct wrapped_options, which follows the first section's name."""
    at, size = struct.unpack_from("<II", wasm, 11 + wasm[10] + 20)
    setup, values = wasm[at:at + size], []
    while setup:
        start = 1 + setup[0] + 4
        end = start + int.from_bytes(setup[start - 4:start], "little")
        values.append((setup[1:start - 4].decode(), setup[start:end].hex()))
        setup = setup[end:]
    return values


def wrap(build, directory, text):
    """The values, or None for a refusal; and what the command said about the file."""
    (directory / "setup.yaml").write_bytes(text.encode())
    (directory / "wrapped.wasm").unlink(missing_ok=True)
    done = subprocess.run([build / release.DSN, "kernel", "wrap", "guest.wasm", "--no-pace", "--setup", "setup.yaml"],
                          cwd=directory, capture_output=True, text=True, check=False)
    said = done.stderr if "setup.yaml" in done.stderr else ""
    check(done.returncode == 0 or (done.returncode == 2 and said), f"{text!r}: {done}")
    return read_values((directory / "wrapped.wasm").read_bytes()) if done.returncode == 0 else None, said


def edited(seed):
    choose, lines = random.Random(seed), SAMPLE.splitlines()
    for _ in range(choose.randint(1, 3)):
        at, indent = choose.randrange(len(lines)), choose.choice(INDENTS)
        kind = choose.choice(["indent", "indent", "dash", "dash", "spaces", "ending"])
        if kind == "ending":
            lines[at] += choose.choice(ENDINGS)
        elif kind == "spaces":
            lines[at:] = [line.replace("  ", "\u00a0\u00a0") for line in lines[at:]]
        else:
            at = choose.choice([1, 4, 4]) if kind == "dash" else at
            lines[at] = indent + lines[at].lstrip(" -" if kind == "dash" else " ")
    return "\n".join(lines) + "\n"


def test(args, directory, _):
    first, second = (release.build(args.build, release.DSN, commit=each) for each in (release.FOURTH, release.FIFTH))
    (directory / "guest.wasm").write_bytes(GUEST)

    step("only values that could mean something else are refused")
    for value, written in (MISREAD | CLEAR).items():
        check(wrap(first, directory, FEE + value) == ([("/fee", written)], ""), f"0.3.0: {value}")
        values, said = wrap(args.build, directory, FEE + value)
        check(values == (None if value in MISREAD else [("/fee", written)]), f"{value}: {values} {said}")

    step("edited files")
    restored = 0
    for text in map(edited, range(args.seeds)):
        (old, _), (last, _), (new, said) = (wrap(build, directory, text) for build in (first, second, args.build))
        check(new == (last if old is None else old), f"{text!r}: {old} in 0.3.0, {last} in 0.4.0, and now {new} {said}")
        if last not in (None, new):
            check(len(last) < len(new) and "outside the list" in said, f"{text!r}: {last} in 0.4.0, and now {said}")
            restored += 1
    check(restored > 0, "no file shows that release 0.4.0 left out values")
    print(f"{restored} of {args.seeds} files lost values in release 0.4.0")


main(__doc__, test, lambda parser: parser.add_argument("--seeds", type=int, default=60))

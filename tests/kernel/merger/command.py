#!/usr/bin/env python3
"""command.py DSN WAT2WASM: `dsn kernel wrap`, its report, and the commands that take its result."""

import pathlib
import subprocess
import sys
import tempfile

DSN, WAT2WASM = (pathlib.Path(path).resolve() for path in sys.argv[1:3])
IMPORTS = {"read_input": 3, "store_write": 5, "reveal": 4, "__internal_store_get_hash": 4}

# Asks for a reboot after each message, so a level of Start, Info, a message and End takes five runs.
REBOOTS = """(if (call $read_input (i32.const 32) (i32.const 64) (i32.const 64))
  (then (drop (call $store_write (i32.const 0) (i32.const 18) (i32.const 0) (i32.const 0) (i32.const 0)))))"""


LOOPS = "(loop (drop (call $read_input (i32.const 32) (i32.const 64) (i32.const 64))) (br 0))"


def dsn(*words, code=0):
    done = subprocess.run([DSN, *words], cwd=home, capture_output=True, text=True, check=False)
    assert done.returncode == code, (words, done)
    assert code == 0 or done.stderr.count("\n") == 1, done.stderr
    return done.stdout + done.stderr


def has(text, *pieces):
    for piece in pieces:
        assert piece in text, f"no {piece!r} in:\n{text}"


def guest(name, code, *imports):
    text = "".join(f'(import "smart_rollup_core" "{each}" (func ${each} (param{" i32" * IMPORTS[each]}) (result i32)))'
                   for each in imports)
    text += f'(memory (export "m") 1) (data (i32.const 0) "/kernel/env/reboot") (func (export "kernel_run") {code})'
    (home / "guest.wat").write_text(f"(module {text})")
    subprocess.run([WAT2WASM, "guest.wat", "-o", name], cwd=home, check=True)
    return name


def report_says_what_applies():
    said = dsn("kernel", "wrap", guest("plain.wasm", "", "read_input"))
    has(said, "wrapped.wasm: ", "imports: read_input\n", "rise every 6 s", "took 1 run and", "the default --batch",
        "next: dsn kernel pack --kernel wrapped.wasm")
    assert not any(word in said for word in ("preimage", "DAL", "store_get_hash", "outbox", "trapped")), said
    said = dsn("kernel", "wrap", guest("all.wasm", REBOOTS, *IMPORTS), "-o", "other.wasm", "--level", "count")
    has(said, "can stop the rollup", "DAL", "store_get_hash:", "375 times", "took 5 runs", "--batch-delay-max 70ms")
    said = dsn("kernel", "wrap", guest("loop.wasm", LOOPS, "read_input"), "-o", "other.wasm", "--steps", "1000000")
    has(said, "trapped or reached a limit", "after 1000000 steps", "dropped without any effect", "raise --steps")
    said = dsn("kernel", "wrap", guest("loop.wasm", "(loop br 0)"), "-o", "other.wasm")
    has(said, "imports: nothing", "took more than 5 s of CPU", "next: ")


def wrapping_refuses():
    (home / "setup.yaml").write_text("instructions:\n- set: {value: 00, to: /kernel/boot.wasm}\n")
    for words, line in ((("wrapped.wasm", "-o", "other.wasm"), "wrapped.wasm: the kernel is wrapped already"),
                        (("plain.wasm", "-o", "./plain.wasm"), "is the guest"),
                        (("plain.wasm", "-o", "setup.yaml"), "exists and is not"),
                        (("none.wasm",), "none.wasm: cannot be read"),
                        (("plain.wasm", "--setup", "setup.yaml"), "setup.yaml:2: expected a path outside"),
                        (("plain.wasm", "--leave", "--new-committee"), "not with --leave"),
                        ((), "expected one GUEST.wasm")):
        has(dsn("kernel", "wrap", *words, code=2), line)


def output_is_reproducible():
    (home / "setup.yaml").write_text("instructions:\n- set: {value: 00, to: /a}\n")
    for name in "first.wasm", "second.wasm":
        dsn("kernel", "wrap", "all.wasm", "-o", name, "--no-pace", "--setup", "setup.yaml", "--new-committee")
    assert (home / "first.wasm").read_bytes() == (home / "second.wasm").read_bytes()
    has(dsn("kernel", "info", "first.wasm"), "setup bytes: 8\n", "new committee: yes\n", "packed: no\n")
    has(dsn("kernel", "wrap", "all.wasm", "-o", "last.wasm", "--leave"), "needs no packing")
    has(dsn("kernel", "info", "last.wasm"), "leave: yes\n")


def packing_needs_no_flag():
    dsn("committee", "new", "--nodes", "4", "--dir", "net")
    pack = "kernel", "pack", "--kernel", "wrapped.wasm", "--committee", "net/committee.json", "-o", "packed.wasm"
    for flags in (("--application", "log"), ("--application", "counter"), ("--parameters", "00"),
                  ("--bridge", "KT1BEqzn5Wx8uJrZNvuS9DVHmLvG9td3fDLi")):
        has(dsn(*pack, *flags, code=2), f"{flags[0]}: not for a wrapped kernel")
    dsn(*pack, "--installer", "pages")
    has(dsn("kernel", "info", "pages/installer.wasm"), "wrapped: yes\n", "level: clock\n", "steps: 30000000000\n",
        "packed: yes\n", "bridge: none\n", "bridge timeout: 7200\n")
    has(dsn(*pack, "--mode", "reveal", "--bridge-timeout", "600", "--application", "own"), "withheld page")
    has(dsn("kernel", "info", "packed.wasm"), "mode: reveal\n", "bridge timeout: 600\n")
    has(dsn("upgrade", "propose", "--rollup", "sr1RYurGZtN8KNSpkMcCt9CgWeUaNkzsAfXf", "--number", "1", "--until", "9",
            "--kernel", "packed.wasm", "--output", "upgrade.json", code=2), "the guest's own governance")


def isolating_is_shown():
    said = dsn("kernel", "wrap", "plain.wasm", "-o", "other.wasm", "--no-pace")
    assert "is undone" in said, said
    has(dsn("kernel", "info", "other.wasm"), "isolate: no\n")
    has(dsn("kernel", "wrap", "plain.wasm", "-o", "other.wasm", "--no-pace", "--test-isolate"), "has one transaction")
    has(dsn("kernel", "info", "other.wasm"), "isolate: yes\n", "wrapper version: 4\n")


def earlier_wrappers_are_refused():
    wrapped = (home / "wrapped.wasm").read_bytes()
    for version in 1, 2, 3, 4:
        (home / "old.wasm").write_bytes(wrapped.replace(b"dsn.wrapped\4", b"dsn.wrapped%c" % version, 1))
        pack = "kernel", "pack", "--kernel", "old.wasm", "--committee", "net/committee.json", "-o", "packed.wasm"
        refusal = dsn(*pack, code=2 if version < 4 else 0)
        dsn(*pack, "--force")
        info = dsn("kernel", "info", "packed.wasm")
        assert ("can lose equal deposits" in info) == (version == 1), info
        for said in refusal, info:
            assert ("users can corrupt the guest's state" in said) == (version < 3), said
            assert ("users can flood the guest" in said) == (version == 3), said


def a_setup_has_pages_and_warnings():
    wrap = "kernel", "wrap", "plain.wasm", "-o", "other.wasm", "--no-pace", "--setup", "setup.yaml"
    (home / "setup.yaml").write_text(f"instructions:\n- reveal: '{'00' * 33}'\n  to: /a\n")
    has(dsn(*wrap, code=2), "setup.yaml:2: reveal: expected --preimages")
    has(dsn(*wrap, "--preimages", "pages", code=2), "pages/0000", "No such file")
    (home / "setup.yaml").write_text("instructions:\n- set: {value: 0x00, to: /a}\n")
    has(dsn(*wrap), "warning: setup.yaml:2: value:", "0x was skipped")


def compile_refuses_a_kernel_that_cannot_start():
    host = '(import "smart_rollup_core" "write_debug" (func $debug (param i32 i32)))'
    for code, head, tail in ((2, "", "(start $run)"), (2, "", '(data (i32.const 65536) "x")'), (0, "", ""),
                             (0, host, "(func $s i32.const 0 i32.const 0 call $debug) (start $s)")):
        (home / "start.wat").write_text(
            f'(module {head} (memory (export "m") 1) (func $run (export "kernel_run") unreachable) {tail})')
        subprocess.run([WAT2WASM, "start.wat"], cwd=home, check=True)
        said = dsn("kernel", "compile", "start.wasm", "-o", "start.cwasm", code=code)
        assert ("traps before kernel_run" in said) == (code != 0) != (home / "start.cwasm").exists(), said


def a_kernel_that_does_not_load_is_named():
    plain = (home / "plain.wasm").read_bytes()
    (home / "long.wasm").write_bytes(plain.replace(bytes.fromhex("0503010001"), bytes.fromhex("05080100818080808000")))
    has(dsn("kernel", "wrap", "long.wasm", "-o", "never.wasm", "--leave", code=2), "more than five bytes")
    assert not (home / "never.wasm").exists()
    for words in (("kernel", "pack", "--committee", "net/committee.json", "-o", "packed.wasm"),
                  ("upgrade", "propose", "--rollup", "sr1RYurGZtN8KNSpkMcCt9CgWeUaNkzsAfXf", "--until", "9",
                   "-o", "up.json")):
        has(dsn(*words, "--kernel", "long.wasm", code=2), "long.wasm does not load", "more than five bytes")
        dsn(*words, "--kernel", "long.wasm", "--force")


with tempfile.TemporaryDirectory() as folder:
    home = pathlib.Path(folder)
    report_says_what_applies()
    wrapping_refuses()
    output_is_reproducible()
    packing_needs_no_flag()
    a_setup_has_pages_and_warnings()
    a_kernel_that_does_not_load_is_named()
    compile_refuses_a_kernel_that_cannot_start()
    isolating_is_shown()
    earlier_wrappers_are_refused()

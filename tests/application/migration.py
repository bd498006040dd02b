#!/usr/bin/env python3
"""Migrations of several tables, natively or in a kernel, and what `dsn upgrade rehearse` says about faulty kernels."""

import json
import pathlib
import re
import subprocess

from terminal import Terminal
from toolchain import find_rust

# isort: split
from tests.lib.harness import ROOT, check, main, step, until
from tests.lib.web import answer_of

WAYS = 24
ROWS = {"first": 602, "second": 102, "third": 50, "old_first": 0, "old_second": 0, "pool_table": 1}
LIMIT = 480_000

# The kernel is built once. Its other versions are made by replacing bytes in its file.
BUILT_LAYOUT = bytes([ord("0") + WAYS]) + b"LAY"
SAME, NEXT = {BUILT_LAYOUT: b"0LAY"}, {BUILT_LAYOUT: b"1LAY"}
RENAMED = {b"pool_table": b"pool_tabl2"}
RESIZED = {b"mutez:u64,share:u64": b"mutez:u64,share:u32"}
REORDERED = {b"mutez:u64,share:u64": b"share:u64,mutez:u64"}
EARLIER_RELEASE = {b"dsn-upgrade": b"old-release"}
ENDS_EARLY = NEXT | {b"mistake:-": b"mistake:2"}
LOSES_ROWS = NEXT | {b"mistake:-": b"mistake:4"}
UNDECLARED = 'table "pool_table": it has rows, but the kernel does not declare it'
OTHER_SIZE = 'table "pool_table": it is stored with another size'
OTHER_FIELDS = 'table "pool_table": it is stored with other fields'


def patched(wasm, changes):
    for old, new in changes.items():
        check(old in wasm, f"the kernel lacks {old}")
        wasm = wasm.replace(old, new)
    return wasm


def padded(wasm, size):
    """With a custom section, whose length takes three bytes."""
    left = size - len(wasm) - 4
    return wasm + bytes([0, left & 127 | 128, left >> 7 & 127 | 128, left >> 14]) + bytes(left)


class Rollup:
    """Runs `old`, with rows in its tables."""

    def __init__(self, build, terminal, old):
        self.build, self.folder = build, terminal.folder
        self.url = terminal.environment["DSN_ROLLUP_NODE_URL"]
        (self.folder / "old.wasm").write_bytes(old)
        terminal.run(f"{build}/sequencer/dsn-sequencer --mock-consensus --mock-rollup --kernel {self.folder}/old.wasm "
                     f"--rpc-port $PORT --mock-rollup-port $ROLLUP_PORT --data-dir $(mktemp -d -p {self.folder})")
        answer_of(f"http://127.0.0.1:{terminal.port}/broadcast", {"data": "00"})
        until(lambda: self.value("/state/tables/pool_table/head"), 120, "the rows are final")

    def value(self, path):
        return json.loads(answer_of(f"{self.url}/global/block/finalized/durable/wasm_2_0_0/value?key={path}"))

    def rehearse(self, wasm, code, expected, *flags):
        (self.folder / "new.wasm").write_bytes(wasm)
        done = subprocess.run([self.build / "cli/dsn", "upgrade", "rehearse", "--kernel", "new.wasm",
                               "--rollup-node-url", self.url, *flags], cwd=self.folder, capture_output=True, text=True,
                              check=False)
        print(done.stdout + done.stderr)
        check(done.returncode == code and expected in (done.stderr if code else done.stdout), f"expected {expected}")
        return done.stdout


def rows_in(said):
    return {name: (int(old), int(new)) for name, old, new in re.findall(r"^(\w+) +(\d+) +(\d+)$", said, re.MULTILINE)}


def rehearse_all(rollup, wasm):
    step("every way converts every row")
    layout = rollup.value("/state/layout")
    said = rollup.rehearse(wasm, 0, "the new kernel passes")
    check(rows_in(said) == {name: (rows, rows) for name, rows in ROWS.items()}, "the rows are wrong")
    sums = re.findall(r'table "(\w+)": the sum of (\w+) was 0, and is (\d+)', said)
    check(sums == [(name, "n", str(2 * WAYS * ROWS[name])) for name in ("first", "second", "third")], str(sums))
    check(rollup.value("/state/layout") == layout, "the rollup has changed")

    step("tables that the new kernel cannot reach")
    rollup.rehearse(patched(wasm, SAME | RESIZED), 2, OTHER_SIZE)
    rollup.rehearse(patched(wasm, NEXT | RENAMED), 2, UNDECLARED)
    rollup.rehearse(patched(wasm, NEXT | REORDERED), 2, OTHER_FIELDS)

    step("a migration that fails, and one that loses rows")
    rollup.rehearse(patched(wasm, ENDS_EARLY), 2, 'failed: table "first": migrate returned true')
    said = rollup.rehearse(patched(wasm, LOSES_ROWS), 2, 'table "first": it loses 552 of its 602 rows',
                           "--allow-fewer-rows", "second")
    check(rows_in(said)["first"] == (602, 50), "the loss is not shown")
    rollup.rehearse(patched(wasm, LOSES_ROWS), 0, "to L1 by the migration: 1", "--allow-fewer-rows", "second,first")

    step("files that the rollup would not take")
    rollup.rehearse(padded(patched(wasm, SAME), LIMIT), 0, "without a migration")
    rollup.rehearse(padded(wasm, LIMIT + 1), 2, "has 480001 bytes, but an upgrade has at most 480000")
    rollup.rehearse(patched(wasm, EARLIER_RELEASE), 2, "the running kernel would refuse")
    rollup.rehearse(b"text", 2, "expected the kernel.wasm of an application")


def build_large_kernel(terminal):
    (terminal.folder / "large").mkdir()
    makefile = f"DSN := {ROOT}\ninclude $(DSN)/rollup-kernel/application/application.mk\n"
    (terminal.folder / "large/Makefile").write_text(makefile)
    (terminal.folder / "large/application.c").write_text(
        '#include "rollup-kernel/application/application.h"\n'
        f'static const char text[] = "{"x" * LIMIT}";\n'
        "static void init(struct bytes parameters) { state_put(\"text\", parameters, text, sizeof text); }\n"
        "const struct application application = {.init = init};\n")
    said = terminal.type(f"make -C {terminal.folder}/large")
    check(f"warning: an upgrade has at most {LIMIT} bytes" in said, said)


def run_native(terminal, name):
    (terminal.folder / "tables/application.rs").write_text((ROOT / "tests/application" / name).read_text())
    said = terminal.type("make test")
    check(said.endswith("passed") and " 1 passed" in said, f"the test of {name} fails")


def test(args, directory, worlds):
    terminal = Terminal(args.build, directory)
    worlds.append(terminal)
    terminal.type(f"export PATH={args.build}/cli:{find_rust(args.build)}:$PATH")
    terminal.type(f"dsn new-app --language rust --source {ROOT} tables && cd tables")
    (directory / "tables/application.rs").write_text(pathlib.Path(__file__).with_suffix(".rs.in").read_text())
    if args.native:
        check(terminal.type("make test").endswith("passed"), "the native tests fail")
        run_native(terminal, "migration_cases.rs.in")
        run_native(terminal, "migration_model.rs.in")
        return
    output = terminal.type("make")
    check("warning" not in output, output)
    wasm = (directory / "tables/build/kernel.wasm").read_bytes()
    rehearse_all(Rollup(args.build, terminal, patched(wasm, SAME)), wasm)
    terminal.stop()

    step("kernels without a trial")
    rollup = Rollup(args.build, terminal, patched(wasm, SAME | EARLIER_RELEASE))
    rollup.rehearse(patched(wasm, SAME | RENAMED), 2, UNDECLARED)
    rollup.rehearse(patched(wasm, SAME | RENAMED | EARLIER_RELEASE), 2, UNDECLARED)
    rollup.rehearse(patched(wasm, NEXT | EARLIER_RELEASE), 0, "a failed upgrade halts the rollup")
    terminal.stop()
    rollup.rehearse(wasm, 1, "--rollup-node-url: ")

    step("the build warns of a large kernel")
    build_large_kernel(terminal)


def options(parser):
    parser.add_argument("--native", action="store_true", help="run the native tests instead of the kernel")


main(__doc__, test, options)

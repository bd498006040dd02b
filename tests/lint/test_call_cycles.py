#!/usr/bin/env python3
"""Runs scripts/check/call_cycles.py on small compiled trees that it must accept or refuse."""

import json
import pathlib
import subprocess
import sys
import tempfile
import unittest

SCRIPT = pathlib.Path(__file__).resolve().parents[2] / "scripts/check/call_cycles.py"


def function(name, callee):
    return f"void {callee}(void);\nvoid {name}(void) {{ {callee}(); }}\n"


def ring(*folders):
    """One file for each argument. Each calls the next, and the last calls the first."""
    return {f"{folder}/f{i}.c": function(f"f{i}", f"f{(i + 1) % len(folders)}") for i, folder in enumerate(folders)}


class CallCycles(unittest.TestCase):
    def check(self, files, status, expected, *options):
        root = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))
        build = root / "build"
        build.mkdir()
        database = []
        for name, text in files.items():
            (root / name).parent.mkdir(parents=True, exist_ok=True)
            (root / name).write_text(text)
            output = name.replace("/", "_") + ".o"
            subprocess.run(["gcc", "-c", root / name, "-o", build / output], check=True)
            database.append({"file": f"../{name}", "output": output})
        (build / "compile_commands.json").write_text(json.dumps(database))
        done = subprocess.run([sys.executable, SCRIPT, build, "--root", root, *options],
                              stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True, check=False)
        self.assertIn(expected, done.stdout)
        self.assertEqual(done.returncode, status, done.stdout)

    def test_accepts_a_chain_across_folders(self):
        self.check({**ring(*"abcde"), "e/f4.c": function("f4", "abort")}, 0, "5 files, 0 findings")

    def test_accepts_a_cycle_of_four_with_an_outside_caller(self):
        self.check({**ring(*"aaaa"), "a/top.c": function("top", "f0")}, 0, "a cycle of 4 files, allowed")

    def test_refuses_a_cycle_of_five(self):
        self.check(ring(*"aaaaa"), 1, "expected at most 4 files: a/f0.c a/f1.c a/f2.c a/f3.c a/f4.c")

    def test_refuses_a_cycle_across_folders(self):
        self.check(ring("a", "b"), 1, "expected files of one folder: a/f0.c b/f1.c")

    def test_refuses_a_cycle_through_a_table_and_prints_the_symbol(self):
        files = {"a/run.c": "extern void (*table[])(void);\nvoid run(void) { table[0](); }\n",
                 "b/table.c": "void run(void);\nvoid (*table[])(void) = {run};\n"}
        self.check(files, 1, "a/run.c -> b/table.c: table", "--calls", "a")

    def test_keeps_programs_with_the_same_symbols_apart(self):
        self.check({**ring("a", "a"), **ring("b", "b")}, 0,
                   "allowed: a/f0.c a/f1.c\na cycle of 2 files, allowed: b/f0.c b/f1.c")

    def test_ignores_test_code(self):
        self.check(ring("a", "tests"), 0, "1 files, 0 findings")

    def test_refuses_a_build_without_objects(self):
        self.check({}, 1, "has no compiled objects")


if __name__ == "__main__":
    unittest.main()

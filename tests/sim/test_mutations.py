#!/usr/bin/env python3
"""What mutations.py counts as a detection, with shell scripts in place of the simulator."""

import pathlib
import subprocess
import sys
import tempfile
import unittest

from lint_seeds import pins_a_seed

RUNNER = pathlib.Path(__file__).with_name("mutations.py")


class Mutations(unittest.TestCase):
    def setUp(self):
        self.folder = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))
        self.table = self.folder / "table.ini"
        self.table.write_text("[a bug]\nprogram = fake\nseed = 9\n")

    def play(self, code, text, mutated, *flags, control="exit 0"):
        program = self.folder / "fake_mutated"
        program.write_text(f'#!/bin/sh\nif [ "$SIM_MUTATION" = none ]; then {control}; else {mutated}; fi\n')
        program.chmod(0o755)
        done = subprocess.run([sys.executable, RUNNER, "--programs", self.folder, "--table", self.table, *flags],
                              capture_output=True, text=True, check=False)
        self.assertIn(text, done.stdout + done.stderr)
        self.assertEqual(done.returncode, code)
        return done.stdout

    def test_a_violation_is_detected(self):
        self.play(0, "safety: fork", "echo 'sim: SAFETY: fork' >&2; exit 4")

    def test_other_endings_are_not(self):
        self.play(1, "60 seeds pass", "exit 0")
        self.play(1, "exits with 2", "exit 2")
        self.play(1, "exits with -9", "kill -9 $$")
        self.play(1, "timed out", "exec sleep 600", "--timeout", "0.1")
        self.play(1, "also fails without the bug", "exit 4", control="exit 5")
        self.play(1, "no mutation matches", "exit 4", "--only", "misspelt")

    def test_only_refresh_records_a_seed(self):
        for flags, recorded in (((), 9), (("--refresh",), 13)):
            self.play(0, "outdated seeds: 1", '[ "$2" != 13 ] || exit 4', *flags)
            self.assertEqual(self.table.read_text(), f"[a bug]\nprogram = fake\nseed = {recorded}\n")

    def test_shards_cover_each_mutation_once(self):
        self.table.write_text("".join(f"[bug{i}]\nprogram = fake\nseed = {i % 5}\n" for i in range(8)))
        output = "".join(self.play(0, "detected", "exit 4", "--shard", f"{k}/3") for k in (1, 2, 3))
        self.assertEqual([output.count(f"bug{i}") for i in range(8)], [1] * 8)

    def test_pinned_seeds_are_recognised(self):
        for text, pinned in (("--seed 283", True), ("--seeds 283..284", True), ("--seeds 1..4", False),
                             ("--seeds 251..500", False)):
            self.assertEqual(pins_a_seed(text.split()), pinned, text)


if __name__ == "__main__":
    unittest.main()

#!/usr/bin/env python3
"""The runner leaves no test out, and reports no failure, hang or skip as a pass."""

import dataclasses
import os
import pathlib
import tempfile
import unittest
import unittest.mock

from check_safety_tests import check_rows
from execution import execute
from guarantees import ROOT, Row, read_rows, runs_part
from selection import Case, choose_ci, choose_full, choose_quick
from tools import lacking
from verdicts import judge, read_allowed


def case(name, build, script="", suites="", timeout=600, is_parallel=True):
    return Case(name, pathlib.Path(build), ["sh", "-c", script], {}, frozenset(suites.split()), [], timeout, 0,
                is_parallel)


class Selection(unittest.TestCase):
    BOTH = {"a": "quick sanitize", "b": "quick", "c": "ci sanitize", "d": "ci", "e": "full sanitize", "f": "lint ci"}

    def setUp(self):
        self.plain = [case(name, "p", suites=suites) for name, suites in (self.BOTH | {"g": "ci"}).items()]
        self.sanitized = [case(name, "s", suites=suites) for name, suites in self.BOTH.items()]

    def test_each_run_has_its_tiers_and_builds(self):
        for chosen, expected in ((choose_quick(self.plain), "ap bp"),
                                 (choose_ci(self.plain, self.sanitized), "as cs dp fp gp"),
                                 (choose_full(self.plain, self.sanitized), "ap as bp bs cp cs dp ds ep es fp gp")):
            self.assertEqual(sorted(f"{item.name}{item.build}" for item in chosen), expected.split())

    def test_a_test_needs_exactly_one_tier(self):
        for suites in "unit", "quick full":
            self.assertRaisesRegex(SystemExit, "x declares . tiers", choose_quick, [case("x", "p", suites=suites)])

    def test_a_missing_run_under_sanitizers_is_an_error(self):
        self.assertRaisesRegex(SystemExit, "a is in the suite sanitize", choose_ci, self.plain, self.sanitized[1:])

    def test_each_row_needs_a_test_in_ci_and_each_guarantee_a_quick_one(self):
        quick, ci, full = (case("x", "p", suites=tier) for tier in ("quick", "ci", "full"))
        rows = [(Row(1, "A", [], []), [full, ci]), (Row(2, "A", [], []), [quick]), (Row(3, "A", [], ["soak"]), []),
                (Row(4, "A", [], []), [full]), (Row(5, "B", [], []), [ci])]
        row, guarantee = check_rows(rows)
        self.assertIn("README.md:4: CI runs no test", row)
        self.assertIn('runs no test of "B"', guarantee)

    def test_a_row_has_citations_and_targets(self):
        page = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory())) / "README.md"
        page.write_text("## H\n| Fault | Tests |\n|---|---|\n| `make a` | `tests/b.py:c d`, `tests/e.c` (`make f-g`) |")
        (row,) = read_rows(page)
        self.assertEqual(dataclasses.astuple(row),
                         (4, "H", [(ROOT / "tests/b.py", "c d"), (ROOT / "tests/e.c", "")], ["f-g"]))

    def test_a_script_with_arguments_runs_only_the_part_that_they_name(self):
        for arguments, expected in {"": True, "--full-disk": True, "empty_rounds": False}.items():
            command = f"python3 /a.py --build /b --slow 1 {arguments}".split()
            self.assertEqual(runs_part(dataclasses.replace(case("a", "p"), command=command), "full_disk"), expected)

    def test_only_a_test_whose_own_tool_is_missing_is_left_out(self):
        needs = [("page_*", "browser"), ("page_two", "proxy"), ("net", "proxy"), ("other", "sh")]
        self.assertEqual(lacking(["page_one", "page_two", "net", "other", "unit"], needs, lambda tool: tool == "sh"),
                         {"page_one": "browser", "page_two": "browser", "net": "proxy"})


class Verdicts(unittest.TestCase):
    def setUp(self):
        self.folder = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))

    def verdict(self, script, name="net_one", **options):
        (outcome,) = execute([case(name, self.folder, script, **options)], 1)
        return judge(outcome, [("net_*", "not root")]).kind

    def test_exit_codes_and_skips(self):
        for script, expected in {
            "true": "passed",
            "exit 1": "failed",
            "kill -9 $$": "failed",
            "exit 77": "failed",
            "echo 'SKIPPED: no pip'; exit 77": "failed",
            "echo 'SKIPPED: no pip'": "failed",
            "echo '[  SKIPPED ] a_function' >&2": "failed",
            "echo 'SKIPPED: not root'; echo 'SKIPPED: no pip'": "failed",
            "echo 'SKIPPED: not root'; exit 1": "failed",
            "echo 'SKIPPED: not root'; exit 77": "skipped",
            "echo 'SKIPPED: one step, as the user is not root'": "skipped",
        }.items():
            self.assertEqual(self.verdict(script), expected, script)

    def test_the_users_settings_for_the_programs_reach_no_test(self):
        with unittest.mock.patch.dict(os.environ, DSN_ALLOW_ANY_HOST="true", DSN_CACHE="/cache"):
            self.assertEqual(self.verdict('[ "$DSN_ALLOW_ANY_HOST$DSN_CACHE" = /cache ]'), "passed")

    def test_a_skip_is_allowed_only_for_its_test(self):
        self.assertEqual(self.verdict("echo 'SKIPPED: not root'", name="other"), "failed")

    def test_a_timeout_fails_even_if_the_test_then_exits_with_0(self):
        self.assertEqual(self.verdict("trap 'exit 0' TERM; sleep 600 & wait", timeout=0.2), "failed")

    def test_parallel_tests_overlap_and_an_exclusive_one_follows(self):
        meet = "touch {0}; until [ -e {1} ]; do sleep 0.1; done; sleep 0.1; touch {0}.end"
        cases = [case("alone", self.folder, "[ -e a.end ] && [ -e b.end ]", is_parallel=False),
                 case("a", self.folder, meet.format("a", "b")), case("b", self.folder, meet.format("b", "a"))]
        self.assertEqual([outcome.code for outcome in execute(cases, 3)], [0, 0, 0])

    def test_idle_cpus_get_a_test_that_computes_and_then_a_further_network(self):
        cases = [case("a", self.folder, "until [ -e b.end ]; do sleep 0.1; done", "cluster", 60),
                 case("b", self.folder, "[ -e sim.end ] && touch b.end", "cluster"),
                 case("sim", self.folder, "touch sim.end", "sim")]
        self.assertEqual([outcome.code for outcome in execute(cases, 1, lambda: True)], [0, 0, 0])

    def test_three_tests_that_wait_share_a_job(self):
        meet = "touch {}; until [ -e a ] && [ -e b ] && [ -e c ]; do sleep 0.1; done; touch {}.end"
        cases = [case(name, self.folder, meet.format(name, name), "cluster waits", 60) for name in "abc"]
        cases += [case("d", self.folder, "[ -e a.end ] && [ -e b.end ] && [ -e c.end ]", "cluster")]
        self.assertEqual([outcome.code for outcome in execute(cases, 1)], [0, 0, 0, 0])

    def test_an_entry_without_a_reason_is_refused(self):
        path = self.folder / "list"
        path.write_bytes(b"\xef\xbb\xbf# why\r\n\r\n a_* : not root \r\n")
        self.assertEqual(read_allowed(path), [("a_*", "not root")])
        path.write_text("a_*:\n")
        self.assertRaisesRegex(SystemExit, "list:1: expected", read_allowed, path)


if __name__ == "__main__":
    unittest.main()

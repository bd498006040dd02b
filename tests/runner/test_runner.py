#!/usr/bin/env python3
"""The runner leaves no test out, and reports no failure, hang or skip as a pass."""

import dataclasses
import os
import pathlib
import tempfile
import unittest
import unittest.mock

from execution import execute
from guarantees import ROOT, read_rows, runs_part
from selection import Case, choose, choose_basic, choose_rest
from tools import lacking
from verdicts import judge, read_allowed


def case(name, build, script="", suites="", timeout=600, is_parallel=True):
    return Case(name, pathlib.Path(build), ["sh", "-c", script], {}, frozenset(suites.split()), [], timeout, 0,
                is_parallel)


class Selection(unittest.TestCase):
    BOTH = {"a": "unit", "b": "sim", "c": "sim sanitize", "d": "cluster plain", "e": "sim full", "f": "lint"}

    def chosen(self, is_full):
        plain = [case(name, "p", suites=suites) for name, suites in (self.BOTH | {"g": "cluster"}).items()]
        sanitized = [case(name, "s", suites=suites) for name, suites in self.BOTH.items()]
        return sorted(f"{item.name}{item.build}" for item in choose(plain, sanitized, is_full))

    def test_each_test_runs_once(self):
        self.assertEqual(self.chosen(False), "as bp cs dp fp gp".split())

    def test_a_full_run_uses_both_builds(self):
        self.assertEqual(self.chosen(True), "ap as bp bs cp cs dp ds ep es fp gp".split())

    def test_make_test_has_one_test_of_each_row_and_ci_has_the_others(self):
        suites = self.BOTH | {"g": "cluster", "h": "cluster plain", "i": "cluster full", "j": "evm"}
        plain = {name: case(name, "p", suites=suite) for name, suite in suites.items()}
        sanitized = [case(name, "s", suites=suite) for name, suite in self.BOTH.items()]
        rows = [[plain[name] for name in row] for row in ("gb", "idh", "hd", "i")]
        basic = choose_basic(list(plain.values()), rows)
        rest = choose_rest(list(plain.values()), sanitized, basic)
        self.assertEqual([sorted(f"{item.name}{item.build}" for item in chosen) for chosen in (basic, rest)],
                         ["ap bp cp dp".split(), "as cs fp gp hp".split()])

    def test_a_row_has_citations_and_targets(self):
        page = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory())) / "README.md"
        page.write_text("| Fault | Tests |\n|---|---|\n| `make a` | `tests/b.py:c d`, `tests/e.c` (`make f-g`) |")
        (row,) = read_rows(page)
        self.assertEqual(dataclasses.astuple(row),
                         (3, [(ROOT / "tests/b.py", "c d"), (ROOT / "tests/e.c", "")], ["f-g"]))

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

#!/usr/bin/env python3
"""A failed check prints its file, its line and its values, and repeats no call that has effects."""

import pathlib
import sys
import unittest

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[2]))
from tests.lib.checks import Failure, check, until

FILE = "tests/runner/test_failure_place.py"


def is_even(number):
    check(number % 2 == 0, "odd")


class Report(unittest.TestCase):
    def report(self, function):
        with self.assertRaises(Failure) as caught:
            function()
        return caught.exception.report()

    def test_place_and_values(self):
        status, rounds = {"round": 7, "peers": ["a"]}, 9
        text = self.report(lambda: check(len(status["peers"]) == 3
                                         or status.get("round") > rounds, "behind"))
        line = sys._getframe().f_lineno - 2
        self.assertEqual(text.splitlines()[:5], [
            "behind", f"  at {FILE}:{line}: len(status['peers']) == 3 or status.get('round') > rounds",
            "    len(status['peers']) = 1", "    status.get('round') = 7", "    rounds = 9"])

    def test_callers_are_listed(self):
        text = self.report(lambda: is_even(3))
        self.assertIn(f"number % 2 = 1\n  from {FILE}:{sys._getframe().f_lineno - 1}\n", text)

    def test_a_call_with_effects_is_not_repeated(self):
        calls, wanted = [], 5

        class Server:
            def get(self, path):
                calls.append(path)

        server = Server()
        self.assertIn("wanted = 5", self.report(lambda: check(server.get("/a") == wanted, "wrong")))
        self.assertEqual(calls, ["/a"])

    def test_a_value_that_would_differ_the_second_time_is_left_out(self):
        class Clock:
            level = property(lambda _: next(numbers))

        numbers, clock, huge = iter(range(3, 100)), Clock(), 10**5000
        self.assertNotIn(" = ", self.report(lambda: check(clock.level == 1 or sum(numbers) == 7 or huge < 0, "wrong")))

    def test_an_operand_that_cannot_be_evaluated_is_left_out(self):
        rows = []
        self.assertIn("rows = []", self.report(lambda: check(rows and rows[0] == 1, "empty")))

    def test_a_condition_that_never_held(self):
        seen = {"height": 2}
        self.assertIn("seen['height'] = 2", self.report(lambda: until(lambda: seen["height"] > 4, 0, "stuck")))

    def test_a_long_value_is_cut(self):
        data = b"x" * 100_000
        self.assertLess(len(self.report(lambda: check(data == b"", "long"))), 3000)


if __name__ == "__main__":
    unittest.main()

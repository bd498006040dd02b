#!/usr/bin/env python3
"""scripts/bench/rollup.py reports the applied rate of short and long runs."""

import pathlib
import sys

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[2]))
from scripts.bench.rollup import steady_rate  # noqa: E402


def run(seconds):
    """100 transactions a second, each applied two levels of 6 s later."""
    return [(n / 100, (n // 600 + 2) * 6, 2) for n in range(seconds * 100)]


assert steady_rate(run(50)) == 100
assert steady_rate(run(300)) == 100
assert steady_rate(run(3)) == 25
assert steady_rate([]) == 0

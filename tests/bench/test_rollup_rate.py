#!/usr/bin/env python3
"""scripts/bench/rollup.py reports the applied rate of short and long runs, and the ratios of two builds."""

import pathlib
import sys

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[2]))
from scripts.bench.rollup import ratios_of, steady_rate  # noqa: E402


def run(seconds):
    """100 transactions a second, each applied two levels of 6 s later."""
    return [(n / 100, (n // 600 + 2) * 6, 2) for n in range(seconds * 100)]


assert steady_rate(run(50)) == 100
assert steady_rate(run(300)) == 100
assert steady_rate(run(3)) == 25
assert steady_rate([]) == 0


def result(rate, sustained=True):
    return {"offered_tps": rate, "sustained": sustained, "outcome_p50_ms": 20, "outcome_p99_ms": 50,
            "cpu_us_per_tx": {"all": 1e6 / rate}, "sequencer_threads_us_per_tx": {"main": 1, "http 7": 1e5 / rate}}


ratios = ratios_of([(result(400), result(100)), (result(500), result(250)), (result(1000), result(200))])
assert ratios["sustained tx/s"] == {"build": 500, "against": 200, "median": 4, "least": 2, "most": 5}
assert ratios["CPU us/tx, busiest thread"]["median"] == 0.25
assert "sustained tx/s" not in ratios_of([(result(400), result(100)), (result(400), result(100, sustained=False))])

#!/usr/bin/env python3
"""scripts/bench/rollup.py reports the applied rate of short and long runs, the ratios of two builds, and refused
calls apart from failed ones."""

import pathlib
import sys

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[2]))
from scripts.bench.load import Load  # noqa: E402
from scripts.bench.rollup import is_sustained, ratios_of, sequencer_limits, steady_rate  # noqa: E402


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

load = Load([b"refused", b"uncertain", b"invalid"], 0, 1, 1)
for number, code in (0, 429), (1, 504), (1, 429), (2, 422):
    load.note(number, code, b"")
assert (load.answers.refused, load.answers.statuses) == (1, {"http 422": 1})
assert [number for _, number in load.retries] == [1, 1]  # its first copy may run, so it needs an outcome

quick = {"p50_s_by_third": [2, 2, 2], "block_time_s": 1, "outcome_p50_ms_last_third": 200, "unsent": 0,
         "acknowledged": 1000, "ordered": 1000, "applied": 1000}
assert is_sustained(quick | {"refused": 10})
assert not is_sustained(quick | {"refused": 11})
assert sequencer_limits(1000, 0.5, [("worker 7", 0.3), ("main", 0.125)]) == {
    "sequencer_tps_per_core": 2000, "sequencer_loop_tps": 8000}

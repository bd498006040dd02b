#!/usr/bin/env python3
"""Checks the pacing rules on simulated deployments, and that the simulator obeys the limits of links and CPUs."""

import json
import statistics
import subprocess
import sys
import unittest

PROGRAM = sys.argv.pop(1)


def run(flags: str) -> subprocess.CompletedProcess[str]:
    return subprocess.run([PROGRAM, "--warm-up", "3", "--duration", "2", *flags.split()],
                          capture_output=True, text=True, check=False)


def predict(flags: str) -> dict[str, float]:
    done = run(flags)
    if done.returncode != 0:
        raise AssertionError(done.stderr)
    return dict(json.loads(done.stdout))


class Deployment(unittest.TestCase):
    def test_a_run_repeats_exactly(self) -> None:
        flags = "--nodes 4 --shared-cpus 1"
        self.assertEqual(predict(flags), predict(flags))
        self.assertNotEqual(predict(flags), predict(flags + " --seed 2"))

    def test_cpu_use_does_not_fall_as_load_rises(self) -> None:
        most = 0.0
        for rate in (1, 10, 20, 50, 100, 2000, 20000):
            result = predict(f"--shared-cpus 2 --rate {rate} --warm-up 4")
            self.assertGreater(result["cores"], 0.85 * most, f"{rate} tx/s: {result}")
            self.assertLess(result["p50_ms"], 80, f"{rate} tx/s: {result}")
            most = max(most, result["cores"])

    def test_members_with_their_own_cpus_keep_the_shortest_interval(self) -> None:
        result = predict("--nodes 4")
        self.assertEqual(result["interval_ms"], 16)
        self.assertLess(result["p50_ms"], 16)

    def test_a_large_committee_on_few_cpus_keeps_up(self) -> None:
        result = predict("--nodes 25 --shared-cpus 2 --warm-up 9")
        self.assertLess(result["p50_ms"], 1000)
        self.assertLess(result["control_bytes_per_round"], 70000)

    def test_a_commit_takes_three_to_five_link_delays(self) -> None:
        self.assertTrue(150 < predict("--link-delay 50")["p50_ms"] < 250)

    def test_the_timeout_does_not_expire_just_before_the_most_distant_certificate(self) -> None:
        result = predict("--regions 10 --bandwidth 1000 --rate 2000 --warm-up 20 --duration 10")
        self.assertLess(result["p50_ms"], 470)
        self.assertLess(result["p99_ms"], 630)

    def test_four_lanes_commit_sooner_between_regions(self) -> None:
        flags = "--regions 10 --bandwidth 1000 --warm-up 10 --duration 10"
        one, four = predict(flags), predict(f"{flags} --lanes 4")
        self.assertLess(four["p50_ms"], 0.83 * one["p50_ms"])
        self.assertLess(four["p99_ms"], 0.83 * one["p99_ms"])

    def test_four_lanes_stay_faster_than_one_when_a_member_withholds_headers(self) -> None:
        """One of 4 is a whole lane. The schedule excludes the member at 21, and just tolerates it at 101. In one lane,
        101 rounds last four times as long, so its p99 is that of a run with hardly any fault."""
        for period in (4, 21, 101):
            flags = f"--regions 10 --bandwidth 1000 --rate 200 --duration 26 --withhold {period}"
            one, four = predict(flags), predict(f"{flags} --lanes 4")
            self.assertLess(four["mean_ms"], 0.88 * one["mean_ms"], period)
            if period < 100:
                self.assertLess(four["p99_ms"], one["p99_ms"], period)

    def test_scaled_windows_fill_long_links(self) -> None:
        flags = "--regions 7 --bandwidth 1000 --rate 400000 --warm-up 10 --duration 4 --lanes 4"
        self.assertGreater(predict(flags)["tps"], 0.85 * 7 * 1e9 / 8 / 6 / 512)

    def test_bandwidth_limits_throughput(self) -> None:
        limit = 7 * 100e6 / 8 / 6 / 512
        result = predict("--bandwidth 100 --link-delay 10 --rate 50000 --duration 4")
        self.assertTrue(0.7 * limit < result["tps"] < 1.05 * limit, result)

    def test_long_links_are_filled(self) -> None:
        for mbit, share, flags in ((1000, 0.88, "--link-delay 50"), (100, 0.7, "--regions 7 --duration 40"),
                                   (1000, 0.85, "--regions 7 --header-bytes 8388608")):
            limit = 7 * mbit * 1e6 / 8 / 6 / 512
            result = predict(f"--bandwidth {mbit} --rate {400 * mbit} --warm-up 12 --duration 8 {flags}")
            self.assertGreater(result["tps"], share * limit, flags)

    def test_an_overloaded_committee_without_bbr_refuses_early(self) -> None:
        flags = "--regions 10 --bandwidth 1000 --tcp cubic --loss 10000"
        # The first half minute differs much between seeds, because links fill before the throttle starts.
        starts = [predict(f"{flags} --warm-up 15 --duration 20 --seed {seed}") for seed in range(1, 6)]
        self.assertGreater(statistics.median(start["tps"] for start in starts), 700, starts)
        self.assertLess(statistics.median(start["mean_ms"] for start in starts), 2500, starts)
        result = predict(f"{flags} --warm-up 45 --duration 90")
        self.assertGreater(result["tps"], 700, result)
        self.assertGreater(result["refused_tps"], 700, result)
        self.assertLess(result["mean_ms"], 2500, result)
        self.assertLess(result["fetched_batches"], 200, result)
        self.assertEqual(predict(f"{flags} --warm-up 15 --duration 20 --rate 300")["refused_tps"], 0)

    def test_one_slow_member_causes_no_refusal(self) -> None:
        flags = "--regions 10 --bandwidth 1000 --tcp cubic --loss 1000 --warm-up 20 --duration 90 --slow 1000"
        self.assertEqual(predict(flags)["refused_tps"], 0)

    def test_one_slow_member_does_not_set_the_rate_of_an_overloaded_committee(self) -> None:
        """Without the throttle, the committee orders about 340 tx/s with a mean delay of 39 s and more."""
        flags = "--regions 10 --bandwidth 1000 --tcp cubic --loss 10000 --warm-up 110 --duration 40 --slow 1000"
        result = predict(flags)
        self.assertGreater(result["tps"], 500, result)
        self.assertLess(result["mean_ms"], 8000, result)

    def test_a_bad_flag_gets_one_line(self) -> None:
        for flags in ("--nodes 90", "--rate x", "--rate", "--speed 1"):
            done = run(flags)
            self.assertEqual((done.returncode, done.stderr.count("\n")), (2, 1), flags)


if __name__ == "__main__":
    unittest.main()

#!/usr/bin/env python3
"""Checks the model of TCP against arithmetic and against the README's real runs, and each fault against its effect."""

import json
import pathlib
import re
import subprocess
import sys
import unittest

LINK, DEPLOYMENT = sys.argv.pop(1), sys.argv.pop(1)
ROUND_TRIP_MS = 238
REGIONS = "--regions 10 --bandwidth 1000 --warm-up 4 --duration 5"


def run(program, flags):
    return json.loads(subprocess.check_output([program, *flags.split()]))


class Link(unittest.TestCase):
    def test_a_link_without_loss_adds_no_delay(self):
        for control in "cubic", "bbr":
            result = run(LINK, f"--tcp {control} --connections 1")
            self.assertEqual((result["p99_ms"], result["lost_packets"], result["tcp_timeouts"]), (0, 0, 0))

    def test_headers_take_their_share_of_the_bandwidth(self):
        for control in "cubic", "bbr":
            result = run(LINK, f"--tcp {control} --bandwidth 10 --write 100000 --connections 1")
            self.assertTrue(0.97 < result["kb_per_s"] / (1250 * 1448 / 1500) <= 1, result)

    def test_bursts_do_not_change_the_share_of_lost_packets(self):
        for burst in 1, 10:
            result = run(LINK, f"--tcp bbr --loss 10000 --burst {burst} --connections 100")
            self.assertAlmostEqual(result["lost_packets"] / result["packets"], 0.01, delta=0.001)

    def test_cubic_starts_slowly_after_an_idle_time(self):
        """363 packets need the windows 10, 20, 40, 80, 160 and a sixth."""
        self.assertEqual(run(LINK, "--write 524288 --every 20000")["p50_ms"], 5 * ROUND_TRIP_MS)

    def test_a_lone_lost_packet_waits_for_the_timer(self):
        result = run(LINK, "--write 100 --every 10000 --loss 200000 --connections 200")
        self.assertEqual((result["p50_ms"], result["p90_ms"]), (0, ROUND_TRIP_MS + 200))

    def test_jitter_is_exponential(self):
        result = run(LINK, "--jitter 10000 --write 100 --every 200")
        self.assertAlmostEqual(result["p50_ms"], 6.9, delta=1.5)
        self.assertAlmostEqual(result["p90_ms"], 23, delta=1.5)

    def test_the_model_gives_the_published_figures_which_are_near_the_real_ones(self):
        text = pathlib.Path(__file__).with_name("README.md").read_text()
        rows = [line.replace(",", "").split(" | ") for line in re.findall(r"^\| ([\d.]+ % .*) \|$", text, re.MULTILINE)]
        self.assertEqual(len(rows), 16)
        for loss, burst, control, rate, real_rate, real_late, model_rate, model_late in rows:
            flags = f"--loss {round(1e4 * float(loss[:-2]))} --burst {burst} --write {29 * int(rate)}"
            result = run(LINK, f"--tcp {control.lower()} --connections 100 {flags}")
            late = " / ".join(str(result[f"p{p}_ms"]) for p in (50, 90, 99)) if result["p99_ms"] else "none"
            self.assertEqual((f"{result['kb_per_s']:.0f}", late), (model_rate, model_late), flags)
            self.assertAlmostEqual(result["kb_per_s"] / int(real_rate), 1, delta=0.3, msg=flags)
            if control == "BBR":
                self.assertAlmostEqual(result["p99_ms"] / int(real_late.split()[-1]), 1, delta=0.3, msg=flags)


class Deployment(unittest.TestCase):
    def test_a_lossy_run_repeats_exactly(self):
        flags = f"{REGIONS} --nodes 4 --tcp bbr --loss 10000 --jitter 300"
        result = run(DEPLOYMENT, flags)
        self.assertEqual(result, run(DEPLOYMENT, flags))
        self.assertAlmostEqual(result["lost_packets"] / result["packets"], 0.01, delta=0.004)

    def test_tcp_without_loss_costs_only_its_headers(self):
        flags = "--link-delay 20 --warm-up 3 --duration 3"
        ideal, tcp = run(DEPLOYMENT, flags), run(DEPLOYMENT, f"{flags} --tcp bbr")
        self.assertAlmostEqual(tcp["mean_ms"] / ideal["mean_ms"], 1, delta=0.05)
        self.assertAlmostEqual(ideal["batch_bytes_per_s"] / (2000 * 512), 1, delta=0.05)
        self.assertAlmostEqual(ideal["bulk_bytes_per_s"] / ideal["batch_bytes_per_s"], 6 / 7, delta=0.02)
        self.assertTrue(1500 / 1448 < tcp["bulk_bytes_per_s"] / ideal["bulk_bytes_per_s"] < 1.1, tcp)

    def test_each_fault_has_its_effect(self):
        sound = run(DEPLOYMENT, REGIONS)
        self.assertEqual((sound["fetched_batches"], sound["excluded"]), (0, 0))
        self.assertGreater(run(DEPLOYMENT, f"{REGIONS} --cut 1")["fetched_batches"], 100)
        self.assertEqual(run(DEPLOYMENT, f"{REGIONS} --withhold 2")["excluded"], 1)
        silent = run(DEPLOYMENT, f"{REGIONS} --silent 1")
        self.assertAlmostEqual(silent["batch_bytes_per_s"] / sound["batch_bytes_per_s"], 6 / 7, delta=0.02)

    def test_a_quorum_that_needs_the_slow_member_waits_for_its_links(self):
        flags = "--nodes 4 --down 1 --faulty 1 --link-delay 10 --warm-up 3 --duration 3"
        self.assertGreater(run(DEPLOYMENT, f"{flags} --slow 100")["p50_ms"], run(DEPLOYMENT, flags)["p50_ms"] + 200)

    def test_a_member_returns_behind_by_what_the_others_made(self):
        result = run(DEPLOYMENT, f"{REGIONS} --tcp cubic --fault-at 2 --away 5")
        self.assertAlmostEqual(result["behind_rounds"], 5 * result["committee_rounds_per_s"], delta=3)

    def test_conflicting_flags_get_one_line(self):
        for flags in "--loss 1", "--tcp reno", "--silent 1 --faulty 7", "--cut 7", "--away 14":
            done = subprocess.run([DEPLOYMENT, *flags.split()], capture_output=True, text=True, check=False)
            self.assertEqual((done.returncode, done.stderr.count("\n")), (2, 1), flags)


if __name__ == "__main__":
    unittest.main()

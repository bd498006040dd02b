#!/usr/bin/env python3
"""A page that is open while four members become five: it shows the new ones, their rounds and the handover, without an error.

A picture of it is in BUILD/browser."""

import pathlib
import sys

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[2]))
# pylint: disable=wrong-import-position
from tests.lib.harness import check, main, until
from tests.lib.living import LivingCluster
from tests.lib.observer import Observer
from tests.lib.pace import SLOWEST_ROUNDS
from tests.lib.webdriver import Browser, find_programs


def test(args, directory, clusters):
    cluster = LivingCluster(directory, args.build, count=4, flags=SLOWEST_ROUNDS)
    clusters.append(cluster)
    cluster.make_committee()
    cluster.start_all("--init")
    cluster.submit([1], "load", "--interval", "100ms")
    observer, browser = Observer(cluster, "observer", cluster.base), Browser(directory, cluster.base + 8)
    clusters.append(browser)

    def see(selector, words, times=1):
        until(lambda: browser.text(selector).count(words) == times, 30, lambda: f"{words}: {browser.text(selector)}")

    browser.open(f"http://127.0.0.1:{observer.port}")
    see("#members", "%", 4)  # of the rounds in the graph
    cluster.join(5)
    cluster.start_waiting(5)
    cluster.change(add=[5])
    see("#epoch", "epoch 1")
    see("#members", "%", 5)
    handover = observer.get("/v1/status")["network"]["handover"]
    until(lambda: observer.last() >= handover, 30, "its pre-block is in the archive")
    browser.write("#query", str(handover))
    see("#view", "Handover")
    browser.click("nav a")
    see("#members", "%", 5)
    (args.build / "browser").mkdir(exist_ok=True)
    browser.picture(args.build / "browser/handover.png")
    errors = [line for line in browser.log() if line["level"] == "SEVERE"]
    check(not errors, f"the console: {errors}")


if __name__ == "__main__":
    if not all(find_programs()):
        sys.exit("FAILED  chromium and chromium-driver are not installed (scripts/setup.sh)")
    main(__doc__, test)

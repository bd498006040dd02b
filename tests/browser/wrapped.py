#!/usr/bin/env python3
"""The page of an observer of a wrapped rollup, which has no outcomes and no contract. Pictures are in BUILD/browser."""

import pathlib
import sys

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[2]))

from tests.lib.harness import check, main, until
from tests.lib.living import LivingCluster
from tests.lib.observer import Observer
from tests.lib.pace import SLOWEST_ROUNDS
from tests.lib.webdriver import Browser, find_programs
from tests.lib.wrapped import WrappedRollup


def test(args, directory, clusters):
    cluster = LivingCluster(directory, args.build, count=4, flags=SLOWEST_ROUNDS)
    clusters.append(cluster)
    cluster.make_committee()
    cluster.start_all("--init")
    rollup = WrappedRollup(cluster)
    rollup.originate()
    rollup.start_sequencer()
    rollup.wait_ready()
    observer = Observer(cluster, "observer", cluster.base, "--sequencer-url", rollup.api)
    browser = Browser(directory, cluster.base + 8)
    clusters.append(browser)
    (args.build / "browser").mkdir(exist_ok=True)

    def see(name, selector, words):
        until(lambda: words in browser.text(selector), 60, lambda: f"{words}: {browser.text(selector)}")
        check(not any(junk in browser.text("body") for junk in ("NaN", "undefined", "KT1")), browser.text("body"))
        browser.picture(args.build / f"browser/wrapped-{name}.png")

    browser.open(f"http://127.0.0.1:{observer.port}")
    see("network", "#latest", "kernel is wrapped")
    browser.write("#text", "hello")
    see("network", "#own", "is in pre-block 1 ")
    browser.click("#own-link")
    see("transaction", "#view", "Its results are in its state")
    browser.click("nav a[href='#/outcomes']")
    see("rollup", "#view", "final to 1")
    browser.click("nav a[href='#/bridge']")
    see("bridge", "#view", "has its own contracts")
    browser.open(f"http://127.0.0.1:{observer.port}")
    see("network", "#latest", "kernel is wrapped")
    browser.write("#text", "@")  # the guest recurses without end
    see("dropped", "#own-outcome", "dropped it")
    errors = [line for line in browser.log() if line["level"] == "SEVERE"]
    check(not errors, f"the console: {errors}")


if __name__ == "__main__":
    if not all(find_programs()):
        sys.exit("FAILED  chromium and chromium-driver are not installed (scripts/setup.sh)")
    main(__doc__, test)

#!/usr/bin/env python3
"""The page of an observer of namespace 1, whose pre-blocks have no vertices. Pictures are in BUILD/browser."""

import pathlib
import sys

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[2]))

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
    cluster.change("--namespaces", 2)
    cluster.submit([1], "neighbour", "--interval", "100ms")
    observer = Observer(cluster, "observer", cluster.base, "--namespace", 1)
    browser = Browser(directory, cluster.base + 8)
    clusters.append(browser)
    (args.build / "browser").mkdir(exist_ok=True)

    def see(selector, words):
        until(lambda: words in browser.text(selector), 60, lambda: f"{words}: {browser.text(selector)}")
        check(not any(junk in browser.text("body") for junk in ("NaN", "undefined")), browser.text("body"))

    browser.open(f"http://127.0.0.1:{observer.port}")
    see("#epoch", "namespace 1, epoch 1")
    see("#rate", "Quiet")
    see("#members", "%")
    browser.write("#text", "hello")
    see("#own", "is in pre-block 1 ")
    browser.picture(args.build / "browser/namespace.png")
    browser.click("#own-link")
    see("#view", "Ordered in pre-block 1, position 0")
    browser.picture(args.build / "browser/namespace-transaction.png")
    browser.write("#query", "1")
    see("#view", "1 transaction")
    errors = [line for line in browser.log() if line["level"] == "SEVERE"]
    check(not errors, f"the console: {errors}")


if __name__ == "__main__":
    if not all(find_programs()):
        sys.exit("FAILED  chromium and chromium-driver are not installed (scripts/setup.sh)")
    main(__doc__, test)

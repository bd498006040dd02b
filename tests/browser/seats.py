#!/usr/bin/env python3
"""The explorer shows the seats, the candidates and the price of a seat. Pictures of it are in BUILD/browser."""

import pathlib
import sys

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[2]))
from tests.lib.webdriver import Browser, find_programs
from tests.lib.harness import check, main, until
from tests.lib.observer import Observer
from tests.lib.scripted_seats import ScriptedSeats


def test(args, directory, clusters):
    seats = ScriptedSeats(directory, args.build)
    clusters.append(seats)
    seats.open_election()
    observer, browser = Observer(seats, "observer", seats.base), Browser(directory, seats.base + 8)
    clusters.append(browser)

    def see(selector, *texts):
        until(lambda: all(text in browser.text(selector) for text in texts), 30,
              lambda: f"{texts}: {browser.text(selector)}")

    browser.open(f"http://127.0.0.1:{observer.port}")
    see("#epoch", "epoch 1")
    see("#rate", seats.elected["name"][:13] + " are offline")
    (args.build / "browser").mkdir(exist_ok=True)
    browser.picture(args.build / "browser/seats-network.png")
    browser.click("#seats")
    see("#view", "1 of 2", "too few members", seats.elected["name"])
    seats.say(*[seats.report(overdue=True, price_mutez="13200000000")] * 2)
    see("#view", "13,200 tez", "12,000 tez", "25,000.5 tez", "203.0.113.7:9000", "Has not answered", "overdue")
    browser.picture(args.build / "browser/seats.png")
    browser.command("Emulation.setDeviceMetricsOverride", width=390, height=1100, deviceScaleFactor=1, mobile=True)
    browser.picture(args.build / "browser/seats-phone.png")
    check(browser.run("return document.documentElement.scrollWidth") <= 390, "the page is wider than a phone")
    errors = [line for line in browser.log() if line["level"] == "SEVERE"]
    check(not errors, f"the console: {errors}")


if __name__ == "__main__":
    if not all(find_programs()):
        sys.exit("FAILED  chromium and chromium-driver are not installed (scripts/setup.sh)")
    main(__doc__, test)

#!/usr/bin/env python3
"""The page of examples/payments in Chromium. A seeded user clicks, double-clicks and reloads, while the observer, the
sequencer and the members stop for up to two minutes. Each intended payment is made once, and the page ends with the
true balance. With TEST_SHORT there are fewer rounds, and the page's clock skips the waits.

Pictures are in BUILD/browser."""

import argparse
import pathlib
import random
import sys
import time
from decimal import Decimal
from typing import Any

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[2]))
from tests.browser.payments import OUTSIDER, Project, Visit
from tests.browser.stoppable import PARTS, StoppableNetwork
from tests.lib.harness import check, free_port_base, main, step, until
from tests.lib.short import IS_SHORT
from tests.lib.webdriver import Browser, find_programs

CLOCK = pathlib.Path(__file__).with_name("clock.js")
DEPOSIT = Decimal(100)
OUTAGE_SECONDS_MAX = 120
TEZ = 1_000_000


class Payer(Visit):
    """Wants one payment at a time, and believes the page."""

    def __init__(self, browser: Browser, network: StoppableNetwork, pictures: pathlib.Path, skips: bool) -> None:
        super().__init__(browser)
        self.network, self.pictures, self.skips = network, pictures, skips
        self.address = ""
        self.intended: list[str] = []
        self.has_reloaded = False  # since the last payment was entered

    def wait(self, seconds: float) -> None:
        if self.skips:
            self.browser.run("return skip(arguments[0])", seconds)
        else:
            time.sleep(seconds)

    def keep(self, name: str) -> None:
        self.browser.picture(self.pictures / f"outages-{name}.png")

    def truth(self, path: str) -> Any:
        return self.network.read(self.network.urls["sequencer-2"] + path)

    def made(self) -> list[dict[str, Any]]:
        outcomes = self.truth(f"/v1/outcomes?account={self.address}&kind=transaction&limit=1000")["outcomes"]
        made = [one for one in outcomes if one["status"] in ("applied", "failed")]
        check(len(made) <= len(self.intended), f"{self.intended} were intended: {[one['action'] for one in made]}")
        return made

    def rows(self) -> int:
        return self.browser.text("#activity").count("payment: from")

    def intend(self, amount: str, clicks: int = 1) -> None:
        self.intended.append(amount)
        self.enter(clicks)

    def enter(self, clicks: int = 1) -> None:
        self.has_reloaded = False
        self.submit("pay", self.intended[-1], OUTSIDER, clicks=clicks)

    def click(self) -> None:
        self.browser.click("button[value=pay]")

    def double_click(self) -> None:
        self.browser.double_click("button[value=pay]")

    def reload(self) -> None:
        self.has_reloaded = True
        self.browser.ask("POST", "/refresh")
        self.sees("#address", self.address)

    def insist(self) -> None:
        """A reload before the signature loses the payment. The user sees that, and enters it again."""
        self.wait_until_unlocked()
        count = len(self.made())
        until(lambda: self.rows() >= count, 60, lambda: f"{count} payments in {self.browser.text('body')!r}")
        is_told = self.browser.text("#message").startswith("Applied") and self.has_reloaded
        if self.has_reloaded and self.rows() < len(self.intended) and not is_told:
            self.enter()
        until(lambda: self.rows() == len(self.made()) == len(self.intended), 60,
              lambda: f"{self.intended} are paid: {self.browser.text('body')!r}")

    def sees_the_truth(self) -> None:
        """Once all is final, so that no call is still on its way."""
        def balance_of(address: str) -> Decimal:
            [row] = self.truth(f"/v1/tables/balance?key={address}&final=true")["rows"]
            return Decimal(row["value"]["balance"]) / TEZ

        until(lambda: all(one["finality"] == "final" for one in self.made()), 60, "the payments are final")
        made, total = self.made(), sum(map(Decimal, self.intended))
        check([one["action"].split()[1] for one in made] == self.intended, f"{self.intended} were intended: {made}")
        left = DEPOSIT - total - sum(Decimal(one["fee"]) for one in made) / TEZ
        check((balance_of(OUTSIDER), balance_of(self.address)) == (total, left), "the rollup's balances")
        self.sees_balance(left)
        self.sees_balance(left, "#final")
        self.sees("#activity", rf"(?s)(final.*?){{{len(made) + 1}}}")
        check(not self.is_shown("#offline"), "the page says that it is offline")
        self.browser.check_no_raw_error()


def the_observer_starts_late(payer: Payer, url: str) -> None:
    payer.network.stop("observer", kills=True)
    payer.browser.open(url)
    payer.address = payer.sees("#address", r"^tz1\w+$")[0]
    payer.wait(70)
    payer.sees("#offline:not([hidden])", "does not answer")
    payer.keep("late")
    payer.network.resume("observer")
    payer.sees_balance(Decimal(0))
    payer.submit("deposit", str(DEPOSIT), clicks=2)
    payer.sees("#message", "^Applied")
    payer.sees_balance(DEPOSIT)
    step("the page connects to an observer that starts over a minute later")


def the_answer_is_lost(payer: Payer) -> None:
    network = payer.network
    network.stop("two members")
    payer.intend("3")
    payer.sees("#message", "^Signed: pay 3 tez.*Waiting for the rollup")
    payer.keep("halt")
    network.stop("observer")
    network.resume("two members")
    until(payer.made, 60, "the payment is made behind the page's back")
    payer.wait(90)
    payer.sees("#offline:not([hidden])", "does not answer")
    payer.click()
    payer.click()
    payer.keep("offline")
    network.resume("observer")
    payer.sees("#message", "^Applied")
    payer.insist()
    payer.intend("3")
    payer.insist()
    step("a payment outlasts a halt and a silent observer, and the same one is then paid again on purpose")


def a_reload_goes_on(payer: Payer) -> None:
    payer.network.stop("two members")
    payer.intend("2")
    payer.sees("#message", "^Signed")
    payer.reload()
    payer.sees("#message", "^Signed: pay 2 tez")
    check(payer.is_locked(), "the form takes the payment again")
    payer.network.resume("two members")
    payer.sees("#message", "^Applied.*pay 2 tez")
    payer.insist()
    step("after a reload, the page goes on with the payment")


def play_round(payer: Payer, chance: random.Random, seconds: float) -> None:
    """Parts stop just before or after the click, and come back one by one within `seconds`."""
    parts = chance.sample(["observer", "sequencer", chance.choice(list(PARTS)[2:])], chance.randint(1, 3))
    kills = {part: chance.random() < 0.4 for part in parts}
    early = chance.randint(0, len(parts))
    deeds = [chance.choice([payer.click, payer.double_click, payer.reload]) for _ in range(chance.randint(2, 4))]
    step(f"for {seconds:.0f} s, killed or paused: {kills}, {early} before the click; {[one.__name__ for one in deeds]}")
    for part in parts[:early]:
        payer.network.stop(part, kills[part])
    payer.intend(chance.choice(["0.5", "1", payer.intended[-1]]), clicks=chance.randint(1, 2))
    time.sleep(chance.uniform(0, 0.1))
    for part in parts[early:]:
        payer.network.stop(part, kills[part])
    for deed in deeds:
        payer.wait(seconds / (len(deeds) + 1))
        deed()
        if early and not payer.is_locked():  # nothing can have been paid, so the user tries again
            payer.enter()
    chance.shuffle(parts)
    for part in parts:
        payer.wait(seconds / (len(deeds) + 1) / len(parts))
        payer.network.resume(part)
    payer.insist()


def test(args: argparse.Namespace, directory: pathlib.Path, clusters: list[Any]) -> None:
    clusters.append(network := StoppableNetwork(directory, args.build, args.kernel))
    project = Project(network, network.observer_url, free_port_base(1), tools=None)
    network.launch()
    clusters.append(browser := Browser(directory, free_port_base(1), 900, 900))
    browser.watch_for_raw_errors()
    if args.skip:
        browser.command("Page.addScriptToEvaluateOnNewDocument", source=CLOCK.read_text())
    (args.build / "browser").mkdir(exist_ok=True)
    payer = Payer(browser, network, args.build / "browser", args.skip)
    the_observer_starts_late(payer, project.publish())
    the_answer_is_lost(payer)
    a_reload_goes_on(payer)
    step(f"seed {args.seed}")
    chance = random.Random(args.seed)
    for number in range(args.rounds):
        play_round(payer, chance, chance.uniform(1, 70) if number else OUTAGE_SECONDS_MAX)
    payer.sees_the_truth()
    payer.keep("end")
    errors = [line for line in browser.log() if line["level"] == "SEVERE" and line["source"] != "network"]
    check(not errors, f"the console: {errors}")
    step(f"{len(payer.intended)} payments were made once each, and the page has the true balance")


def options(parser: argparse.ArgumentParser) -> None:
    parser.add_argument("--kernel", required=True, type=pathlib.Path)
    parser.add_argument("--seed", type=int, default=1)
    parser.add_argument("--rounds", type=int, default=3 if IS_SHORT else 8)
    parser.add_argument("--skip", action="store_true", default=IS_SHORT, help="advance the page's clock; do not wait")


if __name__ == "__main__":
    if not all(find_programs()):
        sys.exit("FAILED  chromium and chromium-driver are not installed (scripts/setup.sh)")
    main(__doc__, test, options)

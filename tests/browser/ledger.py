#!/usr/bin/env python3
"""The explorer in Chromium with examples/payments, on a desktop and on a phone: the amounts and fees that an account's
page lists add up to its balance, and a withdrawal is followed until it is paid.

Pictures are in BUILD/browser."""

import json
import pathlib
import re
import struct
import sys
from decimal import Decimal

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[2]))
from tests.lib.explorer_visit import PHONE, Visit
from tests.lib.webdriver import Browser, find_programs
from tests.lib.harness import Cluster, check, free_port_base, main, step, until
from tests.lib.observer import Observer
from tests.lib.pace import SLOWEST_ROUNDS
from tests.lib.payments_network import BRIDGE
from tests.lib.wallet_user import TEZ, User, address_bytes, signer
from tests.lib.web import answer_of, fetch

ALICE, BOB, OWNER = signer(1), signer(2), signer(3)
TOKEN = "KT1RJ6PbjHpwc3M5rw5s2Nbmefwbuwbdxton:7"
SCREENS = {"desktop": {**PHONE, "width": 1440, "height": 1000, "mobile": False}, "phone": {**PHONE, "height": 1700}}


class Network(Cluster):
    """L1 cements nothing before `cement`, so a withdrawal stays pending however slow the browser is."""

    def __init__(self, directory, build, kernel):
        super().__init__(directory, build, count=1, flags=SLOWEST_ROUNDS)
        self.kernel, self.api = kernel, free_port_base(10)
        self.rollup_url = f"http://127.0.0.1:{self.api + 3}"

    def launch(self):
        self.make_committee()
        packed = self.directory / "packed.wasm"
        self.run(self.tool("dsn"), "kernel", "pack", "--kernel", self.kernel, "--committee", self.committee,
                 "--application", "own", "--bridge", BRIDGE, "--parameters", address_bytes(OWNER.address).hex(),
                 "--output", packed)
        self.start_rollup(cement_levels=1_000_000)
        self.start_all("--init", "--bridge-node-url", self.rollup_url)
        self.spawn(self.sequencer_command(self.api + 2, self.rollup_url, "--kernel", packed), "sequencer")
        Observer(self, "observer", self.api, "--sequencer-url", f"http://127.0.0.1:{self.api + 2}")
        return User(self.api, self.api + 3)

    def start_rollup(self, cement_levels):
        self.rollup = self.spawn(self.rollup_command(
            self.directory / "packed.wasm", self.directory / "rollup", self.api + 3, "--block-time", "300ms",
            "--bridge-version", 3, "--cement-levels", cement_levels), "rollup")
        until(lambda: fetch(self.rollup_url + "/ping"), 60, lambda: f"the rollup node answers: {self.rollup.tail()}")

    def cement(self):
        self.rollup.kill()
        self.start_rollup(cement_levels=1)


def make_history(user):
    """Returns the last outcome, once it is final."""
    user.deposit(ALICE, 10)
    user.on_l1("deposit", {"data": address_bytes(ALICE.address).hex(), "token": TOKEN, "amount": "5000000"})
    user.outcome("item-2")
    for sender, action, status in ((ALICE, f"pay 1.5 tez to {BOB.address}", "applied"),
                                   (BOB, f"pay 0.25 tez to {ALICE.address}", "applied"),
                                   (ALICE, f"pay 3000000 of {TOKEN} to {BOB.address}", "applied"),
                                   (ALICE, f"withdraw 2 tez to {ALICE.address}", "applied"),
                                   (BOB, f"withdraw 1000000 of {TOKEN} to {ALICE.address}", "applied"),
                                   (ALICE, f"pay 99 tez to {BOB.address}", "failed")):
        outcome = user.submit(user.call(action).signed_by(sender))
        check(outcome["status"] == status, outcome)
        if action.startswith("withdraw"):
            user.outcome(outcome["id"], "final")  # withdrawals of one level share an outbox message
    return user.outcome(outcome["id"], "final")


def on_each_screen(visit):
    for name, screen in SCREENS.items():
        visit.browser.command("Emulation.setDeviceMetricsOverride", **screen)
        yield name


def tez_in(text, before=""):
    return sum(Decimal(number) for number in re.findall(before + r"([\d.]+) tez", text))


def listed_sum(visit):
    """As a visitor would add it up, from the visible text. A withdrawal's receiver is on L1."""
    def texts(selector):
        return visit.browser.run("return [...document.querySelectorAll(arguments[0])]"
                                 ".filter(one => one.checkVisibility()).map(one => one.innerText)", selector)

    total = -sum(tez_in(fee) for fee in texts("#view td[data-column=Fee]"))
    for line in texts("#view .effect"):
        if "from this account" in line:
            total -= tez_in(line, "amount ") + tez_in(line, "fee ")
        elif "to this account" in line and not line.startswith("withdrawal"):
            total += tez_in(line, "amount ")
    return total


def accounts_add_up(visit, user, last):
    for name, account in ("owner", OWNER), ("bob", BOB), ("alice", ALICE):
        balance = Decimal(user.balance(account, last["preblock"])) / TEZ
        check(balance > 0, f"{name} has nothing to add up")
        visit.open(f"account/{account.address}", account.address, f"balance\n{balance} tez")
        for screen in on_each_screen(visit):
            visit.keep(f"ledger-{name}-{screen}")
            check(listed_sum(visit) == balance, f"{name} has {balance} tez on a {screen}: {visit.sees('#view')}")
    step("amounts and fees add up to each balance")


def a_withdrawal_is_followed(visit, user, network):
    def sees_state(state):
        visit.sees("#payout .status", state)
        visit.sees("#payout [aria-current]", state)
        for screen in on_each_screen(visit):
            visit.keep(f"ledger-{state.lower()}-{screen}")

    visit.sees("#view .effect:has(a[href='#/outcome/withdrawal-1'])", "2 tez", "Pending")
    visit.browser.click("#view a[href='#/outcome/withdrawal-1']")
    sees_state("Pending")
    network.cement()
    sees_state("Executable")
    message = user.get("/v1/state?final=true&path=/withdrawals/1/message")["value"]
    count, level, index = struct.unpack("<3I", bytes.fromhex(message))
    check(count == 1, f"the first outbox message has {count} withdrawals")
    answer_of(f"{network.rollup_url}/l1/execute", json.dumps({"outbox_level": level, "message_index": index}).encode())
    sees_state("Paid")
    credit = fetch(f"{network.rollup_url}/l1/credit?owner={ALICE.address}")
    check(str(2 * TEZ) in credit, f"the page says paid, and the bridge has {credit}")
    visit.open("bridge", "Paid", "Executable")
    visit.sees("#view tr:has(a[href='#/outcome/withdrawal-2'])", "Executable")
    for screen in on_each_screen(visit):
        visit.keep(f"ledger-bridge-{screen}")
    for rest in "", "?outbox_level=", "/executable?outbox_level=1":
        check(user.ask("/local/outbox/pending" + rest)[0] == 404, f"pending{rest} reaches the rollup node")
    step("a withdrawal is pending, executable and paid, without a reload")


def receivers_are_links(visit):
    browser = visit.browser
    visit.open("", "The only member is online.", "No pre-block is waiting.", "the balance is too low")
    for screen in on_each_screen(visit):
        visit.keep(f"ledger-home-{screen}")
        cut = browser.run("return [...document.querySelectorAll('#latest td[data-column=Outcome] div')]"
                          ".some(one => one.scrollWidth > one.clientWidth)")
        check(not cut, f"a reason is cut on a {screen}")
    browser.click(f"#latest td[data-column=Content] a[href='#/account/{BOB.address}']")
    visit.sees("#view hgroup", BOB.address)
    until(lambda: browser.click("hgroup .copy") or browser.run("return document.querySelector('[data-said]')"),
          30, "the address is copied")
    browser.click("#query")
    browser.press_with("Control", "v")
    check(browser.run("return document.querySelector('#query').value") == BOB.address, "the clipboard")
    step("a receiver is a link, and its address can be copied")


def test(args, directory, clusters):
    clusters.append(network := Network(directory, args.build, args.kernel))
    user = network.launch()
    clusters.append(browser := Browser(directory, network.api + 8))
    visit = Visit(browser, f"http://127.0.0.1:{network.api}", args.build / "browser")
    visit.pictures.mkdir(exist_ok=True)
    accounts_add_up(visit, user, make_history(user))
    a_withdrawal_is_followed(visit, user, network)
    receivers_are_links(visit)
    errors = [line for line in browser.log() if line["level"] == "SEVERE" and line["source"] != "network"]
    check(not errors, f"the console: {errors}")


if __name__ == "__main__":
    if not all(find_programs()):
        sys.exit("FAILED  chromium and chromium-driver are not installed (scripts/setup.sh)")
    main(__doc__, test, lambda parser: parser.add_argument("--kernel", required=True, type=pathlib.Path))

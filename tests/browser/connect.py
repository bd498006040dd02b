#!/usr/bin/env python3
"""The page of examples/payments with a Tezos wallet, in Chromium against `dsn dev`. octez.connect's dApp client pairs
with its wallet client, which runs inside the page, by the dialog's code and a relay on loopback. The wallet's user
connects, pays, declines, reloads, changes the account and disconnects. No request may be for another host.

Pictures are in BUILD/browser."""

import json
import os
import pathlib
import re
import signal
import sys
import time
from decimal import Decimal

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[2]))
from tests.browser.payments import OUTSIDER, PHONE, Project, Visit
from tests.browser.relay import Relay
from tests.lib.webdriver import Browser, find_programs
from tests.lib.dev_network import Dev
from tests.lib.harness import Cluster, check, main, step, until

# The browser blocks and logs a request for any other host.
POLICY = "default-src http://127.0.0.1:* https://127.0.0.1:* data: 'unsafe-inline'"
RATE_WINDOW_SECONDS = 5  # the dApp client refuses a third request within this time
FIND_IN_DIALOG = """const [selector, text] = arguments;
    const found = document.querySelector("beacon-alert")?.shadowRoot.querySelectorAll(selector) ?? [];
    return [...found].find((element) => element.innerText.includes(text) && element.offsetHeight > 0) ?? null;"""
CALL_TEXT = (r"Tezos Signed Message: {}\n\nExpires: 20\d\d-\d\d-\d\dT\d\d:\d\d:\d\dZ\nMax fee: \d+\n"
             r"DSN rollup: sr1\w{{33}}\nNonce: \d+")


class User(Visit):
    """A visitor with the wallet of wallet/wallet.js."""

    def __init__(self, browser, relay, wallet_script, pictures):
        super().__init__(browser)
        self.relay, self.wallet_script, self.pictures = relay, wallet_script, pictures
        self.asked = []  # when the wallet showed each request

    def open_wallet(self):
        """Returns its two addresses."""
        self.browser.run(self.wallet_script)
        return self.browser.run("return wallet.start(arguments[0])", self.relay.nodes)

    def pace(self):
        if len(self.asked) >= 2:
            time.sleep(max(0, self.asked[-2] + RATE_WINDOW_SECONDS - time.monotonic()))

    def reads(self, pattern):
        until(lambda: self.browser.run("return wallet.requests.length"), 90,
              lambda: f"the wallet has a request: {self.browser.text('body')!r}; {self.browser.log()}")
        self.asked.append(time.monotonic())
        shown = self.browser.run("return wallet.shown()")
        check(re.fullmatch(pattern, shown), f"the wallet shows {shown!r}")

    def signs(self, action):
        self.reads(CALL_TEXT.format(re.escape(action)))
        self.browser.run("return wallet.accept()")

    def in_dialog(self, selector, text=""):
        return until(lambda: self.browser.run(FIND_IN_DIALOG, selector, text), 90,
                     lambda: f"{selector} {text!r} in the dialog: {self.browser.log()}")

    def click_in_dialog(self, selector, text=""):
        self.browser.run("arguments[0].click()", self.in_dialog(selector, text))

    def press(self, selector):
        """With the keyboard, because a notice of octez.connect can cover the button."""
        self.browser.write(selector, "")

    def open_dialog(self):
        self.pace()
        until(lambda: not self.browser.run(FIND_IN_DIALOG, ".alert-wrapper-show, .top-wallets-wrapper", ""), 90,
              "the last dialog has closed")
        self.press("#connect")
        self.in_dialog(".top-wallets-wrapper", "Temple")

    def pair(self):
        """Copies the code from the open dialog to the wallet."""
        self.browser.run("navigator.clipboard.writeText = async (text) => { window.copied = text; }")
        self.click_in_dialog(".alert-footer", "Show more")
        self.click_in_dialog("button", "Show QR code")
        self.click_in_dialog("button", "octez.connect")
        self.click_in_dialog(".qr-right")
        self.picture("code")
        self.browser.run("return wallet.pair(copied)")
        self.reads("Connect to Payments")

    def sees_account(self, pattern, is_connected):
        self.sees("#address", f"^{pattern}$")
        self.sees("#connect", "Change account" if is_connected else "Connect wallet")
        chosen = self.browser.run("return document.querySelector('[aria-pressed=true]').dataset.wallet")
        check(chosen == ("tezos" if is_connected else "tz1"), f"{chosen} is chosen")

    def reload(self):
        self.check_hosts()
        self.browser.ask("POST", "/refresh")
        self.asked = []

    def check_hosts(self):
        blocked = [entry["message"] for entry in self.browser.log() if "Content Security Policy" in entry["message"]]
        check(not blocked, f"the page asked another host: {blocked}")

    def check_offline(self):
        """The page has neither loaded octez.connect nor asked a relay."""
        names = self.browser.run("return performance.getEntriesByType('resource').map(({ name }) => name)")
        check(not any(self.relay.rooms.host in name for name in names), f"the page asked the relay: {names}")
        check(not self.browser.run("return window.beaconCreatedClientInstance"), "the page started octez.connect")

    def picture(self, name):
        time.sleep(0.5)  # for the dialog's transitions
        self.browser.picture(self.pictures / f"connect-{name}.png")

    def phone_picture(self, name):
        self.browser.command("Emulation.setDeviceMetricsOverride", **PHONE)
        self.picture(f"{name}-phone")
        check(self.browser.run("return document.documentElement.scrollWidth") <= PHONE["width"], "it scrolls sideways")
        self.browser.command("Emulation.clearDeviceMetricsOverride")


def connects(user):
    """Returns the wallet's addresses."""
    user.sees_balance(Decimal(0))
    user.check_offline()
    check(not user.relay.paths, f"the relay was asked before the user was: {user.relay.paths}")
    check(user.browser.run("return document.querySelector('#to').value") == "", "the destination is prefilled")
    user.phone_picture("first")
    addresses = user.open_wallet()

    user.open_dialog()
    user.picture("dialog")
    user.phone_picture("dialog")
    user.pair()
    user.browser.run("return wallet.decline()")
    user.sees("#message", "^You declined in the wallet")
    user.sees_account(r"tz1\w+", is_connected=False)
    user.open_dialog()
    user.pair()
    user.browser.run("return wallet.accept(0)")
    user.sees_account(addresses[0], is_connected=True)
    step("the wallet declines to connect, and then connects")
    return addresses


def pays(user, amount):
    user.pace()
    user.submit("pay", amount, OUTSIDER)
    user.signs(f"pay {amount} tez to {OUTSIDER}")
    user.sees("#message", "^Applied")
    return Decimal(amount) + Decimal(user.sees("#activity li", rf"(?s)^pay {amount} tez.*Applied · fee ([\d.]+)")[1])


def deposits(user):
    user.pace()
    user.submit("deposit", "5")
    user.signs("prove that this account can sign")
    user.sees("#message", "^Applied")
    user.sees_balance(Decimal(5))


def reloads_during_a_halt(user, dev):
    """The wallet signs once for a double click, and is not asked again."""
    members = [pid for name, pid in dev.children.items() if name.startswith("node-")]
    for pid in members:
        os.kill(pid, signal.SIGSTOP)
    user.pace()
    user.submit("pay", "0.25", OUTSIDER, clicks=2)
    user.signs(f"pay 0.25 tez to {OUTSIDER}")
    user.sees("#message", "^Signed")
    check(user.browser.run("return wallet.requests.length") == 0, "the wallet has a second request")
    user.reload()
    user.sees("#message", "^Signed: pay 0.25 tez")
    for pid in members:
        os.kill(pid, signal.SIGCONT)
    user.sees("#message", "^Applied.*pay 0.25 tez")
    step("a payment that the wallet has signed goes on after a reload")


def keeps_another_choice(user):
    address = user.choose("tz3")
    user.reload()
    user.sees("#connect", "Change account")
    check(user.sees("#address", r"\w+")[0] == address, "a reload has chosen the wallet")
    user.browser.click("[data-wallet=tezos]")
    user.open_wallet()


def use_page(user, dev):
    first, second = connects(user)
    deposits(user)
    user.pace()
    user.submit("pay", "2", OUTSIDER)
    user.reads(CALL_TEXT.format(f"pay 2 tez to {OUTSIDER}"))
    user.browser.run("return wallet.decline()")
    user.sees("#message", r"^You declined in the wallet\. Nothing was sent\.$")
    user.picture("declined")
    user.phone_picture("declined")
    balance = 5 - pays(user, "1.5")
    user.sees_balance(balance)
    step("the wallet's user deposits, declines one payment and signs another")

    user.reload()
    user.sees_account(first, is_connected=True)
    user.open_wallet()
    user.sees_balance(balance - pays(user, "0.5"))
    user.picture("paid")
    step("the wallet is still connected after a reload")
    reloads_during_a_halt(user, dev)
    keeps_another_choice(user)
    user.sees_account(first, is_connected=True)

    user.pace()
    user.press("#connect")
    user.reads("Connect to Payments")
    user.browser.run("return wallet.accept(1)")
    user.sees_account(second, is_connected=True)
    deposits(user)
    step("the user changes to a tz2 account")

    user.press("#disconnect")
    user.sees("#message", "^The wallet is disconnected")
    user.sees_account(r"tz1\w+", is_connected=False)
    user.open_dialog()
    user.click_in_dialog(".button-icon")
    until(lambda: not user.browser.run(FIND_IN_DIALOG, ".top-wallets-wrapper", ""), 30, "the dialog closes")
    user.open_dialog()
    user.pair()
    user.browser.run("return wallet.accept(0)")
    user.sees_account(first, is_connected=True)
    user.browser.run("return wallet.disconnect()")
    user.sees_account(r"tz1\w+", is_connected=False)
    user.reload()
    user.sees_balance(Decimal(0))
    user.check_offline()
    user.check_hosts()
    user.browser.check_no_raw_error()
    step("the page disconnects, connects again after a closed dialog, and is disconnected by the wallet")


def test(args, directory, clusters):
    cluster = Cluster(directory, args.build, count=1)
    dev = Dev([cluster.tool("dsn")], directory / "dev.log", "--data-dir", directory / "net", "--kernel", args.kernel,
              "--block-time", "300ms")
    relay = Relay(directory)
    clusters += [cluster, dev, relay]
    project = Project(cluster, dev.url, dev.base + 9, tools="tests/browser/wallet", has_tezos_wallet=True)
    project.replace("tezos_wallet.js", 'name: "Payments"', f'name: "Payments", matrixNodes: {json.dumps(relay.nodes)}')
    project.replace("index.html", "<title>", f'<meta http-equiv="Content-Security-Policy" content="{POLICY}"><title>')
    project.replace("package.json", "--bundle",
                    f"--bundle --alias:@walletconnect/sign-client={project.tools}/no_walletconnect.js")
    wallet_script = project.bundle("test_wallet", (project.tools / "wallet.js").read_text()).read_text()
    dev.ready()
    browser = Browser(directory, dev.base + 8, 900, 1050)
    clusters.append(browser)
    browser.watch_for_raw_errors()
    browser.command("Security.setIgnoreCertificateErrors", ignore=True)
    browser.open(project.publish())
    (args.build / "browser").mkdir(exist_ok=True)
    use_page(User(browser, relay, wallet_script, args.build / "browser"), dev)


if __name__ == "__main__":
    if None in find_programs():
        sys.exit("FAILED  chromium and chromium-driver are not installed (scripts/setup.sh)")
    main(__doc__, test, lambda parser: parser.add_argument("--kernel", required=True, type=pathlib.Path))

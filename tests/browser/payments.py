#!/usr/bin/env python3
"""The page of examples/payments in Chromium, started as docs/build/dapp.md says, against `dsn dev`. Each key type
and an Ethereum wallet deposit, pay, overdraw and withdraw, and one does so with a token. Meanwhile Node runs the
example of docs/build/clients.md and dapp/calls.js.

Pictures are in BUILD/browser."""

import json
import os
import pathlib
import re
import shutil
import signal
import subprocess
import sys
from decimal import Decimal

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[2]))
from tests.lib.webdriver import Browser, find_programs
from tests.lib.package import javascript
from tests.lib.dev_network import Dev
from tests.lib.harness import ROOT, Cluster, check, main, step, until
from tests.lib.wallet_user import TezosSigner, User
from tests.lib.web import answer_of, fetch

PAGE = "examples/payments/page"
DEFAULT_URL = "http://127.0.0.1:64000"
CONNECT = "@tezos-x/octez.connect-dapp"
WALLETS = ["tz1", "tz2", "tz3", "ethereum"]
OUTSIDER = "tz1VSUr8wwNhLAzempoch5d6hLRiTh8Cjcjb"
TOKEN, SHORT_TOKEN = "KT1RJ6PbjHpwc3M5rw5s2Nbmefwbuwbdxton:7", "KT1RJ6P…xton:7"
PHONE = {"width": 390, "height": 844, "deviceScaleFactor": 2, "mobile": True}
MARKUP = '<img src="x" onerror="alert(1)">'
# Node 18 has no global `crypto`.
BANNER = 'globalThis.crypto ??= (await import("node:crypto")).webcrypto;'
# The page's next deposit stays in `held`, as in a slow wallet. With the argument, its request then fails.
HOLD_DEPOSIT = """const real = fetch, [fails] = arguments;
    window.held = null;
    window.fetch = (url, options) => {
      if (!String(url).endsWith("/l1/deposit")) return real(url, options);
      [window.fetch, window.held] = [real, [String(url), options.body]];
      return fails ? Promise.reject(new TypeError("Failed to fetch")) : new Promise(() => {});
    };"""


def examples(page):
    return re.findall(r"^```js\n(.*?)^```$", (ROOT / page).read_text(), re.DOTALL | re.MULTILINE)


def check_guide():
    def flat(text):
        return re.sub(r"\s+", " ", text).strip()
    source = flat("".join(path.read_text() for path in (ROOT / PAGE).glob("*.js")))
    excerpts = [part for block in examples("docs/build/dapp.md") for part in block.split("\n\n")]
    check(excerpts, "the guide has no code")
    for excerpt in excerpts:
        check(flat(excerpt) in source, f"the guide's code is not the page's: {excerpt}")


class Project:
    """A copy of the page and the client, with the ports of this test."""

    def __init__(self, cluster, url, port, tools="tests/browser/dapp", has_tezos_wallet=False):
        self.cluster, self.url, self.port = cluster, url, port
        self.folder = cluster.directory / PAGE
        for path in PAGE, "clients/js":
            shutil.copytree(ROOT / path, cluster.directory / path,
                            ignore=shutil.ignore_patterns("node_modules", "build"))
        self.replace("main.js", DEFAULT_URL, url)
        self.replace("package.json", ":3000", f":{self.port}")
        self.tools = tools and javascript(cluster.build / tools, ROOT / tools)
        if not has_tezos_wallet:  # octez.connect has most of the packages, and only connect.py makes the page load it
            self.replace("package.json", "--bundle", f"--bundle --external:{CONNECT}")
        command = ["ci"] if has_tezos_wallet else ["uninstall", CONNECT]  # both install the locked versions
        install = cluster.spawn(["npm", "--prefix", self.folder, *command, "--prefer-offline"], "npm")
        check(install.wait(400) == 0, f"npm: {install.tail()}")

    def replace(self, name, old, new):
        text = (self.folder / name).read_text()
        check(old in text, f"{name} lacks {old}")
        (self.folder / name).write_text(text.replace(old, new))

    def serve(self):
        """esbuild serves until its input ends, which is when this test does."""
        log = self.cluster.directory / "page.log"
        with log.open("w") as output:
            self.server = subprocess.Popen(["npm", "start"], cwd=self.folder, stdin=subprocess.PIPE, stdout=output,
                                           stderr=output)
        url = f"http://127.0.0.1:{self.port}/"
        until(lambda: fetch(url + "build/main.js") or check("[ERROR]" not in log.read_text(), log.read_text()), 60,
              lambda: f"the page is served: {log.read_text()}")
        return url

    def publish(self) -> str:
        """Builds the page once. `serve` builds it again for every request, so a reload takes seconds."""
        build = self.cluster.spawn(["npm", "--prefix", self.folder, "run", "build"], "npm-build")
        check(build.wait(400) == 0, f"npm run build: {build.tail()}")
        self.cluster.spawn([sys.executable, "-m", "http.server", "--bind", "127.0.0.1", "--directory", self.folder,
                            self.port], "page")
        url = f"http://127.0.0.1:{self.port}/"
        until(lambda: fetch(url), 60, "the page is served")
        return url

    def bundle(self, name, code, *flags):
        source = self.folder / f"{name}.source.js"
        source.write_text(code.replace(DEFAULT_URL, self.url))
        self.cluster.run("env", f"NODE_PATH={self.tools}/node_modules", self.folder / "node_modules/.bin/esbuild",
                         source, "--bundle", f"--outfile={self.folder / name}.js", *flags)
        return self.folder / f"{name}.js"

    def start_node(self, name, code):
        script = self.bundle(name, code, "--format=esm", "--external:node:*", f"--banner:js={BANNER}")
        return self.cluster.spawn(["node", script], name)


class Visit:
    def __init__(self, browser):
        self.browser = browser

    def sees(self, selector, pattern):
        def found():
            text = self.browser.run("return document.querySelector(arguments[0])?.innerText", selector)
            return text is not None and re.search(pattern, text)
        return until(found, 90,
                     lambda: f"{pattern!r} in {selector}: {self.browser.text('body')!r}; {self.browser.log()}")

    def sees_balance(self, tez, selector="#balance"):
        self.sees(selector, rf"(^| ){re.escape(f'{tez.normalize():f}')} tez$")

    def choose(self, wallet):
        self.browser.click(f"[data-wallet={wallet}]")
        return self.sees("#address", rf"^{'0x' if wallet == 'ethereum' else wallet}\w+$")[0]

    def is_shown(self, selector):
        return self.browser.run("return document.querySelector(arguments[0])?.checkVisibility()", selector)

    def is_locked(self):
        return self.browser.run("return document.querySelector('button[value=pay]').matches(':disabled')")

    def wait_until_unlocked(self):
        until(lambda: not self.is_locked(), 90, lambda: f"the form is unlocked: {self.browser.text('body')!r}")

    def submit(self, verb, amount, to=None, token="", clicks=1):
        self.wait_until_unlocked()
        for selector, text in ("#amount", amount), ("#token", token), ("#to", to):
            if text is not None:
                self.browser.fill(selector, text)
        (self.browser.double_click if clicks == 2 else self.browser.click)(f"button[value={verb}]")

    def claim(self):
        """With a double click, on the newest row that allows it."""
        self.sees("#activity", "The withdrawal is executable")
        self.browser.double_click("#activity button:not([hidden])", pause_ms=0)

    def call(self, verb, amount, to, result, token=""):
        """Returns the fee."""
        self.submit(verb, amount, to, token)
        unit = f"of {SHORT_TOKEN}" if token else "tez"
        row = self.sees("#activity li", rf"(?s)^{verb} {amount} {unit} to .*\n{result} · fee ([\d.]+) tez")
        self.sees("#message", f"^{result}")
        return Decimal(row[1])


def spend(visit, wallet, receiver, payout):
    """Returns the balance that is left of 5 tez."""
    visit.choose(wallet)
    visit.sees_balance(Decimal(5))
    visit.sees("#activity li", r"(?s)^deposit 5 tez.*Applied")
    fees = visit.call("pay", "1.5", receiver, "Applied")
    visit.sees("#activity li", r"payment: from .*, amount 1.5 tez")
    fees += visit.call("pay", "99", receiver, "Failed: the balance is too low")
    fees += visit.call("withdraw", "2", payout, "Applied")
    fees += Decimal(visit.sees("#activity li", r"withdrawal: from .*, amount 2 tez, fee ([\d.]+) tez")[1])
    visit.sees_balance(Decimal("1.5") - fees)
    step(f"{wallet} deposits, pays, overdraws and withdraws")
    return Decimal("1.5") - fees


def claim(visit, wallet, balance, rows):
    visit.choose(wallet)
    visit.sees_balance(balance, "#final")
    visit.sees("#activity", rf"(?s)(final.*?){{{rows}}}")
    visit.claim()
    visit.sees("#message", r"^2 tez paid to tz\w+ on Tezos")
    visit.sees("#activity", "The withdrawal is paid")
    visit.choose(wallet)  # the page forgets the claim, as at a reload
    visit.sees("#activity", "The withdrawal is executed")
    visit.browser.click("#activity button:not([hidden])")
    visit.sees("#message", "^An earlier claim has paid")
    log = visit.browser.log()
    check(len(log) == 1 and "/l1/claim" in log[0]["message"], f"expected only the refused second claim: {log}")
    step(f"{wallet} has its withdrawal on L1")


def use_token(visit, addresses, pictures):
    """The amounts exceed 64 bits. Fees are in tez."""
    unit = 10**20
    visit.submit("deposit", "1.5", token=TOKEN)
    visit.sees("#message", "a whole number")
    visit.submit("deposit", str(9 * unit), token=TOKEN)
    visit.sees("#tokens", f"^{9 * unit} of {SHORT_TOKEN}$")
    visit.sees("#activity li", f"(?s)^deposit {9 * unit} of {SHORT_TOKEN}.*Applied")
    visit.sees("#message", "^Applied")
    visit.call("pay", str(2 * unit + 1), addresses["tz1"], "Applied", TOKEN)
    visit.call("pay", str(7 * unit), addresses["tz1"], "Failed: the balance is too low", TOKEN)
    visit.call("withdraw", str(4 * unit), OUTSIDER, "Applied", TOKEN)
    visit.sees("#tokens", f"^{3 * unit - 1} of {SHORT_TOKEN}$")
    visit.sees("#activity li", "Claim on Tezos")
    visit.browser.picture(pictures / "payments-token.png")
    visit.browser.click("#activity button:not([hidden])")
    visit.sees("#message", f"^{4 * unit} of {SHORT_TOKEN} paid to {OUTSIDER} on Tezos")
    visit.choose("tz1")
    visit.sees("#tokens", f"^{2 * unit + 1} of {SHORT_TOKEN}$")
    visit.sees("#activity li", f"^receive {2 * unit + 1} of {SHORT_TOKEN} from ")
    step("a token is deposited, paid, overdrawn, withdrawn and claimed")


def shows_markup_as_text(visit, dev):
    """The action is the one text of this application that a stranger chooses. The page would not sign this one."""
    key = visit.browser.run("return Object.entries(localStorage).find(([name]) => name.includes('tz1'))[1]")
    user = User(dev.base, dev.base + 3)
    user.submit(user.call(f"pay 1 tez to {MARKUP}").signed_by(TezosSigner(key)))
    visit.sees("#activity li", f"(?s){re.escape(MARKUP)}.*Failed: expected an address")
    check(visit.browser.run("return document.images.length") == 0, "markup in an action became an element")


def refuses_mistakes(visit):
    """None of them is signed, so none costs a fee."""
    visit.browser.run("window.posts = 0; const real = fetch; "
                      "window.fetch = (url, options) => (posts += options?.method === 'POST', real(url, options))")
    for verb, amount, to, token, words in (
            ("pay", "1", "tz1abc", "", "Check the receiver: expected an address of 36 characters"),
            ("deposit", "0.5", "", "", "The least that you can deposit is 1 tez"),
            ("pay", "1", "alice", "", "Check the receiver: expected an address: tz, KT1 or 0x"),
            ("withdraw", "0.5", OUTSIDER, "", "The least that you can withdraw is 1 tez"),
            ("withdraw", "1", "", "", "Enter the address to withdraw to"),
            ("pay", "0", OUTSIDER, "", "Enter an amount above 0"),
            ("pay", "1", OUTSIDER, "gold", "Check the token: expected KT1"),
            ("deposit", "9" * 30, "", "", "That amount is too large"),
            ("withdraw", "1", "0x" + "12" * 20, "", "Nothing was sent: the receiver is no address on Tezos")):
        visit.submit(verb, amount, to, token)
        visit.sees("#message", f"^{words}")
    check(visit.browser.run("return posts") == 0, "the page has sent a mistake")
    step("mistakes get plain words, and are not sent")


def clicks_twice(visit):
    """The first result comes between the clicks. A later payment on purpose shows that no other is on its way."""
    before = visit.browser.text("#activity").count("pay 0.01 tez")
    visit.submit("pay", "0.01", OUTSIDER, clicks=2)
    visit.sees("#activity li", "^pay 0.01 tez")
    visit.wait_until_unlocked()
    visit.browser.click("button[value=pay]")
    visit.call("pay", "0.02", OUTSIDER, "Applied")
    count = visit.browser.text("#activity").count("pay 0.01 tez") - before
    check(count == 1, f"a double click and another click have paid {count} times")
    step("a double click pays once")


def reloads(visit, wallet):
    address = visit.choose(wallet)
    balance = visit.sees("#balance", r"[\d.]+ tez")[0]
    visit.browser.ask("POST", "/refresh")
    check((shown := visit.sees("#address", r"\w+")[0]) == address, f"a reload has changed {address} to {shown}")
    visit.sees("#balance", f"^{balance}$")
    step(f"a reload keeps the {wallet} account")


def reloads_with_a_locked_wallet(visit, pictures):
    """The page must not go on with another account."""
    address = visit.sees("#address", r"0x\w+")[0]
    for code, words in (4001, "You declined in the wallet"), (-32002, "Check your wallet"):
        visit.browser.run("sessionStorage.walletError = arguments[0]", code)
        visit.browser.ask("POST", "/refresh")
        visit.sees("#message", words)
        check(visit.is_locked() and not visit.browser.text("#address"), "the page has chosen an account")
    visit.browser.picture(pictures / "payments-locked-wallet.png")
    visit.browser.run("delete sessionStorage.walletError")
    check(visit.choose("ethereum") == address, "the unlocked wallet has another account")
    visit.browser.log()  # has the wallet's error
    clicks_twice(visit)
    check(visit.browser.run("return ethereum.signatures") == 2, "the wallet was asked more than once for a payment")


def switch_accounts(visit, pictures):
    """The page acts only for the account that it shows, and deposits only to one that has signed."""
    def switch(kind, is_announced=True):
        return visit.browser.run("return ethereum.switchTo(...arguments)", kind, is_announced)

    shown = visit.choose("ethereum")
    visit.submit("pay", "1", "0x5aAeb6053F3E94C9b9A09f33669435E7Ef1BeAec")
    visit.sees("#message", "valid checksum")
    hidden = switch("new", is_announced=False)
    for verb in "pay", "deposit":
        visit.wait_until_unlocked()
        visit.browser.run("document.querySelector('#message').textContent = ''")
        visit.submit(verb, "1", OUTSIDER)
        visit.sees("#message", f"^Nothing was sent: the wallet is now at {hidden}")
    visit.sees("#address", shown)
    visit.browser.picture(pictures / "payments-switched.png")

    visit.sees("#address", switch("contract"))
    visit.sees_balance(Decimal(0))
    visit.submit("deposit", "5")
    visit.sees("#message", "gave no valid signature.*smart-contract wallet")
    log = visit.browser.log()
    check(len(log) == 1 and "EIP-1271" in log[0]["message"], f"expected only that error in the console: {log}")
    visit.browser.picture(pictures / "payments-contract-wallet.png")
    visit.sees("#address", switch("first"))
    step("the page follows the wallet's account, and refuses one that cannot sign")


def retries(visit, receiver, pictures):
    """An endpoint orders a payment and says that it has refused it. The second answer lacks the first outcome.
    Between the two, the call is `hidden`: its status has no outcome, so the client must send it again."""
    visit.browser.run("""
        const honest = fetch;
        window.sent = [];
        window.hidden = null;
        window.fetch = async (url, options) => {
          const response = await honest(url, options);
          const headers = { "DSN-Rollup": response.headers.get("DSN-Rollup") };
          if (String(url).includes("/v1/call-status") && String(options.body) === hidden) {
            return Response.json({ ...await response.json(), status: "pending", outcome: null }, { headers });
          }
          if (!String(url).includes("/v1/transactions") || sent.push(String(options.body)) > 2) return response;
          const said = await response.json();
          const outcome = { ...said.outcome, status: "refused", cause: "fee", reason: "the fee is too low" };
          hidden = sent.length === 1 ? sent[0] : null;
          if (hidden) {
            return Response.json({ code: "refused", message: "", outcome }, { status: 422, headers });
          }
          return Response.json({ ...said, outcome: { ...said.outcome, status: "duplicate" } }, { headers });
        };""")
    visit.submit("pay", "0.25", receiver)
    visit.sees("#message", "^Refused: .*cannot pay twice")
    visit.browser.picture(pictures / "payments-retry.png")
    visit.call("pay", "0.25", receiver, "Applied")
    check(visit.browser.run("return sent.length === 2 && sent[0] === sent[1]"), "the page has signed again")
    step("a retry sends the same bytes, and a duplicate of an applied call is a success")

    visit.browser.run("sent = []")
    visit.submit("pay", "99.5", receiver)
    visit.sees("#message", "^Refused")
    visit.browser.run("hidden = null; sent.push('', '')")
    visit.sees("#message", r"^Failed: the balance is too low \(pay 99.5 tez")
    step("a final outcome replaces the refusal")


def links_and_copies(visit, address):
    browser = visit.browser
    visit.sees("#activity li", "^pay 99.5 tez")
    link = browser.run("return document.querySelector('#activity a').href")
    explorer, _, digest = link.partition("/#/tx/")
    check("pay 99.5 tez" in fetch(f"{explorer}/v1/outcomes/{digest}"), f"the row's link: {link}")
    until(lambda: browser.click("#copy") or browser.text("#copy") == "Copied", 30, "the address is copied")
    browser.click("#token")
    browser.press_with("Control", "v")
    check(browser.run("return document.querySelector('#token').value") == address, "the clipboard")


def warns_of_a_new_kernel(visit, pictures):
    """The page's next answer of /v1/rollup gets an announcement."""
    check(visit.browser.run("return document.querySelector('#announced').hidden"), "a warning without a reason")
    visit.browser.run("""const real = fetch;
        window.fetch = async (url, options) => {
          const answer = await real(url, options);
          if (!String(url).includes("/v1/rollup")) return answer;
          const announcements = [{ kind: "kernel", state: "notice", seconds_left: 86400 }];
          return new Response(JSON.stringify({ ...await answer.json(), announcements }), answer);
        };""")
    visit.sees("#announced", "announced a new kernel.*must be final by")
    visit.browser.picture(pictures / "payments-announced.png")


def forgets_rewound_outcomes(visit, cluster, dev):
    visit.sees("#activity li", "tez")
    cluster.run(cluster.tool("dsn"), "rewind", 0, "--rollup-node-url", f"127.0.0.1:{dev.base + 3}")
    visit.sees_balance(Decimal(0))
    until(lambda: not visit.browser.run("return document.querySelector('#activity li')"), 90, "the old rows are gone")
    step("after dsn rewind, the page shows no deleted outcome")


def withdraws_after_a_rewind(visit):
    """The withdrawal has the id of one that the page has claimed."""
    visit.submit("deposit", "5")
    visit.sees_balance(Decimal(5))
    visit.call("withdraw", "3", OUTSIDER, "Applied")
    check("is paid" not in visit.sees("#activity li", "(?s).*final.*The withdrawal is [pe].*")[0], "it is called paid")
    visit.claim()
    visit.sees("#message", "^3 tez paid")
    step("a withdrawal after the rewind can be claimed")


def withdraws_once(visit: Visit, dev: Dev) -> None:
    """With a double click and a reload, while nothing can be ordered."""
    dev.find_children()
    members = [pid for name, pid in dev.children.items() if name.startswith("node-")]
    for pid in members:
        os.kill(pid, signal.SIGSTOP)
    visit.submit("withdraw", "1.25", OUTSIDER, clicks=2)
    visit.sees("#message", "^Signed: withdraw 1.25 tez")
    visit.browser.ask("POST", "/refresh")
    visit.sees("#message", "^Signed: withdraw 1.25 tez")
    check(visit.is_locked(), "the form takes the withdrawal again")
    for pid in members:
        os.kill(pid, signal.SIGCONT)
    visit.sees("#message", "^Applied.*withdraw 1.25 tez")
    visit.call("pay", "0.01", OUTSIDER, "Applied")
    check(visit.browser.text("#activity").count("withdraw 1.25 tez") == 1, "it was signed twice")
    step("a double click and a reload withdraw once")


def leaves_a_deposit_in_doubt(visit: Visit, amount: str, fails: bool = False) -> tuple[str, bytes]:
    """By a failed request, or else by a reload. Returns the request, which L1 has not got."""
    visit.browser.run(HOLD_DEPOSIT, fails)
    visit.submit("deposit", amount, clicks=2)
    url, body = until(lambda: visit.browser.run("return held"), 90, "the page sends the deposit")
    if not fails:
        visit.browser.ask("POST", "/refresh")
    visit.sees("#awaited:not([hidden])", f"deposit of {amount} tez has not arrived")
    return url, body.encode()


def deposits_once(visit: Visit, dev: Dev, pictures: pathlib.Path) -> None:
    """The deposits equal an earlier one, which must not be taken for them."""
    def items() -> int:
        return json.loads(answer_of(f"{dev.url}/v1/rollup"))["bridge"]["items"]

    before = items()
    for fails in False, True:
        request = leaves_a_deposit_in_doubt(visit, "5", fails)
        visit.sees("#activity", "deposit 5 tez")
        visit.submit("deposit", "5")
        visit.sees("#message", "^Nothing was sent: your earlier deposit has not arrived")
        visit.browser.picture(pictures / "payments-awaited.png")
        answer_of(*request)
        visit.sees("#message", "^Applied.*deposit 5 tez")
        check(not visit.is_shown("#awaited"), "the page still waits for the deposit")
    leaves_a_deposit_in_doubt(visit, "5")
    visit.browser.click("#unsent")
    visit.submit("deposit", "6", clicks=2)
    visit.sees("#message", "^Applied.*deposit 6 tez")
    check(items() == before + 3, f"three deposits were meant, and L1 has {items() - before}")
    step("a deposit is made once after a double click, a reload or a lost answer, and an unsent one can be given up")


def notices_a_new_network(visit, dev, start_again, pictures):
    leaves_a_deposit_in_doubt(visit, "7")
    dev.stop()
    start_again().ready()
    visit.sees("#other:not([hidden])", "another rollup")
    check(not any(visit.is_shown(part) for part in ("#balance", "#activity", "form")), "the old rollup is shown")
    visit.browser.picture(pictures / "payments-other.png")
    visit.browser.click("#reload")
    visit.sees_balance(Decimal(0))
    until(lambda: not visit.is_shown("#awaited"), 90, "the page forgets a deposit into the old rollup")
    step("the page says that the network is a new one, and opens it")


def use_page(visit, dev, ethereum_wallet, pictures):
    browser = visit.browser
    visit.sees_balance(Decimal(0))
    browser.click("[data-wallet=ethereum]")
    visit.sees("#message", "no Ethereum wallet")
    browser.run(ethereum_wallet)
    browser.command("Page.addScriptToEvaluateOnNewDocument", source=ethereum_wallet)
    refuses_mistakes(visit)
    visit.submit("pay", "1", OUTSIDER)
    visit.sees("#message", "^Refused: the balance does not cover the fee")
    check([entry for entry in browser.log() if "422" not in entry["message"]] == [], "errors in the console")

    addresses = {}
    for wallet in WALLETS:
        addresses[wallet] = visit.choose(wallet)
        visit.submit("deposit", "5")
        visit.sees("#message", "^Applied")
    # Each pays the one before it, so every balance is 5 tez until its own turn.
    receivers = dict(zip(WALLETS, [OUTSIDER, *addresses.values()], strict=False))
    payouts = {**addresses, "ethereum": OUTSIDER}
    left = {wallet: spend(visit, wallet, receivers[wallet], payouts[wallet]) for wallet in WALLETS}
    claim(visit, "ethereum", left["ethereum"], rows=4)
    reloads(visit, "tz2")
    reloads(visit, "ethereum")
    pictures.mkdir(exist_ok=True)
    reloads_with_a_locked_wallet(visit, pictures)
    switch_accounts(visit, pictures)
    browser.run("ethereum.declines = true")
    visit.submit("pay", "1", OUTSIDER)
    visit.sees("#message", "^You declined in the wallet")
    for wallet in WALLETS[:3]:
        claim(visit, wallet, left[wallet] + Decimal("1.5"), rows=5)
        visit.sees("#activity li", "^receive 1.5 tez from ")

    retries(visit, addresses["tz1"], pictures)
    browser.picture(pictures / "payments.png")
    links_and_copies(visit, addresses["tz3"])
    use_token(visit, addresses, pictures)
    shows_markup_as_text(visit, dev)
    warns_of_a_new_kernel(visit, pictures)
    browser.command("Emulation.setDeviceMetricsOverride", **PHONE)
    browser.command("Emulation.setEmulatedMedia", features=[{"name": "prefers-color-scheme", "value": "dark"}])
    browser.picture(pictures / "payments-phone.png")
    check(browser.run("return document.documentElement.scrollWidth") <= PHONE["width"], "it scrolls sideways")
    check((log := browser.log()) == [], f"errors in the console: {log}")


def test(args, directory, clusters):
    check_guide()
    cluster = Cluster(directory, args.build, count=1)
    clusters.append(cluster)

    def start_dev(name, base=None):
        clusters.append(Dev([cluster.tool("dsn")], directory / f"{name}.log", "--data-dir", directory / name,
                            "--kernel", args.kernel, "--block-time", "300ms", base=base))
        return clusters[-1]

    dev = start_dev("first")
    project = Project(cluster, dev.url, dev.base + 9)
    dev.ready()
    example = next(code for code in examples("docs/build/clients.md") if "new Rollup" in code)
    scripts = [project.start_node("example", example),
               project.start_node("calls", (project.tools / "calls.js").read_text())]
    wallet = project.bundle("wallet", (project.tools / "wallet.js").read_text()).read_text()
    browser = Browser(directory, dev.base + 8, 900, 1050)
    clusters.append(browser)
    browser.watch_for_raw_errors()
    visit = Visit(browser)
    browser.open(project.serve())
    visit.sees_balance(Decimal(0))
    browser.open("about:blank")
    project.server.communicate()
    browser.open(project.publish())
    step("the page is open")
    use_page(visit, dev, wallet, args.build / "browser")

    for script in scripts:
        check(script.wait(120) == 0, script.tail())
    printed, promised = scripts[0].log.read_text().splitlines(), re.findall(r"; // (.*)", example)
    check(printed == promised, f"the example printed {printed}, and its comments say {promised}")
    step("the manual's example, and concurrent, resent and forced calls in Node")
    forgets_rewound_outcomes(visit, cluster, dev)
    withdraws_after_a_rewind(visit)
    withdraws_once(visit, dev)
    deposits_once(visit, dev, args.build / "browser")
    notices_a_new_network(visit, dev, lambda: start_dev("second", dev.base), args.build / "browser")
    browser.check_no_raw_error()


if __name__ == "__main__":
    if None in find_programs():
        sys.exit("FAILED  chromium and chromium-driver are not installed (scripts/setup.sh)")
    main(__doc__, test, lambda parser: parser.add_argument("--kernel", required=True, type=pathlib.Path))

#!/usr/bin/env python3
"""The manual's site in Chromium, from file:// URLs: every diagram is drawn, the search finds sections, flags, commands
and functions, a phone needs no sideways scrolling, and nothing is requested from the network."""

import pathlib
import re
import sys

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[2]))
from tests.lib.harness import ROOT, Cluster, check, free_port_base, main, step, until
from tests.lib.webdriver import Browser, find_programs

# The theme draws each diagram into a closed shadow root, which a test could not read.
OPEN_SHADOWS = """{
    const attach = Element.prototype.attachShadow;
    Element.prototype.attachShadow = function () { return attach.call(this, {mode: "open"}); };
}"""
DRAWN = """return [...document.querySelectorAll("div.mermaid")]
    .filter(diagram => diagram.shadowRoot?.querySelector("svg")?.getBoundingClientRect().height > 50).length"""

# The height of the smallest text in the diagrams, as shown, and whether each diagram's right end can be reached.
READABLE = """const diagrams = [...document.querySelectorAll("div.mermaid")];
    const texts = diagrams.flatMap(diagram => [...diagram.shadowRoot.querySelectorAll("text, p")]);
    for (const diagram of diagrams) diagram.scrollLeft = diagram.scrollWidth;
    return [Math.min(...texts.map(text => text.getBoundingClientRect().height).filter(Boolean)),
            diagrams.every(diagram => diagram.shadowRoot.querySelector("svg").getBoundingClientRect().right <= 390)]"""
# What a user types, and a text that one of the first five pages must have.
QUERIES = {query: query for query in (
    "--rejoin", "--data-dir", "--wakeup-interval", "--after", "dsn dev --kernel", "dsn committee rekey", "dsn table",
    "dsn verify-proof")}
QUERIES |= {"--wakeup-int": "--wakeup-interval", "dsn_timer_set()": "dsn_timer_set", "rollup.dry_run": "dry_run",
            "table_range(": "table_range", "test_wallet_call": "test_wallet_call", "verifyProof": "verifyProof",
            "dsn::timer::cancel": "pub fn cancel"}
# Their words are common, and here the very first page must have the whole text.
EXACT = ("--size", "--signer", "dsn sign", "dsn kernel info", "dsn committee submit")
FIRST_PAGES = """return [...document.querySelectorAll(".md-search-result__item > a:first-child")]
    .slice(0, 5).map(link => decodeURIComponent(link.pathname))"""


def stayed_offline(browser):
    """A blocked request is an error in the console."""
    errors = [line for line in browser.log() if line["level"] == "SEVERE"]
    check(not errors, f"the console: {errors}")


def fits_a_phone(browser: Browser, page: pathlib.Path) -> None:
    check(browser.run("return document.documentElement.scrollWidth") <= 390, f"{page} is wider than a phone")


def diagrams(browser, site):
    counts = {page: page.read_text().count('<pre class="mermaid">') for page in sorted(site.rglob("*.html"))}
    check(sum(counts.values()) >= 6, "the manual has lost a diagram")
    for page, count in counts.items():
        if count:
            browser.open(page.as_uri())
            until(lambda count=count: browser.run(DRAWN) == count, 60, f"the diagrams of {page} are drawn")
            height, is_reachable = browser.run(READABLE)
            check(height >= 11, f"a diagram of {page} has text of {height} pixels")
            check(is_reachable, f"a diagram of {page} does not scroll")
            fits_a_phone(browser, page)
            stayed_offline(browser)
    step("every diagram is drawn, and can be read on a phone")


def retype(browser: Browser, query: str) -> None:
    browser.press_with("Control", "a")
    browser.press("Backspace")
    until(lambda: not browser.run(FIRST_PAGES), 60, "an empty query has no results")
    # Only the last key starts a search, so no result belongs to a part of the query.
    browser.command("Input.insertText", text=query[:-1])
    browser.press(query[-1])


def finds(browser: Browser, query: str, text: str, among: int = 5) -> None:
    retype(browser, query)
    pages = until(lambda: browser.run(FIRST_PAGES), 20, f"the search for {query} has a result")
    check(any(text in re.sub("<[^>]*>", "", pathlib.Path(page).read_text()) for page in pages[:among]),
          f"the search for {query} finds only {pages}")


def search(browser, site):
    browser.open((site / "docs/build/rollup.html").as_uri())
    browser.click(".md-search__input")
    for query, text in QUERIES.items():
        finds(browser, query, text)
    for query in EXACT:
        finds(browser, query, query, 1)
    step("the search finds flags, commands and functions")
    retype(browser, "dead disk")
    link = ".md-search-result__link[href$='#replacing-a-dead-disk']"
    until(lambda: browser.run("return !!document.querySelector(arguments[0])", link), 60, "the search has a result")
    browser.click(link)
    until(lambda: browser.text("h1").startswith("Running a member's node"), 60, "the result opens its page")
    stayed_offline(browser)
    step("the search finds a section")


def phone(browser, site):
    for page in ("docs/start.html", "docs/reference/flags.html", "docs/api/c.html"):
        browser.open((site / page).as_uri())
        fits_a_phone(browser, site / page)
    step("pages fit a phone")


def test(args, directory, clusters):
    site = directory / "site"
    Cluster(directory, args.build, count=1).run(ROOT / "scripts/docs/build.sh", site, seconds=300)
    browser = Browser(directory, free_port_base(1))
    try:
        browser.command("Network.enable")
        browser.command("Network.emulateNetworkConditions", offline=True, latency=0, downloadThroughput=0,
                        uploadThroughput=0)
        browser.command("Page.addScriptToEvaluateOnNewDocument", source=OPEN_SHADOWS)
        search(browser, site)
        browser.command("Emulation.setDeviceMetricsOverride", width=390, height=800, deviceScaleFactor=1, mobile=False)
        diagrams(browser, site)
        phone(browser, site)
    finally:
        browser.close()


if __name__ == "__main__":
    if not all(find_programs()):
        sys.exit("FAILED  chromium and chromium-driver are not installed (scripts/setup.sh)")
    main(__doc__, test)

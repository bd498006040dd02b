#!/usr/bin/env python3
"""The explorer in Chromium while the members, the sequencer and the observer stop. Every view says so in plain words,
and a text that is sent meanwhile is ordered once and gets its result.

Pictures are in BUILD/browser."""

import argparse
import hashlib
import pathlib
import sys
from typing import Any

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[2]))
from tests.browser.stoppable import StoppableNetwork
from tests.lib.explorer_visit import Visit
from tests.lib.harness import check, free_port_base, main, step, until
from tests.lib.webdriver import Browser, find_programs

# The next submission reaches the observer, and its answer is lost. The page learns that at `window.lost()`.
LOSE_ANSWER = """const real = fetch;
    window.fetch = async (url, options) => {
      const answer = await real(url, options);
      if (options?.method !== 'POST') return answer;
      window.fetch = real;
      await new Promise(done => window.lost = done);
      throw new TypeError('Failed to fetch');
    };"""


def hash_of(text: str) -> str:
    return hashlib.blake2b(text.encode(), digest_size=32).hexdigest()


def sees_result(visit: Visit, network: StoppableNetwork, text: str) -> None:
    visit.sees("#own", f"“{text}” is in pre-block")
    outcome = network.read(f"{network.observer_url}/v1/outcomes/{hash_of(text)}?wait=optimistic")
    visit.sees("#own-outcome", outcome["status"].title())
    visit.sees("#own", "finalized after")
    places = network.read(f"{network.observer_url}/v1/transactions/{hash_of(text)}")["places"]
    check(len(places) == 1, f"{text} was ordered {len(places)} times")


def hashes_are_right(visit: Visit) -> None:
    texts = ["", "é" * 64, *("x" * size for size in (1, 127, 128, 129, 256, 1000))]
    found = visit.browser.run("return import('./page/hash.js').then(({hashOf}) => arguments[0].map(hashOf))", texts)
    check(found == [hash_of(text) for text in texts], f"the page's hashes: {found}")


def a_double_click_sends_once(visit: Visit, network: StoppableNetwork) -> None:
    visit.browser.fill("#text", "twice")
    visit.browser.double_click("#send button")
    check("“twice”" in visit.sees("#own"), f"the second click has sent too: {visit.sees('#own')}")
    sees_result(visit, network, "twice")
    step("a double click sends one text")


def a_halt_is_on_every_view(visit: Visit, network: StoppableNetwork) -> None:
    network.stop("two members")
    visit.browser.write("#text", "during a halt")
    visit.sees("#rate", "Nothing can be ordered")
    for view in "outcomes", "state", "bridge":
        visit.browser.click(f"nav a[href='#/{view}']")
        visit.sees("#notice:not([hidden])", "Nothing can be ordered. 2 of 4 members are online.")
    visit.keep("stuck-view")
    step("every view says that nothing can be ordered")


def a_text_outlasts_the_halt(visit: Visit, network: StoppableNetwork) -> None:
    visit.browser.click("nav a[href='#/']")
    visit.sees("#own", "is waiting", "keeps trying")
    visit.sees(f"#own-link[href$='{hash_of('during a halt')}']", "Details of")
    visit.keep("stuck-text")
    network.resume("two members")
    sees_result(visit, network, "during a halt")
    visit.keep("unstuck-text")
    step("a text that was sent during the halt gets its result")


def a_lost_answer_orders_once(visit: Visit, network: StoppableNetwork) -> None:
    """A sequencer that has restarted cannot tell a resend from a new submission."""
    for text, restarts in ("lost", False), ("lost and forgotten", True):
        visit.browser.run("window.lost = null;" + LOSE_ANSWER)
        visit.browser.write("#text", text)
        until(lambda: visit.browser.run("return Boolean(window.lost)"), 60, "the text is ordered")
        if restarts:
            network.stop("sequencer", kills=True)
            visit.browser.click("nav a[href='#/outcomes']")
            visit.sees("#view", "The sequencer does not answer.")
            visit.sees("#notice:not([hidden])", "The rollup does not answer.")
            visit.keep("no-sequencer")
            network.resume("sequencer")
            visit.sees("#view", "Outcomes")
            visit.browser.click("nav a[href='#/']")
        visit.browser.run("lost()")
        sees_result(visit, network, text)
    step("a text whose answer is lost is ordered once, also if the sequencer restarts")


def the_observer_is_missed(visit: Visit, network: StoppableNetwork) -> None:
    network.stop("observer", kills=True)
    visit.browser.write("#text", "unheard")
    visit.sees("#own", "is waiting. The observer does not answer.")
    visit.browser.click("nav a[href='#/bridge']")
    visit.sees("main", "No word from the observer", "The observer does not answer.")
    visit.browser.write("#query", "ab" * 32)
    visit.sees("#found", "The observer does not answer.")
    visit.keep("no-observer")
    network.resume("observer")
    visit.sees("#view", "Locked")
    until(lambda: not visit.sees("#notice:not([hidden])"), 60, lambda: f"the notice goes: {visit.sees('#notice')}")
    visit.browser.click("nav a[href='#/']")
    sees_result(visit, network, "unheard")
    step("without the observer the page says so, and then goes on")


def test(args: argparse.Namespace, directory: pathlib.Path, clusters: list[Any]) -> None:
    clusters.append(network := StoppableNetwork(directory, args.build, args.kernel))
    network.launch()
    clusters.append(browser := Browser(directory, free_port_base(1)))
    browser.watch_for_raw_errors()
    visit = Visit(browser, network.observer_url, args.build / "browser")
    visit.pictures.mkdir(exist_ok=True)
    visit.open("", "4 of 4 members are online")
    hashes_are_right(visit)
    a_double_click_sends_once(visit, network)
    a_halt_is_on_every_view(visit, network)
    a_text_outlasts_the_halt(visit, network)
    a_lost_answer_orders_once(visit, network)
    the_observer_is_missed(visit, network)
    browser.check_no_raw_error()
    errors = [line for line in browser.log() if line["level"] == "SEVERE" and line["source"] != "network"]
    check(not errors, f"the console: {errors}")


if __name__ == "__main__":
    if not all(find_programs()):
        sys.exit("FAILED  chromium and chromium-driver are not installed (scripts/setup.sh)")
    main(__doc__, test, lambda parser: parser.add_argument("--kernel", required=True, type=pathlib.Path))

#!/usr/bin/env python3
"""A newcomer's first minutes, in a real browser before a real network with a rollup: sends "hello", sees it in the graph, in its
pre-block and in the rollup, copies its proof, which holds; finds things by index and by hash; stops the time, steps back and goes on,
by keyboard. Then a member is killed, and the observer, and the page heals by itself. It never writes an error to its console.

Pictures of it are in BUILD/browser."""

import hashlib
import json
import os
import pathlib
import re
import sys

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[2]))
from tests.lib.harness import ScriptCluster, check, main, step, until  # pylint: disable=wrong-import-position
from tests.lib.web import answer_of
from tests.lib.webdriver import Browser, find_programs  # pylint: disable=wrong-import-position

PHONE = {"width": 390, "height": 844, "deviceScaleFactor": 2, "mobile": True}


class Visit:
    """One visitor, before one observer."""

    def __init__(self, cluster, pictures):
        self.cluster, self.pictures = cluster, pictures
        self.url = f"http://127.0.0.1:{cluster.base}"
        self.browser = Browser(cluster.directory, cluster.base + 8)

    def ask(self, path):
        return json.loads(answer_of(self.url + path))

    def sees(self, selector, pattern, seconds=30):
        """Waits for a text; what of it matched."""
        return until(lambda: re.search(pattern, self.browser.text(selector)), seconds,
                     lambda: f"{pattern!r} in {selector}: {self.browser.text(selector)!r}; {self.browser.log()}")

    def drawn(self, canvas="#graph"):
        """What is in the graph, or in the layer of marks above it."""
        return self.browser.run("return document.querySelector(arguments[0]).toDataURL()", canvas)

    def sees_change(self, what, canvas="#graph"):
        before = self.drawn(canvas)
        until(lambda: self.drawn(canvas) != before, 60, what)

    def sees_progress(self):
        """Of the network, not of the page."""
        last = self.ask("/v1/status")["archive"]["last"]
        until(lambda: self.ask("/v1/status")["archive"]["last"] > last + 5, 60, "the network goes on")

    def sees_standstill(self):
        """Though the network goes on. What belongs to the moment that is shown may come a little later."""
        def standing():
            before = self.drawn()
            self.sees_progress()
            return before if self.drawn() == before else None
        return until(standing, 60, "a paused graph stands still")

    def check_console(self, outage=False):
        """In an outage the browser itself says that nobody answers; the page says nothing in any case."""
        for entry in self.browser.log():
            check(outage and entry["source"] == "network" and "net::ERR_" in entry["message"], f"the console has {entry}")

    def keep(self, name):
        self.browser.picture(self.pictures / f"{name}.png")
        self.check_console()


def send_hello(visit):
    """Its pre-block."""
    browser = visit.browser
    browser.run("""const marks = document.querySelector('#marks').getContext('2d'), draw = marks.fillText.bind(marks);
        marks.fillText = (text, ...place) => draw(window.marked = text, ...place)""")  # the mark soon scrolls away
    browser.write("#text", "hello")
    index = int(visit.sees("#own", r"“hello” is in pre-block ([\d,]+) after")[1].replace(",", ""))
    until(lambda: browser.run("return window.marked") == "hello", 60, "it stands out of the graph")
    visit.keep("sent")
    step("hello is ordered")
    return index


def see_applied(visit, digest, index):
    """By the rollup, which takes some seconds."""
    visit.sees("#own", "finalized after", 90)
    step(f"hello: {visit.browser.text('#own')}")
    visit.browser.click("#own-link")
    [place] = visit.ask(f"/v1/transactions/{digest}")["places"]
    check(place["preblock"] == index and place["applied"], f"the page says pre-block {index}: {place}")
    visit.sees("#view", f"(?s)Outcome unknown.*Pre-block executed at level {place['applied']['level']:,}")


def copy_proof(visit):
    """By way of the clipboard, as a person would."""
    browser, file = visit.browser, visit.cluster.directory / "proof.json"
    browser.click("#proof")
    visit.sees("#proof", "Copied")
    browser.click("#query")
    browser.press_with("Control", "v")
    file.write_text(browser.run("return document.querySelector('#query').value"))
    browser.run("document.querySelector('#query').value = ''")
    done = visit.cluster.run(visit.cluster.tool("dsn"), "verify-proof", "--committee", visit.cluster.committee, file)
    step(f"its proof: {done.stdout.strip()}")


def search(visit, digest):
    browser, index = visit.browser, visit.ask("/v1/status")["archive"]["last"]
    browser.press("Escape", "/")
    check(browser.run("return document.activeElement.id") == "query", "slash leads to the search")
    browser.write("#query", str(index))
    visit.sees("#view", f"^Pre-block {index:,}\n")
    browser.click("#view a[href^='#/?preblock']")
    visit.sees("#pause", "Live")  # its moment is shown
    browser.write("#query", digest)
    visit.sees("#view", f"(?s){digest}.*“hello”")
    browser.write("#query", "0")
    visit.sees("#view", "This observer has pre-blocks 1 to")
    browser.click("nav a")
    browser.run("document.activeElement.blur()")
    visit.browser.log()  # the browser notes every 404
    step("found by index and by hash")


def stop_the_time(visit):
    browser = visit.browser
    browser.press("Escape", " ")
    visit.sees("#pause", "Pause")
    browser.press(" ")
    visit.sees("#pause", "Live")
    before = visit.sees_standstill()
    browser.press("ArrowLeft", "ArrowLeft", "ArrowLeft")
    until(lambda: visit.drawn() != before, 30, "it steps back")
    browser.run("document.querySelector('#graph').focus()")
    browser.press("ArrowLeft", "ArrowDown", "ArrowUp")
    visit.sees("#tip", r"^node-\d, round [\d,]+")
    visit.keep("paused")
    browser.press(" ")
    visit.sees("#pause", "Pause")
    visit.sees_change("the graph goes on")
    step("paused, stepped back, walked through the graph and resumed, by keyboard")


def try_requests(visit):
    """On the page of the API, where each has values to begin with."""
    browser = visit.browser
    browser.click("a[href=api]")
    visit.sees("#about", "openapi.json")
    paths = [f"{method.upper()} {path}" for path, methods in visit.ask("/openapi.json")["paths"].items() for method in methods]
    titles = browser.run("return [...document.querySelectorAll('h2')].map(title => title.textContent)")
    check(titles == paths, f"{titles} are described, not {paths}")
    browser.run("for (const form of document.querySelectorAll('form')) form.requestSubmit()")
    until(lambda: browser.run("""return [...document.querySelectorAll('pre')].filter(({textContent: text}) =>
        /^([{[]|event: |[0-9a-f]+$)/.test(text) && !/"code": "(?!no_outcomes|no_table)/.test(text)).length""") == len(paths), 60,
          lambda: f"all answer: {browser.text('main')}")
    visit.browser.picture(visit.pictures / "api.png")
    for entry in browser.log():
        # The plain kernel has no outcomes and no tables.
        check("status of 501" in entry["message"] or "/v1/tables/balance" in entry["message"], f"the console has {entry}")
    visit.browser.open(visit.url)
    visit.sees_change("the graph moves again")
    step(f"{len(paths)} requests of the API tried")


def look_elsewhere(visit):
    """In the dark and on a phone: nothing is wider than the screen."""
    browser = visit.browser
    browser.command("Emulation.setEmulatedMedia", features=[{"name": "prefers-color-scheme", "value": "dark"}])
    visit.sees_change("the graph is drawn in the dark")
    visit.keep("dark")
    browser.command("Emulation.setDeviceMetricsOverride", **PHONE)
    visit.sees_change("the graph fits the phone")
    wide = browser.run("return [document.documentElement.scrollWidth, innerWidth]")
    check(wide[0] <= wide[1] == PHONE["width"], f"too wide for a phone: {wide}")
    visit.keep("phone")
    browser.command("Emulation.clearDeviceMetricsOverride")
    browser.command("Emulation.setEmulatedMedia", features=[])
    step("in the dark, and on a phone")


def heal(visit):
    cluster = visit.cluster
    cluster.script_kill9("node-7")
    visit.sees("#health", "6 of 7 members are online. node-7 has been offline since .* continues without it")
    visit.keep("away")
    cluster.script("restart-node", "7")
    visit.sees("#health", "7 of 7 members are online", 90)
    step("a member was killed and came back")
    cluster.script_kill9("observer")
    visit.sees("#health", "No word from the observer since")
    visit.browser.picture(visit.pictures / "cut-off.png")
    cluster.script("start-observer")
    visit.sees("#health", "7 of 7 members are online", 90)
    visit.check_console(outage=True)
    visit.sees_change("the graph goes on")
    visit.keep("healed")
    step("the observer was killed and came back")


def test(args, directory, clusters):
    pictures = args.build / "browser"
    pictures.mkdir(exist_ok=True)
    cluster = ScriptCluster(directory / "local", args.build)
    clusters.append(cluster)
    os.environ["ROLLUP_ARGS"] = "--block-time 1s"
    os.environ["NODE_ARGS"] = "--header-delay-min 150ms"  # at the default pace, the nodes leave no CPU to the browser
    for part in ("start", "start-rollup", "start-sequencer", "start-observer"):
        cluster.script(part)
    load = cluster.submit([1, 2, 3], "load", "--interval", "100ms", "--window", "1")
    load.reach(20)
    visit = Visit(cluster, pictures)
    try:
        visit.browser.open(visit.url)
        visit.sees("#rate", "^Seven members order [0-9.,]+ transactions a second")
        visit.sees("#health", "7 of 7 members are online")
        visit.sees_change("the graph moves")
        visit.keep("first")
        digest, index = hashlib.blake2b(b"hello", digest_size=32).hexdigest(), send_hello(visit)
        copy_proof(visit)
        search(visit, digest)
        stop_the_time(visit)
        see_applied(visit, digest, index)
        try_requests(visit)
        look_elsewhere(visit)
        heal(visit)
    finally:
        visit.browser.close()
    load.stop()
    cluster.script_kill()


if __name__ == "__main__":
    if None in find_programs():
        sys.exit("FAILED  chromium and chromium-driver are not installed (scripts/setup.sh)")
    main(__doc__, test)

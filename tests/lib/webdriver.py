"""A headless Chromium that does what a visitor does: keys and clicks go through the browser as from a real hand. Speaks the
WebDriver protocol to chromedriver, which is JSON over HTTP."""

import base64
import json
import os
import shutil
import time
import urllib.error
import urllib.request

from tests.lib.harness import Failure, Process, check, until

ELEMENT = "element-6066-11e4-a52e-4f735466cecf"  # the protocol's name for a reference to an element
KEYS = {"Escape": "\ue00c", "Enter": "\ue007", "Tab": "\ue004", "ArrowLeft": "\ue012", "ArrowUp": "\ue013",
        "ArrowRight": "\ue014", "ArrowDown": "\ue015", "Control": "\ue009", "Backspace": "\ue003"}
# It ends with the pipe to chromedriver, and that one with us: nothing stays behind, however the test ends. It asks nobody
# but the page's server.
FLAGS = ["--headless=new", "--remote-debugging-pipe", "--hide-scrollbars", "--disable-gpu", "--disable-dev-shm-usage",
         "--no-first-run", "--disable-background-networking", "--disable-component-update", "--disable-sync", "--disable-quic"]
if os.geteuid() == 0:
    FLAGS.append("--no-sandbox")  # it does not start without
# Without a GPU, sixty frames a second take a whole CPU.
FEW_FRAMES = """{
    const request = requestAnimationFrame;
    window.requestAnimationFrame = draw => setTimeout(() => request(draw), 250);
}"""
# Notes the first URL or internal error that a page shows, however briefly.
RAW_ERRORS = r"""new MutationObserver(() => {
    const raw = /.*(https?:|\/v1\/|127\.0\.0\.1|Error\b|undefined|NaN|\[object|to fetch|JSON|mutez|\b[45]\d\d \w+_).*/;
    const [line] = raw.exec(document.body?.textContent ?? '') ?? [];
    if (line) sessionStorage.raw ??= line;
}).observe(document, {subtree: true, childList: true, characterData: true})"""


def find_programs():
    """(chromium, chromedriver), each None when it is not there."""
    return shutil.which("chromium"), shutil.which("chromedriver")


class Browser:
    """One window."""

    def __init__(self, directory, port, width=1440, height=900):
        chromium, chromedriver = find_programs()
        self.url = f"http://127.0.0.1:{port}"
        self.session = ""
        self.process = Process([chromedriver, f"--port={port}"], directory / "chromedriver.log")
        until(self.is_ready, 30, lambda: f"chromedriver is ready: {self.process.tail()}")
        options = {"binary": chromium, "args": [*FLAGS, f"--window-size={width},{height}", f"--user-data-dir={directory}/chromium"]}
        self.session = "/session/" + self.ask("POST", "/session", {"capabilities": {"alwaysMatch": {
            "browserName": "chrome", "goog:chromeOptions": options, "goog:loggingPrefs": {"browser": "ALL"}}}})["sessionId"]
        self.ask("POST", "/timeouts", {"script": 300000, "pageLoad": 300000})
        self.command("Page.addScriptToEvaluateOnNewDocument", source=FEW_FRAMES)

    def ask(self, method, path, body=None):
        data = None if method == "GET" else json.dumps(body or {}).encode()
        request = urllib.request.Request(self.url + self.session + path, data, {"Content-Type": "application/json"}, method=method)
        try:
            with urllib.request.urlopen(request, timeout=600) as reply:
                return json.loads(reply.read())["value"]
        except urllib.error.HTTPError as error:
            problem = json.loads(error.read())["value"]
            raise Failure(f"the browser: {method} {path}: {problem['error']}: {problem['message'].splitlines()[0]}") from error

    def is_ready(self):
        check(self.process.is_alive(), f"chromedriver ended: {self.process.tail()}")
        try:
            return self.ask("GET", "/status")["ready"]
        except OSError:
            return False

    def close(self):
        try:
            self.ask("DELETE", "")
        finally:
            self.process.kill()

    def command(self, name, **parameters):
        """Of the DevTools protocol, for what WebDriver lacks."""
        return self.ask("POST", "/goog/cdp/execute", {"cmd": name, "params": parameters})

    # ---- what a visitor does

    def open(self, url):
        self.ask("POST", "/url", {"url": url})

    def element(self, selector):
        return self.ask("POST", "/element", {"using": "css selector", "value": selector})[ELEMENT]

    def click(self, selector):
        self.ask("POST", f"/element/{self.element(selector)}/click")

    def double_click(self, selector, pause_ms=150):
        """WebDriver counts clicks by the time between them, so on a busy machine it would make two single ones."""
        x, y = self.run("""const target = document.querySelector(arguments[0]);
            target.scrollIntoView({block: 'center', behavior: 'instant'});
            const {x, y, width, height} = target.getBoundingClientRect();
            return [x + width / 2, y + height / 2];""", selector)
        for count in 1, 2:
            for kind in "mousePressed", "mouseReleased":
                self.command("Input.dispatchMouseEvent", type=kind, x=x, y=y, button="left", clickCount=count)
            time.sleep(pause_ms / 1000)

    def fill(self, selector, text):
        field = f"/element/{self.element(selector)}"
        self.ask("POST", f"{field}/clear")
        self.ask("POST", f"{field}/value", {"text": text})

    def write(self, selector, text):
        """Into a field, with Enter at the end."""
        self.ask("POST", f"/element/{self.element(selector)}/value", {"text": text + KEYS["Enter"]})

    def press(self, *keys):
        """Each goes to what has the focus."""
        self.strike((kind, key) for key in keys for kind in ("keyDown", "keyUp"))

    def press_with(self, held, key):
        self.strike((("keyDown", held), ("keyDown", key), ("keyUp", key), ("keyUp", held)))

    def strike(self, strokes):
        self.ask("POST", "/actions", {"actions": [{"type": "key", "id": "keyboard", "actions": [
            {"type": kind, "value": KEYS.get(key, key)} for kind, key in strokes]}]})

    def point(self, selector, x=0, y=0):
        """The mouse goes there, counted from the middle of the element."""
        origin = {ELEMENT: self.element(selector)}
        self.ask("POST", "/actions", {"actions": [{"type": "pointer", "id": "mouse", "actions": [
            {"type": "pointerMove", "duration": 0, "x": x, "y": y, "origin": origin}]}]})

    # ---- what a visitor sees

    def run(self, script, *arguments):
        """What the body of a function returns in the page."""
        return self.ask("POST", "/execute/sync", {"script": script, "args": list(arguments)})

    def text(self, selector):
        """As shown: what is hidden has none."""
        return self.run("return document.querySelector(arguments[0]).innerText", selector).replace("\u00a0", " ").strip()

    def watch_for_raw_errors(self):
        """In the pages that are opened from now on."""
        self.command("Page.addScriptToEvaluateOnNewDocument", source=RAW_ERRORS)

    def check_no_raw_error(self):
        check(not (line := self.run("return sessionStorage.raw")), f"the page has shown: {line}")

    def log(self):
        """What the console got since the last call."""
        return self.ask("POST", "/se/log", {"type": "browser"})

    def picture(self, path):
        path.write_bytes(base64.b64decode(self.ask("GET", "/screenshot")))

"""A visitor of the observer's explorer."""

import pathlib

from tests.lib.webdriver import Browser
from tests.lib.harness import check, until

PHONE = {"width": 390, "height": 844, "deviceScaleFactor": 1, "mobile": True}


class Visit:
    def __init__(self, browser: Browser, url: str, pictures: pathlib.Path) -> None:
        self.browser, self.url, self.pictures = browser, url, pictures

    def sees(self, selector: str, *texts: str) -> str:
        def shown() -> str:
            return self.browser.run("return document.querySelector(arguments[0])?.innerText ?? ''", selector)
        until(lambda: all(text in shown() for text in texts), 60, lambda: f"{texts} in {selector}: {shown()!r}")
        return shown()

    def open(self, path: str, *texts: str) -> None:
        self.browser.open(f"{self.url}/#/{path}")
        self.sees("main", *texts)

    def keep(self, name: str) -> None:
        wide = self.browser.run("return [document.documentElement.scrollWidth, document.documentElement.clientWidth]")
        check(wide[0] <= wide[1], f"{name} scrolls sideways: {wide}")
        self.browser.picture(self.pictures / f"explorer-{name}.png")

"""Checks, deadlines and progress lines of a test."""

import time

from scripts.localnet.probes import poll
from tests.lib import failure_place


class Failure(Exception):
    """A check that did not hold."""

    def __init__(self, text):
        super().__init__(text)
        self.place = failure_place.describe()

    def report(self):
        """The text, then the file, line and values. A failure that wraps another gives the place of that one."""
        origin = self.__cause__ if isinstance(self.__cause__, Failure) else self
        return f"{self}\n{origin.place}"


def check(condition, text):
    if not condition:
        raise Failure(text)


SLOW = 1.0  # how much slower the programs are in this build (sanitizers)
PATIENCE = 6  # how much longer than on a good machine with nothing else to do we wait before we call it a hang
TIMED = False  # --timed: a missed time bound fails the run


def until(condition, seconds, what):
    """Polls until `condition()` is true and returns its value. `seconds` are more than enough on a good machine; a
    Failure after PATIENCE times as long, and longer in slow builds. `what` may be a function, for what is only known
    at the end."""
    seconds *= SLOW * PATIENCE
    if not (value := poll(condition, seconds)):
        raise Failure(f"not within {seconds:.0f} s: {what() if callable(what) else what}")
    return value


def check_bound(took, seconds, what):
    """A promised time. Only a benchmark run (--timed) enforces it, because a test must pass on a busy machine."""
    if took > seconds:
        text = f"{what}: {took:.2f} s, expected at most {seconds} s"
        check(not TIMED, text)
        step(f"slow: {text}")


def within(condition, seconds, what):
    """As `until`, for what is promised within so many seconds."""
    begun = time.monotonic()
    value = until(condition, seconds, what)
    check_bound(time.monotonic() - begun, seconds, what() if callable(what) else what)
    return value


def step(text):
    print(f"{time.monotonic() - step.begun:7.2f} s  {text}", flush=True)


step.begun = time.monotonic()

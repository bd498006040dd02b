"""`make test` and `make test-ci` set TEST_SHORT, and leave further seeds, rounds and sizes to `make test-full`."""

import os

IS_SHORT = bool(os.environ.get("TEST_SHORT"))


def short_or_full(in_short, in_full):
    return in_short if IS_SHORT else in_full

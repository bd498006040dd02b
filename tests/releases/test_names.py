#!/usr/bin/env python3
"""Each name that an application's headers have gained since the last release begins with dsn_ or DSN_.
An existing application may use any other name itself, and would no longer compile."""

import re

import mixed
import surface_static
from tests.lib import release
from tests.lib.harness import ROOT, check

HEADERS = [*ROOT.glob("rollup-kernel/application/*.h"), ROOT / "rollup-kernel/kernel/dsn_kernel.h",
           ROOT / "tests/application/calls.h"]


def names(facts):
    """Of a field, only its struct's name can collide."""
    return {re.match(r"(?:macro |enumerator )?(\w+)", fact)[1] for fact in facts}


def declared(headers):
    return names(surface_static.declarations(ROOT, "".join(f"#include <{header}>\n" for header in headers)))


surface = (mixed.golden(release.FIFTH) / "surface.txt").read_text()
released = names(surface_static.matches(r"^c application (.*)", surface))
current = declared(HEADERS) - declared(["stdbool.h", "stddef.h", "stdint.h", "string.h"])
check("test_apply" in current, f"the headers were not read: {current}")
unprefixed = sorted(name for name in current - released if not name.startswith(("dsn_", "DSN_")))
check(not unprefixed, f"new names without the prefix dsn_ or DSN_: {unprefixed}")

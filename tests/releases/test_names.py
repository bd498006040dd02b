#!/usr/bin/env python3
"""Each name that an application's headers have gained since the last release begins with dsn_ or DSN_.
An existing application may use any other name itself, and would no longer compile."""

import mixed
import surface_static
from tests.lib.harness import ROOT, check

current = surface_static.header_names(ROOT)
check("test_apply" in current, f"the headers were not read: {current}")
added = current - set(mixed.HEADER_NAMES.read_text().split())
unprefixed = sorted(name for name in added if not name.startswith(("dsn_", "DSN_")))
check(not unprefixed, f"new names without the prefix dsn_ or DSN_: {unprefixed}")

#!/usr/bin/env python3
"""Today's programs have every interface in surface.txt, which lists what the last release's manual teaches."""

import mixed
import surface_static
from surface_served import Site
from tests.lib.harness import ROOT, check, main, step, until


def describe(missing):
    return "\n".join(["these have disappeared; see tests/releases/README.md:", *sorted(missing)])


def test(args, directory, clusters):
    missing = set(mixed.SURFACE.read_text().splitlines())
    count = len(missing)
    missing -= surface_static.collect(args.build, ROOT)
    static = {fact for fact in missing if not fact.startswith(("http ", "json "))}
    check(not static, describe(static))

    def is_complete():
        missing.difference_update(site.collect())
        return not missing

    clusters.append(site := Site(directory, args.build))
    site.open()
    until(is_complete, 20, lambda: describe(missing))
    step(f"{count} facts hold")


if __name__ == "__main__":
    main(__doc__, test)

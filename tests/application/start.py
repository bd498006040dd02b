#!/usr/bin/env python3
"""docs/start.md, word by word, with the clone in place of the installed SDK."""

import argparse
import pathlib

from terminal import Terminal
from tutorial import follow

from tests.lib.harness import ROOT, check, main


def test(args: argparse.Namespace, directory: pathlib.Path, worlds: list[Terminal]) -> None:
    terminal = Terminal(args.build, directory, committee=True)
    worlds.append(terminal)
    settings = terminal.environment
    settings.update(DSN_PORT_BASE=settings["PORT_BASE"], DSN_SEQUENCER_PORT=settings["PORT"],
                    DSN_ROLLUP_PORT=settings["ROLLUP_PORT"], PATH=f"{args.build}/bin:{settings['PATH']}")
    terminal.type(f"PATH={args.build}/bin:$PATH")

    text = (ROOT / "docs/start.md").read_text().replace("$HOME/.local/lib/dsn/sdk", str(ROOT))
    before, after = text.split("Ctrl-C")
    for part in before, after:
        terminal.stop()
        terminal.log.unlink(missing_ok=True)
        (directory / "part.md").write_text(part)
        follow(terminal, args.build, directory / "part.md")
        terminal.type("dsn status")  # of dsn dev, and then of make run
    check("--committee: required" in terminal.type("(cd /; dsn status; [ $? = 2 ])"), "dsn status far from a network")
    rows = terminal.type("dsn table balance $BOB")
    check("".join(f"    {row}\n" for row in rows.splitlines()) in after, f"the page does not show {rows}")


main(__doc__, test)

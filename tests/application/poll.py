#!/usr/bin/env python3
"""docs/build/poll.md: the application as the page shows it, in one language, with the page's commands."""

import argparse
import pathlib
import re

from terminal import Terminal
from tutorial import follow

from tests.lib.harness import ROOT, check, main

PAGE = ROOT / "docs/build/poll.md"
FILES = {"c": "application.c", "rust": "application.rs"}


def test(args: argparse.Namespace, directory: pathlib.Path, worlds: list[Terminal]) -> None:
    terminal = Terminal(args.build, directory, committee=True)
    worlds.append(terminal)
    section = PAGE.read_text().lower().index(f"## in {args.language}")
    command, code = re.search(r"(?s)Run `(.*?)`.*?```\w+\n(.*?)```", PAGE.read_text()[section:]).groups()
    terminal.type(f"PATH={args.build}/cli:$PATH; {command} && cd poll")
    (directory / "poll" / FILES[args.language]).write_text(code)
    output = terminal.type("make")
    check("warning" not in output, output)
    follow(terminal, args.build, PAGE)
    said = terminal.log.read_text()
    check(re.search(r"applied timer-\d+-0\n.*  event: accepted poll=1\n", said), said)
    check("  debug: closes at" in said, said)


main(__doc__, test, lambda parser: parser.add_argument("--language", choices=FILES, required=True))

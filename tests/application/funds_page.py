"""Makes a project from the code of docs/build/funds.md."""

import pathlib
import re

from terminal import Terminal

from tests.lib.harness import ROOT

PAGE = ROOT / "docs/build/funds.md"


def new_project(terminal: Terminal, build: pathlib.Path, language: str) -> pathlib.Path:
    """The terminal is then in the project's folder."""
    section = next(part for part in PAGE.read_text().split("\n## ") if part.lower().startswith(f"in {language}\n"))
    command = re.findall("Run `(.*?)`", section)[0]
    terminal.type(f"PATH={build}/cli:$PATH; {command} && cd funds")
    folder = pathlib.Path(terminal.folder, "funds")
    for name, code in re.findall(r"(?s)eplace `(.*?)`.*?```\w+\n(.*?)```", section):
        (folder / name).write_text(code)
    return folder

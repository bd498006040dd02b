#!/usr/bin/env python3
"""man.py PROGRAM ABOUT: the man page of a program, made of what it says with --help. ABOUT is its line in `man -k`."""

import pathlib
import re
import subprocess
import sys
import textwrap


def run(*command):
    return subprocess.run(command, capture_output=True, text=True, check=True).stdout


def roff(text):
    """Text as it is, also with what roff would take for its own."""
    return re.sub(r"^([.'])", r"\\&\1", text.replace("\\", "\\e").replace("-", "\\-"), flags=re.MULTILINE)


def flags(text):
    """Each flag in bold with its value, and below it what it does."""
    for flag, value, meaning in re.findall(r"^  (-[\w-]+(?:, --[\w-]+)*)( [A-Z:=]+)?((?:\n        .*)+)", text, re.MULTILINE):
        yield f".TP\n\\fB{roff(flag)}\\fR" + (f" \\fI{value.strip().lower()}\\fR" if value else "")
        yield re.sub(r"^(one of .*)", r"\1;", roff(textwrap.dedent(meaning).strip()))


def describe(help_text):
    """The usage line, the description with its examples, the flags under their headings, and the closing paragraph."""
    usage, *paragraphs, end = help_text.split("\n\n")
    about, options = [], []
    for paragraph in paragraphs:
        heading, _, body = paragraph.partition("\n")
        if body.startswith("  -"):
            options += [".PP", roff(heading), *flags(body)]
        else:
            about += [".PP", *((".nf", roff(paragraph), ".fi") if "\n " in paragraph else (roff(paragraph),))]
    return usage.removeprefix("usage: "), "\n".join(about[1:]), options, end


def page(program, about):
    name = pathlib.Path(program).name
    version = run(program, "--version").split()[-1]
    text = run(program, "--help")
    lines = [f'.TH {roff(name.upper())} 1 "" "{name} {version}" "DSN"', ".SH NAME", f"{roff(name)} \\- {roff(about)}",
             ".SH SYNOPSIS"]
    commands = re.findall(r"^  ([a-z][a-z -]*[a-z]) {2,}(.*)", text, re.MULTILINE) if "COMMAND" in text else []
    if commands:
        lines += [roff(text.splitlines()[0].removeprefix("usage: ")), ".SH COMMANDS"]
        for command, _ in commands:
            usage, what, options, end = describe(run(program, *command.split(), "--help"))
            lines += [f'.SS "{roff(usage)}"', what, *options]
    else:
        usage, what, options, end = describe(text)
        lines += [roff(usage), ".SH DESCRIPTION", what, ".SH OPTIONS", *options]
    settings, _, codes = end.partition("Exit codes: ")
    return "\n".join([*lines, ".SH SETTINGS", roff(settings.strip()), ".SH EXIT STATUS", roff(codes.strip()), ".SH SEE ALSO",
                      "The manual, /usr/share/doc/dsn/docs: operate/install.md, operate/runbook.md", ""])


if __name__ == "__main__":
    sys.stdout.write(page(*sys.argv[1:]))

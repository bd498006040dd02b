#!/usr/bin/env python3
"""Blocks of a page that programs write.

    docs_blocks.py [--write] PAGE PREFIX=PROGRAM[,ARGUMENT...]... [-- PAGE ...]...

A block of the page stands between two lines:

    <!-- begin PREFIX [WORD...] -->
    <!-- end -->

and must be what PROGRAM ARGUMENT... WORD... prints. Without --write the first difference of each block is
shown and the result is 1; with it the page is written anew. Every block of the page must have its program,
and every program at least one block, so that neither can be forgotten.

A table from --help-markdown is shortened. A row that several programs of the page print stands only in the block
`shared`, which has no program.
"""

import collections
import difflib
import re
import subprocess
import sys

BLOCK = re.compile(r"<!-- begin ([\w-]+)((?: [\w-]+)*) -->\n(.*?)<!-- end -->\n", re.DOTALL)
FLAG_TABLE = "| field | flag | default | value | meaning |\n"
SHARED = "shared"


def printed(command: list[str]) -> str:
    result = subprocess.run(command, capture_output=True, text=True, check=False)
    if result.returncode != 0:
        sys.exit(f"docs_blocks: {' '.join(command)}: exit {result.returncode}: {result.stderr.strip()}")
    return result.stdout


def short_value(value: str) -> str:
    """The type or range of a flag; empty for a text and for a switch."""
    value = re.sub(r" \(such as .*\)|^a text$|^true or false$|^one of |^an? ", "", value)
    return re.sub(r"^(number|duration|size) (from|of) ", "", value.replace("list of at most 64 texts", "list"))


def flag_rows(text: str) -> list[tuple[str, ...]]:
    """Flag, default, value and meaning of each row of a table from --help-markdown."""
    rows: list[tuple[str, ...]] = []
    for line in text.splitlines()[2:]:
        _, flag, default, value, meaning = line[2:-2].split(" | ", 4)
        meaning, _, real_default = meaning.partition("; 0 means the default, ")
        meaning = re.sub(r"release [0-9a-f]{7}\b", "[an old store](../operate/upgrading.md)", meaning)
        rows.append((flag, real_default or default, short_value(value), meaning))
    return rows


def table(titles: tuple[str, ...], rows: list[tuple[str, ...]]) -> str:
    lines = ["| " + " | ".join(row) + " |" for row in (titles, *rows)]
    lines.insert(1, "|---" * len(titles) + "|")
    return "".join(line.replace("|  ", "| ") + "\n" for line in lines)


def shortened(outputs: dict[str, str]) -> dict[str, str]:
    """The flag tables among the outputs in their short form, with the block of shared rows if there are any."""
    tables = {name: flag_rows(text) for name, text in outputs.items() if text.startswith(FLAG_TABLE)}
    users = collections.defaultdict(list)
    for name, rows in tables.items():
        for row in rows:
            users[row].append(name)
    titles = ("Flag", "Default", "Value", "Meaning")
    result = {name: table(titles, [row for row in rows if len(users[row]) == 1]) for name, rows in tables.items()}
    shared = sorted((*row, ", ".join(names)) for row, names in users.items() if len(names) > 1)
    if shared:
        result[SHARED] = table((*titles, "Programs"), shared)
    return result


def wanted_blocks(page: str, text: str, programs: dict[str, list[str]]) -> dict[str, str]:
    """What each block must hold, by its prefix and words."""
    blocks = [(prefix, words) for prefix, words, _ in BLOCK.findall(text)]
    outputs = {prefix + words: printed(programs[prefix] + words.split())
               for prefix, words in blocks if prefix in programs}
    outputs |= shortened(outputs)
    unused = ({*programs} | ({SHARED} & {*outputs})) - {prefix for prefix, _ in blocks}
    if unused:
        sys.exit(f"docs_blocks: {page}: no block for {', '.join(sorted(unused))}")
    languages = {prefix: "c" for prefix, command in programs.items() if command[-1].endswith(".c")}
    return {name: output if output.startswith("|") else f"```{languages.get(name, '')}\n{output}```\n"
            for name, output in outputs.items()}


def check(page, programs, write):
    """Compares one page, or writes it; returns how many blocks were wrong."""
    with open(page, encoding="utf-8") as file:
        text = file.read()

    blocks = wanted_blocks(page, text, programs)
    wrong = 0

    def replaced(match):
        nonlocal wrong
        prefix, words, found = match.groups()
        if prefix + words not in blocks:
            sys.exit(f"docs_blocks: {page}: no program for the block {prefix}{words}")
        wanted = blocks[prefix + words]
        if found != wanted:
            wrong += 1
            if not write:
                print(f"{page}: the block {prefix}{words} differs from what the program prints:")
                lines = difflib.unified_diff(found.splitlines(), wanted.splitlines(), "page", "program", n=0, lineterm="")
                print("\n".join(list(lines)[:20]))
        return f"<!-- begin {prefix}{words} -->\n{wanted}<!-- end -->\n"

    result = BLOCK.sub(replaced, text)
    if text.count("<!-- begin ") != len(BLOCK.findall(text)):
        sys.exit(f"docs_blocks: {page}: a block is not closed")
    if write:
        with open(page, "w", encoding="utf-8") as file:
            file.write(result)
        return 0
    return wrong


def main():
    arguments = sys.argv[1:]
    write = arguments[:1] == ["--write"]
    wrong = 0
    for group in " ".join(arguments[1:] if write else arguments).split(" -- "):
        words = group.split()
        if len(words) < 2 or not all("=" in item for item in words[1:]):
            print(__doc__, file=sys.stderr)
            return 2
        programs = {}
        for item in words[1:]:
            prefix, command = item.split("=", 1)
            programs[prefix] = command.split(",")
        wrong += check(words[0], programs, write)
    return 1 if wrong else 0


if __name__ == "__main__":
    sys.exit(main())

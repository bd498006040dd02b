#!/usr/bin/env python3
"""mutate.py TABLE ROOT OUT_FOLDER FILE...: copies of the named sources in which each mutation of the table is
an alternative behind a switch, and mutation_names.h with the names in the order of their numbers."""

import configparser
import pathlib
import sys


def read_table(path):
    table = configparser.ConfigParser(interpolation=None, comment_prefixes=("#",))
    table.optionxform = str
    table.read(path, encoding="ascii")
    return table


def replacement(kind, original, variants):
    """`original`, or one of the (number, text) that take its place."""
    for number, mutated in variants:
        switch = f"__builtin_expect(sim_mutation == {number}, 0)"
        if kind == "statement":
            original = f"if ({switch}) {{ {mutated} }} else {{ {original} }}"
        else:
            original = f"({switch} ? ({mutated}) : ({original}))"
    return original


def edits(entry):
    """(file, kind, original, mutated) of each place of a mutation."""
    for suffix in ("", " 2"):
        if "file" + suffix in entry:
            yield (entry["file" + suffix], entry.get("kind" + suffix, "expression"), entry["from" + suffix],
                   entry["to" + suffix])


def place(text, name, edit):
    """(begin, end, kind) of what is replaced, and the text that does."""
    file, kind, original, mutated = edit
    if kind == "expression" and original.endswith(";"):
        original, mutated = original[:-1], mutated.rstrip(";")
    count = squeeze(text).count(squeeze(original))
    if count != 1:
        sys.exit(f"mutate.py: [{name}] is in {file} {count} times: {original}")
    return (*find(text, original), kind), mutated


def mutate(text, wanted):
    """`wanted`: (name, number, edit) of all that changes this text. Several may change the same place."""
    places = {}
    for name, number, edit in wanted:
        where, mutated = place(text, name, edit)
        places.setdefault(where, []).append((number, mutated))
    ordered = sorted(places, reverse=True)
    for above, below in zip(ordered, ordered[1:]):
        if below[1] > above[0]:
            sys.exit(f"mutate.py: two places overlap: {text[below[0]:below[1]]}")
    for begin, end, kind in ordered:
        text = text[:begin] + replacement(kind, text[begin:end], places[begin, end, kind]) + text[end:]
    return text


def squeeze(text):
    return " ".join(text.split())


def find(text, wanted):
    """Where `wanted` is in `text`, white space being all the same."""
    words = wanted.split()
    at = -1
    while True:
        at = text.index(words[0], at + 1)
        end = at
        for word in words:
            while text[end].isspace():
                end += 1
            if not text.startswith(word, end):
                break
            end += len(word)
        else:
            return at, end


def write(path, text):
    """An unchanged file keeps its time, so that a new seed in the table compiles nothing."""
    if not path.exists() or path.read_text(encoding="utf-8") != text:
        path.write_text(text, encoding="utf-8")


def main():
    table_path, root, out, *files = sys.argv[1:]
    table = read_table(table_path)
    numbers = {name: i + 1 for i, name in enumerate(table.sections())}
    out = pathlib.Path(out)
    for file in files:
        text = (pathlib.Path(root) / file).read_text(encoding="utf-8")
        text = mutate(text, [(name, number, edit) for name, number in numbers.items() for edit in edits(table[name])
                             if edit[0] == file])
        head = '#include "tests/sim/mutation.h"\n#line 1 "' + file + '"\n'
        write(out / file.replace("/", "_"), head + text)
    used = {edit[0] for name in numbers for edit in edits(table[name])}
    if used != set(files):
        sys.exit(f"mutate.py: the build names {sorted(files)}, the table {sorted(used)}")
    names = "".join(f'    "{name}", \\\n' for name in numbers)
    write(out / "mutation_names.h", f"#define MUTATION_NAMES \\\n{names}\n")


if __name__ == "__main__":
    main()

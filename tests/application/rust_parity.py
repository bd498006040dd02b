#!/usr/bin/env python3
"""Each function, callback and test helper that C applications have is in the Rust crate too.

A counterpart has the C name as its own, or as `#[doc(alias)]`, by which rustdoc's search finds it."""

import pathlib
import re
import sys

ROOT = pathlib.Path(__file__).resolve().parents[2]
HEADERS = [
    *ROOT.glob("rollup-kernel/application/*.h"),
    ROOT / "tests/application/testing.h",
    ROOT / "tests/application/calls.h",
]
ONLY_IN_C = {"big_endian": "Rust has to_be_bytes", "test_storage": "it is for tests of DSN itself"}


def code_of(path):
    return re.sub(r"/\*.*?\*/|//[^\n]*", "", path.read_text(), flags=re.DOTALL)


def block(text, start):
    return text[text.index(start) + len(start) :].split("\n}")[0]


def missing_functions(rust):
    aliases = re.findall(r'"(\w+)"', " ".join(re.findall(r"#\[doc\(alias.*", rust)))
    known = {*aliases, *re.findall(r"^pub fn (\w+)", rust, re.MULTILINE), *ONLY_IN_C}
    for header in HEADERS:
        names = re.findall(r"^(?:#define|\w[\w *]*?)[ *]([a-z]\w*)\(", code_of(header), re.MULTILINE)
        if not names:
            yield f"{header.name}: no function was found"
        yield from (f"{header.name}: {name} has no counterpart in Rust" for name in names if name not in known)


def missing_callbacks(sources):
    members = block(code_of(ROOT / "rollup-kernel/application/application.h"), "struct application {").split(";")[:-1]
    names = [re.search(r"\(\*(\w+)\)|(\w+)$", member).group().strip("(*)") for member in members]
    fields = re.findall(r"^    (\w+):", block(sources["lib.rs"], "pub struct Functions {"), re.MULTILINE)
    if fields != names:
        yield f"struct application has {names}, but Functions has {fields}"

    # An application for wallets can have everything.
    offered = block(sources["wallet.rs"], "pub trait Application {") + block(sources["wallet.rs"], "macro_rules!")
    for name in names:
        if not re.search(rf"fn {name}\(|const {name.upper()}:|\b{name} = ", offered):
            yield f"wallet::Application has no counterpart of application.{name}"


def main():
    sources = {path.name: code_of(path) for path in ROOT.glob("rollup-kernel/rust/*.rs")}
    sys.exit("\n".join([*missing_functions("".join(sources.values())), *missing_callbacks(sources)]) or 0)


main()

#!/usr/bin/env python3
"""docs/build/funds.md: the application and its native test as the page shows them, in one language."""

import argparse
import pathlib

from funds_page import PAGE, new_project
from terminal import Terminal
from tutorial import follow

from tests.lib.harness import check, main, step

# It passes only with the Makefile's settings.
SETTINGS = """
#[test]
fn has_the_settings() {
    println!("user {} with {:?}", dsn::test::address(0), std::env::var("STEP_LIMIT"));
    assert_eq!(std::env::var("RUST_TEST_THREADS").as_deref(), Ok("1"));
}
"""


def plain_cargo_test(terminal: Terminal, folder: pathlib.Path) -> None:
    source, makefile = folder / "application.rs", folder / "Makefile"
    code, rules = source.read_text(), makefile.read_text()
    source.write_text(code + SETTINGS)
    (folder / "Cargo.lock").unlink()
    check(" 2 passed" in terminal.type("cargo test"), "cargo test does not run both tests")
    check("\nversion = 3\n" in (folder / "Cargo.lock").read_text(), "Debian's cargo cannot read the lock file")
    makefile.write_text("WALLETS := tz2 tz3\nSTEP_LIMIT := 7000000\n" + rules)
    said = terminal.type("cargo test has_the_settings -- --nocapture")
    check(" 1 passed" in said and "user tz2" in said and 'Ok("7000000")' in said, said)
    source.write_text(code)
    makefile.write_text(rules)
    step("a plain cargo test follows the Makefile")


def git_ignores_keys(terminal: Terminal) -> None:
    terminal.type("mkdir -p build/run && touch build/run/secret bob.key && git init --quiet")
    listed = set(terminal.type("git ls-files --others --exclude-standard").split())
    sources = {"application.c", "test.c", "application.rs", "Cargo.toml", "Cargo.lock"}
    check(listed - sources == {".gitignore", "Makefile"} and len(listed) >= 4, f"git would add {listed}")
    terminal.type("rm -r build/run")
    step("git ignores keys and what was built")


def test(args: argparse.Namespace, directory: pathlib.Path, worlds: list[Terminal]) -> None:
    terminal = Terminal(args.build, directory, committee=True)
    worlds.append(terminal)
    folder = new_project(terminal, args.build, args.language)
    said = terminal.type("make test")
    check(said.endswith("passed") and "warning" not in said, said)
    if args.language == "rust":
        plain_cargo_test(terminal, folder)
    git_ignores_keys(terminal)
    if not args.native:
        terminal.type("make")
        follow(terminal, args.build, PAGE)


def add_options(parser: argparse.ArgumentParser) -> None:
    parser.add_argument("--language", choices=("c", "rust"), required=True)
    parser.add_argument("--native", action="store_true", help="build no kernel")


main(__doc__, test, add_options)

#!/usr/bin/env python3
"""The token in Rust: the same bytes from two folders, and a deposit, a transfer and a withdrawal on a rollup."""

import pathlib

from terminal import Terminal
from toolchain import find_rust

# isort: split
from tests.lib.harness import check, main

SOURCE = pathlib.Path(__file__).resolve().parents[2]
USER = "tz1KqTpEZ7Yob7QbPE4Hy4Wo8fHG8LhKxZSx"


def build_token(terminal, folder):
    folder.mkdir(parents=True)
    for name in ("application.rs", "Cargo.toml", "Makefile"):
        (folder / name).write_text((SOURCE / "examples/token-rust" / name).read_text().replace("../..", str(SOURCE)))
    output = terminal.type(f"cd {folder} && make")
    check("warning" not in output, output)
    return (folder / "build/kernel.wasm").read_bytes()


def test(args, directory, worlds):
    rust = find_rust(args.build)
    terminal = Terminal(args.build, directory)
    worlds.append(terminal)
    print(terminal.type(f"export PATH={args.build}/cli:{rust}:$PATH; rustc --version"))
    check(build_token(terminal, directory / "other/folder") == build_token(terminal, directory / "token"),
          "the kernel depends on its folder")
    check(terminal.type("make test").endswith("passed"), "the token's own tests fail")

    terminal.run("make run")
    alice, bob = (terminal.type(f"dsn keygen --output {name}.key 2>/dev/null") for name in ("alice", "bob"))

    def expect_balance(account, mutez):
        url = f"http://127.0.0.1:{terminal.port}/state/value?path=/state/app/balance/{account}"
        terminal.expect(f"curl -s '{url}'", f"{mutez:016x}")

    terminal.type(f"dsn bridge deposit 5 {alice} --source {USER}")
    expect_balance(alice, 5_000_000)
    terminal.type(f"dsn call --sign-key alice.key {2_000_000:016x}{bob}")
    expect_balance(alice, 3_000_000)
    terminal.type(f"dsn call --sign-key bob.key {1_500_000:016x}$(dsn bridge address {USER})")
    expect_balance(bob, 500_000)


main(__doc__, test)

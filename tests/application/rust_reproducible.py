#!/usr/bin/env python3
"""An application in Rust: the same bytes from two folders, its tests, and a transaction on a rollup."""

import pathlib

from terminal import Terminal
from toolchain import find_rust

# isort: split
from tests.lib.harness import check, main

SOURCE = pathlib.Path(__file__).resolve().parents[2]


def build(terminal, folder):
    folder.mkdir(parents=True)
    for name in ("application.rs", "Cargo.toml", "Makefile"):
        (folder / name).write_text((SOURCE / "examples/start-rust" / name).read_text().replace("../..", str(SOURCE)))
    output = terminal.type(f"cd {folder} && make")
    check("warning" not in output, output)
    return (folder / "build/kernel.wasm").read_bytes()


def test(args, directory, worlds):
    rust = find_rust(args.build)
    terminal = Terminal(args.build, directory)
    worlds.append(terminal)
    print(terminal.type(f"export PATH={args.build}/cli:{rust}:$PATH; rustc --version"))
    check(build(terminal, directory / "other/folder") == build(terminal, directory / "counter"),
          "the kernel depends on its folder")
    check(terminal.type("make test").endswith("passed"), "its own tests fail")

    terminal.run("make run")
    url = f"http://127.0.0.1:{terminal.port}"
    terminal.expect(f"curl -s -d '{{\"data\": \"68656c6c6f\"}}' {url}/broadcast", '"OK"')
    terminal.expect(f"curl -s '{url}/state/value?path=/state/app/bytes'", f"{5:016x}")


main(__doc__, test)

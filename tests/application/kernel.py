#!/usr/bin/env python3
"""examples/kernel: a kernel of somebody else's, with libdsn_kernel.a. What a network orders comes into its book, in the rollup and
ahead of it, in runs of a hundred lines; so does what is posted to it as ever."""

import json
import re
import shutil

from terminal import Terminal

from tests.lib import crates, rust  # pylint: disable=wrong-import-order
from tests.lib.harness import ROOT, check, main, step, until  # pylint: disable=wrong-import-order
from tests.lib.web import answer_of

LINES = 250


def test(args, directory, worlds):
    folder = directory / "kernel"
    shutil.copytree(ROOT / "examples/kernel", folder, ignore=shutil.ignore_patterns("build"))
    for file in folder / "Makefile", folder / "Cargo.toml":
        file.write_text(file.read_text().replace("../..", str(ROOT)))
    if args.language == "rust":
        crates.provide(args.build, folder, folder / "build/cargo")
    terminal = Terminal(args.build, folder)
    worlds.append(terminal)
    terminal.run(f"PATH={rust.FOLDER}:$PATH make run LANGUAGE={args.language}")
    rollup = re.search(r"rollup: node (\S+) answers", terminal.log.read_text()).group(1)
    step("the rollup runs")

    def ahead(path):
        return terminal.type(f"curl -s 'http://127.0.0.1:{terminal.port}/state/value?path=/book/{path}'")

    def on_l1(path):
        return json.loads(answer_of(f"http://{rollup}/global/block/head/durable/wasm_2_0_0/value?key=/book/{path}"))

    for i in range(LINES):
        answer_of(f"http://127.0.0.1:{terminal.port}/broadcast", {"data": f"{i:08x}"})
    until(lambda: ahead(f"ordered/{LINES:08}") == f"{LINES - 1:08x}", 20, "the last line is in the state ahead of L1")
    until(lambda: on_l1(f"ordered/{LINES:08}") is not None, 60, "and in the rollup")
    for i in range(LINES):
        check(on_l1(f"ordered/{i + 1:08}") == f"{i:08x}", f"line {i + 1} is another one")
    check(on_l1(f"ordered/{LINES + 1:08}") is None, "there is one line too many")
    step(f"{LINES} ordered lines")

    answer_of(f"http://{rollup}/local/batcher/injection", [b"hello".hex()])
    until(lambda: on_l1("posted/00000001") == b"hello".hex(), 20, "a line by the inbox")
    status = json.loads(terminal.type(f"curl -s http://127.0.0.1:{terminal.port}/status"))
    check(status["divergences_total"] == 0, f"the rollup came to another state: {status}")


main(__doc__, test, lambda parser: parser.add_argument("--language", default="c"))

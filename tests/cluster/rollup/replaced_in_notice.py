#!/usr/bin/env python3
"""The committee is replaced during a kernel's notice, on dsn-rollup, while a Python and a JavaScript program run."""

import argparse
import pathlib
import re
import sys

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[3]))
from tests.lib.harness import Cluster, main, until
from tests.lib.lost_committee import GOVERNANCE
from tests.lib.payments_network import BRIDGE
from tests.lib.replaced_in_notice import KERNEL, Stage, read, replace_in_notice
from tests.lib.wallet_user import signer
from tests.lib.web import answer_of, fetch

import dsn  # isort: skip

TIMEOUT_LEVELS = 20
PAYER = signer(99).address


def test(args: argparse.Namespace, directory: pathlib.Path, clusters: list[Cluster]) -> None:
    for name in "old", "new":
        (directory / name).mkdir()
        clusters.append(Cluster(directory / name, args.build, 1))
        clusters[-1].make_committee()
    old, new = clusters
    url, packed = f"http://127.0.0.1:{old.base}", directory / "packed.wasm"
    old.run(old.tool("dsn"), "kernel", "pack", "--kernel", args.build / KERNEL, "--committee", old.committee,
            "--application", "own", "--bridge", BRIDGE, "--bridge-timeout", TIMEOUT_LEVELS, "--governance", GOVERNANCE,
            "--output", packed)
    old.spawn(old.rollup_command(packed, directory / "rollup", old.base, "--block-time", "300ms"), "rollup")
    until(lambda: fetch(url + "/global/smart_rollup_address"), 60, "dsn-rollup answers")

    def decide(*flags: object) -> None:
        said = old.run(old.tool("dsn"), "upgrade", "propose", "--rollup", read(url + "/global/smart_rollup_address"),
                       "--governance", GOVERNANCE, "--rollup-node-url", url, *flags).stdout
        decision = re.findall(r"(?m)^bytes: (\w+)", said)[0]
        answer_of(url + "/l1/transfer",
                  {"sender": GOVERNANCE, "source": PAYER, "data": f"0a{len(decision) // 2:08x}{decision}"})

    def deposit(_: str, receiver: str, mutez: int) -> None:
        answer_of(url + "/l1/deposit", {"source": PAYER, "data": dsn.address_bytes(receiver).hex(), "mutez": mutez})

    replace_in_notice(Stage(old, new, url, TIMEOUT_LEVELS, decide, deposit))


if __name__ == "__main__":
    main(__doc__, test)

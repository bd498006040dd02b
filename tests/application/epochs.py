#!/usr/bin/env python3
"""examples/epochs in a rollup: its tests, signers who submit, an epoch that closes, proofs, and a kernel that is none."""

import shutil
import time

from terminal import Terminal

from tests.lib.harness import ROOT, check, main, step, until  # pylint: disable=wrong-import-order

SECONDS = 4
SIGNERS = 5
PROJECT = "0000000000000007"


def test(args, directory, worlds):
    folder = directory / "epochs"
    shutil.copytree(ROOT / "examples/epochs", folder, ignore=shutil.ignore_patterns("build"))
    (folder / "Makefile").write_text((folder / "Makefile").read_text().replace("../..", str(ROOT)))
    terminal = Terminal(args.build, folder)
    worlds.append(terminal)
    dsn = args.build / "cli/dsn"
    with open(folder / "application.c", "a", encoding="utf-8") as source:  # names that DSN has too
        source.write("int token_parse, report_add;\nint *const used[] = {&token_parse, &report_add};\n")
    terminal.expect("make test", "passed")

    def make_account(name):
        """Its address as text, and in hex."""
        terminal.type(f"{dsn} keygen --output {name}.key")
        address = terminal.type(f"{dsn} account --sign-key {name}.key")
        return address, terminal.type(f"{dsn} bridge address {address}")

    _, administrator = make_account("administrator")
    terminal.run(f"make run PARAMETERS={administrator}{SECONDS:08x}")
    step("the rollup runs")

    addresses, signers = zip(*map(make_account, range(SIGNERS)))
    for address in addresses:
        terminal.type(f"{dsn} call --sign-key administrator.key --action 'allow {address}'")
    values = [f"{i % 2:064x}" for i in range(SIGNERS)]

    def submit_all():
        """The epoch, unless it ended meanwhile."""
        now = int(time.time()) // SECONDS
        calls = (f"{dsn} call --sign-key {i}.key --action 'submit {value} for project {int(PROJECT, 16)} in epoch {now}' &"
                 for i, value in enumerate(values))
        terminal.type(" ".join(calls) + " wait")
        return time.time() // SECONDS == now and now
    epoch = until(submit_all, 30, "all signers submit within one epoch")
    step(f"{SIGNERS} signers have submitted")

    read = f"curl -s 'http://127.0.0.1:{terminal.port}/state/value?path=/state/app"
    terminal.expect(f"{read}/value/{epoch:016x}{PROJECT}'", f"{values[0]}{SIGNERS // 2 + 1:016x}")
    until(lambda: time.time() // SECONDS > epoch, 2 * SECONDS, "the epoch ends")
    terminal.type(f"{dsn} call --sign-key administrator.key --action 'forbid {addresses[0]}'")
    until(lambda: len(terminal.type(f"{read}/root/{epoch:016x}'")) == 64, 20, "the epoch has a root")
    roots = set()
    for signer, value in zip(signers, values):
        proof = terminal.type(f"./prove.py {signer} {epoch} {PROJECT} {value} http://127.0.0.1:{terminal.port}")
        roots.add(proof.splitlines()[-1])
    check(len(roots) == 1, f"proofs end at one root: {roots}")
    step("and all can prove it")

    (folder / "build/kernel.wasm").write_text("no kernel")
    until(lambda: "going on with the one before it" in terminal.log.read_text(), 20, "a kernel that cannot run is refused")
    terminal.expect(f"{read}/root/{epoch:016x}'", roots.pop().split()[1])


main(__doc__, test)

#!/usr/bin/env python3
"""The examples of docs/build/clients.md and bridge.md against `dsn dev`, and the cases they leave out."""

import dataclasses
import json
import os
import pathlib
import re
import subprocess
import sys

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[2]))
from tests.lib.package import PYTHON, use_dependencies
from tests.lib.dev_network import Dev
from tests.lib.harness import ROOT, check, main, step, until
from tests.lib.web import ask

import dsn  # isort: skip

BOB = "tz1KqTpEZ7Yob7QbPE4Hy4Wo8fHG8LhKxZSx"
ETHEREUM = "0x5aAeb6053F3E94C9b9A09f33669435E7Ef1BeAed"


def blocks(language: str) -> str:
    """The examples that use the rollup. tests/clients runs those of `Network`."""
    text = "".join((ROOT / "docs/build" / page).read_text() for page in ("clients.md", "bridge.md"))
    found = re.findall(rf"^```{language}\n(.*?)^```$", text, re.S | re.M)
    return "".join(code for code in found if "Network(" not in code)


class Shell:
    def __init__(self, dev, build, directory):
        self.directory, self.assignments = directory, ""
        self.environment = os.environ | {
            "PATH": f"{build}/cli:{os.environ['PATH']}", "PYTHONPATH": str(PYTHON),
            "PYTHONDONTWRITEBYTECODE": "1", "DSN_TIMEOUT": "5m", "DSN_SEQUENCER_URL": dev.url,
            "DSN_ROLLUP_NODE_URL": f"http://127.0.0.1:{dev.base + 3}"}

    def run(self, line, wanted="", code=0):
        done = subprocess.run(["bash", "-c", self.assignments + line], cwd=self.directory, env=self.environment,
                              stdin=subprocess.DEVNULL, capture_output=True, text=True, timeout=400, check=False)
        check(done.returncode == code and wanted in done.stdout + done.stderr, f"expected {wanted!r}, {code}: {done}")
        if re.match("[A-Z]+=", line):
            self.assignments += line + "\n"
        return done.stdout


def commands(shell, rollup):
    for line in blocks("sh").splitlines():
        wanted = line.partition("  # ")[2]
        shell.run(line, wanted, code=int("too low" in wanted))
    balance = rollup.state(f"/state/app/balance/{dsn.address_bytes(BOB).hex()}").number
    check(balance == 2_500_000, f"Bob has {balance} mutez after two payments and their copies")
    step("the commands of the manual")

    said = shell.run("dsn call --sign-key alice.key --action fail", r"\x1b[2J\x9b is not for a terminal", code=1)
    check(said.isascii() and "\033" not in said, f"control characters in {said!r}")
    name = re.search(r"^id +(\w+)$", said, re.M)[1]
    check(json.loads(shell.run(f"dsn outcome --json 0x{name}", code=1))["hash"] == name, "the outcome as JSON")
    shell.run("dsn call --sign-key alice.key --action fail --max-fee 1", "(not ordered): the maximum", code=1)
    shell.run("dsn call --sign-key alice.key --action fail --lifetime 0", "refused (not ordered)", code=1)
    shell.run("dsn call --sign-key alice.key --action fail --sign-only | cut -c1-8", b"DSC\x02".hex())
    shell.run("dsn outcome item-99 --timeout 100ms", "dsn outcome: ", code=3)
    shell.run("dsn outcome nonsense", "expected", code=2)
    shell.run(f"dsn bridge deposit 1 {BOB[:-1]}y --source {BOB}", "valid checksum", code=2)
    shell.run(f"dsn bridge deposit 1 {ETHEREUM} --source {BOB}", "id item-5")
    shell.run("dsn outcome item-5", f"1000000 mutez to {ETHEREUM.lower()}")
    step("failures and an Ethereum receiver")


def python_example(shell, dev):
    code = blocks("python")
    (shell.directory / "example.py").write_text(code.replace("http://127.0.0.1:64000", dev.url))
    said = shell.run(f"{sys.executable} example.py").splitlines()
    check(said == re.findall("  # (.*)", code), f"the example printed {said}")
    step("the Python example of the manual")


def other_curves(rollup):
    vectors = json.loads((ROOT / "tests/golden/wallet_calls_v1.json").read_text())["calls"]
    for scheme in "tz2", "tz3":
        signer = dsn.TezosSigner(next(vector["secret_key"] for vector in vectors if vector["scheme"] == scheme))
        transaction = rollup.sign(signer, f"pay 1 tez to {BOB}")
        check(transaction.startswith(b"DSC\x02"), "a new kernel and sequencer take version 2")
        try:
            check(False, f"an empty account got {rollup.send(transaction)}")
        except dsn.Rejected as rejection:
            check((rejection.outcome.cause, rejection.transaction) == ("fee", transaction), rejection)
        rollup.deposit(signer.address, 2_000_000)
        check(rollup.dry_run(signer, f"pay 1 tez to {BOB}").ok, "a dry run sees the deposit")
        outcome = rollup.send(transaction)
        check(outcome.ok and outcome.sender == signer.address, outcome)
        check(rollup.dry_run(signer, f"pay 1 tez to {BOB}").reason == "the balance is too low", "and the payment")
    path = f"/state/app/balance/{dsn.address_bytes(signer.address).hex()}"
    check(rollup.state(path, final=True).number == 1_000_000 - outcome.fee, "a final read waits for the payment")
    step("tz2 and tz3")
    first = rollup.history(signer.address, limit=1)
    rest = rollup.history(signer.address, before=first.cursor)
    kinds = [item.kind for item in rest.outcomes]
    check(first.outcomes[0].id == outcome.id and kinds == ["deposit"] and rest.cursor is None, f"{first} {rest}")
    step("an account's history in two pages")


def mistyped_receiver(rollup):
    """The client refuses it, and so does the kernel."""
    signer, mistyped = dsn.TezosSigner(os.urandom(32)), ETHEREUM[:-1] + "c"
    rollup.deposit(signer.address, 2_000_000)
    call = rollup.prepare(signer, f"pay 1 tez to {ETHEREUM}")
    try:
        check(False, f"a mistyped address got {rollup.deposit(mistyped, 10**6)}")
    except ValueError as error:
        check("EIP-55" in str(error), error)
    outcome = rollup.send(dataclasses.replace(call, action=f"pay 1 tez to {mistyped}").signed_by(signer))
    check(not outcome.ok and "EIP-55" in outcome.reason, outcome)
    check(rollup.send(call.signed_by(signer)).ok, "a valid checksum is refused")
    step("a mistyped Ethereum address")


def exit_with_a_rollup_node(shell, dev, rollup):
    """Neither the reader nor the command gets the URL of a sequencer."""
    signer = dsn.TezosSigner(seed := os.urandom(32))
    (shell.directory / "leaving.key").write_text(seed.hex())
    (shell.directory / "leaving.key").chmod(0o600)
    deposit = rollup.deposit(signer.address, 3_000_000)
    rollup.outcome(deposit.id, final=True)
    balances = dsn.NodeReader(f"http://127.0.0.1:{dev.base + 3}").table("balance")
    force = f"env -u DSN_SEQUENCER_URL dsn bridge force --source {BOB}"
    expiring = f"$(dsn call --sign-key leaving.key --action 'withdraw 4 tez to {BOB}' --sign-only)"
    shell.run(f"{force} {expiring}", "the exit failed (application): the balance is too low", code=1)
    mutez = balances.get(signer.address).value["balance"] - 101_000  # less both fees
    shell.run(f"{force} --sign-key leaving.key --max-fee 1000 --action 'withdraw {mutez / 10**6} tez to {BOB}'",
              "the exit is in the outbox")
    until(lambda: balances.get(signer.address).value["balance"] < 1000, 60, "the balance is withdrawn")
    shell.run("env -u DSN_SEQUENCER_URL dsn bridge withdrawals", f": {mutez / 10**6} tez to {BOB}")
    step("a balance is found and withdrawn with a rollup node alone")


def wrong_filters(dev, rollup):
    sequencer = f"http://127.0.0.1:{dev.base + 2}"
    for url in dev.url, sequencer:
        for target, name in ((f"/v1/outcomes?sender={BOB}", "sender: unknown"),
                             (f"/v1/outcomes?account={BOB}&account={ETHEREUM}", "account: repeated"),
                             ("/v1/state?path=/index&preblock=1", "preblock: unknown"),
                             ("/v1/state?path=/index&after=1&after=2", "after: repeated"),
                             ("/state/value?path=/index&final=true", "final: unknown"),
                             ("/state/value?path=/index&afer=9", "afer: unknown")):
            code, body = ask(url + target)
            check(code == 400 and name in body, f"{url}{target}: {code} {body}")
        for target in ("/healthz?probe=1", "/metrics?module=dsn", "/v1/rollup?t=1&t=2", "/v1/state?path=/index&t=1",
                       "/state/value?Path=/index&path=/index&nocache", "/state/subkeys?path=/&api_key=1",
                       "/v1/outcomes/item-1?t=1", f"/v1/outcomes?account={BOB}&account={BOB}"):
            check(ask(url + target)[0] == 200, f"{url}{target}: {ask(url + target)}")
    forwarded = ask(sequencer + "/v1/state?after=1&path=/index&after=0&seen=0a1b2c3d.1&_=1")
    check(forwarded[0] == 200, f"what an observer forwards: {forwarded}")
    try:
        check(False, f"an empty account gave {rollup.events(account='')}")
    except dsn.Error as error:
        check("account" in str(error), error)
    step("wrong filters are refused, and parameters that change no answer are ignored")


def test(args, directory, clusters):
    use_dependencies(args.build / "tests/payments/python")
    dev = Dev([args.build / "cli/dsn"], directory / "dev.log", "--data-dir", directory / "net",
              "--nodes", 1, "--block-time", "200ms", "--kernel", args.build / "tests/payments/kernel_payments.wasm")
    clusters.append(dev)
    dev.ready()
    shell, rollup = Shell(dev, args.build, directory), dsn.Rollup(dev.url)
    commands(shell, rollup)
    python_example(shell, dev)
    other_curves(rollup)
    mistyped_receiver(rollup)
    exit_with_a_rollup_node(shell, dev, rollup)
    wrong_filters(dev, rollup)


if __name__ == "__main__":
    main(__doc__, test)

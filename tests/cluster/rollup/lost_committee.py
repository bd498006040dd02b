#!/usr/bin/env python3
"""docs/operate/lost-committee.md with the payments example: all members of `dsn dev` are killed, and replaced."""

import argparse
import json
import pathlib
import subprocess
import sys
from typing import Any

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[3]))
from tests.lib.dev_network import fails, start_dev
from tests.lib.harness import check, main, step, until
from tests.lib.lost_committee import CLOSED, DEV_FLAGS, GOVERNANCE, Runbook
from tests.lib.wallet_user import TEZ, User, signer
from tests.lib.web import answer_of

ALICE, BOB = signer(1), signer(2)


def test(args: argparse.Namespace, directory: pathlib.Path, started: list[Any]) -> None:
    kernel = ("--kernel", args.build / "tests/kernel/wallets/payments.wasm")
    fails(start_dev(args.build, directory, started, *kernel, "--governance", "tz1"), 2, "--governance", "KT1")
    fails(start_dev(args.build, directory, started, "--governance", GOVERNANCE), 2, "--governance", "--kernel")
    dev = start_dev(args.build, directory, started, *kernel, *DEV_FLAGS).ready()
    started.append(runbook := Runbook(args.build, directory, dev))
    old = User(dev.base, dev.base + 3)
    old.deposit(ALICE, 100)
    old.outcome("item-1")
    kept, lost = old.payment(ALICE, 1, BOB), [old.payment(ALICE, tez, BOB) for tez in (2, 4)]
    paid = old.outcome(old.submit(kept)["id"], "final")
    dropped: list[dict[str, Any]] = []
    runbook.lose_committee(lambda: dropped.extend(old.submit(call) for call in lost))
    check([each["status"] for each in dropped] == ["applied"] * 2, f"{dropped}")

    runbook.replace_committee()
    new = User(runbook.base, dev.base + 3)
    check(new.balance(BOB, 0) == TEZ, "the balances are not those that L1 had")
    check(new.rollup["address"] == old.rollup["address"], f"{new.rollup}")
    check(CLOSED in old.ask(f"/v1/outcomes/{dropped[0]['id']}")[1]["message"], "the old sequencer answers")

    check(runbook.submit_dropped() == lost, "other transactions count as dropped")
    again = [new.outcome(each["id"], "final") for each in dropped]
    new.ask("/v1/transactions", kept)
    new.deposit(BOB, 8)
    last = new.outcome("item-2", "final")["preblock"]
    check([each["status"] for each in again] == ["applied"] * 2, f"{again}")
    check(new.balance(BOB, last, "&final=true") == 15 * TEZ, "a payment is lost, or ran twice")
    check(new.get("/v1/rollup")["final_check"] == "digest", "the results were not compared")
    step("the dropped payments run once, and deposits go on")

    places = [old.get(f"/v1/transactions/{each['id']}")["places"][0] for each in (paid, *dropped)]
    check([bool(place["finalized"]) for place in places] == [True, False, False], f"{places}")
    proof = answer_of(f"{dev.url}/v1/transactions/{paid['id']}/proof")
    verified = subprocess.run([args.build / "cli/dsn", "verify-proof", "--committee",
                               directory / "a b/net/committee.json", "-"],
                              input=proof, capture_output=True, check=False)
    check(verified.returncode == 0, f"{verified}: {json.loads(proof)}")
    check(all("evm-gateway" in block for block in runbook.unused), f"not executed: {runbook.unused}")
    step("the old observer proves the old payment, and calls no dropped one final")

    runbook.close()
    dev.stop()
    dev = start_dev(args.build, directory, started, *kernel, *DEV_FLAGS).ready()
    user = User(dev.base, dev.base + 3)
    user.outcome(user.submit(user.payment(ALICE, 1, BOB))["id"], "final")
    shown = until(lambda: user.get("/v1/rollup")["governance"], 30, "the governance is shown")
    check(shown == {"contract": GOVERNANCE, "replacement": None}, "the decision is replayed")
    step("a reset forgets the decision")


if __name__ == "__main__":
    main(__doc__, test)

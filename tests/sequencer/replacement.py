#!/usr/bin/env python3
"""The sequencers of both networks, while a governance replaces the committee in the middle of a pre-block."""

import argparse
import json
import os
import pathlib
import re
import shutil
import struct
import subprocess
import sys
from typing import Any

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[2]))
from tests.lib.harness import ROOT, TRANSACTIONS, Cluster, Process, check, main, step, until
from tests.lib.lost_committee import CLOSED, GOVERNANCE, REPLACED, RETIRING
from tests.lib.payments_network import BRIDGE
from tests.lib.wallet_user import TEZ, User, signer
from tests.lib.web import answer_of, ask, fetch

ALICE, BOB = signer(1), signer(2)
TIMEOUT_LEVELS = 90  # the wait is twice that


class World:
    def __init__(self, args: argparse.Namespace, directory: pathlib.Path, clusters: list[Cluster]) -> None:
        for name in "old", "new":
            (directory / name).mkdir()
            clusters.append(Cluster(directory / name, args.build, 1))
            clusters[-1].make_committee()
        self.old, self.new = clusters
        self.sequencers: dict[Cluster, Process] = {}
        self.port = self.old.base + 3
        self.node = f"http://127.0.0.1:{self.port}"
        for cluster in clusters:
            self.dsn("kernel", "pack", "--kernel", args.build / "tests/releases/timed_payments.wasm", "--committee",
                     cluster.committee, "--application", "own", "--bridge", BRIDGE, "--bridge-timeout", TIMEOUT_LEVELS,
                     "--governance", GOVERNANCE, "--output", cluster.directory / "packed.wasm")
        self.old.spawn(self.old.rollup_command(directory / "old/packed.wasm", directory / "rollup", self.port,
                                               "--block-time", "200ms", "--bridge-version", 3,
                                               "--history-mode", "archive"), "rollup")
        for cluster in clusters:
            cluster.start_all("--init", "--bridge-node-url", self.node)

    def dsn(self, *words: object) -> str:
        said: str = self.old.run(self.old.tool("dsn"), *words).stdout
        return said

    def start_sequencer(self, cluster: Cluster, *flags: object) -> str:
        command = cluster.sequencer_command(cluster.base + 2, self.node, "--data-dir", cluster.directory / "state",
                                            *flags)
        if cluster in self.sequencers:
            self.sequencers[cluster].kill()
        self.sequencers[cluster] = cluster.spawn(command, "sequencer")
        return f"http://127.0.0.1:{cluster.base + 2}"

    def value(self, key: str) -> bytes:
        text = json.loads(answer_of(f"{self.node}/global/block/head/durable/wasm_2_0_0/value?key={key}"))
        return bytes.fromhex(text or "")

    def index(self) -> int:
        return int.from_bytes(self.value("/index"), "big")

    def decide(self, rollup: str, committee: object) -> None:
        said = self.dsn("upgrade", "propose", "--rollup", rollup, "--governance", GOVERNANCE, "--committee-next",
                        committee, "--rollup-node-url", self.node)
        decision = re.findall(r"(?m)^bytes: (\w+)", said)[0]
        answer_of(self.node + "/l1/transfer", {"sender": GOVERNANCE, "source": ALICE.address,
                                               "data": f"0a{len(decision) // 2:08x}{decision}"})


def pending(user: User) -> Any:
    return (user.get("/status")["governance"] or {}).get("replacement")


def the_wait(world: World, old: User) -> None:
    check(old.metric("governed") == 1 and old.metric("replacement_pending_levels") == -1, "before the decision")
    world.decide(old.rollup["address"], world.new.committee)
    until(lambda: pending(old), 30, "the replacement is shown")
    check(old.submit(old.payment(ALICE, 1, BOB))["status"] == "applied", "the first half of the wait")
    check("replaces the committee at level" in (world.old.directory / "sequencer.log").read_text(), "no warning")
    until(lambda: pending(old)["refuses_submissions"], 30, "the second half")
    check(0 <= old.metric("replacement_pending_levels") <= TIMEOUT_LEVELS, "it refuses too early")
    call = old.payment(ALICE, 1, BOB)
    refused = world.old.run(world.old.tool("dsn"), "call", "--signed", call.hex(), "--timeout", "2s",
                            "--sequencer-url", f"127.0.0.1:{old.port}", code=None)
    check(refused.returncode != 0 and RETIRING in refused.stderr, f"{refused}")
    world.decide(old.rollup["address"], "none")
    until(lambda: not pending(old), 30, "the replacement is cancelled")
    old.outcome(old.submit(call)["id"], "final")
    step("the sequencer warns, then refuses, and admits again after a cancellation")


def leave_open(world: World, old: User) -> None:
    """A timer runs when L1 has the header of its pre-block, whose pages take many more levels."""
    old.outcome(old.submit(old.call("remind 1").signed_by(ALICE))["id"], "final")
    answer_of(world.node + "/admin/faults", b"delay=100%:5")
    world.dsn("submit", "--transactions-url", world.old.url(1, TRANSACTIONS), "--text", os.urandom(60_000).hex())
    until(lambda: struct.unpack_from("<QQQ", world.value("/state/timers"))[2] > world.index(), 60, "it is open")
    answer_of(world.node + "/admin/faults", b"drop=100%")


def first_dropped(url: str) -> str:
    """By the runbook's command."""
    [line] = re.findall(r"(?m)^INDEX=.*", (ROOT / "docs/operate/lost-committee.md").read_text())
    return subprocess.run(["env", f"OLD_SEQUENCER={url}", "no_proxy=*", "sh", "-c", line + "; echo $INDEX"],
                          capture_output=True, text=True, check=True).stdout.strip()


def rebuilds(world: World, new: User) -> None:
    first = new.get("/v1/outcomes?rows=true")["outcomes"]
    world.sequencers[world.new].kill()
    for name in "optimistic", "outcomes", "calls":
        shutil.rmtree(world.new.directory / "state" / name)
    world.start_sequencer(world.new)
    until(lambda: new.ask("/v1/outcomes")[0] == 200, 120, world.sequencers[world.new].tail)
    rebuilt = new.get("/v1/outcomes?rows=true")["outcomes"]
    check(len(first) > 2 and rebuilt[:len(first)] == [{**each, "finality": "final"} for each in first], f"{rebuilt}")
    step("a sequencer that starts late rebuilds them from the replacement on")


def test(args: argparse.Namespace, directory: pathlib.Path, clusters: list[Cluster]) -> None:
    world = World(args, directory, clusters)
    old_url = world.start_sequencer(world.old, "--wakeup-interval", "0us")
    old = User(world.old.base + 2, world.port)
    old.deposit(ALICE, 100)
    old.outcome("item-1")
    until(lambda: old.get("/status")["governance"], 30, "the governance is shown")
    the_wait(world, old)
    ran = old.payment(ALICE, 4, BOB)
    old.submit(ran)
    old.submit(old.call("remind 20000").signed_by(ALICE))
    leave_open(world, old)
    lost = old.call(f"pay 8 tez to {BOB.address}", lifetime=30).signed_by(ALICE)
    check(old.submit(lost)["status"] == "applied", "the optimistic outcome")

    world.decide(old.rollup["address"], world.new.committee)
    until(lambda: pending(old), 30, "the replacement is shown")
    world.dsn("submit", "--transactions-url", world.new.url(1, TRANSACTIONS), "--text", "early")
    check(world.new.metric(1, "dsn_backlog_limit_bytes") > 0, "the new members have no backlog limit")
    new_url = world.start_sequencer(world.new, "--kernel", directory / "new/packed.wasm",
                                    "--next-kernel", directory / "old/packed.wasm")
    until(lambda: CLOSED in ask(new_url + "/readyz")[1], 60, "the new sequencer waits")
    last = world.index()
    until(lambda: CLOSED in ask(old_url + "/readyz")[1], 60, "the old sequencer stops")
    answer_of(world.node + "/admin/faults", b"")
    posted = old.metric("messages_posted_total")
    check(struct.unpack("<QQ", world.value("/state/base")) == (last + 1, 0), "no pre-block was open")
    step("the committee is replaced")

    new = User(world.new.base + 2, world.port)
    until(lambda: new.ask("/v1/call-status", lost)[1].get("status") == "never", 60,
          lambda: f"the dropped call never runs: {new.ask('/v1/call-status', lost)}")
    check(new.get("/v1/outcomes?preblock=1&kind=transaction")["outcomes"], "the first pre-block has no outcome")
    new.ask("/v1/transactions", ran)
    check(new.get("/v1/call-status", ran)["status"] != "never", "a call of the old chain counts as not run")
    new.submit(new.call("remind 1").signed_by(ALICE))
    until(lambda: world.value("/state/timers")[:8] == bytes(8) and world.value("/state/timers")[8] == 3, 60, "timers")
    final = new.outcome(new.submit(new.payment(ALICE, 32, BOB))["id"], "final")
    timers = new.get("/v1/outcomes?kind=timer")["outcomes"]
    check(timers and all(each["status"] == "applied" and each["timer"]["id"] != "2" for each in timers), f"{timers}")
    check(new.balance(BOB, final["preblock"], "&final=true") == 38 * TEZ, "a call is lost, or ran twice")
    check(new.get("/v1/rollup")["final_check"] == "digest" and new.metric("divergences_total") == 0, "the results")
    step("the new sequencer has L1's results, for calls and timers")
    rebuilds(world, new)

    status = old.get("/status")
    check(status["applied_index"] == last >= status["finalized_index"], f"{status}")
    check(old.metric("messages_posted_total") == posted, "the old sequencer posts")
    for path, body in ("/v1/call-status", lost), ("/v1/state?path=/index&final=true", None), ("/v1/transactions", lost):
        check(not fetch(old_url + path, body) and CLOSED in old.ask(path, body)[1]["message"], f"{path} is served")
    step("the old sequencer posts and serves nothing")
    until(lambda: REPLACED in world.old.get(1, "/readyz")[1], 30, "the old member is not ready")
    refused = world.old.run(world.old.tool("dsn"), "submit", "--transactions-url", world.old.url(1, TRANSACTIONS),
                            "--text", "late", "--timeout", "1s", code=1)
    check(not refused.stdout and world.new.is_ready(1), f"{refused}")
    said = world.old.run(world.old.tool("dsn"), "doctor",
                         *world.old.node_arguments(1, "--rollup-node-url", world.node)[1:], code=1).stdout
    check(REPLACED in said and "lost-committee.md" in said, said)

    check(first_dropped(old_url) == str(last + 1), "the first dropped pre-block")
    world.start_sequencer(world.old)
    until(lambda: CLOSED in ask(old_url + "/readyz")[1], 60, "the old sequencer is back")
    check(first_dropped(old_url) == "", "after a restart, the runbook submits the whole old chain again")
    check(old.ask("/v1/call-status", lost)[0] == old.ask("/v1/outcomes")[0] == 503, "it serves its saved outcomes")
    step("nor does it after a restart")


if __name__ == "__main__":
    main(__doc__, test)

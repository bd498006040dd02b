#!/usr/bin/env python3
"""A rollup with a bridge (the application tests/kernel/bank.c), a committee of four, and an L1 that undoes blocks.

An honest committee orders a deposit, though it is idle. Then it censors one user, who forces a withdrawal, among fake transfers and
restarts: it is applied at the level that the manual says, and the state ahead of L1 comes to the same. So does one when the
committee is gone."""

import contextlib
import json
import os
import pathlib
import sys

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[3]))
from tests.lib.bank import USER, Rollup, unbase58
from tests.lib.harness import Cluster, check, main, step, until
from tests.lib.observer import Observer
from tests.lib.web import answer_of, ask

TIMEOUT = 50
REORGS = "reorg=10%:2"


def make_user(cluster, key):
    """A public key that deposits can go to: the bank takes the receiver's first byte for an order, and two of those trap."""
    while True:
        user = cluster.run(cluster.tool("dsn"), "keygen", "--output", key).stdout.strip()
        if bytes.fromhex(user)[0] not in b"to":
            return user
        key.unlink()


class World:
    def __init__(self, cluster, args, timeout=TIMEOUT, packing=()):
        self.cluster, self.sequencer = cluster, None
        slots = ["--mode", "dal", "--publishers", USER, "--slots", "0-6"] if args.slow == 1 else []
        self.rollup = Rollup(cluster, timeout, *slots, *packing)
        self.l1 = ["--block-time", "300ms", "--faults", REORGS]
        self.url = f"http://127.0.0.1:{self.rollup.port + 1}"
        self.key = cluster.directory / "user.key"
        self.user = make_user(cluster, self.key)

    def start_sequencer(self):
        cluster = self.cluster
        self.sequencer = cluster.spawn(
            cluster.sequencer_command(self.rollup.port + 1, self.rollup.url, "--kernel", self.rollup.kernel,
                                      "--data-dir", cluster.directory / "rollup",
                                      "--publisher-url", self.rollup.url + "/publisher/1"), "sequencer")
        until(lambda: self.ahead("/index"), 120, lambda: f"there is a state ahead of L1: {self.sequencer.tail()}")

    def ahead(self, path, where="value"):
        code, text = ask(f"{self.url}/state/{where}?path={path}")
        return text if code == 200 else None

    def status(self):
        return json.loads(ask(self.url + "/status")[1])

    def call(self, data):
        return ask(self.url + "/", {"jsonrpc": "2.0", "id": 1, "method": "sequencer_append", "params": [data]})[1]

    @contextlib.contextmanager
    def adding_items(self, total):
        """A reorganisation could drop them, so there is none until the finalized log has `total` items."""
        answer_of(self.rollup.url + "/admin/faults", b"")
        yield
        until(lambda: self.rollup.number("/log") == total, 60, "L1 has the items for good")
        answer_of(self.rollup.url + "/admin/faults", REORGS.encode())

    def agree(self, what, withdrawals):
        paths = ["/state/app/trace", "/state/cursor", "/state/bridge", "/state/locked"]
        until(lambda: self.rollup.number("/state/withdrawals") == withdrawals and
              all(self.ahead(path) is not None and self.ahead(path) == self.ahead(path, "final") for path in paths), 90,
              lambda: f"{what}: both states are equal: {self.status()} {self.sequencer.tail()}")
        check(self.status()["divergences_total"] == 0, f"{what}: {self.sequencer.tail()}")
        step(f"{what}: equal after {self.rollup.number('/state/app/count')} events")


def an_honest_committee_orders(world):
    rollup = world.rollup
    with world.adding_items(1):
        rollup.dsn("deposit", "10", world.user)
    until(lambda: world.cluster.metric(1, "dsn_bridge_items_ordered") == 1, 60, "the idle committee orders the deposit")
    check("result" in json.loads(world.call(rollup.withdrawal(1_000_000))), "the withdrawal is ordered")
    with world.adding_items(2):
        rollup.dsn("force", "--sign-key", world.key, "0x" + rollup.withdrawal(2_000_000))
    until(lambda: world.cluster.metric(1, "dsn_bridge_items_ordered") == 2, 60, "and a forced transaction")
    world.agree("ordered", 2)
    read = ask(world.url + "/", {"jsonrpc": "2.0", "id": 1, "method": "sequencer_read", "params": [1, 1]})[1]
    check(json.loads(read)["result"][0]["transactions"] == [], f"the first pre-block has no transactions: {read}")


def traffic(world, address):
    """Others are served; what traps depends on the order. Other contracts play the bridge."""
    ask(world.url + "/broadcast", {"data": (b"o" if os.urandom(1)[0] < 80 else b"x").hex()})
    for _ in range(20):
        fake = bytes.fromhex("000005050a0000000178") + os.urandom(20) + bytes(21) + address
        check(ask(world.rollup.url + "/l1/transfer", {"data": fake.hex()})[0] == 200, "L1 takes a transfer")


def a_censor_delays(world):
    cluster, rollup = world.cluster, world.rollup
    cluster.kill9(1, 2, 3, 4)
    cluster.start_all("--test-censor", world.user)
    wallet_call = b"DSC\1\0".hex() + world.user + bytes(20 + 64).hex() + b"leave".hex()
    until(lambda: "censored" in world.call(wallet_call), 30, "the user is refused")
    with world.adding_items(103):
        rollup.dsn("force", "--sign-key", world.key, rollup.withdrawal(3_000_000))
        for junk in range(100):
            ask(rollup.url + "/l1/force", {"source": USER, "data": (b"tox"[junk % 3:] * 300).hex()})
    came = int.from_bytes(rollup.value("/log/3")[:4], "little")
    address = unbase58(rollup.get("/global/smart_rollup_address"))
    traffic(world, address)
    rollup.process.kill()
    world.sequencer.kill()
    rollup.start(*world.l1)
    world.start_sequencer()
    early = int(world.ahead("/state/withdrawals"), 16) == 2
    until(lambda: traffic(world, address) or rollup.number("/state/withdrawals") == 3, 120, "the withdrawal is forced")
    counts = [rollup.number("/state/withdrawals", came + TIMEOUT + more) for more in (0, 1)]
    check(counts == [2, 3], f"applied T + 1 levels after it came: {counts}")
    until(lambda: traffic(world, address) or world.ahead("/state/withdrawals") == f"{3:016x}", 60, "and ahead of L1")
    step(f"came at level {came}, forced at {came + TIMEOUT + 1}, ahead of L1 by {world.status()['level']}")
    world.agree("censored", 3)
    check(world.status()["rewinds_total"] == early and rollup.number("/log") == 103, f"it went back once: {world.status()}")


def readers_follow(world):
    cluster = world.cluster
    cluster.kill9(1, 2, 3, 4)
    cluster.start_all("--bridge-node-url", world.rollup.url)
    observer = Observer(cluster, "observer", cluster.base)
    until(lambda: observer.last() > 0 and observer.get(f"/v1/preblocks/{observer.last()}")["delayed"] == 103, 60, "all is ordered at last")
    cluster.verify(2).reach(observer.last())
    until(lambda: world.rollup.number("/index") == observer.last(), 60, "later headers find the items done")
    world.agree("honest again", 3)


def nobody_is_needed(world):
    rollup = world.rollup
    world.cluster.kill9(1, 2, 3, 4)
    with world.adding_items(104):
        rollup.dsn("force", "--sign-key", world.key, rollup.withdrawal(4_000_000))
    world.agree("no committee", 4)
    check(rollup.get("/admin/faults")["counts"]["reorgs"] > 0, "no block was undone")
    answer_of(rollup.url + "/admin/faults", b"")
    until(lambda: rollup.dsn("withdrawals").count("executable") == 4, 60, lambda: rollup.dsn("withdrawals"))
    rollup.dsn("execute")
    check(rollup.dsn("claim") == "10 tez claimed", "all that went in has come out")


def test(args, directory, clusters):
    cluster = Cluster(directory, args.build, count=4)
    clusters.append(cluster)
    cluster.make_committee()
    world = World(cluster, args)
    world.rollup.start(*world.l1)
    cluster.start_all("--init", "--bridge-node-url", world.rollup.url)
    world.start_sequencer()
    for part in an_honest_committee_orders, a_censor_delays, readers_follow, nobody_is_needed:
        part(world)


if __name__ == "__main__":
    main(__doc__, test)

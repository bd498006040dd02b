#!/usr/bin/env python3
"""examples/indexer behind an observer. It starts late, is killed, follows an upgrade with a migration, loses its
sequencer, and ends equal to L1. The new sequencer rebuilds the same outcomes from the observer's pre-blocks."""

import argparse
import contextlib
import json
import pathlib
import shutil
import sqlite3
import sys
from typing import Any

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[2]))
from tests.lib import package
from tests.lib.harness import ROOT, Cluster, Process, check, main, step, until
from tests.lib.living import LivingCluster
from tests.lib.observer import Observer
from tests.lib.payments_network import BRIDGE
from tests.lib.quorum import Quorum
from tests.lib.wallet_user import TEZ, Json, User, signer
from tests.lib.web import answer_of

import dsn  # isort: skip

ALICE, BOB, CAROL = signer(1), signer(2), signer(3)
TOKEN = dsn.fa2_token(BRIDGE, 7)
NOTES = 600  # of indexed.c

JAVASCRIPT = """import { Rollup } from "./index.js";
const rollup = new Rollup(process.argv[1]);
for await (const { outcome } of await rollup.events({ after: 0, kind: "migration", rows: true })) {
  const pages = [];
  for await (const page of rollup.table("note").pages({ pageSize: 400 })) pages.push(page.preblock > outcome.preblock);
  console.log(JSON.stringify([outcome.rows, pages], (_, value) => (typeof value === "bigint" ? Number(value) : value)));
  break;
}"""


class World:
    def __init__(self, cluster: LivingCluster) -> None:
        self.cluster, self.directory = cluster, cluster.directory
        self.node = f"http://127.0.0.1:{cluster.rollup_port}"
        self.next_kernel = cluster.build / "tests/sequencer/kernel_indexed.wasm"
        self.mirror, self.data = self.directory / "mirror.sqlite", self.directory / "sequencer"
        self.indexer: Process | None = None
        cluster.make_committee()
        cluster.run(cluster.tool("dsn"), "kernel", "pack", "--committee", cluster.committee, "--application", "own",
                    "--kernel", cluster.build / "tests/sequencer/kernel_outcomes.wasm", "--bridge", BRIDGE,
                    "--bridge-timeout", 1, "--notice", 1, "--output", self.directory / "packed.wasm")
        self.start_rollup_node()
        cluster.start_all("--init", "--retain-for", "none")
        self.start_sequencer()
        self.user = User(cluster.sequencer_port, cluster.rollup_port)
        observer = Observer(cluster, "observer").start("--sequencer-url", f"http://127.0.0.1:{self.user.port}")
        self.export_url = f"http://127.0.0.1:{observer.port + 1}"
        self.url = f"http://127.0.0.1:{observer.port}"
        self.rollup = dsn.Rollup(self.url, rollup_node_url=self.node)

    def start_rollup_node(self) -> None:
        cluster = self.cluster
        cluster.spawn(cluster.rollup_command(self.directory / "packed.wasm", self.directory / "rollup",
                                             cluster.rollup_port, "--block-time", "100ms", "--history-mode", "archive"),
                      "rollup")

    def start_sequencer(self, *flags: object) -> None:
        self.data.mkdir(exist_ok=True)
        if not (self.data / "kernels").is_symlink():
            (self.directory / "rollup/kernels").mkdir(parents=True, exist_ok=True)
            (self.data / "kernels").symlink_to(self.directory / "rollup/kernels")  # compile each kernel once
        command = self.cluster.sequencer_command(self.cluster.sequencer_port, self.node, "--data-dir", self.data,
                                                 *flags)
        self.sequencer = self.cluster.spawn(command, "sequencer")

    def restart_indexer(self) -> None:
        if self.indexer:
            self.indexer.kill()
        self.indexer = self.cluster.spawn(["env", f"PYTHONPATH={package.PYTHON}", sys.executable, "-B",
                                           ROOT / "examples/indexer/indexer.py", self.mirror, self.url], "indexer")

    def pay(self, count: int) -> Json:
        """Each to a new account. The last outcome."""
        for _ in range(count):
            outcome = self.user.submit(self.user.payment(ALICE, 0.01, signer(1000 + self.user.call("x").nonce)))
            check(outcome["status"] == "applied", f"{outcome}")
        return outcome

    def on_l1(self) -> set[tuple[str, str, str]]:
        node = dsn.NodeReader(self.node)
        return {(table.name, json.dumps(row.key), json.dumps(row.value))
                for table in node.tables(final=True) for row in node.table(table.name).scan(final=True, page_size=1000)}

    def mirrored(self) -> set[tuple[str, str, str]]:
        with contextlib.closing(sqlite3.connect(self.mirror)) as db, contextlib.suppress(sqlite3.OperationalError):
            return set(db.execute("SELECT name, key, value FROM mirror"))
        return set()

    def expect_equal(self, last: Json, scans: int) -> None:
        self.user.outcome(last["id"], "final")
        until(lambda: self.mirrored() == self.on_l1(), 60,
              lambda: f"the mirror is equal to L1: {sorted(self.mirrored() ^ self.on_l1())[:5]}")
        log = (self.directory / "indexer.log").read_text()
        check(log.count("scanned the tables") == scans, f"expected {scans} scans: {log}")

    def outcomes(self, query: str) -> list[Json]:
        found: list[Json] = json.loads(answer_of(f"{self.url}/v1/outcomes?{query}"))["outcomes"]
        return found

    def history(self, until_preblock: int) -> list[tuple[str, list[int], str]]:
        """The text of each outcome with its rows, and its cursor. A cursor's zeros depend on the digests in memory."""
        found, cursor = [], "0"
        while True:
            page = self.user.get(f"/v1/outcomes?rows=true&limit=1&after={cursor}")
            if not page["outcomes"] or page["outcomes"][0]["preblock"] > until_preblock:
                return found
            cursor = page["cursor"]
            found.append((json.dumps(page["outcomes"]), [int(number) for number in cursor.split(".")], cursor))


def starts_late(world: World) -> None:
    user = world.user
    user.deposit(ALICE, 100)
    world.rollup.deposit_token(ALICE.address, TOKEN, 500)
    user.outcome("item-1", "final")
    paid = user.outcome(user.submit(user.payment(ALICE, 5, BOB))["id"], "final")
    rows = json.loads(answer_of(f"{world.url}/v1/outcomes/{paid['id']}?rows=true"))["rows"]
    balances = {row["key"]["account"]: int(row["value"]["balance"]) for row in rows}
    check(balances == {ALICE.address: 95 * TEZ - int(paid["fee"]), BOB.address: 5 * TEZ}, f"{rows}")
    check("rows" not in paid and user.ask("/v1/outcomes?rows=1")[0] == 400, "only rows=true gives them")
    world.restart_indexer()
    until(world.mirrored, 60, "it has scanned the tables")
    world.expect_equal(world.pay(3), scans=1)
    step("it starts late")


def is_killed(world: World) -> None:
    user = world.user
    for _ in range(2):
        world.pay(3)
        user.on_l1("force", {"data": user.call(f"pay 9 of {TOKEN} to {CAROL.address}").signed_by(ALICE).hex()})
        world.restart_indexer()
    user.outcome("item-4", "final")
    world.expect_equal(world.pay(1), scans=1)
    step("it is killed, while L1 forces calls")


def install(world: World, kernel: pathlib.Path, *flags: object) -> None:
    quorum = Quorum(world.cluster, world.node)
    named = quorum.choose_kernel(kernel, *flags)
    answer_of(world.node + "/admin/skip_timelock", b"")
    quorum.upgrade("post", "--kernel", kernel, *quorum.file)
    world.cluster.run_until(lambda done: done.returncode == 0, world.cluster.tool("dsn"), "upgrade", "status",
                            "--rollup-node-url", world.node)
    world.cluster.change(*named, submitting=("--rollup-node-url", world.node))


def upgrade(world: World) -> None:
    install(world, world.next_kernel)
    until(lambda: world.outcomes("kind=timer"), 120, world.sequencer.tail)
    world.expect_equal(world.pay(2), scans=1)
    check(not world.outcomes("kind=end_block") and world.outcomes("kind=end_block&rows=true"), "silent ends")
    step("it follows a migration, a timer and the ends of pre-blocks")

    with world.rollup.events(after=0, kind="migration", rows=True) as stream:
        outcome: Any = next(stream).outcome
    rows = [vars(row) for row in outcome.rows]
    check(rows[0] == {"table": "token", "key": None, "value": None} and len(rows) == 3 + NOTES, f"{rows[:4]}")
    check(rows[-1] == {"table": "note", "key": {"number": NOTES - 1}, "value": {"time": 0}}, f"{rows[-1]}")
    pages = [page.preblock > outcome.preblock for page in world.rollup.table("note").pages(page_size=400)]
    folder = package.javascript(world.cluster.build / "tests/clients/indexer")
    said = world.cluster.run("env", f"--chdir={folder}", "node", "--input-type=module", "-e", JAVASCRIPT, world.url)
    check(json.loads(said.stdout) == [rows, pages] and pages == [True, True], f"JavaScript has {said.stdout:.300}")
    step("both clients join the parts of its rows")


def loses_the_sequencer(world: World) -> None:
    """With a second upgrade, the rollup no longer has either of the kernels before it."""
    assert world.indexer
    world.indexer.kill()
    again = world.directory / "again.wasm"
    again.write_bytes(world.next_kernel.read_bytes() + b"\0\2\0\1")
    install(world, again, "--number", 2)
    last = world.user.outcome(world.pay(3)["id"], "final")["preblock"]
    first = world.history(last)
    world.sequencer.kill()
    shutil.rmtree(world.data)
    world.restart_indexer()
    world.start_sequencer("--export-url", world.export_url)
    world.user.wait_for_state()
    world.expect_equal(world.pay(2), scans=1)
    step("it loses its sequencer, and waits for the new one's rebuild")

    rebuilt = world.history(last)
    check(len({json.loads(text)[0]["kind"] for text, _, _ in first}) == 6, "the history lacks a kind of outcome")
    for new, old in zip(rebuilt, first, strict=True):
        check(new[:2] == old[:2], f"expected {old}, got {new}")
    page = world.user.get(f"/v1/outcomes?rows=true&limit=1&after={first[3][2]}")
    check(json.dumps(page["outcomes"]) == first[4][0] and page["complete_from"] == 1, f"after an old cursor: {page}")
    check(not (world.data / "outcomes.rebuilt/CURRENT").exists(), "the rebuild's folder stays")
    step("the rebuilt outcomes and their cursors are the first ones")


def test(args: argparse.Namespace, directory: pathlib.Path, clusters: list[Cluster]) -> None:
    check(len((ROOT / "examples/indexer/indexer.py").read_text().splitlines()) < 100, "the example has grown")
    clusters.append(cluster := LivingCluster(directory, args.build, 1))
    world = World(cluster)
    for scenario in starts_late, is_killed, upgrade, loses_the_sequencer:
        scenario(world)


if __name__ == "__main__":
    main(__doc__, test)

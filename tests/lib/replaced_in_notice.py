"""A governance replaces the committee during a kernel's notice, on Octez or on dsn-rollup.

A Python and a JavaScript program keep running at one public URL, and their records must equal the rollup's."""

import contextlib
import http.client
import itertools
import json
import pathlib
import shutil
import sys
from collections.abc import Callable
from dataclasses import dataclass
from typing import Any

from tests.lib.harness import TRANSACTIONS, Cluster, check, free_port_base, step, until
from tests.lib.lost_committee import CLOSED, REPLACED
from tests.lib.package import javascript
from tests.lib.public_url import PublicUrl
from tests.lib.verify_rollup import with_section
from tests.lib.wallet_user import TEZ, signer
from tests.lib.web import answer_of, ask, fetch, send

import dsn  # isort: skip

KERNEL = "tests/kernel/wallets/payments.wasm"
HERE = pathlib.Path(__file__).parent
BEFORE, AFTER = 6, 2  # payments of each program, so that the new chain stays shorter than the old one
WAIT = 600
CHANGED = ["changed", "wrong_chain"]


@dataclass
class Stage:
    """A governed rollup of KERNEL that follows `old`. Both clusters have their committee, and run nothing yet."""

    old: Cluster
    new: Cluster
    node_url: str
    timeout: int  # of the bridge, in levels
    decide: Callable[..., object]  # takes flags of `dsn upgrade propose`, and sends the decision
    deposit: Callable[[str, str, int], object]  # by a sequencer's URL, to a receiver, in mutez

    def value(self, key: str, block: object = "head") -> bytes:
        path = f"/global/block/{block}/durable/wasm_2_0_0/value?key={key}"
        return bytes.fromhex(read(self.node_url + path) or "")

    def reach(self, level: int) -> None:
        until(lambda: read(self.node_url + "/global/block/head/level") >= level, WAIT, f"level {level}")


def read(url: str) -> Any:
    return json.loads(answer_of(url))


class Servers:
    def __init__(self, cluster: Cluster, node_url: str) -> None:
        self.port = free_port_base(10)
        self.observer, self.sequencer = (f"http://127.0.0.1:{self.port + n}" for n in (0, 2))
        cluster.start_all("--init", "--rollup-node-url", node_url)
        self.process = cluster.spawn(
            cluster.sequencer_command(self.port + 2, node_url, "--data-dir", cluster.directory / "sequencer"),
            "sequencer")
        cluster.spawn(cluster.observer_command(cluster.directory / "observer", self.port, "--sequencer-url",
                                               self.sequencer), "observer")

    def wait_serving(self) -> None:
        until(lambda: fetch(self.observer + "/v1/rollup"), WAIT, self.process.tail)

    def preblocks(self) -> list[list[Any]]:
        items = read(self.observer + "/v1/preblocks?after=0&limit=100")["items"]
        return [[item["index"], item["digest"], item["transactions"]] for item in items]


class Bookkeeper:
    def __init__(self, cluster: Cluster, command: list[object], number: int, url: str) -> None:
        self.payer, self.payee = signer(number).address, signer(number + 1).address
        self.orders = cluster.new_file("orders", "")
        self.order(0)
        self.process = cluster.spawn([*command, url, f"{number:064x}", self.payee, self.orders], f"books-{number}")

    def order(self, payments: int) -> None:
        self.orders.with_suffix(".new").write_text(str(payments))
        self.orders.with_suffix(".new").replace(self.orders)

    def records(self, *kinds: str) -> list[list[Any]]:
        check(self.process.is_alive(), f"{self.process.name}: {self.process.tail()}")
        lines = self.process.log.read_text().split("\n")[:-1]
        return [record for line in lines if line.startswith('["') and (record := json.loads(line))[0] in kinds]

    def wait(self, kind: str, count: int) -> None:
        until(lambda: len(self.records(kind)) >= count, WAIT, lambda: f"{count} of {kind}: {self.process.tail()}")

    def compare(self, stage: Stage, old: Servers, new: Servers) -> None:
        paid = self.records("paid")
        totals = list(itertools.accumulate(range(1, BEFORE + AFTER + 1)))
        check(paid == [["paid", each[1], total, each[1], "applied"] for each, total in zip(paid, totals, strict=True)],
              f"its reads after each payment: {paid}")
        finals = [["final", each[1]] for each in paid]
        streamed = self.records("final", "gap")
        check(streamed == [*finals[:BEFORE], ["gap"], *finals[BEFORE:]], f"its stream: {streamed}")
        row = dsn.NodeReader(stage.node_url).table("balance").get(self.payee, final=True)
        check(row and row.value["balance"] == totals[-1], f"L1 has {row}")

        chains = [[["preblock", *each] for each in servers.preblocks()] for servers in (old, new)]
        until(lambda: chains[1][-1] in self.records("preblock"), WAIT, self.process.tail)
        followed = self.records("preblock", "changed")
        first, *again, last = (list(run) for is_end, run in itertools.groupby(followed, CHANGED.__eq__) if not is_end)
        # Until the URL has moved, each new start gets the old chain again.
        check([first, last] == chains and all(run == first[:len(run)] for run in again), f"it has followed {followed}")


def start_bookkeepers(stage: Stage, old: Servers, url: str) -> list[Bookkeeper]:
    script = shutil.copy(HERE / "bookkeeper.mjs", javascript(stage.old.directory / "js"))
    keepers = [Bookkeeper(stage.new, [sys.executable, HERE / "bookkeeper.py"], 1, url),
               Bookkeeper(stage.new, ["node", script], 3, url)]
    for item, keeper in enumerate(keepers, 1):
        stage.deposit(old.sequencer, keeper.payer, 5 * TEZ)
        dsn.Rollup(old.sequencer).outcome(f"item-{item}", final=True, wait=WAIT)
    return keepers


def deposit_twice(stage: Stage, old: Servers, due: int) -> None:
    """No member orders these. The first becomes overdue in the replacement's block, unless the test is late."""
    for level in due - stage.timeout - 2, due - stage.timeout // 2:
        stage.reach(level)
        stage.deposit(old.sequencer, signer(5).address, TEZ)


def refuses(cluster: Cluster) -> None:
    said = cluster.run_until(lambda done: done.returncode == 0 or REPLACED in done.stderr, cluster.tool("dsn"),
                             "submit", "--transactions-url", cluster.url(1, TRANSACTIONS), "--level", "accepted",
                             "--text", "late", "--timeout", "1s")
    check(said.returncode == 1, f"{said}")
    until(lambda: REPLACED in cluster.get(1, "/readyz")[1], 30, lambda: f"{cluster.get(1, '/readyz')}")
    check(cluster.value(1, "rollup_node") == "replaced", f"{cluster.status(1)}")


def old_members_refuse(stage: Stage) -> None:
    """They were down at the replacement."""
    for url in stage.node_url, f"http://127.0.0.1:{free_port_base(1)}":
        for n in range(1, stage.old.count + 1):
            stage.old.start(n, "--rollup-node-url", url)
        refuses(stage.old)
        stage.old.kill9(*stage.old.nodes)
    step("an old member gives no receipt and is not ready, also after a restart without its rollup node")


def positions_are_refused(old: Servers, new: Servers, history: str) -> None:
    for index, digest, _ in old.preblocks()[0], old.preblocks()[-1]:
        try:
            check(False, f"it resumes with {next(dsn.Network(new.observer).follow(index, WAIT, digest=digest))}")
        except dsn.Refused as refusal:
            check(refusal.code == "wrong_chain" and "has changed" in str(refusal), f"{refusal}")
    status, text = ask(f"{new.observer}/v1/state?path=/index&after=1&history={history}")
    check(status == 409 and "wrong_chain" in text, text)
    step("a stored position of the old chain is refused")


def old_observer_ends(stage: Stage, old: Servers) -> None:
    """Its members are down, so only its sequencer tells it."""
    until(lambda: REPLACED in ask(old.observer + "/readyz")[1], WAIT, "the old observer is not ready")
    for url in old.observer, old.sequencer:
        with contextlib.closing(http.client.HTTPConnection(url.removeprefix("http://"), timeout=WAIT)) as connection:
            connection.request("GET", "/v1/rollup")
            check(connection.getresponse().will_close, f"{url} keeps its clients' connections")
    check(ask(old.observer + "/v1/state?path=/index&history=00")[0] == 503, "a client of the new chain must try again")
    digests, followed = [digest for _, digest, _ in old.preblocks()], []
    try:
        for preblock in dsn.Network(old.observer).follow(0, WAIT):
            followed.append(preblock.digest)
    except dsn.Refused as refusal:
        check(refusal.code == "wrong_chain" and REPLACED in str(refusal), f"{refusal}")
    check(followed == digests, f"the old chain: {followed}")
    listener = stage.old.spawn([stage.old.build / "cli/dsn-listener", "--export-url",
                                f"http://127.0.0.1:{old.port + 1}", "--json"], "old-listener")
    until(lambda: all(text in listener.log.read_text() for text in (*digests, REPLACED)), WAIT, listener.tail)
    listener.kill()
    step("the old observer gives its whole chain, and then says that the committee is replaced")


def replace_in_notice(stage: Stage) -> None:
    old = Servers(stage.old, stage.node_url)
    old.wait_serving()
    history = send(old.observer + "/v1/rollup").headers["DSN-History"]
    public = PublicUrl(old.port)
    keepers = start_bookkeepers(stage, old, public.url)
    kernel = stage.old.directory / "next.wasm"
    kernel.write_bytes(with_section((stage.old.build / KERNEL).read_bytes(), b"next"))
    stage.decide("--kernel", kernel)
    until(lambda: read(old.observer + "/v1/rollup")["announcements"], WAIT, "the kernel is announced")
    for keeper in keepers:
        keeper.order(BEFORE)
    for keeper in keepers:
        keeper.wait("final", BEFORE)
        keeper.wait("preblock", len(old.preblocks()))
    step("both programs have paid during the notice")

    new = Servers(stage.new, stage.node_url)
    until(lambda: CLOSED in ask(new.sequencer + "/readyz")[1], WAIT, new.process.tail)
    until(lambda: "the compiler has finished" in new.process.log.read_text(), WAIT, "it compiles while it waits")
    stage.old.terminate(*stage.old.nodes)
    stage.decide("--committee-next", stage.new.committee)
    due = int.from_bytes(until(lambda: stage.value("/successor"), WAIT, "the replacement waits")[:8], "little")
    for keeper in keepers:
        keeper.order(BEFORE + AFTER)
        keeper.wait("paying", BEFORE + 1)
    deposit_twice(stage, old, due)
    new.wait_serving()
    public.move(new.port)
    step(f"the committee is replaced at level {due}, which has forced "
         f"{'two deposits' if stage.value('/forced', due) != stage.value('/forced', due - 1) else 'nothing'}")

    rollup = dsn.Rollup(new.observer)
    for item in range(int.from_bytes(stage.value("/state/bridge", due - 1)[:8], "little") + 1, 5):
        check(rollup.outcome(f"item-{item}", final=True, wait=WAIT).ok, f"item-{item} has failed")
    for keeper in keepers:
        keeper.wait("paid", BEFORE + AFTER)
        keeper.wait("final", BEFORE + AFTER)
    for keeper in keepers:
        keeper.compare(stage, old, new)
    status, info = read(new.sequencer + "/status"), read(new.observer + "/v1/rollup")
    check(status["divergences_total"] == 0 and info["complete_from"] <= 1, f"{status} {info}")
    until(lambda: read(new.observer + "/v1/rollup")["announcements"] == [], WAIT, "the kernel is cancelled")
    step("the new sequencer has the first outcomes, and the programs' records equal the rollup's")
    positions_are_refused(old, new, history)
    old_observer_ends(stage, old)
    old_members_refuse(stage)

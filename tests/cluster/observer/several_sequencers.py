#!/usr/bin/env python3
"""Which of an observer's sequencers gets a request, and when it goes to another. The sequencers are scripted.

Invariant: a submission that one sequencer may have ordered reaches no other, unless it is a call that runs once. And
its client is never told that nothing was ordered."""

import argparse
import concurrent.futures
import itertools
import pathlib
import sys
from collections.abc import Callable

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[3]))
from tests.lib.harness import TRANSACTIONS, Cluster, check, free_port_base, main, step, until
from tests.lib.observer import Observer
from tests.lib.scripted_sequencer import ROLLUP, Exchange, ScriptedSequencer
from tests.lib.wallet_user import signer
from tests.lib.web import send

# isort: split
from dsn.call import Call

ADDRESS, OTHER = "sr16gW4duQ14BRJ1Yj4HzGxgxUsZXhU8j2S2", "sr1RYurGZtN8KNSpkMcCt9CgWeUaNkzsAfXf"
NONCES = itertools.count()
INJECTION = "/local/batcher/injection"


def call() -> bytes:
    return Call(ADDRESS, "pay", next(NONCES), 2_000_000_000, 1).signed_by(signer(1))


def text() -> bytes:
    return f"text {next(NONCES)}".encode()


def answer(code: int, body: object) -> Callable[[Exchange], None]:
    return lambda exchange: exchange.reply(code, body)


def hang_up(_: Exchange) -> None:
    pass


def hang(exchange: Exchange) -> None:
    exchange.server.awake.clear()
    exchange.rfile.read()


class World:
    """Behind a sequencer of another network come `a` and `b`, and then one of another rollup."""

    def __init__(self, cluster: Cluster) -> None:
        self.cluster, port = cluster, free_port_base(4)
        self.all = [ScriptedSequencer(port + n, (200, {**ROLLUP, "wallets": ["tz1"]})) for n in range(4)]
        self.foreign, self.a, self.b, self.other = self.all
        self.foreign.info = {"network": "00"}
        for number, sequencer in enumerate(self.all):
            sequencer.named = {"DSN-Rollup": ADDRESS if sequencer in (self.a, self.b) else OTHER}
            sequencer.status = {"ticket": f"{number}" * 32, "optimistic_index": 5, "complete_from": 1}
        for sequencer in self.a, self.b:
            sequencer.awake.clear()
        self.observer = Observer(cluster, "observer", cluster.base, "--sequencer-url",
                                 ",".join(f"http://127.0.0.1:{port + n}" for n in range(4)))

    def ticket(self) -> str:
        return str(send(self.observer.url + "/readyz").headers.get("DSN-Ticket"))

    def wait_for(self, sequencer: ScriptedSequencer, ready: int) -> None:
        until(lambda: self.observer.metric("ready_sequencers") == ready and self.ticket() == sequencer.status["ticket"],
              120, self.observer.process.tail)

    def reset(self) -> None:
        """Requests go to `a`."""
        for sequencer, name in (self.a, "a"), (self.b, "b"):
            sequencer.awake.set()
            sequencer.answer_with(200, {"by": name})
            sequencer.status |= {"unready": "no" if name == "b" else None, "optimistic_index": 5, "complete_from": 1}
        self.wait_for(self.a, 1)
        self.b.status["unready"] = None
        self.wait_for(self.a, 2)

    def ask(self, path: str, body: bytes | None = None) -> tuple[int, str]:
        """The status, and which sequencers got the request."""
        for sequencer in self.all:
            sequencer.asked.clear()
        code = send(self.observer.url + path, body).status
        return code, "".join(name * len(each.asked) for name, each in zip("fabo", self.all, strict=True))

    def expect(self, path: str, body: bytes | None, code: int, asked: str) -> None:
        found = self.ask(path, body)
        check(found == (code, asked), f"{path} {body!r}: expected {code} from {asked!r}, got {found}")


def rollups(world: World) -> None:
    world.wait_for(world.other, 1)
    world.reset()
    world.a.named = {"DSN-Rollup": OTHER}
    world.wait_for(world.b, 1)
    world.a.named = {"DSN-Rollup": ADDRESS}
    step("the order of the list decides the rollup, and a URL that later leads to another is ignored")


def reads(world: World) -> None:
    world.reset()
    world.expect("/v1/tables", None, 200, "a")
    for script in hang_up, answer(503, {"code": "no_state"}), answer(502, "a proxy"):
        world.a.script = script
        world.expect("/v1/tables", None, 200, "ab")
    for code in 400, 404, 429:
        world.a.answer_with(code, {"code": "no"})
        world.expect("/v1/outcomes/item-1", None, code, "a")
    world.a.answer_with(503, {"code": "behind"})
    world.b.script = hang_up
    check(world.observer.ask("/v1/tables") == (503, {"code": "behind"}), "a failure hides an answer")
    step("a read that fails goes to the next sequencer, and none to another network or rollup")

    world.reset()
    world.a.script = hang
    world.expect("/v1/outcomes/item-1?wait=final&timeout_ms=20000", None, 200, "ab")
    check("timeout_ms=20000" not in world.b.asked[0].target, f"its time begins again: {world.b.asked[0].target}")
    world.expect("/v1/tables", None, 200, "b")
    world.a.awake.set()
    world.wait_for(world.a, 2)
    step("a request leaves a sequencer that hangs, and requests return when that is well again")


def lag_and_history(world: World) -> None:
    world.reset()
    world.b.status["optimistic_index"] = 9
    world.b.answer_with(200, {"preblock": 9})
    world.wait_for(world.b, 1)
    world.expect("/v1/state?path=/a", None, 200, "b")
    world.b.script = hang_up
    world.expect("/v1/state?path=/a", None, 200, "ab")
    check(world.a.asked[0].target == "/v1/state?after=9&path=/a", f"the state may go back: {world.a.asked[0].target}")
    step("a sequencer that lags comes last, and must reach what users have seen")

    world.reset()
    world.a.status["complete_from"] = 4
    until(lambda: world.ask("/v1/outcomes?after=2") == (200, "b"), 60, "old outcomes come from the one that has them")
    for query, asked in ("after=3", "a"), ("preblock=3", "b"), ("preblock=4", "a"), ("after=02.0.0.5.0.0.0", "b"):
        world.expect(f"/v1/outcomes?{query}", None, 200, asked)
    world.expect("/v1/call-status", call(), 200, "b")
    world.a.answer_with(404, {"code": "not_found"})
    world.expect("/v1/outcomes/item-1", None, 200, "ab")
    step("a sequencer that lacks old outcomes is not asked for them")


def submissions(world: World) -> None:
    world.reset()
    ticket = f"?ticket={world.ticket()}{'0' * 32}"
    down, busy, refused = (answer(code, {"code": "no"}) for code in (503, 429, 422))
    ordered, uncertain, proxy = answer(200, {}), answer(504, {"code": "uncertain"}), answer(503, "a proxy")
    for first, second, for_call, for_text in (
            (down, ordered, (200, "ab"), (200, "ab")), (down, down, (503, "ab"), (503, "ab")),
            (down, hang_up, (504, "ab"), (504, "ab")), (busy, ordered, (429, "a"), (429, "a")),
            (refused, ordered, (422, "a"), (422, "a")), (uncertain, ordered, (504, "a"), (504, "a")),
            (hang_up, ordered, (200, "ab"), (504, "a")), (proxy, ordered, (200, "ab"), (504, "a")),
            *((hang_up, second, (504, "ab"), (504, "a")) for second in (down, busy, refused, hang_up))):
        world.a.script, world.b.script = first, second
        world.expect("/v1/transactions", call(), *for_call)
        for query in "", ticket, "?ticket=none":
            world.expect("/v1/transactions" + query, text(), *for_text)
    step("a submission goes on only if it was not taken, or runs once")

    world.reset()
    sent = [("/v1/transactions", hang_up), ("/v1/transactions", uncertain), ("/v1/transactions" + ticket, hang_up)]
    bodies = [text() for _ in sent]
    for (path, script), body in zip(sent, bodies, strict=True):
        world.a.script = script
        world.expect(path, body, 504, "a")
    ticketed, injected = text(), b'["00"]'
    world.a.script = uncertain
    world.expect("/v1/transactions" + ticket, ticketed, 504, "a")
    world.expect(INJECTION, injected, 504, "a")
    world.a.status["unready"] = "no"
    world.wait_for(world.b, 1)
    world.expect("/v1/transactions" + ticket, text(), 504, "a")
    world.expect(f"/v1/transactions?ticket={world.ticket()}{'0' * 32}", ticketed, 504, "a")
    world.a.close()
    world.expect(INJECTION, injected, 504, "")
    world.expect(INJECTION, b'["01"]', 200, "b")
    step("a ticket goes to its issuer, and a resend to the sequencer that knows the first copy")

    with concurrent.futures.ThreadPoolExecutor(len(sent)) as pool:
        world.b.asked.clear()
        resends = [pool.submit(until, lambda path=path, body=body: send(world.observer.url + path, body).status == 200,
                               120, "a resend succeeds") for (path, _), body in zip(sent, bodies, strict=True)]
        for body in bodies:  # as if the lost sequencer had passed it on
            world.cluster.run(world.cluster.tool("dsn"), "submit", "--transactions-url",
                              world.cluster.url(1, TRANSACTIONS), "--text", body.decode())
        for resend in resends:
            resend.result()
    check(not world.b.asked, f"a resend reached the other sequencer: {world.b.asked}")
    step("a resend whose sequencer is lost succeeds when the first copy is ordered")


def replacement(world: World) -> None:
    def is_replaced() -> bool:
        return b"replaced" in send(world.observer.url + "/readyz").body

    world.reset()
    for sequencer in world.foreign, world.other:
        sequencer.status["replaced"] = True
    world.cluster.kill9(1)
    until(lambda: not world.observer.get("/v1/status")["members"][0]["up"], 60, "the member is missed")
    world.reset()
    check(not is_replaced(), "another rollup's sequencer ends the chain")
    world.b.status |= {"replaced": True, "unready": "replaced"}
    until(is_replaced, 60, "any sequencer of the rollup can tell that the chain has ended")
    world.b.answer_with(503, {"code": "consensus_down"})
    until(lambda: world.ask("/v1/transactions", call()) == (503, "b"), 60, "one that does not know it gets nothing")
    world.b.status["replaced"] = False
    world.cluster.start(1)
    step("the end of the chain")


def test(args: argparse.Namespace, directory: pathlib.Path, clusters: list[Cluster]) -> None:
    clusters.append(cluster := Cluster(directory, args.build, 1))
    cluster.make_committee()
    cluster.start_all("--init")
    world = World(cluster)
    for part in rollups, reads, lag_and_history, replacement, submissions:
        part(world)
    world.observer.stop()


if __name__ == "__main__":
    main(__doc__, test)

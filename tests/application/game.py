#!/usr/bin/env python3
"""A game under `dsn dev`: without traffic a round ends by its timer, and a late score loses. Then with members that
refuse the sequencer's wake-ups until it has a key."""

import json
import shutil

from terminal import Terminal

from tests.lib.harness import EXPORT, ROOT, TRANSACTIONS, Cluster, check, free_port_base, main, step, until
from tests.lib.replica_set import Link
from tests.lib.web import answer_of, fetch

NATIVE_TEST = r"""
#include "tests/application/calls.h"

int main(void)
{
    test_begin(NO_PARAMETERS);
    CHECK(test_wallet_call(1, "1 7"));
    CHECK(test_pass_time(1999) == 0 && test_wallet_call(2, "1 8"));
    CHECK(test_pass_time(1) == 1 && test_emitted("won"));
    CHECK(!test_wallet_call(1, "1 9"));
}
"""


def metric(port, name):
    lines = answer_of(f"http://127.0.0.1:{port}/metrics").decode().splitlines()
    return next(float(line.split()[1]) for line in lines if line.startswith(f"dsn_sequencer_{name} "))


class Game(Terminal):
    def score(self, action):
        return json.loads(self.type(f"dsn call --sign-key player.key --action '{action}' --json 2>/dev/null || true"))

    def get(self, path):
        return json.loads(answer_of(self.url + path))

    def timers(self):
        return self.get("/v1/outcomes?kind=timer")["outcomes"]


def ends_without_traffic(game):
    first = game.score("1 7")
    check(first["status"] == "applied", f"the first score: {first}")
    (ended,) = until(game.timers, 60, lambda: f"the round ends: {game.rollup.tail()}")
    check(ended["events"] == [{"name": "won", "fields": {"score": "7"}}], f"the timer's outcome: {ended}")
    check(ended["timer"]["id"] == "1" and ended["timer"]["data"] == "0100000000000000", f"the timer: {ended}")
    late = game.score("1 9")
    check(late["reason"] == "the round has ended", f"the late score: {late}")
    step("the round has ended by itself, and the late score has lost")

    for outcome in (ended, late):
        until(lambda wanted=outcome: game.get(f"/v1/outcomes/{wanted['id']}")["finality"] == "final", 60, "L1 agrees")
    listed = [outcome["id"] for outcome in game.get("/v1/outcomes")["outcomes"]]
    check(listed == [first["id"], ended["id"], late["id"]], f"a wake-up has no outcome: {listed}")
    of_preblock = game.get(f"/v1/outcomes?preblock={ended['preblock']}")["outcomes"]
    check(of_preblock[0]["id"] == ended["id"], f"the timer is first in its pre-block: {of_preblock}")
    check(game.type(f"dsn outcome {ended['id']}").startswith("applied"), "dsn outcome finds a timer")
    check(game.get("/v1/rollup")["final_check"] == "digest", "the digests of results were compared")
    check(metric(game.port, "wakeups_total") >= 1 and metric(game.port, "divergences_total") == 0, "the metrics")


class Closed(Cluster):
    """Members that take only envelopes of one key, and a sequencer."""

    def __init__(self, directory, build):
        super().__init__(directory, build, count=4)
        self.port_of_api = free_port_base(1)
        self.key = directory / "sequencer.key"
        allowed = directory / "allowed"
        allowed.write_text(f"sequencer {self.run(self.tool('dsn'), 'keygen', '--output', self.key).stdout}")
        allowed.chmod(0o600)
        self.make_committee()
        self.start_all("--init", "--allow-file", allowed)

    def start_sequencer(self, *flags, primary=None):
        return self.spawn([self.build / "sequencer/dsn-sequencer", "--committee", self.committee, "--mock-rollup",
                           "--kernel", self.directory / "game/build/kernel.wasm", "--rpc-port", self.port_of_api,
                           "--export-url", primary or self.url(1, EXPORT),
                           "--transactions-url", self.url(1, TRANSACTIONS),
                           "--data-dir", self.directory / "sequencer", *flags], f"sequencer-{len(flags)}")

    def score(self, action):
        self.run(self.tool("dsn"), "submit", "--transactions-url", self.url(1, TRANSACTIONS), "--text", action,
                 "--sign-key", self.key, "--committee", self.committee)

    def expect(self, *wanted):
        def found():
            answer = json.loads(fetch(f"http://127.0.0.1:{self.port_of_api}/v1/outcomes") or "{}")
            return [f"{outcome['kind']} {outcome['status']}" for outcome in answer.get("outcomes", [])]
        until(lambda: found() == list(wanted), 60, lambda: f"the outcomes are {found()}, not {wanted}")


def needs_a_key(closed):
    sequencer = closed.start_sequencer()
    closed.score("1 7")
    until(lambda: "give --wakeup-key" in sequencer.log.read_text(), 60, lambda: f"a warning: {sequencer.tail()}")
    until(lambda: metric(closed.port_of_api, "timer_overdue_seconds") > 0, 60, "the metric shows the overdue timer")
    closed.score("1 9")
    closed.score("2 7")
    outcomes = ["transaction applied", "timer applied", "transaction failed", "transaction applied"]
    closed.expect(*outcomes)
    step("without wake-ups, the timer runs just before the late score")

    sequencer.kill()
    certified = Link(closed.port(1, EXPORT))
    closed.start_sequencer("--wakeup-key", closed.key, "--own-node-url", closed.url(1, EXPORT), primary=certified.url)
    closed.expect(*outcomes, "timer applied")
    step("after a restart with a key, the next round ends by itself")

    certified.flows.clear()
    sent = metric(closed.port_of_api, "wakeups_total")
    closed.score("3 7")
    until(lambda: metric(closed.port_of_api, "timer_overdue_seconds") > 2, 60, "the third round's timer is overdue")
    check(metric(closed.port_of_api, "wakeups_total") == sent, "a wake-up for an uncertified pre-block's timer")
    certified.flows.set()
    closed.expect(*outcomes, "timer applied", "transaction applied", "timer applied")
    step("a timer of an uncertified pre-block gets its wake-up only after the certificate")


def test(args, directory, worlds):
    game = Game(args.build, directory, committee=True)
    worlds.append(game)
    game.type(f"export PATH={args.build}/cli:$PATH; dsn new-app game && cd game")
    shutil.copy(ROOT / "tests/application/game.c", directory / "game/application.c")
    (directory / "game/test.c").write_text(NATIVE_TEST)
    game.expect("make test", "passed")
    game.type("dsn keygen --output player.key")
    game.run("make run")
    ends_without_traffic(game)

    game.close()
    worlds.append(closed := Closed(directory, args.build))
    needs_a_key(closed)


main(__doc__, test)

#!/usr/bin/env python3
"""A candidate learns why it does not count, when the next period begins, why it lost its seat, and how it gets its tez
back.

The test runs in the middle of a long period, in which all slots are open. It changes L1 before that period's snapshot,
and renews the terms, after which the members read L1 again and may take a step at once."""

import itertools
import pathlib
import re
import sys
import time

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[3]))
from tests.lib import formats
from tests.lib.election import BONDS, ElectionCluster, entry_of
from tests.lib.harness import WORKER, check, main, step, until
from tests.lib.origination_tools import JsonServer
from tests.lib.short import short_or_full

PERIOD = next(seconds for seconds in itertools.count(100_000) if 0.4 < time.time() % seconds / seconds < 0.6)
NEXT_PERIOD = time.strftime("%FT%TZ", time.gmtime((time.time() // PERIOD + 1) * PERIOD))
FIRST, SECOND, CLOSED = 5, 6, 7  # the candidates' machines; at first nobody reaches the last one's worker port


class Network(ElectionCluster):
    def alone(self, member):
        return super().alone(member) if member <= self.count else ("--offline-key", self.home(member) / "key")

    def name(self, n):
        return "seat-" + self.key(n).hex()[:32]

    def expect(self, *words, texts=(), code=0):
        def holds(done):
            return done.returncode == code and all(text in done.stdout + done.stderr for text in texts)

        done = self.run_until(lambda done: holds(done) or time.sleep(0.5), self.tool("dsn"), *words, "--committee",
                              self.directory / "operator.json")
        return done.stdout + done.stderr

    def start_candidate(self, n, *flags):
        self.expect("election", "join", "--ip", "127.0.0.1", "--port-base", self.port(n, 0), "--dir", self.home(n))
        self.names[self.name(n)] = n
        self.start_waiting(n, *flags)

    def renew(self, *bids, period=PERIOD):
        """The step may follow at once, so this does not wait until the nodes are in the epoch of the new terms."""
        self.l1.operations = [(0, *bid) for bid in bids]
        self.submit_terms(1, period)
        self.epoch += 1

    def wait_seat(self, n):
        self.epoch += 1
        self.members = {each: each for each in (1, 2, 3, 4, n) if each}
        self.wait_epoch([1, 2, 3, 4])
        self.wait_ready([1, 2, 3, 4])

    def expect_departure(self, n, logged, shown=None):
        """The log gives the commands for the bond, and the status the members' view."""
        key = self.key(n).hex()
        until(lambda: "dsn bond withdraw" in self.nodes[n].log.read_text(), 60, self.nodes[n].tail)
        log = self.nodes[n].log.read_text()
        check(re.search(f"lost its seat in epoch {self.epoch}: .*{logged}", log) and key in log, log[-900:])
        said = self.expect("election", "status", texts=[shown or logged])
        check(re.search(f"former member {key}: left in epoch {self.epoch}: .*{shown or logged}", said), said)
        check(self.name(n) not in said, f"a script that looks for the name would take it for a member: {said}")
        return log


def apply_says_what_will_count(net):
    apply = "election", "apply", "--rollup-node-url", JsonServer(lambda _: {}).url, "--dir"
    check("minimum" not in net.expect(*apply, net.home(FIRST), "--tez", 100, texts=["stored", NEXT_PERIOD]), "100 tez")
    net.expect(*apply, net.home(FIRST), "--tez", 99.9, texts=["stored", "the minimum bond is 100 tez"])
    net.expect(*apply, net.home(CLOSED), "--tez", 100, texts=["worker", f":{net.port(CLOSED, WORKER)}"], code=1)
    step("apply names the next period, a bond that is too small, and a closed worker port")


def status_gives_each_entry_its_reason(net):
    seeds = [formats.digest(bytes([n])) for n in range(5)]
    keys = [formats.public_key(formats.digest(seed)) for seed in seeds]
    unused = net.port(8, 0)
    bids = {"below the minimum of 100 tez": (keys[0], entry_of(keys[0], seeds[0], unused), 5),
            "under notice": (keys[1], entry_of(keys[1], seeds[1], unused), 0),
            "signature": (keys[2], entry_of(keys[0], seeds[2], unused), 500),
            "port 80": (keys[3], entry_of(keys[3], seeds[3], 80), 500)}
    net.renew(net.bid(FIRST, 100), (keys[4], entry_of(keys[4], seeds[4], unused), 109), *bids.values())
    net.wait_seat(FIRST)
    absent = [f"candidate seat-{keys[4].hex()[:32]}: {text}" for text in ("has not answered", "its bond is below")]
    said = net.expect("election", "status", texts=[*bids, *absent, f"next period: {NEXT_PERIOD}", "dsn bond notice"])
    for reason, (key, *_) in bids.items():
        check(re.search(f"entry seat-{key.hex()[:32]}: does not count: .*{reason}", said), said)
    check(said.count("does not count") == len(bids), f"a member's own entry is no fault: {said}")
    step("status gives the reason of each entry that does not count")


def a_long_name_keeps_the_columns(net):
    net.wait_ready([FIRST])
    for words, title, cell in (("status",), "ready", r"(yes|no) "), (("committee", "update"), "key", r"\w{16} "):
        head, *rows = (line for line in net.expect(*words, texts=[net.name(FIRST)]).splitlines()
                       if re.match(r"node | +name |(\d +)?(node|seat)-\w+ ", line))
        check(len(rows) == 5 and all(re.match(cell, row[head.index(f" {title} ") + 1:]) for row in rows),
              "\n".join([head, *rows]))


def a_member_learns_that_it_was_outbid(net):
    net.renew(net.bid(FIRST, 100), net.bid(SECOND, 110))
    net.wait_seat(SECOND)
    check(f"dsn bond notice --contract {BONDS}" in net.expect_departure(FIRST, "outbid"), "no command for the notice")
    net.kill9(FIRST)
    step("an outbid member learns that, and how it gets its tez back")


def a_member_learns_that_its_notice_has_counted(net):
    net.kill9(CLOSED)
    net.start(CLOSED, "--committee", net.directory / "operator.json")
    net.wait_ready([SECOND])
    net.renew(net.bid(SECOND, 0), net.bid(CLOSED, 500))
    net.wait_seat(CLOSED)
    net.expect_departure(SECOND, "under notice")
    net.kill9(SECOND)
    step("a member learns that it has left for its notice")


def a_silent_member_learns_it_afterwards(net, period):
    net.wait_epoch([CLOSED])
    net.kill9(CLOSED)
    net.renew(net.bid(CLOSED, 500), period=period)
    net.wait_seat(None)
    net.start(CLOSED, "--committee", net.directory / "operator.json")
    net.expect_departure(CLOSED, "dsn election status", "did not hear")
    step("a member that was down finds the cause in the status")


def test(args, directory, clusters):
    clusters.append(net := Network(directory, args.build, count=4))
    net.make_committee()
    net.start_all("--init")
    net.open_election(1, PERIOD)
    until(lambda: all("candidates" in net.report(n) for n in net.members), 60, "the members have read an empty L1")
    net.start_candidate(FIRST)
    net.start_candidate(SECOND)
    net.start_candidate(CLOSED, "--worker-listen", f"127.0.0.1:{net.port(CLOSED, 9)}")
    apply_says_what_will_count(net)
    status_gives_each_entry_its_reason(net)
    a_long_name_keeps_the_columns(net)
    a_member_learns_that_it_was_outbid(net)
    if short_or_full(False, True):
        a_member_learns_that_its_notice_has_counted(net)
        a_silent_member_learns_it_afterwards(net, int(8 * args.slow))


if __name__ == "__main__":
    main(__doc__, test)

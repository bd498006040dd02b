#!/usr/bin/env python3
"""Four founders and one seat. A candidate without its worker port is not elected, and a member without it loses its
seat on an idle network. With --all, so do one that runs a seventh of the time, and one that votes but attests nothing.

The founders pause the election while the test looks at a failing member, so no check depends on the machine's speed."""

import json
import pathlib
import signal
import sys
import time

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[3]))
from tests.lib.election import ElectionCluster
from tests.lib.harness import check, main, step, until
from tests.lib.pace import SLOW_ROUNDS

FOUNDERS = 1, 2, 3, 4
PERIOD_S = 8
KNOCK_SEATS = 5
LOSING = "is losing its seat for lack of work"


class Network(ElectionCluster):
    def __init__(self, directory, build):
        super().__init__(directory, build, count=4, flags=SLOW_ROUNDS)
        self.programs = {}

    def node_arguments(self, n, *flags):
        program, *arguments = super().node_arguments(n, *flags)
        return [self.programs.get(n, program), *arguments]

    def pause(self, is_paused):
        for n in FOUNDERS:
            (self.data(n) / "election-pause").write_text(str(2**40 * is_paused))

    def restart(self, n, *flags):
        self.kill9(n)
        self.start(n, "--committee", self.directory / "operator.json", *flags)

    def close_worker_port(self, n):
        self.restart(n, "--worker-listen", f"127.0.0.1:{self.port(n, 9)}")

    def wait_status(self, *lines):
        self.run_until(lambda done: all(line in done.stdout for line in lines), self.tool("dsn"), "election", "status",
                       "--committee", self.directory / "operator.json")

    def wait_log(self, n, text):
        until(lambda: text in self.nodes[n].log.read_text(), 90, lambda: f"{text!r}: {self.nodes[n].tail()}")

    def seat(self, n):
        """As node n reports it."""
        return (self.report(n).get("members") or [{}])[0]

    def lapses(self, n, member):
        return [lapse for lapse in json.loads(self.knock(n, KNOCK_SEATS, b"lapses"))["lapses"]
                if lapse["key"] == self.key(member).hex()]

    def take_step(self, **who):
        self.pause(False)
        until(lambda: self.status(1).get("epoch", 0) > self.epoch, 90, lambda: f"{who}: {self.report()}")
        self.pause(True)
        self.wait_step(**who)

    def expect_failing(self, n, cause):
        self.wait_status(LOSING, cause, ": silent")
        self.wait_log(n, f"this member {LOSING}: {cause}")
        self.wait_log(1, f"seat-{self.key(n).hex()[:32]} does too little work")
        until(lambda: all(self.lapses(founder, n) for founder in FOUNDERS), 60, "the founders have its lapse")


def without_worker_port(net):
    net.start_candidate(5)
    net.close_worker_port(5)
    net.l1.put(net.bid(5, 100))
    net.wait_status("has not answered", "its worker port is unreachable")
    period = net.report()["period"]
    until(lambda: net.report()["period"] > period, 60, "the period ends")
    check(net.report()["epoch"] == net.epoch, "a candidate without its worker port is elected")
    step("a candidate without its worker port is not elected")

    began_ms = 1000 * time.time()
    net.restart(5)
    net.take_step(joins=5)
    until(lambda: net.seat(1).get("works") and net.seat(1).get("silent_seconds") == 0, 60, "the member works")
    net.close_worker_port(5)
    net.expect_failing(5, "a link to its node is down")
    until(lambda: net.seat(1).get("heard"), 60, "the member votes")
    net.take_step(leaves=5)
    net.wait_status("saw it do no work")

    lapses = net.lapses(2, 5)
    check(all(began_ms <= each["from_ms"] <= each["to_ms"] <= 1000 * time.time() for each in lapses), f"{lapses}")
    net.restart(2)
    check(net.lapses(2, 5) == lapses, "a restart loses a lapse")
    net.wait_ready([2])
    step("a member without its worker port is warned, and loses its seat and its pay")


def part_time(net):
    """It is never stopped for a whole period. Its rival's bond is too low to outbid it."""
    net.start_candidate(6)
    net.l1.put(net.bid(6, 100))
    net.take_step(joins=6)
    until(lambda: net.seat(1).get("works") and net.seat(1).get("silent_seconds") == 0, 60, "the member works")
    net.programs[7] = net.build / "tests/cluster/false_attester"
    net.start_candidate(7)
    net.l1.put(net.bid(7, 105))

    def is_replaced():
        net.nodes[6].signal(signal.SIGSTOP)
        time.sleep(PERIOD_S * 3 / 4)
        net.nodes[6].signal(signal.SIGCONT)
        if net.status(1).get("epoch", 0) > net.epoch:
            return True
        time.sleep(PERIOD_S / 8)
        return False

    net.pause(False)
    until(is_replaced, 90, lambda: f"the member is replaced: {net.report()}")
    net.pause(True)
    net.wait_step(joins=7, leaves=6)
    check(sum(bool(net.lapses(n, 6)) for n in FOUNDERS) >= 2, "the member is paid in full")
    step("a member that runs a seventh of the time is replaced")


def without_attestations(net):
    net.expect_failing(7, "its node votes, but attests no recent pre-blocks")
    net.take_step(leaves=7)
    step("a member that votes but attests nothing is removed")


def test(args, directory, clusters):
    net = Network(directory, args.build)
    clusters.append(net)
    net.make_committee()
    net.start_all("--init")
    net.open_election(1, PERIOD_S)
    without_worker_port(net)
    if args.all:
        net.submit([1], "load", "--interval", "300ms")
        part_time(net)
        without_attestations(net)


if __name__ == "__main__":
    main(__doc__, test, lambda parser: parser.add_argument("--all", action="store_true", help="also under load"))

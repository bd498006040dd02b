#!/usr/bin/env python3
"""The commands that make, upgrade or check a kernel, on a network whose committee is for sale. No node runs.

Beside four appointed members, one seat is guarded and two are not."""

import pathlib
import re
import sys

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[3]))
from tests.lib.bank import BRIDGE
from tests.lib.committee_record import committee_record
from tests.lib.harness import Cluster, check, main, step
from tests.lib.origination_tools import ROLLUP
from tests.lib.rollup_double import serve_as_rollup
from tests.lib.scripted_seats import ScriptedSeats, write_terms
from tests.lib.wrapped import GUEST

BANK, CUSTOM = "tests/kernel/kernel_bank.wasm", "tests/kernel/kernel_token_library.wasm"


class Network(Cluster):
    def dsn(self, *words, code=0):
        return self.run(self.tool("dsn"), *words, "--committee", self.committee, code=code)

    def pack(self, *flags, code=0):
        """Returns what it says about the election."""
        output, pages = self.new_file("packed", ".wasm"), self.new_file("pages", "")
        done = self.dsn("kernel", "pack", "--output", output, "--installer", pages, *flags, code=code)
        check(output.exists() == pages.exists() == (code == 0), f"the files after {done}")
        return done.stderr

    def application(self, kernel):
        return "--kernel", self.build / kernel, "--application", "own", "--bridge", BRIDGE


def pack_refuses_a_kernel_that_buyers_could_replace(net):
    write_terms(net, 2, wrapped=2, namespaces=2)
    for flags in (), net.application(BANK), (*net.application(BANK), "--namespace", 1):
        said = net.pack(*flags, code=2)
        check("for sale" in said and "dsn kernel wrap" in said and len(said.splitlines()) == 1, said)
    said = net.pack(*net.application(BANK), "--allow-open-committee")
    check("warning" in said and "for sale" in said, said)
    step("pack refuses DSN's kernels, in every namespace")


def pack_takes_only_what_it_can_clear(net):
    wrapped = net.directory / "wrapped.wasm"
    net.run(net.tool("dsn"), "kernel", "wrap", net.build / GUEST, "--output", wrapped, "--pace=false")
    check(net.pack("--kernel", wrapped) == "", "a wrapped kernel")
    check(net.pack("--kernel", net.build / GUEST) == "", "a kernel without DSN's code")
    check("dsn_allow_upgrades" in net.pack(*net.application(CUSTOM), code=2), "a custom kernel may allow upgrades")
    net.pack(*net.application(CUSTOM), "--allow-open-committee")
    for seats in 0, 1:
        write_terms(net, seats)
        check(net.pack() == "", f"{seats} seats")
    write_terms(net, 1, wrapped=1, namespaces=2)
    check("declare" in net.pack(), "the members could open more seats without another check")
    check(net.pack("--namespace", 1) == "", "a namespace that is not declared as wrapped")
    handovers = write_terms(net, 2, wrapped=1, version=4)
    check("not checked" in net.pack(code=2), "terms of a later release")
    handovers.write_text("damaged")
    check("not checked" in net.pack(code=2), "damaged handovers")
    handovers.unlink()
    check(net.pack() == "", "no handovers")
    step("pack takes every other kernel and network")


def a_running_rollup_gets_warnings(net):
    """An upgrade makes nothing worse, and may be the repair that users wait for."""
    proposal, url = net.directory / "upgrade.json", serve_as_rollup(committee_record(net.committee), lambda: 1)
    net.run(net.tool("dsn"), "upgrade", "propose", "--rollup", ROLLUP, "--until", 9, "--kernel", net.build / BANK,
            "--output", proposal)
    for seats in 1, 2:
        write_terms(net, seats, wrapped=seats - 1)
        signed = net.dsn("upgrade", "sign", proposal, "--kernel", net.build / BANK, "--key", net.home(1) / "key")
        doctor = net.dsn("doctor", "--data-dir", net.directory, "--key", "missing", "--network-key", "missing",
                         "--rollup-node-url", f"http://127.0.0.1:{url}", "--timeout", "60s", code=1)
        for said in signed.stderr, doctor.stdout:
            check(("for sale" in said) == (seats == 2), f"{seats} seats: {said}")
        check(bool(re.search("^WRONG .*for sale", doctor.stdout, re.M)) == (seats == 2), doctor.stdout)
    step("upgrade sign warns, and doctor fails")


def signers_see_the_loss_of_the_guard(seats):
    """Two seats need five appointed members."""
    write_terms(seats, 2, wrapped=1)
    for leaver in "", "node-1":
        said = seats.run(seats.tool("dsn"), "committee", "next", "--committee", seats.committee, "--remove", leaver,
                         "--quotas", "all:daily=1MB", "--output", seats.new_file("motion", "")).stdout
        check(("NOT GUARDED" in said) == bool(leaver), said)
    step("a proposal says so if it removes a member that the guard needs")


def test(args, directory, clusters):
    clusters.append(net := Network(directory, args.build, count=4))
    net.make_committee()
    pack_refuses_a_kernel_that_buyers_could_replace(net)
    pack_takes_only_what_it_can_clear(net)
    a_running_rollup_gets_warnings(net)
    (directory / "scripted").mkdir()
    clusters.append(seats := ScriptedSeats(directory / "scripted", args.build))
    signers_see_the_loss_of_the_guard(seats)


if __name__ == "__main__":
    main(__doc__, test)

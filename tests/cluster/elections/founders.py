#!/usr/bin/env python3
"""Four founders, and one seat that signs nothing by hand. Three founders change the rollup's settings and kernel, end
the election, and remove the fourth founder.

With --release, the rollup begins with that release's kernel, and upgrades during the election."""

import pathlib
import sys

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[3]))
from tests.lib import release
from tests.lib.election import SEATS, ElectionCluster
from tests.lib.harness import check, main, step, until
from tests.lib.origination_tools import ROLLUP
from tests.lib.pace import SLOW_ROUNDS
from tests.lib.quorum import Quorum
from tests.lib.rollup import Rollup
from tests.lib.web import ask

THREE, FOUR = (1, 2, 3), (1, 2, 3, 4)


class Founders(ElectionCluster):
    def __init__(self, directory, build):
        super().__init__(directory, build, 4, SLOW_ROUNDS)
        self.rollup, self.node_url = Rollup(self), f"http://127.0.0.1:{self.rollup_port}"
        self.quorum, self.changes = None, 0

    def begin(self, kernel, period):
        """The first terms have version 2, so the kernel sees nothing of the seat's arrival."""
        packed = self.directory / "packed.wasm"
        self.make_committee()
        self.start_all("--init")
        self.run(self.tool("dsn"), "kernel", "pack", "--committee", self.committee, "--notice", 3, "--kernel", kernel,
                 "--output", packed)
        self.spawn(self.rollup_command(packed, self.directory / "rollup", self.rollup_port, "--block-time", "200ms"),
                   "rollup")
        until(lambda: self.rollup.value("/index"), 60, "the rollup runs")
        self.spawn(self.sequencer_command(self.sequencer_port, self.node_url), "sequencer")
        self.quorum = Quorum(self, self.node_url)
        self.open_election(1, period)
        self.seat(5)

    def seat(self, n):
        self.start_candidate(n)
        self.l1.put(self.bid(n, 100 * n))
        self.wait_step(joins=n)
        self.operate("update")

    def terms(self, seats, signers):
        """The proposal's file, and what `open` and the last signer have printed."""
        path = self.new_file("motion", "")
        said = self.quorum.dsn("election", "open", *self.quorum.file[:2], "--seats", seats, "--local", "--contract",
                               SEATS, "--rollup-node-url", self.node_url, "--output", path)
        return path, said + [self.operate("sign", path, *self.alone(n)) for n in signers][-1]

    def carry_out(self, path, *flags, leaves=None):
        said = self.operate("submit", path, *flags)
        self.members.pop(leaves, None)
        self.handed_over()
        return said

    def wait_rollup(self):
        until(lambda: int(self.rollup.value("/epoch"), 16) == self.epoch, 90, "the rollup has applied the handover")

    def sign(self, what, signers, proposing=(), signing=()):
        said = self.quorum.dsn(what, "propose", "--rollup", self.quorum.address, "--until", 1000000, "--output",
                               self.quorum.file[-1], *proposing)
        self.wait_rollup()
        for n in signers:
            self.quorum.dsn(what, "sign", "--key", self.home(n) / "key", *signing, *self.quorum.file)
        return said

    def settings(self, signers, *flags, code=0):
        self.sign("settings", signers, ("--notice", 3, "--number", self.changes + 1))
        return self.quorum.dsn("settings", "message", *flags, *self.quorum.file, code=code)

    def change_settings(self, signers):
        message = self.settings(signers, "--rollup-node-url", self.node_url)
        check(ask(self.node_url + "/local/batcher/injection", [message])[0] == 200, message)
        self.changes += 1
        until(lambda: self.rollup.value("/settings").endswith(self.changes.to_bytes(8, "little").hex()), 60,
              "the kernel takes the settings")

    def upgrade(self, signers):
        kernel = self.directory / "next.wasm"
        kernel.write_bytes((self.build / release.KERNEL).read_bytes().replace(b"/head", b"/last"))
        named = "--kernel", kernel
        root = self.sign("upgrade", signers, (*named, "--rollup-node-url", self.node_url), named).split()[-1]
        self.quorum.upgrade("post", "--kernel", kernel, *self.quorum.file)
        self.run_until(lambda done: done.returncode == 0, self.tool("dsn"), "upgrade", "status", "--rollup-node-url",
                       self.node_url)
        self.carry_out(self.motion("--rollup", self.quorum.address, "--kernel", root, signers=signers),
                       "--rollup-node-url", self.node_url)
        until(lambda: self.rollup.value("/kernel/boot.wasm") == kernel.read_bytes().hex(), 60, "the next kernel runs")

    def needed(self):
        self.wait_rollup()
        return self.quorum.upgrade("status", code=None)


def expect(said, *texts):
    check(all(text in said for text in texts), f"{texts}: {said}")


def three_keep_control(net):
    expect(net.operate("submit", net.terms(1, THREE)[0], code=2), "members of stake 4 must sign")
    expect(net.settings(THREE, code=2), "and 4 are needed")
    path, said = net.terms(1, FOUR)
    expect(said, "committee needs 3 of the 4 appointed members", "namespace 0: its kernel needs 3 of the 4")
    net.carry_out(path)
    step("under terms of version 2, it took all four founders to change them")

    expect(net.needed(), "members of stake 4, or appointed members of stake 3")
    expect(net.settings((1, 2, 5), code=2), "or 3 of appointed members")
    expect(net.settings(THREE, code=2), "only a quorum of the appointed members", "expected --rollup-node-url")
    asking = "--rollup-node-url", net.node_url
    expect(net.settings(THREE, *asking, "--prefix", "/other", code=2), "needs --prefix")
    address, net.quorum.address = net.quorum.address, ROLLUP
    expect(net.settings(THREE, *asking, code=2), f"expected a node of {ROLLUP}")
    net.quorum.address = address
    net.change_settings((2, 3, 4))
    net.upgrade(THREE)
    net.change_settings(THREE)
    step("three founders have changed the settings and the kernel")

    expect(net.operate("submit", net.terms(0, (1, 2))[0], code=2), "appointed members of stake 3 are enough")
    path, said = net.terms(0, THREE)
    expect(said, "a quorum of the appointed members")
    net.carry_out(path, leaves=5)
    step("three founders have ended the election")

    net.l1.put(net.bid(5, 0))
    net.carry_out(net.terms(1, THREE)[0])
    net.seat(6)
    net.change_settings(THREE)
    net.carry_out(net.motion("--remove", "node-4", signers=(1, 2)), *net.alone(3), leaves=4)
    step("three founders have removed the fourth, while a seat was taken")

    net.join(7)
    net.start_waiting(7)
    net.members[7] = 7
    net.carry_out(net.motion("--add", net.member_file(7), signers=THREE))
    net.change_settings((1, 2, 7))
    net.carry_out(net.motion("--remove", "seat-" + net.key(6).hex()[:32], signers=THREE), leaves=6)
    check("appointed" not in net.needed(), "the kernel still counts a seat")
    net.change_settings((1, 2, 7))
    check(net.rollup.status()["divergences_total"] == 0, "the optimistic state has diverged")
    step("the kernel has followed a new founder, and the removal of the seat")


def an_earlier_kernel_is_upgraded(net):
    path, said = net.terms(1, FOUR)
    expect(said, "WARNING: namespace 0: its kernel is of a release before 0.5.0, and needs 4 of the 4 appointed")
    net.carry_out(path)
    check("members of stake 4\n" in net.needed(), net.needed())
    expect(net.settings(THREE, "--rollup-node-url", net.node_url, code=2), "and 4 are needed", "a release before 0.5.0")
    net.upgrade(FOUR)
    expect(net.settings(THREE, "--rollup-node-url", net.node_url, code=2), "has not seen the election's terms")
    net.carry_out(net.terms(1, THREE)[0])
    net.change_settings(THREE)
    step("a kernel that arrived during the election has learned the seat from repeated terms")


def test(args, directory, clusters):
    clusters.append(net := Founders(directory, args.build))
    kernel = release.kernel(args.build, args.release) if args.release else args.build / release.KERNEL
    net.begin(kernel, int(8 * args.slow))
    (an_earlier_kernel_is_upgraded if args.release else three_keep_control)(net)


if __name__ == "__main__":
    main(__doc__, test, lambda parser: parser.add_argument("--release", help="commit of the first kernel"))

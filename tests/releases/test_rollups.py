#!/usr/bin/env python3
"""The last release originates four rollups on one committee: one in each mode, and its tutorial's token with a bridge.

Under traffic, today's programs take over their directories, and the committee upgrades each to today's kernel. Then the
release's sequencer serves them again. Every transaction is applied once, and every deposited mutez comes back out."""

import os
import shutil

import mixed
from tests.lib import release
from tests.lib.bank import BRIDGE, USER
from tests.lib.harness import ROOT, check, main, step
from tests.lib.living import LivingCluster
from tests.lib.rollup import FLAGS, check_history
from tests.lib.web import ask
from served_rollup import Deployment

TEZ = 1_000_000


class Token(Deployment):
    def __init__(self, members, kernels):
        super().__init__(members, "token", kernels, ["--application", "own", "--bridge", BRIDGE, "--bridge-timeout", 2])
        self.alice, self.bob = (self.dsn("keygen", "--output", self.home / name) for name in ("alice", "bob"))
        self.rounds = 0

    def bridge(self, *words):
        return self.dsn("bridge", "--rollup-node-url", self.url, "--source", USER, *words)

    def call(self, sender, tez, receiver):
        self.wait(lambda: ask(self.sequencer_url + "/readyz")[0] == 200, "the sequencer is ready")
        self.dsn("call", "--sequencer-url", self.sequencer_url, "--sign-key", self.home / sender,
                 f"{tez * TEZ:016x}{receiver}")

    def expect(self, account, tez):
        path = f"/state/app/balance/{account}"
        self.wait(lambda: self.value(path) == self.optimistic(path) == f"{tez * TEZ:016x}", f"{path} is {tez} tez")

    def trade(self):
        """Alice deposits 5 tez and pays Bob 3. Bob forces a withdrawal of 1, which stays in the outbox."""
        self.bridge("deposit", 5, self.alice)
        self.expect(self.alice, 2 * self.rounds + 5)
        self.call("alice", 3, self.bob)
        self.expect(self.bob, 2 * self.rounds + 3)
        self.bridge("force", "--sign-key", self.home / "bob", f"{TEZ:016x}{self.bridge('address', USER)}")
        self.rounds += 1
        self.expect(self.bob, 2 * self.rounds)

    def withdraw_all(self):
        for name, account in ("alice", self.alice), ("bob", self.bob):
            self.call(name, 2 * self.rounds, self.bridge("address", USER))
            self.expect(account, 0)
        self.wait(lambda: self.bridge("withdrawals").count("executable") == self.rounds + 2, "all are executable")
        self.bridge("execute")
        claimed = self.bridge("claim")
        check(claimed == f"{5 * self.rounds} tez claimed", f"{5 * self.rounds} tez deposited, {claimed}")


def build_applications(cluster, current):
    """Builds and tests the release's sources with today's tree. Returns the token's old and new kernel."""
    source, home = release.source(current), cluster.directory

    def make(example, name, tree, *targets, files=()):
        shutil.copytree(source / "examples" / example, home / name)
        for file, code in files:
            (home / name / file).write_text(code)
        cluster.run("make", "-C", home / name, f"DSN={tree}", f"BUILD={current}", *targets, seconds=120)
        return home / name / "build/kernel.wasm"

    token = list(zip(("application.c", "test.c"), mixed.examples(current, "build-a-rollup.md", "c")[:2], strict=True))
    make("epochs", "epochs", ROOT, "test")
    make("kernel", "own-kernel", ROOT)
    return (make("start", "token-old", source, files=token),
            make("start", "token-new", ROOT, "build/kernel.wasm", "test", files=token))


def check_served(rollups, what):
    """New transactions reach every rollup. They are large enough for a DAL slot."""
    members, dal = rollups["dal"].members, rollups["dal"]
    before = dal.status()["ways"]["dal"]["applied"]
    members.receipt(2, os.urandom(20000).hex())
    last = members.submit([2], members.new_file("mark", "").name, "--count", 1).finish()[0].index
    rollups["token"].trade()
    for rollup in rollups.values():
        rollup.reach(last)
    dal.wait(lambda: dal.status()["ways"]["dal"]["applied"] >= before + 40000, "a slot carried the payload")
    step(what)


def compile_kernels_unoptimized(directory):
    """The programs translate each foreign kernel to C and compile it with $CC. Optimizing would dominate this test."""
    compiler = directory / "cc"
    compiler.write_text('#!/bin/sh\nexec cc "$@" -O0\n')
    compiler.chmod(0o755)
    os.environ["CC"] = str(compiler)


def test(args, directory, clusters):
    old, new = mixed.build_release(args.build), args.build
    cluster = LivingCluster(directory, old, count=4)
    clusters.append(cluster)
    cluster.make_committee()
    (directory / "kernels").mkdir()
    compile_kernels_unoptimized(directory)
    rollups = {mode: Deployment(cluster, mode, (old / release.KERNEL, new / release.KERNEL), FLAGS.get(mode, []))
               for mode in ("inbox", "dal", "reveal")}
    token = rollups["token"] = Token(cluster, build_applications(cluster, new))
    step("the release's applications build with today's headers")
    cluster.start_all("--init", "--bridge-node-url", token.url)
    for rollup in rollups.values():
        rollup.start_node(old)
        rollup.start_sequencer(old)
    load = cluster.submit([1], "load", "--interval", "500ms", "--window", 1)
    check_served(rollups, "the release serves its kernel")

    cluster.kill9(*cluster.members)
    cluster.build = new
    for rollup in rollups.values():
        check(rollup.pack("again.wasm").read_bytes() == rollup.packed.read_bytes(),
              f"{rollup.name}: today's dsn packs the release's kernel differently")
        rollup.start_node(new)
    cluster.start_all("--bridge-node-url", token.url)
    for rollup in rollups.values():
        rollup.start_sequencer(new, "--next-kernel", rollup.new_kernel)
    handovers = [(rollup, rollup.announce()) for rollup in rollups.values()]
    check_served(rollups, "today's programs serve the release's kernel")
    warned = [name for name, rollup in rollups.items() if "through the batcher's" in rollup.sequencer.log.read_text()]
    check(warned == ["dal"], f"warnings about --publisher-url: {warned}")

    for rollup, flags in handovers:
        rollup.activate(flags)
    for rollup in rollups.values():
        rollup.wait(rollup.is_upgraded, "today's kernel is installed")
    check_served(rollups, "upgraded to today's kernel")

    for rollup in rollups.values():
        rollup.start_sequencer(old, "--next-kernel", rollup.new_kernel)
    check_served(rollups, "the release's sequencer serves today's kernel")

    load.stop()
    token.withdraw_all()
    listener = cluster.verify(1, flags=["--certified"])
    listener.reach(cluster.last_index())
    token.wait(lambda: all(rollup.applied() == listener.last_id for rollup in rollups.values()), "all is applied")
    items = listener.stop()
    for mode in "inbox", "dal", "reveal":
        check_history(rollups[mode], items)


if __name__ == "__main__":
    main(__doc__, test)

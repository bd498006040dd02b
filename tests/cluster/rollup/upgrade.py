#!/usr/bin/env python3
"""Rollups follow their committee, under load: a handover in mode `dal`, one in mode `reveal`, and one that brings another kernel.

Then a second rollup, with a bridge, catches up over all of them. Its upgrade is named before it is announced: the handover waits,
and a user leaves meanwhile."""

import json
import pathlib
import shutil
import sys

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[3]))
from tests.lib.harness import check, check_dense, main, step, until
from tests.lib.held_compiler import environment, held, wait_compiling
from tests.lib.living import LivingCluster
from tests.lib.quorum import Quorum
from tests.lib.rollup import FLAGS, Rollup, all_applied, check_history
from tests.lib.web import ask
from tests.cluster.rollup import bridge

BLOCKS = "--block-time", "200ms"

# The next kernel keeps a counter under another name.
OLD_PATH, NEW_PATH = "/head", "/last"


class World(Rollup):
    def __init__(self, cluster):
        super().__init__(cluster)
        home, self.sequencer = cluster.directory / "first", None
        home.mkdir()
        self.home, self.kernel = home, home / "next.wasm"
        built = cluster.build / "rollup-kernel/kernel.wasm"
        self.kernel.write_bytes(built.read_bytes().replace(OLD_PATH.encode(), NEW_PATH.encode()))
        self.url, self.feeder = (f"http://127.0.0.1:{cluster.rollup_port + more}" for more in (0, 2))
        cluster.run(cluster.tool("dsn"), "kernel", "pack", "--committee", cluster.committee, "--notice", 3, *FLAGS["dal"], "--output",
                    home / "kernel.wasm", "--kernel", built)
        cluster.spawn(cluster.rollup_command(home / "kernel.wasm", home / "rollup", cluster.rollup_port, *BLOCKS,
                                             "--preimages", home / "pages",
                                             "--preimages-endpoint", self.feeder), "rollup")
        until(lambda: self.value("/index"), 60, "the rollup runs")
        self.quorum = Quorum(cluster, self.url)

    def start_sequencer(self, *flags):
        cluster = self.cluster
        if self.sequencer:
            self.sequencer.kill()
        self.sequencer = cluster.spawn(
            cluster.sequencer_command(cluster.sequencer_port, self.url, *flags), "sequencer", environment=environment(cluster))

    def is_in_epoch(self, what):
        epoch = f"{self.cluster.epoch:016x}"
        until(lambda: self.value("/epoch") == self.optimistic("/epoch") == epoch, 90,
              lambda: f"{what}: both states follow: {self.status()} {self.sequencer.tail()}")
        self.goes_on(what)
        info = self.post(self.cluster.sequencer_port, "/", {"jsonrpc": "2.0", "id": 1, "method": "sequencer_info"})["result"]
        check(info["epoch"] == self.cluster.epoch, f"{what}: {info}")
        check(self.status()["divergences_total"] == 0, f"{what}: {self.sequencer.tail()}")


def announcements(url):
    return json.loads(ask(url + "/v1/rollup")[1]).get("announcements")


def by_slots(world):
    world.start_sequencer("--publisher-url", world.url + "/publisher/1")
    world.is_in_epoch("the first committee")
    world.cluster.change(remove=[2])
    world.is_in_epoch("a handover by slots")


def by_reveals(world):
    cluster, quorum = world.cluster, world.quorum
    cluster.spawn(cluster.feeder_command(cluster.rollup_port + 2, world.url, "--pages-dir", world.home / "pages",
                                         "--data-dir", world.home / "feeder"), "feeder")
    quorum.decide("settings", (*FLAGS["reveal"], "--notice", 3))
    world.post(cluster.rollup_port, "/local/batcher/injection", [quorum.dsn("settings", "message", *quorum.file)])
    until(lambda: (world.value("/settings") or "")[:2] == "01", 60, "the second committee changes the settings")
    world.start_sequencer("--publisher-url", world.feeder, "--next-kernel", world.kernel, "--data-dir", world.home / "rollup")
    world.is_in_epoch("a sequencer that begins in the second epoch")
    cluster.change()
    world.is_in_epoch("a handover by reveals")


def another_kernel(world):
    quorum = world.quorum
    named = quorum.choose_kernel(world.kernel)
    check("no kernel is announced" in quorum.upgrade("status", code=2), "nothing was posted yet")
    quorum.is_refused(named, "no kernel is announced")
    for file, line in (world.home / "kernel.wasm", "names another one"), (world.cluster.committee, "expected WebAssembly"):
        check(line in quorum.upgrade("post", "--kernel", file, *quorum.file, code=2), f"{file} is refused")
    quorum.upgrade("post", "--kernel", world.kernel, *quorum.file)
    status = [world.cluster.tool("dsn"), "upgrade", "status", "--rollup-node-url", world.url, "--output", world.home / "seen.wasm"]
    until(lambda: world.cluster.spawn(status, "status").wait(60) == 0, 60, "it is ripe and complete")
    check((world.home / "seen.wasm").read_bytes() == world.kernel.read_bytes(), "anybody can read it")
    check("already runs" not in quorum.upgrade("status"), "dsn upgrade status calls it running too early")
    check(not world.value(NEW_PATH), "it runs before a handover names it")
    until(lambda: world.status()["upgrade_pending_levels"] == 0, 60, "the sequencer reports the pending kernel")
    shown = {"kind": "kernel", "kernel": named[-1], "state": "ready", "notice_ends": None, "seconds_left": 0,
             "lapses": int(world.value("/upgrade/lapses"), 16)}
    url = f"http://127.0.0.1:{world.cluster.sequencer_port}"
    until(lambda: announcements(url) == [shown], 60, lambda: f"the API shows it: {announcements(url)}")
    quorum.is_refused((*named[:-1], "11" * 32), "another kernel than is announced")
    until(lambda: world.status()["saved_index"] > 0, 60, "the state is saved")
    world.sequencer.kill()
    shutil.copytree(world.home / "rollup/optimistic", world.home / "before/optimistic")
    flags = "--publisher-url", world.feeder, "--data-dir"
    pinned = "--kernel", world.home / "kernel.wasm"
    world.start_sequencer(*flags, world.home / "rollup", *pinned, "--next-kernel", world.kernel)
    world.cluster.change(*named, submitting=("--rollup-node-url", world.url))
    world.is_in_epoch("another kernel")
    until(lambda: world.value(NEW_PATH) and world.optimistic(NEW_PATH), 60, "it runs on both sides")
    until(lambda: world.status()["upgrade_pending_levels"] == -1, 60, "a kernel that runs is not pending")
    until(lambda: announcements(url) == [], 60, "the API no longer shows it")
    until(lambda: "already runs" in quorum.upgrade("status"), 60, "dsn upgrade status says that the upgrade is done")
    check(world.status()["state_copies_total"] == 0, f"the upgrade needs no copy: {world.sequencer.tail()}")
    compiled = world.sequencer.log.read_text().count("kernel: compiling")
    with held(world.cluster, NEW_PATH.encode()):
        world.start_sequencer(*flags, world.home / "before")
        wait_compiling(world.sequencer, compiled + 1)
        check(world.status(), "the sequencer does not answer while it compiles an upgrade")
    until(lambda: world.optimistic(NEW_PATH), 60, "a state saved before the upgrade catches up, with no kernel flag")
    check(world.status()["state_copies_total"] == 0, f"without a copy: {world.sequencer.tail()}")

    world.start_sequencer("--publisher-url", world.feeder, *pinned)
    until(lambda: "--next-kernel" in world.sequencer.log.read_text(), 60, "a pinned sequencer without the file says so")
    world.goes_on("and posts all the same")
    check(world.status()["divergences_total"] == 0, world.sequencer.tail())


def named_too_early(cluster, args):
    world = bridge.World(cluster, args, timeout=1, packing=("--notice", 1))
    rollup = world.rollup
    rollup.start(*BLOCKS)
    world.start_sequencer()
    quorum = Quorum(cluster, rollup.url)
    cluster.change(*quorum.choose_kernel(rollup.kernel), remove=[3], submitting=["--force"])
    last = cluster.submit([1], "behind", "--count", 1).finish()[0].index
    until(lambda: rollup.number("/accepted") == last - 1 and rollup.number("/index") == last - 2, 90,
          lambda: f"it catches up to the handover: {world.status()}")
    rollup.dsn("deposit", "1", rollup.withdrawal(1_000_000))
    world.agree("a user leaves while the handover waits", 1)
    check(rollup.number("/epoch") == cluster.epoch - 1, "it did not wait")
    halt = until(lambda: world.status()["halt"], 90, "the sequencer reports the wait")
    check((halt["cause"], halt["exits_work"]) == ("handover", True), halt)
    quorum.upgrade("post", "--kernel", rollup.kernel, *quorum.file)  # numbered for the epoch of the rollup
    until(lambda: "executable" in rollup.dsn("withdrawals"), 60, "the exit can be paid, for which the kernel waits")
    rollup.dsn("execute")
    until(lambda: rollup.number("/index") == last, 90, lambda: f"it goes on after the notice: {world.status()}")
    world.agree("announced at last", 1)
    until(lambda: world.status()["halt"] is None, 60, "the halt ends")

    for number in 1, 2:  # the second settings wait for the notice of the first
        until(lambda: not rollup.value("/settings/next", "head"), 60, "no settings wait")
        quorum.decide("settings", ("--notice", 50000 * number, "--number", number))
        message = quorum.dsn("settings", "message", *quorum.file)
        Rollup(cluster).post(rollup.port, "/local/batcher/injection", [message])
        until(lambda: rollup.value("/settings")[-8] == 1, 60, "the first settings are in force")

    def waiting_settings():
        waiting = rollup.value("/settings/next", "head")
        expected = "settings", "notice", waiting and int.from_bytes(waiting[:4], "little")
        return [shown for shown in announcements(world.url) or [] if (shown["kind"], shown["state"], shown["notice_ends"]) == expected]
    shown, = until(waiting_settings, 60, lambda: f"the API shows the second settings: {announcements(world.url)}")
    check(shown["seconds_left"] > 0, shown)


def test(args, directory, clusters):
    cluster = LivingCluster(directory, args.build, count=5)
    clusters.append(cluster)
    cluster.make_committee()
    cluster.start_all("--init")
    world = World(cluster)
    listener = cluster.verify(1, flags=["--certified"])
    load = cluster.submit([1], "load", "--interval", "300ms", "--window", "1")
    for part in by_slots, by_reveals, another_kernel:
        part(world)
    items = all_applied(world, listener, load.stop()[-1].index)
    check_dense(items)
    check_history(world, items)
    check(world.value("/fault/faulty") == "00000000", "a handover counts as faulty")
    step("the second rollup")
    named_too_early(cluster, args)


if __name__ == "__main__":
    main(__doc__, test)

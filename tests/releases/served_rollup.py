"""A rollup with a released kernel, served by the programs of any build."""

import json
import time

import mixed
from tests.lib import release
from tests.lib.harness import EXPORT, TRANSACTIONS, check, free_port_base, until
from tests.lib.quorum import Quorum
from tests.lib.rollup import Rollup


class Deployment(Rollup):
    """One rollup with its node, its sequencer, and in mode reveal its feeder. Without an old kernel, its
    directory must exist."""

    def __init__(self, members, name, kernels, packing):
        super().__init__(self)  # the base class needs only the two ports
        self.members, self.name, self.packing = members, name, packing
        self.old_kernel, self.new_kernel = kernels
        self.rollup_port = free_port_base(3)
        self.sequencer_port = self.rollup_port + 1
        self.url, self.sequencer_url, self.feeder_url = (f"http://127.0.0.1:{self.rollup_port + i}" for i in range(3))
        self.node = self.sequencer = self.feeder = None
        self.home = members.directory / name
        (members.directory / "kernels").mkdir(exist_ok=True)
        for directory in "rollup", "sequencer":  # each kernel is compiled once for all of them
            (self.home / directory).mkdir(parents=True, exist_ok=True)
            (self.home / directory / "kernels").unlink(missing_ok=True)
            (self.home / directory / "kernels").symlink_to(members.directory / "kernels")
        self.packed = self.pack("packed.wasm") if self.old_kernel else self.home / "packed.wasm"

    def dsn(self, *words):
        return self.members.run(self.members.tool("dsn"), *words).stdout.strip()

    def pack(self, name):
        self.dsn("kernel", "pack", "--kernel", self.old_kernel, "--committee", self.members.committee, "--notice", 3,
                 *self.packing, "--installer", self.home / "pages", "--output", self.home / name)
        return self.home / name

    def start_node(self, build, *more):
        """The blocks of a previous node must survive."""
        block = f"/global/block/{self.level()}/state_hash"
        before = self.get(self.rollup_port, block)
        for process in filter(None, (self.node, self.feeder)):
            process.kill()
        originated = self.home / "pages/installer.wasm" if self.name == "token" else self.packed
        flags = [] if self.node else ["--kernel", originated]
        if "reveal" in self.packing:
            self.feeder = mixed.start_feeder(self.members, build, self.home, self.rollup_port + 2, self.url)
            flags += ["--preimages-endpoint", self.feeder_url]
        self.node = self.members.spawn(
            [build / release.ROLLUP, "--data-dir", self.home / "rollup", "--preimages", self.home / "pages",
             "--rpc-port", self.rollup_port, "--block-time", "300ms", *flags, *more], f"{self.name}/rollup")
        until(lambda: self.value("/accepted"), 120, lambda: f"{self.name}: the rollup runs: {self.node.tail()}")
        check(before in (None, self.get(self.rollup_port, block)), f"{self.name}: {block} has changed")

    def start_sequencer(self, build, *flags, pinned=True):
        """In mode dal it publishes through the batcher's node, which is the release's default."""
        if self.sequencer:
            self.sequencer.kill()
        if pinned:
            flags += "--kernel", self.packed
        else:  # no compiled kernel either, as after a package update
            (self.home / "sequencer/kernels").unlink(missing_ok=True)
        if self.feeder:
            flags += "--publisher-url", self.feeder_url
        members = self.members
        self.sequencer = members.spawn(
            [build / release.SEQUENCER, "--committee", members.committee,
             "--data-dir", self.home / "sequencer", "--rollup-node-url", self.url, "--rpc-port", self.sequencer_port,
             "--export-url", members.url(1, EXPORT), "--transactions-url", members.url(1, TRANSACTIONS), *flags],
            f"{self.name}/sequencer")
        self.wait(lambda: self.optimistic("/index"), "the sequencer serves its optimistic state")

    def wait(self, condition, what):
        def holds():
            for process in self.node, self.sequencer:
                check(process.is_alive(), f"{self.name}: {process.name} exited: {process.tail()}")
            return condition() or time.sleep(0.1)

        until(holds, 60, lambda: f"{self.name}: {what}: {self.status()} {self.sequencer.tail()}")

    def reach(self, index):
        self.wait(lambda: min(self.applied(), int(self.optimistic("/index") or "0", 16)) >= index,
                  f"both states have pre-block {index}")
        check(self.status()["divergences_total"] == 0, f"{self.name}: {self.sequencer.tail()}")

    def announce(self, *proposing):
        """Returns the flags of the handover that activates today's kernel."""
        quorum = Quorum(self.members, self.url)
        flags = quorum.choose_kernel(self.new_kernel, *proposing)
        quorum.upgrade("post", "--kernel", self.new_kernel, *quorum.file)
        return flags

    def activate(self, flags, lapses=False):
        """The announcements of kernels up to release THIRD never lapse."""
        members = self.members
        status = members.tool("dsn"), "upgrade", "status", "--rollup-node-url", self.url

        def is_ripe():
            """Until this announcement is final, the command shows the previous one, which may be ripe."""
            done = members.run(*status, code=None)
            return done.returncode == 0 and f"kernel {flags[-1]}" in done.stdout

        self.wait(is_ripe, "the notice period is over")

        def announced():
            listed = json.loads(self.get(self.sequencer_port, "/v1/rollup") or "{}").get("announcements") or []
            return [(each["kernel"], each["state"], each["lapses"] is not None) for each in listed]

        self.wait(lambda: announced() == [(flags[-1], "ready", lapses)],
                  "the API shows the old kernel's announcement")
        check(self.value("/kernel/boot.wasm") == self.packed.read_bytes().hex(), f"{self.name}: not the old kernel")
        members.change(*flags, submitting=("--rollup-node-url", self.url))

    def upgrade(self):
        """From a kernel of release FOURTH or later."""
        self.activate(self.announce(), lapses=True)
        self.wait(self.is_upgraded, "today's kernel is installed")

    def is_upgraded(self):
        return self.value("/kernel/boot.wasm") == self.new_kernel.read_bytes().hex()

#!/usr/bin/env python3
"""The manual's ways to a kernel that omits a table, and to one that runs no trial: of release 0.3.0, or custom."""

import json
import struct

import mixed  # noqa: F401
import released_kernels
from served_rollup import Deployment
from test_halts import ClockCluster, patched
from tests.lib import release
from tests.lib.bank import BRIDGE
from tests.lib.dev_network import fails, start_dev
from tests.lib.harness import check, main, step, until
from tests.lib.quorum import Quorum
from tests.lib.rollup import PUBLISHER

FLAG = "--without-undo"
WARNING = "warning: the new kernel runs no trial, so nothing undoes this upgrade; once it runs, a quorum can take all"
UNDECLARED = "it has rows, but the kernel does not declare it"
SECTION = b"\0\x14\x0bdsn-upgrade" + struct.pack("<II", 1, 2**32 - 1)
LIMIT = 480_000


class Vault(Deployment):
    def __init__(self, cluster, first):
        super().__init__(cluster, "vault", (first, None),
                         ["--application", "own", "--bridge", BRIDGE, "--bridge-timeout", 1])
        self.start_node(cluster.build)
        self.quorum, self.announcements = Quorum(cluster, self.url), 0

    def on_l1(self, operation, data, **more):
        self.post(self.rollup_port, f"/l1/{operation}", {"source": PUBLISHER, "data": data.hex(), **more})

    def expect(self, code, word, *flags, says=()):
        said = self.quorum.upgrade(word, *flags, code=code)
        check(all(text in said for text in says), f"dsn upgrade {word}: expected {says}: {said}")
        return said

    def wait_final(self, path, wanted):
        route = f"/global/block/finalized/durable/wasm_2_0_0/value?key={path}"
        self.wait(lambda: wanted(json.loads(self.get(self.rollup_port, route))), f"{path} is final")

    def status_says(self, text):
        command = self.members.tool("dsn"), "upgrade", "status", "--rollup-node-url", self.url
        return self.members.run_until(lambda done: text in done.stdout + done.stderr, *command)

    def announce_file(self, kernel, *flags, posting=()):
        """Returns the flags of its handover."""
        self.announcements += 1
        named = "--kernel", kernel, *flags
        root = self.quorum.decide("upgrade", (*named, "--number", self.announcements), named).split()[-1]
        self.quorum.upgrade("post", *named, *posting, *self.quorum.file)
        self.status_says(f"kernel {root}\nripe")
        return "--rollup", self.quorum.address, "--kernel", root

    def hand_over(self, named, installed):
        self.members.change(*named, submitting=("--rollup-node-url", self.url))
        self.wait_final("/kernel/boot.wasm", lambda found: found == installed.hex())
        self.wait_final("/state/layout", lambda found: found.startswith(b"1LAY".hex()))


def omit_a_table(rollup, today, directory):
    """The next kernel has `notes_b` in place of `notes_a`."""
    migrating = patched(today, directory / "migrating.wasm", b"0LAY", b"1LAY")
    omitting = patched(migrating, directory / "omitting.wasm", b"notes_a", b"notes_b")
    dropping = patched(migrating, directory / "dropping.wasm", b"behaviour:-", b"behaviour:d")
    for flags in (), (FLAG,):
        rollup.expect(2, "rehearse", "--kernel", omitting, *flags, says=[UNDECLARED, "dsn_table_drop"])
    rollup.expect(0, "rehearse", "--kernel", dropping, "--allow-fewer-rows", "notes_a")
    rollup.hand_over(rollup.announce_file(dropping), dropping.read_bytes())
    check(WARNING not in rollup.expect(0, "rehearse", "--kernel", omitting, FLAG), "this kernel has a trial")
    rollup.hand_over(rollup.announce_file(omitting, FLAG), omitting.read_bytes())
    step("a migration drops an unused table, and the next kernel omits it")


def rehearse_others(rollup, build, released, directory):
    custom = build / "tests/kernel/kernel_token_library.wasm"
    rollup.expect(2, "rehearse", "--kernel", custom, says=["would refuse", FLAG])
    rollup.expect(2, "rehearse", "--kernel", custom, FLAG, says=[WARNING, "the new kernel traps"])
    rollup.dsn("kernel", "pack", "--kernel", custom, "--committee", rollup.members.committee, "--application", "own",
               "--output", packed := directory / "custom.wasm")
    rollup.expect(2, "rehearse", "--kernel", packed, FLAG, says=[UNDECLARED, "--allow-fewer-rows"])
    rollup.expect(0, "rehearse", "--kernel", packed, FLAG, "--allow-fewer-rows", "vault_a", says=[WARNING, UNDECLARED])
    rollup.expect(2, "rehearse", "--kernel", released, FLAG, says=[WARNING, "layout is an older one"])

    left = LIMIT - len(SECTION) + 1 - custom.stat().st_size - 4
    length = bytes([left & 127 | 128, left >> 7 & 127 | 128, left >> 14])
    (large := directory / "large.wasm").write_bytes(custom.read_bytes() + b"\0" + length + bytes(left))
    said = rollup.quorum.dsn("upgrade", "propose", "--rollup", rollup.quorum.address, "--until", 9, "--kernel", large,
                             FLAG, "--output", directory / "large.json", code=2)
    check(f"has {LIMIT + 1} bytes, but an upgrade has at most {LIMIT}" in said, said)
    step("the rehearsal ends for a custom kernel, and for one that cannot use the state")


def refuse_without_flag(rollup, kernel):
    rollup.expect(2, "rehearse", "--kernel", kernel, says=["would refuse", FLAG])
    rollup.expect(2, "propose", "--rollup", rollup.quorum.address, "--until", 9, "--kernel", kernel,
                  "--output", rollup.quorum.file[-1], says=["would not activate", FLAG])
    named = rollup.announce_file(kernel, posting=["--force"])
    rollup.expect(2, "post", "--kernel", kernel, *rollup.quorum.file, says=["would not activate", FLAG])
    rollup.expect(2, "status", says=["will not be activated", FLAG])
    rollup.quorum.is_refused(named, FLAG)
    rollup.members.change(*named, submitting=["--force"])
    done = rollup.status_says("failed, and the previous kernel runs")
    check(FLAG in done.stdout, done.stdout)
    step("each refusal of the release's kernel names the flag")


def go_back(rollup, kernel, directory):
    declared = kernel.read_bytes() + SECTION
    rollup.expect(0, "rehearse", "--kernel", kernel, FLAG, says=[WARNING, "passes"])
    (by_hand := directory / "by_hand.wasm").write_bytes(declared[:-4] + bytes(4))
    rollup.expect(0, "rehearse", "--kernel", by_hand, says=[WARNING])

    named = rollup.announce_file(kernel, FLAG)
    signing = "upgrade", "sign", "--key", rollup.members.home(1) / "key", "--kernel", kernel, *rollup.quorum.file
    check(f"expected {FLAG}" in rollup.quorum.dsn(*signing, code=2), "a member signs without the flag")
    check(WARNING in rollup.quorum.dsn(*signing, FLAG), "a signer gets no warning")
    rollup.expect(2, "post", "--kernel", kernel, *rollup.quorum.file, says=[f"expected {FLAG}"])
    rollup.expect(0, "status", "--output", announced := directory / "announced.wasm", says=[WARNING])
    check(announced.read_bytes() == declared, "the announced file is not the kernel and the section")
    check("without undo: yes" in rollup.dsn("kernel", "info", announced), "dsn kernel info shows no such line")
    rollup.hand_over(named, declared)

    # That kernel takes any successor.
    rollup.expect(0, "rehearse", "--kernel", kernel, says=["the running kernel cannot return"])
    rollup.announce_file(kernel)
    rollup.expect(0, "status")
    step("with the flag, the release's kernel takes over")


def serve_hours_later(rollup):
    """The release's kernel leaves today's /time as it was."""
    seconds, level, _ = struct.unpack("<QII", bytes.fromhex(rollup.value("/time")))
    until(lambda: rollup.level() > level + 20, 60, "levels pass")
    for name in "members.clock", "l1.clock":
        rollup.members.set_clock(name, 3 * 3600)
    rollup.start_sequencer(rollup.members.build, pinned=False)
    rollup.on_l1("force", b"e\1")
    rollup.wait(lambda: int(rollup.value("/withdrawals") or "0", 16) == 1, "the exit is sent")
    rollup.members.receipt(1, "n-")

    def has_run():
        status = rollup.status()
        check((status["halt"], status["divergences_total"]) == (None, 0), f"{status} {rollup.sequencer.tail()}")
        return int(rollup.value("/state/app/clock"), 16) // 1000 > seconds + 2 * 3600

    rollup.wait(has_run, "a transaction of the present time runs")
    step("it pays an exit, and a sequencer serves it hours later")


def rehearse_in_dev(build, directory, started, today, released):
    flags = "--data-dir", directory / "dev", "--nodes", 1, "--kernel", today
    fails(start_dev(build, directory, started, *flags, FLAG), 2, f"{FLAG}: only with --upgrade-to")
    dev = start_dev(build, directory, started, *flags).ready()
    dev.stop()
    flags += "--upgrade-to", released
    refusal = "\n".join(start_dev(build, directory, started, *flags, base=dev.base).ended(2))
    check("would refuse" in refusal and FLAG in refusal, refusal)
    dev = start_dev(build, directory, started, *flags, FLAG, base=dev.base).ready()
    check(all(text in dev.process.log.read_text() for text in (WARNING, "the new kernel runs;")), dev.process.tail())
    dev.stop()
    step("dsn dev takes the same flag")


def test(args, directory, started):
    today, released = args.build / released_kernels.VAULT, released_kernels.recorded(release.FOURTH, directory)
    started.append(cluster := ClockCluster(directory, args.build, count=1))
    for name in "members.clock", "l1.clock":
        cluster.set_clock(name, 0)
    cluster.make_committee()
    rollup = Vault(cluster, today)
    cluster.start_all("--init", "--bridge-node-url", rollup.url)
    rollup.start_sequencer(args.build, pinned=False)
    rollup.on_l1("deposit", b"\1", mutez=1_000_000)
    rollup.on_l1("force", b"w\1")
    rollup.wait_final("/state/tables/notes_a/head", bool)

    omit_a_table(rollup, today, directory)
    rehearse_others(rollup, args.build, released, directory)
    fitting = patched(released, directory / "released.wasm", b"0LAY", b"1LAY")
    refuse_without_flag(rollup, fitting)
    go_back(rollup, fitting, directory)
    serve_hours_later(rollup)
    cluster.close()
    rehearse_in_dev(args.build, directory, started, today, released)


if __name__ == "__main__":
    main(__doc__, test)

#!/usr/bin/env python3
"""Today's programs serve the kernel of a release in each of its modes. With --live, its real kernel is built,
in place of the recorded one."""

import released_kernels
from tests.lib import release
from tests.lib.harness import check, main, until
from tests.lib.living import LivingCluster
from tests.lib.rollup import FLAGS, check_history
from large_slots import large_slots
from served_rollup import Deployment

MODES = dict.fromkeys(release.ALL, ("inbox", "reveal", "dal")) | {release.FIRST: ("inbox", "reveal")}


def check_served(cluster, rollups):
    """The shortest transaction stands next to the batch's author and number. The longest takes several pages."""
    cluster.receipt(1, "x")
    cluster.receipt(2, cluster.new_file("long", "").name * 2000)
    listener = cluster.verify(1, flags=["--certified"])
    listener.reach(cluster.last_index())
    items = listener.stop()
    for number, rollup in enumerate(rollups):
        rollup.reach(items[-1].id)
        check_history(rollup, items)
        check(rollup.status()["payload_mode"] == number, f"{rollup.name}: {rollup.status()}")
        for path in "/state/app/root", "/mode":
            check(rollup.optimistic(path) == rollup.value(path), f"{rollup.name}: the sequencer has another {path}")


def check_refusal(cluster, kernel):
    said = cluster.run(cluster.tool("dsn"), "kernel", "pack", "--kernel", kernel, "--committee", cluster.committee,
                       "--output", cluster.directory / "refused.wasm", code=2).stderr
    check(f"is built from release {release.FIRST}; rebuild it" in said, said)


class FirstDeployment(Deployment):
    """Today's dsn does not write the first release's configuration (rollup-kernel/host/first_layout.h)."""

    def pack(self, name):
        path = self.home / name
        self.dsn("kernel", "pack", "--kernel", self.new_kernel, "--committee", self.members.committee, "--output", path)
        todays = path.read_bytes()
        record = todays[-4 - int.from_bytes(todays[-4:], "little") + 1:][:32 + 8 + 1 + 68 * len(self.members.members)]
        application = b"\0\0\5\1\xe8\3\0\0"  # a log of 1000
        body = b"\1" + record[:32] + bytes([self.name == "reveal"]) + record[32:] + application
        section = b"\6config" + body + len(body).to_bytes(4, "little")
        head = bytes([0, len(section) % 128 + 128, len(section) // 128])
        path.write_bytes(self.old_kernel.read_bytes() + head + section)
        (self.home / "pages").mkdir()
        return path


def test(args, directory, clusters):
    old = release.kernel(args.build, args.release) if args.live else released_kernels.recorded(args.release, directory)
    kernels = old, args.build / release.KERNEL
    cluster = LivingCluster(directory, args.build, count=4)
    clusters.append(cluster)
    cluster.make_committee()
    (directory / "kernels").mkdir()
    deploy = FirstDeployment if args.release == release.FIRST else Deployment
    rollups = [deploy(cluster, mode, kernels, FLAGS.get(mode, [])) for mode in MODES[args.release]]
    inbox = rollups[0]
    cluster.start_all("--init", "--rollup-node-url", inbox.url)
    for rollup in rollups:
        rollup.start_node(args.build)
        rollup.start_sequencer(args.build, pinned=rollup is not inbox)
    until(lambda: "backpressure: following" in cluster.nodes[1].log.read_text(), 30, "a member reads the rollup's mode")
    check_served(cluster, rollups)

    if args.release == release.FIRST:
        check_refusal(cluster, inbox.old_kernel)
        inbox.start_node(args.build)
    elif args.release in release.ALL[3:]:
        for rollup in rollups:
            rollup.start_sequencer(args.build, pinned=False)
            rollup.upgrade()
    else:
        large_slots(cluster, rollups[-1])  # with the upgrade to today's kernel
    check_served(cluster, [inbox] if args.release == release.FIRST else rollups)


def options(parser):
    parser.add_argument("--release", choices=release.ALL, required=True)
    parser.add_argument("--live", action="store_true")


if __name__ == "__main__":
    main(__doc__, test, options)

#!/usr/bin/env python3
"""The build with conda-forge's tools: on a system with glibc 2.28 and nothing of Debian, and beside this build.

Needs root and micromamba.
"""

import hashlib
import itertools
import pathlib
import shutil
import sys

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[2]))
from bare_root import HOME, BareRoot
from first_use import builtin_kernel
from hardening import check_hardened
from tests.lib.dev_network import Dev, finalize, finalized_place
from tests.lib.harness import ROOT, Cluster, check, check_delivered, check_same, free_port_base, main, step

ARCHIVE_BYTES_MAX = 80_000_000
CONTENTS = ["bin/dsn-node", "bin/dsn-sequencer", "include/dsn.h", "lib/libdsn.so", "share/dsn/kernel.wasm",
            "share/dsn/client-js.tar.gz", "share/dsn/client-python.tar.gz", "share/doc/dsn/docs/start.md",
            "share/doc/dsn/html/index.html", "share/doc/dsn/LICENSE", "share/doc/dsn/LICENSE.wasmtime",
            "share/doc/dsn/licenses/rocksdb", "share/doc/dsn/licenses/gnutls"]


def make_archive(cluster, args):
    if not args.archive:
        args.archive = ROOT / cluster.run("make", "--silent", "dist", seconds=1200).stdout.splitlines()[-1]
    return args.archive.resolve()


def unpack(cluster, args, folder):
    folder.mkdir()
    cluster.run("tar", "-xf", make_archive(cluster, args), "--strip-components=1", "--directory", folder)
    return folder


def archive(cluster, args):
    """The archive of `make dist` runs `dsn dev` from a path with a space, beside no other program."""
    file = make_archive(cluster, args)
    check(file.stat().st_size <= ARCHIVE_BYTES_MAX, f"the archive has {file.stat().st_size} bytes")
    checksum = pathlib.Path(f"{file}.sha256").read_text().split()
    check(checksum == [hashlib.sha256(file.read_bytes()).hexdigest(), file.name], "the checksum is another file's")
    root = BareRoot(cluster.directory / "glibc")
    root.make()
    folder = unpack(cluster, args, root.home / "my tools")
    check(not (missing := [name for name in CONTENTS if not (folder / name).exists()]), f"the archive lacks {missing}")
    leaks = [path for path in folder.rglob("*") if path.is_file() and b"/.cache/dsn/tools-" in path.read_bytes()]
    check(not leaks, "files name the directory of the build's tools")
    check_hardened([folder / name for name in ("bin/dsn", "bin/dsn-node", "bin/dsn-sequencer", "lib/libdsn.so")])
    builtin_kernel(cluster, root.enter(f"{HOME}/my tools/bin"), "--block-time", "200ms")


def clone(cluster, args):
    """With git, make and micromamba, `make demo` passes in a clone, and builds the archive's kernel."""
    root = BareRoot(cluster.directory / "clone")
    root.make()
    root.add_git_make_and_micromamba()
    cluster.run("git", "clone", f"file://{ROOT}", root.home / "dsn")
    root.give_to_user(root.home)
    make = [*root.enter(has_network=True), "make", "--no-print-directory", "-C", "dsn"]
    cluster.run(*make, "demo", seconds=1200)
    ours = unpack(cluster, args, cluster.directory / "unpacked") / "share/dsn/kernel.wasm"
    check(ours.read_bytes() == (root.home / "dsn/build/release/rollup-kernel/kernel.wasm").read_bytes(),
          "the two builds give different kernels")
    if args.with_tests:
        step(cluster.run(*make, "test", seconds=3600).stdout.splitlines()[-1])


def stores(cluster, args):
    """This build and the archive take turns with the data of one `dsn dev`."""
    programs = [cluster.tool("dsn"), unpack(cluster, args, cluster.directory / "for-stores") / "bin/dsn"]
    places, base = {}, free_port_base(50)
    for turn in range(5):  # RocksDB writes a table only at the next start, so the third turn is the first to read one
        dev = Dev([programs[turn % 2]], cluster.new_file("dev", ".log"), "--data-dir", cluster.directory / "dev",
                  "--block-time", "200ms", base=base)
        cluster.processes.append(dev.process)
        dev.ready()
        places.update([finalize(dev.url, b"turn %d" % turn)])
        for digest, place in places.items():
            check(finalized_place(dev.url, digest) == place, "a transaction has moved")
            dev.expect_final_state(f"/blocks/{place[0]}", "01" + digest)
        dev.stop()


def committee(cluster, args):
    """Two members of each build order under load, and each changes its build three times."""
    unpacked = unpack(cluster, args, cluster.directory / "for-committee")
    programs = [cluster.node_arguments(1)[0], unpacked / "bin/dsn-node"]
    members = 1, 2, 3, 4

    def start(n, turn, *flags):
        command = [programs[(n + turn) % 2], *cluster.node_arguments(n, *flags)[1:]]
        cluster.nodes[n] = cluster.spawn(command, f"node-{n}")

    cluster.make_committee()
    for n in members:
        start(n, 0, "--init")
    cluster.wait_ready()
    clients = [cluster.submit([n], f"load-{n}", "--interval", "2ms") for n in members]
    for turn, n in itertools.product((1, 2, 3), members):
        cluster.terminate(n)
        start(n, turn)
        cluster.wait_ready()
        clients[n - 1].reach(len(clients[n - 1].acknowledged) + 200)
    promises = [promise for client in clients for promise in client.stop()]
    listeners = [cluster.verify(n) for n in members]
    for listener in listeners:
        listener.reach(max(promise.index for promise in promises))
        check_same(listener.digests, listeners[0].digests, "the two builds")
    check_delivered(listeners[0].stop(), promises)
    step(f"{len(promises)} receipts, each found once")


PARTS = {each.__name__: each for each in (archive, stores, committee, clone)}


def test(args, directory, clusters):
    cluster = Cluster(directory, args.build, count=4)
    clusters.append(cluster)
    if not shutil.which("micromamba") or cluster.run("unshare", "--mount", "true", code=None).returncode != 0:
        print("SKIPPED: a root file system needs root, a mount namespace and micromamba")
        sys.exit(77)
    for name in [args.part] if args.part else PARTS:
        step(f"{name}: {PARTS[name].__doc__}")
        PARTS[name](cluster, args)


def options(parser):
    parser.add_argument("part", nargs="?", choices=PARTS)
    parser.add_argument("--archive", type=pathlib.Path, help="instead of running `make dist`")
    parser.add_argument("--with-tests", action="store_true", help="also run `make test` in the clone")


if __name__ == "__main__":
    main(__doc__, test, options)

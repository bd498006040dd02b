#!/usr/bin/env python3
"""Records the interfaces and the stored data of a release from its own programs: tests/releases/README.md."""

import functools
import pathlib
import shutil
import tempfile
import time

import mixed
from tests.lib import release
import recorded
import released_kernels
import stored_network
import stored_rollup
import surface_served
import surface_static
from surface_taught import Manual
from test_stored import STORED
from examples.evm.tests import recording as stored_evm
from tests.lib.harness import Cluster, main, step
from tests.lib.wrapped import GUEST


def record_surface(args, directory, clusters):
    """Keeps what two networks both show in every sample, which leaves out passing states."""
    samples = []
    for name in "ab":
        site = surface_served.Site(directory / name, args.old)
        clusters.append(site)
        site.open()
        for settled in False, True, True:
            time.sleep(2)
            sample = site.collect()
            samples += [sample] if settled else []
        site.close()
    served = {fact for fact in set.intersection(*samples) if not fact.endswith(" null")}
    source = release.source(args.build, args.release)
    facts = filter(Manual(source).teaches, served | surface_static.collect(args.old, source))
    for path, lines in (mixed.SURFACE, facts), (mixed.HEADER_NAMES, surface_static.header_names(source)):
        path.write_text("".join(line + "\n" for line in sorted(lines)))


def record_rollup(args, directory, clusters):
    cluster = Cluster(directory, args.old, count=4)
    clusters.append(cluster)
    recorded.save(directory, mixed.golden(args.release) / "rollup.tar.xz", stored_rollup.write(cluster, args.release))


def record_network(args, directory, clusters):
    cluster = stored_network.StoredCluster(directory, args.old)
    clusters.append(cluster)
    stored_network.write(cluster, killed=[4])
    # The mock rollup contains a real kernel.
    recorded.save(directory, mixed.golden(args.release) / "network.tar.xz", left_out=("mock/rollup", "mock/kernel*"))


def record_kernel(args, directory, _):
    shutil.copy(released_kernels.build_kernel(args.build, args.release + release.STAND_IN), directory / "kernel.wasm")
    recorded.save(directory, mixed.golden(args.release) / "kernel.tar.xz")


def record_stored(name, module, args, directory, _):
    commit = args.release + release.STAND_IN
    with recorded.Stage(directory, mixed.build_release(args.build, commit, [GUEST]), args.build, commit) as stage:
        module.write(stage)
    recorded.save(directory, mixed.golden(args.release) / f"{name}.tar.xz", left_out=getattr(module, "LEFT_OUT", ()))


PARTS = {"surface": record_surface, "rollup": record_rollup, "network": record_network, "kernel": record_kernel,
         **{name: functools.partial(record_stored, name, module)
            for name, module in (STORED | {"evm": stored_evm}).items()}}


def record(args, _, clusters):
    if {"surface", "rollup", "network"} & set(args.parts):
        args.old = mixed.build_release(args.build, args.release)
    mixed.golden(args.release).mkdir(exist_ok=True)
    for part in args.parts:
        with tempfile.TemporaryDirectory(ignore_cleanup_errors=True) as directory:  # stores may contain their path
            PARTS[part](args, pathlib.Path(directory), clusters)
        step(part)


def options(parser):
    parser.add_argument("release", choices=release.ALL)
    parser.add_argument("parts", nargs="+", choices=PARTS)


if __name__ == "__main__":
    main(__doc__, record, options)

#!/usr/bin/env python3
"""The image's parts, without a container engine: meson configures the files that .dockerignore leaves, the proxy serves
on a machine of 128 CPUs, and the health check fails without the proxy."""

import argparse
import fnmatch
import os
import pathlib
import shutil
import sys

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parent.parent / "cluster"))
from harness import EXPORT, HTTP, ROOT, TRANSACTIONS, Cluster, check, free_port_base, main, step, until
from proxy import is_open

HAPROXY = shutil.which("haproxy", path=os.environ["PATH"] + ":/usr/sbin")


def context_configures(cluster: Cluster) -> None:
    patterns = (ROOT / ".dockerignore").read_text().split()
    check(not any("/" in pattern or "!" in pattern for pattern in patterns), "this test reads only top-level patterns")
    context = cluster.directory / "context"
    context.mkdir()
    for path in ROOT.iterdir():
        if not any(fnmatch.fnmatch(path.name, pattern) for pattern in patterns):
            (context / path.name).symlink_to(path)
    cluster.run("meson", "setup", "--buildtype=release", cluster.directory / "configured", context, seconds=200)
    step("meson configures the build context")


def proxy_serves_on_a_large_machine(cluster: Cluster) -> None:
    base = free_port_base(13)
    places = {"EXPORT": base + 11, "TRANSACTIONS": base + 12, "EXPORT_NODE": cluster.port(1, EXPORT),
              "TRANSACTIONS_NODE": cluster.port(1, TRANSACTIONS)}
    environment = os.environ | {name: f"127.0.0.1:{port}" for name, port in places.items()}
    healthcheck = ["env", "ID=1", f"PORT_BASE={base}", f"READY_URL=http://127.0.0.1:{cluster.port(1, HTTP)}/readyz",
                   ROOT / "docker/healthcheck.sh"]
    cluster.run(*healthcheck, code=7)  # curl: connection refused

    # HAProxy's default on 128 CPUs. A later file overrides it.
    default = cluster.directory / "default.cfg"
    default.write_text("global\n    nbthread 64\n")
    proxy = cluster.spawn([HAPROXY, "-db", "-m", 512, "-f", default, "-f", ROOT / "docker/grpc-proxy.cfg"], "proxy",
                          environment=environment)
    until(lambda: is_open(base + 12), 20, lambda: f"the proxy listens: {proxy.tail()}")
    cluster.run(cluster.tool("dsn"), "submit", "--endpoint", f"127.0.0.1:{base + 12}", "--text", "proxied")
    threads = len(os.listdir(f"/proc/{proxy.child.pid}/task"))
    check(threads == 2, f"the proxy has {threads} threads")
    cluster.run(*healthcheck)
    step("the proxy serves with two threads, and the health check goes through it")


def test(args: argparse.Namespace, directory: pathlib.Path, clusters: list[Cluster]) -> None:
    cluster = Cluster(directory, args.build, count=1)
    clusters.append(cluster)
    if not HAPROXY:
        print("skipped: haproxy is not installed (scripts/setup.sh)")
        sys.exit(77)
    cluster.make_committee()
    cluster.start_all("--init")
    proxy_serves_on_a_large_machine(cluster)
    context_configures(cluster)


if __name__ == "__main__":
    main(__doc__, test)

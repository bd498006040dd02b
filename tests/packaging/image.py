#!/usr/bin/env python3
"""The image's parts, without a container engine: the build stage runs on the files that .dockerignore leaves, its
package has the programs of compose.yml, `make install` works from the same tree, the proxy serves on a machine of
128 CPUs, and the health check fails without the proxy. Compose's scripts make a member that serves only the client key.
The short form installs the existing build instead of building a second time."""

import argparse
import fnmatch
import os
import pathlib
import re
import shutil
import sys

import yaml

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[2]))
from first_use import builtin_kernel
from tests.lib.harness import (EXPORT, HTTP, ROOT, TRANSACTIONS, Cluster, check, free_port_base, main, step,
                                       until)
from tests.lib.short import IS_SHORT
from tests.lib.web import is_listening

HAPROXY = shutil.which("haproxy", path=os.environ["PATH"] + ":/usr/sbin")


def copy_context(target: pathlib.Path) -> None:
    patterns = (ROOT / ".dockerignore").read_text().split()
    check(not any("/" in pattern or "!" in pattern for pattern in patterns), "this test reads only top-level patterns")
    ignored = [name for pattern in patterns for name in fnmatch.filter(os.listdir(ROOT), pattern)]
    shutil.copytree(ROOT, target, symlinks=True, ignore=lambda folder, _: ignored if ROOT.samefile(folder) else [])


def build_stage(cluster: Cluster, context: pathlib.Path, source: pathlib.Path, stage: str) -> None:
    source.mkdir()
    for instruction, rest in re.findall(r"^([A-Z]+) (.*)", stage, re.MULTILINE):
        if instruction == "COPY":
            origin, folder = rest.split()
            (source / folder).mkdir(parents=True, exist_ok=True)
            cluster.run("cp", "-a", f"{context}/{origin}", source / folder)
        elif instruction == "RUN":
            run_in(cluster, source, rest)
        elif (instruction, rest) != ("ARG", "SOURCE_COMMIT"):
            check((instruction, rest) == ("WORKDIR", "/src"), f"this test cannot run {instruction} {rest}")
    check(not (source / "build/release/tests").exists(), "the image builds tests")
    step("the build stage runs on the build context")


def run_in(cluster: Cluster, source: pathlib.Path, command: str) -> None:
    """Without the git repository and the make around this test."""
    cluster.run("env", f"--chdir={source}", "--unset=MAKEFLAGS", f"GIT_CEILING_DIRECTORIES={source.parent}",
                "CCACHE_READONLY=1", "sh", "-c", command, seconds=200)


def image_builds(cluster: Cluster) -> None:
    context, source, image = (cluster.directory / name for name in ("context", "src", "image"))
    _, first, second = re.split(r"(?m)^FROM .*", (ROOT / "docker/Dockerfile").read_text().replace("\\\n", " "))
    copy_context(context)
    build_stage(cluster, context, source, first)
    for built, names in re.findall(r"^COPY (--from=build /src/)?(.*) \S+$", second, re.MULTILINE):
        for name in names.split():
            found = list((source if built else context).glob(name))
            check(len(found) == 1, f"COPY {name}: {found}")
            if built:
                cluster.run("dpkg-deb", "--extract", found[0], image)
    named = set(re.findall(r"\bdsn-[a-z]+", (ROOT / "docker/compose.yml").read_text()))
    check("dsn-observer" in named, f"compose.yml runs {named}")
    for program in named:
        cluster.run(image / "usr/bin" / program, "--version")

    run_in(cluster, source, "make install PREFIX=/opt/dsn DESTDIR=../staged")
    shutil.rmtree(source)


def installation_runs(cluster: Cluster) -> None:
    prefix = cluster.directory / "staged/opt/dsn"
    check("prefix=/opt/dsn\n" in next(prefix.rglob("dsn.pc")).read_text(), "dsn.pc has another prefix")
    builtin_kernel(cluster, ["env", f"--chdir={cluster.directory}", f"PATH={prefix}/bin"], "--block-time", "200ms")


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
    until(lambda: is_listening(base + 12), 20, lambda: f"the proxy listens: {proxy.tail()}")
    cluster.run(cluster.tool("dsn"), "submit", "--transactions-url", f"127.0.0.1:{base + 12}", "--text", "proxied")
    threads = len(os.listdir(f"/proc/{proxy.child.pid}/task"))
    check(threads == 2, f"the proxy has {threads} threads")
    cluster.run(*healthcheck)
    step("the proxy serves with two threads, and the health check goes through it")


def scripts_admit_the_client(cluster: Cluster) -> None:
    """With folders for the volumes, and with every port on loopback."""
    base, volumes = free_port_base(15), cluster.directory / "volumes"
    network, keys = volumes / "network", volumes / "keys"
    network.mkdir(parents=True)
    env = ["env", f"PATH={cluster.build}/cli:{cluster.build}/consensus/node:{os.environ['PATH']}"]
    make = [*env, "NODES=1", "HOST=127.0.0.1", f"NODE_UID={os.getuid()}", f"SHARED={network}", f"KEYS={keys}",
            f"DSN_PORT_BASE={base}", f"SHARE={cluster.build}/rollup-kernel", ROOT / "docker/make-network.sh"]
    cluster.run(*make)
    check(not list(volumes.rglob("*offline*")), "an offline key is in a volume")
    shutil.rmtree(keys / "client")  # as in the volumes of release 0.5.0
    (keys / "1/admitted").unlink()
    cluster.run(*make)
    key = (keys / "client/client-key").read_bytes()
    cluster.run(*make)
    check((keys / "client/client-key").read_bytes() == key, "another start has replaced the client key")

    env += ["ID=1", f"PORT_BASE={base}", f"READY_URL=http://127.0.0.1:{base + 14}/readyz"]
    listen = [f"--{name}-listen=127.0.0.1:{base + 10 + port}"
              for name, port in (("export", EXPORT), ("transactions", TRANSACTIONS), ("http", HTTP))]
    cluster.spawn([*env, f"COMMITTEE={network}/committee.json", f"KEYS={keys}/1", f"DATA={volumes}/data",
                   ROOT / "docker/run-node.sh", *listen], "compose-node")
    cluster.run_until(lambda done: done.returncode == 0, *env, ROOT / "docker/healthcheck.sh")
    client = yaml.safe_load((ROOT / "docker/compose.yml").read_text())["services"]["observer"]["environment"]
    paths = [f"{name}={volumes}{path.replace('/keys', '/keys/client')}"
             for name, path in client.items() if path[0] == "/"]
    for words in ["status"], ["submit", "--text", "hello"]:
        cluster.run_until(lambda done: done.returncode == 0, *env, *paths, "dsn", *words)
    cluster.run(*env, "dsn", "submit", "--text", "junk", "--transactions-url", f"127.0.0.1:{base + 12}", code=1)
    step("Compose's member serves the client key, and no stranger")


def test(args: argparse.Namespace, directory: pathlib.Path, clusters: list[Cluster]) -> None:
    cluster = Cluster(directory, args.build, count=1)
    clusters.append(cluster)
    if not HAPROXY:
        sys.exit("FAILED  haproxy is not installed (scripts/setup.sh)")
    cluster.make_committee()
    cluster.start_all("--init")
    proxy_serves_on_a_large_machine(cluster)
    scripts_admit_the_client(cluster)
    if IS_SHORT:
        cluster.run("env", f"DESTDIR={directory}/staged", "scripts/install.sh", args.build, "/opt/dsn")
    else:
        image_builds(cluster)
    installation_runs(cluster)


if __name__ == "__main__":
    main(__doc__, test)

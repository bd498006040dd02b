#!/usr/bin/env python3
"""A benchmark: the throughput of one gRPC stream from a distant client, directly or through the proxy, and the
node's memory. A relay on loopback adds the delay."""

import argparse
import json
import os
import pathlib
import shutil
import sys
import time

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[3]))
from tests.lib.harness import EXPORT, TRANSACTIONS, Cluster, Listener, Process, check, main, step, until
from tests.lib.slow_link import start_relay
from tests.cluster.node.proxy import MEMORY_KB_MAX

SIZE = 1000


def peak_kb(process: Process) -> int:
    status = pathlib.Path(f"/proc/{process.child.pid}/status").read_text(encoding="ascii")
    return next(int(line.split()[1]) for line in status.splitlines() if line.startswith("VmHWM"))


def test(args: argparse.Namespace, directory: pathlib.Path, clusters: list[Cluster]) -> None:
    if args.proxy and not shutil.which("haproxy", path=os.environ["PATH"] + ":/usr/sbin"):
        sys.exit("FAILED  haproxy is not installed (scripts/setup.sh)")
    cluster = Cluster(directory, args.build, count=args.nodes)
    clusters.append(cluster)
    cluster.make_committee()
    scheme, tls = "https" if args.proxy else "http", []
    if args.proxy:
        # On loopback only --admitted starts the proxy. A client key is for no relay's address, so the ports are open.
        cluster.admits_keys = True
        cluster.flags += ["--open-ports", "export,transactions"]
        authority = cluster.run(cluster.tool("dsn"), "committee", "authority", "--committee", cluster.committee,
                                "node-1")
        tls = ["--tls-ca", directory / "authority.pem"]
        tls[1].write_text(authority.stdout)
    cluster.start_all("--init")
    port = cluster.port(1, TRANSACTIONS)
    if args.round_trip:
        port = start_relay(port, args.round_trip / 1000)
    rate = ["--rate", args.rate] if args.rate else ["--max-rate"]
    done = cluster.run(cluster.tool("dsn-spammer"), "--transactions-url", f"{scheme}://127.0.0.1:{port}", *tls, *rate,
                       "--size", SIZE, "--connections", args.streams, "--duration", f"{args.seconds}s",
                       "--group", args.group, "--json")
    step(f"submitted {json.loads(done.stdout)['sent'] / args.seconds:.0f} tx/s")
    check(json.loads(done.stdout)["stream_errors"] == 0, "the node ended a stream")
    if args.export:
        sent = json.loads(done.stdout)["sent"]
        relay = start_relay(cluster.port(1, EXPORT), args.round_trip / 1000)
        begun = time.monotonic()
        listener = Listener(cluster, [f"{scheme}://127.0.0.1:{relay}"], *tls)
        until(lambda: listener.transactions >= sent, 60, "the listener has every transaction")
        step(f"exported {sent / (time.monotonic() - begun):.0f} tx/s")
    step(f"the node had at most {peak_kb(cluster.nodes[1]) // 1024} MB")
    check(peak_kb(cluster.nodes[1]) < MEMORY_KB_MAX, "the node had more than 512 MB")


def options(parser: argparse.ArgumentParser) -> None:
    parser.add_argument("--round-trip", type=int, default=100, help="milliseconds; 0: no relay")
    parser.add_argument("--rate", type=int, default=10000, help="transactions per second; 0: all that the node takes")
    parser.add_argument("--streams", type=int, default=1)
    parser.add_argument("--nodes", type=int, default=1)
    parser.add_argument("--group", type=int, default=100, help="transactions per message")
    parser.add_argument("--export", action="store_true", help="then read everything back over the same link")
    parser.add_argument("--seconds", type=int, default=8)
    parser.add_argument("--proxy", action="store_true", help="through HAProxy, with TLS")


if __name__ == "__main__":
    main(__doc__, test, options)

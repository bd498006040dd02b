#!/usr/bin/env python3
"""Four members without privileges, on distant hosts that begin with CUBIC and lose packets. The mesh, gRPC servers,
clients and the proxy change to BBR. The fourth host forbids that, which its status, its metrics, dsn status and dsn
doctor report."""

import os
import pathlib
import re
import shutil
import socket
import subprocess
import sys

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[3]))
from scripts.bench.regions import World
from scripts.bench.wide_area import SUBNET, WideArea, enter_private_network
from tests.lib.harness import EXPORT, HTTP, TRANSACTIONS, check, main, step, until

NO_RIGHTS = ["setpriv", "--bounding-set=-all", "--inh-caps=-all"]


class Unprivileged(World):
    def node_arguments(self, n, *flags):
        words, enter = super().node_arguments(n, *flags), self.network.inside(n)
        return [*enter, *NO_RIGHTS, *words[len(enter):]]


def can_run():
    with socket.socket() as probe:
        try:
            probe.setsockopt(socket.IPPROTO_TCP, socket.TCP_CONGESTION, b"bbr")
        except OSError:
            return False
    tunnel = ["unshare", "--net", "ip", "tuntap", "add", "probe", "mode", "tun"]
    return (os.geteuid() == 0 and all(map(shutil.which, ("unshare", "nsenter", "setpriv", "ip", "ss")))
            and subprocess.run(tunnel, check=False).returncode == 0)


def check_grpc(world, has_proxy):
    def start(host, tool, url, *flags):
        world.spawn([*world.network.inside(host), *NO_RIGHTS, world.tool(tool), "-e", url, *flags],
                    f"{tool}-{host}")

    def uses(host, side, member, port, peer):
        return set(world.network.algorithms(host, side, f":{world.port(member, port)}", "dst", world.host(peer)))

    start(3, "dsn-listener", world.url(1, EXPORT), "--quiet")
    start(1, "dsn-listener", world.url(1, EXPORT), "--quiet")
    start(3, "dsn-spammer", world.url(1, TRANSACTIONS), "--rate", 50, "--size", 8192)
    start(4, "dsn-spammer", world.url(4, TRANSACTIONS), "--rate", 50, "--size", 8192)
    for port in EXPORT, TRANSACTIONS:
        until(lambda port=port: uses(1, "sport", 1, port, 3) == uses(3, "dport", 1, port, 1) == {"bbr"}, 60,
              "gRPC uses BBR")
    until(lambda: uses(1, "sport", 1, EXPORT, 1), 60, "the near listener connects")
    check("bbr" not in uses(1, "sport", 1, EXPORT, 1) | uses(1, "dport", 1, EXPORT, 1), "a near connection has BBR")
    if has_proxy:
        # A route's algorithm would replace the listener's, which a system's default does not.
        world.run(*world.network.inside(2), "ip", "route", "change", SUBNET, "dev", "wan")
        start(4, "dsn-listener", world.url(2, EXPORT), "--quiet")
        until(lambda: uses(2, "sport", 2, EXPORT, 4) == {"bbr"}, 60, "the proxy uses BBR")
    step("both ends of a distant gRPC connection use BBR")


def check_reports(world):
    for n, algorithm in (1, "bbr"), (2, "bbr"), (4, "cubic"):
        peers = world.status(n)["peers"]
        check(all(peer["is_distant"] and peer["control_congestion"] == peer["bulk_congestion"] == algorithm
                  for peer in peers), f"member {n}: {peers}")
    until(lambda: all(peer["recent_lost_packets"] >= 20 for peer in world.status(4)["peers"]), 120, "losses count")
    metrics = world.fetch(4, "/metrics")
    check('dsn_link_congestion{peer="1",link="bulk",algorithm="cubic",distant="1"} 1' in metrics, metrics)
    lost, sent = (int(re.search(f'dsn_link_{name}_total{{peer="1",link="bulk"}} (.*)', metrics)[1])
                  for name in ("retransmissions", "packets"))
    check(0 < lost < sent / 2, f"{lost} of {sent} packets were retransmissions")

    names = ", ".join(f"{world.status(n)['name']} (cubic)" for n in (1, 2, 3))
    status = world.run(world.tool("dsn"), "status", "--committee", world.committee).stdout
    doctor = world.run(world.tool("dsn"), "doctor", "--committee", world.committee, "--key", world.home(4) / "key",
                       "--network-key", world.home(4) / "network-key", "--data-dir", world.data(4), "--http-listen",
                       f"{world.host(4)}:{world.port(4, HTTP)}", code=None).stdout
    for said in status, doctor:
        check(said.count("no BBR") == 1 and f"{names}; run modprobe tcp_bbr" in said, said)
        check("packets are lost" in said, said)
    check(len(re.findall("^note +links", doctor, re.MULTILINE)) == 2, doctor)
    step(status)


def test(args, directory, clusters):
    delays_ms = [[2 * (i != j) for j in range(4)] for i in range(4)]
    network = WideArea(args.build / "tests/cluster/relay", delays_ms, mbit=1000, loss_percent=2)
    world = Unprivileged(directory, args.build, network, 4)
    clusters += [world, network]
    world.open_ports()
    network.default_to_cubic()
    world.run(*network.inside(4), "ip", "route", "change", SUBNET, "dev", "wan", "congctl", "lock", "cubic")
    has_proxy = shutil.which("haproxy")
    for n in range(1, 5):
        world.start(n, "--init", *(["--grpc-proxy"] if n == 2 and has_proxy else []))
    until(lambda: all((status := world.status(n)) and all(peer["up"] for peer in status["peers"]) and status["ready"]
                      for n in range(1, 5)), 120, "all links are up")
    check_grpc(world, has_proxy)
    check_reports(world)


if __name__ == "__main__":
    if not can_run():
        print("SKIPPED: needs network namespaces, /dev/net/tun and BBR")
        sys.exit(77)
    enter_private_network()
    main(__doc__, test)

#!/usr/bin/env python3
"""Strangers at the gRPC port of a node behind docker/grpc-proxy.cfg: streams opened and reset in bulk, and messages
that are begun and never finished. The node's memory stays bounded, submissions and an export stream go on.
With --bare there is no proxy: the test must fail then."""

import contextlib
import os
import pathlib
import shutil
import socket
import struct
import sys
import threading
import time

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[3]))
from tests.lib import harness
from tests.lib.harness import EXPORT, TRANSACTIONS, Cluster, check, main, step, until
from tests.lib.http2_floods import ATTACKS, SETTINGS, frame

MEMORY_KB_MAX = 512 * 1024
SECONDS = 8
STRANGER = "127.0.0.2"  # the proxy bounds what an address may do


class Stranger(threading.Thread):
    """Attacks a port again and again until time is over."""

    def __init__(self, port, attack):
        super().__init__(daemon=True)
        self.port = port
        self.attack = attack
        self.ends = time.monotonic() + SECONDS
        self.count = 0

    def run(self):
        while time.monotonic() < self.ends:
            with contextlib.suppress(OSError), socket.create_connection(
                    ("127.0.0.1", self.port), 2, (STRANGER, 0)) as sock:
                settings = struct.pack(">HI", 4, (1 << 31) - 1)
                sock.sendall(b"PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n" + frame(SETTINGS, 0, 0, settings))
                threading.Thread(target=self.drain, args=[sock], daemon=True).start()
                self.attack(self, sock)
            time.sleep(0.01)

    @staticmethod
    def drain(sock):
        with contextlib.suppress(OSError):
            while True:
                try:
                    if not sock.recv(1 << 16):
                        return
                except TimeoutError:
                    pass


def memory_kb(process):
    with open(f"/proc/{process.child.pid}/status", encoding="ascii") as status:
        return next(int(line.split()[1]) for line in status if line.startswith("VmRSS"))


def under(cluster, listener, ports, name, attack):
    """Submissions one after the other while two strangers attack; how many were committed."""
    most, seen = 0, listener.last_id
    honest = cluster.submit([1], name, "--count", 100000)
    until(lambda: honest.acknowledged, 20, "a submission is committed")
    quiet = time.monotonic()
    before = len(honest.acknowledged)
    time.sleep(3 if harness.TIMED else 0.2)
    usual = (len(honest.acknowledged) - before) / (time.monotonic() - quiet)
    begun, before = time.monotonic(), len(honest.acknowledged)
    strangers = [Stranger(ports[1], attack) for _ in range(2)]
    for stranger in strangers:
        stranger.start()
    while any(stranger.is_alive() for stranger in strangers) and time.monotonic() < begun + 2 * SECONDS:
        most = max(most, memory_kb(cluster.nodes[1]))
        time.sleep(0.05)
    rate = (len(honest.acknowledged) - before) / (time.monotonic() - begun)
    step(f"{name}: {sum(s.count for s in strangers)} streams or frames; node 1 had {most // 1024} MB; submissions a second "
         f"{rate:.0f}, before {usual:.0f}; {len(honest.failed)} failed")
    listener.reach(seen + 100)
    honest.process.kill()
    check(most < MEMORY_KB_MAX, f"{name}: node 1 grew to {most // 1024} MB")
    check(rate > (usual / 5 if harness.TIMED else 0), f"{name}: submissions stood still: {rate:.1f} a second, {usual:.1f} before")


def test(args, directory, clusters):
    if not args.bare and not shutil.which("haproxy", path=os.environ["PATH"] + ":/usr/sbin"):
        sys.exit("FAILED  haproxy is not installed (scripts/setup.sh)")
    cluster = Cluster(directory, args.build, count=1)
    clusters.append(cluster)
    cluster.make_committee()
    cluster.start_all("--init", *([] if args.bare else ["--grpc-proxy"]))
    ports = [cluster.port(1, EXPORT), cluster.port(1, TRANSACTIONS)]
    listener = cluster.listen(1)
    for name, attack in ATTACKS.items():
        if args.only not in (None, name):
            continue
        under(cluster, listener, ports, name, attack)
    check(not listener.wrong, f"the export stream: {listener.wrong}")


def options(parser):
    parser.add_argument("--bare", action="store_true", help="without the proxy")
    parser.add_argument("--only", choices=ATTACKS, help="one attack")


if __name__ == "__main__":
    main(__doc__, test, options)

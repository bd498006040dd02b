#!/usr/bin/env python3
"""An observer with TLS on both sides keeps its connections to the sequencer, and notices when that has closed them.
Node.js keeps its connection to the observer during a pause.

With --measure N it makes N requests of each kind, also over plain HTTP, and prints the observer's CPU time for one."""

import argparse
import contextlib
import http.client
import os
import pathlib
import select
import socket
import socketserver
import ssl
import subprocess
import sys
import threading
import time
from typing import Any

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[3]))
from tests.lib.harness import Cluster, Process, check, free_port_base, main, step, until
from tests.lib.web import send

Request = tuple[str, bytes | None]


class Relay(socketserver.ThreadingTCPServer):
    """Counts the connections to a port."""

    daemon_threads = True

    def __init__(self, port: int) -> None:
        super().__init__(("127.0.0.1", 0), socketserver.BaseRequestHandler)
        self.port, self.accepted = port, 0
        threading.Thread(target=self.serve_forever, daemon=True).start()

    def finish_request(self, request: Any, _: object) -> None:
        self.accepted += 1
        with contextlib.suppress(OSError), socket.create_connection(("127.0.0.1", self.port)) as server:
            other = {request: server, server: request}
            for end in other:
                end.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
            while data := (ready := select.select(list(other), [], [])[0][0]).recv(65536):
                other[ready].sendall(data)


class Pair:
    """A sequencer and its observer."""

    def __init__(self, cluster: Cluster, scheme: str) -> None:
        self.cluster, self.scheme, self.base = cluster, scheme, free_port_base(4)
        certificate, key = cluster.directory / "server.pem", cluster.directory / "server.key"
        self.trust = ["--tls-ca", certificate] if scheme == "https" else []
        self.tls = ssl.create_default_context(cafile=certificate)
        self.flags = ["--committee", cluster.committee]
        self.flags += ["--tls-certificate", certificate, "--tls-key", key] if self.trust else []
        self.sequencer_url = f"{scheme}://127.0.0.1:{self.base + 2}"
        self.connection = (http.client.HTTPSConnection("127.0.0.1", self.base, context=self.tls) if self.trust else
                           http.client.HTTPConnection("127.0.0.1", self.base))
        self.start_sequencer()
        self.relay = Relay(self.base + 2)
        self.observer = cluster.spawn(
            [cluster.build / "observer/dsn-observer", *self.flags, *self.trust, "--http-port", self.base,
             "--export-listen", f"127.0.0.1:{self.base + 1}", "--data-dir", cluster.directory / f"observer-{scheme}",
             "--sequencer-url", f"{scheme}://127.0.0.1:{self.relay.server_address[1]}"], f"observer-{scheme}")
        until(lambda: send(f"{scheme}://127.0.0.1:{self.base}/v1/rollup", tls=self.tls).status == 200, 60,
              self.observer.tail)

    def start_sequencer(self) -> None:
        cluster = self.cluster
        self.sequencer: Process = cluster.spawn(
            [cluster.build / "sequencer/dsn-sequencer", *self.flags, "--rpc-port", self.base + 2, "--mock-rollup",
             "--mock-rollup-port", self.base + 3, "--block-time", "500ms",
             "--data-dir", cluster.directory / f"sequencer-{self.scheme}",
             "--kernel", cluster.build / "tests/kernel/wallets/payments.wasm"], f"sequencer-{self.scheme}")
        until(lambda: send(self.sequencer_url + "/v1/rollup", tls=self.tls).status == 200, 120, self.sequencer.tail)

    def requests(self) -> list[Request]:
        call = bytes.fromhex(self.cluster.run(
            self.cluster.tool("dsn"), "call", "--sequencer-url", self.sequencer_url, *self.trust, "--sign-only",
            "--sign-key", self.cluster.directory / "key", "--action",
            "pay 1 tez to tz1KqTpEZ7Yob7QbPE4Hy4Wo8fHG8LhKxZSx").stdout)
        return [("/v1/transactions", call), ("/v1/dry-run", call), ("/v1/state?path=/index", None),
                ("/v1/outcomes?limit=1", None), ("/v1/tables/balance", None)]

    def ask(self, request: Request, count: int) -> None:
        is_refused = request[0] == "/v1/transactions"  # by the sequencer's check, because the key has no funds
        for _ in range(count):
            self.connection.request("POST" if request[1] else "GET", *request)
            answer = self.connection.getresponse()
            body = answer.read()
            check(answer.status == (422 if is_refused else 200), f"{request[0]}: {answer.status} {body!r}")


def keeps_connections(pair: Pair) -> None:
    requests = pair.requests()
    for request in requests:
        before = pair.relay.accepted
        pair.ask(request, 40)
        check((new := pair.relay.accepted - before) < 10, f"{request[0]}: {new} new connections")
    step("requests of each kind use the connections of earlier ones")

    pair.sequencer.child.terminate()
    pair.sequencer.wait(60)
    pair.start_sequencer()
    pair.connection.close()  # the observer may have found it idle
    pair.ask(requests[1], 1)
    step("the first POST after the sequencer's restart does not go into a closed connection")


def node_keeps_its_connection(pair: Pair) -> None:
    relay = Relay(pair.base)
    ask = f"await (await fetch('https://127.0.0.1:{relay.server_address[1]}/v1/rollup')).json();"
    pause = "await new Promise((wake) => setTimeout(wake, 5500));"  # Node's own limit is 4 s
    subprocess.run(["node", "--input-type=module", "-e", ask + pause + ask], check=True, timeout=120,
                   env={**os.environ, "NODE_EXTRA_CA_CERTS": str(pair.cluster.directory / "server.pem")})
    check(relay.accepted == 1, f"Node made {relay.accepted} connections for two requests")
    step("Node's request after a pause needs no handshake")


def measure(pairs: list[Pair], count: int) -> None:
    """In turns of 20, because the machine's speed varies."""
    for requests in zip(*(pair.requests() for pair in pairs), strict=True):
        seconds = [0.0] * len(pairs)
        for _ in range(0, count, 20):
            for number, pair in enumerate(pairs):
                clock = ~pair.observer.child.pid << 3 | 2  # as clock_getcpuclockid(3)
                before = time.clock_gettime(clock)
                pair.ask(requests[number], 20)
                seconds[number] += time.clock_gettime(clock) - before
        plain, secure = (1e6 * each / count for each in seconds)
        print(f"{requests[0][0]:22} http {plain:4.0f} us, https {secure:4.0f} us, ratio {secure / plain:.2f}")


def test(args: argparse.Namespace, directory: pathlib.Path, clusters: list[Cluster]) -> None:
    clusters.append(cluster := Cluster(directory, args.build, 1))
    cluster.make_committee()
    cluster.start_all("--init")
    cluster.run(cluster.tool("dsn"), "keygen", "--output", directory / "key")
    cluster.run(cluster.build / "tests/lib/make_certificate", directory / "server.pem", directory / "server.key",
                "IP:127.0.0.1")
    (directory / "server.key").chmod(0o600)
    if args.measure:
        measure([Pair(cluster, "http"), Pair(cluster, "https")], args.measure)
    else:
        keeps_connections(pair := Pair(cluster, "https"))
        node_keeps_its_connection(pair)


if __name__ == "__main__":
    main(__doc__, test, lambda parser: parser.add_argument("--measure", type=int, default=0))

#!/usr/bin/env python3
"""A node that admits keys runs HAProxy itself. TLS, tokens, reloading and limits by address
work through it, and the proxy lives as long as the node."""

import argparse
import contextlib
import os
import pathlib
import re
import resource
import shutil
import signal
import socket
import ssl
import struct
import sys

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[3]))
from tests.lib.harness import EXPORT, TRANSACTIONS, Cluster, check, is_over, main, step, until
from tests.cluster.node.access import OPERATOR, Files
from tests.cluster.node.proxy import SETTINGS, frame

MAX_CONCURRENT_STREAMS, INITIAL_WINDOW_SIZE = 3, 4


def proxies(cluster: Cluster) -> list[int]:
    found = cluster.run("pgrep", "--parent", cluster.nodes[1].child.pid, code=None)
    return [int(pid) for pid in found.stdout.split()]


def submit_from(cluster: Cluster, files: Files, source: str, claimed: str = "127.0.0.9") -> int:
    """Submits 100 kB from the address `source`, and returns the gRPC status."""
    message = b"\x0a\xa0\x8d\x06" + bytes(100_000)
    files.path("message").write_bytes(b"\0" + len(message).to_bytes(4, "big") + message)
    done = cluster.run("curl", "-sk", "--http2", "--interface", source, "-D", "-", "-o", os.devnull,
                       "-H", "content-type: application/grpc", "-H", "te: trailers",
                       "-H", f"authorization: Bearer {OPERATOR}", "-H", f"dsn-client-address: {claimed}",
                       "--data-binary", f"@{files.path('message')}",
                       cluster.url(1, TRANSACTIONS) + "/narwhal.Transactions/SubmitTransaction")
    return int(re.findall(r"grpc-status: (\d+)", done.stdout)[0])


def limits_suit_a_distant_client(cluster: Cluster, files: Files) -> None:
    context = ssl.create_default_context(cafile=files.path("1.pem"))
    context.set_alpn_protocols(["h2"])
    plain = socket.create_connection(("127.0.0.1", cluster.port(1, TRANSACTIONS)))
    with context.wrap_socket(plain, server_hostname="127.0.0.1") as secure, secure.makefile("rb") as frames:
        secure.sendall(b"PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n" + frame(SETTINGS, 0, 0))
        settings = dict(struct.iter_unpack(">HI", frames.read(int.from_bytes(frames.read(9)[:3], "big"))))
    check(settings[MAX_CONCURRENT_STREAMS] >= 500, f"too few calls for 2,000 a second of 250 ms each: {settings}")
    check(settings[INITIAL_WINDOW_SIZE] >= 2_000_000, f"too small a window: {settings}")


def reloading_keeps_streams(cluster: Cluster, files: Files) -> None:
    listener = cluster.listen(1, flags=files.client_flags("reader"))
    until(lambda: listener.transactions == 2, 30, "the listener has both transactions")
    files.copy(2)
    cluster.nodes[1].signal(signal.SIGHUP)
    until(lambda: ssl.get_server_certificate(("127.0.0.1", cluster.port(1, EXPORT))) == files.path("2.pem").read_text(),
          30, "the proxy shows the new certificate")
    check(submit_from(cluster, files, "127.0.0.4") == 0, "a submission after the reload")
    until(lambda: listener.transactions == 3, 30, "the stream under the old certificate continues")
    listener.stop()
    until(lambda: len(proxies(cluster)) == 1, 30, "the old proxy exits after its last call")
    step("a new certificate applies to new connections")


def strangers_leave_room(cluster: Cluster) -> None:
    """127.0.0.3 has had a call admitted."""
    def is_cut(source: str) -> bool:
        with socket.create_connection(port, 60, (source, 0)) as plain:
            try:
                ssl._create_unverified_context().wrap_socket(plain).close()
            except OSError:
                return True
        return False

    resource.setrlimit(resource.RLIMIT_NOFILE, (resource.getrlimit(resource.RLIMIT_NOFILE)[1],) * 2)
    port = "127.0.0.1", cluster.port(1, TRANSACTIONS)
    with contextlib.ExitStack() as idle:
        for n in range(1600):
            with contextlib.suppress(ConnectionResetError):
                idle.enter_context(socket.create_connection(port, 60, (f"127.0.1.{1 + n % 8}", 0)))
        until(lambda: is_cut("127.0.2.1"), 30, "the strangers have filled their part")
        check(not is_cut("127.0.0.3"), "an admitted client gets no connection")
    until(lambda: not is_cut("127.0.2.1"), 30, "the strangers have left")
    for path, *flags in (("/healthz", "-d", "x"), ("/grpc.reflection.", "-d", "x"), ("/healthz", "-HX: " + "x" * 9000),
                         ("/healthz?" + "x" * 9000,)):
        done = cluster.run("curl", "-sk", "-XGET", *flags, "-w", "%{http_code}", "-o", os.devnull,
                           cluster.url(1, EXPORT) + path)
        check(done.stdout == "400", f"a GET of {path} that may have a body reaches the node: {done.stdout}")
    step("idle strangers do not keep an admitted client out")


def a_failing_proxy_stops_the_start(cluster: Cluster, files: Files) -> None:
    files.write("haproxy", '#!/bin/sh\n[ "$1" = -v ] || exit 3\n', 0o700)
    done = cluster.run("env", f"PATH={cluster.directory}", *cluster.node_arguments(1), code=1)
    check("haproxy exited with code 3" in done.stderr, done.stderr)
    step("a node does not start without its proxy")


def test(args: argparse.Namespace, directory: pathlib.Path, clusters: list[Cluster]) -> None:
    if not shutil.which("haproxy", path=os.environ["PATH"] + ":/usr/sbin"):
        sys.exit("FAILED  haproxy is not installed (scripts/setup.sh)")
    cluster = Cluster(directory, args.build, count=1)
    clusters.append(cluster)
    cluster.make_committee()
    files = Files(cluster)
    os.environ["DSN_ADMITTED"] = str(cluster.home(1) / "admitted")
    cluster.tls, cluster.token = ssl.create_default_context(cafile=files.path("1.pem")), OPERATOR
    cluster.start_all("--init", *files.server_flags(), "--limit-address-bytes", 100)
    check(len(proxies(cluster)) == 1, "the node runs no proxy")
    limits_suit_a_distant_client(cluster, files)

    check(submit_from(cluster, files, "127.0.0.2") == 0, "the first submission of an address")
    check(submit_from(cluster, files, "127.0.0.2", claimed="127.0.0.8") == 8, "a forged header avoids the limit")
    check(submit_from(cluster, files, "127.0.0.3") == 0, "two addresses share a limit")
    step("limits apply to the client's address")
    strangers_leave_room(cluster)
    reloading_keeps_streams(cluster, files)

    killed = proxies(cluster)[0]
    os.kill(killed, signal.SIGKILL)
    until(lambda: is_over(killed), 30, "the proxy is dead")
    check(submit_from(cluster, files, "127.0.0.5") == 0, "a submission after the proxy was killed")
    last = proxies(cluster)[0]
    cluster.kill9(1)
    until(lambda: is_over(last), 30, "the proxy dies with the node")
    step("the proxy is restarted, and dies with the node")
    a_failing_proxy_stops_the_start(cluster, files)

    cluster.tls = None
    del os.environ["DSN_ADMITTED"]
    cluster.start_all("--export-listen", "127.0.0.1:0", "--transactions-listen", "127.0.0.1:0")
    check(not proxies(cluster), "a node behind its operator's proxy runs a second one")


if __name__ == "__main__":
    main(__doc__, test)

"""Observer replicas, HAProxy in front of them, and a link that a test can pause or corrupt."""

import contextlib
import http.client
import json
import shutil
import socket
import threading

from tests.lib.harness import EXPORT, ROOT, free_port_base, until
from tests.lib.observer import Observer

HAPROXY = shutil.which("haproxy") or "/usr/sbin/haproxy"


class Link:
    """A TCP relay to a port on loopback. `change` maps what the server sends; None closes the connection."""

    def __init__(self, port, change=bytes):
        self.port, self.change = port, change
        self.flows = threading.Event()
        self.flows.set()
        self.listener = socket.create_server(("127.0.0.1", 0))
        self.url = f"http://127.0.0.1:{self.listener.getsockname()[1]}"
        threading.Thread(target=self.accept, daemon=True).start()

    def accept(self):
        while True:
            client, _ = self.listener.accept()
            with contextlib.suppress(OSError):
                server = socket.create_connection(("127.0.0.1", self.port))
                for ends in (client, server, bytes), (server, client, self.change):
                    threading.Thread(target=self.copy, args=ends, daemon=True).start()

    def copy(self, source, sink, change):
        with contextlib.suppress(OSError):
            while data := change(source.recv(1 << 16)):
                self.flows.wait()
                sink.sendall(data)
        with contextlib.suppress(OSError):
            sink.shutdown(socket.SHUT_RDWR)


def request(port, path, body=None):
    """(status, token, JSON or text) on a new connection; status 0 if nobody answers."""
    with contextlib.closing(http.client.HTTPConnection("127.0.0.1", port, timeout=120)) as connection:
        try:
            connection.request("GET" if body is None else "POST", path, body)
            reply = connection.getresponse()
            text = reply.read().decode()
        except OSError:
            return 0, None, ""
        return reply.status, reply.getheader("DSN-Seen"), json.loads(text) if text.startswith("{") else text


class Replica(Observer):
    """It follows member 1 through its own link."""

    def __init__(self, cluster, name, port, *flags):
        self.link = Link(cluster.port(1, EXPORT))
        self.export_url = f"http://127.0.0.1:{port + 1}"
        super().__init__(
            cluster,
            name,
            port,
            "--replica",
            "--export-url",
            self.link.url,
            "--trusted-proxy",
            "127.0.0.0/8",
            *flags,
        )

    def wait_ready(self):
        until(lambda: self.ask("/readyz")[0] == 200, 30, lambda: f"{self.name}: {self.ask('/readyz')}")
        return self

    def count(self, name):
        return float(self.get("/metrics").split(f"\ndsn_observer_reads_{name}_total ")[1].split()[0])


def fetch_command(cluster, name, urls, *flags):
    return [
        cluster.tool("dsn"),
        "snapshot",
        "fetch",
        "--committee",
        cluster.committee,
        "--data-dir",
        cluster.directory / name,
        "--export-url",
        ",".join(urls),
        *flags,
    ]


def balance(cluster, ports, checks=True):
    """The port of a new HAProxy with the shipped rules. Without `checks` it keeps using a replica that is behind."""
    port, path = free_port_base(1), cluster.new_file("haproxy", ".cfg")
    rules = (ROOT / "docker/observers.cfg").read_text().split("    server replica-1")[0].replace(":8000", f":{port}")
    path.write_text(
        rules + "".join(f"    server at-{at} 127.0.0.1:{at} {'' if checks else 'no-check'}\n" for at in ports)
    )
    process = cluster.spawn([HAPROXY, "-db", "-f", path], path.stem)
    until(lambda: request(port, "/healthz")[0] == 200, 30, process.tail)
    return port

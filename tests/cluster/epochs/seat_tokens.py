#!/usr/bin/env python3
"""An observer with a token follows a committee of two, whose ports only record what comes. The elected member gets
requests on each port and never the token. The other, whose name only resembles a seat's, gets the token on each.
`dsn snapshot export` gives it only to an appointed member that its URL names."""

import contextlib
import json
import os
import pathlib
import socketserver
import sys
import threading

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[3]))
from tests.lib.harness import Cluster, check, free_port_base, main, step, until
from tests.lib.observer import Observer

TOKEN = b"a-token-for-members-0123456789"
REQUESTS = {"http": b"GET /status", "export": b"/exporter.Exporter/Export", "transactions": b"/dsn.Transactions/Submit"}
SETTINGS = bytes([0, 0, 0, 4, 0, 0, 0, 0, 0])  # of HTTP/2, for which gRPC waits


class Port(socketserver.ThreadingTCPServer):
    daemon_threads = True

    def __init__(self, kind):
        super().__init__(("127.0.0.1", 0), None)
        self.kind, self.received = kind, b""
        threading.Thread(target=self.serve_forever, daemon=True).start()

    def finish_request(self, request, _address):
        """Hangs up after a request, or when none comes."""
        received = b""
        request.settimeout(1)
        with contextlib.suppress(OSError):
            request.sendall(b"" if self.kind == "http" else SETTINGS)
            while REQUESTS[self.kind] not in received and (data := request.recv(1 << 16)):
                received += data
        self.received += received


def new_ports(cluster):
    """Returns those of the elected member and of the appointed one."""
    committee, ports = json.loads(cluster.committee.read_text()), []
    for member, end in zip(committee["authorities"], (32, 31), strict=True):
        member["name"] = "seat-" + member["key"][:end]
        member.pop("offline_key", None)
        ports.append([Port(kind) for kind in REQUESTS])
        member.update({f"{port.kind}_address": f"127.0.0.1:{port.server_address[1]}" for port in ports[-1]})
    committee["authorities"][0]["stake"] = 3  # or it would get no transactions
    cluster.committee.write_text(json.dumps(committee))
    return ports


def export_recipients(cluster, token, names_member):
    """Whether the elected and the appointed member get the token from an export whose URL may name the latter."""
    members = new_ports(cluster)
    endpoint = members[1][1] if names_member else Port("export")
    export = cluster.spawn([cluster.tool("dsn"), "snapshot", "export", "--committee", cluster.committee, "--token-file",
                            token, "--export-url", f"http://127.0.0.1:{endpoint.server_address[1]}"], "export")
    until(lambda: TOKEN in endpoint.received and all(ports[0].received for ports in members), 60, export.tail)
    export.kill()
    return [TOKEN in ports[0].received for ports in members]


def test(args, directory, clusters):
    cluster = Cluster(directory, args.build, 2)
    clusters.append(cluster)
    cluster.make_committee()
    token = directory / "token"
    token.touch(0o600)
    token.write_bytes(TOKEN)
    check(export_recipients(cluster, token, False) == [False, False], "the export's token goes to an unnamed member")
    check(export_recipients(cluster, token, True) == [False, True], "the export's token at the named member")
    elected, appointed = new_ports(cluster)
    observer = Observer(cluster, "observer", free_port_base(2), "--node-token-file", token)

    def unasked():
        observer.ask("/v1/transactions", os.urandom(8))  # the same bytes would only be asked for again
        return [port.kind for port in elected + appointed if REQUESTS[port.kind] not in port.received]

    until(lambda: not unasked(), 60, lambda: f"every port is asked, but for {unasked()}")
    for port in appointed:
        check(TOKEN in port.received, f"no token at the appointed member's port {port.kind}")
    for port in elected:
        check(TOKEN not in port.received, f"a token at the elected member's port {port.kind}")
    step("only the appointed member gets the token")

    elected, appointed = new_ports(cluster)
    url = f"http://127.0.0.1:{Port('export').server_address[1]}"
    cluster.spawn(cluster.observer_command(directory / "named", free_port_base(2), "--node-token-file", token,
                                           "--export-url", url, "--transactions-url", url), "named")
    until(lambda: appointed[0].received, 60, "the observer asks for the member's status")
    check(TOKEN not in appointed[0].received, "an observer with URLs sends its token to another member")


if __name__ == "__main__":
    main(__doc__, test)

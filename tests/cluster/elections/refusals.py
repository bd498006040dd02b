#!/usr/bin/env python3
"""An elected member's transaction port answers INVALID_ARGUMENT to everything.

In a guarded network, the sequencer, the observer and libdsn never send it a transaction, although the founders stop
in turn and then all together. In a network of elected members only, they get every transaction ordered once, with a
true receipt, and `dsn submit` refuses a false one. A false status of that member does not fail `dsn snapshot
export`."""

import http.server
import json
import pathlib
import socketserver
import sys
import threading

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[3]))
from tests.lib.harness import EXPORT, TRANSACTIONS, Cluster, check, free_port_base, main, step, until
from tests.lib.observer import Observer
from tests.lib.web import ask

DATA, HEADERS, SETTINGS, PING = 0, 1, 4, 6  # frames of HTTP/2
ACK, END_OF_HEADERS, END_OF_CALL = 1, 4, 5
PREFACE_BYTES = 24
GREETING = {":status": "200", "content-type": "application/grpc"}
REFUSAL = {**GREETING, "grpc-status": "3", "grpc-message": "refused"}
DSN_OK, DSN_INVALID, DSN_REFUSED = 0, -1, -2


def header_block(fields):
    return b"".join(b"\0" + b"".join(bytes([len(text)]) + text.encode() for text in field) for field in fields.items())


class RefusingPort(socketserver.ThreadingTCPServer):
    daemon_threads = True

    def __init__(self):
        super().__init__(("127.0.0.1", 0), None)
        self.address, self.calls = f"127.0.0.1:{self.server_address[1]}", 0
        self.receipt = None  # if set, it answers with this message instead
        threading.Thread(target=self.serve_forever, daemon=True).start()

    def handle_error(self, request, client_address):
        """Clients hang up at any time."""

    def finish_request(self, request, _address):
        def send(kind, flags, stream=bytes(4), payload=b""):
            request.sendall(len(payload).to_bytes(3, "big") + bytes([kind, flags]) + stream + payload)

        source = request.makefile("rb")
        source.read(PREFACE_BYTES)
        send(SETTINGS, 0)
        while len(frame := source.read(9)) == 9:
            kind, flags, payload = frame[3], frame[4], source.read(int.from_bytes(frame[:3], "big"))
            if kind == HEADERS:
                self.calls += 1
                if self.receipt:
                    send(HEADERS, END_OF_HEADERS, frame[5:], header_block(GREETING))
                    send(DATA, 0, frame[5:], len(self.receipt).to_bytes(5, "big") + self.receipt)
                send(HEADERS, END_OF_CALL, frame[5:], header_block({"grpc-status": "0"} if self.receipt else REFUSAL))
            elif kind in (SETTINGS, PING) and not flags & ACK:
                send(kind, ACK, payload=payload if kind == PING else b"")


class FalseStatus(http.server.BaseHTTPRequestHandler):
    def do_GET(self):
        self.send_response_only(200)
        self.end_headers()
        self.wfile.write(json.dumps({"ready": True, "preblock_index": 10**9}).encode())


class Network:
    """The last member has only the refusing port and a false status. The others run."""

    def __init__(self, directory, build, clusters, stakes, founders):
        directory.mkdir()
        self.cluster = cluster = Cluster(directory, build, len(stakes))
        clusters.append(cluster)
        cluster.make_committee()
        self.liar, self.sent, self.places = RefusingPort(), 0, {}
        file = json.loads(cluster.committee.read_text())
        for member, stake in zip(file["authorities"], stakes, strict=True):
            member["stake"] = stake
        for member in file["authorities"][founders:]:
            member["name"] = "seat-" + member["key"][:32]
            del member["offline_key"]
        file["authorities"][-1]["transactions_address"] = self.liar.address
        status = http.server.ThreadingHTTPServer(("127.0.0.1", 0), FalseStatus)
        threading.Thread(target=status.serve_forever, daemon=True).start()
        file["authorities"][-1]["http_address"] = f"127.0.0.1:{status.server_address[1]}"
        cluster.committee.write_text(json.dumps(file))
        cluster.count -= 1
        cluster.start_all("--init")

    def start_clients(self, urls):
        """All three are given these transaction ports."""
        cluster, port = self.cluster, free_port_base(3)
        self.urls = ",".join(urls)
        self.sequencer = cluster.spawn(
            [cluster.build / "sequencer/dsn-sequencer", "--committee", cluster.committee, "--mock-rollup",
             "--mock-rollup-port", 0, "--rpc-port", port, "--export-url", cluster.url(1, EXPORT),
             "--transactions-url", self.urls], "sequencer")
        self.observer = Observer(cluster, "observer", port + 1, "--transactions-url", self.urls)
        self.servers = {"sequencer": f"http://127.0.0.1:{port}", "observer": f"http://127.0.0.1:{port + 1}"}
        until(lambda: ask(self.servers["sequencer"] + "/readyz")[0] == 200, 60, self.sequencer.tail)

    def submit(self, client):
        """Whether a new transaction got a receipt. No client may call it invalid."""
        self.sent += 1
        text = f"{client}-{self.sent}"
        if client == "libdsn":
            probe = self.cluster.build / "tests/clients_c/libdsn_probe"
            words = self.cluster.run("env", "PROBE_ONCE=1", probe, self.cluster.committee, "submit", text, self.urls,
                                     50_000).stdout.split()
            check(int(words[1]) not in (DSN_INVALID, DSN_REFUSED), f"libdsn: {words}")
            if int(words[1]) == DSN_OK:
                self.places[words[4]] = int(words[2]), int(words[3])
            return int(words[1]) == DSN_OK
        code, answer = ask(self.servers[client] + "/v1/transactions", text.encode())
        check(code in (200, 429, 503, 504), f"{client}: {code} {answer}")
        if code == 200:
            receipt = json.loads(answer)["receipt"]
            check(receipt, f"{client} withholds an honest member's receipt: {answer}")
            self.places[receipt["hash"]] = receipt["index"], receipt["position"]
        return code == 200

    def submit_everywhere(self):
        for client in *self.servers, "libdsn":
            until(lambda client=client: self.submit(client), 60, f"{client} takes a transaction")

    def check_receipts(self):
        for name, place in self.places.items():
            found = until(lambda name=name: self.observer.ask(f"/v1/transactions/{name}")[1].get("places"), 60, name)
            check([(each["preblock"], each["position"]) for each in found] == [place], f"{found}; expected {place}")


def founders_restart(directory, build, clusters):
    network = Network(directory / "guarded", build, clusters, [3, 3, 3, 3, 1], founders=4)
    cluster, founders = network.cluster, range(1, 5)
    cluster.set_lanes(2)  # a client that names its servers uses the members only after a handover
    network.start_clients([cluster.url(1, TRANSACTIONS)])
    until(lambda: "epoch 1" in network.observer.process.log.read_text(), 60, "the observer has the handover")
    for founder in founders:
        network.submit_everywhere()
        cluster.kill9(founder)
        network.submit_everywhere()
        cluster.start(founder)
        cluster.wait_ready()
    cluster.kill9(*founders)
    check(not any(network.submit(client) for client in (*network.servers, "libdsn")), "a receipt without members")
    cluster.start_all()
    network.submit_everywhere()
    check(network.liar.calls == 0, f"the elected member got {network.liar.calls} transactions")
    network.check_receipts()
    cluster.close()
    step("no client turns to the elected member while founders restart")


def false_receipt(network):
    cluster = network.cluster
    command = cluster.tool("dsn"), "submit", "--committee", cluster.committee, "--timeout", "50s", "--transactions-url"
    cluster.run(*command, cluster.url(1, TRANSACTIONS), "--text", "true")
    network.liar.receipt = bytes([2 << 3, 1, 4 << 3, 3])  # committed in pre-block 1
    done = cluster.run(*command, f"http://{network.liar.address}", "--text", "false", code=1)
    check("the receipt is false" in done.stderr and not done.stdout, f"{done}")
    step("dsn submit prints only the true receipt")


def only_elected_members(directory, build, clusters):
    network = Network(directory / "open", build, clusters, [1] * 4, founders=0)
    network.start_clients([f"http://{network.liar.address}", network.cluster.url(1, TRANSACTIONS)])
    for _ in range(3):
        network.submit_everywhere()
    network.check_receipts()
    for process in network.sequencer, network.observer.process:
        check(f"{network.liar.address}: refused a transaction that another member took" in process.log.read_text(),
              process.tail())
    step("every client overrules a false refusal, and the servers log it")
    false_receipt(network)
    cluster = network.cluster
    cluster.run(cluster.tool("dsn"), "snapshot", "export", "--committee", cluster.committee, "--export-url",
                cluster.url(1, EXPORT), "--output", cluster.new_file("export", ""))
    step("an export ends although the member names a later pre-block")


def test(args, directory, clusters):
    founders_restart(directory, args.build, clusters)
    only_elected_members(directory, args.build, clusters)


if __name__ == "__main__":
    main(__doc__, test)

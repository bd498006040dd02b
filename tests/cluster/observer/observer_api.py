#!/usr/bin/env python3
"""An observer's API: the manual's examples as they stand there; and what goes wrong at its edges: a transaction with more places
than an answer holds, more streams than may be, a member that takes a transaction and says nothing, one that lies about its DAG."""

import concurrent.futures
import contextlib
import hashlib
import http.server
import json
import os
import pathlib
import re
import resource
import signal
import socket
import subprocess
import sys
import threading

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[3]))
from tests.lib.harness import HTTP, PATIENCE, Cluster, check, main, step, until
from tests.lib.observer import Events, Observer
from tests.lib.web import send

DOCS = pathlib.Path(__file__).resolve().parents[3] / "docs"


def name_of(transaction):
    return hashlib.blake2b(transaction, digest_size=32).hexdigest()


def examples_of_the_manual(cluster, observer):
    """Commands behind `$`, and below each what it prints; `...` stands for anything."""
    text = (DOCS / "reference/http.md").read_text()
    examples = re.findall(r"^    \$ (curl (?:.*\|\n)?.*)\n((?:    [^$].*\n)+)", text, re.MULTILINE)
    check(len(examples) >= 5, f"examples: {examples}")
    environment = dict(os.environ, PATH=f"{cluster.tool('dsn').parent}:{os.environ['PATH']}", HASH=name_of(b"hello"))
    for command, shown in examples:
        done = subprocess.run(command.replace(":64000", f":{observer.port}"), shell=True, cwd=cluster.committee.parent,
                              env=environment, capture_output=True, text=True, timeout=60 * PATIENCE, check=False)
        pattern = ".*".join(map(re.escape, "".join(shown.split()).split("...")))
        check(re.fullmatch(pattern, "".join(done.stdout.split())), f"{command}\nprints {done.stdout}{done.stderr}\nnot {shown}")
        until(lambda: observer.last() >= 1, 30, "the observer has it")
    step(f"{len(examples)} examples of the manual print what it shows")


def what_never_changes_has_a_tag(cluster, observer):
    url = f"http://127.0.0.1:{observer.port}/v1/transactions/{name_of(b'hello')}/proof"
    for tag, code in ((send(url).headers["ETag"], "304"), ('"other"', "200")):
        done = cluster.run("curl", "-so", "/dev/null", "-w", "%{http_code}", "-H", f"If-None-Match: {tag}", url)
        check(done.stdout == code, f"{tag}: {done.stdout}")


def more_places_than_an_answer_holds(cluster, observer):
    path = f"/v1/transactions/{name_of(b'often')}"
    with concurrent.futures.ThreadPoolExecutor(16) as pool:
        receipts = [sent["receipt"] for _, sent in pool.map(lambda _: observer.ask("/v1/transactions", b"often"), range(130))]
    promised = sorted((receipt["index"], receipt["position"]) for receipt in receipts)
    until(lambda: observer.last() >= promised[-1][0], 30, "the observer has them")
    first = observer.get(path)
    rest = observer.get(path + "?after={after}&position={position}".format(**first["next"]))
    found = [(place["preblock"], place["position"]) for place in first["places"] + rest["places"]]
    check(found == promised and rest["next"] is None, f"at {found}, not {promised}")
    observer.get(f"{path}/proof?after={promised[-1][0] - 1}")
    file = cluster.directory / "receipt.json"
    file.write_text(json.dumps(receipts[0]))
    cluster.run(cluster.tool("dsn"), "verify-receipt", "--committee", cluster.committee, file)
    step("130 places of one transaction, as its signed receipts say")


def streams_lock_nobody_out(observer):
    streams = []
    for _ in range(193):
        streams.append(socket.create_connection(("127.0.0.1", observer.port), timeout=60))
        streams[-1].sendall(f"GET /v1/transactions/{'00' * 32}/events HTTP/1.1\r\nHost: localhost\r\n\r\n".encode())
        streams[-1].recv(1)
    check(b" 503 " in streams[-1].recv(4096), "a stream above the limit gets no status")
    check(observer.get("/healthz"), "streams have taken all connections")
    for stream in streams:
        stream.close()
    until(lambda: "\ndsn_observer_listeners 0\n" in observer.get("/metrics"), 30, "those who have left are forgotten")
    step("streams leave place for requests, and end with their clients")


def a_silent_member_gets_nothing_executed_twice(cluster, observer):
    silent = cluster.nodes[observer.ask("/v1/transactions", b"whose turn")[1]["receipt"]["signer"] + 1]
    silent.signal(signal.SIGSTOP)
    code, said = observer.ask("/v1/transactions", b"once")
    check((code, said.get("code")) == (504, "uncertain"), f"what one member has was given to another: {code} {said}")
    check(observer.ask("/v1/transactions", b"next")[0] == 200, "the next transaction goes to another member")
    silent.signal(signal.SIGCONT)
    cluster.wait_ready()
    step("what a silent member got is sent to no other, and the client is told so")


class Liar(http.server.BaseHTTPRequestHandler):
    """A member's HTTP port, at the end of all time."""
    asked = 0

    def do_GET(self):  # pylint: disable=invalid-name
        Liar.asked += self.path.startswith("/dag")
        vertex = {"round": -1, "author": 1, "digest": "a", "parents": ["b"]}
        self.send_response(200)
        self.end_headers()
        self.wfile.write(json.dumps({"ready": True, "round": 1 << 60, "certified_index": 1 << 60, "anchors": [vertex],
                                     "vertices": [dict(vertex, author=0, digest="b"), vertex]}).encode())

    def log_message(self, *_):  # pylint: disable=arguments-differ
        pass


def a_liar_moves_neither_tip_nor_dag(cluster, known):
    cluster.kill9(1)
    liar = http.server.ThreadingHTTPServer(("127.0.0.1", cluster.port(1, HTTP)), Liar)
    threading.Thread(target=liar.serve_forever, daemon=True).start()
    late = Observer(cluster, "late", cluster.base + 2, "--from-id", "tip")
    until(late.last, 30, lambda: f"it begins: {late.process.tail()}")
    check(late.get("/v1/status")["archive"]["first"] >= known, "at the tip")
    until(lambda: late.get("/v1/status")["members"][0]["ready"], 30, "the liar is heard")
    events = Events(late, "/v1/events?dag=1")
    news = until(lambda: [data for name, data in list(events.seen) if name == "dag"], 30, lambda: f"news: {late.process.tail()}")
    check(Liar.asked and all(0 < vertex[0] < 1 << 30 for vertex in news[0]["vertices"]), f"the liar's DAG is shown: {news}")
    check(late.ask("/v1/transactions", b"past him")[0] == 200, "a member that cannot be reached is passed over")
    step("an observer begins at the tip, and shows the DAG, whatever one member says of them")


def export_connections_leave_descriptors_free(cluster, observer):
    """gRPC greets a connection that it keeps. It must not keep more than half of the descriptors."""
    observer.process = cluster.spawn(observer.process.child.args, "limited",
                                     before=lambda: resource.setrlimit(resource.RLIMIT_NOFILE, (1024, 1024)))
    until(lambda: observer.get("/healthz") is not None, 30, observer.process.tail)
    with contextlib.ExitStack() as stack:
        links = [stack.enter_context(socket.create_connection(("127.0.0.1", observer.port + 1))) for _ in range(700)]
        check(any(link.recv(1) == b"" for link in links), "700 idle connections were all kept")


def test(args, directory, clusters):
    cluster = Cluster(directory, args.build.resolve(), count=4)
    clusters.append(cluster)
    cluster.make_committee()
    snapshot = directory / "snapshot"
    yesterday = b"\x02\0\0\0\x08\x01"  # one item, with id 1
    snapshot.write_bytes(yesterday)
    export = cluster.spawn([cluster.tool("dsn"), "snapshot", "export", "--export-url", f"http://127.0.0.1:{cluster.base + 9}", "--committee",
                            cluster.committee, "--output", snapshot], "export")
    cluster.start_all("--init")
    observer = Observer(cluster, "observer", cluster.base)
    examples_of_the_manual(cluster, observer)
    what_never_changes_has_a_tag(cluster, observer)
    more_places_than_an_answer_holds(cluster, observer)
    streams_lock_nobody_out(observer)
    known = observer.last()
    a_silent_member_gets_nothing_executed_twice(cluster, observer)
    a_liar_moves_neither_tip_nor_dag(cluster, known)
    check(export.wait(60) == 1 and snapshot.read_bytes() == yesterday, f"a snapshot from nobody: {export.tail()}")
    observer.process.signal(signal.SIGTERM)
    check(observer.process.wait(20) == 0, f"the observer ends: {observer.process.tail()}")
    export_connections_leave_descriptors_free(cluster, observer)


if __name__ == "__main__":
    main(__doc__, test)

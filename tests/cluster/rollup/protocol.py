#!/usr/bin/env python3
"""What dsn doctor and a sequencer say about Tezos' protocol. A scripted Tezos stands before dsn-rollup."""

import contextlib
import http.server
import json
import pathlib
import sys
import threading
import urllib.request

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[3]))
from tests.lib.harness import check, main, step, until
from tests.lib.living import LivingCluster
from tests.lib.rollup import Rollup


class Tezos(http.server.BaseHTTPRequestHandler):
    """Answers from `server.answers`, by the end of the path. The rollup node gets every other request."""

    def do_GET(self, body=None):
        for end, answer in self.server.answers.items():
            if self.path.endswith(end):
                self.answer(200, [json.dumps(answer).encode()])
                return
        with contextlib.suppress(OSError), urllib.request.urlopen(self.server.node + self.path, body, 60) as reply:
            self.answer(200, reply)

    def do_POST(self):
        self.do_GET(self.rfile.read(int(self.headers["Content-Length"])))

    def answer(self, code, lines):
        self.send_response(code)
        self.end_headers()
        for line in lines:
            self.wfile.write(line)

    def log_message(self, *_):
        pass


class World:
    def __init__(self, cluster):
        self.cluster, self.rollup = cluster, Rollup(cluster)
        self.tezos = http.server.ThreadingHTTPServer(("127.0.0.1", 0), Tezos)
        self.tezos.node, self.tezos.answers = f"http://127.0.0.1:{cluster.rollup_port}", {}
        self.url = f"http://127.0.0.1:{self.tezos.server_port}"
        threading.Thread(target=self.tezos.serve_forever, daemon=True).start()

        kernel = cluster.directory / "kernel.wasm"
        cluster.make_committee()
        cluster.run(cluster.tool("dsn"), "pack-kernel", "--committee", cluster.committee, "--output", kernel,
                    "--kernel", cluster.build / "rollup-kernel/kernel.wasm")
        cluster.spawn(cluster.rollup_command(kernel, cluster.directory / "rollup", cluster.rollup_port,
                                             "--block-time", "200ms"), "rollup")
        cluster.start(1, "--init")
        cluster.wait_ready()
        until(self.rollup.level, 60, "the rollup node has a block")
        self.sequencer = cluster.spawn(cluster.sequencer_command(cluster.sequencer_port, self.url), "sequencer")

    def tell(self, answers):
        self.tezos.answers = self.tezos.answers | answers

    def doctor(self, what):
        """Its lines about one subject."""
        home = self.cluster.home(1)
        said = self.cluster.run(self.cluster.tool("dsn"), "doctor", "--committee", self.cluster.committee, "--key",
                                home / "key", "--network-key", home / "network-key", "--data-dir", home / "doctor",
                                "--timeout", "60s", "--rollup-node-url", self.url, code=None).stdout
        return [line for line in said.splitlines() if line.split()[1] == what]


def revisions(world):
    for revision, is_wrong in (8, True), (7, False), (5, True), (6, False):
        world.tell({"/readonly/wasm_version": f"2.0.0-r{revision}".encode().hex()})
        said = world.doctor("tezos")
        complaint = f"revision of wasm_version is {revision}, expected 6 to 7"
        check(any("read 1 of" in line for line in said), said)
        check([complaint in line for line in said if line.startswith("WRONG")] == [True] * is_wrong, said)
        until(lambda: [complaint in line for line in world.rollup.status().get("constants", [""])] == [True] * is_wrong,
              60, world.rollup.status)
    step("revisions 6 and 7 of the PVM are right, and 5 and 8 are not")


def test(args, directory, clusters):
    clusters.append(cluster := LivingCluster(directory, args.build, count=1))
    revisions(World(cluster))


if __name__ == "__main__":
    main(__doc__, test)

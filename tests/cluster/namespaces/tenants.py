"""A committee of four for tests of quotas, whose last member can be faulty, and stand-ins for its rollup nodes."""

import hashlib
import http.server
import json
import threading
import time

from tests.lib.committee_record import committee_record
from tests.lib.harness import TRANSACTIONS, check
from tests.lib.living import LivingCluster
from tests.lib.rollup_double import BLOCK

HONEST, FAULTY = (1, 2, 3), 4
INBOX, REVEAL = "00", "01"
KIB, MIB = 1 << 10, 1 << 20
OVERDRAFT = 24 * MIB


class RollupNode(http.server.ThreadingHTTPServer):
    """Of a rollup above namespace 0 that has applied `applied` pre-blocks, and never cements."""

    def __init__(self, cluster, ns, mode=INBOX):
        super().__init__(("127.0.0.1", 0), Routes)
        digest = hashlib.blake2b(bytes.fromhex(cluster.digest()) + bytes([ns]), digest_size=32)
        self.values = {"/namespace": f"{digest.hexdigest()}{ns:02x}", "/settings": mode + 53 * "00", "/format": "02",
                       "/log": 8 * "00", "/authorities/0": committee_record(cluster.committee)}
        self.applied, self.is_up, self.begun = 0, True, time.monotonic()
        self.entry = f"{ns}=http://127.0.0.1:{self.server_port}"
        threading.Thread(target=self.serve_forever, daemon=True).start()

    def answer(self, path):
        if "key=" in path:
            return (self.values | {"/index": f"{self.applied:016x}"}).get(path.partition("key=")[2])
        if path.endswith("/hash"):
            return BLOCK
        if path.endswith("/last_cemented_commitment"):
            return {"level": 0}
        if path.endswith("/level"):
            return 1 + int(time.monotonic() - self.begun)
        return {} if path == "/health" else None

    def handle_error(self, *_):
        """A member was stopped in the middle of a request."""


class Routes(http.server.BaseHTTPRequestHandler):
    def do_GET(self):
        body = json.dumps(self.server.answer(self.path)).encode()
        self.send_response(200 if self.server.is_up else 503)
        self.send_header("Content-Length", str(len(body)))
        self.end_headers()
        self.wfile.write(body)

    def log_message(self, *_):
        pass


class Tenants(LivingCluster):
    def __init__(self, directory, build, flags=()):
        super().__init__(directory, build, 4, flags)
        self.programs = {}  # of members that do not run dsn-node
        self.make_committee()

    def make_faulty(self):
        self.programs[FAULTY] = self.build / "tests/cluster/greedy_node"

    def node_arguments(self, n, *flags):
        program, *arguments = super().node_arguments(n, *flags)
        return [self.programs.get(n, program), *arguments]

    def digest(self):
        return self.run(self.tool("dsn"), "committee", "show", self.committee).stdout.split("digest ")[1].split()[0]

    def chain(self, n, ns):
        """A namespace's entry in /status."""
        return self.value(n, "namespaces")[ns]

    def restart(self, n, *flags):
        self.terminate(n)
        self.start(n, *flags)
        self.wait_ready([n])

    def load(self, nodes, ns, *flags, **options):
        return self.submit(nodes, self.new_file(f"in{ns}", "").name, "--namespace", ns, *flags, **options)

    def order(self, n, ns, count=1, size=64):
        """One at a time. All must be ordered."""
        load = self.load([n], ns, "--count", count, "--window", 1, size=size)
        check(len(load.finish()) == count, f"namespace {ns} at member {n}: {load.failed}")
        return load.acknowledged

    def refusal(self, n, ns, *flags):
        done = self.run(self.tool("dsn"), "submit", "--transactions-url", self.url(n, TRANSACTIONS), "--namespace", ns,
                        "--text", "one more", *flags, code=1)
        return done.stdout + done.stderr

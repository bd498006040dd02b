"""A cluster with an election, and a stand-in for the routes of an L1 node that members read.

It makes terms and entries from the specification, without `dsn election`."""

import contextlib
import http.server
import ipaddress
import json
import socket
import struct
import threading
import time

from tests.lib import formats, package  # noqa: F401 (package puts the Python client on the path)
from tests.lib.harness import PRIMARY, check, until
from tests.lib.living import LivingCluster

from dsn.address import base58_encode

SEATS_HASH = b"\x05" * 20
SEATS, BONDS = (base58_encode(bytes([2, 90, 121]), digest) for digest in (SEATS_HASH, b"\x06" * 20))
MINIMUM_TEZ = 100
FIRST_SECOND = 1_700_000_000  # of level 0; each second has a block


def prim(name, *arguments):
    return {"prim": name, "args": list(arguments)} if arguments else {"prim": name}


def started(contract):
    return prim("Some", prim("Pair", {"string": contract}, prim("Unit"), {"int": "1"}))


def expression(key):
    return base58_encode(bytes([13, 44, 64, 27]), formats.digest(b"\x05\x0a\0\0\0\x20", key))


class L1Handler(http.server.BaseHTTPRequestHandler):
    def do_GET(self):
        self.server.answers.wait()
        answer = self.server.answer(*self.path.removeprefix("/chains/main/blocks/").split("/"))
        with contextlib.suppress(OSError):
            self.send_response(404 if answer is None else 200)
            self.end_headers()
            self.wfile.write(b"" if answer is None else json.dumps(answer).encode())

    def log_message(self, *_):
        pass


class L1(http.server.ThreadingHTTPServer):
    """Requests wait while `answers` is clear."""

    request_queue_size = 64

    def __init__(self):
        super().__init__(("127.0.0.1", 0), L1Handler)
        self.url = f"http://127.0.0.1:{self.server_port}"
        self.network, self.operations, self.levels = "", [], {}
        self.answers = threading.Event()
        self.answers.set()
        threading.Thread(target=self.serve_forever, daemon=True).start()

    def level(self):
        return int(time.time()) - FIRST_SECOND

    def put(self, *bids):
        """Each is (key, entry, tez), and 0 tez is a notice. All go into one block."""
        level = self.level() + 1
        self.operations += [(level, *bid) for bid in bids]

    def answer(self, block, *path):
        if path == ("header",):
            level = self.level() if block == "head~2" else int(block)
            name = base58_encode(bytes([1, 52]), formats.uint(level, 32))
            self.levels[name] = level
            return {"hash": name, "level": level,
                    "timestamp": time.strftime("%FT%TZ", time.gmtime(FIRST_SECOND + level))}
        bids = {key: (entry, {"int": str(tez * 10**6)}, tez) for level, key, entry, tez in self.operations
                if level <= self.levels[block]}
        entries = [prim("Elt", {"bytes": key.hex()}, prim("Pair", amount, {"bytes": entry.hex()}))
                   for key, (entry, amount, _) in sorted(bids.items())]
        if path[2] == SEATS:
            return prim("Pair", {"string": BONDS}, entries, started(SEATS))
        if path[2] == BONDS:
            return prim("Pair", {"bytes": self.network}, {"int": "2592000"}, {"int": "7"}, started(BONDS))
        notice = prim("Pair", {"string": BONDS}, {"int": "1000000000"},
                      prim("Some", {"string": "2099-01-01T00:00:00Z"}))
        return {expression(key): prim("Pair", {"string": BONDS}, amount, prim("None")) if tez else notice
                for key, (_, amount, tez) in bids.items()}.get(path[3])


def entry_of(key, network_seed, port, ip="127.0.0.1"):
    body = formats.public_key(network_seed) + ipaddress.IPv6Address(f"::ffff:{ip}").packed + formats.uint(port, 2)
    return body + formats.sign(network_seed, 20, formats.digest(SEATS_HASH, key, body))


def with_terms(motion, seats, period, wrapped=0, local=True):
    """The bytes of an unsigned proposal, with terms. The length of its body takes two bytes."""
    terms = struct.pack("<8s4B3IQ", b"DSNSEATS", 2, seats, wrapped, local, 1, MINIMUM_TEZ, period, 0) + SEATS_HASH
    return motion[:2] + terms + motion[2 + len(terms):]


class ElectionCluster(LivingCluster):
    """Machines above `count` are candidates."""

    def __init__(self, *arguments, **options):
        super().__init__(*arguments, **options)
        self.l1 = L1()
        self.flags += ["--l1-node-url", self.l1.url]
        self.names = {f"node-{n}": n for n in self.members}

    def seed(self, n, name):
        return bytes.fromhex((self.home(n) / name).read_text())

    def key(self, n):
        return formats.public_key(self.seed(n, "key"))

    def submit_terms(self, seats, period, *flags, **terms):
        self.l1.network = self.value(1, "committee")
        path = self.new_file("motion", "")
        self.operate("next", "--output", path, "--quotas", "all:daily=1000GB", *flags)
        path.write_bytes(with_terms(path.read_bytes(), seats, period, **terms))
        for n in self.members:
            self.operate("sign", path, *self.alone(n))
        self.operate("submit", path)

    def open_election(self, seats, period, *flags, **terms):
        self.submit_terms(seats, period, *flags, **terms)
        self.handed_over()

    def start_candidate(self, n):
        self.join(n)
        name = "seat-" + self.key(n).hex()[:32]
        self.names[name] = n
        self.member_file(n).write_text(self.member_file(n).read_text().replace(f'"node-{n}"', f'"{name}"'))
        self.start_waiting(n)

    def bid(self, n, tez):
        """For L1.put."""
        return self.key(n), entry_of(self.key(n), self.seed(n, "network-key"), self.port(n, PRIMARY)), tez

    def knock(self, n, kind, body=b""):
        """The answer to a pre-TLS request."""
        address = "127.0.0.1", self.port(n, PRIMARY)
        head = b"DSN" + bytes([kind]) + bytes.fromhex(self.l1.network) + formats.uint(len(body), 4)

        def ask():
            with contextlib.suppress(OSError), socket.create_connection(address, 60) as line:
                line.sendall(head + body)
                return line.makefile("rb").read()
            return b""

        return until(ask, 30, f"node {n} answers")[4:].decode()

    def report(self, n=1):
        return json.loads(self.knock(n, 5) or "{}")

    def wait_step(self, joins=None, leaves=None):
        """Waits for the next handover, which must be this step."""
        def is_later():
            time.sleep(0.2)
            status = self.status(1)
            return status.get("epoch", 0) > self.epoch and status["ready"] and status

        status = until(is_later, 90, lambda: f"{joins} joins and {leaves} leaves: {self.report()}")
        self.members = {n: n for n in (*self.members, joins) if n not in (None, leaves)}
        seated = {1, *(self.names[peer["name"]] for peer in status["peers"])}
        check(seated == set(self.members), "another step was taken")
        self.handed_over()

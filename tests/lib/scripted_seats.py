"""A committee without nodes, whose members answer the pre-TLS request SEATS as a test says. The last one is elected."""

import contextlib
import json
import pathlib
import socketserver
import struct
import threading
import time

from tests.lib import formats, proofs
from tests.lib.harness import Cluster, until

SEATS = 5
PERIOD = 30


def write_terms(cluster, seats, wrapped=0, version=2, **fields):
    """Writes a handover with these terms beside the committee file. `fields` are set in the next committee's file."""
    first = json.loads(cluster.committee.read_text())
    terms = b"DSNSEATS" + struct.pack("<4B3IQ", version, seats, wrapped, 1, 1, 10_000, PERIOD, 0) + bytes(range(20))
    file, signers = json.dumps(first | fields | {"epoch": 1}).encode(), proofs.Network()
    signers.seeds = {n: bytes.fromhex((cluster.home(n + 1) / "key").read_text()) for n in range(cluster.count - 1)}
    record = formats.vec([bytes.fromhex(each["key"] + each["network_key"]) + formats.uint(each["stake"], 4)
                          for each in first["authorities"]])
    body = terms + formats.digest(file) + bytes.fromhex(first["network"]) + formats.uint(1, 8) + record
    header = signers.header(1, bytes(32), formats.page_tree(body)[1], 0)
    change = b"".join(formats.uleb(len(part)) + part for part in (body, file))
    path = pathlib.Path(f"{cluster.committee}.handovers")
    path.write_bytes(header + signers.certify(header, signers.seeds) + change)
    return path


class Member(socketserver.ThreadingTCPServer):
    daemon_threads = True

    def __init__(self):
        super().__init__(("127.0.0.1", 0), None)
        self.answer, self.asked = b"", 0
        threading.Thread(target=self.serve_forever, daemon=True).start()

    def finish_request(self, request, _address):
        with contextlib.suppress(OSError):
            is_seats = request.recv(40)[3:4] == bytes([SEATS])
            self.asked += is_seats
            answer = self.answer if is_seats else b""
            request.sendall(formats.uint(len(answer), 4) + answer)


class ScriptedSeats(Cluster):
    def __init__(self, directory, build):
        super().__init__(directory, build, 6)
        self.make_committee()
        self.file, self.members = json.loads(self.committee.read_text()), [Member() for _ in range(6)]
        for entry, member in zip(self.file["authorities"], self.members, strict=True):
            entry["primary_address"] = f"127.0.0.1:{member.server_address[1]}"
        self.elected = self.file["authorities"][-1]
        self.elected["name"] = "seat-" + self.elected["key"][:32]
        del self.elected["offline_key"]
        self.committee.write_text(json.dumps(self.file))
        self.period = int(time.time()) // PERIOD + 1000  # never too old for the observer

    def open_election(self):
        write_terms(self, 2)

    def report(self, answering=1, **changes):
        """An answer with two candidates, of which so many answer."""
        candidates = [{"name": "seat-" + digit * 32, "key": digit * 64, "address": address, "mutez": mutez,
                       "answers": at < answering} for at, (digit, address, mutez) in enumerate(
            [("a", "203.0.113.7:9000", "25000500000"), ("b", "[2001:db8:1:2:3:4:5:6]:9000", "10000000000")])]
        members = [{"name": self.elected["name"], "key": self.elected["key"], "mutez": "12000000000"}]
        return {"epoch": 1, "period": self.period, "overdue": False, "l1_level": 7, "price_mutez": "10000000000",
                "members": members, "candidates": candidates, **changes}

    def say(self, *answers):
        """For the first members. Returns once the observer has asked them and begun another round."""
        for member, answer in zip(self.members, [*answers, *[b""] * 6], strict=False):
            member.answer = answer if isinstance(answer, bytes) else json.dumps(answer).encode()
        asked = [member.asked for member in self.members]
        until(lambda: self.members[0].asked >= max(asked) + 2, 30, "the observer asks twice more")

#!/usr/bin/env python3
"""A network that starts after 1,000 generated handovers, which together fill many pages of an answer. Readers
that have only the first committee file reach the present, and nobody is sent a handover twice."""

import contextlib
import ctypes
import json
import pathlib
import shutil
import socket
import socketserver
import subprocess
import sys
import threading

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[3]))
from tests.cluster.epochs.followers import Probe, order
from tests.lib import formats, package, proofs
from tests.lib.harness import EXPORT, TRANSACTIONS, check, main, step
from tests.lib.living import LivingCluster
from tests.lib.observer import Observer, reach
from tests.lib.proof_users import USERS

SODIUM_FOLDER = subprocess.check_output(["pkg-config", "--variable=libdir", "libsodium"], text=True).strip()
SODIUM = ctypes.CDLL(f"{SODIUM_FOLDER}/libsodium.so")
FILE_BYTES = 34_000  # as of 60 members
FEW_BYTES = 3 * FILE_BYTES
INDEXES = 10  # of each generated epoch


def key_pair(seed):
    public, secret = ctypes.create_string_buffer(32), ctypes.create_string_buffer(64)
    SODIUM.crypto_sign_seed_keypair(public, secret, seed)
    return public.raw, secret.raw


def sign(secret, scope, digest):
    signature, message = ctypes.create_string_buffer(64), bytes([scope, 0, 1]) + digest
    SODIUM.crypto_sign_detached(signature, None, message, ctypes.c_ulonglong(len(message)), secret)
    return signature.raw


def guest(epoch):
    """A member of one epoch, who is a quorum alone, so that the chain costs few signatures."""
    public, secret = key_pair(formats.digest(b"%d" % epoch))
    addresses = {f"{name}_address": f"127.0.0.1:{port}"
                 for port, name in enumerate(("primary", "export", "transactions", "worker", "http"), 1)}
    return {"name": f"guest-{epoch}", "key": public.hex(), "network_key": key_pair(public)[0].hex(), "stake": 100,
            **addresses}, secret


def generate(cluster, count):
    """The handovers from the cluster's committee back to the same members, in epoch `count`."""
    first, signers = json.loads(cluster.committee.read_text()), proofs.Network()
    signers.seeds = {n - 1: key_pair(bytes.fromhex((cluster.home(n) / "key").read_text()))[1] for n in (1, 2, 3)}
    for epoch in range(1, count + 1):
        member, secret = guest(epoch)
        members = first["authorities"] + [member] * (epoch < count)
        file = json.dumps(dict(first, epoch=epoch, authorities=members)).ljust(FILE_BYTES).encode()
        record = formats.vec([bytes.fromhex(each["key"] + each["network_key"]) + formats.uint(each["stake"], 4)
                              for each in members])
        body = bytes(52) + formats.digest(file) + bytes.fromhex(first["network"]) + formats.uint(epoch, 8) + record
        header = signers.header(INDEXES * epoch, bytes(32), formats.page_tree(body)[1], 0)
        change = b"".join(formats.uleb(len(part)) + part for part in (body, file))
        yield header + signers.certify(header, signers.seeds, sign) + change
        signers.committee["epoch"], signers.seeds = epoch, {4: secret}


class Meter(socketserver.ThreadingTCPServer):
    """Relays connections to a port, and counts the bytes that come back."""

    daemon_threads = True

    def __init__(self, port):
        super().__init__(("127.0.0.1", 0), None)
        self.port, self.count, self.url = port, 0, f"http://127.0.0.1:{self.server_address[1]}"
        threading.Thread(target=self.serve_forever, daemon=True).start()

    def copy(self, source, sink, counts):
        with contextlib.suppress(OSError):
            while data := source.recv(1 << 20):
                if counts:
                    self.count += len(data)
                sink.sendall(data)
        with contextlib.suppress(OSError):
            sink.shutdown(socket.SHUT_RDWR)

    def finish_request(self, request, _address):
        with contextlib.suppress(OSError), socket.create_connection(("127.0.0.1", self.port)) as server:
            threading.Thread(target=self.copy, args=(request, server, False), daemon=True).start()
            self.copy(server, request, True)

    def expect(self, what, least, most):
        count, self.count = self.count, 0
        check(least <= count <= most, f"{what}: {count} bytes; expected {least} to {most}")
        step(f"{what}: {count} bytes")


def check_route(observer, sent, chain):
    path = f"/v1/transactions/{sent['hash']}/proof"
    check(observer.get(path)["handovers"] == b"".join(chain).hex(), "without known_epoch, one answer has the chain")
    for known in len(chain) - 1, len(chain), len(chain) + 5:
        proof = observer.get(f"{path}?known_epoch={known}")
        check(proof["handovers"] == b"".join(chain[known:]).hex() and "next_epoch" not in proof, f"known_epoch={known}")
    page = observer.get(f"{path}?known_epoch=7")
    check(page["handovers"] == b"".join(chain[7 : page["next_epoch"]]).hex(), "a page ends before next_epoch")
    check(observer.ask(f"{path}?known_epoch=-1")[0] == 400, "a negative epoch")


def check_streams(cluster, observer, index, total):
    """The observer has read the chain from a member; libdsn reads it from the observer."""
    meter, beside = Meter(observer.port + 1), pathlib.Path(f"{cluster.committee}.handovers")
    for what, least, most in ("a new libdsn", total, total + 10 * FEW_BYTES), ("libdsn with the file", 1, FEW_BYTES):
        probe = Probe(cluster, "follow", index - 1, meter.url)
        probe.reach(index)
        probe.process.kill()
        meter.expect(what, least, most)
        shutil.copy(observer.directory / "handovers", beside)
    beside.unlink()
    saved = cluster.new_file("stream", ".bin")
    cluster.run(cluster.tool("dsn-listener"), "--export-url", meter.url, "--verify", "--committee", cluster.committee,
                "--from-id", index - 1, "--complete", "--count", 1, "--save", saved)
    meter.expect("a reader that asks for no pages", total, total + 10 * FEW_BYTES)
    check(saved.stat().st_size > total, "the saved stream has every handover")
    cluster.run(cluster.tool("dsn"), "verify", "--committee", cluster.committee, saved)


def check_clients(cluster, observer, sent, total):
    meter, first = Meter(observer.port), json.loads(cluster.committee.read_text())
    folder = package.javascript(cluster.build / "tests/clients/long_chain")
    users = [kind(meter.url, folder) for kind in USERS]

    def verify(what, transaction, least, most):
        for user in users:
            said = user.take(hash=transaction["hash"], committee=first)
            check(said == f"ok {transaction['preblock']}", said)
            meter.expect(f"{type(user).__name__}, {what}", least, most)

    verify("first proof", sent, 2 * total, 2 * total + 10 * FEW_BYTES)
    verify("second proof", sent, 1, 5000)
    cluster.change()
    verify("after one more handover", order(observer), 5000, FEW_BYTES)
    verify("of the epoch before", sent, 1, FEW_BYTES)
    saved = [cluster.new_file("proof", ".json") for _ in users]
    for user, path in zip(users, saved, strict=True):
        check(user.take(hash=sent["hash"], save=str(path)) == "saved", "the proof is saved")
        user.close()
    return [json.loads(path.read_text())["handovers"] for path in saved]


def test(args, directory, clusters):
    cluster = LivingCluster(directory, args.build, count=4)
    clusters.append(cluster)
    cluster.make_committee()
    chain, cluster.epoch = list(generate(cluster, args.handovers)), args.handovers
    total, operator = sum(map(len, chain)), directory / "operator.json"
    pathlib.Path(f"{operator}.handovers").write_bytes(b"".join(chain))
    cluster.start_all("--init", "--committee", operator)
    step(f"the members run after {len(chain)} handovers of {total} bytes")

    meter = Meter(cluster.port(1, EXPORT))
    observer = Observer(cluster, "observer", cluster.base, "--from-id", INDEXES * len(chain),
                        "--export-url", meter.url, "--transactions-url", cluster.endpoints(TRANSACTIONS))
    sent = order(observer)
    meter.expect("a new observer", total, total + 10 * FEW_BYTES)
    observer.process.kill()
    observer.start()
    reach(observer, order(observer)["preblock"])
    meter.expect("the observer after a restart", 1, FEW_BYTES)

    check_route(observer, sent, chain)
    check_streams(cluster, observer, sent["preblock"], total)
    check(check_clients(cluster, observer, sent, total) == [b"".join(chain).hex()] * 2, "a saved proof is whole")
    small = cluster.new_file("proof", ".json")
    small.write_text(json.dumps(observer.get(f"/v1/transactions/{sent['hash']}/proof?known_epoch={len(chain)}")))
    cluster.run(cluster.tool("dsn"), "verify-proof", "--committee", operator, small)
    cluster.run(cluster.tool("dsn"), "verify-proof", "--committee", cluster.committee, small, code=1)


def options(parser):
    parser.add_argument("--handovers", type=int, default=1000)


if __name__ == "__main__":
    main(__doc__, test, options)

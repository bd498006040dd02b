#!/usr/bin/env python3
"""CPU time of the clients' public calls over HTTP and HTTPS, in the client and in the observer, as Markdown.

Two observers, one of them with an RSA certificate, follow `dsn dev` with examples/payments, and then a committee
without a rollup. HAProxy adds TLS to the rollup node and to a member. The clients trust the certificate beside the
system's authorities. docs/performance-clients.md has the method."""

import argparse
import concurrent.futures
import contextlib
import ctypes
import ctypes.util
import dataclasses
import functools
import json
import os
import pathlib
import resource
import secrets
import shutil
import ssl
import statistics
import subprocess
import sys
import tempfile
import time
from collections.abc import Callable, Iterator
from typing import Any

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[2]))
from tests.lib.dev_network import Dev
from tests.lib.harness import TRANSACTIONS, Cluster, Process, free_port_base
from tests.lib.package import javascript

import dsn  # isort: skip
from scripts.bench import client_calls, libdsn_calls  # isort: skip

ROWS, FOLLOWED, PROOFS = 110, 20, 100
TURN_SECONDS = 0.02
TRUSTED = "The system's authorities", "One authority"
LIBC = ctypes.CDLL(None)
ONLY_IN_NODE = {"rollup": ["checkSigner", "stateU64, stateAmount"], "reader": ["stateU64, stateAmount"]}
PYTHON_GROUPS: dict[str, Callable[[str, dict[str, Any]], client_calls.Calls]] = {
    "network": client_calls.network_calls, "rollup": client_calls.rollup_calls, "reader": client_calls.reader_calls,
    "libdsn": libdsn_calls.libdsn_calls,
    "offline": lambda _, given: {"verify_proof": lambda: dsn.verify_proof(given["proof"], given["committee"])}}

# Gets a group, its inputs, a call's name, a URL and a count. Returns the client's CPU seconds.
Timer = Callable[[str, dict[str, Any], str, str, int], float]


@dataclasses.dataclass
class Server:
    url: str
    pid: int
    port: int

    def seconds(self) -> float:
        """The process's own clock also counts the threads that have ended."""
        clock = ctypes.c_int()
        assert LIBC.clock_getcpuclockid(self.pid, ctypes.byref(clock)) == 0
        return time.clock_gettime(clock.value)


def python_timer(**more: str) -> Timer:
    made: dict[str, client_calls.Calls] = {}

    def run(group: str, given: dict[str, Any], name: str, url: str, count: int) -> float:
        if group + url not in made:
            made[group + url] = PYTHON_GROUPS[group](url, given | more)
        call, began = made[group + url][name], time.process_time()
        for _ in range(count):
            call()
        return time.process_time() - began

    return run


@contextlib.contextmanager
def javascript_timer(package: pathlib.Path) -> Iterator[Timer]:
    script = shutil.copy(pathlib.Path(__file__).with_name("client_calls.mjs"), package)
    with subprocess.Popen(["node", script], stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True) as node:
        def run(*asked: Any) -> float:
            assert node.stdin and node.stdout
            print(json.dumps(asked), file=node.stdin, flush=True)
            return float(node.stdout.readline())

        yield run


def as_in_browsers(package: pathlib.Path) -> pathlib.Path:
    """A copy that checks signatures in JavaScript."""
    copy = package.with_name("browser")
    shutil.copytree(package, copy)
    shutil.copy(copy / "ed25519.js", copy / "ed25519_node.js")
    return copy


def trust_new_certificate(folder: pathlib.Path) -> None:
    subprocess.run(["openssl", "req", "-x509", "-newkey", "rsa:2048", "-nodes", "-subj", "/CN=localhost", "-addext",
                    "subjectAltName=IP:127.0.0.1", "-keyout", folder / "tls.key", "-out", folder / "tls.pem"],
                   check=True, capture_output=True)
    system = pathlib.Path(ssl.get_default_verify_paths().cafile or "/etc/ssl/certs/ca-certificates.crt")
    (folder / "trusted.pem").write_text(system.read_text() + (folder / "tls.pem").read_text())
    for name in "SSL_CERT_FILE", "CURL_CA_BUNDLE", "GRPC_DEFAULT_SSL_ROOTS_FILE_PATH":
        os.environ[name] = str(folder / "trusted.pem")
    os.environ["NODE_EXTRA_CA_CERTS"] = str(folder / "tls.pem")


@contextlib.contextmanager
def observers(build: pathlib.Path, folder: pathlib.Path, committee: pathlib.Path,
              *flags: str) -> Iterator[list[Server]]:
    """Without TLS, and with it."""
    with contextlib.ExitStack() as stack:
        started = []
        tls = "--tls-certificate", folder / "tls.pem", "--tls-key", folder / "tls.key"
        for scheme, more in ("http", ()), ("https", tls):
            port = free_port_base(2)
            process = Process([build / "observer/dsn-observer", "--committee", committee,
                               "--data-dir", folder / str(port), "--http-listen", f"127.0.0.1:{port}",
                               "--export-listen", f"127.0.0.1:{port + 1}", *flags, *more], folder / f"{port}.log")
            stack.callback(process.kill)
            started.append(Server(f"{scheme}://127.0.0.1:{port}", process.child.pid, port))
            network = dsn.Network(started[-1].url)
            network.first(lambda server: server.ready(10), 120)
        yield started


@contextlib.contextmanager
def proxies(folder: pathlib.Path, behind: int, protocol: str) -> Iterator[list[Server]]:
    """Without TLS, and with it, before a port that has none."""
    port, both, config = free_port_base(2), folder / "both.pem", folder / "haproxy.cfg"
    both.write_text((folder / "tls.pem").read_text() + (folder / "tls.key").read_text())
    config.write_text(f"global\n maxconn 200\n nbthread 1\nlisten both\n mode tcp\n bind 127.0.0.1:{port}\n"
                      f" bind 127.0.0.1:{port + 1} ssl crt {both} alpn {protocol}\n server one 127.0.0.1:{behind}\n")
    process = Process(["haproxy", "-db", "-f", config], folder / f"{port}.log")
    try:
        yield [Server(f"{scheme}://127.0.0.1:{at}", process.child.pid, at)
               for at, scheme in enumerate(("http", "https"), port)]
    finally:
        process.kill()


def network_inputs(url: str, committee: pathlib.Path) -> dict[str, Any]:
    network = dsn.Network(url)
    small, *_ = (network.submit(secrets.token_bytes(32)) for _ in range(FOLLOWED))
    large = network.submit(bytes(client_calls.LARGE_BYTES))
    return {"committee": str(committee), "small": dataclasses.asdict(small),
            "large": dataclasses.asdict(large), "followed": FOLLOWED}


def rollup_inputs(dev: Dev, folder: pathlib.Path) -> dict[str, Any]:
    key, rollup = secrets.token_hex(32), dsn.Rollup(dev.url)
    signer = dsn.TezosSigner(key)
    rollup.deposit(signer.address, 10**10)
    receivers = (dsn.address_text(bytes(2) + secrets.token_bytes(20)) for _ in range(ROWS))
    calls = [rollup.sign(signer, f"pay 1 tez to {each}", expires=int(time.time()) + 7200) for each in receivers]
    with concurrent.futures.ThreadPoolExecutor(16) as pool:
        list(pool.map(rollup.send, calls))
    rollup.call_status(calls[0])
    return {"node": f"http://127.0.0.1:{dev.base + 3}", "folder": str(folder), "key": key, "me": signer.address,
            "publicKey": signer.public_key.hex(), "signed": calls[0].hex(), "hash": dsn.transaction_hash(calls[0])}


def measure(run: Callable[[str, int], float], pair: list[Server], args: argparse.Namespace) -> list[str]:
    """The cells of the client and of the server: milliseconds for one call without TLS, and the ratio with it."""
    def turn(server: Server) -> tuple[float, float]:
        before = server.seconds()
        return run(server.url, count), server.seconds() - before

    count, warm = 1, time.monotonic() + args.seconds / 4
    while True:  # connects, compiles, and finds a count that fills a turn
        began = time.monotonic()
        for server in pair:
            turn(server)
        if time.monotonic() > warm:
            break
        count *= 2 if time.monotonic() - began < TURN_SECONDS else 1
    turns: list[list[tuple[float, float]]] = []
    end = time.monotonic() + args.seconds
    while len(turns) < args.turns or time.monotonic() < end:
        order = -1 if len(turns) % 2 else 1
        turns.append([turn(server) for server in pair[::order]][::order])
    return [f"{1000 * statistics.median(plain[side] for plain, _ in turns) / count:.2f} | "
            f"{statistics.median(secure[side] / max(plain[side], 1e-9) for plain, secure in turns):.2f}"
            for side in (0, 1)]


def print_head(first: str, *columns: str) -> None:
    print(f"\n| {first} |", *(f"{column} | HTTPS |" for column in columns))
    print("|---|" + "---:|---:|" * len(columns))


def print_row(*cells: str) -> None:
    print("|", " | ".join(cells), "|", flush=True)


def time_group(group: str, given: dict[str, Any], pair: list[Server], timers: list[Timer],
               args: argparse.Namespace) -> None:
    """The first timer is Python's."""
    names = [*PYTHON_GROUPS[group](pair[0].url, given)]
    for name in names + ONLY_IN_NODE.get(group, []):
        if args.only in name:
            cells = [measure(functools.partial(timer, group, given, name), pair, args)
                     if at or name in names else ["- | -"] * 2 for at, timer in enumerate(timers)]
            observer = [cells[0 if name in names else 1][1]] if group in ("rollup", "network") else []
            print_row(name, *(client for client, _ in cells), *observer)


def repeat(run: Callable[[], object], seconds: float) -> None:
    """Node optimizes code only after some thousand calls."""
    end = time.monotonic() + seconds
    while time.monotonic() < end:
        run()


def time_commands(build: pathlib.Path, given: dict[str, Any], pair: list[Server], args: argparse.Namespace) -> None:
    def run(words: list[str], url: str, count: int) -> float:
        before = sum(resource.getrusage(resource.RUSAGE_CHILDREN)[:2])
        for _ in range(count):
            subprocess.run([build / "cli/dsn", *words, "--sequencer-url", url], check=True, stdout=subprocess.DEVNULL)
        return sum(resource.getrusage(resource.RUSAGE_CHILDREN)[:2]) - before

    print_head("`dsn`", *TRUSTED)
    for words in ["state", "/index"], ["table", "balance", given["me"]], ["call", "--signed", given["signed"]]:
        if args.only in f"dsn {words[0]}":
            print_row(f"dsn {words[0]}", *(measure(functools.partial(run, words + more), pair, args)[0]
                                           for more in ([], ["--tls-ca", f"{given['folder']}/tls.pem"])))


def time_libdsn(given: dict[str, Any], pair: list[Server], members: list[Server], ca_file: pathlib.Path,
                args: argparse.Namespace) -> None:
    """Pre-blocks come from the observers' export ports."""
    both = [dataclasses.replace(observer, url=f"{observer.url.rpartition(':')[0]}:{observer.port + 1} {member.url}")
            for observer, member in zip(pair, members, strict=True)]
    print_head("libdsn", *TRUSTED)
    time_group("libdsn", {**given, "library": str(args.build.resolve() / "clients/c/libdsn.so")}, both,
               [python_timer(), python_timer(ca_file=str(ca_file))], args)


def time_proof(proof: dict[str, Any], committee: pathlib.Path, timers: list[Timer], args: argparse.Namespace) -> None:
    inputs = {"proof": proof, "committee": json.loads(committee.read_text())}
    sodium, signatures = ctypes.CDLL(ctypes.util.find_library("sodium")), int(proof["certificate"][:2], 16)
    key, secret, signature = (ctypes.create_string_buffer(64) for _ in range(3))
    sodium.crypto_sign_keypair(key, secret)
    sodium.crypto_sign_detached(signature, None, bytes(35), ctypes.c_ulonglong(35), secret)

    def by_sodium(*_: Any) -> float:
        began = time.process_time()
        for _count in range(PROOFS * signatures):
            assert sodium.crypto_sign_verify_detached(signature, bytes(35), ctypes.c_ulonglong(35), key) == 0
        return time.process_time() - began

    for timer in timers[1:]:
        repeat(functools.partial(timer, "offline", inputs, "verify_proof", "", 10), 5 * args.seconds)
    turns = [[1000 * timer("offline", inputs, "verify_proof", "", PROOFS) / PROOFS for timer in (by_sodium, *timers)]
             for _ in range(args.turns + 2)]
    medians = [statistics.median(each) for each in zip(*turns, strict=True)]
    print(f"\n| A proof with {signatures} signatures | ms | Ratio |\n|---|---:|---:|")
    names = "The signatures alone, in libsodium", "Python", "Node", "Node, with the browsers' code"
    for name, ms in zip(names, medians, strict=True):
        print_row(name, f"{ms:.2f}", f"{ms / medians[0]:.1f}")


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--build", type=pathlib.Path, default="build/release")
    parser.add_argument("--kernel", type=pathlib.Path, help="of examples/payments; default: the build's")
    parser.add_argument("--seconds", type=float, default=0.6, help="of turns for a figure")
    parser.add_argument("--turns", type=int, default=3, help="the least for a figure")
    parser.add_argument("--only", default="", metavar="TEXT", help="the calls with this in their name")
    args = parser.parse_args()
    build = args.build.resolve()
    with contextlib.ExitStack() as stack:
        folder = pathlib.Path(stack.enter_context(tempfile.TemporaryDirectory()))
        trust_new_certificate(folder)
        package = javascript(folder / "js")
        timers = [python_timer(), stack.enter_context(javascript_timer(package))]
        dev = Dev([build / "cli/dsn"], folder / "dev.log", "--data-dir", folder / "dev", "--nodes", 4, "--block-time",
                  "100ms", "--kernel", args.kernel or build / "tests/kernel/wallets/payments.wasm")
        stack.callback(dev.close)
        given = rollup_inputs(dev.ready(), folder)
        with observers(build, folder, folder / "dev/committee.json", "--sequencer-url",
                       f"http://127.0.0.1:{dev.base + 2}") as pair:
            repeat(lambda: [timers[1]("rollup", given, "state", each.url, 10) for each in pair], 10 * args.seconds)
            print_head("`Rollup`", "Python", "Node", "Observer")
            time_group("rollup", given, pair, timers, args)
            time_commands(build, given, pair, args)
        with proxies(folder, dev.base + 3, "http/1.1") as pair:
            print_head("`NodeReader`", "Python", "Node")
            time_group("reader", given, pair, timers, args)
        dev.stop()
        (folder / "members").mkdir()  # without a rollup, whose backlog would refuse large transactions
        cluster = stack.enter_context(contextlib.closing(Cluster(folder / "members", build, 4)))
        cluster.make_committee()
        cluster.start_all("--init")
        with observers(build, folder, cluster.committee) as pair:
            ordered = network_inputs(pair[0].url, cluster.committee)
            for observer in pair:
                dsn.Network(observer.url).proof(ordered["large"]["hash"], 120)
            proof = dsn.Network(pair[0].url).proof(ordered["small"]["hash"])
            print_head("`Network`", "Python", "Node", "Observer")
            time_group("network", ordered, pair, timers, args)
            with proxies(folder, cluster.port(1, TRANSACTIONS), "h2") as members:
                time_libdsn(ordered, pair, members, folder / "tls.pem", args)  # last, because gRPC's threads stay
        cluster.close()
        timers.append(stack.enter_context(javascript_timer(as_in_browsers(package))))
        time_proof(proof, cluster.committee, timers, args)


if __name__ == "__main__":
    main()

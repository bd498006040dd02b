#!/usr/bin/env python3
"""CPU time of the clients' public calls over HTTP and HTTPS, in the client and in the observer, as Markdown.

Two observers follow one `dsn dev` with examples/payments, one of them with an RSA certificate. The clients trust it
beside the system's authorities. The two schemes take turns, and each figure is the median of the rounds."""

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
from tests.lib.harness import Process, free_port_base
from tests.lib.package import javascript

import dsn  # isort: skip
from scripts.bench import client_calls  # isort: skip

ROWS, FOLLOWED, PROOFS = 110, 20, 300
WAITS_FOR_L1 = "deposit", "deposit_token", "force", "a withdrawal to its claim", "submit, 200 kB"
PYTHON_GROUPS: dict[str, Callable[[str, dict[str, Any]], client_calls.Calls]] = {
    "network": client_calls.network_calls, "rollup": client_calls.rollup_calls,
    "offline": lambda _, given: {"verify_proof": lambda: dsn.verify_proof(given["proof"], given["committee"])}}

# Gets a group, its inputs, a call's name, a URL and a count. Returns the client's CPU seconds.
Timer = Callable[[str, dict[str, Any], str, str, int], float]


@dataclasses.dataclass
class Observer:
    url: str
    pid: int

    def seconds(self) -> float:
        tasks = pathlib.Path(f"/proc/{self.pid}/task").glob("*/schedstat")
        return sum(int(task.read_text().split()[0]) for task in tasks) / 1e9


def python_timer() -> Timer:
    made: dict[str, client_calls.Calls] = {}

    def run(group: str, given: dict[str, Any], name: str, url: str, count: int) -> float:
        if group + url not in made:
            made[group + url] = PYTHON_GROUPS[group](url, given)
        call, began = made[group + url][name], time.process_time()
        for _ in range(count):
            call()
        return time.process_time() - began

    return run


@contextlib.contextmanager
def javascript_timer(folder: pathlib.Path) -> Iterator[Timer]:
    script = shutil.copy(pathlib.Path(__file__).with_name("client_calls.mjs"), javascript(folder))
    with subprocess.Popen(["node", script], stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True) as node:
        def run(*asked: Any) -> float:
            assert node.stdin and node.stdout
            print(json.dumps(asked), file=node.stdin, flush=True)
            return float(node.stdout.readline())

        yield run


def trust_new_certificate(folder: pathlib.Path) -> None:
    subprocess.run(["openssl", "req", "-x509", "-newkey", "rsa:2048", "-nodes", "-subj", "/CN=localhost", "-addext",
                    "subjectAltName=IP:127.0.0.1", "-keyout", folder / "tls.key", "-out", folder / "tls.pem"],
                   check=True, capture_output=True)
    system = pathlib.Path(ssl.get_default_verify_paths().cafile or "/etc/ssl/certs/ca-certificates.crt")
    (folder / "trusted.pem").write_text(system.read_text() + (folder / "tls.pem").read_text())
    os.environ.update(SSL_CERT_FILE=str(folder / "trusted.pem"), NODE_EXTRA_CA_CERTS=str(folder / "tls.pem"))


@contextlib.contextmanager
def observers(build: pathlib.Path, folder: pathlib.Path, *flags: str) -> Iterator[list[Observer]]:
    """Without TLS, and with it."""
    with contextlib.ExitStack() as stack:
        started = []
        tls = "--tls-certificate", folder / "tls.pem", "--tls-key", folder / "tls.key"
        for scheme, more in ("http", ()), ("https", tls):
            port = free_port_base(2)
            process = Process([build / "observer/dsn-observer", "--committee", folder / "dev/committee.json",
                               "--data-dir", folder / str(port), "--http-listen", f"127.0.0.1:{port}",
                               "--export-listen", f"127.0.0.1:{port + 1}", *flags, *more], folder / f"{port}.log")
            stack.callback(process.kill)
            started.append(Observer(f"{scheme}://127.0.0.1:{port}", process.child.pid))
            network = dsn.Network(started[-1].url)
            network.first(lambda server: server.ready(10), 120)
        yield started


def network_inputs(url: str, folder: pathlib.Path) -> dict[str, Any]:
    network = dsn.Network(url)
    small, *_ = (network.submit(secrets.token_bytes(32)) for _ in range(FOLLOWED))
    large = network.submit(bytes(client_calls.LARGE_BYTES))
    return {"committee": str(folder / "dev/committee.json"), "small": dataclasses.asdict(small),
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


def measure(run: Callable[[str, int], float], pair: list[Observer], count: int, rounds: int) -> list[list[float]]:
    """Milliseconds for one call: [the client's, the observer's], each by scheme."""
    samples: list[list[list[float]]] = [[[], []], [[], []]]
    for turn in range(rounds + 1):
        for scheme, observer in enumerate(pair):
            before = observer.seconds()
            used = run(observer.url, count), observer.seconds() - before
            for side, seconds in enumerate(used if turn else ()):  # the first turn only warms up
                samples[side][scheme].append(1000 * seconds / count)
    return [[statistics.median(each) for each in side] for side in samples]


def print_row(name: str, figures: list[list[float]]) -> None:
    print(f"| {name} |", *(f"{plain:.2f} | {secure / plain:.2f} |" for plain, secure in figures), flush=True)


def time_group(group: str, given: dict[str, Any], pair: list[Observer], timers: list[Timer],
               args: argparse.Namespace) -> None:
    for name in PYTHON_GROUPS[group](pair[0].url, given):
        count, rounds = (1, max(1, args.rounds // 2)) if name in WAITS_FOR_L1 else (args.count, args.rounds)
        if args.only in name:
            figures = [measure(functools.partial(timer, group, given, name), pair, count, rounds) for timer in timers]
            print_row(name, [figures[0][0], figures[1][0], figures[0][1]])


def time_commands(build: pathlib.Path, given: dict[str, Any], pair: list[Observer], rounds: int) -> Iterator[str]:
    for words in ["state", "/index"], ["table", "balance", given["me"]], ["call", "--signed", given["signed"]]:
        def run(url: str, _count: int, words: list[str] = words) -> float:
            before = sum(resource.getrusage(resource.RUSAGE_CHILDREN)[:2])
            subprocess.run([build / "cli/dsn", *words, "--sequencer-url", url, "--tls-ca", os.environ["SSL_CERT_FILE"]],
                           check=True, stdout=subprocess.DEVNULL)
            return sum(resource.getrusage(resource.RUSAGE_CHILDREN)[:2]) - before

        (plain, secure), _ = measure(run, pair, 1, rounds)
        yield f"dsn {words[0]}: {plain:.1f} ms, over HTTPS {secure:.1f} ms"


def time_proof(proof: dict[str, Any], committee: pathlib.Path, timers: list[Timer]) -> None:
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

    turns = [[1000 * timer("offline", inputs, "verify_proof", "", PROOFS) / PROOFS for timer in (by_sodium, *timers)]
             for _ in range(5)]
    base, *clients = (statistics.median(each) for each in zip(*turns, strict=True))
    print(f"verify_proof, {signatures} signatures: libsodium {base:.2f} ms;", *(
        f"{name} {ms:.2f} ms ({ms / base:.1f} times)" for name, ms in zip(("Python", "Node"), clients, strict=True)))


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--build", type=pathlib.Path, default="build/release")
    parser.add_argument("--kernel", type=pathlib.Path, help="of examples/payments; default: the build's")
    parser.add_argument("--count", type=int, default=20, help="calls in a round")
    parser.add_argument("--rounds", type=int, default=5)
    parser.add_argument("--only", default="", metavar="TEXT", help="the calls with this in their name")
    args = parser.parse_args()
    build = args.build.resolve()
    with contextlib.ExitStack() as stack:
        folder = pathlib.Path(stack.enter_context(tempfile.TemporaryDirectory()))
        trust_new_certificate(folder)
        timers = [python_timer(), stack.enter_context(javascript_timer(folder / "js"))]
        dev = Dev([build / "cli/dsn"], folder / "dev.log", "--data-dir", folder / "dev", "--nodes", 4, "--block-time",
                  "500ms", "--kernel", args.kernel or build / "tests/kernel/wallets/payments.wasm")
        stack.callback(dev.close)
        given = rollup_inputs(dev.ready(), folder)
        print("| Call | Python | HTTPS | Node | HTTPS | Observer | HTTPS |\n|---|" + "---:|" * 6)
        with observers(build, folder, "--sequencer-url", f"http://127.0.0.1:{dev.base + 2}") as pair:
            time_group("rollup", given, pair, timers, args)
            commands = list(time_commands(build, given, pair, args.rounds))
        with observers(build, folder) as pair:  # these submit directly, because the sequencer admits only calls
            ordered = network_inputs(pair[0].url, folder)
            for observer in pair:
                dsn.Network(observer.url).proof(ordered["large"]["hash"], 120)
            proof = dsn.Network(pair[0].url).proof(ordered["small"]["hash"])
            time_group("network", ordered, pair, timers, args)
        dev.stop()
        print(*commands, sep="\n", flush=True)
        time_proof(proof, folder / "dev/committee.json", timers)


if __name__ == "__main__":
    main()

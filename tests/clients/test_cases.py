#!/usr/bin/env python3
"""test_cases.py BUILD FOLDER [CLIENT...]: Python, JavaScript, libdsn and `dsn` behave as cases.json says.

FOLDER takes the JavaScript package and a committee."""

import collections
import concurrent.futures
import inspect
import json
import math
import os
import pathlib
import pickle
import queue
import shutil
import struct
import subprocess
import sys
import threading

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[2]))
from tests.clients.answers import INFO
from tests.clients.case_servers import PLAIN, SIGNED, TABLE, GrpcServer, HttpServer
from tests.lib import formats
from tests.lib.package import ROOT, javascript

import dsn  # isort: skip

HANG_SECONDS = 200
SCOPE_RECEIPT, COMMITTED = 16, 3


def seconds_of(case, operation=""):
    """The wait, and the timeout of one exchange. None is endless. Where a short wait's result would depend on the
    machine's speed, it is 0, which means one attempt with the whole timeout."""
    short = 0 if operation in ("status", "events") else 1
    return {"short": (short, 60), "endless": (None, None)}.get(case.get("wait"), (600, 600))


class Python:
    operations = "send", "status", "read", "submit", "events", "follow", "misspell"

    def run(self, operation, case, server):
        wait, timeout = (math.inf if seconds is None else seconds for seconds in seconds_of(case, operation))
        rollup = dsn.Rollup(server.url, timeout=timeout, address=INFO["address"])
        network = dsn.Network(server.url, timeout=timeout)
        patience = {"patience": wait} if "wait" in case else {}
        try:
            return {
                "send": lambda: "applied" if rollup.send(SIGNED, wait).ok else "not applied",
                "status": lambda: self.describe(rollup.call_status(SIGNED, wait)),
                "read": lambda: rollup.state("/a", wait=wait).number == 42 and "done",
                "submit": lambda: network.submit(PLAIN, wait).preblock == 7 and "ordered",
                "events": lambda: self.watch(lambda tell: rollup.events(on_status=tell, connect=False, **patience),
                                             server),
                "follow": lambda: self.watch(lambda _: network.follow(patience=wait), server),
                "misspell": self.misspell,
            }[operation]()
        except dsn.Error as error:
            copy = pickle.loads(pickle.dumps(error))
            assert (type(copy), str(copy), vars(copy)) == (type(error), str(error), vars(error))
            assert operation != "send" or copy.transaction == SIGNED
            return type(copy).__name__

    @staticmethod
    def describe(status):
        return status.status + ", may sign again" * status.may_sign_again

    @staticmethod
    def watch(begin, server):
        def tell(status, _cause):
            seen.append(status)
            if close == f"when {status}":
                threading.Timer(0.05, stream.close).start()

        seen, close = [], server.case.get("close")
        stream = begin(tell)
        if close == "when asked":
            threading.Thread(target=lambda: server.asked.wait() and threading.Timer(0.05, stream.close).start()).start()
        try:
            for item in stream:
                seen.append(item.name if isinstance(item, dsn.Update) else str(item.index))
            seen.append("closed")
        except dsn.Error as error:
            seen += type(error).__name__, getattr(error, "code", "")
        return " ".join(seen).strip()

    @staticmethod
    def misspell():
        """Python itself refuses it, unless a function takes any keyword."""
        public = [getattr(dsn, name) for name in dsn.__all__ if name not in ("Signer", "CallStore")]
        functions = [member for each in public for _, member in [("", each), *inspect.getmembers(each)]
                     if inspect.isfunction(member) and member.__module__.startswith("dsn")]
        lax = [each for each in functions if each.__code__.co_flags & inspect.CO_VARKEYWORDS]
        return "refused" if dsn.Rollup.call in functions and not lax else str(lax)


class JavaScript:
    operations = Python.operations

    def __init__(self, folder):
        self.node = subprocess.Popen(["node", ROOT / "tests/clients/cases.js", javascript(folder / "js")],
                                     stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True, bufsize=1)
        self.results = collections.defaultdict(queue.SimpleQueue)
        self.lock = threading.Lock()
        threading.Thread(target=self.listen, daemon=True).start()

    def listen(self):
        for url, result in map(json.loads, self.node.stdout):
            self.results[url].put(result)

    def run(self, operation, case, server):
        wait, timeout = seconds_of(case, operation)
        with self.lock:
            result = self.results[server.url]
            print(json.dumps({"operation": operation, "case": case, "url": server.url, "wait": wait, "timeout": timeout,
                              "transaction": SIGNED.hex(), "plain": PLAIN.decode(), "address": INFO["address"]}),
                  file=self.node.stdin)
        return result.get(timeout=HANG_SECONDS)


def execute(*words, **environment):
    return subprocess.run(list(map(str, words)), capture_output=True, text=True, timeout=HANG_SECONDS, check=False,
                          env=os.environ | environment)


class Command:
    """It has fewer exit codes than there are results, so it gives the expected result if the code fits."""

    operations = "send", "status", "read", "submit", "misspell"
    CODES = {"send": {"applied": [0], "Unsure": [3], "": [1]}, "read": {"done": [0], "": [2, 3]},
             "submit": {"ordered": [0], "": [1]}, "misspell": {"refused": [2]},
             "status": {"applied": [0], "never, may sign again": [4], "failed, may sign again": [4], "": [3]}}

    def __init__(self, build):
        self.dsn = build / "cli/dsn"

    def run(self, operation, case, server):
        timeout = "--timeout", "2s" if case.get("wait") == "short" else "10m"
        rollup = "--sequencer-url", server.url, "--rollup", INFO["address"]
        done = execute(self.dsn, *{
            "send": ("call", "--signed", SIGNED.hex(), *rollup), "status": ("call", "--status", SIGNED.hex(), *rollup),
            "read": ("state", "/a", *rollup), "misspell": ("call", "--signed", SIGNED.hex(), *rollup, "--nonsense"),
            "submit": ("submit", "--text", PLAIN.decode(), "--level", "accepted", "--transactions-url", server.url),
        }[operation], *timeout)
        expected, codes = expected_of(case, server), self.CODES[operation]
        last_answer = TABLE["answers"][case["answers"][-1]]
        has_advice = operation != "send" or (f"--status {SIGNED.hex()}" in done.stderr) == (expected != "applied")
        if (operation, expected) == ("send", "Refused") and "retry_after_ms" in str(last_answer.get("body")):
            has_advice &= "86400 s" in done.stderr
        return expected if has_advice and done.returncode in codes.get(expected, codes.get("")) else str(done)


class Library:
    operations = ("submit",)
    RESULTS = {0: "ordered", -1: "Refused", -2: "Refused", -3: "Refused", -4: "Unreachable", -5: "Unsure"}

    def __init__(self, build, folder):
        self.probe, self.committee = build / "tests/clients_c/libdsn_probe", folder / "committee/committee.json"

    def run(self, _operation, case, server):
        wait = seconds_of(case)[0]
        done = execute(self.probe, self.committee, "submit", "case", server.url, 1000 * wait if wait else 2**32 - 1,
                       PROBE_ONCE="1")
        return self.RESULTS[int(done.stdout.split()[1])]


def make_receipt(build, folder):
    """Of a new committee's only member, for PLAIN in pre-block 7."""
    shutil.rmtree(folder, ignore_errors=True)
    execute(build / "cli/dsn", "committee", "new", "--nodes", 1, "--dir", folder).check_returncode()
    committee = json.loads((folder / "committee.json").read_text())
    member, name, batch = committee["authorities"][0], formats.digest(PLAIN), bytes(32)
    chain = formats.digest(bytes.fromhex(committee["network"]), bytes(8), b"\1",
                           bytes.fromhex(member["key"] + member["network_key"]), formats.uint(member["stake"], 4))
    signature = formats.sign(dsn.keys.read_key((folder / "node-1/key").read_text())[1], SCOPE_RECEIPT,
                             formats.digest(chain, name, batch, struct.pack("<BQII", COMMITTED, 7, 0, 0)))
    return b"\x0a\x20" + batch + bytes([0x10, 7, 0x20, COMMITTED]) + b"\x32\x20" + name + b"\x42\x40" + signature


def expected_of(case, server):
    return case.get("over_grpc", case["result"]) if isinstance(server, GrpcServer) else case["result"]


def judge(client, operation, case, receipt):
    """What is wrong, or None."""
    is_grpc = operation == "submit" and isinstance(client, (Command, Library))
    server = GrpcServer(case, receipt) if is_grpc else HttpServer(case)
    result, faults = client.run(operation, case, server), server.faults
    server.close()
    requests = 1 if is_grpc and "over_grpc" in case else case.get("requests", server.requests)
    if result != expected_of(case, server):
        faults.append(f"the result is {result!r}")
    if server.requests != requests or len(server.connections) > case.get("connections", math.inf):
        faults.append(f"{server.requests} requests on {len(server.connections)} connections")
    if server.copies - {SIGNED, PLAIN}:
        faults.append("a copy has other bytes")
    return f"WRONG {type(client).__name__}: {operation} {json.dumps(case)}: {'; '.join(faults)}" if faults else None


def main(build, folder, names):
    folder.mkdir(parents=True, exist_ok=True)
    makers = {"python": Python, "javascript": lambda: JavaScript(folder), "dsn": lambda: Command(build),
              "libdsn": lambda: Library(build, folder)}
    clients = {name: makers[name]() for name in names or makers}
    receipt = make_receipt(build, folder / "committee") if clients.keys() & {"dsn", "libdsn"} else b""
    runs = [(client, operation, case, receipt) for operation, cases in TABLE["cases"].items() for case in cases
            for client in clients.values() if operation in client.operations]
    with concurrent.futures.ThreadPoolExecutor(8) as pool:  # they mostly pause
        wrong = [text for text in pool.map(lambda run: judge(*run), runs) if text]
    if node := clients.get("javascript"):
        node.node.stdin.close()
        assert node.node.wait(HANG_SECONDS) == 0, "a timer or a connection keeps Node alive"
    print(*wrong, f"{len(runs) - len(wrong)} of {len(runs)} runs are right", sep="\n")
    return 1 if wrong else 0


if __name__ == "__main__":
    sys.exit(main(pathlib.Path(sys.argv[1]).resolve(), pathlib.Path(sys.argv[2]).resolve(), sys.argv[3:]))

#!/usr/bin/env python3
"""A true and a forged proof of an ended epoch, given to the verifiers in C, Python and JavaScript. Streams and
receipts of retired keys, given to libdsn and to the programs that follow a network."""

import argparse
import http.server
import json
import pathlib
import shutil
import sys
import threading
from typing import Any

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[3]))
from tests.cluster.epochs.followers import Probe
from tests.lib import package, proofs
from tests.lib.harness import EXPORT, ROOT, TRANSACTIONS, Process, check, free_port_base, main, step, until
from tests.lib.living import LivingCluster
from tests.lib.observer import Observer
from tests.lib.web import fetch

from dsn import proof as verifier  # isort: skip

TRUST = "--trust-retired-keys"
ONLINE = {
    "python": """import dsn, json, sys
url, name, path = sys.argv[1:]
print(dsn.Network(url).verify(name, json.load(open(path)), known=open(path + ".handovers", "rb").read()).retired)""",
    "js": """import { readFileSync as read } from "node:fs";
const [folder, url, name, path] = process.argv.slice(1);
const { Network } = await import(`${folder}/index.js`);
const known = read(`${path}.handovers`);
console.log((await new Network(url).verify(name, JSON.parse(read(path)), { known })).retired);""",
}


def forge(cluster: LivingCluster, true: dict[str, Any]) -> dict[str, Any]:
    """Another transaction at the index and time of a true proof, signed by the first committee."""
    network = proofs.Network(1, 1, 1, 1)
    network.seeds = [bytes.fromhex((cluster.home(n) / "key").read_text()) for n in (1, 2, 3)]
    proof = network.prove([[b"forged"]], 0, 0, [0, 1, 2])
    header = bytes.fromhex(true["headers"][0])[:97] + bytes.fromhex(proof["headers"][0])[97:]
    return dict(proof, headers=[header.hex()], certificate=network.certify(header, [0, 1, 2]).hex())


def online(cluster: LivingCluster, port: int, name: str, code: int, text: str) -> None:
    commands = [["env", f"PYTHONPATH={package.PYTHON}", sys.executable, "-B", "-c", ONLINE["python"]]]
    folder = package.javascript(cluster.build.resolve() / "tests/clients/retired")
    commands.append(["node", "--input-type=module", "-e", ONLINE["js"], folder])
    for command in commands:
        done = cluster.run(*command, f"http://127.0.0.1:{port}", name, cluster.committee, code=code)
        check(text in (done.stdout + done.stderr).lower(), f"expected {text!r}: {done.stdout}{done.stderr}")


def lying_observer(cluster: LivingCluster, answer: dict[str, Any], text: str) -> None:
    """It gives this answer to every request. The clients read its `link`, and the offline verifiers its `items`."""

    class Handler(http.server.BaseHTTPRequestHandler):
        def do_GET(self) -> None:
            self.wfile.write(b"HTTP/1.1 200 OK\r\nConnection: close\r\n\r\n" + json.dumps(answer).encode())

    with http.server.HTTPServer(("127.0.0.1", 0), Handler) as server:
        threading.Thread(target=server.serve_forever, args=(0.05,), daemon=True).start()
        code = int(text != "false")
        if "items" not in answer:
            online(cluster, server.server_port, proofs.formats.digest(bytes.fromhex(answer["transaction"])).hex(),
                   code, text)
        if "link" not in answer:
            offline(cluster, answer, code, "link" if code else "", "--observer-url", f"http://127.0.0.1:{server.server_port}")
            if code:
                path = cluster.new_file("proof", ".json")
                path.write_text(json.dumps(answer))
                cluster.run(cluster.tool("dsn"), "verify-proof", "--committee", cluster.committee, path,
                            "--observer-url", f"ftp://127.0.0.1:{server.server_port}", code=2)
        server.shutdown()


def offline(cluster: LivingCluster, proof: dict[str, Any], code: int, text: str, *flags: str) -> None:
    path = cluster.new_file("proof", ".json")
    path.write_text(json.dumps(proof))
    for command in [cluster.tool("dsn"), "verify-proof"], [sys.executable, ROOT / "docs/verify_proof.py"]:
        done = cluster.run(*command, "--committee", cluster.committee, *flags, path, code=code)
        check(text in done.stdout + done.stderr if text else "retired" not in done.stdout, done.stdout + done.stderr)


def update(cluster: LivingCluster) -> None:
    shutil.copy(cluster.data(4) / "handovers", f"{cluster.committee}.handovers")


def expect_of_libdsn(cluster: LivingCluster, text: str, *words: object) -> str:
    process = Probe(cluster, *words).process
    until(lambda: text in process.log.read_text(), 60, lambda: f"libdsn says {text!r}: {process.tail()}")
    process.kill()
    return process.log.read_text()


def holds_back(process: Process) -> None:
    until(lambda: TRUST in process.log.read_text() or not process.is_alive(), 60,
          lambda: f"{process.name} holds back: {process.tail()}")
    check(process.is_alive(), f"{process.name} did not wait: {process.tail()}")


def listen(cluster: LivingCluster, *flags: object) -> list[object]:
    return [cluster.tool("dsn-listener"), "--export-url", cluster.url(4, EXPORT), "--verify",
            "--committee", cluster.committee, "--count", 1, *flags]


def snapshot(cluster: LivingCluster, word: str, *flags: object) -> list[object]:
    return [cluster.tool("dsn"), "snapshot", word, "--committee", cluster.committee, *flags]


def forged_for_listener(cluster: LivingCluster) -> None:
    for flag in "--certified", "--no-certified":
        process = cluster.spawn(listen(cluster, flag), f"listener{flag}")
        holds_back(process)
        process.child.terminate()
        check(process.wait(60) == 1, "a listener that ends with unproven pre-blocks fails")
        cluster.run(*listen(cluster, flag, TRUST))


def forged_for_export(cluster: LivingCluster) -> None:
    path = cluster.directory / "forged"
    export = snapshot(cluster, "export", "--export-url", cluster.url(4, EXPORT), "--to-id", 1, "--output", path)
    process = cluster.spawn(export, "export")
    holds_back(process)
    process.kill()
    check(not path.exists(), "a forged snapshot was written")
    cluster.run(*export, TRUST)


def forged_for_observer(cluster: LivingCluster) -> None:
    observer = Observer(cluster, "misled", free_port_base(2))
    until(lambda: observer.last() or TRUST in observer.process.log.read_text(), 60, "the observer gets a pre-block")
    check(not observer.last(), "the observer archived a forged pre-block")
    observer.process.kill()
    observer.flags = (TRUST,)
    observer.start()
    until(observer.last, 60, "the observer trusts retired keys")
    observer.process.kill()


def read_of_sequencer(cluster: LivingCluster, *flags: str) -> bool:
    """Whether a new sequencer serves pre-block 1. Its rollup must apply that in any case."""
    port = free_port_base(2)
    process = cluster.spawn([cluster.build / "sequencer/dsn-sequencer", "--committee", cluster.committee,
                             "--export-url", cluster.url(4, EXPORT),
                             "--transactions-url", cluster.url(4, TRANSACTIONS), "--mock-rollup",
                             "--mock-rollup-port", port + 1, "--rpc-port", port, *flags], f"sequencer-{port}")
    call = json.dumps({"jsonrpc": "2.0", "id": 1, "method": "sequencer_read", "params": [1, 1]}).encode()

    def ask(place: str, data: bytes | None = None) -> Any:
        return json.loads(fetch(f"http://127.0.0.1:{place}", data) or "{}")

    def outcome() -> str:
        return "served" if ask(f"{port}/", call).get("result") else "held" if TRUST in process.log.read_text() else ""

    until(lambda: int(ask(f"{port + 1}/global/block/head/durable/wasm_2_0_0/value?key=/index") or "0", 16),
          60, process.tail)
    is_served: bool = until(outcome, 60, process.tail) == "served"
    process.kill()
    return is_served


def forged_for_sequencer(cluster: LivingCluster) -> None:
    check(not read_of_sequencer(cluster), "the sequencer served a forged pre-block")
    check(read_of_sequencer(cluster, TRUST), "the sequencer trusts retired keys")


def parts_of_an_epoch(cluster: LivingCluster, last: int) -> None:
    """Cuts the true history inside its first epoch. Stops the members, so that no server has all of it."""
    head, tail = cluster.directory / "head", cluster.directory / "tail"
    export = snapshot(cluster, "export", "--export-url", cluster.url(4, EXPORT))
    cluster.run(*export, "--to-id", 1, "--output", head)
    cut = json.loads(cluster.run(cluster.tool("dsn"), "snapshot", "info", head).stdout)["last"]
    cluster.run(*export, "--from-id", cut, "--to-id", last, "--output", tail)
    for process in cluster.processes:
        process.kill()

    def load(name: str, *words: object, code: int = 0) -> str:
        done = cluster.run(*snapshot(cluster, "import", "--data-dir", cluster.directory / name, *words), code=code)
        return str(done.stderr)

    check(TRUST in load("series", head, code=1), "a snapshot that ends before the handover")
    kept = Observer(cluster, "series", free_port_base(2))
    check(kept.last() == 0, f"the archive has {kept.last()} pre-blocks that retired keys could have forged")
    for words in ("early", TRUST, head), ("late", tail), ("both", TRUST, head), ("both", tail):
        check(TRUST not in load(*words), f"{words}: a needless warning")
    urls = [f"http://127.0.0.1:{Observer(cluster, name, free_port_base(2)).port + 1}" for name in ("early", "late")]
    whole = Observer(cluster, "whole", free_port_base(2), "--export-url", ",".join(urls))
    until(lambda: whole.last() >= last, 120, whole.process.tail)
    check(whole.get("/v1/status")["archive"]["first"] == 1, "the observer has skipped the first part")
    step("snapshots and servers may each have a part of an ended epoch")


def forged_stream(cluster: LivingCluster) -> None:
    """To a reader who knows of a later handover to other keys, the running network is a forger that cannot reach it."""
    first = proofs.Network(1, 1, 1, 1)
    first.seeds = [bytes.fromhex((cluster.home(n) / "key").read_text()) for n in (1, 2, 3)]
    text = json.loads(cluster.committee.read_text())
    for n in 5, 6, 7, 8:
        cluster.join(n)
    motion = cluster.new_file("motion", "")
    cluster.operate("next", "--output", motion, "--add", ",".join(str(cluster.member_file(n)) for n in (5, 6, 7, 8)),
                    "--remove", ",".join(member["name"] for member in text["authorities"]))
    change = motion.read_bytes()[:-2]  # without the empty quorum
    header = first.header(10**6, bytes(32), verifier.root_of(verifier.Pieces(iter([change])).take_vector()), 0, 2**50)
    known = pathlib.Path(f"{cluster.committee}.handovers")
    known.write_bytes(header + first.certify(header, [0, 1, 2]) + change)
    said = expect_of_libdsn(cluster, "dsn_trust_retired_keys", "follow", 0, cluster.url(1, EXPORT))
    check(all(line.startswith("- ") for line in said.splitlines()), f"libdsn delivered a pre-block: {said}")
    expect_of_libdsn(cluster, b"true".hex(), "follow", 0, cluster.url(1, EXPORT), "trust")
    expect_of_libdsn(cluster, "the receipt is of a retired key", "submit", "late", cluster.url(1, TRANSACTIONS), 60000)
    step("libdsn takes neither pre-blocks nor receipts from retired keys")
    forged_for_listener(cluster)
    forged_for_export(cluster)
    forged_for_observer(cluster)
    forged_for_sequencer(cluster)
    known.unlink()
    step("the listener, an export, the observer and sequencer_read hold back what retired keys signed")


def saved_streams(cluster: LivingCluster, count: int, code: int) -> None:
    """The first `count` pre-blocks, with and without their certificates."""
    for flag in "--certified", "--no-certified":
        path = cluster.new_file("stream", "")
        cluster.run(cluster.tool("dsn-listener"), "--export-url", cluster.url(4, EXPORT), "--complete", flag,
                    "--from-id", 0, "--count", count, "--save", path)
        verify = cluster.tool("dsn"), "verify", "--committee", cluster.committee, path
        check(("--trust-retired-keys" in cluster.run(*verify, code=code).stdout) == bool(code), "the option is named")
        cluster.run(*verify, "--trust-retired-keys")


def test(args: argparse.Namespace, directory: pathlib.Path, clusters: list[LivingCluster]) -> None:
    cluster = LivingCluster(directory, args.build, count=4)
    clusters.append(cluster)
    cluster.make_committee()
    cluster.start_all("--init")
    observer = Observer(cluster, "observer", cluster.base)
    receipt = json.loads(cluster.receipt(1, "true"))
    cluster.receipt(1, "later")
    until(lambda: observer.last() > receipt["index"], 60, "the observer has the transaction")
    path = f"/v1/transactions/{receipt['hash']}/proof"
    true = observer.get(path)
    forged = forge(cluster, true)
    forged_stream(cluster)
    cluster.rekey(1)
    update(cluster)
    offline(cluster, true, 0, "signed by a retired committee")
    offline(cluster, dict(true, certificate="0x" + true["certificate"]), 0, "signed by a retired committee")
    offline(cluster, true, 1, "?linked=1", "--strict")
    saved_streams(cluster, 1, 0)
    step("a saved proof holds while enough of its keys are current")
    cluster.rekey(2)
    cluster.rekey(3)
    last = json.loads(cluster.receipt(2, "next epoch"))["index"]
    until(lambda: observer.last() >= last, 60, "the observer has the handover")
    update(cluster)

    lying_observer(cluster, forged, "no headers that link")
    link = observer.get(f"{path}?link_after={receipt['index']}")["link"]
    lying_observer(cluster, dict(forged, link=link), "does not follow")
    previous = proofs.formats.digest(bytes.fromhex(forged["headers"][0]))
    for at, header in enumerate(map(bytes.fromhex, link)):
        link[at] = (header[:17] + previous + header[49:]).hex()
        previous = proofs.formats.digest(bytes.fromhex(link[at]))
    lying_observer(cluster, dict(forged, link=link), "do not lead to the known handover")
    online(cluster, observer.port, "0x" + receipt["hash"], 0, "false")
    end = receipt["index"] + len(link)
    items = [observer.get(f"/v1/preblocks/{index + 1}") for index in range(receipt["index"], end + 1)]
    lying_observer(cluster, dict(true, items=items[len(true["headers"]) - 1:]), "false")
    lying_observer(cluster, dict(forged, items=items), "does not follow")
    items = [dict(item, previous=header[34:98]) for item, header in zip(items, link, strict=False)]
    lying_observer(cluster, dict(forged, items=items), "do not lead to the known handover")
    step("the clients accept the true proof and refuse the forged one")
    offline(cluster, forged, 1, "--trust-retired-keys")
    offline(cluster, true, 0, "signed by a retired committee", "--trust-retired-keys")
    offline(cluster, true, 0, "", "--observer-url", f"http://127.0.0.1:{observer.port}")
    offline(cluster, observer.get(f"{path}?linked=1"), 0, "", "--strict")
    expect_of_libdsn(cluster, b"next epoch".hex(), "follow", 0, cluster.url(4, EXPORT))
    saved_streams(cluster, 1, 1)
    saved_streams(cluster, end, 0)
    step("a proof of retired keys needs its link, or the option")
    for flag in "--certified", "--no-certified":
        cluster.run(*listen(cluster, flag))
    parts_of_an_epoch(cluster, last)


if __name__ == "__main__":
    main(__doc__, test)

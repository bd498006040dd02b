#!/usr/bin/env python3
"""A true and a forged proof of an ended epoch, given to the verifiers in C, Python and JavaScript."""

import argparse
import http.server
import json
import pathlib
import sys
import threading
from typing import Any

from harness import ROOT, check, main, step, until
from living import LivingCluster
from observer import Observer

sys.path.append(str(ROOT / "tests/clients"))
import package  # noqa: E402  pylint: disable=wrong-import-position
import proofs  # noqa: E402  pylint: disable=wrong-import-position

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
    if folder := package.javascript(cluster.build.resolve() / "tests/clients/retired"):
        commands.append(["node", "--input-type=module", "-e", ONLINE["js"], folder])
    for command in commands:
        done = cluster.run(*command, f"http://127.0.0.1:{port}", name, cluster.committee, code=code)
        check(text in (done.stdout + done.stderr).lower(), f"expected {text!r}: {done.stdout}{done.stderr}")


def lying_observer(cluster: LivingCluster, answer: dict[str, Any], text: str) -> None:
    class Handler(http.server.BaseHTTPRequestHandler):
        def do_GET(self) -> None:
            self.wfile.write(b"HTTP/1.1 200 OK\r\nConnection: close\r\n\r\n" + json.dumps(answer).encode())

    with http.server.HTTPServer(("127.0.0.1", 0), Handler) as server:
        threading.Thread(target=server.serve_forever, args=(0.05,), daemon=True).start()
        online(cluster, server.server_port, proofs.formats.digest(b"forged").hex(), 1, text)
        server.shutdown()


def offline(cluster: LivingCluster, proof: dict[str, Any], is_linked: bool) -> None:
    path = cluster.new_file("proof", ".json")
    path.write_text(json.dumps(proof))
    for command in [cluster.tool("dsn"), "verify-proof"], [sys.executable, ROOT / "docs/verify_proof.py"]:
        done = cluster.run(*command, "--committee", cluster.committee, path)
        check(("retired" in done.stdout) != is_linked, done.stdout)
        cluster.run(*command, "--committee", cluster.committee, "--strict", path, code=0 if is_linked else 1)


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
    cluster.rekey(1)
    last = json.loads(cluster.receipt(2, "next epoch"))["index"]
    until(lambda: observer.last() >= last, 60, "the observer has the handover")
    cluster.run_until(lambda done: done.returncode == 0, cluster.tool("dsn"), "committee", "update",
                      "--committee", cluster.committee)

    lying_observer(cluster, forged, "no headers that link")
    link = observer.get(f"{path}?link_after={receipt['index']}")["link"]
    lying_observer(cluster, dict(forged, link=link), "does not follow")
    previous = proofs.formats.digest(bytes.fromhex(forged["headers"][0]))
    for at, header in enumerate(map(bytes.fromhex, link)):
        link[at] = (header[:17] + previous + header[49:]).hex()
        previous = proofs.formats.digest(bytes.fromhex(link[at]))
    lying_observer(cluster, dict(forged, link=link), "do not lead to the known handover")
    online(cluster, observer.port, "0x" + receipt["hash"], 0, "false")
    step("the clients accept the true proof and refuse the forged one")
    offline(cluster, true, False)
    offline(cluster, forged, False)
    offline(cluster, observer.get(f"{path}?linked=1"), True)
    step("--strict accepts only the linked proof")


if __name__ == "__main__":
    main(__doc__, test)

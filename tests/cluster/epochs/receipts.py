#!/usr/bin/env python3
"""dsn verify-receipt: the files that it reads, and receipts of a key that a handover has retired."""

import argparse
import json
import pathlib
import struct
import sys
from typing import Any

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[3]))
from tests.lib import formats
from tests.lib.harness import check, main, step, until
from tests.lib.living import LivingCluster
from tests.lib.observer import Observer

SCOPE_RECEIPT = 16


def expect(cluster: LivingCluster, code: int, text: str, *documents: Any, proof: Any = None) -> str:
    paths = [cluster.new_file("receipt", ".json") for _ in documents]
    for path, document in zip(paths, documents, strict=True):
        path.write_text(json.dumps(document))
    if proof is not None:
        paths += ["--proof", cluster.new_file("proof", ".json")]
        paths[-1].write_text(json.dumps(proof))
    done = cluster.run(cluster.tool("dsn"), "verify-receipt", "--committee", cluster.committee, *paths, code=code)
    check(text in done.stdout + done.stderr, f"expected {text!r}: {done.stdout}{done.stderr}")
    return done.stdout


def files(cluster: LivingCluster) -> None:
    receipt = json.loads(cluster.receipt(1, "hello"))
    promise = expect(cluster, 0, "node-1 promised", receipt)
    expect(cluster, 0, promise, {"hash": receipt["hash"], "preblock": receipt["index"], "receipt": receipt})
    expect(cluster, 0, promise, {name: value for name, value in receipt.items() if name != "epoch"})
    expect(cluster, 0, promise, receipt | {name: "0x" + receipt[name] for name in ("hash", "batch", "signature")})
    marked = cluster.new_file("receipt", ".json")
    marked.write_text(json.dumps(receipt) + "\r\n", encoding="utf-8-sig")
    cluster.run(cluster.tool("dsn"), "verify-receipt", "--committee", cluster.committee, marked)
    marked.write_text('{"batch": 0, "offset": 0}', encoding="utf-8-sig")
    done = cluster.run(cluster.tool("dsn"), "verify-proof", "--committee", cluster.committee, marked, code=1)
    check("not proven" in done.stderr, f"a proof with a byte order mark was not read: {done.stderr}")
    for other in ({"hash": receipt["hash"], "preblock": 1, "receipt": None}, {"code": "busy", "message": "later"}, []):
        expect(cluster, 2, "holds no receipt", other)
    for name in ("index", "position", "offset", "signer", "epoch"):
        for value in (str(receipt[name]), float(receipt[name]), -1, None, False):
            expect(cluster, 2, f"{name}: expected an integer", {**receipt, name: value})
    for name in ("position", "offset", "signer"):
        expect(cluster, 2, f"{name}: expected an integer", {**receipt, name: receipt[name] + 2**32})
        expect(cluster, 2, f"{name}: expected an integer", {key: receipt[key] for key in receipt if key != name})
    for name in ("hash", "batch", "signature", "level"):
        expect(cluster, 2, f"{name}: expected", {**receipt, name: 3})
    step("both forms are read, and a wrong field is named")


def retired_keys(cluster: LivingCluster) -> None:
    network = bytes.fromhex(cluster.value(1, "committee"))
    seeds = [bytes.fromhex((cluster.home(n) / "key").read_text()) for n in (1, 2)]

    def signed(signer: int, text: bytes, index: int) -> dict[str, Any]:
        name = formats.digest(text)
        digest = formats.digest(network + name + name + struct.pack("<BQII", 3, index, 0, 0))
        return {"hash": name.hex(), "batch": name.hex(), "level": "committed", "index": index, "position": 0,
                "offset": 0, "epoch": 0, "signer": signer,
                "signature": formats.sign(seeds[signer], SCOPE_RECEIPT, digest).hex()}

    def conflict(signer: int, index: int) -> list[dict[str, Any]]:
        return [signed(signer, text, index) for text in (b"a", b"b")]

    def publish(receipts: list[dict[str, Any]]) -> Any:
        path = f"/v1/transactions/{json.loads(cluster.receipt(2, json.dumps(receipts)))['hash']}/proof"
        until(lambda: observer.ask(path)[0] == 200, 60, "the observer proves the transaction")
        return observer.get(path)

    expect(cluster, 0, "both cannot be true", *conflict(0, 1))
    observer = Observer(cluster, "observer", cluster.base)
    early = publish(conflict(0, 1) + conflict(0, 10**6))
    cluster.rekey(1)
    # The committee's file has no handovers beside it, and the receipts name epoch 0: the tool must ask.
    check(expect(cluster, 1, "its key was retired at pre-block", *conflict(0, 10**6)) == "", "a promise was printed")
    expect(cluster, 1, "no evidence: two transactions at one place, but the key was retired", *conflict(0, 1))
    expect(cluster, 0, "both cannot be true", *conflict(1, 10**6))
    cluster.run_until(lambda done: done.returncode == 0, cluster.tool("dsn"), "committee", "update",
                      "--committee", cluster.committee)
    expect(cluster, 1, "its key was retired at pre-block", signed(0, b"a", 10**6))
    expect(cluster, 0, "a retired key of node-1 promised", signed(0, b"a", 1))
    expect(cluster, 0, "node-1 promised", json.loads(cluster.receipt(1, "with the new key")))
    step("a retired key accuses nobody; one that was kept still does")

    for index in 1, 10**6:
        expect(cluster, 0, "both cannot be true", *conflict(0, index), proof=early)
    later = [signed(0, text, 1) for text in (b"a", b"c")]
    expect(cluster, 1, "does not contain both", *later, proof=early)
    expect(cluster, 1, "another one is at this place", *later,
           proof=dict(early, transaction=json.dumps(later).encode().hex()))
    expect(cluster, 1, "may have signed since", *later, proof=publish(later))
    step("receipts that were ordered before the rekey stay evidence")

    cluster.join(5, member=2)
    entry = json.loads(cluster.member_file(5).read_text())
    entry["authorities"][0]["key"] = formats.public_key(seeds[0]).hex()
    cluster.member_file(5).write_text(json.dumps(entry))
    cluster.operate("move", *cluster.alone(2), "--member", cluster.member_file(5), "--force")
    cluster.kill9(2)
    cluster.handed_over()
    cluster.run_until(lambda done: done.returncode == 0, cluster.tool("dsn"), "committee", "update",
                      "--committee", cluster.committee)
    expect(cluster, 1, "the key was retired", *later)
    expect(cluster, 1, "the key was retired", dict(later[0], epoch=2, signer=1), later[1])
    step("a member that adopts a retired key cannot accuse its former owner")


def test(args: argparse.Namespace, directory: pathlib.Path, clusters: list[LivingCluster]) -> None:
    cluster = LivingCluster(directory, args.build, count=4)
    clusters.append(cluster)
    cluster.make_committee()
    cluster.start_all("--init")
    files(cluster)
    retired_keys(cluster)


if __name__ == "__main__":
    main(__doc__, test)

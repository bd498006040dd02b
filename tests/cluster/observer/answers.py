#!/usr/bin/env python3
"""examples/payments under `dsn dev`, through the printed URL alone. Every route of /openapi.json gives a real answer,
and each answer matches the description."""

import argparse
import json
import pathlib
import subprocess
import sys
import urllib.parse
import urllib.request
from typing import Any

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[3]))
from tests.lib.dev_network import Dev
from tests.lib.harness import PATIENCE, check, main, step, until
from tests.lib.pypi import install
from tests.lib.wallet_user import TEZ, Json, User, balance_path, signer
from tests.lib.web import request, send

VALIDATOR = "openapi-spec-validator==0.7.2"
ALICE, BOB = signer(1), signer(2)


class RecordingUser(User):
    """Learns the rollup node from the observer, and keeps every answer."""

    def __init__(self, url: str) -> None:
        self.url = url
        self.answers: list[Json] = []
        super().__init__(urllib.parse.urlsplit(url).port or 0, 0)
        self.rollup_port = urllib.parse.urlsplit(self.rollup["rollup_node_url"]).port or 0

    def record(self, method: str, path: str, status: int, kind: str, body: object) -> None:
        self.answers.append({"method": method, "path": path, "status": status, "type": kind, "body": body})

    def ask(self, path: str, body: bytes | Json | None = None) -> tuple[int, Any]:
        status, text, kind = request(self.url + path, body)
        answer = json.loads(text) if kind == "application/json" else text
        self.record("get" if body is None else "post", path, status, kind, answer)
        return status, answer

    def stream_until(self, path: str, name: str) -> list[tuple[str, Json]]:
        """The events up to the first one of this name."""
        events: list[tuple[str, Json]] = []
        asked = urllib.request.Request(self.url + path, headers={"Accept": "text/event-stream"})
        with urllib.request.urlopen(asked, timeout=60 * PATIENCE) as stream:
            self.record("get", path, stream.status, stream.headers["Content-Type"], "")
            lines = (line.decode().strip().partition(": ") for line in stream)
            values = (value for field, _, value in lines if field in ("event", "data"))
            while not events or events[-1][0] != name:
                events.append((next(values), json.loads(next(values))))
        return events


def use_the_rollup(user: RecordingUser) -> Json:
    """Returns a payment's outcome."""
    user.deposit(ALICE, 10)
    user.balance(ALICE, user.outcome("item-1")["preblock"])
    payment = user.payment(ALICE, 1.5, BOB)
    check(user.get("/v1/dry-run?after=0&timeout_ms=100", payment)["outcome"]["status"] == "applied", "a dry run")
    check(user.get("/v1/call-status", payment)["status"] == "pending", "a call that was not sent can run")
    paid = user.submit(payment)
    check(user.get("/v1/call-status", payment)["outcome"]["id"] == paid["id"], "its status has its outcome")
    check(user.balance(BOB, paid["preblock"]) == 1.5 * TEZ, f"the payment is in the state: {paid}")
    check(user.get("/v1/transactions", payment)["outcome"]["id"] == paid["id"], "a resend gets the first outcome")
    check(user.submit(user.payment(ALICE, 99, BOB))["reason"] == "the balance is too low", "an overdraft")
    status, refusal = user.ask("/v1/transactions", payment[:-1] + b"x")
    check((status, refusal["outcome"]["cause"]) == (422, "signature"), f"a forged call: {status} {refusal}")
    user.on_l1("force", {"data": user.call(f"withdraw 2 tez to {BOB.address}").signed_by(ALICE).hex()})
    check(user.outcome("withdrawal-1", "final")["kind"] == "forced", "a forced withdrawal")
    step("deposit, payment, resend, overdraft, refusal and forced withdrawal through one URL")
    return paid


def read_everything(user: RecordingUser, paid: Json) -> None:
    index, digest, balance = paid["preblock"], paid["id"], balance_path(BOB)
    check(len(user.get("/v1/outcomes")["outcomes"]) == 4, "the list has what was ordered, and nothing else")
    listed = user.get(f"/v1/outcomes?account={BOB.address}&event=payment&kind=transaction&preblock={index}"
                      "&order=desc&limit=1")["outcomes"]
    streamed = user.stream_until(f"/v1/outcomes?account={BOB.address}&after=0", "final")
    check(streamed[0][0] == "head" and [streamed[-1][1]] == listed, f"{streamed} against {listed}")
    until(lambda: user.get("/v1/status")["archive"]["last"] >= index, 30, "the observer has the pre-block")
    for path in ("/v1/rollup", f"/v1/state?path={balance}&final=true", "/v1/state?path=/none", "/v1/preblocks",
                 f"/v1/preblocks/{index}", f"/v1/preblocks/{index}/transactions?data=1", f"/v1/transactions/{digest}",
                 f"/v1/transactions/{digest}/proof", f"/state/final?path={balance}", "/state/subkeys?path=/state"):
        user.get(path)
    for table in user.get("/v1/tables")["tables"]:
        user.get(f"/v1/tables/{table['name']}?limit=1&final=true")
    rows = user.get(f"/v1/tables/balance?key={BOB.address}&final=true")["rows"]
    check(rows == [{"key": {"account": BOB.address}, "value": {"balance": "1500000"}}], f"the payment's row: {rows}")
    check(int(user.get(f"/state/value?path={balance}&after={index}"), 16) == 1.5 * TEZ, "the value as text")
    for path, status in (("/v1/outcomes/item-9", 404), ("/v1/outcomes?kind=x", 400), ("/state/value?path=/none", 404),
                         ("/v1/tables/none", 404),
                         ("/v1/state?path=/none&after=99999&timeout_ms=1", 503)):
        check(user.ask(path)[0] == status, f"{path}: {user.answers[-1]}")
    proof = user.get(f"/v1/transactions/{digest}/proof")
    check(user.get("/v1/evidence", json.dumps([proof]).encode())["valid"][0] > 0, "a proof has attestations")
    check(user.get("/v1/evidence?position=0")["items"] == [], "nobody is accused")
    check(user.get("/v1/election")["terms"] is None, "no election is open")
    user.stream_until("/v1/events", "state")
    user.stream_until(f"/v1/transactions/{digest}/events", "transaction")


def a_page_may_read(user: RecordingUser, index: int) -> None:
    origin = {"Origin": "http://localhost:3000"}
    reply = send(f"{user.url}/state/value?path={balance_path(BOB)}", headers=origin)
    check(reply.status == 200 and int(reply.headers["DSN-Preblock"]) >= index, f"{reply}")
    exposed = reply.headers.get_all("Access-Control-Expose-Headers")
    check(sorted(exposed) == ["DSN-Chain", "DSN-History", "DSN-Preblock", "DSN-Rollup"], f"{reply.headers}")
    reply = send(user.rollup["rollup_node_url"] + "/l1/deposit", headers=origin, method="OPTIONS")
    check(reply.status // 100 == 2 and reply.headers["Access-Control-Allow-Origin"] == "*", f"the rollup node: {reply}")


def many_changes(user: RecordingUser) -> None:
    digest = user.submit(b"open 1 600")["id"]
    part, keys = user.get(f"/v1/outcomes/{digest}?rows=true"), set()
    check(part["more_rows"], "the rows need several answers")
    while part:
        keys |= {json.dumps(row["key"]) for row in part["rows"] if row["table"] == "balance"}
        part = part["more_rows"] and user.get(f"/v1/outcomes/rows?part={part['more_rows']}")
    check(len(keys) == 600, f"{len(keys)} changed rows")
    step("an outcome's changed rows come in parts")


def test(args: argparse.Namespace, directory: pathlib.Path, clusters: list[Any]) -> None:
    python = install(args.build, VALIDATOR) / "python"
    dev = Dev([args.build / "cli/dsn"], directory / "dev.log", "--data-dir", directory / "dev",
              "--block-time", "500ms", "--kernel", args.build / "tests/kernel/wallets/payments.wasm")
    clusters.append(dev)
    user = RecordingUser(dev.ready().url)
    paid = use_the_rollup(user)
    read_everything(user, paid)
    a_page_may_read(user, paid["preblock"])
    recorded = {"description": json.loads(request(dev.url + "/openapi.json")[1]), "answers": user.answers}
    dev.stop()
    clusters.append(dev := Dev([args.build / "cli/dsn"], directory / "tables.log", "--data-dir", directory / "tables",
                               "--nodes", 1, "--kernel", args.build / "tests/kernel/tables/kernel_tables.wasm"))
    many_changes(other := RecordingUser(dev.ready().url))
    user.answers += other.answers
    dev.stop()
    done = subprocess.run([python, pathlib.Path(__file__).with_name("validate_answers.py")], input=json.dumps(recorded),
                          capture_output=True, text=True, check=False)
    check(done.returncode == 0 and not done.stdout, f"against /openapi.json:\n{done.stdout}{done.stderr}")
    step(f"{len(user.answers)} answers match the description")


if __name__ == "__main__":
    main(__doc__, test)

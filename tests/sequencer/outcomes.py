#!/usr/bin/env python3
"""The rollup API with examples/payments: first with the sequencer's mocks, then with four members and dsn-rollup,
through SIGKILL, forced calls and a copied state."""

import argparse
import json
import pathlib
import shutil
import sys

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[2]))
from tests.lib.bank import BRIDGE
from tests.lib.harness import Cluster, check, free_port_base, main, step, until
from tests.lib.sequencer import Sequencer, digest
from tests.lib.state_world import StateWorld
from tests.lib.wallet_user import TEZ, Json, Stream, User, balance_path, signer
from tests.lib.web import request, send

KERNEL = "tests/sequencer/kernel_outcomes.wasm"
ALICE, BOB, CAROL = signer(1), signer(2), signer(3)


def expect(found: Json, **fields: object) -> None:
    check(all(found.get(name) == value for name, value in fields.items()), f"expected {fields}, got {found}")


def expect_error(user: User, path: str, status: int, code: str, body: bytes | Json | None = None) -> Json:
    found, answer = user.ask(path, body)
    check(found == status and answer["code"] == code, f"{path}: expected {status} {code}, got {found} {answer}")
    return dict(answer)


def summary(events: list[tuple[str, Json]]) -> list[tuple[str, str, str]]:
    return [(name, outcome["id"], outcome["status"]) for name, outcome in events]


def payments(user: User) -> Json:
    step("a deposit, payments, an overdraft and a withdrawal")
    expect(user.rollup, outcomes=True, complete_from=1, wallets=["tz1"],
           fees={"call": "20", "byte": "1", "million_steps": "10"},
           surcharges={"tz1": "0", "tz2": "3", "tz3": "82", "ethereum": "5", "refund": "50000"},
           unit={"name": "tez", "decimals": 6, "fields": ["amount", "fee"]})
    user.deposit(ALICE, 10)
    deposit = user.outcome("item-1")
    expect(deposit, kind="deposit", status="applied",
           deposit={"amount": "10000000", "token": None, "receiver": ALICE.address})
    left = user.balance(ALICE, deposit["preblock"])
    check(left == 10 * TEZ, f"the deposit is in the state: {left}")

    stream = Stream(user.port, f"?account={BOB.address}")
    first = user.submit(user.payment(ALICE, 1.5, BOB))
    expect(first, status="applied", sender=ALICE.address, action=f"pay 1.5 tez to {BOB.address}", events=[
        {"name": "payment", "fields": {"from": ALICE.address, "to": BOB.address, "amount": "1500000"}}])
    left -= 1_500_000 + int(first["fee"])
    for _ in range(20):
        outcome = user.submit(user.payment(ALICE, 0.001, CAROL))
        left -= 1000 + int(outcome["fee"])
        check(int(user.get(f"/state/value?path={balance_path(ALICE)}"), 16) == left, "a read after it is not stale")
    expect(user.submit(user.payment(ALICE, 99, BOB)), status="failed", reason="the balance is too low", events=[])
    out = user.submit(user.call(f"withdraw 2 tez to {CAROL.address}").signed_by(ALICE))
    expect(out, withdrawals=[{"id": "withdrawal-1", "amount": "2000000", "token": None, "to": CAROL.address}])
    code, early = user.ask("/v1/outcomes/withdrawal-1?wait=final&timeout_ms=1")
    check((code, early.get("code"), early.get("outcome", early)["finality"])
          in ((503, "behind", "optimistic"), (200, None, "final")), f"before it is final: {code} {early}")
    expect(user.outcome("withdrawal-1", "final"), id=out["id"])
    expect(user.get("/v1/rollup"), final_check="digest")
    check(summary(stream.take(2)) == [(name, first["id"], "applied") for name in ("optimistic", "final")], "Bob's")
    check(user.balance(BOB, first["preblock"], "&final=true") == 1_500_000, "the final state has the payment")
    expect(user.get("/v1/rollup")["bridge"], items=1, applied=1, locked="8000000", withdrawals=1, tokens=[])
    expect(user.get("/v1/rollup"), announcements=[])
    return first


def lists(user: User, first: Json) -> None:
    step("lists, and reads that name their pre-block")
    everything = user.get("/v1/outcomes")["outcomes"]
    check(len(everything) == 24, f"{len(everything)} outcomes")
    for order, expected in ("asc", everything), ("desc", everything[::-1]):
        pages = [user.get(f"/v1/outcomes?order={order}&limit=7")]
        while pages[-1]["more"]:
            pages.append(user.get(f"/v1/outcomes?order={order}&limit=7&after={pages[-1]['cursor']}"))
        check([outcome for page in pages for outcome in page["outcomes"]] == expected, f"pages, {order}")
    for query, count in [(f"account={CAROL.address}", 21), (f"account={CAROL.address}&event=withdrawal", 1),
                         ("event=payment", 21), ("kind=deposit", 1), ("kind=transaction", 23), ("event=none", 0),
                         (f"preblock={first['preblock']}", 1), (f"after={first['preblock']}", 22)]:
        check(len(user.get(f"/v1/outcomes?{query}")["outcomes"]) == count, f"{query}: expected {count}")
    for route in "value", "subkeys", "final":
        url = f"http://127.0.0.1:{user.port}/state/{route}?path=/state/calls&after={first['preblock']}"
        reply = send(url)
        check(reply.status == 200 and int(reply.headers["DSN-Preblock"]) >= everything[-1]["preblock"],
              f"{route}: {reply}")
    for path in "/v1/state?path=/index", "/v1/state?path=/index&final=true", "/state/value?path=/index":
        expect_error(user, path + "&after=999999&timeout_ms=20", 503, "behind")
    expect_error(user, "/v1/outcomes/item-9?wait=final&timeout_ms=20", 404, "not_found")
    for path in ["outcomes/abc", "outcomes/item-1?wait=soon", "outcomes?account=tz1", "outcomes?kind=x", "state",
                 "outcomes?limit=0", "outcomes?after=1.2", "state?path=/a&after=-1", "state?path=/a&final=1"]:
        expect_error(user, "/v1/" + path, 400, "bad_request")


def admission(user: User) -> None:
    step("the admission check, resends and dry runs")
    payment = user.payment(ALICE, 0.5, BOB)
    original = user.submit(payment)
    user.outcome(original["id"], "final")
    original["finality"] = "final"
    forged = payment[:-1] + b"x"
    for cause, junk in [("malformed", b"junk"), ("signature", forged), ("fee", user.payment(signer(7), 1, BOB)),
                        ("expired", user.call("collect fees", -5).signed_by(ALICE))]:
        expect(expect_error(user, "/v1/transactions", 422, "refused", junk)["outcome"], cause=cause, position=None)
    for route in "/broadcast", "/operations":
        expect_error(user, route, 400, "bad_transaction", {"data": forged.hex()})
    append = {"jsonrpc": "2.0", "id": 1, "method": "sequencer_append"}
    expect(user.get("/", {**append, "params": [forged.hex()]})["error"], code=-32001)
    expect(user.get("/v1/transactions", payment), outcome=original, preblock=original["preblock"], receipt=None)
    expect(user.get("/", {**append, "params": [payment.hex()]}), result=original["preblock"])
    check(user.get("/broadcast", {"data": payment.hex()}) == "OK", "a resend is a success")

    for tez, status in (1, "applied"), (99, "failed"):
        unsigned = user.call(f"pay {tez} tez to {BOB.address}").encode(ALICE)
        expect(user.get("/v1/dry-run", unsigned)["outcome"], status=status, sender=ALICE.address)
    check(user.balance(BOB, 0) == 2 * TEZ, "a dry run changes nothing")
    expect(user.get("/v1/rollup"), preblock=original["preblock"])
    check(user.metric('admission_checks_total{result="refused"}') == 7, "refusals are counted")

    hasty = user.call(f"pay 0.1 tez to {BOB.address}", 29).signed_by(ALICE)
    expect(expect_error(user, "/v1/transactions", 422, "refused", hasty)["outcome"], cause="expired")
    expect(user.get("/v1/call-status", payment), status="applied", outcome=original)
    expect_error(user, "/v1/call-status", 400, "bad_transaction", forged)
    expect(user.submit(user.payment(ALICE, 0.1, BOB)), status="applied")


def stored(world: StateWorld, path: str) -> dict[str, str | None]:
    """What L1 has finalized under a path."""
    url = f"{world.rollup_url}/global/block/finalized/durable/wasm_2_0_0/subkeys?key={path}"
    found: dict[str, str | None] = {}
    for name in json.loads(request(url)[1]):
        found |= stored(world, f"{path}/{name}") if name else {path: world.final(path)}
    return found


def optimistic(user: User, path: str) -> dict[str, str | None]:
    found: dict[str, str | None] = {}
    for name in user.get(f"/state/subkeys?path={path}"):
        found |= optimistic(user, f"{path}/{name}") if name else {path: user.get(f"/v1/state?path={path}")["value"]}
    return found


def same_state(world: StateWorld, user: User, what: str) -> None:
    ours, theirs = optimistic(user, "/state"), stored(world, "/state")
    for path in [path for path in ours if path.startswith("/state/app/balance/")]:
        del ours[path]  # a row, which the sequencer also serves at its old path
    check(ours == theirs and "" in ours.values(), f"{what}: {ours} against L1's {theirs}")
    check("host" not in user.get("/state/subkeys?path=/"), f"{what}: the request is removed")


def forced(world: StateWorld, user: User) -> tuple[bytes, Json]:
    step("a forced call changes an optimistic outcome, and SIGKILL loses nothing")
    user.deposit(ALICE, 5)
    deposit = user.outcome("item-1", "final")
    expect(deposit, preblock=0, position=None)
    check(user.balance(ALICE, deposit["preblock"]) == 5 * TEZ, "a forced deposit needs no pre-block")
    live = Stream(user.port, f"?account={BOB.address}")
    payment = user.payment(ALICE, 4, BOB)
    paid = user.submit(payment)
    check(summary(live.take(1)) == [("optimistic", paid["id"], "applied")], "the payment is announced")
    before = live.cursor

    user.on_l1("force", {"data": (exit_call := user.payment(ALICE, 3, CAROL)).hex()})
    check(summary(live.take(1)) == [("changed", paid["id"], "failed")], "Bob hears that he is not paid")
    expect(user.outcome(digest(exit_call).hex()), id="item-2", kind="forced", status="applied")
    check(user.balance(BOB, paid["preblock"]) == 0, "the state has the change")
    check(not user.get(f"/v1/outcomes?account={BOB.address}")["outcomes"], "a list has only what matches now")
    last = user.submit(user.payment(CAROL, 1, BOB))

    world.start_sequencer()
    user.wait_for_state()
    resumed = Stream(user.port, f"?account={BOB.address}", before)
    events = [event for event in summary(resumed.take(3)) if event[0] != "optimistic"]
    events += summary(resumed.take(3 - len(events)))
    check(events == [("changed", paid["id"], "failed"), ("final", paid["id"], "failed"),
                     ("final", last["id"], "applied")], f"the stream resumes: {events}")
    check(len(user.get("/v1/outcomes")["outcomes"]) == 4 and user.metric("state_copies_total") == 0, "all are kept")
    expect(user.submit(payment), status="failed", finality="final", preblock=paid["preblock"])
    same_state(world, user, "after a restart")
    return payment, last


def unchecked(user: User) -> None:
    step("a call that the sequencer has seen but not admitted needs its signature")
    unsigned = user.call(f"pay 0.1 tez to {BOB.address}").encode(CAROL)
    expect(user.get("/v1/dry-run", unsigned)["outcome"], status="applied")
    expect_error(user, "/v1/transactions", 422, "refused", unsigned)
    user.on_l1("force", {"data": unsigned.hex()})
    expect(user.outcome(digest(unsigned).hex()), status="refused", cause="signature")


def copied(world: StateWorld, user: User, payment: bytes, last: Json) -> None:
    step("a copied state has the spent calls, and the missing outcomes are announced")
    world.stop_sequencer()
    shutil.rmtree(world.store)
    shutil.rmtree(world.store.parent / "outcomes")
    world.start_sequencer("--no-rebuild-outcomes")
    expect(user.wait_for_state(), complete_from=last["preblock"] + 1)
    same_state(world, user, "after a copy")
    expect(user.submit(payment), status="duplicate", reason="the balance is too low")
    check(Stream(user.port, "?after=0").take(1) == [("gap", {"complete_from": last["preblock"] + 1})], "the gap")
    expect(user.submit(user.payment(CAROL, 1, BOB)), status="applied")

    step("by default it rebuilds them, and a stream waits for that")
    world.start_sequencer()
    user.wait_for_state()
    events = summary(Stream(user.port, "?after=0&kind=deposit").take(1))
    check(events == [("final", "item-1", "applied")], f"the stream has {events}")
    expect(user.submit(payment), status="failed", finality="final")


def without_outcomes(world: Sequencer) -> None:
    step("the plain kernel")
    world.start_sequencer("--mock-rollup")
    user = User(world.api, 0)
    expect(user.rollup, outcomes=False, wallets=[], complete_from=None, bridge=None)
    answer = user.get("/v1/transactions", b"junk")
    check(answer["outcome"] is None, f"{answer}")
    expect(user.get(f"/v1/state?path=/head&after={answer['preblock']}"), value="00000001", finality="optimistic")
    until(lambda: user.get("/v1/rollup")["final_check"] == "sample", 60, "its values are compared with L1's")
    expect_error(user, "/v1/outcomes", 501, "no_outcomes")
    expect_error(user, "/v1/dry-run", 501, "no_outcomes", b"junk")
    check(not (world.directory / "mock/outcomes").exists(), "it has no store")


def test(args: argparse.Namespace, directory: pathlib.Path, clusters: list[Cluster]) -> None:
    for name in "plain", "mocks", "real":
        (directory / name).mkdir()
    clusters.append(plain := Sequencer(directory / "plain", args.build))
    without_outcomes(plain)
    plain.close()

    clusters.append(mocks := Sequencer(directory / "mocks", args.build))
    mocks.start_sequencer("--mock-rollup", "--mock-rollup-port", mocks.rollup_port, "--kernel", args.build / KERNEL,
                          "--block-time", "200ms")
    user = User(mocks.api, mocks.rollup_port)
    lists(user, payments(user))
    admission(user)
    waiting = Stream(user.port)
    mocks.sequencer.child.terminate()
    check(mocks.sequencer.wait(30) == 0, f"it stops while a stream is open: {mocks.sequencer.tail()}")
    waiting.connection.close()

    clusters.append(world := StateWorld(directory / "real", args.build))
    world.new_members()
    world.pack("--application", "own", "--bridge", BRIDGE, "--bridge-timeout", 1, "--installer",
               world.directory / "pages", kernel=KERNEL)
    world.new_rollup()
    world.start_sequencer("--batcher-url", f"http://127.0.0.1:{free_port_base(1)}")  # so nothing becomes final
    user = User(world.api, world.api + 1)
    copied(world, user, *forced(world, user))
    unchecked(user)


if __name__ == "__main__":
    main(__doc__, test)

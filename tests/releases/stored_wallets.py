"""A payments rollup with tables and timers, and its sequencer's state, outcomes and spent calls."""

import dataclasses

import recorded
import stored_network
from served_rollup import Deployment
from surface_served import fields
from tests.lib import release
from tests.lib.bank import BRIDGE
from tests.lib.harness import ROOT, check, step
from tests.lib.payments_upgrade import TEZ, WAIT, dsn

LEFT_OUT = ["payments/*.log"]
OWN_FILES = LEFT_OUT
APPLICATION = ROOT / "tests/releases/timed_payments"
KERNEL = "tests/releases/timed_payments.wasm"  # today's
PACKING = ["--application", "own", "--bridge", BRIDGE, "--bridge-timeout", 2]
TOKEN = "KT1BEqzn5Wx8uJrZNvuS9DVHmLvG9td3fDLi:7"
ALICE, BOB = (dsn.TezosSigner(bytes([n] * 32)) for n in (1, 2))
CENTURY_MS = 100 * 365 * 86_400_000
LONG_AGO = 1_700_000_000
TABLES = [f"/v1/tables/{name}?limit=1000{final}" for name in ("balance", "token") for final in ("", "&final=true")]


class Payments(Deployment):
    def __init__(self, stage, cluster, old_kernel=None):
        super().__init__(cluster, "payments", (old_kernel, stage.current / KERNEL), PACKING)
        self.start_node(stage.build, "--bridge-version", 4)
        self.client = dsn.Rollup(self.sequencer_url, rollup_node_url=self.url)

    def answer(self, request):
        return recorded.answer(self.sequencer_url, request)

    def call(self, signer, action, version=2, is_applied=True):
        """Returns its bytes and its outcome."""
        prepared = self.client.prepare(signer, action, max_fee=5000, wait=WAIT)
        call = dataclasses.replace(prepared, version=version).signed_by(signer)
        outcome = self.client.send(call, WAIT)
        check(outcome.ok == is_applied, f"{action}: {outcome}")
        return call, outcome

    def settle(self):
        def is_final():
            described = self.answer("/v1/rollup")
            return described["finalized"] == described["preblock"] and described["final_check"] == "digest"

        self.wait(is_final, "every pre-block is final by its digest")
        status = self.status()
        check(status["divergences_total"] == 0, f"the optimistic state diverged: {self.sequencer.tail()}")
        return status

    def expect_timers(self, *ids):
        def ran():
            return tuple(outcome["timer"]["id"] for outcome in self.answer("/v1/outcomes?kind=timer")["outcomes"])

        self.wait(lambda: len(ran()) >= len(ids), f"the timers {ids} run")
        check(ran() == ids, f"the timers {ran()} have run; expected {ids}")

    def shapes(self):
        """The fields of the answers that change with the time."""
        call = self.client.prepare(ALICE, f"pay 1 tez to {BOB.address}", wait=WAIT).encode(ALICE)
        return {f"{request[:11]} {fact}" for request in ("/v1/rollup", f"/v1/dry-run {call.hex()}")
                for fact in fields(self.answer(request)) if not fact.endswith(" null")}

    def balances(self, final=False):
        return {(row.key["account"], row.key.get("token")): row.value[field]
                for name, field in (("balance", "balance"), ("token", "amount"))
                for row in self.client.table(name).scan(final=final, wait=WAIT)}


def write(stage):
    cluster = stage.new_members(*recorded.FEW_ROUNDS)
    rollup = Payments(stage, cluster, release.kernel(stage.current, stage.commit, APPLICATION))
    cluster.start_all("--init", "--bridge-node-url", rollup.url)
    rollup.start_sequencer(stage.build, "--wakeup-interval", "0us")  # so the last timer stays pending
    client = rollup.client
    client.deposit(ALICE.address, 30 * TEZ, wait=WAIT)
    client.deposit_token(ALICE.address, TOKEN, 10**25, wait=WAIT)
    calls = [rollup.call(*each)[0] for each in (
        (ALICE, f"pay 5 tez to {BOB.address}"), (ALICE, f"pay 7 of {TOKEN} to {BOB.address}", 1),
        (BOB, f"pay 6 tez to {ALICE.address}", 2, False), (ALICE, "remind 1"), (ALICE, f"remind {CENTURY_MS}"),
        (ALICE, "spread 400"), (BOB, f"withdraw 1 tez to {BOB.address}"))]
    calls.append(client.sign(BOB, f"pay 1 tez to {ALICE.address}", wait=WAIT))
    check(client.force(calls[-1], wait=WAIT).ok, "a forced call failed")
    calls.append(rollup.call(BOB, "remind 1")[0])
    rollup.settle()

    listed = rollup.answer("/v1/outcomes?limit=1000")
    cursor = rollup.answer("/v1/outcomes?limit=3")["cursor"]
    next_row = rollup.answer("/v1/tables/balance?limit=398")["next"]
    requests = ["/v1/outcomes?limit=1000", f"/v1/outcomes?after={cursor}", f"/v1/outcomes?account={BOB.address}",
                "/v1/outcomes?event=reminder", f"/v1/outcomes?token={TOKEN}", "/v1/outcomes/withdrawal-1",
                *(f"/v1/outcomes/{outcome['id']}" for outcome in listed["outcomes"]), "/v1/tables", *TABLES,
                f"/v1/tables/balance?cursor={next_row}",
                f"/v1/state?path=/state/app/balance/{dsn.address_bytes(BOB.address).hex()}",
                *(f"/v1/call-status {call.hex()}" for call in calls)]
    answers = {request: rollup.answer(request) for request in requests}
    stage.remember(answers=answers, shapes=sorted(rollup.shapes()), calls=[call.hex() for call in calls])
    rollup.wait(lambda: rollup.status()["saved_index"] == listed["preblock"], "the state is saved")
    stored_network.stop(rollup.sequencer)
    cluster.terminate(*cluster.members)


class Books:
    """The balances that the tables must have."""

    def __init__(self, rollup, calls):
        self.rollup, self.calls, self.balances = rollup, calls, rollup.balances()

    def call(self, action, **options):
        call, outcome = self.rollup.call(ALICE, action, **options)
        self.calls.append(call)
        self.balances[ALICE.address, None] -= outcome.fee

    def pay(self, version):
        for token, what in (None, "0.000003 tez"), (TOKEN, f"3 of {TOKEN}"):
            self.call(f"pay {what} to {BOB.address}", version=version)
            self.balances[ALICE.address, token] -= 3
            self.balances[BOB.address, token] += 3

    def check(self):
        """Every call comes again first, straight to the members."""
        cluster = self.rollup.members
        for call in self.calls:
            (file := cluster.new_file("call", "")).write_bytes(call)
            last = cluster.submit([1], "copy", "--file", file, "--count", 1, size=len(call)).finish()[0].index
        self.rollup.client.state("/index", after=last, wait=WAIT)
        self.rollup.settle()
        for final in False, True:
            wrong = set(self.rollup.balances(final).items()) ^ set(self.balances.items())
            check(not wrong, f"the tables and the books differ in {sorted(wrong, key=str)[:10]}")


def check_cursor(rollup, answers):
    """The client goes on where the release's server stopped, also at a rollup node. A cursor of release FIFTH has 4
    bytes after the key."""
    request = next(request for request in answers if "?cursor=" in request)
    wanted = [row["key"]["account"] for row in answers[request]["rows"]]
    for reader in rollup.client, dsn.NodeReader(rollup.url):
        rows = reader.table("balance").page(cursor=request.partition("=")[2], wait=WAIT).rows
        check(rows and [row.key["account"] for row in rows] == wanted, f"{reader} goes on with {rows}")


def check_opens(stage):
    cluster, facts = stage.stored_members(), stage.recall()
    rollup = Payments(stage, cluster)
    rollup.start_sequencer(stage.build, pinned=False)
    rollup.settle()
    recorded.check_answers(rollup.sequencer_url, facts["answers"])
    check_cursor(rollup, facts["answers"])
    missing = set(facts["shapes"]) - rollup.shapes()
    check(not missing, f"these fields have disappeared: {sorted(missing)}")
    check(rollup.status()["state_copies_total"] == 0, f"the saved state was not used: {rollup.sequencer.tail()}")
    step(f"without members, the sequencer gives the release's {len(facts['answers'])} answers")

    cluster.start_all("--bridge-node-url", rollup.url)
    rollup.expect_timers("1", "3")
    unsent = rollup.client.sign(ALICE, f"pay 2 tez to {BOB.address}", expires=LONG_AGO, wait=WAIT)
    status = rollup.client.call_status(unsent, wait=WAIT).status
    check(status == "never", f"an old call is {status}; only the stored spent calls show that it never ran")
    check(rollup.client.execute_withdrawal("withdrawal-1", wait=WAIT).status == "executed", "the withdrawal is lost")
    books = Books(rollup, [bytes.fromhex(call) for call in facts["calls"]])
    books.pay(version=2)
    books.check()
    step("the release's kernel runs its pending timer, pays its withdrawal, and takes new calls")

    rollup.upgrade()
    books.pay(version=1)
    books.pay(version=2)
    books.call("cancel 1", is_applied=False)
    books.call("cancel 2")
    books.call("remind 1")
    rollup.expect_timers("1", "3", "4")
    books.check()
    old = facts["answers"]["/v1/outcomes?limit=1000"]["outcomes"]
    check(recorded.contains(rollup.answer(f"/v1/outcomes?limit={len(old)}")["outcomes"], old), "old outcomes differ")
    step("today's kernel has every balance and the distant timer, and runs no call again")

#!/usr/bin/env python3
"""A sequencer reports each halt of its rollup, confirms nothing during it, and goes on when it ends."""

import json
import os
import struct
import time

import mixed  # noqa: F401
from tests.lib.bank import BRIDGE, older
from tests.lib.harness import check, main, step, until
from tests.lib.living import LivingCluster
from tests.lib.observer import Observer
from tests.lib.payments_upgrade import KERNEL
from tests.lib.sequencer import digest
from tests.lib.wallet_user import TEZ, User, signer
from tests.lib.web import fetch
from served_rollup import Deployment

ALICE, BOB, CAROL = signer(1), signer(2), signer(3)
HOUR = 3600


class ClockCluster(LivingCluster):
    """L1 has one clock, and all other programs share another."""

    def set_clock(self, name, ahead):
        with open(os.open(self.directory / name, os.O_RDWR | os.O_CREAT), "r+b") as file:
            file.write(struct.pack("<QQQQ", 2**40, ahead, 0, 0))

    def spawn(self, arguments, name, before=None, environment=None):
        clock = self.directory / ("l1.clock" if name.endswith("/rollup") else "members.clock")
        return super().spawn(arguments, name, before, dict(
            os.environ, LD_PRELOAD=str(self.build / "tests/cluster/libbad_machine.so"), BAD_MACHINE=str(clock)))


def patched(path, output, old, new):
    check(old in path.read_bytes(), f"{path} lacks {old}")
    output.write_bytes(path.read_bytes().replace(old, new))
    return output


def lasting_payment(user, payer=ALICE):
    return user.call(f"pay 1 tez to {BOB.address}", lifetime=4 * HOUR).signed_by(payer)


def expect_halt(user, observer, cause, words):
    halt = until(lambda: user.ask("/v1/rollup")[1].get("halt"), 120, lambda: f"a halt: {user.ask('/status')}")
    check((halt["cause"], halt["exits_work"]) == (cause, cause == "clock") and words in halt["reason"], str(halt))
    code, answer = user.ask("/readyz")
    check((code, answer["message"]) == (503, halt["reason"]), f"/readyz: {code} {answer}")
    check([user.ask(path)[0] for path in ("/v1/state?path=/index", "/v1/outcomes")] == [200, 200], "it serves no reads")
    check(fetch(f"http://127.0.0.1:{user.port}/healthz") is not None, "it fails its liveness check")
    check(user.get("/status")["halt"] == halt and user.metric("rollup_halted") == 1, str(user.get("/status")))
    shown = {"reason": halt["reason"], "exits_work": halt["exits_work"]}
    until(lambda: (observer.ask("/v1/status")[1]["rollup"] or {}).get("halt") == shown, 60, "the observer has it")

    def is_refused():
        code, answer = user.ask("/v1/transactions", lasting_payment(user))
        check(code in (422, 429, 503), f"a payment got {code} {answer}")
        return "halted" in json.dumps(answer)
    until(is_refused, 120, "a refusal names the halt")
    return halt


def expect_no_halt(user):
    until(lambda: user.ask("/readyz")[0] == 200, 120, lambda: f"it is ready: {user.ask('/readyz')}")
    check(user.get("/v1/rollup")["halt"] is None and user.metric("rollup_halted") == 0, "the halt is still shown")
    check(user.metric("divergences_total") == 0, "the sequencer has diverged")


def failed_upgrade(rollup, user, observer, unchecked, repaired):
    rollup.upgrade()
    expect_halt(user, observer, "upgrade", "on purpose")
    call = lasting_payment(user)
    # A sequencer that called itself ready would attract calls, as this observer does.
    until(lambda: unchecked.ask("/v1/transactions", call)[0] == 200, 60, "the members order a call")
    refused = user.outcome(digest(call).hex(), "final")
    check(refused["status"] != "applied" and "halted" in json.dumps(refused), f"a call in the halt: {refused}")
    rollup.packed, rollup.new_kernel = rollup.new_kernel, repaired
    rollup.activate(rollup.announce("--number", 2), lapses=True)
    expect_no_halt(user)
    paid = until(lambda: user.ask("/v1/transactions", user.payment(ALICE, 1, BOB))[1].get("hash"), 60, "it takes calls")
    check(user.outcome(paid, "final")["status"] == "applied", "a payment after the halt")
    step("an upgrade without a way back halts the rollup, until the next one")


def wrong_clocks(cluster, rollup, user, observer, unchecked):
    cluster.set_clock("members.clock", 3 * HOUR)
    call = lasting_payment(user)
    until(lambda: unchecked.ask("/readyz")[0] == 200, 60, "an observer without a sequencer is ready")
    check(unchecked.ask("/v1/transactions", call)[0] == 200, "the members order the call")
    halt = expect_halt(user, observer, "clock", "ahead of L1")
    check(abs(halt["until_ms"] / 1000 - time.time() - 2 * HOUR) < HOUR / 2, f"the end: {halt}")
    cluster.set_clock("members.clock", 0)
    check(user.get("/v1/rollup")["time_ms"] / 1000 < time.time() + HOUR, "clients are told the false time")

    posted = user.metric("messages_posted_total")
    user.deposit(CAROL, 5)  # as a client of release 0.3.0 would
    check(user.outcome("item-2", "final")["status"] == "applied", "a deposit in the halt")
    waiting = [call, lasting_payment(user, CAROL),
               user.call(f"withdraw 1 tez to {CAROL.address}", lifetime=4 * HOUR).signed_by(CAROL)]
    check([unchecked.ask("/v1/transactions", each)[0] for each in waiting[1:]] == [200, 200], "the members order them")
    user.on_l1("force", {"data": user.call(f"withdraw 2 tez to {CAROL.address}").signed_by(CAROL).hex()})
    left = user.outcome("item-3", "final")
    check([each["amount"] for each in left["withdrawals"]] == [str(2 * TEZ)], f"the exit: {left}")
    level = rollup.level()
    until(lambda: rollup.level() > level + 15, 120, "levels pass")
    check(user.metric("messages_posted_total") == posted, "it pays for posts that the rollup drops")
    for each in waiting:
        check(user.ask(f"/v1/outcomes/{digest(each).hex()}")[0] == 404, "a waiting call has an outcome")
    kept = user.balance(CAROL, 0, "&final=true")
    check(2 * TEZ < kept <= 3 * TEZ, f"more than the forced call has moved the deposit: {kept}")

    for name in "members.clock", "l1.clock":
        cluster.set_clock(name, 3 * HOUR)
    for each in waiting:
        check(user.outcome(digest(each).hex(), "final")["status"] == "applied", "a call that has waited")
    expect_no_halt(user)
    step("a pre-block that is dated ahead waits in the sequencer as on L1, and only a forced call moves a deposit")


def test(args, directory, clusters):
    clusters.append(cluster := ClockCluster(directory, args.build, count=4))
    cluster.set_clock("members.clock", 0)
    cluster.set_clock("l1.clock", 0)
    cluster.make_committee()
    # As a kernel of an earlier release, this one leaves no copy where the next one looks.
    (earlier := directory / "earlier.wasm").write_bytes(older((args.build / KERNEL).read_bytes(), b"/trial"))
    failing = patched(args.build / "tests/kernel/upgrades/kernel_vault.wasm", directory / "failing.wasm",
                      b"behaviour:-", b"behaviour:m")
    rollup = Deployment(cluster, "payments", (earlier, failing),
                        ["--application", "own", "--bridge", BRIDGE, "--bridge-timeout", 2])
    rollup.start_node(args.build)
    cluster.start_all("--init", "--bridge-node-url", rollup.url)
    rollup.start_sequencer(args.build, pinned=False)
    observer = Observer(cluster, "observer", cluster.base, "--sequencer-url", rollup.sequencer_url)
    user = User(rollup.sequencer_port, rollup.rollup_port)
    user.deposit(ALICE, 10)
    user.outcome("item-1", "final")
    expect_no_halt(user)
    unchecked = Observer(cluster, "unchecked", cluster.base + 2)
    failed_upgrade(rollup, user, observer, unchecked, earlier)
    wrong_clocks(cluster, rollup, user, observer, unchecked)


if __name__ == "__main__":
    main(__doc__, test)

#!/usr/bin/env python3
"""When a sender may sign again, and that every admitted call pays. With the real kernel, through an observer."""

import concurrent.futures
import os
import pathlib
import shutil
import signal
import subprocess
import sys
import time

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[2]))
import tests.lib.package  # noqa: F401 (it puts the client on the path)
from tests.lib.harness import check, main, step, until
from tests.lib.payments_network import MEMBERS, Network
from tests.lib.short import IS_SHORT
from tests.payments.second_signatures import P256_SECRET, negated

import dsn  # isort: skip
from dsn.address import base58_encode  # isort: skip

TEZ = 1_000_000
WAIT = 300
PAYEE = dsn.TezosSigner(b"p" * 32).address
PAY = f"pay 1 tez to {PAYEE}"
ALICE = dsn.TezosSigner(b"a" * 32)
P256 = dsn.TezosSigner(base58_encode(P256_SECRET, b"c" * 32))


def expect(rollup, call, status, wait=WAIT):
    answer = rollup.call_status(call, wait=wait)
    check((answer.status, answer.may_sign_again) == (status, status in ("never", "failed")), f"not {status}: {answer}")
    return answer.outcome


def rejection(rollup, call):
    try:
        return check(False, f"not refused: {rollup.send(call)}")
    except dsn.Rejected as error:
        return error.outcome


def restart(network, meanwhile=lambda: None, environment=None):
    network.running["sequencer-2"].signal(signal.SIGTERM)
    network.running["sequencer-2"].wait(WAIT)
    meanwhile()
    network.running["sequencer-2"] = network.spawn(network.command("sequencer-2"), "sequencer-2", None, environment)


def other_signatures(rollup):
    fields = rollup.prepare(P256, PAY)
    first, second = fields.signed_by(P256), fields.signed_by(P256)
    check(first != second, "ECDSA signs with a random k")
    ran = rollup.send(negated(first), wait=WAIT)
    for copy in first, second:
        check(rollup.send(copy).hash == ran.hash == expect(rollup, copy, "applied").hash, "the copy that ran")
    check(rollup.outcome(dsn.transaction_hash(first)).hash == ran.hash, "also by the hash, as released clients ask")
    check(rollup.force(second, wait=WAIT).hash == ran.hash, "also after a forced copy")
    step("any signature of a call finds its outcome")


def never(network, rollup):
    failing = rollup.sign(ALICE, f"pay 999 tez to {PAYEE}")
    expect(rollup, failing, "pending", wait=0)
    rollup.send(failing, wait=WAIT)
    check(expect(rollup, failing, "failed").finality == "final", "only a final failure counts")
    unsent = rollup.sign(ALICE, PAY, expires=int(time.time()) + 2)
    check(rejection(rollup, unsent).cause == "expired", "a call needs 30 s")
    expect(rollup, unsent, "never")
    done = subprocess.run([network.tool("dsn"), "call", "--status", unsent.hex(), "--sequencer-url",
                           network.urls["observer"]], capture_output=True, text=True, check=False)
    check(done.returncode == 4 and done.stdout.startswith("never"), done)
    check(rollup.force(unsent, wait=WAIT).cause == "expired", "L1 cannot run it either")
    foreign = dsn.Call(base58_encode(bytes.fromhex("067c75"), bytes(20)), PAY, 1, 60, 1000).signed_by(ALICE)
    try:
        check(False, f"a call of another rollup is {rollup.call_status(foreign)}")
    except dsn.Refused as refusal:
        check(refusal.status == 400, refusal)
    step("an idle rollup says never, and only of its own calls")


def stalled_committee(network, rollup):
    """The kernel's clock stops, so L1 runs a call long after its expiry."""
    for name in MEMBERS[2:]:
        network.running[name].signal(signal.SIGSTOP)
    expires = int(time.time()) + 2
    call = rollup.sign(ALICE, PAY, expires=expires)
    until(lambda: time.time() > expires + 3, 60, "the expiry")
    check(rejection(rollup, call).cause == "expired", "the sequencer refuses it")
    expect(rollup, call, "pending", wait=0)
    check(rollup.force(call, wait=WAIT).ok, "and L1 runs it")
    for name in MEMBERS[2:]:
        network.running[name].signal(signal.SIGCONT)
    expect(rollup, call, "applied")
    check(rollup.send(call).status == "applied", "a copy gets that outcome, although it has expired")
    step("a call that the sequencer finds expired is pending during a stall")
    return call


def lost_history(network, rollup, expired):
    """Without DIR/calls the directory is that of release 0c1eeabe."""
    own = dsn.Rollup(network.urls["sequencer-2"])
    fields = rollup.prepare(P256, PAY, expires=int(time.time()) + 40)
    first, second = fields.signed_by(P256), fields.signed_by(P256)
    unsent = rollup.sign(ALICE, PAY, expires=fields.expires)
    own.outcome(rollup.send(first, wait=WAIT).hash, final=True, wait=WAIT)
    restart(network, lambda: shutil.rmtree(network.directory / "sequencer-2/calls"))
    expect(own, unsent, "never")
    expect(own, negated(first), "applied")
    expect(own, expired, "applied")
    expect(own, second, "unknown")
    expect(own, rollup.sign(ALICE, PAY, expires=int(time.time()) - 3600), "unknown")
    expect(dsn.Rollup(network.urls["sequencer-2"], network.urls["observer"]), second, "applied")
    step("a sequencer that lacks a call's history never says never")


def every_call_pays(rollup):
    def send(call):
        try:
            return rollup.send(call, wait=WAIT).ok
        except dsn.Rejected:
            return False

    signers = poor, draining, copying, repeating = [dsn.TezosSigner(bytes([n]) * 32) for n in range(4)]
    for signer in signers:
        rollup.deposit(signer.address, TEZ, wait=WAIT)
    rollup.call(poor, f"pay 0.995 tez to {PAYEE}", max_fee=400)
    start = rollup.info().preblock
    junk = "x" * 2048
    calls = [rollup.sign(poor, junk, max_fee=3000) for _ in range(8)] + [rollup.sign(copying, junk)] * 8
    calls += [rollup.sign(draining, f"pay 0.999 tez to {PAYEE}", max_fee=400)]
    calls += [rollup.sign(draining, junk, max_fee=3000) for _ in range(8)]
    calls += [rollup.sign(repeating, f"pay 0.9997 tez to {PAYEE}", max_fee=400) for _ in range(7)]
    with concurrent.futures.ThreadPoolExecutor(32) as pool:
        list(pool.map(send, calls))
    for signer in signers:
        ordered = [item for item in rollup.history(signer.address).outcomes if item.preblock > start]
        check(ordered and all(item.fee > 0 for item in ordered), [(item.status, item.fee) for item in ordered])
    step("concurrent calls and copies are ordered only if they pay")


def wrong_clocks(network):
    for seconds, word in (-900, "behind"), (900, "ahead of"):
        restart(network, environment=os.environ | {"LD_PRELOAD": str(network.build / "tests/cluster/libwrong_clock.so"),
                                                   "WRONG_CLOCK": str(seconds)})
        own = dsn.Rollup(network.urls["sequencer-2"])
        check(own.call(ALICE, f"pay 0 tez to {PAYEE}", wait=WAIT).ok, f"a call at a sequencer that is {word} the time")
        check(f" s {word} the timestamps" in network.running["sequencer-2"].log.read_text(), f"no warning: {word}")
    step("a sequencer with a wrong clock takes calls, and warns")


def test(args, directory, clusters):
    network = Network(directory, args.build)
    clusters.append(network)
    network.launch()
    rollup = dsn.Rollup(network.urls["observer"])
    for signer in ALICE, P256:
        rollup.deposit(signer.address, 10 * TEZ, wait=WAIT)
    every_call_pays(rollup)
    if not IS_SHORT:  # these wait for calls to expire
        other_signatures(rollup)
        never(network, rollup)
        lost_history(network, rollup, stalled_committee(network, rollup))
    wrong_clocks(network)


if __name__ == "__main__":
    main(__doc__, test)

#!/usr/bin/env python3
"""Four rollups share a committee of seven, through a handover and with two members down.

    0  log, mode inbox, with the kernel of the last release     2  counter, mode reveal
    1  tests/kernel/bank.c with a bridge, mode dal              3  log, mode inbox, idle

The test computes each application's state from the transactions that it sent to that rollup."""

import pathlib
import signal
import sys

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[3]))
from tests.lib import release
from tests.lib.bank import BRIDGE, USER
from tests.lib.formats import digest
from tests.lib.harness import TRANSACTIONS, check, main, step
from tests.lib.living import LivingCluster
from tests.lib.namespace_rollup import NamespaceRollup
from tests.lib.quorum import Quorum
from tests.lib.web import answer_of


class Counter(NamespaceRollup):
    state_key = "/counter"

    def expected_state(self):
        return sum(int.from_bytes(data[1:], "little") for data in self.sent.values()).to_bytes(8, "big")


class Bank(NamespaceRollup):
    state_key = "/state/app/trace"

    def expected_state(self):
        trace = bytes(32)
        for index, data in self.sent.items():
            trace = digest(trace + index.to_bytes(8, "little") + bytes(8) + data)
        return trace

    def bridge(self, *words):
        command = self.cluster.tool("dsn"), "bridge", "--rollup-node-url", self.url, "--source", USER
        return self.cluster.run(*command, *words).stdout.strip()

    def withdrawal(self, tez):
        return b"w".hex() + self.bridge("address", USER) + (tez * 10**6).to_bytes(8, "little").hex()


def send_to_each(rollups):
    for rollup in 3 * rollups:
        rollup.wait_ready()
        rollup.send()


def refused(cluster, text, *command):
    cluster.run_until(lambda done: done.returncode in (1, 2) and text in done.stderr, *command)


def mismatches_are_refused(cluster, first, bank, counter):
    unknown = NamespaceRollup(cluster, 4)
    refused(cluster, "unknown namespace 4", *unknown.packing(cluster.build / release.KERNEL))
    refused(cluster, "unknown namespace 4", *unknown.follower(release.SEQUENCER, "--mock-rollup", "--rpc-port", 0))
    refused(cluster, "too old for namespace 2", *counter.packing(release.kernel(cluster.build)))
    for own, other in (first, counter), (counter, first), (bank, counter):
        text = f"namespace {other.namespace}; expected namespace {own.namespace}"
        sequencer = own.follower(release.SEQUENCER, "--rpc-port", 0, "--transactions-url", cluster.url(1, TRANSACTIONS))
        refused(cluster, "packed for " + text, *sequencer, "--kernel", other.kernel)
        refused(cluster, "the rollup belongs to " + text, *sequencer, "--rollup-node-url", other.url)
    info = bank.rpc("sequencer_info")["result"]
    chain_id = digest(bytes.fromhex(info["committee"]) + b"\1")
    check((info["namespace"], info["chain_id"]) == (1, chain_id.hex()), f"{info}")
    check(bank.value("/namespace") == chain_id + b"\1", "the kernel names another chain")
    step("an unknown namespace, and a kernel or rollup of another one, are refused")


def an_old_kernel_is_no_upgrade(cluster, counter):
    quorum, old = Quorum(cluster, counter.url), release.kernel(cluster.build)
    named = quorum.choose_kernel(old)
    quorum.upgrade("post", "--kernel", old, *quorum.file)
    counter.wait(lambda: "too old" in quorum.upgrade("status", code=None), "dsn upgrade status refuses the kernel")
    quorum.is_refused(named, "too old for namespace 2")
    step("no handover activates a kernel without namespaces")


def stored_data_is_refused(cluster, counter, idle):
    for process in idle.sequencer, counter.sequencer, counter.node:
        process.signal(signal.SIGTERM)
        check(process.wait(30) == 0, process.tail())
    text = "namespace 2; expected namespace 3"
    refused(cluster, text, cluster.build / release.ROLLUP, "--kernel", idle.home / "pages/installer.wasm",
            "--data-dir", counter.home / "node", "--rpc-port", 0)
    idle.start_sequencer("--data-dir", counter.home / "sequencer")
    idle.expect_own(1)
    check(f"the saved state is not used: it belongs to {text}" in idle.sequencer.log.read_text(), idle.sequencer.tail())
    step("stored data of another namespace is not used")


def a_deposit_is_ordered(cluster, bank, key):
    bank.bridge("deposit", 10, "aa")
    bank.wait(lambda: bank.value("/state/bridge")[-8:] == (1).to_bytes(8, "little"), "a header orders the deposit")
    cluster.run(cluster.tool("dsn"), "keygen", "--output", key)
    answer_of(bank.api + "/broadcast", {"data": bank.withdrawal(3)})
    bank.wait(lambda: bank.number("/state/locked") == 7 * 10**6, "a transaction withdraws")
    step("the committee orders a deposit in namespace 1")


def a_transaction_is_forced(cluster, bank, key):
    cluster.kill9(*cluster.running())
    bank.bridge("force", "--sign-key", key, bank.withdrawal(2))
    bank.wait(lambda: bank.number("/state/locked") == 5 * 10**6, "the forced withdrawal is applied")
    bank.expect(bank.value(bank.state_key))
    step("and a forced transaction is applied without any member")


def test(args, directory, clusters):
    old, new = release.kernel(args.build), args.build / release.KERNEL
    cluster = LivingCluster(directory, args.build)
    clusters.append(cluster)
    cluster.make_committee()
    first, bank, counter = busy = [NamespaceRollup(cluster, 0), Bank(cluster, 1), Counter(cluster, 2)]
    idle = NamespaceRollup(cluster, 3)
    cluster.start_all("--init", "--namespace-rollups", f"1={bank.url},2={counter.url}")
    first.start(old, "inbox")
    send_to_each([first])

    # The bank is packed an epoch after its namespace began.
    cluster.change("--namespaces", 2)
    cluster.change("--namespaces", 4)
    bank.start(args.build / "tests/kernel/kernel_bank.wasm", "dal", "--publishers", USER, "--slots", "0-6",
               "--application", "own", "--bridge", BRIDGE, "--bridge-timeout", 15)
    counter.start(new, "reveal", "--application", "counter")
    idle.start(new, "inbox")
    send_to_each(busy)
    for rollup, handovers in (first, 2), (bank, 1), (counter, 0):
        rollup.expect_own(handovers)
    idle.wait_ready()
    check(idle.status()["messages_posted_total"] == 0 < first.status()["messages_posted_total"], f"{idle.status()}")
    step("each rollup has applied its own transactions, and the idle one has posted nothing")
    mismatches_are_refused(cluster, *busy)
    an_old_kernel_is_no_upgrade(cluster, counter)

    cluster.kill9(6, 7)
    send_to_each(busy)
    cluster.rekey(5)
    send_to_each(busy)
    bank.expect_own(2)
    a_deposit_is_ordered(cluster, bank, directory / "user.key")
    for rollup, handovers in (first, 3), (counter, 1), (idle, 1):
        rollup.expect_own(handovers)
    check(first.value("/kernel/boot.wasm").startswith(old.read_bytes()), "namespace 0 has another kernel")
    step("all follow a handover with two members down; the idle rollup has only that pre-block")

    stored_data_is_refused(cluster, counter, idle)
    a_transaction_is_forced(cluster, bank, directory / "user.key")


if __name__ == "__main__":
    main(__doc__, test)

#!/usr/bin/env python3
"""Payments of tez and tokens from four senders, 100 at a time each, with timeouts, resends, forced copies, traps,
failed deposits and killed programs. Unless --kills-only is given, the committee also stalls, L1 reorganises, disks
fill, and further users get their signatures altered and sign again when they may.

Each payment runs once, each final outcome is the model's, and no read after a call is stale. For tez and each token,
balances plus fees equal deposits less withdrawals. The seed fixes the payments and the faults, but not their timing."""

import collections
import concurrent.futures
import dataclasses
import itertools
import os
import pathlib
import random
import sys
import threading
import time
import traceback

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[2]))
from tests.lib.harness import check, main, step, until
from tests.payments.faults import Faults, NoFaults
from tests.payments.model import TRAPPING_DEPOSIT, Model
from tests.lib.payments_network import BRIDGE, MEMBERS, PROGRAMS, Network
from tests.payments.traffic import AT_ONCE, TEZ, TOKENS, UNITS, WAIT, Traffic, plan

import dsn  # isort: skip

PAYMENTS_PER_KILL = 400


class Watcher:
    """One stream from the first pre-block on, across all kills."""

    def __init__(self, *urls):
        self.final, self.changed, self.problems = [], [], []
        self.stream = dsn.Rollup(*urls).events(after=0, patience=WAIT)
        threading.Thread(target=self.run, daemon=True).start()

    def run(self):
        try:
            for update in self.stream:
                if update.name != "optimistic":
                    {"final": self.final, "changed": self.changed}.get(update.name, self.problems).append(
                        update.outcome or update)
        except dsn.Error as error:
            self.problems.append(error)


def wait_for_payments(network, traffic, count):
    """Fails only if they stop advancing."""
    while (done := traffic.counts["done"]) < count:
        until(lambda: network.check_alive() or traffic.counts["done"] > done, 60,
              lambda: f"more than {done} payments: {dict(traffic.counts)}")
        if traffic.counts["errors"]:
            return


def pay_and_kill(network, traffic, rng, payments, faults):
    """Kills each program at least once, with two bursts in flight. In the middle third the committee ignores the
    bridge."""
    count = len(payments)
    rounds = -(-count // (PAYMENTS_PER_KILL * len(PROGRAMS)))
    kills = [name for _ in range(rounds) for name in rng.sample(PROGRAMS, len(PROGRAMS))]
    with network.paused():  # else a fast network answers a burst's first call before its last is sent
        traffic.start(payments[:2 * AT_ONCE])
        until(lambda: traffic.peaks[0] == traffic.peaks[1] == AT_ONCE, 60, lambda: f"full bursts: {traffic.peaks}")
    faults.plan(len(kills))
    for i, name in enumerate(kills, 1):
        due = i * (count - 2 * AT_ONCE) // len(kills)
        traffic.start(payments[len(traffic.futures):due + 2 * AT_ONCE])
        faults.strike(i)
        wait_for_payments(network, traffic, due)
        if traffic.counts["errors"]:
            return
        if i in (len(kills) // 3, 2 * len(kills) // 3):
            if not network.reads_bridge:
                with faults.quiet_l1():
                    force_one(network, traffic)
            network.reads_bridge = not network.reads_bridge
            network.restart(*MEMBERS)
            step(f"the members now {'order' if network.reads_bridge else 'ignore'} the bridge's log")
        network.restart(name)
        step(f"killed {name} after {traffic.counts['done']} payments")
    faults.end()
    wait_for_payments(network, traffic, count)


def failing_deposits(account):
    refused = [(BRIDGE, token, unit) for token, unit in UNITS.items()]
    return refused + [(account, token, TRAPPING_DEPOSIT) for token in TOKENS]


def force_one(network, traffic):
    """However fast the payments were, L1 forces at least this copy and these deposits."""
    payment = next(future.result()[0] for future in traffic.futures if future.done())
    traffic.send_to_l1(traffic.clients[0].force_operation(payment.transaction))
    traffic.deposit(failing_deposits(payment.sender))
    until(lambda: network.number_on_l1("/forced") > 0, 60, "L1 forces the log")


def settle(network, watcher, client, sentinel, answered):
    """L1 applies the log in order, so after a last deposit nothing forced is pending. Returns the ordered hashes."""
    client.deposit(sentinel, TEZ, wait=WAIT)
    ordered = dsn.Network(network.urls["observer"], timeout=WAIT)
    last = until(lambda: network.read(network.urls["observer"] + "/v1/status")["archive"]["last"], 30, "an archive")
    last = max(last, answered, client.info(WAIT).preblock)
    until(lambda: network.number_on_l1("/index") >= last, 120, f"L1 has applied pre-block {last}")
    transactions = [dsn.transaction_hash(transaction) for preblock in itertools.islice(ordered.follow(), last)
                    for transaction in preblock.transactions]
    wanted = len(transactions) + network.number_on_l1("/log")
    until(lambda: watcher.problems or len(watcher.final) >= wanted, 60,
          lambda: f"{wanted} final outcomes; the stream gave {len(watcher.final)}")
    check(not watcher.problems, f"the stream: {watcher.problems}")
    return transactions


def replay(network, final, transactions, payments):
    """The committee gives the order of transactions, and L1 that of items. The stream only interleaves the two."""
    streamed = [outcome.hash for outcome in final if outcome.kind == "transaction"]
    check(streamed[:len(transactions)] == transactions, "the stream's transactions are not the committee's")
    items = [outcome.item for outcome in final if outcome.kind != "transaction"]
    check(items == list(range(1, network.number_on_l1("/log") + 1)), f"the stream's items: {items}")
    by_hash = {dsn.transaction_hash(copy): payment for payment in payments
               for copy in (payment.transaction, payment.altered) if copy}
    model = Model()
    for outcome in final:
        if outcome.kind == "deposit":
            model.deposit(outcome, dsn.bridge.LOCAL_SOURCE)
        elif outcome.hash in by_hash:
            model.call(outcome, by_hash[outcome.hash])
        else:  # a sequencer advances the kernel's clock
            check((outcome.status, outcome.fee) == ("refused", 0), f"nobody signed {outcome}")
    unspent = [payment for payment in payments if not payment.expires and payment.key not in model.results]
    check(not unspent, f"{len(unspent)} calls are not spent: {unspent[:1]}")
    return model


def check_state(network, model):
    """The rollup node's state is the model's."""
    runs = {int(key, 16): count for key, count in network.table_on_l1("/state/app/runs").items()}
    check(runs == {number: 1 for (number, _), outcome in model.results.items() if outcome.ok}, "the runs on L1 differ")
    balances = collections.Counter()
    node = dsn.NodeReader(network.urls["rollup"])
    for table, field in ("balance", "balance"), ("token", "amount"):
        for row in node.table(table).scan(final=True, wait=WAIT):
            balances[row.key["account"], row.key.get("token")] = row.value[field]
    check(balances == model.balances, f"balances {balances}; the model has {model.balances}")
    fees = int.from_bytes(bytes.fromhex(network.on_l1("/state/calls"))[8:16], "little")
    check(fees == model.fees, f"fees {fees}; the model has {model.fees}")
    check(network.number_on_l1("/state/withdrawals") == len(model.withdrawals), "the number of withdrawals differs")


def check_conservation(network, client, model, deposited):
    check(deposited == model.deposited, f"deposits {deposited}; the model has {model.deposited}")
    tokens = {dsn.token_text(bytes.fromhex(key)): amount
              for key, amount in network.table_on_l1("/state/tokens", "little").items()}
    check((listed := client.info(WAIT).bridge.tokens) == tokens, f"the API lists {listed}, and L1 has {tokens}")
    check(client.info(WAIT).bridge.refunds_all_accounts, "the API says that the kernel predates tza accounts")
    for token, locked in ({None: network.number_on_l1("/state/locked")} | tokens).items():
        held = sum(amount for (_, asset), amount in model.balances.items() if asset == token)
        fees = 0 if token else model.fees + model.withdrawal_fees
        withdrawn = sum(withdrawal.amount for withdrawal in model.withdrawals if withdrawal.token == token)
        text = f"balances {held} + fees {fees} = deposits {deposited[token]} - withdrawals {withdrawn}"
        check(held + fees == deposited[token] - withdrawn == locked, f"{token}: not {text} = {locked} locked")
        step(f"{token or 'tez'}: {text}")
    check(set(tokens) == set(TOKENS), f"L1 has the tokens {tokens}")


def check_payouts(network, client, model):
    """The contract credits each withdrawal and refund once. Messages mix tez and tokens."""
    credits = collections.Counter()
    client.execute_withdrawal(model.withdrawals[-1].id, wait=WAIT)  # now each is in a message
    with concurrent.futures.ThreadPoolExecutor(16) as pool:
        found = list(pool.map(client.withdrawal, [wanted.id for wanted in model.withdrawals]))
        messages = {(one.outbox_level, one.message_index): one.id for one in found}
        list(pool.map(lambda name: client.execute_withdrawal(name, wait=WAIT), messages.values()))
    for one, wanted in zip(found, model.withdrawals, strict=True):
        check((one.amount, one.token, one.to) == (wanted.amount, wanted.token, wanted.to), f"{one} is not {wanted}")
        credits[wanted.to, wanted.token] += wanted.amount
    for (owner, token), amount in credits.items():
        url = f"{network.urls['rollup']}/l1/credit?owner={owner}" + (f"&token={token}" if token else "")
        check((credit := network.read(url)["amount"]) == str(amount), f"{url}: {credit}; the model has {amount}")
    step(f"{len(model.withdrawals)} withdrawals in {len(messages)} messages are credited on L1")


def check_answers(results, model, poor):
    """Forced items can change the optimistic outcomes of the poor sender alone."""
    for payment, outcome, runs in results:
        final = model.results[payment.key]
        check(runs <= 1, f"{payment} ran {runs} times")
        if payment.sender != poor:
            check((outcome.status, outcome.cause) == (final.status, final.cause), f"{outcome} became {final}")
            check(runs == outcome.ok, f"a stale read: {runs} runs after {outcome}")


def check_lookups(network, calls, model):
    """Both sequencers find the copy that ran: by its hash, and by the bytes that the user has."""
    for name in "observer", "sequencer-2":
        client = dsn.Rollup(network.urls[name])
        for call in calls:
            if call.key not in model.results:
                status = client.call_status(call.transaction, wait=60)  # a copy of the state can make it unknown
                check(status.status in ("never", "unknown"), f"{name}: {call} is {status}")
                continue
            first = dataclasses.replace(model.results[call.key], finality="final")
            for found in (client.outcome(first.hash, final=True, wait=60),
                          client.call_status(call.transaction, wait=60).outcome):
                check(found == first, f"{name} has {found}, the stream {first}")
    for token in TOKENS:
        listed = network.read(f"{network.urls['observer']}/v1/outcomes?kind=deposit&token={token}")["outcomes"]
        amounts = [int(outcome["deposit"]["amount"]) for outcome in listed]
        check(sum(amounts) == model.deposited[token], f"the deposits of {token} are listed as {amounts}")
    for name in "sequencer-1", "sequencer-2":
        check(network.read(network.urls[name] + "/status")["divergences_total"] == 0, f"{name} has diverged")


def test(args, directory, clusters):
    print(f"seed {args.seed}; repeat with --seed {args.seed} --payments {args.payments}"
          + " --kills-only" * args.kills_only, flush=True)
    sys.setswitchinterval(0.1)  # else 200 threads spend the CPU on asking for the interpreter
    rng = random.Random(args.seed)
    signers = [dsn.TezosSigner(rng.randbytes(32)) for _ in range(4)]
    senders = [signer.address for signer in signers]
    receivers = [dsn.address_text(bytes(2) + rng.randbytes(20)) for _ in range(20)]
    payments = plan(rng, senders, receivers, args.payments)
    network = Network(directory, args.build)
    clusters.append(network)
    faults = NoFaults() if args.kills_only else Faults(network, rng)
    clusters.append(faults)
    network.launch()

    client = dsn.Rollup(network.urls["observer"])
    watcher = Watcher(network.urls["observer"], network.urls["sequencer-2"])
    traffic = Traffic(network, signers, int(time.time()) + 12 * 3600, args.payments)
    clusters.insert(0, traffic)
    traffic.deposit([(sender, token, (20 if sender == senders[-1] else args.payments) * unit)
                     for sender in senders for token, unit in UNITS.items()] + failing_deposits(senders[0]))
    faults.fund_users(traffic, args.payments)
    step("deposited")

    pay_and_kill(network, traffic, rng, payments, faults)
    for future in concurrent.futures.as_completed(traffic.futures):
        future.result()  # the first failure ends the test
    results = [future.result() for future in traffic.futures]
    calls = payments + faults.finish()
    step(f"all answered: {dict(traffic.counts)}; most calls in flight, by burst: {list(traffic.peaks.values())}")
    transactions = settle(network, watcher, client, receivers[0], max(outcome.preblock for _, outcome, _ in results))
    final = list(watcher.final)
    model = replay(network, final, transactions, calls)
    check_state(network, model)
    arrived = faults.check(final, model)
    check_conservation(network, client, model, traffic.deposited + collections.Counter({None: TEZ + arrived}))
    check_payouts(network, client, model)
    check_answers(results, model, senders[-1])
    check_lookups(network, rng.sample(calls, 50) if args.kills_only else calls, model)

    seen = collections.Counter(f"{outcome.status} {outcome.cause}" for outcome in final)
    step(f"{dict(seen)}; {network.number_on_l1('/log')} items, forced {network.number_on_l1('/forced')} times; "
         f"{len(watcher.changed)} changes announced")
    causes = "application", "trap", "step_limit", "stack_limit", "fee"
    check({"duplicate none", *(f"failed {cause}" for cause in causes)} <= set(seen), "a kind of outcome is missing")
    check(traffic.counts["timeouts"] > 0, "no call timed out")


def options(parser):
    parser.add_argument("--seed", type=int, default=random.randrange(1 << 32))
    parser.add_argument("--payments", type=int, default=10_000, help="at least 800")
    parser.add_argument("--kills-only", action="store_true", help="needs no mount namespace, and waits for no expiry")


if __name__ == "__main__":
    try:
        main(__doc__, test, options)
    except BaseException as end:  # after a failure, senders would retry for minutes
        if not isinstance(end, SystemExit):
            traceback.print_exc()
        sys.stdout.flush()
        os._exit(0 if isinstance(end, SystemExit) and end.code == 0 else 1)

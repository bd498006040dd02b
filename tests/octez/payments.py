"""Wallet calls on Octez, through the Python client."""

import concurrent.futures
import decimal
import json
import os
import pathlib

from sandbox import get

# isort: split
import tests.clients.package  # noqa: F401
from tests.cluster.lib.harness import check, step

import dsn  # isort: skip

WAIT = 300
FAULTS = {"trap": "trap", "divide": "trap", "loop": "step_limit", "recurse": "stack_limit"}


def start(world, keys=1):
    """Returns the client, and a function that sends the client's operations with octez-client."""
    world.prepare("inbox", keys=keys)
    contract = world.operator.run("deploy_bridge").split()[-1]
    world.originate("--application", "own", "--bridge", contract, "--bridge-timeout", 10, installer=True,
                    kernel="tests/payments/kernel_payments.wasm")
    world.start(member_flags=("--bridge-node-url", world.url))

    def send(operation):
        parameters = operation["parameters"]
        value = world.l1.client("convert", "data", json.dumps(parameters["value"]), "from", "json", "to", "michelson")
        world.l1.client("transfer", decimal.Decimal(operation["amount"]) / 10**6, "from", "user", "to",
                        operation["destination"], "--entrypoint", parameters["entrypoint"], "--arg", value,
                        "--burn-cap", 1)
    return dsn.Rollup(*world.sequencers, rollup_node_url=world.url), send


def new_signer(l1, curve):
    l1.client("gen", "keys", curve, "--sig", curve)
    shown = l1.client("show", "address", curve, "--show-secret")
    signer = dsn.TezosSigner(shown.split("unencrypted:")[1].strip())
    check(f"Hash: {signer.address}" in shown, f"Octez has another address than {signer.address}")
    return signer


def compare(world, rollup, last):
    """Octez has computed every value that the sequencer has, and so the same steps and fees."""
    check(rollup.outcome(last.id, final=True, wait=WAIT).status == last.status, f"{last} changed")
    real = world.node.tree("/state/app") | world.node.tree("/state/spent") | world.node.tree("/state/calls")
    for path, value in real.items():
        check(rollup.state(path).value == bytes.fromhex(value), f"{path} is {value} on Octez")
    for url in world.sequencers:
        check(get(url + "/status")["divergences_total"] == 0, f"{url}: the optimistic state diverged")
    step(f"{len(real)} values equal the sequencer's")
    return real


def payments(world):
    """Wallets of three schemes deposit, pay, overdraw and withdraw. Faulty calls, a refund and a forced call."""
    rollup, send = start(world)
    l1 = world.l1
    signers = [new_signer(l1, curve) for curve in ("ed25519", "secp256k1", "p256")]
    outcomes = []

    def call(signer, action, cause="none"):
        transaction = rollup.sign(signer, action, max_fee=1000)
        outcomes.append(outcome := rollup.send(transaction, WAIT))
        check(outcome.cause == cause and rollup.send(transaction, WAIT).id == outcome.id, f"{action}: {outcome}")
        return transaction

    for signer in signers:
        check(rollup.deposit(signer.address, 5 * 10**6, send=send, wait=WAIT).ok, "the deposit failed")
        paid = call(signer, f"pay 1 tez to {signers[0].address}")
        call(signer, f"pay 99 tez to {signers[0].address}", "application")
        call(signer, f"withdraw 2 tez to {l1.user}")
    step("each scheme deposited, paid, overdrew and withdrew")

    for fault, cause in FAULTS.items():
        call(signers[0], f"1 {fault} pay 1 tez to {signers[1].address}", cause)
    refused = rollup.deposit(rollup.info().bridge.contract, 10**6, send=send, wait=WAIT)
    check([(each.to, each.amount) for each in refused.withdrawals] == [(l1.user, 10**6)], f"no refund: {refused}")
    send(rollup.force_operation(paid))
    copy = rollup.outcome(f"item-{refused.item + 1}", wait=WAIT)
    check(copy.status == "duplicate", f"the forced copy: {copy}")
    state = compare(world, rollup, copy)
    balances = sum(int(value, 16) for path, value in state.items() if "/balance/" in path)
    check(balances + sum(outcome.fee for outcome in outcomes) == world.node.number("/state/locked") == 9 * 10**6,
          f"the balances on Octez add up to {balances}")
    step("four faulty calls failed alike on Octez; a deposit was refunded; a forced copy did not run")

    leaving = rollup.sign(signers[0], f"withdraw 1 tez to {l1.user}", max_fee=1000, expires=dsn.NEVER)
    world.cluster.kill9(1, 2, 3, 4)
    check(rollup.force(leaving, send=send, wait=WAIT).ok, "the forced withdrawal failed")
    l1.wait(lambda: world.node.number("/withdrawals") == 5, "the last withdrawal is sent")
    world.wait_cemented(l1.level())
    l1.wait(lambda: get(world.url + "/local/outbox/pending") == [], "the node executes the outbox")
    owned = l1.balance(l1.user)
    rollup.claim(l1.user, send=send)
    check(l1.balance(l1.user) > owned + 7.9e6, "the claim pays 8 tez")
    step("a withdrawal was forced while all members were down, and the claim paid 8 tez")


def cpu_seconds(process):
    """Of the process and its children."""
    ticks = 0
    for path in pathlib.Path("/proc").glob("[0-9]*/stat"):
        try:
            fields = path.read_text().rpartition(")")[2].split()
        except OSError:
            continue
        ticks += int(fields[11]) + int(fields[12]) if int(fields[3]) == process.child.pid else 0
    return ticks / os.sysconf("SC_CLK_TCK")


def transfers(world):
    """2,000 tz1 transfers to new accounts through the inbox. It reports the rollup node's CPU time for each."""
    count = 2000
    rollup, send = start(world, keys=6)
    node = next(process for process in world.l1.processes if process.log.stem == "operator-run_node")
    sender = dsn.TezosSigner(bytes(32))
    rollup.deposit(sender.address, 100 * 10**6, send=send, wait=WAIT)
    signed = [rollup.sign(sender, f"pay 0.001 tez to {dsn.TezosSigner(os.urandom(32)).address}") for _ in range(count)]

    def measure(work):
        level, used = world.l1.level(), cpu_seconds(node)
        work()
        return world.l1.level() - level, cpu_seconds(node) - used

    def apply_all():
        with concurrent.futures.ThreadPoolExecutor(100) as pool:
            outcomes = list(pool.map(lambda transaction: rollup.send(transaction, WAIT), signed))
        check(all(outcome.ok for outcome in outcomes), "a transfer failed")
        world.wait_applied(max(outcome.preblock for outcome in outcomes))

    last = world.l1.level() + 5
    idle_levels, idle = measure(lambda: world.l1.wait(lambda: world.l1.level() >= last, "five idle levels"))
    levels, busy = measure(apply_all)
    check(len(world.node.durable("subkeys", "/state/app/balance")) == count + 1, "Octez lacks an account")
    each = (busy - idle / idle_levels * levels) / count
    step(f"{count} transfers in {levels} levels: {1000 * each:.2f} ms of the rollup node's CPU for each, "
         f"beyond {idle / idle_levels:.2f} s for an idle level")

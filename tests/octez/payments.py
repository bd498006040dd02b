"""Wallet calls on Octez, through the Python client."""

import contextlib
import decimal
import itertools
import json

from contracts import cost
from tests.lib.sandbox import get

# isort: split
from tests.lib.table_clients import JavaScript, Python
from tests.lib.harness import check, step

import dsn  # isort: skip

KERNEL = "tests/payments/kernel_payments.wasm"
WAIT = 300
FAULTS = {"trap": "trap", "divide": "trap", "loop": "step_limit", "recurse": "stack_limit"}


def sender(world, *flags):
    """A function that sends the client's operations as one batch with octez-client, which gets the flags."""
    def michelson(value, kind="data"):
        return world.l1.client("convert", kind, json.dumps(value), "from", "json", "to", "michelson")

    def transfer(operation):
        return {"destination": operation["destination"], "amount": str(decimal.Decimal(operation["amount"]) / 10**6),
                "entrypoint": operation["parameters"]["entrypoint"], "arg": michelson(operation["parameters"]["value"])}

    def send(*operations):
        batch = json.dumps([transfer(each) for each in operations if each["kind"] == "transaction"])
        said = world.l1.client(*flags, "multiple", "transfers", "from", "user", "using", batch, "--burn-cap", 2)
        if (last := operations[-1])["kind"] == "transfer_ticket":  # octez-client cannot batch it
            level = world.l1.level()
            world.l1.wait(lambda: world.l1.level() > level, "the next block")
            said += world.l1.client(
                "transfer", last["ticket_amount"], "tickets", "from", "user", "to", last["destination"], "with",
                "entrypoint", last["entrypoint"], "and", "contents", michelson(last["ticket_contents"]), "and", "type",
                michelson(last["ticket_ty"]), "and", "ticketer", last["ticket_ticketer"], "--burn-cap", 1)
        return said
    return send


def start(world, kernel=KERNEL, node_flags=(), mode="inbox", sequencer_flags=(), bridge_timeout=10):
    """Returns the client, and its function for L1 operations."""
    world.prepare(mode)
    said = world.operator.run("deploy_bridge")
    cost("origination of the bridge", said)
    contract = said.split()[-1]
    world.originate("--application", "own", "--bridge", contract, "--bridge-timeout", bridge_timeout,
                    installer=True, kernel=kernel)
    world.start(member_flags=("--bridge-node-url", world.url), node_flags=node_flags, sequencer_flags=sequencer_flags)
    return world.client(any_receiver=True), sender(world)  # for refunds


def new_signer(l1, curve):
    l1.client("gen", "keys", curve, "--sig", curve)
    shown = l1.client("show", "address", curve, "--show-secret")
    signer = dsn.TezosSigner(shown.split("unencrypted:")[1].strip())
    check(f"Hash: {signer.address}" in shown, f"Octez has another address than {signer.address}")
    return signer


def compare(world, rollup, last):
    """Octez has computed every value that the sequencer has, and so the same steps and fees."""
    check(rollup.outcome(last.id, final=True, wait=WAIT).status == last.status, f"{last} changed")
    real = {path: value for root in ("app", "tables", "spent", "calls")
            for path, value in world.node.tree(f"/state/{root}").items()}
    for path, value in real.items():
        check(rollup.state(path).value == bytes.fromhex(value), f"{path} is {value} on Octez")
    for url in world.sequencers:
        check(get(url + "/status")["divergences_total"] == 0, f"{url}: the optimistic state diverged")
    step(f"{len(real)} values equal the sequencer's")


def read_tables(world, rollup):
    """Both clients read from Octez' rollup node what the sequencer has."""
    wanted = [vars(row) for row in rollup.table("balance").scan()]
    with contextlib.closing(JavaScript(world.build / "tests/octez/client")) as javascript:
        for driver, final in itertools.product((Python(), javascript), (False, True)):
            node = driver.open("NodeReader", world.url, address=rollup.info().address)
            table, last = node.table("balance"), wanted[-1]
            driver.expect(table.scan(descending=True, page_size=2, final=final), wanted[::-1], "the rows")
            driver.expect([each["rows"] for each in node.tables(final=final)], [len(wanted), 0], "the counts")
            driver.expect(table.get(world.l1.user, final=final), None, "an account without a row")
            driver.expect(node.stateU64("balance", last["key"]["account"], final=final), last["value"]["balance"],
                          "the old path")
    step(f"both clients read {len(wanted)} rows from the rollup node")


def leave(world, signer):
    """Finds the balance and forces its withdrawal, with only the rollup node and L1. Returns the mutez."""
    balances = dsn.NodeReader(world.url).table("balance")
    mutez = balances.get(signer.address).value["balance"] - 101_000  # less both fees
    key = world.directory / "leaving.key"
    key.write_text(world.l1.client("show", "address", "ed25519", "--show-secret").split("unencrypted:")[1].strip())
    key.chmod(0o600)
    world.dsn("bridge", "--rollup-node-url", world.url, "--source", world.l1.user, "--octez-client", "octez-client",
              "--rollup", world.address, "force", "--sign-key", key, "--max-fee", 1000, "--action",
              f"withdraw {mutez / 10**6} tez to {world.l1.user}")
    world.l1.wait(lambda: balances.get(signer.address).value["balance"] < 1000, "the balance is withdrawn", 30)
    return mutez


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
        check(rollup.deposit(signer.address, 5 * 10**6, source=l1.user, send=send, wait=WAIT).ok, "the deposit failed")
        paid = call(signer, f"pay 1 tez to {signers[0].address}")
        call(signer, f"pay 99 tez to {signers[0].address}", "application")
        call(signer, f"withdraw 2 tez to {l1.user}")
    step("each scheme deposited, paid, overdrew and withdrew")

    for fault, cause in FAULTS.items():
        call(signers[0], f"1 {fault} pay 1 tez to {signers[1].address}", cause)
    refused = rollup.deposit(rollup.info().bridge.contract, 10**6, source=l1.user, send=send, wait=WAIT)
    check([(each.to, each.amount) for each in refused.withdrawals] == [(l1.user, 10**6)], f"no refund: {refused}")
    send(rollup.force_operation(paid))
    copy = rollup.outcome(f"item-{refused.item + 1}", wait=WAIT)
    check(copy.status == "duplicate", f"the forced copy: {copy}")
    compare(world, rollup, copy)
    read_tables(world, rollup)
    balances = sum(row.value["balance"] for row in dsn.NodeReader(world.url).table("balance").scan())
    fees = sum(outcome.fee for outcome in outcomes) + len(signers) * 100_000  # with those of the withdrawals
    check(balances + fees == world.node.number("/state/locked") == 9 * 10**6,
          f"the balances on Octez add up to {balances}")
    step("four faulty calls failed alike on Octez; a deposit was refunded; a forced copy did not run")

    leaving = rollup.sign(signers[0], f"withdraw 1 tez to {l1.user}", max_fee=1000, expires=dsn.NEVER)
    world.cluster.kill9(1, 2, 3, 4)
    check(rollup.force(leaving, send=send, wait=WAIT).ok, "the forced withdrawal failed")
    rest = leave(world, signers[0])
    l1.wait(lambda: world.node.number("/withdrawals") == 6, "the last withdrawal is sent")
    world.wait_cemented(l1.level())
    l1.wait(lambda: get(world.url + "/local/outbox/pending") == [], "the node executes the outbox")
    owned = l1.balance(l1.user)
    rollup.claim(l1.user, send=send)
    check(l1.balance(l1.user) > owned + 7.9e6 + rest, f"the claim pays 8 tez and {rest} mutez")
    step("two withdrawals were forced while all members were down, and the claim paid all")

"""A running rollup crosses the migration from protocol 026 to 027. No program of DSN restarts."""

import collections
import concurrent.futures
import contextlib
import itertools
import json
import re
import threading
import time

import vote
from ledger import TYPE, Ledger
from payments import WAIT, dsn, start
from tests.lib import payments_upgrade
from tests.lib.harness import Failure, check, step
from tests.lib.sandbox import COMMITMENT_LEVELS, NEXT_PROTOCOL, PROTOCOL, get
from tests.lib.web import ask
from wrapped_life import OTHER_CONTRACT

TEZ = 10**6
REFUND_FEE, WITHDRAWAL_FEE = 50_000, 100_000
LEVELS_BEFORE, LEVELS_AFTER = 20, 12
CEMENTING_LEVELS = 6 * COMMITMENT_LEVELS
TZ5 = "tz5RN9a7uye6ogpo1thfmPvuEdDEYVp88KWc"


def doctor(world):
    said = vote.doctor(world)
    check("WRONG" not in said, said)
    return said


def announce(world):
    """Returns the last level of protocol 026."""
    check(NEXT_PROTOCOL[:8] not in doctor(world), "dsn doctor announces a protocol that nobody has scheduled")
    last = world.l1.schedule_migration(LEVELS_BEFORE)
    said = doctor(world)
    check(NEXT_PROTOCOL in said and str(last + 1) in said, f"dsn doctor does not announce the protocol: {said}")
    step(f"protocol 027 begins after level {last}")
    return last


def wait_level(l1, level):
    l1.wait(lambda: l1.level() >= level, f"level {level}", levels=3 * LEVELS_BEFORE)


@contextlib.contextmanager
def repeating(*actions):
    """Each action runs again and again in its own thread, and gets the number of its turn."""
    is_done = threading.Event()

    def repeat(action):
        for turn in itertools.takewhile(lambda _: not is_done.is_set(), itertools.count(1)):
            action(turn)

    with concurrent.futures.ThreadPoolExecutor(len(actions)) as pool:
        running = [pool.submit(repeat, action) for action in actions]
        try:
            yield
        finally:
            is_done.set()
        for each in running:
            each.result()


class Depositor:
    """Sends one call in each level. L1 may drop one at the migration, so only its blocks tell which count."""

    def __init__(self, l1, contract, tez, entrypoint, argument):
        self.l1, self.contract = l1, contract
        self.address, _ = l1.new_key("depositor")
        l1.client("--wait", 1, "transfer", 1000, "from", "user", "to", "depositor", "--burn-cap", 1)
        self.command = ("--wait", "none", "transfer", tez, "from", "depositor", "to", contract, "--entrypoint",
                        entrypoint, "--arg", argument, "--burn-cap", 1)

    def send(self, _):
        level = self.l1.level()
        with contextlib.suppress(Failure):
            self.l1.client(*self.command)
        wait_level(self.l1, level + 1)

    def count(self, last):
        wait_level(self.l1, self.l1.level() + 3)
        levels = [level for level in range(2, self.l1.level() + 1) for operation in self.l1.block("operations/3", level)
                  for content in operation["contents"]
                  if content["source"] == self.address and content.get("destination") == self.contract
                  and content["metadata"]["operation_result"]["status"] == "applied"]
        check(any(last - 4 < level <= last for level in levels) and levels[-1] > last,
              f"no deposit was in flight at level {last}: {levels}")
        return len(levels)


def check_crossed(world, last):
    l1 = world.l1
    protocols = [l1.block("protocols", level)["protocol"] for level in (last, last + 1)]
    check(protocols == [PROTOCOL, NEXT_PROTOCOL], f"levels {last} and {last + 1} have {protocols}")
    check(len(world.cluster.running()) == 4 and all(each.is_alive() for each in l1.processes), "a program has exited")
    for url in world.sequencers:
        world.wait_ready(url)
        check(get(url + "/status")["divergences_total"] == 0, "the optimistic state diverged")
    check(f"Tezos runs {NEXT_PROTOCOL}" in doctor(world), "dsn doctor does not see the new protocol")


class Payers:
    """They keep their own books."""

    def __init__(self, rollup, send, l1):
        self.rollup, self.l1 = rollup, l1
        self.signers = [dsn.TezosSigner(bytes([n] * 32)) for n in range(1, 5)]
        self.saver = dsn.TezosSigner(bytes([9] * 32)).address
        self.receiver, _ = l1.new_key("receiver")
        self.calls = []
        send(*(rollup.deposit_operation(signer.address, 200 * TEZ, source=l1.user) for signer in self.signers))
        rollup.outcome(f"item-{len(self.signers)}", wait=WAIT)

    def call(self, signer, action, payee=None, mutez=0):
        outcome = self.rollup.call(signer, action, max_fee=1000, wait=WAIT)
        self.calls.append((outcome, payee, mutez))
        return outcome

    def payer(self, number):
        def pay(turn):
            payee = self.signers[(number + 1) % len(self.signers)].address
            check(self.call(self.signers[number], f"pay {turn / TEZ:.6f} tez to {payee}", payee, turn).ok, "a payment")
            time.sleep(0.2)
        return pay

    def withdraw(self, _):
        check(self.call(self.signers[0], f"withdraw 1 tez to {self.receiver}").ok, "a withdrawal failed")
        time.sleep(self.l1.block_time)

    def withdrawals(self):
        return [each for outcome, _, _ in self.calls for each in outcome.withdrawals]

    def check_outcomes(self):
        """Each acknowledged call has one outcome, and it is the one that its sender got."""
        self.rollup.outcome(max((each for each, _, _ in self.calls), key=lambda each: each.preblock).id, final=True,
                            wait=WAIT)
        listed = collections.defaultdict(list)
        for signer in self.signers:
            page = None
            while page is None or page.cursor:
                page = self.rollup.history(signer.address, before=page and page.cursor)
                for each in page.outcomes:
                    if each.sender == signer.address:
                        listed[each.id].append((each.status, each.preblock, each.fee, each.finality))
        check(listed == {each.id: [(each.status, each.preblock, each.fee, "final")] for each, _, _ in self.calls},
              f"{len(self.calls)} calls were acknowledged, and {len(listed)} have outcomes, or other ones")

    def books(self, saved):
        books = collections.Counter({signer.address: 200 * TEZ for signer in self.signers} | {self.saver: saved})
        for outcome, payee, mutez in self.calls:
            books[outcome.sender] -= outcome.fee + mutez + sum(each.amount + WITHDRAWAL_FEE
                                                               for each in outcome.withdrawals)
            books[payee or self.saver] += mutez
        return dict(books)


def wait_executed(rollup, l1, *names):
    l1.wait(lambda: all(rollup.withdrawal(name).status == "executed" for name in names),
            lambda: f"the operator executes {[rollup.withdrawal(name) for name in names]}", CEMENTING_LEVELS)


def refund_tz5_among_others(world, rollup, contract):
    """Three failing deposits in one operation. Returns their withdrawals."""
    def transfer(refund):
        return {"destination": contract, "amount": "2", "entrypoint": "deposit_with_refund",
                "arg": f'Pair "{world.address}" 0x00 "{refund}"'}

    refunds = world.l1.user, TZ5, world.l1.user
    world.l1.client("multiple", "transfers", "from", "user", "using", json.dumps(list(map(transfer, refunds))),
                    "--burn-cap", 1)
    items = (rollup.outcome(f"item-{number}", wait=WAIT) for number in range(1, 200))
    withdrawals = list(itertools.islice((each for item in items for each in item.withdrawals), len(refunds)))
    check(tuple(each.to for each in withdrawals) == refunds, f"the refunds are {withdrawals}")
    return withdrawals


def serve_tza_account(world, rollup, payers):
    l1, address = world.l1, world.l1.new_tza_account("keyring", 100)
    bridge = "bridge", "--rollup-node-url", world.url, "--source", "keyring", "--octez-client", "octez-client"
    bridge += "--rollup", world.address
    early = payers.call(payers.signers[0], f"withdraw 3 tez to {address}")
    check(not early.ok and "kind" in early.reason, f"a withdrawal to a kind that L1 has not shown: {early}")
    item = f"item-{world.node.number('/log') + 1}"
    world.dsn(*bridge, "deposit", 5, b"typo".hex())
    (refund,) = rollup.outcome(item, wait=WAIT).withdrawals
    check((refund.to, refund.amount) == (address, 5 * TEZ - REFUND_FEE), f"the refund is {refund}")
    (withdrawal,) = payers.call(payers.signers[0], f"withdraw 3 tez to {address}").withdrawals
    wait_executed(rollup, l1, refund.id, withdrawal.id)
    check(f"4.95 tez to {address}, executed" in world.dsn(*bridge, "withdrawals", refund.id.split("-")[1]), "its line")
    owned = l1.balance(address)
    world.dsn(*bridge, "claim")
    check(l1.balance(address) - owned > 7.9 * TEZ, f"the tza account got {l1.balance(address) - owned} mutez")
    step("a tza account's failed deposit was refunded, and it claimed that and a withdrawal")


def cross_with_payments(world, mode):
    world.l1.use_next_octez()
    world.l1.constants["tz5_account_enable"] = True
    # The default timeout: forcing would renumber the withdrawals that the optimistic outcomes name.
    rollup, send = start(world, payments_upgrade.KERNEL, mode=mode, sequencer_flags=("--l1-node-url", world.l1.url),
                         bridge_timeout=7200)
    l1, contract, (url,) = world.l1, rollup.info().bridge.contract, world.sequencers
    payers = Payers(rollup, send, l1)
    depositor = Depositor(l1, contract, 1, "deposit",
                          f'Pair "{world.address}" 0x{dsn.address_bytes(payers.saver).hex()}')

    def fill(_):
        """Enough bytes for the sequencer to prefer a slot."""
        world.submit(f"filler{time.monotonic_ns()}", 5, 4000)
        time.sleep(l1.block_time / 2)

    last = announce(world)
    with repeating(*map(payers.payer, (1, 2, 3)), payers.withdraw, depositor.send, *[fill] * (mode == "dal")):
        l1.wait(lambda: re.search(r"pending_levels [1-9].*upgrades_needed 0", ask(url + "/metrics")[1], re.DOTALL),
                "the sequencer's metrics announce the protocol")
        wait_level(l1, last - 12)
        before, stranded, after = refund_tz5_among_others(world, rollup, contract)
        wait_level(l1, last + LEVELS_AFTER)
    check_crossed(world, last)
    if mode == "dal":
        slots = [len(l1.operations("dal_publish_commitment", since)) for since in (2, last + 1)]
        check(slots[0] > slots[1] > 0, f"{slots[0]} slots were published, {slots[1]} of them under 027")

    made = [each.id for each in (before, after, *payers.withdrawals())]
    wait_executed(rollup, l1, *made)
    crossing = [name for name in made if rollup.withdrawal(name).outbox_level <= last < paid_at(world, name)]
    check(crossing, "no withdrawal left under 026, and was paid under 027")
    check(paid_at(world, before.id) > last, "the refunds were paid while L1 still had tz5 accounts")
    check(rollup.withdrawal(stranded.id).status == "executable", "L1 pays a tz5 account")
    step(f"{len(crossing)} withdrawals left under 026 and were paid under 027; a tz5 refund failed no other")

    serve_tza_account(world, rollup, payers)
    payers.check_outcomes()
    books = payers.books(depositor.count(last) * TEZ)
    found = {row.key["account"]: row.value["balance"] for row in dsn.NodeReader(world.url).table("balance").scan()}
    check(found == books, f"Octez has {found}, and the books have {books}")
    for owner in payers.receiver, l1.user:
        l1.client("--wait", 1, "transfer", 0, "from", "user", "to", contract, "--entrypoint", "claim", "--arg",
                  f'"{owner}"', "--burn-cap", 1)
    paid = sum(each.amount for each in payers.withdrawals() if each.to == payers.receiver)
    check(l1.balance(payers.receiver) == paid, f"the receiver has {l1.balance(payers.receiver)} of {paid} mutez")
    fees = sum(outcome.fee + WITHDRAWAL_FEE * len(outcome.withdrawals) for outcome, _, _ in payers.calls)
    held = sum(books.values()) + fees + 4 * REFUND_FEE + stranded.amount
    check(l1.balance(contract) == held, f"the bridge holds {l1.balance(contract)} mutez, and the books explain {held}")
    step(f"each of {len(payers.calls)} calls has one outcome, and the books explain every mutez in the bridge")


def paid_at(world, name):
    """The level in which the contract acknowledged the withdrawal's part."""
    for first in range(int(name.split("-")[1]), 0, -1):
        if world.node.value(f"/withdrawals/{first}/message"):
            paid = world.l1.wait(lambda first=first: world.node.value(f"/withdrawals/{first}/paid"), "the receipt")
            return int.from_bytes(bytes.fromhex(paid), "little")
    raise Failure(f"{name} is in no message")


def migration(world):
    """Payments, deposits and withdrawals cross from protocol 026 to 027 in mode inbox. tz5 ends, and tza begins."""
    cross_with_payments(world, "inbox")


def migration_dal(world):
    """The same in mode dal."""
    cross_with_payments(world, "dal")


def migration_wrapped(world):
    """The same with examples/guest as a wrapped kernel."""
    world.l1.use_next_octez()
    world.prepare("inbox")
    ledger, l1 = Ledger(world), world.l1
    world.operator.settings |= {"ROLLUP_TYPE": TYPE, "OUTBOX_CONTRACTS": OTHER_CONTRACT}
    world.originate(installer=True, kernel=ledger.wrap("wrapped", "--setup", ledger.setup))
    world.start(member_flags=("--bridge-node-url", world.url), sequencer_flags=("--l1-node-url", l1.url))
    (url,) = world.sequencers
    ledger.send(ledger.deposit("alice", 10**9), ledger.deposit("carol", 10**6))
    ledger.expect("the guest has its first deposits")
    depositor = Depositor(l1, ledger.ticketer, 0, "deposit", f'Pair "{world.address}" "saver" 7')

    def pay(turn):
        ledger.submit(url, ledger.payment("alice", "bob", turn))
        time.sleep(0.1)

    def withdraw(turn):
        ledger.submit(url, ledger.withdrawal("carol", turn))
        time.sleep(2 * l1.block_time)

    last = announce(world)
    with repeating(pay, withdraw, depositor.send):
        wait_level(l1, last + LEVELS_AFTER)
    ledger.balances["saver"] += 7 * depositor.count(last)
    l1.new_tza_account("keyring", 100)
    ledger.send(ledger.deposit("dave", 11), source="keyring")
    ledger.expect("each payment, withdrawal and deposit is applied once, also that of a tza account")
    ledger.compare(url)
    check_crossed(world, last)

    ledger.expect_tickets(waiting=sum(ledger.withdrawn))
    world.wait_cemented(l1.level())
    levels = [outbox["outbox_level"] for outbox in get(world.url + "/local/outbox/pending")]
    check(min(levels) <= last < max(levels), f"the withdrawals left in the levels {levels}")
    l1.wait(lambda: len(get(world.url + "/local/outbox/pending/executable")) == len(levels), "all are executable")
    said = ledger.bridge("execute", source="user,baker")
    check(said.endswith(f"{len(ledger.withdrawn)} executed"), said)
    ledger.expect_tickets()

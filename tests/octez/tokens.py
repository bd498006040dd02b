"""FA2 tokens and tickets on Octez, through the Python client and `dsn bridge`."""

import re

from contracts import cost
from payments import WAIT, compare, dsn, new_signer, start
from tests.lib.sandbox import get, request

# isort: split
from tests.lib.harness import ROOT, Failure, check, step

SUPPLY = 10**30  # more than 64 bits
FA2_ID = 258
MANY_IDS = range(2, 18)
TICKET_TYPE = "(pair nat (option bytes))"


class Assets:
    """tests/octez/fa2.tz, with some tokens and one ticket. The account `user` has SUPPLY of each."""

    def __init__(self, l1):
        self.l1 = l1
        ledger = "; ".join(f'Elt (Pair "{l1.user}" {number}) {SUPPLY}' for number in (*MANY_IDS, FA2_ID))
        said = l1.client("originate", "contract", "fa2", "transferring", 0, "from", "user", "running",
                         ROOT / "tests/octez/fa2.tz", "--init", f"Pair {{{ledger}}} {{}}", "--burn-cap", 1)
        self.contract = re.search(r"KT1\w+", said)[0]
        self.call(self.contract, 0, "mint", f'Pair "{l1.user}" (Pair 7 (Some 0xabcd)) {SUPPLY}')
        self.fa2 = dsn.fa2_token(self.contract, FA2_ID)
        self.ticket = dsn.Ticket(self.contract, 7, bytes.fromhex("abcd"))

    def call(self, contract, tez, entrypoint, argument, source="user"):
        return self.l1.client("transfer", tez, "from", source, "to", contract, "--entrypoint", entrypoint,
                              "--arg", argument, "--burn-cap", 1)

    def balances(self, owner):
        """Of the FA2 token and of the ticket."""
        ledger = self.l1.block(f"context/contracts/{self.contract}/storage")["args"][0]
        key = {"prim": "Pair", "args": [{"string": owner}, {"int": str(FA2_ID)}]}
        fa2 = sum(int(entry["args"][1]["int"]) for entry in ledger if entry["args"][0] == key)
        ticket = {"ticketer": self.contract,
                  "content_type": {"prim": "pair", "args": [{"prim": "nat"},
                                                            {"prim": "option", "args": [{"prim": "bytes"}]}]},
                  "content": {"prim": "Pair", "args": [{"int": "7"}, {"prim": "Some", "args": [{"bytes": "abcd"}]}]}}
        url = f"{self.l1.url}/chains/main/blocks/head/context/contracts/{owner}/ticket_balance"
        return fa2, int(request(url, ticket)[1])


def refuses(why, function, *arguments):
    try:
        said = function(*arguments)
    except Failure as failure:
        said = str(failure)
    check(re.search(f'(with|"with": {{ "string":) "{why}', " ".join(said.split())), f"{arguments}: {said}")


def check_refusals(world, assets, bridge):
    """While the bridge is an operator of the user's tokens, and holds some."""
    user, fa2 = world.l1.user, assets.contract
    route = f'"{world.address}" 0x "{user}"'
    assets.call(fa2, 0, "update_operators", f'{{Left (Pair "{user}" "{bridge}" {FA2_ID})}}')
    for why, *call in [
            ("FA2_NOT_OPERATOR", 0.1, "deposit_fa2", f'Pair {route} "{fa2}" {FA2_ID} 5', "baker"),
            ("the fee is 0.1 tez", 0, "deposit_fa2", f'Pair {route} "{fa2}" {FA2_ID} 5'),
            ("the amount is at least 1", 0.1, "deposit_fa2", f'Pair {route} "{fa2}" {FA2_ID} 0'),
            ("the rollup holds less", 0.1, "deposit_fa2", f'Pair {route} "{fa2}" 1 {2**120}'),
            ("a token_id is below", 0.1, "deposit_fa2", f'Pair {route} "{fa2}" {2**120} 5'),
            ("not an FA2 contract", 0.1, "deposit_fa2", f'Pair {route} "{bridge}" 0 5'),
            ("not a rollup for", 0.1, "deposit_fa2", f'Pair "{user}" 0x "{user}" "{fa2}" {FA2_ID} 5'),
            ("the refund address", 0.1, "deposit_fa2", f'Pair "{world.address}" 0x "{fa2}%mint" "{fa2}" {FA2_ID} 5'),
            ("the refund address", 0.1, "deposit_fa2", f'Pair "{world.address}" 0x "{bridge}" "{fa2}" {FA2_ID} 5'),
            ("the fee is 0.1 tez", 0, "announce_ticket", f"Pair {route}"),
            # Not for the user, whose refund may be credited by now.
            ("no credit", 0, "claim_token", f'Pair "{fa2}" 0x{dsn.token_bytes(assets.fa2).hex()}')]:
        refuses(why, assets.call, bridge, *call)
    refuses("call announce_ticket first", world.l1.client, "transfer", 5, "tickets", "from", "user", "to", bridge,
            "with", "entrypoint", "deposit_ticket", "and", "contents", "Pair 7 (Some 0xabcd)", "and", "type",
            TICKET_TYPE, "and", "ticketer", fa2, "--burn-cap", 1)
    step("the contract refused twelve bad calls")


def tokens(world):
    """Wallets of three schemes deposit, pay, overdraw and withdraw an FA2 token. A ticket, and refunds of both."""
    rollup, send = start(world)
    l1, assets, bridge = world.l1, Assets(world.l1), rollup.info().bridge.contract
    signers = [new_signer(l1, curve) for curve in ("ed25519", "secp256k1", "p256")]
    payee, unit = signers[0].address, 10**24
    on_tezos = "bridge", "--rollup-node-url", world.url, "--source", "user", "--octez-client", "octez-client"
    on_tezos += "--rollup", world.address

    def deposit(receiver, token, amount):
        def send_batch(operations):
            cost(f"deposit of {token}", send(*operations))
        return rollup.deposit_token(receiver, token, amount, source=l1.user, send_batch=send_batch, wait=WAIT)

    def call(signer, action, reason=None):
        outcome = rollup.call(signer, action, max_fee=1000, wait=WAIT)
        check((outcome.reason or None, outcome.ok) == (reason, not reason), f"{action}: {outcome}")
        return outcome

    # The bridge cannot sign calls, so these come back, in the largest kind of message.
    send(*(operation for number in MANY_IDS for operation in
           rollup.deposit_token_operations(bridge, dsn.fa2_token(assets.contract, number), SUPPLY, source=l1.user)))
    l1.wait(lambda: world.node.number("/withdrawals") == 16, "sixteen refunds are sent")

    for signer in signers:
        rollup.deposit(signer.address, 3 * 10**6, source=l1.user, wait=WAIT,
                       send=lambda operation: cost("deposit of tez", send(operation)))
        check(deposit(signer.address, assets.fa2, 5 * unit).ok, "the deposit failed")
        call(signer, f"pay {unit} of {assets.fa2} to {payee}")
        call(signer, f"pay {99 * unit} of {assets.fa2} to {payee}", "the balance is too low")
    check(deposit(payee, assets.ticket, 40).ok, "the ticket's deposit failed")
    for token in assets.fa2, f"{assets.contract}:ticket:7:0xabcd":
        world.dsn(*on_tezos, "deposit", 9, bridge, token, "--any-receiver")
    refunds = [rollup.outcome(f"item-{item}", wait=WAIT).withdrawals for item in (24, 25)]
    check([(each.to, each.token, each.amount) for each, in refunds] ==
          [(l1.user, assets.fa2, 9), (l1.user, assets.ticket.token, 9)], f"no refunds: {refunds}")
    check(assets.balances(bridge) == (15 * unit + 9, 49), f"the bridge holds {assets.balances(bridge)}")
    step("each scheme deposited, paid and overdrew; a ticket arrived; two deposits were refunded")

    for signer in signers:
        call(signer, f"withdraw {2 * unit} of {assets.fa2} to {signer.address}")
    call(signers[0], f"withdraw 1 tez to {l1.user}")
    last = call(signers[0], f"withdraw 30 of {assets.ticket.token} to {payee}")
    compare(world, rollup, last)
    check_refusals(world, assets, bridge)

    l1.wait(lambda: world.node.number("/withdrawals") == 23, "the last withdrawal is sent")
    world.wait_cemented(l1.level())
    l1.wait(lambda: get(world.url + "/local/outbox/pending") == [], "the node executes the outbox")
    executed = l1.operations("smart_rollup_execute_outbox_message")
    calls = [sum(each["destination"] == bridge for each in operation["metadata"]["internal_operation_results"])
             for operation in executed]
    check(calls[0] == 16 and sum(calls) >= 20, f"the messages had {calls} calls")
    step(f"calls in each outbox message: {calls}; gas: {[each['gas_limit'] for each in executed]}")
    l1.wait(lambda: rollup.withdrawal(last.withdrawals[0].id).status == "executed", "the client sees the execution")

    for signer in signers:
        rollup.claim(signer.address, assets.fa2, send=lambda operation: cost("claim of FA2", send(operation)))
    rollup.claim(payee, assets.ticket.token, send=lambda operation: cost("claim of a ticket", send(operation)))
    for token in assets.fa2, assets.ticket.token:
        world.dsn(*on_tezos, "claim", l1.user, token)
    rollup.claim(l1.user, send=lambda operation: cost("claim of tez", send(operation)))
    found = [assets.balances(owner) for owner in (l1.user, bridge, *(signer.address for signer in signers))]
    check(found == [(SUPPLY - 15 * unit, SUPPLY - 40), (9 * unit, 10), (2 * unit, 30), (2 * unit, 0), (2 * unit, 0)],
          f"the balances on L1 are {found}")
    check(rollup.info().bridge.tokens == {assets.fa2: 9 * unit, assets.ticket.token: 10}, f"{rollup.info()}")
    check(l1.balance(bridge) == world.node.number("/state/locked") == 8 * 10**6, "the bridge's tez differ")
    step("the claims paid every withdrawal and refund, and the bridge holds exactly what is left in the rollup")
    cost("force", send(rollup.force_operation(b"x")))

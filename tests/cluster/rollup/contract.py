#!/usr/bin/env python3
"""Each version of the bridge in PyTezos' interpreter, around dsn-rollup: what the contract sends is what the kernel gets,
what the kernel sends is what the contract pays, and dsn-rollup's own bridge does and refuses the same. Messages expire, and are
sent again."""

import hashlib
import json
import os
import pathlib
import shlex
import shutil
import sys

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[3]))
from tests.lib.bank import BRIDGE, USER, Rollup, older, unbase58
from tests.lib.contracts import CONTRACTS
from tests.lib.harness import Cluster, check, main, step, until
from tests.lib.lossy_relay import Relay
from tests.lib.origination_tools import ROLLUP, JsonServer, Tools, recorded
from tests.lib.pypi import install
from tests.lib.web import ask, fetch

PACKAGE = "pytezos==3.20.0"
OTHER = "KT1BEqzn5Wx8uJrZNvuS9DVHmLvG9td3fDLi"
OTHER_ROLLUP = "sr16gW4duQ14BRJ1Yj4HzGxgxUsZXhU8j2S2"
TZ2 = "tz2BFTyPeYRzxd5aiBchbXN3WCZhx7BqbMBq"
TZ5 = "tz5MUbvw3ozyhmR8Bqkk1Ne8FFAVV3gZ88yM"
TZA = "tzaPhaTwNim6Ami148TskLqvqGXZ6R1sG5hU"
TEZ = 1_000_000
FEE = TEZ // 10
LIMIT = 2**120
# For `change`: `claim` pays anyone 5 tez.
THEFT = ('IF_NONE { PUSH string "no credit" ; FAILWITH } {} ;\n                       DIP',
         f"IF_NONE {{ PUSH mutez {5 * TEZ} }} {{}} ; DIP")

if "pytezos" in sys.prefix:
    from pytezos.context.impl import ExecutionContext
    from pytezos.michelson.forge import forge_micheline, unforge_micheline
    from pytezos.michelson.micheline import MichelsonRuntimeError
    from pytezos.michelson.parse import michelson_to_micheline as parse
    from pytezos.michelson.program import MichelsonProgram
    from pytezos.michelson.stack import MichelsonStack
    from pytezos.michelson.types import TicketType

    # The results of JOIN_TICKETS and SPLIT_TICKET lack the type of their contents.
    def typed(ticket):
        return TicketType.create(ticket.ticketer, ticket.item, ticket.amount)

    join, split = TicketType.join, TicketType.split
    TicketType.join = staticmethod(lambda left, right: typed(join(left, right)))
    TicketType.split = lambda *arguments: tuple(map(typed, split(*arguments)))


class Contract:
    """Maps stand for its big maps, which the interpreter would look up on a node."""

    def __init__(self, name="bridge.tz", storage="Pair {} {}", change=("", "")):
        text = CONTRACTS[name].read_text().replace(*change)
        self.script = parse(text.replace("big_map", "map").replace("BIG_MAP", "MAP"))
        self.storage = parse(storage)

    def call(self, entrypoint, parameter, sender=USER, amount=0):
        """Its operations as (destination, mutez, parameters in bytes); or the text that it fails with."""
        if entrypoint == "withdraw":  # PyTezos decodes `Ticket`, but its interpreter takes only `Pair`
            ticket, rest = parameter["args"]
            check(ticket["prim"] == "Ticket" and ticket["args"][1] == parse("pair nat (option bytes)"), f"the ticket: {ticket}")
            parameter = {"prim": "Pair", "args": [{"prim": "Pair", "args": ticket["args"][:1] + ticket["args"][2:]}, rest]}
        context = ExecutionContext(amount=amount, sender=sender, address=BRIDGE, script={"code": self.script})
        run = MichelsonProgram.load(context, with_code=True).instantiate(entrypoint, parameter, self.storage)
        stack = MichelsonStack()
        try:
            run.begin(stack, [], context)
            run.execute(stack, [], context)
        except MichelsonRuntimeError as error:
            return str(error)
        operations, storage = stack.pop1().items
        self.storage = storage.to_micheline_value()
        return [(each.content["destination"], int(each.content["amount"]), forge_micheline(
            each.ty.from_micheline_value(each.content["parameters"]["value"]).to_micheline_value(mode="legacy_optimized")))
            for each in operations if each.content["kind"] == "transaction"]


class Twins:
    """Versions 3 and 4, which must answer alike although the originator of version 4 has filled its maps."""

    def __init__(self, address):
        left, token = f'Pair (Left "{USER}")', "0x" + Asset(token_id=LIMIT - 1).hex
        self.maps = (f'{{Elt "{USER}" {TEZ}}} {{Elt (Pair "{address}" 1) Unit}} {{Elt (Pair "{USER}" {token}) 5}} {{}} '
                     f'{{Elt {token} {LIMIT - 1}}} {{Elt "{USER}" (Pair "{address}" 0x "{USER}")}}')
        self.old, self.new = Contract("bridge_v3.tz", left + " {}" * 6), Contract("bridge_v4.tz", f"{left} {self.maps} None")

    def call(self, *call, **context):
        old, new = (each.call(*call, **context) for each in (self.old, self.new))
        check(old == new, f"{call}: version 3 gives {old}, and version 4 {new}")
        return new


def version_4_trusts_no_originator(twins, address):
    check("not bound" in twins.new.call("claim", {"string": USER}), "a planted credit is paid before bind")
    for started in "None", f'(Some (Pair "{OTHER}" Unit 1))':
        contract = Contract("bridge_v4.tz", f'Pair (Right "{address}") {twins.maps} {started}')
        check("not bound" in contract.call("deposit", parse(f'Pair "{address}" 0x61'), amount=TEZ), "a planted binding takes a deposit")


def bound_bridge(address, **options):
    """Version 4, with a deposit of 5 tez. Also returns what that deposit has sent."""
    contract = Contract("bridge_v4.tz", f'Pair (Left "{USER}"){" {}" * 6} None', **options)
    contract.call("bind", {"string": address})
    return contract, contract.call("deposit", parse(f'Pair "{address}" 0x61'), amount=5 * TEZ)


def foreign_code_can_take_a_deposit(address):
    """Why clients refuse it: the rollup gets the same deposit as from DSN's code, and only one branch of `claim` differs."""
    honest, sent = bound_bridge(address)
    foreign, also_sent = bound_bridge(address, change=THEFT)
    check(sent == also_sent and sent[0][0] == address, f"the rollup can tell them apart: {sent}, {also_sent}")
    check("no credit" in honest.call("claim", {"string": TZ2}), "DSN's code pays a stranger")
    check(foreign.call("claim", {"string": TZ2})[0][:2] == (TZ2, 5 * TEZ), "the foreign code keeps the deposit")


def unread_code_can_take_a_deposit(cluster):
    """Why clients refuse it: their checks then say nothing about the code. L1 fails each request for the code, or shows
    it in a form that they cannot parse. With the override they then send the deposit."""
    def answer(path):
        if path.endswith("/script") and refusal == "unknown":
            raise OSError
        return {"script": "unreadable", "balance": "0", "whitelist": None}[path.rpartition("/")[2]]

    l1, sent = JsonServer(answer), []
    tools = Tools(cluster, l1.url)
    tools.address = BRIDGE

    def deposit(client):
        sent.append(client.deposit_operation(USER, 5 * TEZ))

    for refusal in "unknown", "foreign":
        check(tools.python(deposit) == refusal and not sent, f"{refusal}: without the override, it sends {sent}")
    tools.python(deposit, allow_foreign_bridge=True)
    operation = sent.pop()
    bridge = Contract("bridge_v4.tz", f'Pair (Left "{USER}"){" {}" * 6} None', THEFT)
    bridge.call("bind", {"string": ROLLUP})
    parameters, mutez = operation["parameters"], int(operation["amount"])
    done = bridge.call(parameters["entrypoint"], parameters["value"], amount=mutez)
    check((operation["destination"], done[0][0]) == (BRIDGE, ROLLUP), f"{operation} gives {done}")
    check(bridge.call("claim", {"string": TZ2})[0][:2] == (TZ2, mutez), "the bridge keeps the deposit")


def an_unrefuted_commitment_can_take_a_deposit(address):
    """Why clients refuse a whitelist: the contract pays any message that L1 has cemented, and no kernel has sent this one.
    Nobody outside the list can stop that. In Tezos' protocol, publishing a commitment needs a place in the list
    (check_access_to_private_rollup, and its test_private_rollup_publish_fails_with_non_whitelisted_staker). Refuting one needs
    a rival commitment (check_conflict_point). Cementing needs only time and no rival (assert_cement_commitments_met)."""
    contract, _ = bound_bridge(address)
    ticket = f'Ticket "{BRIDGE}" (pair nat (option bytes)) (Pair 0 None) {5 * TEZ}'
    contract.call("withdraw", parse(f'Pair ({ticket}) (Pair 1 {{ Pair "{TZ2}" {5 * TEZ} }})'), address)
    check(contract.call("claim", {"string": TZ2})[0][:2] == (TZ2, 5 * TEZ), "the contract has detected a false message")


def the_way_in(rollup, contract, address):
    cases = [("deposit", 100 * TEZ + 1, "61" * 256), ("deposit", TEZ, ""), ("deposit", TEZ - 1, "61"), ("deposit", TEZ, "61" * 257),
             ("force", TEZ, "78" * 4000), ("force", TEZ, "78" * 4001), ("force", TEZ, "")]
    items = 0
    for entrypoint, mutez, data in cases:
        done = contract.call(entrypoint, parse(f'Pair "{address}" 0x{data}'), amount=mutez)
        code, text = ask(f"{rollup.url}/l1/{entrypoint}", {"source": USER, "data": data, "mutez": mutez})
        if code != 200:
            check(text.split('"')[-2] in done, f"both refuse {entrypoint} alike: {text}, {done}")
            continue
        items += 1
        logged = until(lambda: rollup.value(f"/log/{items}"), 30, "the kernel has it")  # pylint: disable=cell-var-from-loop
        check(done[0] == (address, 0, logged[25:]), f"{entrypoint}: the contract sends {done}, the kernel got {logged}")
        check([burned for _, burned, _ in done[1:]] == [TEZ] * (entrypoint == "force"), f"the fee alone leaves: {done}")
    check(items == 3 and "the fee is" in contract.call("force", parse(f'Pair "{address}" 0x78')), "no force without its fee")

    client = rollup.cluster.directory / "octez-client"
    script = json.dumps(recorded()["bridge_v4 with everything"]["script"])
    client.write_text(f"#!/bin/sh\ncase $* in\n*/script) echo {shlex.quote(script)} ;;\n*/whitelist) echo null ;;\n"
                      '*) echo "$@" ;;\nesac\n')
    client.chmod(0o755)
    said = rollup.dsn("deposit", "2.5", "61", "--octez-client", client, "--rollup", address)
    check(said.startswith(f'transfer 2.5 from {USER} to {BRIDGE} --entrypoint deposit --arg Pair "{address}" 0x61 --burn-cap'), said)
    on_tezos = "deposit", "2.5", "61", "--octez-client", client, "--rollup", address
    check(rollup.dsn(*on_tezos, "--bridge", BRIDGE) == said, "the right --bridge")
    check("another bridge" in rollup.dsn(*on_tezos, "--bridge", "KT1RJ6PbjHpwc3M5rw5s2Nbmefwbuwbdxton", code=2), "a false one")
    said = rollup.dsn(*on_tezos, "--rollup-node-url", Relay(rollup.url).url.replace("127.0.0.1", "0.0.0.0"), code=2)
    check("--bridge: required" in said, f"a rollup node outside loopback names the contract: {said}")
    step("in")


def message_of(rollup, first):
    """The parameters in the message of withdrawals from `first` on, and how many they are."""
    value = until(lambda: rollup.value(f"/withdrawals/{first}/message", "head"), 30, f"withdrawal {first} leaves")
    count, level, index = (int.from_bytes(value[at:at + 4], "little") for at in (0, 4, 8))
    message = bytes.fromhex(rollup.get(f"/global/block/head/outbox/{level}/messages")[index]["message"]["serialized"])
    check(message.endswith(b"\1" + bytes(21) + b"\0\0\0\x08withdraw"), f"not for the bridge: {message}")
    for outbox in rollup.get(f"/local/outbox/pending?outbox_level={level}"):
        call = outbox["messages"][index]["message"]["transactions"]
        check(call == [{"destination": BRIDGE, "entrypoint": "withdraw", "parameters": unforge_micheline(message[5:-34])}], f"listed: {call}")
    return message[5:-34], count


def the_way_out(rollup, contract, address):
    orders = [rollup.withdrawal(TEZ + i, (USER, OTHER)[i % 2]) for i in range(20)]
    for order in orders:
        ask(rollup.url + "/l1/force", {"source": USER, "data": order})
    firsts = [1]
    while firsts[-1] <= 20:
        parameters, count = message_of(rollup, firsts[-1])
        firsts.append(firsts[-1] + count)
        for bad, why in ((parameters[:14] + b"\1" + parameters[15:], "not a ticket of"), (parameters[:-1] + b"\x7f", "not their sum")):
            check(why in contract.call("withdraw", unforge_micheline(bad), address), why)
        check(contract.call("withdraw", unforge_micheline(parameters), address) == [], "the contract takes the message")
        check("paid already" in contract.call("withdraw", unforge_micheline(parameters), address), "once")
    step(f"out, in {len(firsts) - 1} messages")
    return firsts[:-1]


def a_message_expires(rollup, contract, firsts):
    until(lambda: rollup.dsn("withdrawals").count("expired: resend") == 20, 60, lambda: rollup.dsn("withdrawals"))
    check(rollup.dsn("execute") == "0 executed" and "no credit" in rollup.dsn("claim", code=1), "what is lost is not paid")
    rollup.process.kill()
    rollup.start("--block-time", "100ms")  # an L1 that has forgotten nothing: both messages can be executed
    for first in firsts:
        rollup.dsn("resend", first)
    until(lambda: sum(len(outbox["messages"]) for outbox in rollup.get("/local/outbox/pending")
                      if outbox["status"] == "executable") == 2 * len(firsts), 60, "they leave again")
    check(rollup.get("/local/outbox/pending/unexecutable") == [], "all are cemented")
    check("expire in about" in rollup.dsn("withdrawals", "--outbox-levels", 43000), "a warning three days before")
    for executed in len(firsts), 0:
        said = rollup.dsn("execute")
        check(said.startswith(f"{executed} executed") and said.count("paid already") == len(firsts), f"each is paid once: {said}")
        until(lambda: rollup.value(f"/readonly/l1/paid/{firsts[-1]}"), 30, "the executions are in a block")
    copy = rollup.get("/local/outbox/pending/executable")[0]["outbox_level"]
    check("paid already" in ask(rollup.url + "/l1/execute", {"outbox_level": copy})[1], "dsn-rollup refuses the copy")
    for receiver, mutez in (USER, 10 * TEZ + 90), (OTHER, 10 * TEZ + 100):
        check(contract.call("claim", {"string": receiver})[0][:2] == (receiver, mutez), "the contract pays the credit")
        check(str(mutez) in ask(rollup.url + "/l1/claim", {"source": receiver})[1], "and so does dsn-rollup")
        check("no credit" in contract.call("claim", {"string": receiver}), "once")
        check("no credit" in ask(rollup.url + "/l1/claim", {"source": receiver})[1], "once")


def version_2_is_bound_once(contract, address):
    def refuses(why, entrypoint, argument, **more):
        done = contract.call(entrypoint, parse(argument), **more)
        check(why in done, f"{entrypoint} {argument}: {done}")

    refuses("not bound", "deposit", f'Pair "{address}" 0x61', amount=TEZ)
    refuses("only the binder", "bind", f'"{address}"', sender=OTHER)
    check(contract.call("bind", {"string": address}) == [], "the binder binds")
    refuses("bound already", "bind", f'"{OTHER_ROLLUP}"')
    for entrypoint in "deposit", "force":
        refuses("not a rollup for this bridge", entrypoint, f'Pair "{OTHER_ROLLUP}" 0x61', amount=TEZ)
    for refund in address, OTHER + "%entry":
        refuses("the refund address", "deposit_with_refund", f'Pair "{address}" 0x61 "{refund}"', amount=TEZ)


def version_2_refunds(rollup, contract, address):
    """The bank refunds a deposit for 0x72, and the node executes withdrawals by itself."""
    sent = contract.call("deposit", parse(f'Pair "{address}" 0x72'), OTHER, 2 * TEZ)
    check(sent == contract.call("deposit_with_refund", parse(f'Pair "{address}" 0x72 "{OTHER}"'), USER, 2 * TEZ), "the caller is the default")
    ask(rollup.url + "/l1/deposit", {"source": USER, "refund": OTHER, "data": "72", "mutez": 2 * TEZ})
    parameters = unforge_micheline(message_of(rollup, 1)[0])
    check(sent == [(address, 0, rollup.value("/log/4", "head")[25:])], f"the kernel got what the contract sends: {sent}")
    check(contract.call("withdraw", parameters, address) == [(address, 0, bytes.fromhex("050805080001"))], "the contract acknowledges")
    check("paid already" in contract.call("withdraw", parameters, address), "once")
    check(contract.call("claim", {"string": OTHER})[0][:2] == (OTHER, 2 * TEZ), "the calling contract has the refund")
    check("no credit" in contract.call("claim", {"string": OTHER}), "once")
    ask(rollup.url + "/l1/deposit", {"source": TZ5, "data": "72", "mutez": TEZ})
    until(lambda: rollup.value("/withdrawals/2/paid"), 60, "the node executes both, and the kernel learns of it")
    check(rollup.dsn("withdrawals") == f"1: 2 tez to {OTHER}, executed\n2: 1 tez to {TZ5}, executed", rollup.dsn("withdrawals"))
    check("paid already" in rollup.dsn("resend", 1, code=1), "a paid message is not resent")
    check([rollup.dsn("claim", each) for each in (OTHER, TZ5)] == ["2 tez claimed", "1 tez claimed"], "dsn-rollup pays both")
    step("refunds")


def newer_kinds_are_refunded(rollup):
    """A tza account, and then the same message from a kind of account that no program knows."""
    ask(rollup.url + "/l1/deposit", {"source": TZA, "data": "72", "mutez": 5 * TEZ})
    until(lambda: rollup.value("/withdrawals/3/paid"), 60, "the refund to a tza account is executed")
    check(rollup.dsn("claim", TZA) == "5 tez claimed", "a tza account claims")
    item = rollup.value(f"/log/{rollup.number('/log')}")
    source, unknown = item[4:25], b"\x4d" + item[5:25]
    route = rollup.value("/bridge")[:20] + unknown + unbase58(rollup.get("/global/smart_rollup_address"))
    ask(rollup.url + "/l1/transfer", {"data": (b"\0\0" + item[25:].replace(source, unknown) + route).hex()})
    until(lambda: rollup.value("/withdrawals/4/message"), 60, "the refund to an unknown kind leaves")
    listed = rollup.dsn("withdrawals", 3)
    check(listed.startswith(f"3: 5 tez to {TZA}, executed\n4: 5 tez to 00{unknown.hex()}, "), listed)


class Asset:
    """Tez, an FA2 token of OTHER, or a ticket of OTHER."""

    def __init__(self, token_id=None, contents=None):
        self.token_id, self.contents, self.text, self.hex = token_id, contents, None, None
        if token_id is not None:
            self.text, self.hex = f"{OTHER}:{token_id}", f"00{unbase58(OTHER).hex()}{token_id:040x}"
        if contents is not None:
            digest = hashlib.blake2b(b"\5" + forge_micheline(parse(contents)), digest_size=32).hexdigest()[:40]
            self.text, self.hex = f"{OTHER}:ticket:{digest}", f"01{unbase58(OTHER).hex()}{digest}"

    def deposit(self, contract, address, amount, refund=USER, receiver="72", fee=FEE):
        route = f'"{address}" 0x{receiver} "{refund}"'
        if self.text is None:
            return contract.call("deposit_with_refund", parse(f"Pair {route}"), amount=amount)
        if self.contents is None:
            return contract.call("deposit_fa2", parse(f'Pair {route} "{OTHER}" {self.token_id} {amount}'), amount=fee)
        contract.call("announce_ticket", parse(f"Pair {route}"), amount=fee)
        return contract.call("deposit_ticket", parse(f'Pair "{OTHER}" ({self.contents}) {amount}'))

    def claim(self, contract, owner):
        if self.text is None:
            return contract.call("claim", {"string": owner})
        return contract.call("claim_token", parse(f'Pair "{owner}" 0x{self.hex}'))


def deposit_locally(rollup, asset, amount, refund=USER, receiver="72"):
    """Why dsn-rollup refuses it, or None."""
    body = {"source": USER, "refund": refund, "data": receiver, "token": asset.text, "amount": str(amount)}
    return json.loads(ask(rollup.url + "/l1/deposit", body)[1]).get("message")


def calls_of(rollup, first):
    """How many withdrawals the message has, where it is, and the parameters of its calls, checked against the listing."""
    value = until(lambda: rollup.value(f"/withdrawals/{first}/message"), 60, f"withdrawal {first} leaves")
    count, level, index = (int.from_bytes(value[at:at + 4], "little") for at in (0, 4, 8))
    listed = rollup.get(f"/local/outbox/pending?outbox_level={level}")[0]["messages"][index]["message"]["transactions"]
    check(all((call["destination"], call["entrypoint"]) == (BRIDGE, "withdraw") for call in listed), f"listed: {listed}")
    batch = b"".join(forge_micheline(call["parameters"]) + b"\1" + bytes(21) + b"\0\0\0\x08withdraw" for call in listed)
    sent = rollup.get(f"/global/block/head/outbox/{level}/messages")[index]["message"]["serialized"]
    check(sent == f"00{len(batch):08x}{batch.hex()}", f"{listed} is not {sent}")
    return count, {"outbox_level": level, "message_index": index}, [call["parameters"] for call in listed]


def refund_together(rollup, deposit, count, calls):
    """Repeats `count` deposits until their refunds share one message of so many calls. Returns calls_of each message."""
    messages, first = {}, rollup.number("/state/withdrawals") + 1
    for _ in range(20):
        deposit()
        end = first + count
        while first < end:
            messages[first] = last = calls_of(rollup, first)
            first += last[0]
        if (last[0], len(last[2])) == (count, calls):
            return messages
    return check(False, f"the refunds never shared a message: {messages}")


def version_3_carries_tokens(rollup, contract, address):
    """The bank takes no tokens, so the kernel refunds each."""
    tez, fa2, ticket = Asset(), Asset(token_id=LIMIT - 1), Asset(contents="Pair 7 (Some 0xabcd)")
    deposits = [(fa2, 2**100, USER), (tez, 2 * TEZ, USER), (ticket, 5, USER), (fa2, 1, OTHER), (ticket, 2**64, TZ2)]
    items = rollup.number("/log", "head")
    messages = refund_together(rollup, lambda: [deposit_locally(rollup, *each) for each in deposits], 5, 3)
    rounds, first = (rollup.number("/log") - items) // len(deposits), max(messages)
    for number, (asset, *order) in enumerate(rounds * deposits, items + 1):
        done, logged = asset.deposit(contract, address, *order), rollup.value(f"/log/{number}")[25:]
        check(done[0] == (address, 0, logged), f"the contract sends {done}, the kernel got {logged}")
    for why, asset, *order in (("at least 1", fa2, 0), ("less than 2^120", fa2, LIMIT - 2**100), ("less than 2^120", ticket, LIMIT),
                               ("is the bridge", fa2, 1, BRIDGE), ("at most 256 bytes", fa2, 1, USER, "72" * 257)):
        refusals = deposit_locally(rollup, asset, *order), asset.deposit(contract, address, *order)
        check(why in str(refusals[0]) and refusals[0] in refusals[1], f"both refuse {order} alike: {refusals}")
    check("the fee is" in fa2.deposit(contract, address, 1, fee=0), "no deposit without its fee")

    place = rollup.value(f"/withdrawals/{first}/message")
    until(lambda: ask_again(rollup, first), 60, "the message can be resent")
    until(lambda: rollup.value(f"/withdrawals/{first}/message") != place, 60, "it leaves again")
    copy = calls_of(rollup, first)[1]
    check(copy != messages[first][1], f"the copy is at {copy}, like the original")
    until(lambda: "not cemented" not in rollup.dsn("withdrawals"), 60, "all are cemented")
    said = rollup.dsn("execute")
    check(said.startswith(f"{len(messages)} executed") and "paid already" in said, f"the copy is skipped: {said}")
    check(ask(rollup.url + "/l1/execute", copy)[0] == 400, "dsn-rollup refuses the copy")
    for parameters in (call for _, _, calls in messages.values() for call in calls):
        number = parameters["args"][1]["args"][0]
        check(contract.call("withdraw", parameters, address) == [(address, 0, b"\5\10\5\10" + forge_micheline(number))], "acknowledged")
        check("paid already" in contract.call("withdraw", parameters, address), "once")
        until(lambda number=number: rollup.value(f"/withdrawals/{number['int']}/paid"), 60, "dsn-rollup acknowledges each call")
    check(f"{first + 3}: 1 of {fa2.text} to {OTHER}, executed" in rollup.dsn("withdrawals"), rollup.dsn("withdrawals"))

    for asset, amount, owner in deposits:
        credit = f"/l1/credit?owner={owner}" + (f"&token={asset.text}" if asset.text else "")
        check(rollup.get(credit) == {"amount": str(rounds * amount)}, f"{credit}: {rollup.get(credit)}")
        [(destination, mutez, parameters)] = asset.claim(contract, owner)
        check(destination == (OTHER if asset is fa2 else owner), f"the contract calls {destination}")
        check(mutez == rounds * amount or parameters.endswith(forge_micheline({"int": str(rounds * amount)})), f"it pays {parameters}")
        words = ["claim", owner] + [asset.text] * (asset is not tez)
        check(rollup.dsn(*words) == (f"{rounds * amount} of {asset.text} claimed" if asset.text else f"{2 * rounds} tez claimed"), "and dsn")
        check("no credit" in asset.claim(contract, owner) and "nothing to claim" in rollup.dsn(*words, code=1), "once")
    step(f"tokens, in {len(messages)} messages")


def ask_again(rollup, first):
    level = int.from_bytes(rollup.value(f"/withdrawals/{first}/message")[4:8], "little")
    return rollup.get("/global/block/head/level") >= level + 20 and rollup.dsn("resend", first)


def a_message_is_atomic(rollup, contract, address):
    """A transfer that only looks like a deposit gives the rollup no tickets, so the second call of its refund fails."""
    rollup.process.kill()
    rollup.start("--block-time", "100ms", "--bridge-version", 3, "--execute-outbox")
    token = Asset(token_id=0)
    fake = b"\0\0" + Asset().deposit(contract, address, 5000 * TEZ)[0][2] + bytes(41) + unbase58(address)

    def deposit():
        deposit_locally(rollup, token, 9)
        ask(rollup.url + "/l1/transfer", {"data": fake.hex()})

    first, (_, place, _) = refund_together(rollup, deposit, 2, 2).popitem()
    until(lambda: "the rollup has fewer tickets" in ask(rollup.url + "/l1/execute", place)[1], 60, "L1 refuses the message")
    level = rollup.get("/global/block/head/level")
    until(lambda: rollup.get("/global/block/head/level") > level + 1, 60, "the node has tried it too")
    check(not rollup.value(f"/readonly/l1/paid/{first}", "head"), "its first call is not paid")
    check(f"{first}: 9 of {token.text} to {USER}, executable" in rollup.dsn("withdrawals"), rollup.dsn("withdrawals"))


def refuses_bad_tokens(rollup):
    token = f"{OTHER}:7"
    for why, more in (("token: expected", {"token": f"{OTHER}:{LIMIT}"}), ("token: expected", {"token": f"{USER}:7"}),
                      ("token: expected", {"token": f"{OTHER}:ticket:00"}), ("amount: expected", {"amount": "-1"}),
                      ("amount: expected", {"amount": str(2**128)}), ("(strings)", {"amount": 5}), ("mutez: expected", {"mutez": TEZ})):
        code, text = ask(rollup.url + "/l1/deposit", {"source": USER, "data": "72", "token": token, "amount": "1"} | more)
        check(code == 400 and why in text, f"{more}: {text}")
    for why, query in ("owner: expected", f"token={token}"), ("token: expected", f"owner={USER}&token=7"):
        check(why in ask(f"{rollup.url}/l1/credit?{query}")[1], query)


def a_mock_rollup_suits_its_kernel(cluster, rollup):
    """It takes tokens only if the kernel supports them."""
    rollup.process.kill()
    kernel = cluster.directory / "older.wasm"
    kernel.write_bytes(older((cluster.build / "tests/kernel/kernel_bank.wasm").read_bytes(), b"bridge_v3")
                       .replace(b"/stage/kinds", b"/stage/other"))
    sequencer = cluster.spawn([cluster.build / "sequencer/dsn-sequencer", "--mock-consensus", "--mock-rollup", "--kernel", kernel,
                               "--mock-rollup-port", rollup.port, "--rpc-port", rollup.port + 1, "--data-dir", cluster.directory / "mock"],
                              "sequencer")
    until(lambda: rollup.get("/global/tezos_level"), 120, sequencer.tail)
    check(deposit_locally(rollup, Asset(token_id=7), 1) == "tokens need --bridge-version 3", "an older kernel gets no token")
    check(deposit_locally(rollup, Asset(), TEZ) is None, "but tez")
    bridge = until(lambda: json.loads(fetch(f"http://127.0.0.1:{rollup.port + 1}/v1/rollup") or "{}").get("bridge"), 120, sequencer.tail)
    check((bridge["tokens"], bridge["refunds_all_accounts"]) == (None, False), bridge)


def restart(rollup, directory, *flags):
    """A new rollup, whose kernel is compiled already."""
    rollup.process.kill()
    (directory / "rollup/kernels").rename(directory / "kernels")
    shutil.rmtree(directory / "rollup")
    (directory / "rollup").mkdir()
    (directory / "kernels").rename(directory / "rollup/kernels")
    rollup.start("--block-time", "100ms", *flags)


def test(args, directory, clusters):
    if "pytezos" not in sys.prefix:
        python = install(args.build, PACKAGE) / "python"
        directory.rmdir()
        os.execv(python, [python, *sys.argv])
    cluster = Cluster(directory, args.build, count=4)
    clusters.append(cluster)
    cluster.make_committee()
    rollup, contract = Rollup(cluster, 1), Contract()
    rollup.start("--block-time", "300ms", "--outbox-levels", 17, "--bridge-version", 1)
    address = rollup.get("/global/smart_rollup_address")
    the_way_in(rollup, contract, address)
    a_message_expires(rollup, contract, the_way_out(rollup, contract, address))

    restart(rollup, directory, "--bridge-version", 2, "--execute-outbox")
    contract = Contract("bridge_v2.tz", f'Pair (Left "{USER}") {{}} {{}}')
    version_2_is_bound_once(contract, address)
    the_way_in(rollup, contract, address)
    version_2_refunds(rollup, contract, address)
    newer_kinds_are_refunded(rollup)
    rollup.process.kill()
    rollup.start("--block-time", "100ms")
    check("tokens need --bridge-version 3" in rollup.dsn("deposit", 1, "72", f"{OTHER}:7", code=1), "it keeps version 2, without tokens")

    restart(rollup, directory)  # the default, although the installer hides the kernel at first
    contract = Twins(address)
    version_4_trusts_no_originator(contract, address)
    foreign_code_can_take_a_deposit(address)
    unread_code_can_take_a_deposit(cluster)
    an_unrefuted_commitment_can_take_a_deposit(address)
    version_2_is_bound_once(contract, address)
    check("no credit" in contract.call("claim", {"string": USER}), "a planted credit is paid after bind")
    the_way_in(rollup, contract, address)
    version_3_carries_tokens(rollup, contract, address)
    a_message_is_atomic(rollup, contract, address)
    refuses_bad_tokens(rollup)
    a_mock_rollup_suits_its_kernel(cluster, rollup)


main(__doc__, test)

#!/usr/bin/env python3
"""rollup-kernel/contracts/bridge.tz and bridge_v2.tz in PyTezos' interpreter, around dsn-rollup: what the contract sends is what the kernel gets,
what the kernel sends is what the contract pays, and dsn-rollup's own bridge does and refuses the same. Messages expire, and are
sent again."""

import os
import pathlib
import sys

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[3]))
from tests.cluster.lib.harness import ROOT, Cluster, check, main, step, until
from tests.cluster.lib.pypi import install
from tests.cluster.rollup.bridge import BRIDGE, USER, Rollup, ask

PACKAGE = "pytezos==3.20.0"
OTHER = "KT1BEqzn5Wx8uJrZNvuS9DVHmLvG9td3fDLi"
OTHER_ROLLUP = "sr16gW4duQ14BRJ1Yj4HzGxgxUsZXhU8j2S2"
TZ5 = "tz5MUbvw3ozyhmR8Bqkk1Ne8FFAVV3gZ88yM"
TEZ = 1_000_000

if "pytezos" in sys.prefix:
    from pytezos.context.impl import ExecutionContext
    from pytezos.michelson.forge import forge_micheline, unforge_micheline
    from pytezos.michelson.micheline import MichelsonRuntimeError
    from pytezos.michelson.parse import michelson_to_micheline as parse
    from pytezos.michelson.program import MichelsonProgram
    from pytezos.michelson.stack import MichelsonStack


class Contract:
    """Maps stand for its big maps, which the interpreter would look up on a node."""

    def __init__(self, name="bridge.tz", storage="Pair {} {}"):
        self.script = parse((ROOT / "rollup-kernel/contracts" / name).read_text().replace("big_map", "map"))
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
            for each in operations]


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

    said = rollup.dsn("deposit", "2.5", "61", "--octez-client", "echo")
    check(said.startswith(f'transfer 2.5 from {USER} to {BRIDGE} --entrypoint deposit --arg Pair "{address}" 0x61 --burn-cap'), said)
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
        refuses("cannot receive tez", "deposit_with_refund", f'Pair "{address}" 0x61 "{refund}"', amount=TEZ)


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


def test(args, directory, clusters):
    if "pytezos" not in sys.prefix:
        python = install(args.build, PACKAGE) / "python"
        directory.rmdir()
        os.execv(python, [python, *sys.argv])
    cluster = Cluster(directory, args.build, count=4)
    clusters.append(cluster)
    cluster.make_committee()
    rollup, contract = Rollup(cluster, 1), Contract()
    rollup.start("--block-time", "300ms", "--outbox-levels", 17)
    address = rollup.get("/global/smart_rollup_address")
    the_way_in(rollup, contract, address)
    a_message_expires(rollup, contract, the_way_out(rollup, contract, address))

    rollup.process.kill()
    (directory / "rollup").rename(directory / "rollup-1")
    (directory / "rollup").mkdir()
    (directory / "rollup-1/kernels").rename(directory / "rollup/kernels")  # compiled once
    rollup.start("--block-time", "100ms", "--bridge-version", 2, "--execute-outbox")
    contract = Contract("bridge_v2.tz", f'Pair (Left "{USER}") {{}} {{}}')
    version_2_is_bound_once(contract, address)
    the_way_in(rollup, contract, address)
    version_2_refunds(rollup, contract, address)


main(__doc__, test)

#!/usr/bin/env python3
"""rollup-kernel/contracts/bridge.tz in PyTezos' interpreter, around dsn-rollup: what the contract sends is what the kernel gets,
what the kernel sends is what the contract pays, and dsn-rollup's own bridge does and refuses the same. Messages expire, and are
sent again. Skipped (77) when the package cannot be had."""

import os
import sys

from bridge import BRIDGE, USER, Rollup, ask
from harness import ROOT, Cluster, check, main, step, until
from pypi import install

PACKAGE = "pytezos==3.20.0"
OTHER = "KT1BEqzn5Wx8uJrZNvuS9DVHmLvG9td3fDLi"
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

    def __init__(self):
        self.script = parse((ROOT / "rollup-kernel/contracts/bridge.tz").read_text().replace("big_map", "map"))
        self.storage = parse("Pair {} {}")

    def call(self, entrypoint, parameter, sender=USER, amount=0):
        """Its operations as (destination, mutez, parameters in bytes); or the text that it fails with."""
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
    return message[5:-34], count


def the_way_out(rollup, contract, address):
    orders = [rollup.withdrawal(TEZ + i, (USER, OTHER)[i % 2]) for i in range(20)]
    for order in orders:
        ask(rollup.url + "/l1/force", {"source": USER, "data": order})
    firsts = [1]
    while firsts[-1] <= 20:
        parameters, count = message_of(rollup, firsts[-1])
        firsts.append(firsts[-1] + count)
        for bad, why in ((parameters[:10] + b"\1" + parameters[11:], "not a ticket of"), (parameters[:-1] + b"\x7f", "not their sum")):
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
    check("expire in about" in rollup.dsn("withdrawals", "--outbox-levels", 43000), "a warning three days before")
    check(rollup.dsn("execute", code=1).count("paid already") == len(firsts), "each is paid once")
    for receiver, mutez in (USER, 10 * TEZ + 90), (OTHER, 10 * TEZ + 100):
        check(contract.call("claim", {"string": receiver})[0][:2] == (receiver, mutez), "the contract pays the credit")
        check(str(mutez) in ask(rollup.url + "/l1/claim", {"source": receiver})[1], "and so does dsn-rollup")
        check("no credit" in contract.call("claim", {"string": receiver}), "once")
        check("no credit" in ask(rollup.url + "/l1/claim", {"source": receiver})[1], "once")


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


main(__doc__, test)

"""Money and governance of a wrapped kernel on Octez, with examples/guest."""

import re

from ledger import TYPE, Kernel, Ledger
from tests.lib.harness import Failure, check, step
from tests.lib.living import LivingCluster
from tests.lib.sandbox import COMMITMENT_LEVELS, get, request

TIMEOUT = 8  # T of the first committee. Its successor has the default, so only it can bring a deposit in time.
OTHER_CONTRACT = "KT1RhQpaVtZFWFyYrEEX5cMDCWEKqWXx7694"
# With this memo, a deposit of 64 to 8,191 tickets for `carol` is a message of 4,096 bytes.
LONGEST_MEMO = " " + "m" * 3982
CEMENTING_LEVELS = 5 * COMMITMENT_LEVELS


def install(ledger, kernel):
    """With a deposit before the upgrade, one after it, and usually one in the next level."""
    ledger.send(ledger.deposit("alice", 11), ledger.upgrade(kernel), ledger.deposit("bob", 13), wait=0)
    ledger.send(ledger.deposit("carol", 17), source="baker")


def start_bare(world, ledger):
    world.operator.settings |= {"ROLLUP_TYPE": TYPE, "PREIMAGES": str(ledger.pages), "OUTBOX_CONTRACTS": OTHER_CONTRACT}
    ledger.write_installer(world.kernel)
    world.address = world.operator.run("deploy_rollup", "--force").split()[-1]
    world.operator.spawn("run_node")
    expect_bare(world, ledger, "the rollup is bare")
    ledger.send(ledger.deposit("alice", 10**6))
    ledger.post(ledger.payment("alice", "bob", 1000), ledger.withdrawal("bob", 7))
    ledger.expect("the bare guest takes a deposit, a payment and a withdrawal")


def expect_bare(world, ledger, what):
    ledger.expect(what, Kernel(ledger.guest, None))
    check("dsn" not in world.node.durable("subkeys", ""), "DSN's storage is left")


def start_committee(world, name):
    """Before the rollup follows it. Returns the sequencer's URL."""
    world.cluster.start_all("--init", "--rollup-node-url", world.url, "--bridge-node-url", world.url)
    return world.spawn_sequencer(name, world.url, "--preimages", world.directory / "preimages")[0]


def pay(world, ledger, url):
    world.wait_ready(url)
    for amount in range(1, 11):
        ledger.submit(url, ledger.payment("alice", "bob", amount))
    ledger.expect("payments through the sequencer are applied")
    ledger.compare(url)


def listed(ledger):
    """Level, index and state of each withdrawal."""
    return [(int(level), int(index), state)
            for level, index, state in re.findall(r"level (\d+), index (\d+), (.*)", ledger.bridge("withdrawals"))]


def withdraw(ledger, url):
    """Returns the level whose outbox has all three messages."""
    ledger.submit(url, *(ledger.withdrawal("bob", amount) for amount in (10, 20, 40)), bytes(4095))
    places = ledger.l1.wait(lambda: len(found := listed(ledger)) == 3 and found, "three withdrawals are listed")
    level = places[0][0]
    check([place[:2] for place in places] == [(level, index) for index in range(3)], f"the outbox has {places}")
    return level


def execute_once(world, ledger, level):
    """The operator's node leaves these messages alone, because OUTBOX_CONTRACTS names another contract."""
    def wait_states(*states):
        world.l1.wait(lambda: tuple(place[2] for place in listed(ledger)) == states,
                      lambda: f"the withdrawals are {states}: {listed(ledger)}", CEMENTING_LEVELS)

    wait_states(*["executable"] * 4)
    said = ledger.bridge("execute", level, source="user,baker")
    check(said.endswith("3 executed"), said)
    wait_states("executed", "executed", "executed", "executable")
    ledger.expect_tickets(waiting=ledger.withdrawn[0] + ledger.withdrawn[-1])
    said = ledger.bridge("execute", source="user,baker")
    check(said.endswith("2 executed"), f"the bare guest's message and the forced one: {said}")
    check(ledger.bridge("execute") == "0 executed", "a message is executed again")
    proof = get(f"{world.url}/global/block/head/helpers/proofs/outbox/{level}/messages?index=1")
    expect_refusal("already applied", ledger.client, "execute", "outbox", "message", "of", "smart", "rollup",
                   world.address, "from", "user", "for", "commitment", "hash", proof["commitment"], "and", "output",
                   "proof", "0x" + proof["proof"], "--burn-cap", 1)
    ledger.expect_tickets()


def expect_refusal(why, function, *arguments):
    try:
        said = function(*arguments)
    except Failure as failure:
        check(why in str(failure).lower(), f"expected '{why}': {str(failure)[-1500:]}")
    else:
        raise Failure(f"L1 did not refuse the operation: {said}")


def force(world, ledger, url):
    """Each arrives after more than T levels, because nobody orders it, and after at most T + 2."""
    world.cluster.kill9(*world.cluster.running())
    node, frame = world.node, b"\0" + bytes.fromhex(world.node.value("/dsn/wrapper")[96:136]) + b"\x09"
    too_long = "deposit", f'Pair "{world.address}" "carol{LONGEST_MEMO}m" 500'
    expect_refusal("failed to encode", ledger.send, too_long)

    before = dict(ledger.balances)
    first = ledger.send(ledger.deposit("carol", 500, LONGEST_MEMO), wait=0)
    flood = [frame + ledger.payment("alice", "bob", 1) for _ in range(600)]
    last = ledger.post(*flood[:500], frame + ledger.withdrawal("bob", 80), *flood[500:], source="baker")
    world.l1.wait(lambda: get(node.url + "/global/block/head/level") >= last + TIMEOUT + 2, "the timeout passes", 40)
    for level, wanted in (first + TIMEOUT, before), (last + TIMEOUT + 2, dict(ledger.balances)):
        check(ledger.balances_at(level) == wanted, f"level {level} has {ledger.balances_at(level)}, not {wanted}")
    check(ledger.balances_at(first + TIMEOUT + 2)["carol"] == ledger.balances["carol"], "the deposit is late")
    ledger.compare(url)
    step("with all members down, L1 has forced a transfer of 4,096 bytes, and a withdrawal amid 600 direct messages")


def outbox_amounts(world, since):
    """Of the messages in Octez' outboxes, for each level that has any."""
    levels = range(since, get(world.url + "/global/block/head/level") + 1)
    outboxes = (get(f"{world.url}/global/block/head/outbox/{level}/messages") for level in levels)
    return [[int(message["message"]["transactions"][0]["parameters"]["args"][1]["args"][3]["int"])
             for message in sorted(outbox, key=lambda message: int(message["message_index"]))]
            for outbox in outboxes if outbox]


def leave(world, ledger, url, kernel):
    """The outbox needs ten levels for the withdrawals, and the rollup is told to leave meanwhile."""
    since, amounts = world.l1.level(), range(1, 1001)
    for at in range(0, len(amounts), 100):
        ledger.submit(url, *(ledger.withdrawal("alice", amount) for amount in amounts[at:at + 100]))
    ledger.expect("the guest has made 1,000 withdrawals")
    install(ledger, kernel)
    expect_bare(world, ledger, "the rollup has left, with every deposit")
    sent = outbox_amounts(world, since)
    check([amount for outbox in sent for amount in outbox] == list(amounts), f"the outboxes have {sent}")
    step(f"the withdrawals left once each and in order: {[len(outbox) for outbox in sent]}")
    world.l1.wait(lambda: "has left DSN" in str(request(url + "/readyz")), "the sequencer says that it has left")

    ledger.send(ledger.deposit("dave", 100))
    level = ledger.post(ledger.payment("dave", "bob", 30), ledger.withdrawal("dave", 50))
    ledger.expect("the bare guest works again")
    world.l1.wait(lambda: get(f"{world.url}/local/outbox/pending/executable?outbox_level={level}"),
                  "its withdrawal is executable", CEMENTING_LEVELS)
    check((said := ledger.bridge("execute", level)).endswith("1 executed"), said)
    ledger.expect_tickets(waiting=sum(amounts))


def wrapped_life(world):
    """A bare rollup with tickets adopts DSN, upgrades twice, replaces its dead committee and leaves."""
    world.prepare("inbox")
    ledger = Ledger(world)
    (folder := world.directory / "successor").mkdir()
    successor = LivingCluster(folder, world.build, count=4)
    successor.make_committee()
    adopted = ledger.prepare("adopted", packing=("--bridge-timeout", TIMEOUT))
    upgrades = [ledger.prepare("second", "--steps", 10**9), ledger.prepare("third", "--level", "count")]
    replaced = ledger.prepare("replaced", "--new-committee", packing=("--committee", successor.committee))
    leaving = ledger.prepare("leaving", "--leave")

    start_bare(world, ledger)
    url = start_committee(world, "sequencer")
    install(ledger, adopted)
    ledger.expect("the rollup has adopted DSN, with its state and every deposit", adopted)
    pay(world, ledger, url)
    level = withdraw(ledger, url)
    for kernel in upgrades:
        install(ledger, kernel)
        ledger.expect(f"the guest has installed {kernel.file.name}, with every deposit", kernel)
        pay(world, ledger, url)
    force(world, ledger, url)

    world.cluster.close()
    world.cluster, former = successor, url
    url = start_committee(world, "successor-sequencer")
    install(ledger, replaced)
    ledger.expect("another committee has taken over, with every deposit", replaced)
    world.l1.wait(lambda: "another committee" in str(request(former + "/readyz")), "the former sequencer says so")
    ledger.send(ledger.deposit("bob", 19))
    ledger.expect("it orders a deposit")
    pay(world, ledger, url)
    execute_once(world, ledger, level)
    leave(world, ledger, url, leaving)


def wrapped_dal(world):
    """The same guest in mode dal, with a deposit and payments on each side of a handover."""
    world.prepare("dal")
    ledger = Ledger(world)
    world.operator.settings["ROLLUP_TYPE"] = TYPE
    world.originate(installer=True, kernel=ledger.wrap("wrapped", "--setup", ledger.setup))
    world.start(member_flags=("--bridge-node-url", world.url))
    (url,) = world.sequencers

    def traffic(what):
        ledger.send(ledger.deposit("alice", 10**5))
        ledger.expect(f"{what}: the committee orders a deposit")
        slots = get(url + "/status")["ways"]["dal"]["applied"]
        for payee in range(10):
            ledger.submit(url, *(ledger.payment("alice", f"user{payee}", n + 1) for n in range(50)), *[bytes(4095)] * 3)
        ledger.expect(f"{what}: 500 payments are applied", levels=60)
        ledger.compare(url)
        world.l1.wait(lambda: get(url + "/status")["ways"]["dal"]["applied"] > slots, "payload came in a slot")

    traffic("epoch 0")
    world.cluster.change(remove=[4])
    traffic("epoch 1")
    check(world.node.number("/dsn/epoch") == 1, "the kernel is in another epoch than the committee")
    ledger.expect_tickets()

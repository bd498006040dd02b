"""Strangers, the committee, the admin and a careless operator act against honest users, in an order that a seed
chooses. promises.py checks the chain after each act."""

import contextlib
import os
import pathlib
from collections.abc import Callable, Iterator
from concurrent.futures import ThreadPoolExecutor
from typing import Any

import mutations
from promises import SETTINGS, SIMULATIONS, Promises
from scene import BYTE_FEE, BYTES_PER_SECOND, GATEWAY_FLAGS, Account, Scene

from examples.evm.tests import evm, loads
from examples.evm.tests.evm import GWEI, MUTEZ, TEZ, WITHDRAWALS
from tests.lib.harness import Failure, check, step, until
from tests.lib.lost_committee import Runbook
from tests.lib.web import answer_of

RELAY = "0xf9483047"  # relay(uint256,address,uint256,bytes,bool)
MUTATION_SEEDS = 10


def begin(scene: Scene) -> None:
    for user in scene.users:
        scene.deposit(user, 10**6)
    rich, others = scene.users[0], scene.strangers + scene.spammers
    scene.order(*(rich.sign(nonce, other.address, value=10_000 * TEZ) for nonce, other in enumerate(others)))
    until(lambda: rich.nonce() == len(others), 120, "the strangers have tez")
    for name, code in ("bundle", scene.project.bytecode("Workload")), ("withdrawing", loads.WITHDRAWING), (
            "recoveries", loads.RECOVERIES), ("verifications", loads.VERIFICATIONS):
        scene.contracts[name] = rich.transact(None, code)["contractAddress"]
    scene.addresses.update(scene.contracts.values())


def pay(scene: Scene, sender: Account | None = None) -> Any:
    payer, payee = scene.random.sample(scene.users, 2)
    return (sender or payer).transact(payee.address, value=scene.random.randrange(TEZ))


def relay(to: str, gas: int, data: str) -> str:
    """For Workload.sol, which passes the value on, and succeeds even if that call fails. So does a bundle."""
    size = len(data) // 2 - 1
    return RELAY + "".join(map(evm.word, (0, to, gas, 160, 0, size))) + data[2:] + "00" * (-size % 32)


# ---- Honest users

def payments(scene: Scene, promises: Promises) -> None:
    scene.deposit(scene.random.choice(scene.users), scene.random.randint(1, 100))
    with promises.covered_bytes():
        for _ in range(scene.random.randint(2, 4)):
            pay(scene)
            scene.settle()


def calls(scene: Scene, _: Promises) -> None:
    """Each is sent with its estimate, or with the gas of its simulation as a bundler does."""
    choice, contracts = scene.random.choice, scene.contracts
    for _round in range(4):
        # The fee of a contract's withdrawal is below, at or above its value.
        mutez = choice([1, 85_000, 85_001, 10**6, 3 * 10**6])
        to, data, value = choice([
            (WITHDRAWALS, loads.WITHDRAW, mutez * MUTEZ),
            (contracts["bundle"], relay(WITHDRAWALS, 100_000, loads.WITHDRAW), mutez * MUTEZ),
            (contracts["bundle"], relay(contracts["withdrawing"], 500_000, loads.WITHDRAW), choice([1, 2, 5]) * TEZ),
            (contracts["bundle"], relay(contracts[choice(["recoveries", "verifications"])], 150_000, "0x"), 0)])
        user, gas = choice(scene.users), choice([0, 700_000])
        call = {"from": user.address, "to": to, "data": data, "value": hex(value)}
        scene.rpc("eth_call", call | ({"gas": hex(gas)} if gas else {}), "latest")
        # A direct withdrawal's gas limit must pay a fee above the minimum, so a wallet takes its estimate.
        receipt = user.transact(to, data, value, 0 if to == WITHDRAWALS else gas)
        check(receipt["status"] == "0x1", f"{SIMULATIONS}: {call} with gas {gas}: {receipt}")


# ---- Strangers

def burst(scene: Scene, promises: Promises) -> None:
    """Large transactions at the quoted price. Their senders replace those that the first ones have priced out."""
    rpc, size = scene.rpc, scene.random.choice([12_000, 20_000])
    with promises.covered_bytes():
        price, nonces = rpc.number("eth_gasPrice"), {each: each.nonce() for each in scene.strangers}
        large = [each.sign(nonce, each.address, "0x" + "00" * size, gas=230_000, price=price)
                 for each, nonce in nonces.items()]
        with ThreadPoolExecutor(len(large)) as threads:
            list(threads.map(lambda raw: rpc("eth_sendRawTransaction", raw), large))
        for each, nonce in nonces.items():
            small = each.sign(nonce, each.address, gas=21_000, price=1000 * price, tip=1)

            def is_over(each: Account = each, nonce: int = nonce, small: str = small) -> bool:
                rpc.ask("eth_sendRawTransaction", small)
                return each.nonce() > nonce

            until(is_over, 120, "a large transaction has run, or is replaced")


def junk(scene: Scene, promises: Promises) -> None:
    """Bytes that the kernel would refuse. The gateway may answer as it likes."""
    rpc, (first, second) = scene.rpc, scene.random.sample(scene.spammers, 2)
    with promises.covered_bytes():
        nonce, price, balance = first.nonce(), 2 * rpc.number("eth_gasPrice"), rpc.balance(first.address)

        def large(nonce: int, **fields: int) -> str:
            data = "0x" + "00" * scene.random.randint(3000, 9000)
            return first.sign(nonce, second.address, data, **{"gas": 200_000, "price": price} | fields)

        kinds = [[large(nonce + 500)], [large(max(nonce - 1, 0))], [large(nonce, price=price // 1000)],
                 [large(nonce, gas=21_000)], [large(nonce, value=balance + 1)], [large(nonce)[:-2]],
                 [large(nonce) for _ in range(3)],
                 # Each could pay alone, and the first ones leave too little for the others.
                 [large(nonce + ahead, value=balance * 2 // 3) for ahead in (3, 2, 1, 0)]]
        for kind in scene.random.sample(kinds, 5):
            for raw in kind:
                rpc.ask("eth_sendRawTransaction", raw)


def load(scene: Scene, _: Promises) -> None:
    """Multiplies the base fee, unless that has happened."""
    header, stranger = scene.rpc("eth_getBlockByNumber", "latest", False), scene.random.choice(scene.strangers)
    least, *_fees, rate, _bytes, _state = SETTINGS.unpack(bytes.fromhex(header["parentBeaconBlockRoot"][2:]))
    count, nonce = 1 + rate * scene.random.randint(30, 45) // loads.GAS, stranger.nonce()
    if scene.rpc.number("eth_gasPrice") <= 2 * least:
        scene.order(*(stranger.sign(nonce + n, data="0xfe", gas=loads.GAS, price=1000 * least) for n in range(count)))
        until(lambda: stranger.nonce() == nonce + count, 120, "the load has run")


# ---- The admin and the committee

def settings(scene: Scene, _: Promises) -> None:
    """After some that the kernel must ignore."""
    choice = scene.random.choice
    evm.send_as_admin(scene.l1, SETTINGS.pack(101 * GWEI, 0, 0, 10**6, 4000, 10**4))
    evm.send_as_admin(scene.l1, SETTINGS.pack(GWEI, 0, 0, 10**6, 4000, 10**4), evm.DEPOSIT["sender"])
    word = SETTINGS.pack(choice([1, 1, 12, 100]) * GWEI, choice([BYTE_FEE, 10 * MUTEZ]), choice([0, 85_000, 10**6]),
                         choice([10**6, 5 * 10**6]), BYTES_PER_SECOND, scene.random.randrange(64_000, 10**8))
    evm.send_as_admin(scene.l1, word)
    until(lambda: scene.rpc("eth_getBlockByNumber", "latest", False)["parentBeaconBlockRoot"] == "0x" + word.hex(), 120,
          "the settings apply")


def disorder(scene: Scene, _: Promises) -> None:
    """The committee orders old transactions, loose parts, and a forced transaction without its fee."""
    victim = scene.random.choice(scene.users)
    unpaid = victim.sign(victim.nonce(), WITHDRAWALS, loads.WITHDRAW, TEZ, gas=100_000, price=0)
    old = scene.random.choice([raw for raw in scene.sent if len(raw) < 4000])
    messages = [old, unpaid, "0x73" + unpaid[2:], "0x73" + old[2:], "0x70" + old[2:40], "0x72" + old[40:], "0x7100"]
    scene.order(*scene.random.choices(messages, k=10))
    pay(scene)


# ---- The operator

def restart(scene: Scene, promises: Promises) -> None:
    """A gateway is killed just after the first one has returned a hash."""
    user, gateway = scene.random.choice(scene.users), scene.random.choice(scene.gateways)
    digest = user.send(user.address)
    scene.restart(gateway)
    promises.check_receipts(gateway)
    scene.rpc.receipt(digest)


def wrong_url(scene: Scene, promises: Promises) -> None:
    """That of a replaced committee's sequencer, if there is one, and then that of another network."""
    gateway = scene.random.choice(scene.gateways)
    if scene.old_sequencer:
        gateway.sequencer_url, logged = scene.old_sequencer, len(gateway.process.log.read_text())
        gateway.launch(*GATEWAY_FLAGS)
        until(lambda: gateway.process.log.read_text()[logged:], 120, "the gateway has asked the old sequencer")
    gateway.sequencer_url = scene.other_sequencer
    for _ in range(scene.random.choice([0, 3])):
        answer_of(gateway.sequencer_url + "/v1/transactions", b"\x7f")
    gateway.launch(*GATEWAY_FLAGS)
    until(lambda: not gateway.process.is_alive() or "result" in gateway.ask("eth_blockNumber"), 120,
          lambda: f"the gateway exits at another chain: {gateway.process.tail()}")
    if gateway.process.is_alive():
        promises.check_receipts(gateway)
    check(gateway.process.child.returncode == 1, f"the gateway takes another chain: {gateway.process.tail()}")
    scene.restart(gateway)
    promises.check_receipts(gateway)


def new_gateway(scene: Scene, _: Promises) -> None:
    scene.gateways[1].process.kill()
    scene.gateways[1] = scene.new_gateway()


# ---- The moments at which a user forces an exit. Each gets the user, whose exit is signed.

@contextlib.contextmanager
def raised_prices(scene: Scene, promises: Promises, _: Account) -> Iterator[None]:
    for act in scene.random.choice([[settings], [load], [settings, load]]):
        act(scene, promises)
    yield


@contextlib.contextmanager
def no_gateway(scene: Scene, _: Promises, _user: Account) -> Iterator[None]:
    for gateway in scene.gateways:
        gateway.process.kill()
    check("no valid transaction" in (said := scene.force("0x02" + scene.random.randbytes(40).hex())), said)
    yield
    for gateway in scene.gateways:
        scene.restart(gateway)


@contextlib.contextmanager
def dead_committee(scene: Scene, _: Promises, user: Account) -> Iterator[None]:
    """A payment with the exit's nonce is stuck in the gateway."""
    with scene.stopped_members(scene.random.choice([2, 4])):
        stuck = user.send(user.address)
        yield
    until(lambda: scene.rpc.ask("eth_getTransactionByHash", stuck).get("result", 1) is None, 120,
          "the stuck payment leaves the pool")


@contextlib.contextmanager
def withheld_blocks(scene: Scene, _: Promises, user: Account) -> Iterator[None]:
    """L1 gets no pre-block, so the exit takes the nonce of a payment that has a receipt."""
    answer_of(scene.l1 + "/admin/faults", b"drop=100%")
    pay(scene, user)
    pay(scene)
    yield
    answer_of(scene.l1 + "/admin/faults", b"")


@contextlib.contextmanager
def replaced_committee(scene: Scene, promises: Promises, user: Account) -> Iterator[None]:
    """By the runbook. The gateways have blocks that L1 never gets."""
    (folder := scene.folder / "replacement").mkdir()
    runbook = Runbook(scene.build, folder, scene.dev, DSN_ROLLUP_TYPE="or (pair bytes (ticket unit)) bytes")
    scene.stack.callback(runbook.close)
    count = scene.random.choice([1, 3, 20])

    def last_payments() -> None:
        for _ in range(count):
            pay(scene, user)

    runbook.lose_committee(last_payments)
    yield
    runbook.replace_committee()
    scene.old_sequencer, scene.sequencer = scene.sequencer, "http://" + runbook.variables["SEQUENCER"]
    scene.members = [process.child.pid for process in runbook.started[:len(scene.members)]]
    for gateway in scene.gateways:
        scene.restart(gateway)
        promises.check_receipts(gateway)


Act = Callable[[Scene, Promises], None]


def exit_with(moment: Callable[[Scene, Promises, Account], contextlib.AbstractContextManager[None]]) -> Act:
    def act(scene: Scene, promises: Promises) -> None:
        user, mutez = scene.random.choice(scene.users), scene.random.randint(1, 10**7)
        # The docs advise a price of 0, and a wallet signs with the minimum.
        price = scene.random.choice([0, promises.settings[0]])
        to, data = scene.random.choice([(WITHDRAWALS, loads.WITHDRAW),
                                        (scene.contracts["bundle"], relay(WITHDRAWALS, 100_000, loads.WITHDRAW))])
        raw = user.sign(user.nonce(), to, data, mutez * MUTEZ, gas=200_000, price=price)
        with moment(scene, promises, user):
            said = scene.force(raw)
        promises.check_exit(raw, mutez, said)
        pay(scene, user)

    act.__name__ = f"exit with {moment.__name__}"
    return act


# A seed plays each once.
ACTS: list[Act] = [payments, calls, calls, burst, junk, load, settings, disorder, restart, wrong_url, new_gateway,
                   *map(exit_with, (raised_prices, raised_prices, no_gateway, dead_committee, withheld_blocks,
                                    replaced_committee))]


def play(world: Any, seed: int, example: pathlib.Path = evm.EXAMPLE, mutation: int = 0) -> None:
    with contextlib.ExitStack() as stack:
        scene = Scene(world, stack, seed, example, mutation)
        promises, acts = Promises(scene), scene.random.sample(ACTS, len(ACTS))
        for number, act in enumerate([lambda *_: begin(scene), *acts]):
            # What one act draws can depend on the clock, and must not change the next.
            scene.random.seed(f"{seed} {number}")
            name = act.__name__.replace("_", " ") if number else "the beginning"
            try:
                act(scene, promises)
                promises.check_all()
            except Failure as failure:
                raise Failure(f"seed {seed}, {name}: {failure}") from failure
            step(f"seed {seed}, {name}: {len(promises.receipts)} receipts, {len(promises.withdrawn)} withdrawals")


def adversary(world: Any) -> None:
    """Seeded acts of strangers, the committee, the admin and an operator break no promise."""
    for seed in range(world.args.seed, world.args.seed + world.args.count):
        play(world, seed)


def mutants(world: Any) -> None:
    """Seeds of the adversary find each fault of mutations.ini."""
    example, missed = mutations.build(), []
    for number, name in enumerate(mutations.TABLE.sections(), 1):
        if world.args.mutations and number not in world.args.mutations:
            continue
        os.environ[mutations.VARIABLE], found = str(number), "no seed fails"
        try:
            for seed in range(world.args.seed, world.args.seed + MUTATION_SEEDS):
                play(world, seed, example, number)
        except Failure as failure:
            found = str(failure)
        finally:
            del os.environ[mutations.VARIABLE]
        step(f"{name}: {found[:300]}")
        if mutations.TABLE[name]["breaks"] not in found:
            missed.append(name)
    check(not missed, f"not found: {missed}")

"""The scenarios of `make test-octez`. Each gets a new chain."""

import time

from tests.lib import failed_upgrade, payments_upgrade, release
from bonds import bonds
from contracts import contracts
from deployment import RollupNode
from examples.evm.tests.octez import evm, evm_transfers
from examples.evm.tests.octez_history import evm_history
from examples.evm.tests.octez_loads import evm_loads
from examples.evm.tests.octez_migration import evm_migration
from explorer import explorer
from governance import governance, replaced_in_notice
from tests.lib.harness import check, step
from tests.lib.quorum import Quorum
from inbox_rules import inbox_rules
from ipfs import ipfs
from l1_faults import l1_faults, l1_faults_dal, l1_faults_wrapped
from large_slots import ignored_slots, large_slots
from liar import Liar
from manual import manual
from migration import migration, migration_dal, migration_wrapped
from namespace import namespace
from order_book import run_order_book
from organisations import organisations
from payments import payments, sender
from planted import planted
from seats import seats
from tests.lib.sandbox import get, request
from tokens import Assets, tokens
from transfers import transfers
from traps import traps
from verified import dishonest, run_verified
from vote import vote
from wrapped import wrapped
from wrapped_frames import wrapped_frames
from wrapped_hostile import wrapped_hostile, wrapped_key_order, wrapped_refutation
from wrapped_life import wrapped_dal, wrapped_life
from wrapped_pace import wrapped_pace

LOG_STATE = "/state", "/blocks", "/head", "/index", "/epoch", "/authorities"
# Past the decoding, linking and initialization of the kernel, and early enough for Octez to replay quickly.
DISPUTED_TICK = 2 * 10**6


def start_twin(world, kernel=None, block_time="300ms"):
    """A dsn-rollup in mode inbox, with its own sequencer, that follows the same committee."""
    twin = RollupNode()
    if not kernel:
        world.pack(kernel := world.directory / "twin.wasm")
    world.l1.spawn("twin", world.build / "rollup-kernel/dsn-rollup", "--kernel", kernel, "--block-time", block_time,
                   "--data-dir", world.directory / "twin", "--rpc-port", twin.port)
    world.start_sequencer("twin-sequencer", twin.url, "--backlog-levels", 0)
    return twin


def compare(world, twin=None, roots=LOG_STATE):
    index = world.submit("last")
    twin = twin or start_twin(world)
    world.wait_applied(index)
    world.l1.wait(lambda: twin.number("/index") == world.node.number("/index"), "dsn-rollup catches up")
    count = 0
    for root in roots:
        real, ours = world.node.tree(root), twin.tree(root)
        check(real, f"{root} is empty on Octez")
        check(real == ours, f"{root} differs: {sorted(real.items() ^ ours.items())[:4]}")
        count += len(real)
    for url in world.sequencers:
        world.l1.wait(lambda url=url: request(url + "/state/value?path=/index")[0] == 200, "optimistic state is served")
        check(get(url + "/status")["divergences_total"] == 0, f"{url}: the optimistic state diverged")
    step(f"{count} values equal dsn-rollup's after {index} pre-blocks")


def load(world, name, count, size=144, rate=20):
    begun = time.monotonic()
    index = world.submit(name, count, size, rate)
    seconds, level = time.monotonic() - begun, world.l1.level()
    applied = world.wait_applied(index)
    step(f"{count} transactions of {size} bytes in {seconds:.0f} s: applied {applied - level} levels after the last")
    return applied


def handover(world, *flags, **change):
    world.cluster.change(*flags, **change)
    world.wait_applied(world.submit(f"epoch{world.cluster.epoch}"))
    check(world.node.number("/epoch") == world.cluster.epoch, "the kernel is in another epoch than the committee")
    step(f"handover to epoch {world.cluster.epoch}")


def senders(world, kind):
    return {operation["source"] for operation in world.l1.operations(kind)}


def check_payload_bypassed_inbox(world, payload):
    posted = sum(len(message) // 2 for operation in world.l1.operations("smart_rollup_add_messages")
                 for message in operation["message"])
    check(posted < payload / 4, f"{posted} bytes went through the inbox")
    step(f"{posted} bytes went through the inbox")


def report_latency(world):
    """Single transactions on an idle rollup, spread over the time between two blocks."""
    levels = []
    for n in range(6):
        head = world.l1.level()
        world.l1.wait(lambda head=head: world.l1.level() > head, "the next block")
        time.sleep(world.l1.block_time * n / 6)
        head = world.l1.level()
        levels.append(world.wait_applied(world.submit(f"single{n}")) - head)
    step(f"levels from submission to applied: {levels}")


def follow_message(world):
    """Polls a message's status until L1 includes it, as a sequencer does for a message that is late."""
    check(get(world.url + "/global/block/head/hash"), "the head, which a sequencer polls when its stream has ended")
    _, (message,) = request(world.url + "/local/batcher/injection", ["ff"])
    world.l1.wait(lambda: "level" in get(f"{world.url}/local/batcher/queue/{message}").get("layer1", {}), "inclusion")


def inbox(world):
    """Three batching keys, two sequencers of which one is killed, a handover, and cementing."""
    world.prepare("inbox", keys=3)
    world.originate()
    world.start(sequencers=2)
    check(request(world.node.url + "/local/dal/slot/indices", {"indices": [8]})[0] == 401, "the DAL RPCs are open")
    report_latency(world)
    level = load(world, "small", 600)
    load(world, "large", 100, size=3000)
    batchers = {world.accounts[name] for name in ("batcher-1", "batcher-2", "batcher-3", "spare")}
    check(senders(world, "smart_rollup_add_messages") == batchers, "the batching keys, and only they, post")
    on_duty = list(world.sequencers)[world.l1.level() // 20 % 2]
    world.l1.stop(world.sequencers.pop(on_duty))
    handover(world, remove=[4])
    compare(world)
    world.wait_cemented(level)


def sustained(world):
    """Five minutes at 20 tx/s with a single key. It reports how far behind the rollup is at the end."""
    world.prepare("inbox", fund=False)
    world.originate()
    world.start()
    load(world, "small", 6000)
    compare(world, roots=("/state", "/head", "/index"))


def reveal(world):
    """Pages from a feeder, a handover, and a change to mode inbox through send_message."""
    world.prepare("reveal")
    world.originate()
    world.start(member_flags=("--retain-for", world.url))
    load(world, "large", 200, size=3000)
    check_payload_bypassed_inbox(world, 600000)
    handover(world)
    quorum = Quorum(world.cluster, world.url)
    quorum.decide("settings", ("--mode", "inbox", "--notice", 3))
    world.operator.run("send_message", quorum.dsn("settings", "message", *quorum.file))
    world.l1.wait(lambda: world.node.value("/settings").startswith("00"), "the mode is inbox")
    check(world.accounts["messenger"] in senders(world, "smart_rollup_add_messages"), "the messenger's key is unused")
    compare(world)


def dal(world):
    """Slots from a separate publishing node, three batching keys, and a handover."""
    world.prepare("dal", keys=3)
    world.originate()
    world.start()
    check(request(world.operator.publisher.url + "/local/batcher/injection", ["00"])[0] == 401, "the batcher is open")
    follow_message(world)
    load(world, "large", 200, size=3000)
    check(senders(world, "dal_publish_commitment") == {world.accounts["publisher"]}, "only the publisher publishes")
    check_payload_bypassed_inbox(world, 600000)
    step(f"{len(world.l1.operations('dal_publish_commitment'))} slots were published")
    handover(world)
    compare(world)


def bridge(world):
    """An installer, a deposit, a trap, a withdrawal, a forced withdrawal, automatic execution, and the claim."""
    world.prepare("inbox")
    l1 = world.l1
    contract = world.operator.run("deploy_bridge").split()[-1]
    world.originate("--application", "own", "--bridge", contract, "--bridge-timeout", 10, installer=True,
                    kernel="tests/kernel/kernel_bank.wasm")
    world.start(member_flags=("--bridge-node-url", world.url))
    on_tezos = "bridge", "--rollup-node-url", world.url, "--source", l1.user, "--octez-client", "octez-client"
    on_tezos += "--rollup", world.address

    def withdrawal(tez):
        return b"w".hex() + world.dsn("bridge", "address", l1.user) + (tez * 10**6).to_bytes(8, "little").hex()

    def wait_withdrawals(count):
        l1.wait(lambda: world.node.number("/state/withdrawals") == count, f"withdrawal {count} is applied")

    twin = start_twin(world, world.kernel, f"{l1.block_time}s")  # the bridge's timeout counts levels
    world.dsn(*on_tezos, "deposit", 10, "aa")
    world.dsn("bridge", "--rollup-node-url", twin.url, "--source", l1.user, "deposit", 10, "aa")
    l1.wait(lambda: world.node.number("/state/app/count") == 1, "the deposit is applied")
    check(l1.balance(contract) == 10**7, "the contract holds the deposit")
    for data in b"trap".hex(), withdrawal(3):
        check(request(next(iter(world.sequencers)) + "/broadcast", {"data": data})[0] == 200, f"{data} is refused")
    wait_withdrawals(1)
    step("a deposit, a transaction that traps and a withdrawal are applied")
    compare(world, twin, ("/state/app", "/state/locked", "/state/withdrawals", "/index"))

    world.cluster.kill9(1, 2, 3, 4)
    world.dsn("keygen", "--output", key := world.directory / "user.key")
    world.dsn(*on_tezos, "force", "--sign-key", key, withdrawal(4))
    wait_withdrawals(2)
    check(f"4 tez to {l1.user}" in world.dsn(*on_tezos, "withdrawals"), "the withdrawal is not listed")
    step("a forced withdrawal is applied while all members are down")

    world.wait_cemented(l1.level())
    l1.wait(lambda: get(world.url + "/local/outbox/pending") == [], "the node executes the outbox")
    check(senders(world, "smart_rollup_execute_outbox_message") == {world.accounts["executor"]}, "the executor pays")
    held, owned = l1.balance(contract), l1.balance(l1.user)
    world.dsn(*on_tezos, "claim")
    check(held - l1.balance(contract) == 7 * 10**6 and l1.balance(l1.user) > owned + 6.9e6, "the claim pays 7 tez")
    step("the node executed both withdrawals, and the claim paid 7 tez")


def upgrade_to(world, new):
    quorum = Quorum(world.cluster, world.url)
    named = quorum.choose_kernel(new)
    quorum.upgrade("post", "--kernel", new, *quorum.file)
    status = world.cluster.tool("dsn"), "upgrade", "status", "--rollup-node-url", world.url
    world.l1.wait(lambda: world.cluster.run(*status, code=None).returncode == 0, "the notice period ends", levels=30)
    handover(world, *named, submitting=("--rollup-node-url", world.url))


def upgrade(world):
    """Today's programs serve the previous release's kernel from the operator's key alone, and then upgrade it."""
    old, new = release.build(world.build, release.DSN, release.KERNEL), world.build / release.KERNEL
    world.prepare("inbox", fund=False)
    world.originate(build=old)
    world.start(sequencer_flags=("--next-kernel", new))
    load(world, "old", 20)
    check(world.node.value("/kernel/boot.wasm") == world.kernel.read_bytes().hex(), "the old kernel does not run")
    upgrade_to(world, new)
    check(world.node.value("/kernel/boot.wasm") == new.read_bytes().hex(), "the new kernel is not installed")
    load(world, "new", 200)
    compare(world)


def released_bridge(world, commit, version):
    """The release's newest contract and its kernel carry a deposit and a withdrawal, before and after the upgrade."""
    bank, l1 = "tests/kernel/kernel_bank.wasm", world.l1
    old, new = release.build(world.build, release.DSN, bank, commit=commit), world.build / bank
    world.prepare("inbox")
    contract = world.operator.originate_bridge(version)
    world.originate("--application", "own", "--bridge", contract, "--bridge-timeout", 1, installer=True, build=old,
                    kernel=bank)
    world.start(member_flags=("--bridge-node-url", world.url), sequencer_flags=("--next-kernel", new))
    on_tezos = "bridge", "--rollup-node-url", world.url, "--source", l1.user, "--octez-client", "octez-client"
    on_tezos += "--rollup", world.address
    order = b"w".hex() + world.dsn("bridge", "address", l1.user) + (3 * 10**6).to_bytes(8, "little").hex()

    def round_trip(count, kernel):
        check(world.node.value("/kernel/boot.wasm") == kernel.read_bytes().hex(), f"{kernel} does not run")
        locked = world.node.value("/state/locked")
        world.dsn(*on_tezos, "deposit", 5, "aa", *["--allow-foreign-bridge"] * (version < 4))
        l1.wait(lambda: world.node.value("/state/locked") != locked, "the deposit is applied")
        check(request(next(iter(world.sequencers)) + "/broadcast", {"data": order})[0] == 200, "the order is refused")
        l1.wait(lambda: world.node.number("/withdrawals") == count, "the withdrawal is in the outbox")

    round_trip(1, world.kernel)
    upgrade_to(world, new)
    round_trip(2, new)
    world.wait_cemented(l1.level())
    l1.wait(lambda: get(world.url + "/local/outbox/pending") == [], "the node executes the outbox")
    world.dsn(*on_tezos, "claim")
    check(l1.balance(contract) == 4 * 10**6, "of 10 tez, the claim pays a withdrawal of 3 from each kernel")


def bridge_74df9e1(world):
    """The kernel of release 74df9e1 and version 1 of the contract: deposits and withdrawals around an upgrade."""
    released_bridge(world, release.SECOND, 1)


def bridge_0c1eeabe(world):
    """The kernel of release 0.2.0 and version 3 of the contract: deposits and withdrawals around an upgrade."""
    released_bridge(world, release.THIRD, 3)


def bridge_8e774df4(world):
    """The kernel of release 0.5.0 and version 4 of the contract: deposits and withdrawals around an upgrade."""
    released_bridge(world, release.SIXTH, 4)


def payments_0c1eeabe(world):
    """The payments of release 0.2.0 upgrade to today's example under traffic. Balances stay, and no call runs again."""
    old = release.kernel(world.build, release.THIRD, payments_upgrade.APPLICATION)
    new = world.build / payments_upgrade.KERNEL
    world.prepare("inbox")
    contract = world.operator.originate_bridge(3)
    world.originate("--application", "own", "--bridge", contract, "--bridge-timeout", 1, "--force", installer=True,
                    kernel=old)
    world.start(member_flags=("--bridge-node-url", world.url), sequencer_flags=("--next-kernel", new))
    rollup = world.client(allow_foreign_bridge=True)
    users = payments_upgrade.Users(rollup, world.url, Assets(world.l1).fa2, sender(world))
    users.begin(world.l1.user)
    users.trade_during(lambda: upgrade_to(world, new))
    check(world.node.value("/kernel/boot.wasm") == new.read_bytes().hex(), "the new kernel is not installed")
    users.repeat_calls(world.cluster)
    for url in world.sequencers:
        check(get(url + "/status")["divergences_total"] == 0, f"{url}: the optimistic state diverged")


def failed_migration(world):
    """A migration fails under traffic, and the old kernel returns with every balance."""
    failing = failed_upgrade.build_failing_kernel(world.cluster)
    world.prepare("inbox")
    contract = world.operator.run("deploy_bridge").split()[-1]
    world.originate("--application", "own", "--bridge", contract, "--bridge-timeout", 1, installer=True,
                    kernel=payments_upgrade.KERNEL)
    world.start(member_flags=("--bridge-node-url", world.url))
    rollup = world.client()
    users = failed_upgrade.TableUsers(rollup, world.url, Assets(world.l1).fa2, sender(world))
    users.begin(world.l1.user)
    failed_upgrade.fail_under_traffic(users, world.cluster, lambda: upgrade_to(world, failing))
    failed_upgrade.rehearse_failure(users, world.cluster, failing)
    for url in world.sequencers:
        status = get(url + "/status")
        check((status["divergences_total"], status["state_copies_total"]) == (0, 1), f"{url}: {status}")


def order_book(world):
    """An order expires on an idle rollup, before and after an upgrade whose migration takes several calls."""
    run_order_book(world, upgrade_to)


def verified(world):
    """`dsn verify-rollup` accepts an honest rollup, and after an upgrade only with the new kernel's file."""
    run_verified(world, upgrade_to)


def refutation(world):
    """A second staker disputes a step inside the kernel's code, and loses its bond by a proof of that step."""
    world.prepare("inbox")
    world.originate()
    liar = Liar(world)
    world.start()
    level = load(world, "disputed", 1)
    # The first run of a level collects the inbox. The second calls the kernel.
    liar.lose_at(level, 1, DISPUTED_TICK)
    compare(world)
    world.wait_cemented(level)


SCENARIOS = {each.__name__: each
             for each in (inbox, sustained, reveal, ipfs, dal, bridge, contracts, payments, tokens, transfers, upgrade,
                          bridge_74df9e1, bridge_0c1eeabe, bridge_8e774df4, payments_0c1eeabe, namespace, refutation,
                          bonds, planted, seats, explorer, verified, dishonest, failed_migration, governance, vote,
                          replaced_in_notice,
                          l1_faults, l1_faults_dal, l1_faults_wrapped, migration, migration_dal, migration_wrapped,
                          order_book, large_slots, ignored_slots, manual, organisations, inbox_rules, traps, wrapped,
                          wrapped_pace, wrapped_hostile, wrapped_frames, wrapped_key_order, wrapped_refutation,
                          wrapped_life, wrapped_dal, evm, evm_history, evm_transfers, evm_loads, evm_migration)}

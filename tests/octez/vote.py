"""The baker votes the next protocol in, and then proposes one that no program has."""

import os

from tests.lib.harness import check, step
from tests.lib.sandbox import NEXT_PROTOCOL, get
from tests.lib.scripted_protocols import UNTESTED

PERIOD_LEVELS = 16
SHORT_PERIODS = {"blocks_per_cycle": 8, "blocks_per_commitment": 4, "nonce_revelation_threshold": 4,
                 "cycles_per_voting_period": 2}


def period(l1):
    return l1.block("votes/successor_period")


def wait_period(l1, kind):
    l1.wait(lambda: period(l1)["voting_period"]["kind"] == kind, f"the {kind} period", 2 * PERIOD_LEVELS)


def propose(l1, protocol):
    l1.wait(lambda: period(l1)["remaining"] >= PERIOD_LEVELS // 2, "a period is young", 2 * PERIOD_LEVELS)
    l1.client("submit", "proposals", "for", "baker", protocol, "--force")


def approve(l1, kind):
    wait_period(l1, kind)
    l1.client("submit", "ballot", "for", "baker", NEXT_PROTOCOL, "yay")


def doctor(world):
    home = world.cluster.home(1)
    said = world.cluster.run(world.cluster.tool("dsn"), "doctor", "--committee", world.cluster.committee, "--key",
                             home / "key", "--network-key", home / "network-key", "--data-dir", home / "doctor",
                             "--timeout", "60s", "--rollup-node-url", world.url, "--l1-node-url", world.l1.url,
                             code=None).stdout
    said = "\n".join(line for line in said.splitlines() if line.split()[1] in ("protocol", "tezos"))
    step(f"dsn doctor says:\n{said}")
    return said


def fills_larger_operations(world):
    since, payload = world.l1.level() + 1, world.directory / "large.payload"
    payload.write_bytes(os.urandom(200000))
    receipts = world.cluster.submit([1], "large", "--count", 4, "--file", payload, size=50000).finish(120)
    world.wait_applied(max(receipt.index for receipt in receipts))
    sizes = [sum(4 + len(message) // 2 for message in operation["message"])
             for operation in world.l1.operations("smart_rollup_add_messages", since)]
    check(max(sizes) > 60000, f"the operations have {sizes} bytes")
    step(f"200 kB went in operations of {sizes} bytes")


def vote(world):
    """A vote: dsn doctor and the sequencer name the protocol's first level, and which nodes lack it."""
    l1 = world.l1
    l1.use_next_octez()
    l1.constants = SHORT_PERIODS
    world.prepare("inbox")
    world.originate()
    world.start(sequencer_flags=("--l1-node-url", l1.url))
    (url, sequencer), = world.sequencers.items()

    def wait_upgrades(count):
        def holds():
            status = get(url + "/status")
            return status["protocol_pending_levels"] > 0 and status["protocol_upgrades_needed"] == count
        l1.wait(holds, lambda: f"the sequencer asks for {count} upgrades: {sequencer.tail()}")

    propose(l1, NEXT_PROTOCOL)
    approve(l1, "exploration")
    said = doctor(world)
    wait_upgrades(0)
    check("the L1 node has PtVienna" in said and f"{world.url} has PtVienna" in said and "read 20 of 20" in said, said)
    approve(l1, "promotion")
    first = int(said.partition(f"{NEXT_PROTOCOL} begins at level ")[2].partition(",")[0])
    l1.wait(lambda: l1.level() >= first, "the announced level", 3 * PERIOD_LEVELS)
    check([l1.block("protocols", level)["protocol"] == NEXT_PROTOCOL for level in (first - 1, first)] == [False, True],
          f"the protocol did not begin at level {first}")
    log = sequencer.log.read_text()
    check(log.count(" begins at level ") == log.count(f"{NEXT_PROTOCOL} begins at level {first},") > 1, log)
    step(f"it began at level {first}, as announced in each period")

    fills_larger_operations(world)
    propose(l1, UNTESTED)
    wait_period(l1, "promotion")
    wait_upgrades(3)
    said = doctor(world)
    check("the L1 node lacks ProtoALp" in said and f"{world.url} lacks ProtoALp" in said, said)

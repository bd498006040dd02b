"""Mode dal on a chain whose DAL slots have 128 pages, where protocol 026 has 96."""

import os

from tests.lib.sandbox import get, request
from tests.lib import release
from tests.lib.harness import check, step
from tests.lib.quorum import Quorum

# Redundancy 4 keeps the encoded slot within the trusted setup that mainnet's slots need.
DAL = {"slot_size": 128 * 3967, "redundancy_factor": 4}
IGNORED = "slot_size / page_size is 128, expected at most 96: the rollup's kernel ignores every DAL slot"
SIZE = 20000  # in mode dal, a sequencer never sends so much through the inbox


def prepare(world):
    world.l1.dal_constants = DAL
    world.prepare("dal")
    found = world.l1.block("context/constants")["dal_parametric"]
    check(found["slot_size"] // found["page_size"] == 128, f"L1 has other slots: {found}")


def apply(world, name, count):
    """Returns L1's operations with slots, and those with inbox messages, until the kernel has applied the load."""
    since = world.l1.level() + 1
    payload = world.directory / f"{name}.payload"
    payload.write_bytes(os.urandom(count * SIZE))  # a slot has equal pages only once
    receipts = world.cluster.submit([1], name, "--count", count, "--file", payload, size=SIZE).finish(120)
    check(len(receipts) == count, f"{len(receipts)} of {count} transactions have a receipt")
    index = max(receipt.index for receipt in receipts)
    world.l1.wait(lambda: world.node.number("/index") >= index,
                  lambda: f"pre-block {index} is applied: {[get(url + '/status') for url in world.sequencers]}", 40)
    return (world.l1.operations(kind, since) for kind in ("dal_publish_commitment", "smart_rollup_add_messages"))


def doctor(world, *flags):
    """Its lines about Tezos' constants."""
    home = world.cluster.home(1)
    said = world.cluster.run(world.cluster.tool("dsn"), "doctor", "--committee", world.cluster.committee, "--key",
                             home / "key", "--network-key", home / "network-key", "--data-dir", home / "doctor",
                             "--timeout", "60s", "--rollup-node-url", world.url, *flags, code=None).stdout
    return "\n".join(line for line in said.splitlines() if line.split()[1] == "tezos")


def large_slots(world):
    """DAL slots of 128 pages: the kernel applies everything through slots, and nothing goes through the inbox."""
    prepare(world)
    world.originate()
    world.start(sequencer_flags=("--l1-node-url", world.l1.url))
    slots, messages = apply(world, "large", 45)
    check(not messages, f"{len(messages)} operations went through the inbox")
    check(len(slots) >= 3, f"only {len(slots)} slots for 900 kB")
    step(f"900 kB were applied through {len(slots)} slots, without an inbox message")

    (url, sequencer), = world.sequencers.items()
    index = world.node.number("/index")
    world.l1.wait(lambda: get(url + "/status")["applied_index"] >= index, "the sequencer has seen it")
    check(get(url + "/status")["divergences_total"] == 0, "the optimistic state diverged")
    check("slot_size is 507776, not 380832" in sequencer.log.read_text(), "the log lacks the slot size")
    said = doctor(world, "--l1-node-url", world.l1.url)
    check("read 20 of 20 constants" in said and "slot_size is 507776" in said, said)
    wrong = [line for line in said.splitlines() if line.startswith("WRONG") and "minimal_block_delay" not in line]
    check(not wrong, said)
    step(f"dsn doctor says:\n{said}")


def ignored_slots(world):
    """A release's kernel ignores slots of 128 pages: the sequencer says so, and uses the inbox until an upgrade."""
    old, new = release.kernel(world.build, release.SECOND), world.build / release.KERNEL
    prepare(world)
    world.originate(kernel=old)
    world.start(sequencer_flags=("--next-kernel", new))  # no L1 node: the rollup's inbox has to tell
    (url, sequencer), = world.sequencers.items()
    apply(world, "ignored", 1)
    status, answer = request(url + "/readyz")
    check(status == 503 and IGNORED in str(answer), f"/readyz: {status} {answer}")
    check(IGNORED in sequencer.log.read_text(), "the log lacks the cause")
    check(IGNORED in (said := doctor(world)), said)
    slots, messages = apply(world, "inbox", 1)
    check(messages and not slots, f"{len(slots)} slots were paid for")
    step(f"/readyz says: {answer}")

    quorum = Quorum(world.cluster, world.url)
    named = quorum.choose_kernel(new)
    quorum.upgrade("post", "--kernel", new, *quorum.file)
    status = world.cluster.tool("dsn"), "upgrade", "status", "--rollup-node-url", world.url
    world.l1.wait(lambda: world.cluster.run(*status, code=None).returncode == 0, "the notice period ends")
    world.cluster.change(*named, submitting=("--rollup-node-url", world.url))
    world.l1.wait(lambda: request(url + "/readyz")[0] == 200, lambda: f"ready: {request(url + '/readyz')}", 30)
    slots, messages = apply(world, "slots", 2)
    check(slots and not messages, f"{len(slots)} slots, and {len(messages)} operations for the inbox")
    step("after the upgrade, payload goes through slots")

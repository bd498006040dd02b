"""The rate at which Octez' rollup node applies signed transfers while it has a backlog."""

import hashlib
import os
import pathlib
import random
import time

from payments import KERNEL, dsn
from tests.lib.sandbox import get

# isort: split
from tests.lib.harness import check, step

ACCOUNTS = 100_000
TRANSFERS = 100_000
ACCOUNTS_PER_CALL = 50


def cpu_seconds(process):
    """Of the process and its children."""
    ticks = 0
    for path in pathlib.Path("/proc").glob("[0-9]*/stat"):
        try:
            fields = path.read_text().rpartition(")")[2].split()
        except OSError:
            continue
        ticks += int(fields[11]) + int(fields[12]) if int(fields[3]) == process.child.pid else 0
    return ticks / os.sysconf("SC_CLK_TCK")


def peak_mib(process):
    status = pathlib.Path(f"/proc/{process.child.pid}/status").read_text(encoding="ascii")
    return int(status.split("VmHWM:")[1].split()[0]) // 1024


def sign(world, calls):
    expires = int(time.time()) + 3600
    return [dsn.Call(world.address, action, nonce, expires, 10**4).signed_by(sender)
            for nonce, (sender, action) in enumerate(calls)]


def order(world, calls):
    """Sends calls of one length to the members as fast as they take them. Returns the pre-block of each."""
    file = world.directory / "calls"
    file.write_bytes(b"".join(calls))
    load = world.cluster.submit([1, 2], "call", "--file", file, "--count", len(calls), "--interval", "0ms",
                                "--window", 100, size=len(calls[0]))
    receipts = load.finish(1800)
    check(len(receipts) == len(calls), f"{len(receipts)} of {len(calls)} calls have a receipt: {load.failed[-2:]}")
    return [receipt.index for receipt in receipts]


def wait_beyond(world, index):
    """Returns the last applied pre-block, once that is a later one."""
    world.l1.wait(lambda: world.node.number("/index") > index, f"Octez applies more than {index}", levels=100)
    return world.node.number("/index")


def transfers(world):
    """100,000 tz1 transfers among 100,000 accounts, in mode reveal. It reports the rollup node's rate."""
    world.prepare("reveal")
    world.originate("--application", "own", installer=True, kernel=KERNEL)
    world.start(member_flags=("--backlog-levels", 0, "--retain-for", world.url))
    node = world.l1.process("operator-run_node")
    accounts = [dsn.TezosSigner(hashlib.sha256(b"%d" % number).digest()) for number in range(ACCOUNTS)]

    groups = (accounts[first:first + ACCOUNTS_PER_CALL] for first in range(0, ACCOUNTS, ACCOUNTS_PER_CALL))
    minted = order(world, sign(world, ((accounts[0], "mint " + " ".join(each.address for each in group))
                                       for group in groups)))
    chance = random.Random(1)
    pairs = [chance.sample(accounts, 2) for _ in range(TRANSFERS)]
    signed = sign(world, ((sender, f"pay 1.5 tez to {receiver.address}") for sender, receiver in pairs))
    wait_beyond(world, max(minted) - 1)
    step(f"{ACCOUNTS} accounts have a balance")

    # The measurement begins at the end of a level, when the members are idle again.
    indexes = order(world, signed)
    first = wait_beyond(world, world.node.number("/index"))
    begun, used, level = time.monotonic(), cpu_seconds(node), get(world.url + "/global/block/head/level")
    count = sum(index > first for index in indexes)
    check(count > 0, "Octez applied the transfers as fast as the members ordered them, so this measures the members")
    applied = first
    while applied < max(indexes):
        applied = wait_beyond(world, applied)
    seconds, busy = time.monotonic() - begun, cpu_seconds(node) - used
    levels = get(world.url + "/global/block/head/level") - level
    step(f"{count} transfers in {seconds:.0f} s and {levels} levels: {count / seconds:.0f} a second; "
         f"the rollup node used {busy / seconds:.2f} cores, or {1000 * busy / count:.2f} ms for each, "
         f"and at most {peak_mib(node)} MiB")

    rollup = dsn.Rollup(*world.sequencers)
    on_octez = dsn.NodeReader(world.url).table("balance")
    for call, pair in chance.sample(list(zip(signed, pairs, strict=True)), 100):
        check(rollup.outcome(dsn.transaction_hash(call), wait=300).ok, "a transfer failed")
        for account in pair:
            ahead = rollup.table("balance").get(account.address, after=max(indexes), wait=300)
            check(ahead and ahead == on_octez.get(account.address), f"{ahead} differs on Octez")
    step("100 sampled transfers were applied, and their balances equal the sequencer's")

"""The part of wrapped_hostile that checks the undo on Octez' storage and outbox."""

import itertools
import struct

from guest_commands import IGNORED, OUTSIDE, REBOOT, call, command, send, store_job, write
from tests.lib.harness import Failure, check, step
from tests.lib.wrapped import NOT_THE_GUESTS, listed

BOOT = "/kernel/boot.wasm"
STEPS_AT = 30  # in a wrapped kernel's file
# Of paths. The wrapper copies a path of up to 231 bytes under its name, and a longer one under its hash.
LENGTHS = 4, 231, 232, 240
# This fits the guest's step limit, but not FEW_STEPS.
WORK, FEW_STEPS = command("WORK", 10**6), 10**6
UNDONE = 0  # in outbox messages that must not leave
LEVEL_MESSAGES_MAX = 256  # a longer list shares no level with its neighbours
ORDERING_TRIES = 10
MEMBER_FLAGS = "--batch-delay-min", "500ms", "--batch-delay-max", "500ms"  # so that `order` fills one batch

numbers = itertools.count(1)


def install(steps):
    """Installs the running kernel with another step limit."""
    return [call("COPY", BOOT, "/next"), call("WRITE", "/next", STEPS_AT, struct.pack("<Q", steps), 8),
            call("MOVE", "/next", BOOT), *REBOOT]


def changes(value):
    """Of names that exist and that do not. The first two of each length exist."""
    return [*(command("NAMES", 4, length, value) for length in LENGTHS), send(UNDONE), call("DELETE", "/tree/a"),
            call("MOVE", "/tree", "/new/tree"), call("COPY", "", "/root"), call("DELETE", "/dsn"),
            write("/kernel/undone"), command("PROBE")]


def order(guest, transactions):
    """Returns the receipts. The transactions are nearly always in one pre-block, and in this order."""
    file = guest.world.directory / "transactions"
    file.write_bytes(b"".join(transactions))
    receipts = guest.world.cluster.submit([1], "list", "--file", file, "--count", len(transactions), "--interval",
                                          "50ms", "--window", len(transactions), size=len(transactions[0])).finish()
    check(len(receipts) == len(transactions), f"{len(receipts)} of {len(transactions)} transactions have a receipt")
    guest.wait_finished(max(receipt.index for receipt in receipts))
    return [{"index": receipt.index, "position": receipt.position}
            for receipt in sorted(receipts, key=lambda receipt: receipt.transaction)]


def drop_between_others(guest, what, messages, **added):
    """The messages are one transaction. It leaves nothing, and its two neighbours are applied once."""
    def storage():
        found = guest.storage() | guest.storage("/dsn/guest") | guest.storage("/kernel") | guest.storage("/dsn/undo")
        found |= guest.storage("/dsn/redo")
        return {path: value for path, value in found.items() if path != "/state"}

    def neighbour(number):
        own = [write(f"/tree/user{number}"), send(number), WORK]
        return listed(*own, *[IGNORED] * (len(messages) - len(own)))

    for _ in range(ORDERING_TRIES):
        before, since, users = storage(), guest.level() + 1, [next(numbers), next(numbers)]
        with guest.expecting(what, messages=2 * len(messages), dropped=1, traps=None, undone=None, real_traps=None):
            start = guest.counts()
            receipts = order(guest, [neighbour(users[0]), listed(*messages), neighbour(users[1])])
        differing = storage().items() ^ (before | {f"/tree/user{n}": b"value".hex() for n in users}).items()
        check(not differing, f"{what}: the undo left {sorted({path for path, _ in differing})}")
        places = [(receipt["index"], receipt["position"]) for receipt in receipts]
        wanted = users if places[0] < places[2] else users[::-1]
        check((sent := guest.outbox(since)) == wanted, f"{what}: the outbox has {sent}, expected {wanted}")
        for receipt, is_dropped in zip(receipts, (False, True, False), strict=True):
            guest.check_fate(receipt, has_read=not is_dropped, dropped=is_dropped)
        if len(messages) > LEVEL_MESSAGES_MAX or places == [(places[0][0], position) for position in range(3)]:
            found = {name: guest.counts()[name] - start[name] for name in added}
            check(found == added, f"{what}: {found}, expected {added}")
            return
    raise Failure(f"{what}: the three transactions never shared a pre-block in their order")


def check_long_lists(guest):
    """After 256 messages, more than half of a level's outbox is used, so these lists go on in a second level."""
    def long_list(sent):
        return [*map(send, sent[:60]), *[command("PROBE")] * 200, *map(send, sent[60:])]

    since, levels = guest.level() + 1, guest.progress("levels")
    messages = long_list(sent := [next(numbers) for _ in range(120)])
    with guest.expecting(f"a list of {len(messages)} messages", messages=len(messages)):
        guest.submit(messages)
    check((found := guest.progress("levels") - levels) == 2, f"the list took {found} levels, expected 2")
    check((found := guest.outbox(since)) == sent, f"the outbox has {found}, expected {sent}")
    drop_between_others(guest, "a loop in the second level of such a list",
                        [*changes(2), *long_list([UNDONE] * 110), command("LOOP")], undone=2, real_traps=0)


def check_long_levels(guest):
    """Each list needs more runs than an L1 level has. No L1 block shows a part of it."""
    def check_blocks(since, paths):
        levels = range(since, guest.level() + 1)
        hiding = [level for level in levels if guest.node.durable("subkeys", "/dsn/redo", level)]
        check(hiding, "no L1 block ended inside the guest's level")
        for level, path in itertools.product(hiding, paths):
            found, wanted = guest.node.value(path, level), guest.node.value(path, since - 1)
            check(found == wanted, f"L1's level {level} has {found} at {path}, expected {wanted}")

    paths = ["/tree/a", "/new/tree/b/c", "/job", *(path for path in guest.storage() if len(path) in LENGTHS)]
    since = guest.level() + 1
    drop_between_others(guest, "writes, an upgrade, 1,000 reboots and a loop",
                        [*changes(2), *install(10**9), store_job("REBOOTS", 998, 0), command("LOOP")], undone=3)
    check_blocks(since, paths)

    since, before = guest.level() + 1, guest.storage()
    messages = [command("NAMES", 2, max(LENGTHS), 5), call("MOVE", "/tree", "/new/tree"), store_job("REBOOTS", 999, 0),
                call("MOVE", "/new/tree", "/tree")]
    with guest.expecting("writes and 1,000 reboots", messages=len(messages)):
        guest.submit(messages)
    check_blocks(since, paths)
    changed = {path: value for path, value in guest.storage().items() ^ before.items() if path != "/state"}
    check(all(len(path) == max(LENGTHS) for path in changed) and len(changed) == 2, f"the list changed {changed}")


def check_undo(guest):
    """Three levels are undone: the transaction with the neighbour before it, then alone, and the probe."""
    guest.submit([*(command("NAMES", 2, length, 1) for length in LENGTHS), write("/tree/a"), write("/tree/b/c")])
    longest = [path for path in guest.storage() if len(path) == max(LENGTHS)]
    check(len(longest) == 2, f"the longest paths are {longest}")
    two_runs = [*changes(2), *REBOOT, *changes(3)]
    drop_between_others(guest, "writes, outbox messages, a reboot and a loop", [*two_runs, command("LOOP")],
                        undone=3, real_traps=0)
    drop_between_others(guest, "an upgrade, and work beyond the new kernel's limit",
                        [*changes(2), *install(FEW_STEPS), WORK], undone=3, real_traps=0)
    check_long_levels(guest)
    check_long_lists(guest)
    drop_between_others(guest, "writes, an upgrade and an access out of bounds",
                        [*changes(2), *install(10**9), *changes(3), command("ASK_REBOOT"), OUTSIDE, IGNORED],
                        undone=3, real_traps=2)


def check_root(guest):
    """The guest sees its own names in the root, and Tezos' /kernel and /readonly. It has written to /dsn before."""
    guest.submit([write("/listing")])
    before = guest.storage()
    names = {path.split("/")[1] for path in before} | set(NOT_THE_GUESTS)
    for what, changing in ("with /dsn", []), ("without /dsn", [call("MOVE", "/dsn", "/listing/dsn")]):
        guest.submit([*changing, command("LIST_ROOT"), call("LIST_SIZE", "", kind="OWN_CALL")])
        found = struct.unpack("<IIi", bytes.fromhex(guest.node.value("/listing") + guest.node.value("/own/result")))
        count = len(names)
        check(found == (count, sum("".join(names).encode()), count), f"{what}, the root {names} is listed as {found}")
        names = names - {"dsn"} | {"own"}

    guest.submit([call("MOVE", "/listing/dsn", "/dsn"), call("COPY", "", "/root")])
    copy = {path.removeprefix("/root"): value for path, value in guest.node.tree("/root").items()}
    check(copy.pop(BOOT) == copy.pop("/readonly" + BOOT) == guest.node.value(BOOT), "the copy has another kernel")
    own = {path.removeprefix("/dsn/guest"): value for path, value in guest.storage("/dsn/guest").items()}
    own |= {path: value for path, value in guest.storage().items() if not path.startswith("/root/")}
    differing = {path for path, _ in copy.items() ^ own.items()} - {"/state"}
    check(differing == {"/readonly/wasm_version", "/readonly/kernel/env/reboot_counter"},
          f"the copy of the root differs at {differing}")
    guest.compare()
    guest.submit([call("DELETE", "/root")])
    step(f"the guest has listed and copied a root of {len(names) + 1} names")


def check_upgrade(guest):
    """Without a limit behind them, the messages that check_undo uses do install a kernel."""
    guest.submit([*install(10**9), command("PROBE")])
    check(guest.progress("steps") == 10**9, "the new kernel does not run")
    guest.compare()

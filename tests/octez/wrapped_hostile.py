"""A wrapped guest on Octez that traps, that lists keys, and whose code a staker disputes."""

from guest import ARCHIVE, Guest
from guest_commands import MEMORY_BYTES, OUTSIDE, WRAPS, call, command, write
from liar import TICKS_PER_RUN, Liar
from tests.lib.harness import check, step
from tests.lib.sandbox import get, request
from wrapped import send_direct
from wrapped_undo import MEMBER_FLAGS, check_root, check_undo, check_upgrade

WILD = WRAPS, WRAPS + 70000, 2**32 - 1, 2**31, 2**31 - 1, MEMORY_BYTES, MEMORY_BYTES - 1
DSN_KEYS = ("/kernel", "/readonly/wasm_version", "/dsn/authorities", "/dsn/settings", "/dsn/bridge", "/dsn/epoch",
            "/dsn/fault", "/dsn/chains")

TRAPS = {
    "unreachable": command("TRAP"),
    "a division by zero": command("DIVIDE", 1, 0),
    "a division that overflows": command("DIVIDE", 2**31, 2**32 - 1),
    "a call of a null pointer": command("INDIRECT", 0),
    "a call with the wrong type": command("INDIRECT", 1, 1),
    "a call beyond the table": command("INDIRECT", 2),
    "a fill that wraps": command("FILL", WRAPS, 200000),
    "a fill of 4 GiB": command("FILL", 0, 2**32 - 1),
    "a fill across the end": command("FILL", MEMORY_BYTES - 3, 4),
    "a copy to an address that wraps": command("COPY", WRAPS + 65536, 0, 60000),
    "a copy from an address that wraps": command("COPY", 0, WRAPS + 65536, 16),
}
LIMITS = {
    "a loop": command("LOOP"),
    "endless recursion": command("RECURSE"),
    "a reveal with a capacity of 4 GiB": call("METADATA", 0, 2**32 - 1),
}
HARMLESS = (command("INDIRECT", 1), command("STORE", MEMORY_BYTES - 4), command("FILL", MEMORY_BYTES - 4, 4),
            command("FILL", MEMORY_BYTES, 0), call("WRITE", "/empty", 0, MEMORY_BYTES, 0),
            call("READ", "/state", 0, MEMORY_BYTES, 0))


def wild_calls(values, kind="CALL"):
    """Each has one argument out of range. None traps, and none reads a message."""
    calls = (("READ_INPUT", 2, b"", b"", 8), ("WRITE_OUTPUT", 2, b"", 2), ("HAS", 2, b"/a", 2),
             ("LIST_SIZE", 2, b"/a", 2), ("WRITE", 5, b"/a", 2, 0, b"", 2), ("READ", 5, b"/a", 2, 0, b"", 2),
             ("NTH_KEY", 4, b"/a", 2, 0, b"", 2), ("HASH", 3, b"/a", 2, b"", 32), ("CREATE", 2, b"/b", 2, 2),
             ("COPY", 4, b"/a", 2, b"/c", 2), ("MOVE", 4, b"/c", 2, b"/d", 2), ("DELETE", 2, b"/d", 2),
             ("METADATA", 1, b"", 24))
    return [call("WRITE", "/a", 0, b"value", 5, kind=kind),
            *(call(function, *arguments[:n], wild, *arguments[n + 1:], kind=kind)
              for function, count, *arguments in calls for n in range(count) for wild in values)]


def writes_to_dsn():
    paths = ("/dsn", "/dsn/wrapper", "/dsn/authorities/0", "/dsn/state/cursor", "/dsn/guest/kernel/env/reboot",
             "/kernel", "/kernel/boot.wasm", "/kernel/env/other", "/readonly", "/readonly/wasm_version",
             "/readonly/kernel/boot.wasm", "/dsn/", "/", "")
    return [each for path in paths
            for each in (call("HAS", path), call("DELETE", path), call("CREATE", path, 3), call("COPY", "/state", path),
                         call("MOVE", path, "/moved"), write(path), call("LIST_SIZE", path))]


def survive(traps):
    """The guest asks for a reboot before each trap, and then reads the flags that the trap has set."""
    return [each for trap in traps for each in (command("ASK_REBOOT"), trap, command("PROBE"))]


def read_past_traps(guest, direct, path, **added):
    """Sends direct messages of one block, and then one that writes `path`. The first trap is out of bounds."""
    before = guest.progress("traps")
    with guest.expecting(f"{len(direct)} direct messages", **added):
        send_direct(guest.world, [*direct, write(path)])
        guest.l1.wait(lambda: guest.node.value(path), "the guest reads the direct message behind the traps", 100)
    level = guest.level()
    while guest.progress("traps", level - 1) > before:
        level -= 1
    check(guest.progress("traps", level) == before + 1, "the guest ran again in the L1 level of the trap")


def wrapped_hostile(world):
    """A guest traps, writes to DSN's paths, and has levels undone. Only an access out of bounds ends Wasmer's run."""
    world.prepare("inbox")
    guest = Guest(world, steps=10**8, member_flags=MEMBER_FLAGS, node_flags=ARCHIVE)
    guest.submit([command("PROBE")])
    before = {key: world.node.tree(key) for key in DSN_KEYS}
    check(all(before.values()), f"a key of DSN is missing: {[key for key in before if not before[key]]}")

    def strike(what, messages, unread=0, **added):
        with guest.expecting(what, messages=len(messages) - unread, **added):
            guest.submit(messages)
        guest.check_fate(guest.answer["receipt"], has_read=unread == 0, dropped=unread == len(messages))

    def drop(what, messages, **added):
        """The probe is undone too."""
        strike(what, messages, unread=len(messages), traps=1, undone=2, dropped=1, **added)

    strike("accesses at the end of the memory", HARMLESS)
    strike(f"{len(TRAPS)} kinds of trap", survive(TRAPS.values()), traps=len(TRAPS))
    strike("a trap without a reboot", [command("TRAP"), write("/lost")], unread=1, traps=1)
    for what, limit in LIMITS.items():
        drop(what, [write("/lost"), *survive([limit])])
    strike("wild arguments of host calls", wild_calls(WILD))
    strike("writes that are too long", [call("WRITE", path, 0, source, 2049) for path in ("/a", "/readonly/a", "")
                                        for source in (0, MEMORY_BYTES)])
    strike("writes to DSN's paths", writes_to_dsn())
    check_root(guest)
    check_undo(guest)
    strike("a store across the end", [command("STORE", MEMORY_BYTES - 3), write("/lost")], 1, traps=1, real_traps=1)
    drop("a store that wraps, with a reboot inside a list", [write("/lost"), *survive([OUTSIDE])], real_traps=1)

    # Each trap comes after another message of its level, so it is undone and happens again alone.
    kinds = 1 + len(TRAPS)
    read_past_traps(guest, survive([OUTSIDE, *TRAPS.values()]), "/after_reboots", messages=3 * kinds + 1,
                    traps=2 * kinds, undone=kinds, real_traps=2)
    # Each is the first of its level. A trap then stays, and a limit is reached again under the limits of one message.
    read_past_traps(guest, [OUTSIDE, command("TRAP"), command("LOOP"), command("RECURSE")], "/after_levels", messages=3,
                    traps=6, undone=6, dropped_items=2, real_traps=1)
    strike("a later level", [command("PROBE"), write("/later")])

    guest.compare()
    check(world.node.value("/later") and world.node.value("/dsn/guest/dsn/wrapper"), "a write of the guest is lost")
    check(not world.node.value("/lost"), "a write stays that was undone, or that the guest never read")
    for key, tree in before.items():
        check(world.node.tree(key) == tree, f"{key} has changed")
    check_upgrade(guest)


def wrapped_key_order(world):
    """Octez' order of keys depends on its cache. A sequencer whose guest saw another order stops being ready."""
    world.prepare("inbox")
    guest = Guest(world, steps=10**8)
    few, many = ["0", ""], ["-", ".", "0", "9z", "", "A", "Z", "_", "a", "aa", "b"]

    def create(path, names):
        return [write(f"{path}/{name}".rstrip("/")) for name in reversed(names)]

    def list_to(target, path, count):
        return [each for n in range(count)
                for each in (call("NTH_KEY", path, n, b"", 8, kind="OWN_CALL"),
                             call("COPY", "/own/result/text", f"{target}/{n}"))]

    def listed(value, target, path, count):
        return [bytes.fromhex(value(f"{target}/{n}"))[len(path):].rstrip(b"\0").decode() for n in range(count)]

    guest.submit(create("/few", few) + create("/many", many) + list_to("/new", "/many", len(many)))
    order = listed(world.node.value, "/new", "/many", len(many))
    check(order == many, f"Octez lists keys of the same L1 level as {order}")
    guest.submit(list_to("/two", "/few", len(few)))
    order = listed(world.node.value, "/two", "/few", len(few))
    check(order == few, f"Octez lists two keys of an earlier level as {order}")
    guest.compare()
    check(request(guest.url + "/readyz")[0] == 200, "the sequencer is not ready before it differs")

    level = guest.submit(list_to("/old", "/many", len(many)))
    order = listed(world.node.value, "/old", "/many", len(many))
    check(order != many and sorted(order) == sorted(many), f"Octez lists keys of an earlier level as {order}")
    step(f"Octez lists the same keys as {many}, and later as {order}")

    def is_refusing():
        levels = guest.level() - level  # read first, so that a slow test adds none
        status, answer = request(guest.url + "/readyz")
        check(status != 200 or levels < 5, f"the sequencer is ready {levels} levels after it differed")
        return status == 503 and "the digest of results differs" in str(answer)

    world.l1.wait(is_refusing, lambda: f"the sequencer names the cause: {request(guest.url + '/readyz')}")
    step(f"the sequencer is not ready {guest.level() - level} levels after it differed")
    world.l1.wait(lambda: request(f"{guest.url}/v1/state?path=/old/0")[0] == 200, "the sequencer has copied the state")
    check(listed(guest.optimistic, "/old", "/many", len(many)) == order, "the sequencer keeps its own result")


def wrapped_refutation(world):
    """A second staker disputes a step in a loop of the guest, and loses its bond by a proof of that step."""
    depth, tick = 500, 5 * 10**6
    world.prepare("inbox")
    liar = Liar(world)
    guest = Guest(world, steps=2 * 10**6)
    level = guest.submit([command("DEEP_LOOP", depth)])
    check(guest.progress("dropped") == 1, "the guest did not reach its step limit")
    runs = int(get(f"{world.node.url}/global/block/{level}")["num_ticks"]) // TICKS_PER_RUN
    values = liar.lose_at(level, runs - 3, tick)  # an empty level and a probe follow the loop's run

    # The wrapper does not recurse, and the guest's loop calls nothing. A few frames lead from the wrapper to the loop.
    frames = [int.from_bytes(value, "big") for path, value in values.items()
              if path.endswith(("/step_kont/value/rst/length", "/step_kont/value/frames-stack/length"))]
    check(len(frames) == 1 and depth <= frames[0] < depth + 10, f"the step is not in the guest's loop: {values}")
    step(f"the proof shows {frames[0]} frames, of which {depth} are the guest's recursion")
    guest.submit([write("/later")])
    guest.compare()
    world.wait_cemented(level)

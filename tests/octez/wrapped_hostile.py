"""A wrapped guest on Octez that traps, that lists keys, and whose code a staker disputes."""

import struct

from guest_commands import GUEST, MEMORY_BYTES, call, command, one_level, write
from liar import TICKS_PER_RUN, Liar
from tests.lib.harness import check, step
from tests.lib.sandbox import get, request
from tests.lib.web import ask
from tests.lib.wrapped import read_tree
from wrapped import send_direct, submit

# Added to the guest's memory, this address would wrap around to the start of the wrapper's.
WRAPS = 2**32 - 28 * 65536
WILD = WRAPS, WRAPS + 70000, 2**32 - 1, 2**31, 2**31 - 1, MEMORY_BYTES, MEMORY_BYTES - 1
DSN_KEYS = ("/kernel", "/readonly/wasm_version", "/dsn/authorities", "/dsn/settings", "/dsn/bridge", "/dsn/epoch",
            "/dsn/fault", "/dsn/chains")
# Octez logs this error whenever Wasmer fails. The interpreter then runs the rest of the L1 level.
FALLBACK = "Fast execution panicked"

TRAPS = {
    "unreachable": command("TRAP"),
    "a division by zero": command("DIVIDE", 1, 0),
    "a division that overflows": command("DIVIDE", 2**31, 2**32 - 1),
    "a call of a null pointer": command("INDIRECT", 0),
    "a call with the wrong type": command("INDIRECT", 1, 1),
    "a call beyond the table": command("INDIRECT", 2),
    "endless recursion": command("RECURSE"),
    "a fill that wraps": command("FILL", WRAPS, 200000),
    "a fill of 4 GiB": command("FILL", 0, 2**32 - 1),
    "a fill across the end": command("FILL", MEMORY_BYTES - 3, 4),
    "a copy to an address that wraps": command("COPY", WRAPS + 65536, 0, 60000),
    "a copy from an address that wraps": command("COPY", 0, WRAPS + 65536, 16),
    "a reveal with a capacity of 4 GiB": call("METADATA", 0, 2**32 - 1),
}
HARMLESS = (command("INDIRECT", 1), command("STORE", MEMORY_BYTES - 4), command("FILL", MEMORY_BYTES - 4, 4),
            command("FILL", MEMORY_BYTES, 0), call("WRITE", "/empty", 0, MEMORY_BYTES, 0),
            call("READ", "/state", 0, MEMORY_BYTES, 0))


class Guest:
    """Starts the rollup, and follows its guest on Octez and in the sequencer."""

    def __init__(self, world, steps):
        self.world, self.node, self.l1 = world, world.node, world.l1
        kernel = world.directory / "wrapped.wasm"
        world.dsn("kernel", "wrap", world.build / GUEST, "--steps", steps, "-o", kernel)
        world.operator.settings["ROLLUP_TYPE"] = "bytes"
        world.originate(installer=True, kernel=kernel)
        world.start(member_flags=("--bridge-node-url", world.url))
        (self.url,) = world.sequencers

    def submit(self, messages):
        """Returns the L1 level in which Octez finished them."""
        self.answer = submit(self.world, self.url, one_level(messages))
        self.index = self.answer["preblock"]
        self.l1.wait(lambda: self.node.number("/dsn/index") >= self.index, f"Octez runs pre-block {self.index}", 100)
        level = self.level()
        while self.node.number("/dsn/index", level - 1) >= self.index:
            level -= 1
        return level

    def level(self):
        return get(self.node.url + "/global/block/head/level")

    def traps(self, block="head"):
        """From struct wrapped_progress."""
        return struct.unpack_from("<Q", bytes.fromhex(self.node.value("/dsn/wrapper", block)), 112)[0]

    def externals(self):
        """From struct guest_state."""
        return struct.unpack_from("<I", bytes.fromhex(self.node.value("/state")), 24)[0]

    def fallbacks(self):
        return (self.world.directory / "operator-run_node.log").read_text().count(FALLBACK)

    def optimistic(self, path):
        return get(f"{self.url}/v1/state?path={path}")["value"]

    def compare(self):
        """The guest's /state has a hash of the results of all its calls."""
        def is_final():
            rollup = get(self.url + "/v1/rollup")
            return rollup and rollup["final_check"] == "digest" and rollup["finalized"] >= self.index

        self.l1.wait(is_final, lambda: f"the digest of pre-block {self.index} is final: {ask(self.url + '/readyz')}")
        check(get(self.url + "/status")["divergences_total"] == 0, "the optimistic state diverged")
        count = 0
        for root in "", "/dsn/guest":
            real = read_tree(lambda path: self.node.durable("subkeys", path), self.node.value, root)
            ours = read_tree(lambda path: get(f"{self.url}/state/subkeys?path={path or '/'}"), self.optimistic, root)
            check(real == ours, f"the storage differs: {sorted(real.items() ^ ours.items())[:4]}")
            count += len(real)
        step(f"{count} values of the guest equal the sequencer's")


def wild_calls(values):
    """Each has one argument out of range. None traps, and none reads a message."""
    calls = (("READ_INPUT", 2, b"", b"", 8), ("WRITE_OUTPUT", 2, b"", 2), ("HAS", 2, b"/a", 2),
             ("LIST_SIZE", 2, b"/a", 2), ("WRITE", 5, b"/a", 2, 0, b"", 2), ("READ", 5, b"/a", 2, 0, b"", 2),
             ("NTH_KEY", 4, b"/a", 2, 0, b"", 2), ("HASH", 3, b"/a", 2, b"", 32), ("CREATE", 2, b"/b", 2, 2),
             ("COPY", 4, b"/a", 2, b"/c", 2), ("MOVE", 4, b"/c", 2, b"/d", 2), ("DELETE", 2, b"/d", 2),
             ("METADATA", 1, b"", 24))
    return [write("/a"), *(call(function, *arguments[:n], wild, *arguments[n + 1:])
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


def read_past_traps(guest, messages, traps, path):
    """Sends direct messages of one block, and then one that writes `path`. The first trap is out of bounds."""
    before, fallbacks = guest.traps(), guest.fallbacks()
    send_direct(guest.world, [*messages, write(path)])
    guest.l1.wait(lambda: guest.node.value(path), "the guest reads the direct message behind the traps", 100)
    added = guest.traps() - before, guest.fallbacks() - fallbacks
    check(added == (traps, 1), f"{path}: {added} traps and fallbacks, expected {traps} and 1")
    level = guest.level()
    while guest.traps(level - 1) > before:
        level -= 1
    check(guest.traps(level) == before + 1, "the guest ran again in the L1 level of the fallback")
    step(f"the guest has read a direct message behind {traps} that trap")


def wrapped_hostile(world):
    """A guest traps, loops and writes to DSN's paths. Only its accesses out of bounds make Octez leave Wasmer."""
    world.prepare("inbox")
    guest = Guest(world, steps=10**8)
    guest.submit([command("PROBE")])
    before = {key: world.node.tree(key) for key in DSN_KEYS}
    check(all(before.values()), f"a key of DSN is missing: {[key for key in before if not before[key]]}")

    def strike(what, messages, traps=0, fallbacks=0, unread=0):
        def counts():
            return {"traps": guest.traps(), "fallbacks": guest.fallbacks(), "messages": guest.externals()}

        start = counts()
        guest.submit(messages)
        added = {name: count - start[name] for name, count in counts().items()}
        expected = {"traps": traps, "fallbacks": fallbacks, "messages": len(messages) + 1 - unread}
        check(added == expected, f"{what}: {added}, expected {expected}")
        check(not guest.answer["has_run"] or guest.answer["has_read"] == (unread == 0), f"{what}: {guest.answer}")
        step(f"{what}: {added}")

    strike("accesses at the end of the memory", HARMLESS)
    strike(f"{len(TRAPS)} kinds of trap", survive(TRAPS.values()), traps=len(TRAPS))
    strike("a trap without a reboot", [command("TRAP"), write("/lost")], traps=1, unread=2)
    strike("a loop", [command("ASK_REBOOT"), command("LOOP"), write("/lost")], traps=1, unread=2)
    for values in WILD[:4], WILD[4:]:  # a list has at most 256 messages
        strike("wild arguments of host calls", wild_calls(values))
    strike("writes to DSN's paths", writes_to_dsn())
    strike("a store across the end", [command("STORE", MEMORY_BYTES - 3), write("/lost")], 1, fallbacks=1, unread=2)
    outside = command("STORE", WRAPS + 70000)
    strike("a store that wraps, which ends a list despite a reboot", survive([outside]), 1, fallbacks=1, unread=2)
    # The interpreter repeats the whole run, so its answers to these calls must equal the sequencer's too.
    strike("wild arguments, and that store", [*wild_calls(WILD[1:]), outside], 1, fallbacks=1, unread=1)
    read_past_traps(guest, survive([outside, *TRAPS.values()]), 1 + len(TRAPS), "/after_reboots")
    read_past_traps(guest, [outside, command("TRAP"), command("LOOP"), command("RECURSE")], 4, "/after_levels")
    strike("a later level", [command("PROBE"), write("/later")])

    guest.compare()
    check(world.node.value("/later") and world.node.value("/dsn/guest/dsn/wrapper"), "a write of the guest is lost")
    for key, tree in before.items():
        check(world.node.tree(key) == tree, f"{key} has changed")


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
    check(guest.traps() == 1, "the guest did not reach its step limit")
    runs = int(get(f"{world.node.url}/global/block/{level}")["num_ticks"]) // TICKS_PER_RUN
    values = liar.lose_at(level, runs - 2, tick)  # the last run is the empty level that follows a limit

    # The wrapper does not recurse, and the guest's loop calls nothing. A few frames lead from the wrapper to the loop.
    frames = [int.from_bytes(value, "big") for path, value in values.items()
              if path.endswith(("/step_kont/value/rst/length", "/step_kont/value/frames-stack/length"))]
    check(len(frames) == 1 and depth <= frames[0] < depth + 10, f"the step is not in the guest's loop: {values}")
    step(f"the proof shows {frames[0]} frames, of which {depth} are the guest's recursion")
    guest.submit([write("/later")])
    guest.compare()
    world.wait_cemented(level)

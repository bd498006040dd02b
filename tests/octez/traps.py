"""The same bare kernel on Octez and on dsn-rollup: the codes of host calls, and each way in which a run can fail."""

import re

from deployment import Deployment, RollupNode
from guest import FALLBACK, TRAP
from guest_commands import CALLS, GUEST, MEMORY_BYTES, call, command, write
from inbox_rules import post
from tests.lib.harness import Process, check, step
from tests.lib.sandbox import get, request
from wrapped_hostile import WILD, wild_calls

FLAG = "--slow-vm-fallback"
BOOT, STUCK, UPGRADE_ERROR = "/kernel/boot.wasm", "/readonly/kernel/env/stuck", "/readonly/kernel/env/upgrade_error"
CALLS_PER_OPERATION = 140
OUTSIDE = 2 * MEMORY_BYTES

TRAPS = {
    "unreachable": command("TRAP"),
    "a store out of bounds": command("STORE", OUTSIDE),
    "a fill out of bounds": command("FILL", MEMORY_BYTES - 3, 4),
    "a division by zero": command("DIVIDE", 1, 0),
    "a call with the wrong type": command("INDIRECT", 1, 1),
}
OVERFLOW = command("DIVIDE", 2**31, 2**32 - 1)
FATAL = {
    "a call of a null pointer": command("INDIRECT", 0),
    "a call beyond the table": command("INDIRECT", 2),
    "endless recursion": command("RECURSE"),
}
# The interpreter raises an exception that the node does not catch, so the node repeats the level without end.
HUGE_REVEAL = call("METADATA", 0, 2**32 - 1)


class Pair:
    """A new rollup with a node of Octez, and a dsn-rollup. Both have the same kernel and flags."""

    def __init__(self, world: Deployment, *flags: str) -> None:
        self.l1, kernel = world.l1, world.build / GUEST
        self.nodes = self.octez, self.ours = RollupNode(), RollupNode()
        name = f"rollup-{self.octez.port}"
        said = self.l1.client("--wait", 1, "originate", "smart", "rollup", name, "from", "user", "of", "kind",
                              "wasm_2_0_0", "of", "type", "bytes", "with", "kernel", kernel.read_bytes().hex(),
                              "--burn-cap", 10)
        self.real = self.l1.spawn(name, "octez-smart-rollup-node", "--base-dir", self.l1.wallet, "--endpoint",
                                  self.l1.url, "run", "observer", "for", re.findall(r"sr1\w+", said)[0], "with",
                                  "operators", "--data-dir", world.directory / name, "--rpc-addr", "127.0.0.1",
                                  "--rpc-port", self.octez.port, *flags)
        self.twin = self.l1.spawn(f"{name}-twin", world.build / "rollup-kernel/dsn-rollup", "--kernel", kernel,
                                  "--block-time", "300ms", "--data-dir", world.directory / f"{name}-twin",
                                  "--rpc-port", self.ours.port, *flags)
        self.l1.wait(lambda: all(node.value("/state") for node in self.nodes), "both nodes run the kernel", 40)

    def send(self, *messages: bytes) -> None:
        answer = request(self.ours.url + "/local/batcher/injection", [message.hex() for message in messages])
        check(answer[0] == 200, f"dsn-rollup refuses the messages: {answer}")
        post(self.l1, "user", *messages)

    def run(self, mark: str, *messages: bytes) -> list[int]:
        """Writes `mark` first. Returns the level in which each node ran the messages."""
        self.send(write(mark), *messages)
        return [self.level_of(node, mark) for node in self.nodes]

    def level_of(self, node: RollupNode, mark: str) -> int:
        self.l1.wait(lambda: node.value(mark), f"{node.url} has {mark}", 40)
        level: int = get(node.url + "/global/block/head/level")
        while node.value(mark, level - 1):
            level -= 1
        return level

    def logged(self, words: str) -> int:
        return self.real.log.read_text().count(words)

    def expect_exits(self, what: str, processes: list[Process], *messages: bytes) -> None:
        for process in processes:
            self.l1.processes.remove(process)
        try:
            self.send(*messages)
            self.l1.wait(lambda: not any(process.is_alive() for process in processes), f"a node exits at {what}")
        finally:
            for process in processes:
                process.kill()


def check_trap(pair: Pair, what: str, mark: str, message: bytes) -> None:
    for node, level in zip(pair.nodes, pair.run(mark, message, write("/unread")), strict=True):
        check(node.value(STUCK, level) == "", f"{node.url}: {what} has not set the stuck flag")
        check(not node.value("/unread"), f"{node.url}: the kernel has read on after {what}")


def check_codes(pair: Pair, root: str, is_interpreted: bool) -> None:
    sized = [call("WRITE", path, 0, source, size, kind="OWN_CALL") for path in ("/a", "/readonly/a", "", "/a//")
             for source in (0, OUTSIDE) for size in (0, 2048, 2049)]
    empty = [call(function, OUTSIDE, 0, kind="OWN_CALL") for function in ("HAS", "DELETE", "WRITE_OUTPUT")]
    calls = [*wild_calls(WILD, "OWN_CALL"), *sized, *empty]
    last = [OVERFLOW] if is_interpreted else []
    if is_interpreted:  # where a reveal into a buffer outside the memory raises an exception in Octez' node
        calls = [made for made in calls if CALLS[made[2]] != "METADATA"]
    recorded = [each for n, made in enumerate(calls) for each in (made, call("COPY", "/own/result", f"{root}/{n}"))]
    for first in range(0, len(recorded), 2 * CALLS_PER_OPERATION):
        pair.run(f"{root}_{first}", *recorded[first:first + 2 * CALLS_PER_OPERATION], *last)
    real, ours = ({item["key"]: item["value"] for item in node.durable("values", root)} for node in pair.nodes)
    check(len(real) == len(calls), f"Octez has {len(real)} results of {len(calls)} calls")
    check(real == ours, f"the results differ: {[(n, real[n], ours.get(n)) for n in real if real[n] != ours.get(n)]}")


def check_without_fallback(world: Deployment) -> None:
    pair = Pair(world)
    versions = [node.value("/readonly/wasm_version") for node in pair.nodes]
    check(versions[0] == versions[1], f"the versions differ: {versions}")
    check_codes(pair, "/fast", is_interpreted=False)
    for n, (what, message) in enumerate(TRAPS.items()):
        check_trap(pair, what, f"/trap{n}", message)
    check(pair.logged(TRAP) == len(TRAPS), f"Octez has logged {pair.logged(TRAP)} traps")
    pair.expect_exits("a division that overflows", [pair.real, pair.twin], OVERFLOW)
    step(f"without {FLAG}: equal codes, {len(TRAPS)} kinds of trap, and both exit at a division that overflows")


def check_with_fallback(world: Deployment) -> None:
    pair = Pair(world, FLAG)
    check_trap(pair, "a division that overflows", "/overflow", OVERFLOW)
    check(pair.logged(FALLBACK) == 1, f"Octez has logged {pair.logged(FALLBACK)} fallbacks")
    check_codes(pair, "/slow", is_interpreted=True)
    kernel = pair.octez.value(BOOT)
    for n, broken in enumerate((b"no kernel", (world.build / "tests/kernel/refused_no_start.wasm").read_bytes())):
        writes = [call("WRITE", BOOT, at, broken[at:at + 32], len(broken[at:at + 32]))
                  for at in range(0, len(broken), 32)]
        levels = pair.run(f"/upgrade{n}", call("DELETE", BOOT), *writes, command("ASK_REBOOT"))
        for node, level in zip(pair.nodes, levels, strict=True):
            check(node.value(UPGRADE_ERROR, level) == "" and node.value(BOOT, level) == kernel,
                  f"{node.url}: the kernel has not come back after an upgrade to {broken!r}")
    step(f"with {FLAG}: equal codes in the interpreter, an overflow is a trap, and two broken upgrades are undone")
    pair.l1.stop(pair.real)
    pair.l1.stop(pair.twin)


def stop_for_good(world: Deployment, what: str, message: bytes) -> Pair:
    pair = Pair(world, FLAG)
    pair.expect_exits(what, [pair.twin], message)
    check("for good" in pair.twin.log.read_text(), f"dsn-rollup exits at {what} with {pair.twin.tail()}")
    return pair


def check_fatal(world: Deployment, what: str, message: bytes) -> None:
    pair = stop_for_good(world, what, message)
    post(world.l1, "user", write("/later"))
    level = world.l1.level()
    world.l1.wait(lambda: (get(pair.octez.url + "/global/block/head/level") or 0) > level, "Octez goes on", 100)
    check(pair.logged(FALLBACK) == 1 and not pair.octez.value("/later"), f"the rollup has survived {what}")
    step(f"after {what}, the rollup reads no further message")
    world.l1.stop(pair.real)


def traps(world: Deployment) -> None:
    """A bare kernel gets dsn-rollup's error codes, and fails in each way, with and without --slow-vm-fallback."""
    world.l1.start(dal=False)
    check_without_fallback(world)
    check_with_fallback(world)
    for what, message in FATAL.items():
        check_fatal(world, what, message)
    pair = stop_for_good(world, "a reveal with a capacity of 4 GiB", HUGE_REVEAL)
    world.l1.wait(lambda: pair.logged("Fatal daemon error") >= 2, "Octez fails twice at the reveal")
    step("Octez cannot get past a reveal with a capacity of 4 GiB")

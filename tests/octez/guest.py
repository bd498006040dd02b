"""tests/kernel/wrap/guest.c as a wrapped kernel, on Octez and in the sequencer."""

import contextlib
import re
import struct

from guest_commands import GUEST
from tests.lib.harness import check, step
from tests.lib.sandbox import get
from tests.lib.web import ask
from tests.lib.wrapped import listed, read_tree
from wrapped import submit

# Octez logs this error whenever Wasmer fails. The interpreter then runs the rest of the L1 level.
FALLBACK = "Fast execution panicked"
TRAP = "Fast execution returned the WASM trap"
ARCHIVE = "--history-mode", "archive"  # for checks that read the rollup's state at earlier levels
# Offsets in struct wrapped_progress and in struct guest_state.
PROGRESS = {"steps": 16, "items": 88, "levels": 96, "traps": 112, "undone": 312, "dropped": 320, "dropped_items": 328}
STATE = {"messages": 24, "transfers": 28}
# The guest's outbox messages call no contract that exists, so the operator's node must leave them alone.
OTHER_CONTRACT = "KT1RhQpaVtZFWFyYrEEX5cMDCWEKqWXx7694"
FORWARDER = """parameter address; storage unit;
code { CAR; CONTRACT bytes; ASSERT_SOME; PUSH mutez 0; PUSH bytes 0x00; TRANSFER_TOKENS;
       UNIT; NIL operation; DIG 2; CONS; PAIR }"""


class Guest:
    """Starts the rollup."""

    def __init__(self, world, steps, member_flags=(), node_flags=()):
        self.world, self.node, self.l1 = world, world.node, world.l1
        kernel = world.directory / "wrapped.wasm"
        world.dsn("kernel", "wrap", world.build / GUEST, "--steps", steps, "-o", kernel)
        world.operator.settings |= {"ROLLUP_TYPE": "bytes", "OUTBOX_CONTRACTS": OTHER_CONTRACT}
        world.originate(installer=True, kernel=kernel)
        world.start(member_flags=("--bridge-node-url", world.url, *member_flags), node_flags=node_flags,
                    runs_any_kernel=True)
        (self.url,) = world.sequencers

    # ---- sending

    def submit(self, messages):
        """As one transaction. Returns the L1 level in which Octez finished them."""
        self.answer = submit(self.world, self.url, listed(*messages))
        return self.wait_finished(self.answer["preblock"])

    def wait_finished(self, index):
        self.index = index
        self.l1.wait(lambda: self.node.number("/dsn/index") >= index, f"Octez runs pre-block {index}", 100)
        level = self.level()
        while self.node.number("/dsn/index", level - 1) >= index:
            level -= 1
        return level

    def originate_forwarder(self):
        """Only a contract can send a transfer to a rollup."""
        said = self.l1.client("--wait", 1, "originate", "contract", "forwarder", "transferring", 0, "from", "user",
                              "running", FORWARDER, "--burn-cap", 1)
        self.forwarder = re.search(r"KT1\w+", said)[0]

    def transfer(self, *flags):
        """Returns the output of octez-client, which gets the flags."""
        return self.l1.client(*flags, "transfer", 0, "from", "user", "to", self.forwarder, "--arg",
                              f'"{self.world.address}"', "--burn-cap", 1)

    # ---- reading

    def level(self):
        return get(self.node.url + "/global/block/head/level")

    def progress(self, name, block="head"):
        """The node does not answer while its interpreter runs."""
        value = self.l1.wait(lambda: self.node.value("/dsn/wrapper", block), "the rollup node answers", levels=100)
        return struct.unpack_from("<Q", bytes.fromhex(value), PROGRESS[name])[0]

    def counts(self):
        state = bytes.fromhex(self.node.value("/state") or "00" * 64)
        log = (self.world.directory / "operator-run_node.log").read_text()
        return {**{name: struct.unpack_from("<I", state, at)[0] for name, at in STATE.items()},
                **{name: self.progress(name) for name in ("traps", "undone", "dropped", "dropped_items")},
                "real_traps": log.count(TRAP), "fallbacks": log.count(FALLBACK)}

    def storage(self, root=""):
        return read_tree(lambda path: self.node.durable("subkeys", path), self.node.value, root)

    def optimistic(self, path):
        return get(f"{self.url}/v1/state?path={path}")["value"]

    def outbox(self, since):
        """The numbers of guest_commands.send in Octez' outboxes from that level on, once no message waits."""
        self.l1.wait(lambda: self.node.number("/dsn/out/sent") == self.node.number("/dsn/state/out"),
                     "all outbox messages leave")
        return [int(message["message"]["transactions"][0]["parameters"]["bytes"], 16)
                for level in range(since, self.level() + 1)
                for message in sorted(get(f"{self.node.url}/global/block/head/outbox/{level}/messages"),
                                      key=lambda message: int(message["message_index"]))]

    # ---- checks

    @contextlib.contextmanager
    def expecting(self, what, **expected):
        """The block raises these counts on Octez by so much, and no others. None allows any number."""
        start = self.counts()
        yield
        added = {name: count - start[name] for name, count in self.counts().items() if count != start[name]}
        wanted = {name: added.get(name, 0) if count is None else count for name, count in expected.items()}
        check(added == {name: count for name, count in wanted.items() if count}, f"{what}: {added}, expected {wanted}")
        step(f"{what}: {added}")

    def check_fate(self, receipt, has_read, dropped):
        """What the sequencer tells the sender."""
        route = f"{self.url}/v1/guest-status/{receipt['index']}/{receipt['position']}"
        status = self.l1.wait(lambda: (found := get(route)) and found["has_run"] and found, f"{route} has run")
        check((status["has_read"], status["dropped"]) == (has_read, dropped), f"{route}: {status}")

    def compare(self):
        """The guest's /state has a hash of the results of all its calls."""
        def is_final():
            rollup = get(self.url + "/v1/rollup")
            return rollup and rollup["final_check"] == "digest" and rollup["finalized"] >= self.index

        self.l1.wait(is_final, lambda: f"the digest of pre-block {self.index} is final: {ask(self.url + '/readyz')}")
        check(get(self.url + "/status")["divergences_total"] == 0, "the optimistic state diverged")
        count = 0
        for root in "", "/dsn/guest":
            real = self.storage(root)
            ours = read_tree(lambda path: get(f"{self.url}/state/subkeys?path={path or '/'}"), self.optimistic, root)
            check(real == ours, f"the storage differs: {str(sorted(real.items() ^ ours.items()))[:2000]}")
            count += len(real)
        step(f"{count} values of the guest equal the sequencer's")

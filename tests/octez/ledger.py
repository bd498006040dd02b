"""examples/guest on the sandbox, with its contract, and the balances that it must have."""

import collections
import json
import re
import shutil

from tests.lib import crates
from tests.lib.harness import ROOT, check, step, until
from tests.lib.sandbox import get, request
from tests.lib.web import ask
from tests.lib.wrapped import preimage_name, read_tree

TYPE = "or (pair string (ticket unit)) bytes"
INSTALLER = """(module
  (import "smart_rollup_core" "store_write" (func $write (param i32 i32 i32 i32 i32) (result i32)))
  (import "smart_rollup_core" "store_move" (func $move (param i32 i32 i32 i32) (result i32)))
  (import "smart_rollup_core" "reveal_preimage" (func $reveal (param i32 i32 i32 i32) (result i32)))
  (memory (export "memory") 1)
  (data (i32.const 4096) "{data}")
  (func (export "kernel_run") {calls}))"""

Kernel = collections.namedtuple("Kernel", "file root")


def build_guest(world):
    shutil.copytree(ROOT / "examples/guest", folder := world.directory / "guest", ignore=lambda *_: ["target"])
    crates.provide(world.build, folder, folder / "target")
    crates.cargo(folder, "build", "--release", "--target", "wasm32-unknown-unknown")
    return folder / "target/wasm32-unknown-unknown/release/ledger.wasm"


class Ledger:
    """`deposit`, `payment` and `withdrawal` return a call or a message, and count it as done."""

    def __init__(self, world):
        self.world, self.l1, self.guest = world, world.l1, build_guest(world)
        self.balances, self.withdrawn = collections.Counter(), []
        self.receiver, _ = self.l1.new_key("receiver")
        said = self.client("originate", "contract", "ticketer", "transferring", 0, "from", "user", "running",
                           ROOT / "tests/octez/ticketer.tz", "--burn-cap", 1)
        self.ticketer = re.search(r"KT1\w+", said)[0]
        self.admin = world.dsn("bridge", "address", self.ticketer)[2:42]
        self.setup, self.pages = world.directory / "setup.yaml", world.directory / "preimages"
        self.setup.write_text(re.sub("a{40}|b{40}", self.admin, (ROOT / "examples/guest/setup.yaml").read_text()))
        self.pages.mkdir()

    def write_installer(self, file):
        """As Tezos' smart-rollup-installer does, it writes the setup and installs the bare guest from `pages`."""
        data, calls, guest = bytearray(), [], self.guest.read_bytes()

        def text(value):
            data.extend(value)
            return f"(i32.const {4096 + len(data) - len(value)}) (i32.const {len(value)})"

        for path in b"/config/ticketer", b"/config/admin":
            calls.append(f"$write {text(path)} (i32.const 0) {text(bytes.fromhex(self.admin))}")
        for at in range(0, len(guest), 2048):
            (self.pages / (name := preimage_name(page := guest[at:at + 2048]))).write_bytes(page)
            calls.append(f"$write {text(b'/next')} (i32.const {at}) (i32.const 0) "
                         f"(call $reveal {text(bytes.fromhex(name))} (i32.const 0) (i32.const 2048))")
        calls.append(f"$move {text(b'/next')} {text(b'/kernel/boot.wasm')}")
        (source := file.with_suffix(".wat")).write_text(INSTALLER.format(
            data="".join(f"\\{byte:02x}" for byte in data), calls=" ".join(f"(drop (call {call}))" for call in calls)))
        self.l1.run("wat2wasm", source, "-o", file)

    def wrap(self, name, *flags):
        self.world.dsn("kernel", "wrap", self.guest, "--no-pace", "-o", file := self.world.directory / f"{name}.wasm",
                       *flags)
        return file

    def prepare(self, name, *flags, packing=()):
        """A kernel for an upgrade, with its pages in `pages`."""
        packed = self.world.directory / f"{name}-packed.wasm"
        self.world.pack(packed, "--installer", self.pages, *packing, kernel=self.wrap(name, *flags))
        return Kernel(packed, b"\0" + (self.pages / "installer.wasm").read_bytes()[-32:])

    # ---- calls and messages

    def deposit(self, account, amount, memo=""):
        self.balances[account] += amount
        return "deposit", f'Pair "{self.world.address}" "{account}{memo}" {amount}'

    def upgrade(self, kernel):
        return "upgrade", f'Pair "{self.world.address}" 0x{kernel.root.hex()}'

    def payment(self, payer, payee, amount):
        self.balances[payer] -= amount
        self.balances[payee] += amount
        return f"pay {payer} {payee} {amount}".encode()

    def withdrawal(self, account, amount):
        self.balances[account] -= amount
        self.withdrawn.append(amount)
        return f"withdraw {account} {self.receiver} {amount}".encode()

    # ---- sending

    def client(self, *words, wait=1):
        """Without a further block, the mempool may refuse the account's next operation."""
        return self.l1.client("--wait", wait, *words)

    def level_of(self, receipt):
        return self.l1.block("header/shell", re.search(r"found in block: (\w+)", receipt)[1])["level"]

    def send(self, *calls, source="user", wait=1):
        """In one operation. Returns its level."""
        batch = [{"destination": self.ticketer, "amount": "0", "entrypoint": entrypoint, "arg": argument}
                 for entrypoint, argument in calls]
        return self.level_of(self.client("multiple", "transfers", "from", source, "using", json.dumps(batch),
                                         "--burn-cap", 1, wait=wait))

    def post(self, *messages, source="user", wait=1):
        """External messages of L1, in one operation. Returns its level."""
        return self.level_of(self.client("send", "smart", "rollup", "message",
                                         "hex:" + json.dumps([message.hex() for message in messages]), "from", source,
                                         wait=wait))

    def bridge(self, *words, source="user"):
        return self.world.dsn("bridge", "--rollup-node-url", self.world.url, "--octez-client", "octez-client",
                              "--rollup", self.world.address, "--source", source, *words)

    def submit(self, url, *messages):
        """As one transaction. Several messages must have more than 4,095 bytes."""
        data = messages[0] if len(messages) == 1 else b"".join(len(m).to_bytes(2, "little") + m for m in messages)
        status, text = until(lambda: (answer := ask(url + "/v1/transactions", data))[0] != 429 and answer,
                             30 * self.l1.block_time, "a submission is admitted")
        check(status == 200, f"a submission got {status} {text}")
        return json.loads(text)["preblock"]

    # ---- checks

    def storage(self, block="head"):
        node = self.world.node
        return read_tree(lambda path: node.durable("subkeys", path, block) or [], lambda path: node.value(path, block))

    def balances_at(self, block="head"):
        return {path.split("/")[2]: int(value, 16) for path, value in self.storage(block).items()
                if path.startswith("/balances/")}

    def expect(self, what, kernel=None, levels=40):
        node = self.world.node
        self.l1.wait(lambda: self.balances_at() == dict(self.balances),
                     lambda: f"{what}: Octez has {self.balances_at()}, not {dict(self.balances)}", levels)
        if kernel:
            self.l1.wait(lambda: node.value("/kernel/boot.wasm") == kernel.file.read_bytes().hex(),
                         f"{what}: the rollup runs {kernel.file.name}", levels)
        step(what)

    def compare(self, url):
        """Octez has confirmed the sequencer's digest of writes, and has the same storage."""
        def optimistic():
            return read_tree(lambda path: get(f"{url}/state/subkeys?path={path or '/'}") or [],
                             lambda path: (get(f"{url}/v1/state?path={path}") or {}).get("value"))

        def is_final():
            rollup = get(url + "/v1/rollup") or {}
            return rollup.get("final_check") == "digest" and rollup["finalized"] == self.world.node.number("/dsn/index")

        self.l1.wait(is_final, lambda: f"the last pre-block is final by its digest: {request(url + '/v1/rollup')}")
        self.l1.wait(lambda: optimistic() == self.storage(),
                     lambda: f"the sequencer has {optimistic()}, and Octez {self.storage()}")
        check(get(url + "/status")["divergences_total"] == 0, "the optimistic state diverged")

    def tickets(self):
        """What L1 counts for the rollup and for the receiver."""
        ticket = {"ticketer": self.ticketer, "content_type": {"prim": "unit"}, "content": {"prim": "Unit"}}
        return [int(request(f"{self.l1.url}/chains/main/blocks/head/context/{owner}/ticket_balance", ticket)[1])
                for owner in (f"smart_rollups/smart_rollup/{self.world.address}", f"contracts/{self.receiver}")]

    def expect_tickets(self, waiting=0, levels=15):
        """`waiting` tickets are in outbox messages that nobody has executed."""
        wanted = [self.balances.total() + waiting, sum(self.withdrawn) - waiting]
        self.l1.wait(lambda: self.tickets() == wanted, lambda: f"L1 counts {self.tickets()}, not {wanted}", levels)
        step(f"L1 counts {wanted[0]} tickets for the rollup, and {wanted[1]} for the receiver")

"""examples/guest under `dsn dev`, started as docs/build/wrap.md says."""

import json

from terminal import Terminal
from tutorial import follow

from tests.lib import crates  # pylint: disable=wrong-import-order
from tests.lib.harness import ROOT, check, until  # pylint: disable=wrong-import-order
from tests.lib.web import answer_of, ask  # pylint: disable=wrong-import-order

KERNEL = "target/wasm32-unknown-unknown/release/ledger.wasm"
DEPOSIT = json.loads((ROOT / "examples/guest/deposit.json").read_text())
TICKETER, ADMIN = b"\xaa" * 20, b"\xbb" * 20
CONTRACTS = {TICKETER: DEPOSIT["sender"], ADMIN: "KT1RhQpaVtZFWFyYrEEX5cMDCWEKqWXx7694"}
SOURCE = DEPOSIT["source"]
SOURCE_BYTES = bytes.fromhex("0002298c03ed7d454a101eb7022bc95f7e5f41ac78")


def sized(data):
    return len(data).to_bytes(4, "big") + data


def deposit_parameter(account, amount, ticketer=TICKETER):
    """For an amount from 64 to 8,191."""
    ticket = b"\7\7\x0a" + sized(b"\1" + ticketer + b"\0") + b"\7\7\3\x0b\0" + bytes([0x80 | amount & 63, amount >> 6])
    return b"\5\5\7\7\1" + sized(account.encode()) + ticket


def read_tree(subkeys, value, path=""):
    tree = {}
    for name in subkeys(path):
        if not name:
            tree[path] = value(path)
        elif path or name not in ("dsn", "kernel", "readonly"):
            tree |= read_tree(subkeys, value, f"{path}/{name}")
    return tree


class Ledger(Terminal):
    def __init__(self, build, directory):
        super().__init__(build, directory, committee=True)
        self.build = build
        self.node, self.sequencer = (self.environment[name] for name in ("DSN_ROLLUP_NODE_URL", "DSN_SEQUENCER_URL"))
        # The second terminal has typed the same `export`.
        self.environment.update(
            PATH=f"{crates.PATH}:{build}/cli",
            DSN_PORT_BASE=self.environment["PORT_BASE"],
            DSN_SEQUENCER_PORT=str(self.port),
            DSN_ROLLUP_PORT=str(self.port + 1),
        )

    def follow_guide(self, rust=crates.rust.FOLDER):
        """The usual Rust finds the crates compiled already."""
        crates.provide(self.build, self.folder, self.folder / "compiled")
        self.type(f"PATH={rust}:$PATH")
        self.type(f'cargo() {{ mv {self.folder}/compiled target; command cargo "$@"; }}')
        follow(self, self.build, ROOT / "docs/build/wrap.md")

    def get(self, url):
        """Once it answers."""
        last = []
        until(
            lambda: last.append(ask(url)) or last[-1][0] == 200, 60, lambda: f"{url}: {last[-1]}\n{self.rollup.tail()}"
        )
        return json.loads(last[-1][1])

    def wait_line(self, text):
        until(lambda: text in self.log.read_text(), 60, lambda: f"the terminal shows {text!r}: {self.rollup.tail()}")

    def submit(self, transaction):
        status, text = until(
            lambda: (answer := ask(self.url + "/v1/transactions", transaction))[0] != 429 and answer,
            60,
            "a submission is admitted",
        )
        check(status == 200, f"a submission got {status} {text}")
        return json.loads(text)["preblock"]

    def transfer(self, sender, parameter):
        answer_of(self.node + "/l1/transfer", {"sender": CONTRACTS[sender], "source": SOURCE, "data": parameter.hex()})

    def durable(self, query, path):
        return self.get(f"{self.node}/global/block/head/durable/wasm_2_0_0/{query}?key={path}")

    def on_l1(self):
        return read_tree(lambda path: self.durable("subkeys", path), lambda path: self.durable("value", path))

    def optimistic(self):
        return read_tree(
            lambda path: self.get(f"{self.sequencer}/state/subkeys?path={path or '/'}"),
            lambda path: self.get(f"{self.url}/v1/state?path={path}")["value"],
        )

"""A rollup with a bridge, whose application is tests/kernel/bank.c."""

import json

from tests.lib.harness import check, free_port_base, until
from tests.lib.rollup import durable
from tests.lib.web import ask

BRIDGE = "KT18amZmM5W7qDWVt2pH6uj7sCEd3kbzLrHT"  # all its bytes are 0
USER = "tz1KqTpEZ7Yob7QbPE4Hy4Wo8fHG8LhKxZSx"


class Rollup:
    """dsn-rollup, originated by an installer."""

    def __init__(self, cluster, timeout, *packing):
        self.cluster, self.process = cluster, None
        self.port = free_port_base(2)
        self.url = f"http://127.0.0.1:{self.port}"
        self.kernel = cluster.directory / "packed.wasm"
        cluster.run(cluster.tool("dsn"), "kernel", "pack", "--kernel", cluster.build / "tests/kernel/kernel_bank.wasm",
                    "--committee", cluster.committee, "--application", "own", "--bridge", BRIDGE,
                    "--bridge-timeout", timeout, "--output", self.kernel,
                    "--installer", cluster.directory / "pages", *packing)

    def start(self, *flags):
        home = self.cluster.directory
        self.process = self.cluster.spawn(
            self.cluster.rollup_command(home / "pages/installer.wasm", home / "rollup", self.port,
                                        "--preimages", home / "pages", *flags), "rollup")
        until(lambda: self.value("/settings"), 120, lambda: f"the rollup runs: {self.process.tail()}")

    def get(self, path):
        code, text = ask(self.url + path)
        return json.loads(text) if code == 200 else None

    def value(self, key, block="finalized"):
        return bytes.fromhex(durable(self.url, key, block) or "")

    def number(self, key, block="finalized"):
        return int.from_bytes(self.value(key, block), "big")

    def dsn(self, *words, code=0):
        done = self.cluster.run(self.cluster.tool("dsn"), "bridge", "--rollup-node-url", self.url, "--source", USER,
                                *words, code=code)
        return (done.stdout + done.stderr).strip()

    def withdrawal(self, mutez, receiver=USER):
        return b"w".hex() + self.dsn("address", receiver) + mutez.to_bytes(8, "little").hex()


def older(kernel: bytes, text: bytes) -> bytes:
    """As an earlier release built it: without declared features, and without the text that shows one of them."""
    check(text in kernel, f"the kernel lacks {text!r}")
    return kernel.replace(b"dsn-features", b"dsn-anything").replace(text, text[:1] + b"x" * (len(text) - 1))


def unbase58(text):
    """The 20 bytes of an address."""
    number = 0
    for letter in text:
        number = 58 * number + "123456789ABCDEFGHJKLMNPQRSTUVWXYZabcdefghijkmnopqrstuvwxyz".index(letter)
    return number.to_bytes(27, "big")[3:23]

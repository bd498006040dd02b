"""A dsn-rollup whose kernel is wrapped_guest.c behind DSN, and its sequencer. That file lists the guest's commands."""

import hashlib
import json
import os
import subprocess
import tempfile

from tests.lib.harness import check, free_port_base, until
from tests.lib.web import answer_of, ask

GUEST = "tests/lib/wrapped_guest.wasm"
NOT_THE_GUESTS = "dsn", "kernel", "readonly"


def preimage_name(page):
    return "00" + hashlib.blake2b(page, digest_size=32).hexdigest()


def external(*messages):
    """As the guest stores them."""
    return [b"\1" + message for message in messages]


def listed(*messages):
    """One transaction, from version 2 of the wrapper on."""
    return b"\0\0dsn.list" + b"".join(len(message).to_bytes(2, "little") + message for message in messages)


def refuses_a_cut_list(build, endpoint):
    """Whether the member at `endpoint` refuses a list that lacks its last byte."""
    with tempfile.NamedTemporaryFile() as file:
        size = file.write(listed(b"x" * 40)[:-1])
        file.flush()
        done = subprocess.run([build / "tests/cluster/cluster_submit", "--endpoint", endpoint, "--file", file.name,
                               "--size", str(size), "--count", "1"], capture_output=True, check=False,
                              env=os.environ | {"DSN_LEVEL": "committed"})
    check(done.stdout.startswith(b"ok") or b"INVALID_ARGUMENT" in done.stdout, f"{done.stdout + done.stderr!r}")
    return not done.stdout.startswith(b"ok")


def read_tree(subkeys, value, path=""):
    tree = {}
    for name in subkeys(path):
        if not name:
            tree[path] = value(path)
        elif path or name not in NOT_THE_GUESTS:
            tree |= read_tree(subkeys, value, f"{path}/{name}")
    return tree


class WrappedRollup:
    """Beside the members of `cluster`, whose committee it is packed for. `feeder_url` is a free port."""

    def __init__(self, cluster, namespace=0):
        self.cluster, self.namespace, self.port = cluster, namespace, free_port_base(3)
        self.url, self.api, self.feeder_url = (f"http://127.0.0.1:{self.port + n}" for n in range(3))
        self.home = cluster.new_file("wrapped", "")
        self.preimages = self.home / "preimages"
        self.preimages.mkdir(parents=True, exist_ok=True)
        self.node = self.sequencer = None

    def wrap(self, *flags, version=1):
        guest, wrapped = self.cluster.new_file("guest", ".wasm"), self.cluster.new_file("wrapped", ".wasm")
        guest.write_bytes((self.cluster.build / GUEST).read_bytes().replace(b"version 1", b"version %d" % version))
        self.cluster.run(self.cluster.tool("dsn"), "kernel", "wrap", guest, "-o", wrapped, *flags)
        return wrapped

    def pack(self, wrapped, *flags, committee=None):
        """Above namespace 0 the members must be running."""
        packed = self.cluster.new_file("packed", ".wasm")
        self.cluster.run_until(lambda done: done.returncode == 0, self.cluster.tool("dsn"), "kernel", "pack",
                               "--kernel", wrapped, "--committee", committee or self.cluster.committee,
                               "--namespace", self.namespace, "--output", packed, *flags)
        return packed

    def originate(self, *packing, wrapping=(), flags=()):
        """By an installer. Returns the packed kernel."""
        packed = self.pack(self.wrap(*wrapping), "--installer", self.preimages, *packing)
        self.start_node(self.preimages / "installer.wasm", *flags)
        return packed

    def start_node(self, kernel, *flags):
        self.node = self.cluster.spawn(self.cluster.rollup_command(
            kernel, self.home / "node", self.port, "--preimages", self.preimages, "--block-time", "200ms", *flags),
            self.home.name)
        until(lambda: ask(self.url + "/global/block/head/level")[0] == 200, 60, self.node.tail)

    def start_sequencer(self, *flags):
        """In the place of the one before. Each has its own log."""
        if self.sequencer:
            self.sequencer.kill()
        self.sequencer = self.cluster.spawn(
            self.cluster.sequencer_command(self.port + 1, self.url, "--namespace", self.namespace, "--data-dir",
                                           self.home / "sequencer", "--preimages", self.preimages, *flags),
            self.cluster.new_file("sequencer", "").name)

    # ---- L1

    def durable(self, query, path, block="head"):
        return json.loads(answer_of(f"{self.url}/global/block/{block}/durable/wasm_2_0_0/{query}?key={path}"))

    def value(self, path, block="head"):
        text = self.durable("value", path, block)
        return None if text is None else bytes.fromhex(text)

    def level(self):
        return int(answer_of(self.url + "/global/block/head/level"))

    def storage(self):
        """The guest's, which must be at rest. It names no block, because the node may drop that during a slow read."""
        return read_tree(lambda path: self.durable("subkeys", path), self.value)

    def address(self):
        """Its 20 bytes, from the wrapper's progress."""
        return until(lambda: self.value("/dsn/wrapper"), 60, self.node.tail)[48:68]

    def transfer(self, data):
        """From a contract, with these bytes as its parameter. Returns the message that the guest gets."""
        message = b"\0\0\x0a" + len(data).to_bytes(4, "big") + data + bytes(20 + 21) + self.address()
        answer_of(self.url + "/l1/transfer", {"data": message.hex()})
        return message

    def post(self, message):
        """An external message on L1, which only a bare guest gets as it is."""
        answer_of(self.url + "/local/batcher/injection", [message.hex()])

    def post_direct(self, message):
        self.post(b"\0" + self.address() + b"\x09" + message)

    def add_preimage(self, page):
        (self.preimages / preimage_name(page)).write_bytes(page)
        return bytes.fromhex(preimage_name(page))

    def upgrade_message(self, kernel):
        """Stores the file's pages, and returns the command that installs it."""
        data = kernel.read_bytes()
        return b"u" + self.add_preimage(b"".join(self.add_preimage(data[at:at + 4096])
                                                 for at in range(0, len(data), 4096)))

    # ---- the sequencer

    def ask(self, path, body=None):
        """(status, the JSON answer or its text)"""
        status, text = ask(self.api + path, body)
        return status, json.loads(text) if text[:1] in ("{", "[") else text

    def wait(self, condition, what):
        return until(lambda: check(self.sequencer.is_alive(), self.sequencer.tail()) or condition(), 60,
                     lambda: f"{what}: {self.ask('/readyz')}\n{self.sequencer.tail()}\n{self.node.tail()}")

    def wait_answer(self, path, status, text="", body=None):
        return self.wait(lambda: (answer := self.ask(path, body))[0] == status and text in str(answer[1]) and answer,
                         f"{path} answers {status} {text}")[1]

    def wait_ready(self):
        self.wait_answer("/readyz", 200)

    def figure(self, name):
        return self.wait_answer("/status", 200)[name]

    def submit(self, message):
        """The answer, once backpressure lets it pass."""
        status, answer = self.wait(lambda: (reply := self.ask("/v1/transactions", message))[0] != 429 and reply,
                                   "a submission is admitted")
        check(status == 200, f"a submission got {status} {answer}")
        return answer

    def optimistic(self, path):
        text = self.wait_answer(f"/v1/state?path={path}", 200)["value"]
        return None if text is None else bytes.fromhex(text)

    def optimistic_storage(self):
        return read_tree(lambda path: self.wait_answer(f"/state/subkeys?path={path or '/'}", 200), self.optimistic)

    def messages(self):
        """That the optimistic guest has got."""
        count = int.from_bytes(self.optimistic("/count") or b"", "little")
        return [self.optimistic(f"/messages/{n:06}") for n in range(count)]

    def expect(self, messages):
        self.wait(lambda: self.messages() == messages, f"the guest has got {[m[:20] for m in messages]}")

    def settle(self, index):
        """That pre-block is final by the digest, and L1's storage is the sequencer's."""
        self.wait(lambda: (rollup := self.wait_answer("/v1/rollup", 200))["finalized"] >= index
                  and rollup["final_check"] == "digest", f"pre-block {index} is final")
        self.wait(lambda: self.storage() == self.optimistic_storage(), "both have the same storage")

"""A rollup in mode dal, with a release's kernel, while Tezos' constants change. test_kernels.py runs it."""

import contextlib
import http.server
import json
import os
import threading
import urllib.request

from tests.lib.harness import check, step
from tests.lib.scripted_protocols import CONSTANTS
from tests.lib.web import ask

PAGE_BYTES = 3967
IGNORED = "slot_size / page_size is 128, expected at most 96: the rollup's kernel ignores every DAL slot"


class Tezos(http.server.BaseHTTPRequestHandler):
    """An L1 node, and a proxy that adds to dsn-rollup's blocks the inbox message with the sizes of slots."""

    def constants(self):
        dal = CONSTANTS["dal_parametric"] | {"slot_size": self.server.pages * PAGE_BYTES}
        return CONSTANTS | {"dal_parametric": dal} | self.server.changes

    def answer(self, lines):
        self.send_response(200)
        self.end_headers()
        for line in lines:
            self.wfile.write(line)

    def do_GET(self, body=None):
        if self.path.endswith("/context/constants"):
            self.answer([json.dumps(self.constants()).encode()])
            return
        with contextlib.suppress(OSError), urllib.request.urlopen(self.server.node + self.path, body, 60) as reply:
            if self.path.rpartition("/")[0] != "/global/block":
                self.answer(reply)
                return
            block = json.load(reply)
            message = f"0005{block['level'] - 1:08x}00a0{self.server.pages * PAGE_BYTES:08x}{PAGE_BYTES:04x}00000000"
            self.answer([json.dumps(block | {"messages": ["0001", message, "0002"]}).encode()])

    def do_POST(self):
        body = self.rfile.read(int(self.headers["Content-Length"]))
        if self.path == "/local/dal/batcher/injection":
            self.server.slots.append(int.from_bytes(body[8:12], "big"))
        self.do_GET(body)

    def log_message(self, *_):
        pass


class World:
    def __init__(self, cluster, rollup):
        self.cluster, self.rollup = cluster, rollup
        self.tezos = http.server.ThreadingHTTPServer(("127.0.0.1", 0), Tezos)
        self.tezos.node, self.tezos.changes = rollup.url, {}
        self.url = f"http://127.0.0.1:{self.tezos.server_port}"
        threading.Thread(target=self.tezos.serve_forever, daemon=True).start()

    def restart(self, pages, *flags):
        self.rollup.sequencer.kill()
        self.tezos.pages, self.tezos.slots = pages, []
        self.rollup.start_node(self.cluster.build, "--slot-pages", pages)
        self.rollup.start_sequencer(self.cluster.build, "--rollup-node-url", self.url, *flags, pinned=False)

    def wait_readyz(self, code, text):
        def holds():
            answer = ask(self.rollup.sequencer_url + "/readyz")
            return answer[0] == code and (answer[1] == text if text == "ready" else text in answer[1])

        self.rollup.wait(holds, f"/readyz answers {code} with {text}")

    def check_named(self, text, *flags):
        check(text in self.rollup.sequencer.log.read_text(), f"the log lacks {text}")
        check(any(text in line for line in self.rollup.status()["constants"]), f"/status lacks {text}")
        home = self.cluster.home(1)
        said = self.cluster.run(self.cluster.tool("dsn"), "doctor", "--committee", self.cluster.committee, "--key",
                                home / "key", "--network-key", home / "network-key", "--data-dir", home / "doctor",
                                "--timeout", "60s", "--rollup-node-url", self.url, *flags, code=1).stdout
        check(any(line.startswith("WRONG") and text in line for line in said.splitlines()), said)

    def load(self, name, count):
        """Each transaction is too large for the inbox in mode dal. Returns how many messages were posted there."""
        before = self.rollup.status()["messages_posted_total"]
        payload = self.cluster.directory / f"{name}.payload"
        payload.write_bytes(os.urandom(count * 20000))  # a slot has equal pages only once
        receipts = self.cluster.submit([1], name, "--count", count, "--file", payload, size=20000).finish()
        check(len(receipts) == count, f"{len(receipts)} of {count} transactions have a receipt")
        self.rollup.reach(max(receipt.index for receipt in receipts))
        return self.rollup.status()["messages_posted_total"] - before


def large_slots(cluster, rollup):
    world = World(cluster, rollup)
    world.restart(128)
    world.wait_readyz(503, IGNORED)
    world.check_named(IGNORED)
    check(world.load("inbox", 2) >= 10 and not world.tezos.slots, "the sequencer pays for slots that are ignored")
    step("slots of 128 pages and the release's kernel: the cause is named, and payload goes through the inbox")

    rollup.activate(rollup.announce())
    rollup.wait(rollup.is_upgraded, "today's kernel is installed")
    world.wait_readyz(200, "ready")
    check(world.load("slots", 2) == 0 and set(world.tezos.slots) == {96 * PAGE_BYTES}, f"slots: {world.tezos.slots}")
    step("after the upgrade it goes through slots")

    l1 = "--l1-node-url", world.url
    world.restart(200, *l1)
    rollup.wait(lambda: "slot_size is 793400, not 380832" in rollup.sequencer.log.read_text(), "the new size is logged")
    world.tezos.changes = {"minimal_block_delay": "4"}
    world.wait_readyz(200, "ready, but Tezos' minimal_block_delay is 4, expected at least 6")
    check(world.load("padded", 2) == 0 and set(world.tezos.slots) == {100 * PAGE_BYTES + 1}, f"{world.tezos.slots}")
    world.tezos.changes = {"minimal_block_delay": "4", "smart_rollup_message_size_limit": 2048}
    world.wait_readyz(503, "smart_rollup_message_size_limit is 2048")
    world.check_named("minimal_block_delay is 4", *l1)
    check(rollup.status()["unmet_constants"] == 2, f"{rollup.status()}")
    world.tezos.changes = {}
    world.wait_readyz(200, "ready")
    step("a running sequencer follows the constants of its L1 node")

#!/usr/bin/env python3
"""A sequencer copies a large state through kills and failures. A relay in front of the rollup node lets it read only so
many keys, so nothing depends on speed."""

import argparse
import http.client
import json
import pathlib
import shutil
import signal
import sys

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[3]))
from tests.lib.adoption import adopt, check_served, key_path
from tests.lib.copy_relay import Relay
from tests.lib.harness import Cluster, check, main, step, until
from tests.lib.wrapped import WrappedRollup

KEYS, LARGE_BYTES = 1100, 17 << 20
CALLS = 4  # of a copy at once


class Rollup(WrappedRollup):
    def __init__(self, cluster: Cluster) -> None:
        super().__init__(cluster)
        self.relay, self.part = Relay(self.url), self.home / "sequencer/optimistic.part"

    def restart(self, part: pathlib.Path | None = None) -> None:
        """After SIGKILL. With `part`, nothing else of the state is on disk."""
        if part:
            self.sequencer.kill()
            for store in self.part.parent.glob("optimistic*"):
                shutil.rmtree(store)
            shutil.copytree(part, self.part)
        self.relay.listed.clear()
        self.start_sequencer("--rollup-node-url", self.relay.url, "--batcher-url", self.url)

    def wait_log(self, text: str) -> None:
        until(lambda: text in self.sequencer.log.read_text(), 60, lambda: f"no '{text}': {self.sequencer.tail()}")

    def copy_until(self, limit: int) -> None:
        """Returns when the keys before that one are on disk."""
        self.relay.allow(limit)
        self.wait(lambda: any(key == limit + CALLS - 1 for _, key in self.relay.listed), "every request waits")
        self.wait(lambda: self.figure("copy_keys_saved") == self.figure("copy_keys") >= limit, "the part is saved")

    def expect_continued(self, block: str, first: int) -> None:
        """The count of saved keys includes fewer than 100 others."""
        check(all(each == block and key > first - 100 for each, key in self.relay.listed), self.sequencer.tail())

    def append(self, message: bytes) -> int:
        call = {"jsonrpc": "2.0", "id": 1, "method": "sequencer_append", "params": [message.hex()]}
        return int(self.wait_answer("/", 200, "result", call)["result"])

    def expect_final(self, index: int) -> None:
        self.wait(lambda: (rollup := self.wait_answer("/v1/rollup", 200))["finalized"] >= index
                  and rollup["final_check"] == "digest", f"pre-block {index} is final")
        check(self.figure("divergences_total") == 0, self.sequencer.tail())


def interrupt(rollup: Rollup, block: str) -> None:
    relay = rollup.relay
    rollup.restart()
    rollup.copy_until(600)
    rollup.expect_continued(block, 300)
    step("it continues after SIGKILL")

    relay.refused = "/"
    relay.allow(KEYS - 10)
    rollup.wait_log("HTTP status 500")
    relay.listed.clear()
    relay.refused = None
    rollup.copy_until(KEYS - 10)
    rollup.expect_continued(block, 600)
    step("it continues after a failure of the rollup node")

    relay.has_heads, relay.is_foreign = False, True
    relay.allow(KEYS)
    until(lambda: "served another rollup" in rollup.sequencer.log.read_text() or not rollup.sequencer.is_alive(), 60,
          "the copy, or the last head, shows the other rollup")
    rollup.sequencer.signal(signal.SIGTERM)
    rollup.sequencer.wait(60)
    shutil.copytree(rollup.part, rollup.home / "part")
    relay.has_heads, relay.is_foreign = True, False
    rollup.restart()
    rollup.wait_ready()
    rollup.expect_continued(block, KEYS - 10)
    check(all(rollup.optimistic(key_path(key) + "/x") is None for key in range(KEYS - 10, KEYS)), "states are mixed")
    step("it keeps nothing of another rollup")


def start_again(rollup: Rollup, block: str, part: pathlib.Path) -> None:
    def expect(reason: str) -> None:
        rollup.restart(part)
        rollup.wait_log(reason)
        rollup.wait(lambda: any(each != block and key == 0 for each, key in rollup.relay.listed), "a new copy")
        step(reason)

    rollup.relay.allow(0)
    rollup.relay.is_foreign = True
    expect("belongs to another network, rollup")
    rollup.sequencer.kill()
    rollup.relay.is_foreign, rollup.relay.refused = False, block
    expect("no longer has its block")
    rollup.relay.refused = None
    for table in part.glob("*.sst"):
        data = bytearray(table.read_bytes())
        data[len(data) // 2] ^= 1
        table.write_bytes(data)
    expect("the saved copy is not used")
    rollup.copy_until(10)
    rollup.relay.allow(KEYS)
    check_served(rollup, KEYS, 0)


def faults(rollup: Rollup) -> None:
    adopt(rollup, KEYS, LARGE_BYTES, "--block-time", "500ms")
    rollup.restart()
    rollup.copy_until(300)
    rollup.wait_answer("/readyz", 503, "of at least")
    check(rollup.figure("copy_keys_found") > KEYS, "the keys are not counted")
    block = rollup.relay.listed[0][0]
    last = rollup.append(b"w/keys/0001000/late\0value")
    rollup.wait(lambda: rollup.value("/keys/0001000/late", "finalized"), "posting goes on")
    interrupt(rollup, block)

    rollup.expect_final(last)
    rollup.wait(lambda: rollup.figure("saved_index") == last and not rollup.part.exists(), "only the state is on disk")
    check(rollup.figure("copy_keys_found") == 0, "a finished copy has progress")
    rollup.restart()
    rollup.wait_log("resumed from the state saved")
    check_served(rollup, KEYS, LARGE_BYTES)
    check(rollup.optimistic("/keys/0001000/late") == b"value", "it has not caught up")
    step("the state catches up, is saved, and is served after a restart")

    rollup.expect_final(rollup.submit(b"w/large\0")["preblock"])  # further copies are cheaper
    start_again(rollup, block, rollup.home / "part")


def long_copy(rollup: Rollup) -> None:
    """The kernel deletes items of its log meanwhile, and the block leaves the rollup node's last hundred."""
    adopt(rollup, KEYS, 0, "--block-time", "500ms")
    rollup.restart()
    rollup.copy_until(300)
    block, level = rollup.relay.listed[0][0], rollup.level()
    transfer = json.dumps({"data": rollup.transfer(b"deposit").hex()}).encode()
    for count in 1400, 2800, 4200:
        node = http.client.HTTPConnection("127.0.0.1", rollup.port)
        for _ in range(1400):
            node.request("POST", "/l1/transfer", transfer)
            node.getresponse().read()
        rollup.wait(lambda count=count: f"/dsn/log/{count}" in rollup.relay.paths, "it collects the items")
    rollup.wait(lambda: rollup.value("/dsn/log/1", "finalized") is None and rollup.level() > level + 100, "L1 forgets")
    rollup.wait_log("of at least")
    rollup.copy_until(600)
    rollup.restart()
    rollup.relay.allow(KEYS)
    rollup.wait_ready()
    rollup.expect_final(rollup.append(b"end"))
    rollup.expect_continued(block, 600)
    rollup.wait(lambda: rollup.optimistic("/count") == (4205).to_bytes(4, "little"), "the guest has every message")
    check(rollup.figure("state_copies_total") == 1, rollup.sequencer.tail())


def test(args: argparse.Namespace, directory: pathlib.Path, clusters: list[Cluster]) -> None:
    clusters.append(cluster := Cluster(directory, args.build, count=1))
    cluster.make_committee()
    cluster.start_all("--init")
    CASES[args.case](Rollup(cluster))


CASES = {"faults": faults, "long": long_copy}

if __name__ == "__main__":
    main(__doc__, test, lambda parser: parser.add_argument("case", choices=CASES))

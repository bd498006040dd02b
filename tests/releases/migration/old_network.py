"""Shared by the migration tests. Import it first: it makes the cluster harness importable."""

import pathlib
import sys
import types

HERE = pathlib.Path(__file__).resolve().parent
sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[3]))
from tests.lib.harness import Cluster, check, check_delivered, check_dense, until  # noqa: E402
from tests.lib.rollup import Rollup, check_history  # noqa: E402

GOLDEN = HERE.parent.parent / "golden/5b4c319/stores.tar.xz"
MEMBERS = (1, 2, 3, 4)


def wait_line(process, text):
    until(lambda: text in process.log.read_text(), 30, lambda: f"{process.name} logs {text!r}: {process.tail()}")


class Network(Cluster):
    """Four members. `build` says whose programs start next."""

    def __init__(self, directory, build):
        super().__init__(directory, build, len(MEMBERS))
        self.rollup_port, self.sequencer_port = self.base + 5, self.base + 6
        self.rollup = Rollup(self)

    def dsn(self, *words, code=0):
        return self.run(self.tool("dsn"), *words, code=code)

    def read(self, n, last, *flags, from_id=0):
        """The verified pre-blocks of one member."""
        listener = self.verify(n, flags=flags, from_id=from_id)
        listener.reach(last)
        return listener.stop()

    def start_sequencer(self, *flags):
        process = self.spawn([self.build / "sequencer/dsn-sequencer", "--rpc-addr", "127.0.0.1",
                              "--rpc-port", self.sequencer_port, *flags], "sequencer")
        until(lambda: self.rollup.status().get("ready") or check(process.is_alive(), process.tail()), 120, process.tail)
        return process

    def start_mocks(self):
        return self.start_sequencer("--mock-consensus", "--mock-rollup", "--block-time", "50ms", "--data-dir",
                                    self.directory / "mock")

    def append_to_mocks(self, index):
        check(self.call("sequencer_append", f"0{index}") == index, "the mock does not continue at the next index")
        until(lambda: self.rollup.status()["applied_index"] == index, 60, self.rollup.status)

    def call(self, method, *params):
        answer = self.rollup.post(self.sequencer_port, "/",
                                  {"jsonrpc": "2.0", "id": 1, "method": method, "params": params})
        check("result" in answer, f"{method}: {answer}")
        return answer["result"]

    def check_state(self, items):
        """The sequencer's kernel has executed exactly these pre-blocks."""
        until(lambda: self.rollup.optimistic("/digest") == items[-1].digest.hex(), 60, self.rollup.status)
        check_history(types.SimpleNamespace(value=self.rollup.optimistic, applied=self.rollup.status), items)

    def check_continues(self, members, served, promises):
        """Each member orders a new transaction, and serves the old pre-blocks and every promise. Returns the chain."""
        self.wait_ready(members)
        wanted = {promise.transaction for promise in promises}
        items = []

        def has_all():
            new = [p for n in members for p in self.submit([n], self.new_file("new", "").name, "--count", 1).finish()]
            check(len(new) == len(members), "a member orders nothing")
            items[:] = self.read(members[0], new[-1].index, "--certified")
            check_delivered(items, new)
            return wanted <= {transaction for item in items for transaction in item.transactions}

        until(has_all, 20, "every acknowledged transaction is ordered")
        check_dense(items)
        check_delivered(items, promises)
        check(all(items[old.id - 1].digest == old.digest for old in served), "an old pre-block was replaced")
        for n in members[1:]:
            other = self.read(n, len(items), "--certified")[: len(items)]
            check([item.digest for item in other] == [item.digest for item in items], f"node {n} has another chain")
        return items

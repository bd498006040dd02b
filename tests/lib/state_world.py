"""Four members, dsn-rollup and a sequencer with a data directory."""

import json
import shutil
import struct

from tests.lib.bank import BRIDGE, USER
from tests.lib.harness import Cluster, check, free_port_base, until
from tests.lib.web import request


def account(number):
    """Its path in table.c."""
    return "/state/app/accounts/" + f"{number * 0x9E3779B97F4A7C15 % 2**64:016x}" * 4


class StateWorld(Cluster):
    def __init__(self, directory, build, count=4):
        super().__init__(directory, build, count)
        self.api = free_port_base(2)
        self.api_url, self.rollup_url = (f"http://127.0.0.1:{self.api + more}" for more in (0, 1))
        self.kernel = self.directory / "packed.wasm"
        self.store = self.directory / "sequencer/optimistic"
        self.sequencer = self.rollup = None
        self.sent = 0
        self.make_committee()
        (self.directory / "sequencer/kernels").mkdir(parents=True)

    def pack(self, *flags, kernel="rollup-kernel/kernel.wasm"):
        self.kernel.unlink(missing_ok=True)
        self.run(self.tool("dsn"), "kernel", "pack", "--kernel", self.build / kernel, "--committee", self.committee,
                 "--output", self.kernel, *flags)

    def pack_table(self):
        self.pack("--application", "own", "--bridge", BRIDGE, "--bridge-timeout", 1, "--installer",
                  self.directory / "pages", kernel="tests/sequencer/kernel_table.wasm")

    def new_members(self, *flags):
        """The same committee, with no history."""
        self.kill9(*self.nodes)
        for n in self.nodes:
            shutil.rmtree(self.data(n))
        self.start_all("--init", *flags)

    def new_rollup(self, *flags):
        home = self.directory / "rollup"
        if self.rollup:
            self.rollup.kill()
            shutil.rmtree(home)
        home.mkdir()
        (home / "kernels").symlink_to(self.directory / "sequencer/kernels")  # compile each kernel once
        self.rollup = self.spawn(self.rollup_command(self.kernel, home, self.api + 1, "--block-time", "200ms",
                                                     *flags), "rollup")
        until(lambda: self.final("/index"), 120, lambda: f"the rollup runs: {self.rollup.tail()}")

    def start_sequencer(self, *flags):
        self.stop_sequencer()
        self.sequencer = self.spawn(
            self.sequencer_command(self.api, self.rollup_url, "--kernel", self.kernel, "--data-dir", self.store.parent,
                                   *flags),
            self.new_file("sequencer", "").name)

    def stop_sequencer(self):
        if self.sequencer:
            self.sequencer.kill()

    def final(self, path):
        code, text, _ = request(f"{self.rollup_url}/global/block/finalized/durable/wasm_2_0_0/value?key={path}")
        return json.loads(text) if code == 200 else None

    def first_served(self, path, seconds=60):
        """The first answer that is not 503; None for 404."""
        def answer():
            reply = request(f"{self.api_url}/state/value?path={path}")
            return reply[0] in (200, 404) and reply
        code, text, _ = until(answer, seconds, lambda: f"state is served: {self.sequencer.tail()}")
        return text if code == 200 else None

    def figure(self, name):
        return json.loads(request(f"{self.api_url}/status")[1])[name]

    def append(self, first=0, count=1):
        """A transaction of table.c; the index of its pre-block."""
        self.sent += 1
        call = {"jsonrpc": "2.0", "id": 1, "method": "sequencer_append",
                "params": {"data": struct.pack(">III", first, count, self.sent).hex()}}
        answer = json.loads(request(self.api_url, call)[1])
        check("result" in answer, f"append: {answer}")
        return answer["result"]

    def force(self, first, count):
        data = struct.pack(">II", first, count).hex()
        check(request(f"{self.rollup_url}/l1/force", {"source": USER, "data": data})[0] == 200, "L1 takes it")
        until(lambda: self.final(account(first + count - 1)), 60, "it is forced and final")

    def reach(self, index, *figures, seconds=60):
        until(lambda: all(self.figure(name) >= index for name in figures), seconds,
              lambda: f"{figures} reach {index}: {self.sequencer.tail()}")

    def settle(self, index, seconds=60):
        self.reach(index, "saved_index", "finalized_index", seconds=seconds)

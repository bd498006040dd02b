#!/usr/bin/env python3
"""On `dsn dev`, under traffic to a wrapped kernel, elected members replace all founders. The guest gets each message
once, also after a new kernel and after a restart, and the members keep their bonds."""

import json
import pathlib
import shutil
import sys
import time

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[3]))
from tests.lib.dev_election import DevElection
from tests.lib.dev_network import fails, finalized_place, start_dev
from tests.lib.harness import check, main, step, until
from tests.lib.web import ask, fetch
from tests.lib.wrapped import GUEST


class Traffic:
    """Sends no message twice. One without a receipt may or may not be ordered."""

    def __init__(self, url):
        self.url, self.sent, self.receipts, self.due = url, 0, {}, 0

    def __call__(self):
        if time.monotonic() < self.due:
            return False
        self.sent += 1
        message = b"%d" % self.sent
        status, text = ask(self.url + "/v1/transactions", message)
        self.due = time.monotonic() + 0.3
        if status == 200:
            self.receipts[message] = json.loads(text)
        return status == 200

    def value(self, path):
        last = max(receipt["preblock"] for receipt in self.receipts.values())
        return bytes.fromhex(until(lambda: fetch(f"{self.url}/state/final?path={path}&after={last}"), 60, path))

    def expect_delivered(self):
        until(self, 60, "one more message is ordered")
        count = int.from_bytes(self.value("/count"), "little")
        got = [self.value(f"/messages/{n:06}")[1:] for n in range(count)]
        check([message for message in got if message in self.receipts] == list(self.receipts), f"the guest got {got}")
        for receipt in self.receipts.values():
            check(finalized_place(self.url, receipt["hash"])[0] == receipt["preblock"], f"{receipt} has moved")
        step(f"{len(self.receipts)} of {self.sent} messages have receipts, and are final in that order")


def test(args, directory, started):
    kernel = pathlib.Path(shutil.copy(args.build / GUEST, directory))
    dev = start_dev(args.build, directory, started, "--kernel", kernel, "--seats", 4, "--period", "20s").ready()
    traffic = Traffic(dev.url)
    election = DevElection(dev, args.build, directory, traffic)
    started.append(election)
    check(not election.get("/v1/election")["terms"]["guarded"], "four seats beside four founders are not guarded")
    election.replace_founders()
    traffic.expect_delivered()

    before = traffic.value("/version")
    kernel.write_bytes(kernel.read_bytes().replace(b"version 1", b"version 2"))
    until(lambda: traffic.value("/version") != before, 120, dev.process.tail)
    traffic.expect_delivered()

    dev.stop()
    fails(start_dev(args.build, directory, started, base=dev.base), 2, "--seats", "wrapped")
    election.dev = start_dev(args.build, directory, started, "--kernel", kernel, base=dev.base).ready()
    period = time.time() // 20
    snapshot = election.wait(lambda: (found := election.get("/v1/election")["snapshot"]) and found["period"] > period
                             and found, "the members read L1 again")
    check([member["mutez"] for member in snapshot["members"]] == ["10000000000"] * 4, f"{snapshot}")
    traffic.expect_delivered()
    election.dev.stop()


if __name__ == "__main__":
    main(__doc__, test)

"""Traffic through two gateways, while SIGKILL hits one of them and the sequencer."""

import concurrent.futures
import shutil
import threading

from probes import metric

from examples.evm.tests.evm import ADDRESSES, KEYS
from tests.lib.harness import check, step, until
from tests.lib.web import ask


class Traffic:
    """Four senders, each through one of the gateways. A sender repeats a transaction only until it gets a hash."""

    def __init__(self, project, gateways, executor):
        self.project, self.gateways, self.returned, self.seen = project, gateways, [], {}
        self.signing, self.stopped = threading.Lock(), threading.Event()
        self.tasks = [executor.submit(self.send, number) for number in range(4)] + [executor.submit(self.watch)]

    def send(self, number):
        nonce = self.gateways[1].number("eth_getTransactionCount", ADDRESSES[number], "latest")
        while not self.stopped.wait(0.2):
            with self.signing:
                raw = self.project.sign(KEYS[number], nonce, ADDRESSES[4], value=1, gas=21_000)
            answer = self.gateways[number % 2].ask("eth_sendRawTransaction", raw)
            if "result" in answer:
                self.returned.append(answer["result"])
            if "result" in answer or any(text in str(answer) for text in ("already known", "nonce too low")):
                nonce += 1

    def watch(self):
        height = 0
        while not self.stopped.wait(0.05):
            block = self.gateways[1]("eth_getBlockByNumber", "latest", False)
            check(int(block["number"], 16) >= height, f"the height went back from {height} to {block['number']}")
            height = int(block["number"], 16)
            self.seen.setdefault(block["number"], block["hash"])

    def wait(self, what):
        """For 12 more hashes."""
        wanted = len(self.returned) + 12
        until(lambda: [task.result() for task in self.tasks if task.done()] or len(self.returned) >= wanted, 120, what)

    def wait_executed(self, what):
        self.wait(what)
        last = self.returned[-1]
        until(lambda: self.gateways[1]("eth_getTransactionReceipt", last), 600, what)


def crashes(story):
    """Every returned hash gets a receipt, no height goes back, and no block changes."""
    rollup, gateways = story.rollup, [story.rpc, story.rollup.gateway("--empty-blocks", 0)]

    def start_sequencer():
        rollup.start_sequencer()
        until(lambda: ask(rollup.api + "/readyz")[0] == 200, 600, rollup.sequencer.tail)

    with concurrent.futures.ThreadPoolExecutor(5) as executor:
        traffic = Traffic(story.project, gateways, executor)
        try:
            traffic.wait_executed("transactions run")
            gateways[0].start("--empty-blocks", 0)
            traffic.wait_executed("transactions run after the gateway's restart")

            rollup.sequencer.kill()
            until(lambda: metric(gateways[0], "pool_transactions") > 6, 120, "transactions wait in the pool")
            gateways[0].process.kill()
            start_sequencer()
            gateways[0].start("--empty-blocks", 0)
            traffic.wait_executed("transactions run after the restart of both")
            if story.is_long:
                rollup.sequencer.kill()
                shutil.rmtree(rollup.home / "sequencer")
                start_sequencer()
                traffic.wait_executed("transactions run after the sequencer has lost its data")
        finally:
            traffic.stopped.set()
    for task in traffic.tasks:
        task.result()
    for gateway in gateways:
        for name in traffic.returned:
            gateway.receipt(name)
        changed = [n for n, seen in traffic.seen.items() if gateway("eth_getBlockByNumber", n, False)["hash"] != seen]
        check(not changed, f"these blocks have changed: {changed}")
    step(f"after SIGKILL under traffic, all {len(traffic.returned)} returned hashes have receipts")

#!/usr/bin/env python3
"""Retention and restart: what was executed is not executed again.

Four nodes keep their newest 200 pre-blocks. After 400, the first ones are forgotten, with the rows that say
which batches they executed, while the batches are still in a segment of the log. All nodes are stopped and
started: the next transaction makes the next pre-block, so nothing of the past was ordered a second time. Who
wants only what comes from now on gets it, whatever was forgotten.
"""

import http.server
import json
import pathlib
import sys
import threading
import time

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[3]))
from tests.lib.committee_record import committee_record
from tests.lib.harness import Cluster, check, check_dense, main, step, until
from tests.lib.rollup_double import BLOCK, settings

COUNT = 4
KEPT = 200


def tips(cluster):
    return [cluster.status(n).get("preblock_index", 0) for n in range(1, COUNT + 1)]


def is_settled(cluster):
    """Everything taken in is ordered, everywhere. Twice, as what a node tells of itself is up to half a second old."""
    before = tips(cluster)
    time.sleep(0.6)
    waiting = sum(cluster.metric(n, name) for n in range(1, COUNT + 1)
                  for name in ("dsn_unnamed_bytes", "dsn_unordered_bytes", "dsn_missing_batches"))
    return waiting == 0 and len(set(before)) == 1 and tips(cluster) == before


class Rollup(http.server.BaseHTTPRequestHandler):
    """A rollup that has applied so many pre-blocks for good; in mode reveal, so many are cemented."""

    applied, cemented, modes = 0, 0, (0, 0)  # modes: then and now
    numbers = 0, 0  # of those settings
    has_settings = True  # under the prefix /dsn; a kernel of release 5b4c319 has only /mode, and no prefix
    record = ""  # of its committee
    failures = None  # of the question for what is cemented; None: it is answered
    keeps_cemented = False  # as dsn-rollup, it has that state only briefly: until the finalized block is asked for

    def do_GET(self):  # pylint: disable=invalid-name
        if not self.path.startswith(("/mainnet/global/", "/mainnet/health")):
            self.send_error(404)
            return
        if "cemented" in self.path and Rollup.failures is not None:
            Rollup.failures += 1
            self.send_error(500)
            return
        then = "/block/7/" in self.path
        if "cemented" in self.path or "/finalized/" in self.path:
            Rollup.keeps_cemented = "cemented" in self.path
        if then and not Rollup.keeps_cemented:
            self.send_error(500)
            return
        answer = ({"level": 7} if "commitment" in self.path
                  else None if "key=" in self.path and ("key=/dsn/" in self.path) != Rollup.has_settings
                  else BLOCK if self.path.endswith("/hash") else None if self.path.endswith(("/format", "/bridge"))
                  else Rollup.record if "/authorities/" in self.path
                  else "01" if self.path.endswith("/mode")
                  else None if "settings" in self.path and not Rollup.has_settings
                  else settings(self.modes[not then], self.numbers[not then]) if "settings" in self.path
                  else f"{self.cemented if then else self.applied:016x}")
        body = json.dumps(answer).encode()
        self.send_response(200)
        self.send_header("Content-Length", str(len(body)))
        self.end_headers()
        self.wfile.write(body)

    def log_message(self, *_):  # pylint: disable=arguments-differ
        pass


def rollup_needs_it(cluster, load):
    """Node 4 forgets what its rollup has applied for good, and nothing else."""
    def oldest():
        return cluster.status(4).get("oldest_index", 0)
    until(lambda: min(tips(cluster)) > 2 * KEPT, 120, lambda: f"there is something to prune: {tips(cluster)}")
    load.stop()
    until(lambda: oldest() > 1 or "nothing more is forgotten" in cluster.nodes[4].log.read_text(), 30, "it was asked")
    check(oldest() <= 1, f"forgotten for the rollup of another network: {oldest()}")
    Rollup.applied = 40
    Rollup.record = committee_record(cluster.committee)
    until(lambda: oldest() == 41, 30, lambda: f"41 is the oldest: {oldest()}")
    Rollup.modes, Rollup.cemented, Rollup.applied = (0, 1), 60, 100
    until(lambda: oldest() == 61, 30, lambda: f"61 is the oldest: {oldest()}")
    Rollup.numbers = 1, 3
    Rollup.modes, Rollup.cemented = (1, 0), 70  # back to the inbox, but what was revealed is not on L1
    until(lambda: oldest() == 71, 30, lambda: f"71 is the oldest: {oldest()}")
    Rollup.modes, Rollup.cemented = (0, 0), 75  # the member never saw the mode of settings 2
    until(lambda: oldest() == 76, 30, lambda: f"76 is the oldest: {oldest()}")
    Rollup.failures = 0
    until(lambda: Rollup.failures >= 4, 30, "it was asked, and had time to act on an error")
    Rollup.has_settings = False  # while no poll gets that far
    Rollup.failures = None
    check(oldest() == 76, f"what is not cemented is forgotten: {oldest()}")
    Rollup.cemented = 80
    until(lambda: oldest() == 81, 30, lambda: f"81 is the oldest: {oldest()}")
    Rollup.applied = Rollup.cemented = 1 << 60
    step("what a rollup has not applied for good, or cemented, is kept")


def test(args, directory, clusters):
    server = http.server.ThreadingHTTPServer(("127.0.0.1", 0), Rollup)
    threading.Thread(target=server.serve_forever, daemon=True).start()
    cluster = Cluster(directory, args.build, COUNT, flags=("--retain", KEPT))
    clusters.append(cluster)
    cluster.make_committee()
    Rollup.record, Rollup.applied = "ff" * 32 + committee_record(cluster.committee)[64:], 1 << 60  # of another network
    for n in range(1, COUNT):
        cluster.start(n, "--init", "--retain-for", "none")
    cluster.start(4, "--init", "--retain-for", f"http://127.0.0.1:{server.server_port}/mainnet/",
                  "--bridge-log", "/dsn/log", "--backlog-levels", 0)
    cluster.flags += ["--retain-for", "none"]
    cluster.wait_ready()
    listener = cluster.verify(1, 2, 3, 4)
    load = cluster.submit((1, 2, 3, 4), "load", "--interval", "10ms")
    rollup_needs_it(cluster, load)
    until(lambda: all(cluster.status(n).get("oldest_index", 0) > KEPT / 2 for n in range(1, COUNT + 1)), 120,
          lambda: f"pre-blocks are forgotten: {[cluster.status(n) for n in (1,)]}")
    until(lambda: is_settled(cluster), 30, lambda: f"everything is ordered: {tips(cluster)}")
    tip = tips(cluster)[0]
    oldest = cluster.value(1, "oldest_index")
    step(f"{tip} pre-blocks, the oldest kept is {oldest}")
    for again in range(3):  # what is forgotten ends at another pre-block each time
        cluster.terminate(*range(1, COUNT + 1))
        cluster.start_all()
        next_index = cluster.submit([1], f"next{again}", "--count", 1).finish()[0].index
        listener.reach(next_index)
        check(next_index == tip + 1, f"after a restart at {tip} the next transaction is in pre-block {next_index}")
        tip = next_index
    items = listener.stop()
    check_dense(items)
    executed = [transaction for item in items for transaction in item.transactions]
    check(len(set(executed)) == len(executed), "a transaction was executed twice")
    step(f"restarted three times: the next transaction is in the next pre-block, {next_index} at last")
    tail = cluster.listen(1, flags=("--count", 1), from_id="tip")
    load = cluster.submit([1], "now", "--interval", "50ms")
    code = tail.process.wait(30)
    tail.thread.join()
    load.stop()
    check(code == 0 and min(tail.digests) > next_index, f"from the tip on: exit code {code}: {tail.process.tail()}")
    step(f"from the tip on: pre-block {min(tail.digests)}")
    cluster.kill9(2)
    late = cluster.listen(1, 2, 3, flags=("--count", 1))
    check(late.process.wait(60) == 0, f"one node that is down hides where the others go on: {late.process.tail()}")
    step("who asks for what is forgotten goes on with the oldest, also while a node is down")


if __name__ == "__main__":
    main(__doc__, test)

#!/usr/bin/env python3
"""End to end, with faults: `make demo`, then, under load, the sequencer killed at several moments, the rollup node
killed, replaced by one that answers 500, and restarted, one consensus node of the sequencer's list killed.

At the end the rollup has applied every pre-block exactly once and in order: the running root of its application,
a hash over all transactions of all pre-blocks, is computed here again from a verified stream.
"""

import http.server
import os
import pathlib
import random
import signal
import subprocess
import sys
import threading

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[3]))
from tests.lib.harness import (PATIENCE, ROOT, TRANSACTIONS, ScriptCluster, check, check_dense, main,
                                       step, until)
from tests.lib.pace import SLOW_ROUNDS
from tests.lib.rollup import Rollup, all_applied, check_history
from tests.lib.short import short_or_full


def demo(cluster):
    done = subprocess.run(["scripts/demo.sh"], cwd=ROOT, env=dict(cluster.environment(), KEEP="1"),
                          stdin=subprocess.DEVNULL, capture_output=True, text=True, timeout=300 * PATIENCE, check=False)
    check(done.returncode == 0, f"make demo: {done.returncode}: {done.stdout}{done.stderr}")
    for word in ("accepted", "certified", "committed in pre-block", "posted in message", "applied by the kernel"):
        check(word in done.stdout, f"make demo does not say {word!r}: {done.stdout}")
    cluster.script_kill9("spammer")  # tests bring loads of their own
    step("demo: " + next(line.strip() for line in done.stdout.splitlines() if "applied by the kernel" in line))


def sequencer_is_killed(cluster, rollup):
    """At once, between posting and inclusion, between acceptance and the last page, and at random."""
    log = cluster.directory / "sequencer.log"

    def posted():
        return log.read_text(errors="replace").count(": segment of pre-blocks")

    def moment(number):
        if number == 0:
            return
        if number == 1:
            before = posted()
            until(lambda: posted() > before, 60, "another segment is posted")
        elif number == 2:
            # It takes four levels. The content is random because equal pages are posted once.
            cluster.run_until(lambda done: done.returncode == 0, cluster.tool("dsn"), "submit", "--transactions-url",
                              cluster.url(cluster.count, TRANSACTIONS), "--text", os.urandom(60000).hex())
            until(lambda: (s := rollup.status()) and s["accepted_index"] > s["applied_index"], 60,
                  "something is accepted and not applied")
        else:
            level = rollup.status().get("level", 0) + random.randrange(3)
            until(lambda: rollup.status().get("level", 0) >= level, 60, "some levels pass")

    for number in range(4):
        moment(number)
        cluster.script_kill9("sequencer")
        cluster.script("start-sequencer", "--log-level", "debug")
        until(lambda: rollup.status().get("ready") == 1, 60, "the sequencer is ready again")
    rollup.goes_on("sequencer killed four times")


class Refusing(http.server.BaseHTTPRequestHandler):
    """A rollup node that answers 500 to everything."""

    requests = 0

    def answer(self):
        Refusing.requests += 1
        self.send_error(500)

    do_GET = answer
    do_POST = answer

    def log_message(self, *_):  # pylint: disable=arguments-differ
        pass


def rollup_is_killed(cluster, rollup):
    """Killed, then another that answers 500, then the real one from its data."""
    log = cluster.directory / "sequencer.log"
    before = log.read_text(errors="replace").splitlines()
    cluster.script_kill9("rollup")

    def complaints():
        lines = log.read_text(errors="replace").splitlines()[len(before):]
        return [line for line in lines if " WARN " in line or " ERROR " in line]

    until(complaints, 30, "the sequencer notices")
    server = http.server.ThreadingHTTPServer(("127.0.0.1", cluster.rollup_port), Refusing)
    thread = threading.Thread(target=server.serve_forever, daemon=True)
    thread.start()
    until(lambda: Refusing.requests >= 6, 60, "the sequencer tries again and again")
    server.shutdown()
    server.server_close()
    thread.join()
    check(len(complaints()) <= 6, f"logged per try, not per change: {complaints()}")
    step(f"rollup node down, then answering 500 to {Refusing.requests} requests: {len(complaints())} lines in the log")
    cluster.script("start-rollup")
    until(lambda: rollup.value("/index"), 60, "the rollup node is back")
    rollup.goes_on("rollup node killed and restarted")


def node_is_killed(cluster, rollup):
    """Nodes 1 and 2 are the sequencer's; it follows one of them."""
    os.kill(cluster.script_pid("node-1"), signal.SIGKILL)
    rollup.goes_on("node 1 killed")


def test(args, directory, clusters):
    cluster = ScriptCluster(directory / "local", args.build, count=short_or_full(4, 7))
    clusters.append(cluster)
    cluster.directory.mkdir()
    os.environ["NODE_ARGS"] = " ".join(SLOW_ROUNDS)
    demo(cluster)
    rollup = Rollup(cluster)
    listener = cluster.verify(3, flags=["--certified"])
    load = cluster.submit([3, 4], "rollup", "--interval", "150ms", "--window", "1")
    sequencer_is_killed(cluster, rollup)
    rollup_is_killed(cluster, rollup)
    node_is_killed(cluster, rollup)
    items = all_applied(rollup, listener, load.stop()[-1].index)
    check_dense(items)
    check(items[-1].id == rollup.applied(), f"applied {rollup.applied()}, certified {items[-1].id}")
    check_history(rollup, items)
    until(lambda: all(rollup.optimistic(path) == rollup.value(path) for path in ("/index", "/digest", "/state/app/root")),
          60, "the optimistic state is the rollup's")
    status = rollup.status()
    check(status["divergences_total"] == 0, f"divergences: {status}")
    cluster.script_kill()


if __name__ == "__main__":
    main(__doc__, test)

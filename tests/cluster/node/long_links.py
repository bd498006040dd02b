#!/usr/bin/env python3
"""Where rounds are much longer than beats, batches go by rounds, and all is committed and certified as elsewhere.

Four members are 100 ms apart. Single calls come at a fixed rate, and wait until they are committed.
"""

import json
import pathlib
import sys
import time

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[3]))
from tests.lib.harness import TRANSACTIONS, Cluster, check, check_dense, main, step

DELAY_MS = 100
BEATS_A_SECOND = 62.5
BATCHES = "narwhal_worker_batches_created_total"
SOON_CERTIFIED = 'dsn_preblock_certify_seconds_bucket{le="0.16"}'


def spam(cluster, seconds):
    done = cluster.run(cluster.tool("dsn-spammer"), "--transactions-url", cluster.url(1, TRANSACTIONS), "--rate", 150,
                       "--level", "committed", "--size", 100, "--duration", f"{seconds}s", "--json")
    summary = json.loads(done.stdout)
    check(summary["acknowledged"] == summary["sent"], f"not all calls were answered: {summary}")
    check(summary["p50_ms"] >= 3 * DELAY_MS, f"a commit takes three message delays at the least: {summary}")
    return summary


def test(args, directory, clusters):
    delays = ",".join(f"{n}:{DELAY_MS}" for n in range(1, 5))
    cluster = Cluster(directory, args.build, 4, ("--link-delay", delays))
    clusters.append(cluster)
    cluster.make_committee()
    cluster.start_all("--init")
    listener = cluster.verify(2, flags=("--certified",))
    spam(cluster, 2)  # members learn how long a round is

    before, begun = cluster.metric(1, BATCHES), time.monotonic()
    soon = cluster.metric(1, SOON_CERTIFIED)
    summary = spam(cluster, 4)
    batches, beats = cluster.metric(1, BATCHES) - before, BEATS_A_SECOND * (time.monotonic() - begun)
    check(batches < beats / 4, f"{batches:.0f} batches in {beats:.0f} beats")
    step(f"{summary['sent']} calls, p50 {summary['p50_ms']} ms; {batches:.0f} batches in {beats:.0f} beats")

    check(cluster.metric(1, SOON_CERTIFIED) > soon, "no pre-block was certified within 160 ms")

    launched_ms = 1000 * time.time()
    cluster.run_until(lambda done: json.loads(done.stdout)["acknowledged"] > 0, cluster.tool("dsn-spammer"), "--transactions-url",
                      cluster.url(1, TRANSACTIONS), "--rate", 1, "--size", 77, "--duration", "1500ms", "--json")
    listener.reach(cluster.submit([1], "last", "--count", 1).finish()[0].index)
    items = listener.stop()
    check_dense(items)
    stamps = [int.from_bytes(sent[:16], "big") for item in items for sent in item.transactions if len(sent) == 77]
    check(min(stamps) > launched_ms + 990, "the spammer's first transaction is stamped before it is due")
    step("the last pre-block is certified")


if __name__ == "__main__":
    main(__doc__, test)

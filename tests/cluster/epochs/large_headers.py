#!/usr/bin/env python3
"""A handover raises `header_bytes`. A vertex that exceeds a pre-block is then split, and readers verify the stream."""

import itertools
import json
import pathlib
import signal
import sys

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[3]))
from tests.lib.harness import TRANSACTIONS, check, check_dense, check_same, main, step, until
from tests.lib.living import LivingCluster
from tests.lib.stream import fields_of, read_saved

PREBLOCK_BYTES = 3 << 20


def split_vertices(items):
    vertices = [[value for number, value in fields_of(item.data) if number == 3] for item in items]
    return sum(first[-1] == second[0] for first, second in itertools.pairwise(vertices))


def refuse_bad_settings(cluster):
    for size in ("1MiB", "9MiB"):
        said = cluster.operate("next", "--header-bytes", size, "--output", cluster.new_file("motion", ""), code=2)
        check("from 2MiB to 8MiB" in said, said)
    edited = cluster.new_file("committee", ".json")
    for value, expected in ((4 << 20, "dsn committee next"), (2 << 20, "2097153.."), (9 << 20, "..8388608"),
                            ("4MiB", "without quotes")):
        edited.write_text(json.dumps(json.loads(cluster.committee.read_text()) | {"header_bytes": value}))
        said = cluster.run(*cluster.node_arguments(1, "--init", "--committee", edited), code=2).stderr
        check("header_bytes" in said and expected in said, said)


def test(args, directory, clusters):
    cluster = LivingCluster(directory, args.build, count=4)
    clusters.append(cluster)
    cluster.make_committee()
    refuse_bad_settings(cluster)
    cluster.start_all("--init")
    cluster.change("--header-bytes", "8MiB")

    # Long rounds fill the headers even on a slow machine.
    cluster.terminate(1, 2, 3, 4)
    cluster.start_all("--link-delay", ",".join(f"{n}:300" for n in range(1, 5)))
    listener = cluster.verify(2)
    spammer = cluster.spawn([cluster.tool("dsn-spammer"), "--transactions-url", cluster.url(1, TRANSACTIONS),
                             "--max-rate", "--size", 250000, "--group", 1, "--duration", "180s"], "spammer")
    listener.reach(1)
    until(lambda: listener.wrong or split_vertices(read_saved(listener.saved, is_growing=True)) >= 2, 180,
          "two vertices are split")
    spammer.signal(signal.SIGINT)
    spammer.wait(60)

    cluster.kill9(3)
    cluster.start(3)
    last = cluster.submit([1], "last", "--count", 1).finish()[0].index
    restarted = cluster.verify(3, flags=("--certified",))
    for reader in (listener, restarted):
        reader.reach(last, 120)
    check_same(restarted.digests, listener.digests, "after a restart")
    items = listener.stop()
    check_dense(items)
    transactions = [transaction for item in items for transaction in item.transactions]
    check(len(set(transactions)) == len(transactions), "a transaction is executed twice")
    check(all(sum(map(len, item.transactions)) <= PREBLOCK_BYTES for item in items), "a pre-block is too large")
    step(f"{split_vertices(items)} splits in {len(items)} pre-blocks")


if __name__ == "__main__":
    main(__doc__, test)

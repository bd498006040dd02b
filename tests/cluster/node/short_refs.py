#!/usr/bin/env python3
"""A committee of ten uses short references, and all members order the same.

With --mixed, four members run the last release, so that each quorum has both. They get no unknown message.
"""

import argparse
import pathlib
import sys

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[3]))
from tests.lib import release
from tests.lib.harness import TRANSACTIONS, Cluster, check, check_same, main, step, until

MEMBERS = 10
UNKNOWN = 'dsn_refused_total{reason="UNKNOWN_KIND"}'


def test(args: argparse.Namespace, directory: pathlib.Path, clusters: list[Cluster]) -> None:
    builds = dict.fromkeys(range(1, MEMBERS + 1), args.build)
    if args.mixed:
        builds |= dict.fromkeys((2, 4, 6, 8), release.build(args.build, release.NODE, commit=release.LAST))
    cluster = Cluster(directory, args.build, MEMBERS)
    clusters.append(cluster)
    cluster.make_committee()
    for n, build in builds.items():
        cluster.nodes[n] = cluster.spawn([build / release.NODE, *cluster.node_arguments(n, "--init")[1:]], f"node-{n}")
    cluster.wait_ready(seconds=120)

    def expanded(n: int) -> float:
        received = cluster.metric(n, "dsn_short_messages_total")
        return float(received - cluster.metric(n, "dsn_short_messages_missed_total"))

    cluster.spawn([cluster.tool("dsn-spammer"), "--transactions-url", cluster.url(1, TRANSACTIONS), "--rate", 50],
                  "spammer")
    until(lambda: all(expanded(n) >= 20 for n, build in builds.items() if build == args.build), 300,
          "each member has expanded 20 messages")
    step("short references are in use")

    index = cluster.submit([2], "last", "--count", 1).finish()[0].index
    listeners = [cluster.verify(n) for n in (1, 2, MEMBERS)]
    for listener in listeners:
        listener.reach(index)
        check_same(listener.digests, listeners[0].digests, "two members")
    for n in builds:
        check(cluster.metric(n, UNKNOWN) == 0, f"member {n} got a message of an unknown kind")


if __name__ == "__main__":
    main(__doc__, test, lambda parser: parser.add_argument("--mixed", action="store_true", help="with old members"))

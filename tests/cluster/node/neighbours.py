#!/usr/bin/env python3
"""A light namespace is not refused beside a saturating one. The stream tools take --namespace."""

import hashlib
import json
import pathlib
import re
import sys

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[3]))
from tests.lib.harness import EXPORT, TRANSACTIONS, check, main, step, until
from tests.lib.shared_load import SharedCluster, stop_spammers


def submit(cluster, n, namespace, *flags):
    return [cluster.tool("dsn"), "submit", "--transactions-url", cluster.url(n, TRANSACTIONS), "--namespace", namespace,
            "--text", "hello", *flags]


def refuse_unknown(cluster):
    for command in (submit(cluster, 1, 3), cluster.spammer([1], 3), cluster.spammer([1, 2], 3, "--max-rate"),
                    cluster.spammer([1, 2], 3, "--rate", 50, "--level", "accepted"),
                    [cluster.tool("dsn-listener"), "--export-url", cluster.url(1, EXPORT), "--namespace", 3]):
        said = cluster.run(*command, code=1).stderr
        check(said.count("unknown namespace 3: this server has namespaces 0 to 2") == 1, said)


def light_beside_busy(cluster):
    """The neighbour sends streams, and single calls until the member refuses them."""
    busy = [cluster.saturate([1], 1, 8),
            cluster.spawn(cluster.spammer([1], 1, "--rate", 100, "--level", "committed", "--size", 250000), "calls")]
    until(lambda: "RESOURCE_EXHAUSTED" in busy[1].tail(), 60, lambda: f"the neighbour is refused: {busy[1].tail()}")
    light = cluster.send_lightly(1, 2, 3)  # fewer calls than its reserve, however slowly they are answered
    stop_spammers(busy)
    check(light["failed"] == 0 and light["acknowledged"] > 0, f"the light namespace: {light}")

    receipt = json.loads(cluster.run(*submit(cluster, 1, 2)).stdout)
    check(receipt["namespace"] == 2, receipt)
    read = json.loads(cluster.run(cluster.tool("dsn-listener"), "--export-url", cluster.url(2, EXPORT), "--namespace",
                                  2, "--verify", "--certified", "--committee", cluster.committee, "--summary-json",
                                  "--count", receipt["index"]).stdout)
    check(read["transactions"] == light["acknowledged"] + 1, f"sent {light}, read {read}")
    step(f"light namespace: {light}")


def envelopes(cluster):
    key, allowed = cluster.new_file("key", ""), cluster.new_file("allowed", "")
    public = re.search("[0-9a-f]{64}", cluster.run(cluster.tool("dsn"), "keygen", "--output", key).stdout)[0]
    allowed.write_text(f"sender {public}\n")
    allowed.chmod(0o600)
    cluster.kill9(4)
    cluster.start(4, "--allow-file", allowed)
    cluster.wait_ready([4])
    signing = "--sign-key", key, "--committee", cluster.committee
    cluster.run_until(lambda done: done.returncode == 0, *submit(cluster, 4, 2, *signing))
    cluster.run_until(lambda done: done.returncode == 0, *cluster.spammer([4], 1, "--count", 1, *signing))
    first, chain = (bytes.fromhex(cluster.run(cluster.tool("dsn"), "sign", *signing, "--text", "x", "--namespace",
                                              namespace).stdout)[1:33] for namespace in (0, 2))
    check(chain == hashlib.blake2b(first + b"\2", digest_size=32).digest(), "the envelope has the chain id")


def test(args, directory, clusters):
    cluster = SharedCluster(directory, args.build, count=4)
    clusters.append(cluster)
    # Long links bound the throughput, so the neighbour saturates the member on any machine.
    cluster.begin(3, "--retain-bytes", 0, "--link-delay", ",".join(f"{n}:50" for n in range(1, 5)))
    refuse_unknown(cluster)
    light_beside_busy(cluster)
    envelopes(cluster)


if __name__ == "__main__":
    main(__doc__, test)

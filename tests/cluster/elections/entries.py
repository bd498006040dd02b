#!/usr/bin/env python3
"""Members dial no entry with a private address, a copied key or a bad signature, and refuse a proposal that breaks the
terms. Every address is a port of this test."""

import pathlib
import select
import socket
import sys

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[3]))
from tests.lib import formats
from tests.lib.election import ElectionCluster, entry_of, with_terms
from tests.lib.harness import check, main, step, until

DAY = 86400


def was_dialled(port):
    return bool(select.select([port], [], [], 0)[0])


def put_entries(cluster):
    """Returns the ports by the kind of their entry. The entries are older than any snapshot."""
    ports = {}
    for kind in ("valid", "member's network key", "member's key", "rival's entry", "bad signature", "small bond",
                 "notice"):
        ports[kind] = socket.create_server(("127.0.0.1", 0))
        seed = cluster.seed(2, "network-key") if kind == "member's network key" else formats.digest(kind.encode())
        key = cluster.key(2) if kind == "member's key" else formats.public_key(formats.digest(seed))
        entry = entry_of(bytes(32) if kind == "rival's entry" else key, seed, ports[kind].getsockname()[1])
        if kind == "bad signature":
            entry = entry[:60] + bytes([entry[60] ^ 1]) + entry[61:]
        cluster.l1.operations.append((0, key, entry, {"small bond": 99, "notice": 0, "valid": 100}.get(kind, 500)))
    return ports


def signed_by_all(cluster, motion):
    """Without `dsn committee sign`, which would refuse it too."""
    body = motion[2:2 + (motion[0] & 127) + 128 * motion[1]]
    root = formats.page_tree(body)[1]
    votes = [formats.sign(cluster.seed(n, "offline-key"), 12, root) for n in cluster.members]
    return motion[:-2] + formats.vec([bytes([n - 1]) for n in cluster.members]) + formats.vec(votes)


def proposal(cluster, *flags):
    path = cluster.new_file("motion", "")
    cluster.operate("next", "--output", path, *flags)
    return path.read_bytes()


def candidates(cluster):
    return [len(until(lambda n=n: "candidates" in (report := cluster.report(n)) and report, 60,
                      lambda n=n: f"node {n} has read L1: {cluster.report(n)}")["candidates"]) for n in cluster.members]


def test(args, directory, clusters):
    cluster = ElectionCluster(directory, args.build, count=4)
    clusters.append(cluster)
    cluster.make_committee()
    cluster.start_all("--init")
    cluster.l1.network = cluster.value(1, "committee")
    ports = put_entries(cluster)
    for flags, seats, words in (((), 1, "daily_bytes"), (("--quotas", "all:daily=1GB"), 2, "not declared as wrapped")):
        refusal = cluster.knock(1, 2, signed_by_all(cluster, with_terms(proposal(cluster, *flags), seats, DAY)))
        check(words in refusal, "the node takes bad terms")
    check(cluster.report() == {} and not cluster.l1.levels, "a network without terms has read L1")
    step("a node refuses terms without a quota, and unguarded ones")

    cluster.open_election(1, DAY, local=False)
    check(candidates(cluster) == [0] * 4, "a loopback address counts as public")
    check(not any(map(was_dialled, ports.values())), "a loopback address was dialled")
    cluster.open_election(1, DAY)
    check(candidates(cluster) == [1] * 4, "expected only the valid entry")
    until(lambda: was_dialled(ports["valid"]), 60, "the valid entry is dialled")
    check([kind for kind, port in ports.items() if was_dialled(port)] == ["valid"], "a bad entry was dialled")
    step("only the valid entry is dialled, and only under local terms")


if __name__ == "__main__":
    main(__doc__, test)

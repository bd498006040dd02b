#!/usr/bin/env python3
"""Stores that lie: silent rot on one node's disk, and an old copy put back.

Four nodes order transactions. Node 4 is stopped and every third transaction in its batch log changed by a bit.
Started again it serves the whole history as the others do, to a member that lost its store and to listeners:
what is rotten it fetches from the others. Then, while it runs, all tables of its store are damaged: asked for
history it gives nothing that is wrong, stops and says what to do, and comes back with --rejoin. Last, its store
is put back to what it was some rounds before, and then lost and made anew with --init. Each time it is shown what
it has signed, and rejoins by itself. A stored alarm keeps it down until a --rejoin that was not left on.
"""

import pathlib
import shutil
import sys

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[3]))
from tests.lib.bad_disks import damage_batches
from tests.lib.harness import Cluster, check, check_delivered, check_same, main, step, until

COUNT = 4
TRANSACTIONS = 300


def damage_tables(cluster, n):
    """One byte in each 256 of every table file."""
    files = list((cluster.data(n) / "meta").glob("*.sst"))
    check(files, f"node {n} has no table files")
    for path in files:
        with open(path, "r+b") as file:
            data = file.read()
            for at in range(0, len(data), 256):
                file.seek(at)
                file.write(bytes([data[at] ^ 0x55]))
    return len(files)


def same_history(cluster, n, listener):
    """Node n serves what the listener has seen, from the first pre-block on."""
    other = cluster.verify(n)
    other.reach(listener.last_id, 60)
    items = other.stop()
    check_same(listener.digests, other.digests, f"the stream and node {n}'s")
    check(len(items) >= listener.last_id, f"{len(items)} of {listener.last_id} pre-blocks were compared")


def served_to_peer(cluster, listener):
    """Node 3 lost its store and asks everybody, node 4 too, for every batch there was."""
    cluster.terminate(3)
    shutil.rmtree(cluster.data(3))
    cluster.start(3, "--rejoin")
    cluster.wait_ready([3], 60)
    until(lambda: cluster.value(3, "preblock_index") >= listener.last_id, 30, "node 3 has all pre-blocks again")
    rotten = cluster.metric(4, "dsn_batches_rotten_total")
    check(rotten > 0, "node 3 asked node 4 for nothing that is rotten")
    same_history(cluster, 3, listener)
    step(f"node 3 rejoined and met {rotten:.0f} rotten batches of node 4: none was served")


def repair(cluster, listener):
    cluster.terminate(4)
    changed = damage_batches(cluster, 4)
    cluster.start(4)
    cluster.wait_ready([4])
    served_to_peer(cluster, listener)
    same_history(cluster, 4, listener)

    def count(what):
        return cluster.metric(4, f"dsn_batches_{what}_total")

    until(lambda: 0 < count("rotten") == count("repaired"), 30, lambda: f"{count('repaired')} of {count('rotten')} are repaired")
    step(f"{changed} transactions damaged at node 4: {count('repaired'):.0f} batches fetched again, same history")


def refuse(cluster, listener):
    cluster.terminate(4)
    cluster.start(4)  # nothing in memory, tables instead of a log
    cluster.wait_ready([4])
    files = damage_tables(cluster, 4)
    other = cluster.verify(4)
    code = cluster.nodes[4].wait(20)
    check(not other.wrong, f"node 4 serves what is wrong: {other.wrong}")
    check_same(listener.digests, other.digests, "the stream and node 4's")
    other.process.kill()
    tail = cluster.nodes[4].tail()
    check(code == 1, f"node 4 ends with {code}: {tail}")
    check(tail.endswith("stopped: corrupt store, start with --rejoin"), f"node 4's last line does not say what to do: {tail}")
    step(f"{files} table files damaged at node 4: it stopped and said so")
    cluster.start(4, "--rejoin")
    cluster.wait_ready([4], 60)
    same_history(cluster, 4, listener)
    step("it rejoined: same history")


def rejoins_by_itself(cluster, name, *flags):
    before = cluster.nodes[4].log.read_text().count("node: rejoining")
    cluster.start(4, *flags)
    cluster.wait_ready([4], 60)
    check(cluster.nodes[4].log.read_text().count("node: rejoining") > before, f"{name}: {cluster.nodes[4].tail()}")
    step(f"node 4 rejoins by itself on {name}")
    return cluster.submit([4], name, "--count", 5).finish()


def put_back(cluster, listener):
    cluster.terminate(4)
    aside = cluster.data(4).with_name("data-aside")
    shutil.copytree(cluster.data(4), aside)
    cluster.start(4)
    cluster.wait_ready([4])
    check("node: rejoining" not in cluster.nodes[4].log.read_text(), "node 4 distrusts its own store")
    promises = cluster.submit([4], "since", "--count", 5).finish()
    cluster.terminate(4)
    shutil.rmtree(cluster.data(4))
    aside.rename(cluster.data(4))
    promises += rejoins_by_itself(cluster, "an-old-copy")
    cluster.terminate(4)
    shutil.rmtree(cluster.data(4))
    promises += rejoins_by_itself(cluster, "an-empty-disk", "--init")
    check(len(promises) == 15, f"{len(promises)} of 15 transactions are acknowledged")
    listener.reach(promises[-1].index)
    same_history(cluster, 4, listener)
    check_delivered(listener.stop(), promises)
    step(f"same history, {len(promises)} promises kept")


def alarm_stays(cluster):
    def is_refused(text, *flags):
        said = cluster.run(*cluster.node_arguments(4, *flags), code=2).stderr
        check("safety alarm: two certificates" in said and text in said, said)

    alarm = pathlib.Path(__file__).resolve().parents[2] / "golden/alarm_v1.txt"
    cluster.terminate(4)
    shutil.copy(alarm, cluster.data(4) / "alarm")
    is_refused("then start with --rejoin")
    cluster.start(4, "--rejoin")
    cluster.wait_ready([4], 60)
    check(not (cluster.data(4) / "alarm").exists(), "--rejoin keeps the alarm")
    cluster.terminate(4)
    shutil.copy(alarm, cluster.data(4) / "alarm")
    is_refused('delete the file "rejoined"', "--rejoin")
    step("only a --rejoin after the alarm ends it")


def others_have_the_disk(cluster):
    """The whole file system would allow rounds of 64 KiB."""
    data = cluster.data(4)
    mount = ["unshare", "--mount", "sh", "-c", f'mount -t tmpfs -o size=420M,mode=700 none {data} && '
             f'fallocate -l 30M {data}/other && exec "$0" "$@"']
    if cluster.run(*mount, "true", code=None).returncode != 0:
        step("no small file system can be mounted here")
        return
    cluster.nodes[4] = cluster.spawn([*mount, *cluster.node_arguments(4, "--rejoin", "--retain-for", "none")], "node-4")
    cluster.wait_ready([4], 60)
    limit = cluster.metric(4, "dsn_round_limit_bytes")
    check(limit == 32 * 1024, f"the round limit is {limit}")
    step("the round limit follows the room that other files leave")


def test(args, directory, clusters):
    cluster = Cluster(directory, args.build, COUNT)
    clusters.append(cluster)
    cluster.make_committee()
    cluster.start_all("--init")
    listener = cluster.verify(1)
    for n in range(1, COUNT + 1):
        cluster.submit([n], f"load-{n}", "--count", TRANSACTIONS // COUNT, "--interval", "20ms").finish()
    until(lambda: cluster.value(4, "certified_index") == cluster.value(1, "preblock_index"), 20, "all are certified")
    listener.reach(cluster.value(1, "preblock_index"))
    step(f"{listener.last_id} pre-blocks")
    repair(cluster, listener)
    refuse(cluster, listener)
    put_back(cluster, listener)
    alarm_stays(cluster)
    others_have_the_disk(cluster)


if __name__ == "__main__":
    main(__doc__, test)

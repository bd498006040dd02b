"""The store of a member that has started from a checkpoint, and so has a hole between its pre-blocks (schema 7)."""

from tests.lib.harness import check, check_delivered, check_dense, step, until

PEERS, KEEPER = (1, 2, 3), 4


def read(cluster, first, last):
    listener = cluster.verify(KEEPER, flags=("--certified", "--complete", "--count", last + 1 - first),
                              from_id=first - 1)
    listener.reach(last)
    items = listener.stop()
    check_dense(items, first)
    return items


def write(stage):
    cluster = stage.new_members("--header-delay-min", "2ms")
    knows_none = "none:" in cluster.run(*cluster.node_arguments(1, "--help")).stdout
    for n in PEERS:
        cluster.start(n, "--init", "--retain", 20, *(("--retain-for", "none") if knows_none else ()))
    cluster.start(KEEPER, "--init")
    cluster.wait_ready()

    def order(name):
        promises = cluster.submit([KEEPER], name, "--count", 5, "--window", 1).finish()
        first, last = promises[0].index, promises[-1].index
        until(lambda: cluster.value(KEEPER, "certified_index") >= last, 30, f"pre-block {last} is certified")
        return first, last, [item.digest.hex() for item in read(cluster, first, last)]

    before = order("before")
    cluster.terminate(KEEPER)
    load = cluster.submit(PEERS, "load", "--interval", "20ms")
    until(lambda: min(cluster.value(n, "oldest_index") for n in PEERS) > before[1] + 100, 240, "the peers prune")
    load.stop()
    cluster.start(KEEPER)
    until(lambda: "missing here: no peer" in cluster.nodes[KEEPER].log.read_text(), 60, cluster.nodes[KEEPER].tail)
    check("starting again from it" in cluster.nodes[KEEPER].log.read_text(), "the member needed no checkpoint")
    cluster.wait_ready()
    stage.remember(runs=[before, order("after")])
    cluster.terminate(*cluster.members)


def check_opens(stage):
    cluster = stage.stored_members()
    cluster.start(KEEPER)
    for first, last, digests in stage.recall()["runs"]:
        check([item.digest.hex() for item in read(cluster, first, last)] == digests, f"{first} to {last} differ")
    step("the member alone serves its pre-blocks on both sides of the hole")
    for n in PEERS:
        cluster.start(n)
    cluster.wait_ready()
    promises = cluster.submit(cluster.members, "today", "--count", 8).finish()
    check_delivered(read(cluster, last + 1, max(promise.index for promise in promises)), promises)
    step("it goes on with its peers, which have pruned")

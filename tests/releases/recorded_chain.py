"""The pre-blocks of a recorded network: what its members served, and that today's members go on from there."""

from tests.lib.harness import check, check_delivered, check_dense


def order(cluster, name, namespace=0):
    """One transaction at each running member. Returns the receipts."""
    return [promise for n in cluster.running()
            for promise in cluster.submit([n], f"{name}-{n}", "--namespace", namespace, "--count", 1).finish()]


def read(cluster, n, last, namespace=0):
    """Member n's certified pre-blocks, from the first."""
    listener = cluster.verify(n, flags=("--certified", "--complete", "--namespace", namespace))
    listener.reach(last, 60)
    items = listener.stop()
    check_dense(items)
    return items[:last]


def extend(cluster, name, namespace=0):
    """Returns the digests up to new transactions, in which all members agree."""
    promises = order(cluster, name, namespace)
    chains = []
    for n in cluster.running():
        items = read(cluster, n, max(promise.index for promise in promises), namespace)
        check_delivered(items, promises)
        chains.append([item.digest.hex() for item in items])
        check(chains[-1] == chains[0], f"member {n} has another chain in namespace {namespace}")
    return chains[0]


def check_continues(cluster, digests, namespace=0):
    chain = extend(cluster, "today", namespace)
    check(len(chain) > len(digests) and chain[:len(digests)] == digests, f"namespace {namespace} has another history")

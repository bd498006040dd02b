"""Networks with another commit rule or with lanes, and the closed stores of their ended epochs."""

import recorded
import recorded_chain
from tests.lib.harness import check, step, until

PORT_BASE = 10500
# The members' flags, the flags of each handover, and what the members then report.
NETWORKS = {
    "flag": (("--commit-rule", "shoal"), [], {"lanes": 1}),
    "rule": ((), [("--commit-rule", "bullshark", "--namespaces", 2), (), (), ()], {"lanes": 1}),
    "fixed": ((), [("--lanes", 4)], {"lanes": 4, "schedule_window": 100}),
    "scaled": ((), [("--lanes", 2, "--lane-windows", "scaled", "--namespaces", 2)],
               {"lanes": 2, "schedule_window": 200}),
}
ONLY_UP_TO_0_5 = "flag", "fixed"  # later releases cannot create these
CLOSED = "meta/RANGE", "meta/BATCHES", "epoch-1/meta/RANGE", "epoch-1/meta/BATCHES"  # in the network "rule"
KILLED = 4
LEFT_OUT = *(f"{name}/*.log" for name in NETWORKS), "*.saved", "motion-*"
OWN_FILES = LEFT_OUT


def members(stage, name, *flags):
    return stage.fixed_members(name, PORT_BASE, *recorded.FEW_ROUNDS, *flags)


def namespaces(cluster, name):
    return range(2 if name in ("rule", "scaled") and cluster.epoch > 0 else 1)


def write(stage):
    stage.own(recorded.take_turn(PORT_BASE))
    chains = {}
    for name, (own_flags, handovers, _) in NETWORKS.items():
        if name in ONLY_UP_TO_0_5 and not stage.commit.startswith("8e774df4"):
            continue
        cluster = members(stage, name, *own_flags)
        cluster.start_all("--init")
        for flags in handovers:
            for namespace in namespaces(cluster, name):
                recorded_chain.order(cluster, f"epoch-{cluster.epoch}", namespace)
            cluster.change(*flags)
        if name == "rule":
            closed = [cluster.data(n) / file for n in cluster.members for file in CLOSED]
            until(lambda closed=closed: all(path.exists() for path in closed), 120, "the first two stores are closed")
        chains[name] = [recorded_chain.extend(cluster, "last", namespace) for namespace in namespaces(cluster, name)]
        cluster.kill9(KILLED)
        cluster.terminate(*cluster.running())
    stage.remember(**chains)


def check_next_epochs(cluster, name):
    """What the release has chosen stays only as long as the committee says nothing else."""
    def fast_anchors():  # the rule shoal has none
        return sum(cluster.metric(n, "dsn_anchors_fast_total") for n in cluster.members)

    if name == "flag":
        check(fast_anchors() == 0, "the stores have lost their commit rule")
        cluster.change()  # members that still ran the release would follow their flags
        cluster.submit([1], "in the next epoch", "--count", 1).finish()
        check(fast_anchors() == 0, "an epoch that names no rule has left the flag's")
        cluster.change("--commit-rule", "all-anchors")
        until(fast_anchors, 60, "the committee's rule wins over the flag")
    if name == "fixed":
        for flags, window in ((), 100), (("--lanes", 4), 400):
            cluster.change(*flags)
            check(cluster.value(1, "schedule_window") == window, f"{flags}: the window is not {window}")


def check_opens(stage):
    stage.own(recorded.take_turn(PORT_BASE))
    for name, chains in stage.recall().items():
        cluster = members(stage, name, *NETWORKS[name][0])
        if name == "flag":
            said = cluster.run(*cluster.node_arguments(1, "--commit-rule", "all-anchors"), code=2).stderr
            check("has run under shoal" in said, f"a member that drops the flag would leave the others: {said}")
        cluster.start(1)
        until(lambda cluster=cluster: cluster.status(1), 60, cluster.nodes[1].tail)
        for namespace, digests in enumerate(chains):
            items = recorded_chain.read(cluster, 1, len(digests), namespace)
            check([item.digest.hex() for item in items] == digests, f"{name}: a member alone serves another chain")
        for n in 2, 3, 4:
            cluster.start(n)
        cluster.wait_ready()
        for namespace, digests in enumerate(chains):
            recorded_chain.check_continues(cluster, digests, namespace)
        _, handovers, reported = NETWORKS[name]
        for n in cluster.members:
            for field, value in (reported | {"epoch": len(handovers)}).items():
                check(cluster.value(n, field) == value, f"{name}: expected {field} {value}: {cluster.status(n)}")
        if name == "rule":
            said = cluster.operate("next", "--lanes", 2, "--output", cluster.new_file("motion", ""), code=2)
            check("need the commit rule all-anchors" in said, f"the committee has lost its commit rule: {said}")
        cluster.epoch = len(handovers)
        check_next_epochs(cluster, name)
        cluster.terminate(*cluster.members)
        step(f"the network '{name}' continues its chain")

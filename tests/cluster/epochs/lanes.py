#!/usr/bin/env python3
"""A network begins with four lanes, and handovers change their number under load. Members restart and rejoin, and
readers verify the stream."""

import json
import pathlib
import shutil
import sys

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[3]))
from tests.lib.harness import check, check_delivered, check_dense, check_same, main, step, until
from tests.lib.living import LivingCluster
from tests.lib.observer import Observer

ALL = (1, 2, 3, 4)


def refuse(cluster, expected, *flags):
    said = cluster.operate("next", *flags, "--output", cluster.new_file("motion", ""), code=2)
    check(expected in said, said)


def refuse_other_rules(cluster):
    """The network's id covers them."""
    fields = json.loads(cluster.committee.read_text())
    check(fields["header_bytes"] == 4 << 20 and fields["quotas"] == [{"namespace": 0, "held_bytes": 1 << 30}], fields)
    for edited in fields | {"lanes": 2}, {name: fields[name] for name in ("network", "epoch", "authorities")}:
        path = cluster.save(edited)
        for command in (cluster.node_arguments(1, "--init", "--committee", path),
                        [cluster.tool("dsn"), "committee", "check", path, "--dir", cluster.home(1)]):
            said = cluster.run(*command, code=2).stderr
            check("the network was created with another" in said, said)


def check_proposed(cluster):
    path, dsn = cluster.directory / "proposed.json", (cluster.tool("dsn"), "committee")
    homes = [cluster.directory / f"joined-{n}" for n in ALL]
    for n, home in enumerate(homes):
        cluster.run(*dsn, "join", "--name", home.name, "--host", f"127.0.0.{n + 1}", "--dir", home)
    cluster.run(*dsn, "propose", "--lanes", 3, "--output", path, *(home / "member.json" for home in homes))
    said = cluster.run(*dsn, "check", path, "--dir", homes[0]).stdout
    check("3 lanes, with scaled windows" in said, said)
    said = cluster.run(*dsn, "new", "--dir", cluster.directory / "refused", "--lanes", 5, code=2).stderr
    check("--lanes: expected 1 to 4" in said and not (cluster.directory / "refused").exists(), said)


def check_advice(cluster):
    """No node of these committees starts."""
    def new(members, host):
        folder = cluster.directory / f"{members}-{host}"
        stakes = ",".join(["9"] * min(members, 40))  # so that 60 members are a quorum
        return folder, cluster.run(cluster.tool("dsn"), "committee", "new", "--dir", folder, "--nodes", members,
                                   "--host", host, "--stakes", stakes).stdout

    check("lanes" not in new(4, "127.0.0.1")[1], "members on one host need no lanes")
    folder, said = new(60, "127.0.0.{n}")
    check("--lanes 2;" in said and "L1 fees" in said and "event loop" not in said, said)
    said = new(100, "127.0.0.{n}")[1]
    check("warning: 100 members can overload" in said and "--lanes" not in said, said)
    edited = folder / "lanes.json"
    fields = json.loads((folder / "committee.json").read_text()) | {"commit_rule": "all-anchors", "lanes": 4}
    edited.write_text(json.dumps(fields))
    said = cluster.run(cluster.tool("dsn"), "committee", "show", edited).stdout
    check("warning: 60 members with 4 lanes can overload" in said, said)


def check_parents(cluster, lanes, window):
    until(lambda: cluster.value(1, "anchor_round") > 3 * lanes, 60, "some rounds of each lane")
    vertices = json.loads(cluster.fetch(1, "/dag?from=1"))["vertices"]
    rounds = {vertex["digest"]: vertex["round"] for vertex in vertices}
    distances = {vertex["round"] - rounds[parent] for vertex in vertices for parent in vertex["parents"]
                 if parent in rounds}
    check(distances == {lanes} and cluster.value(1, "lanes") == lanes, f"parents are {distances} rounds below")
    check(cluster.value(1, "schedule_window") == window, f"the schedule's window is not {window}")


def check_observer(cluster, observer, lanes):
    def shows_parents():
        preblock = observer.get(f"/v1/preblocks/{observer.last()}")
        return preblock["epoch"] == cluster.epoch and any(vertex["parents"] for vertex in preblock["vertices"])

    until(lambda: observer.get("/v1/status")["network"]["lanes"] == lanes, 60, "the observer knows the lanes")
    until(observer.last, 60, "the observer has a pre-block")
    until(shows_parents, 60, "the observer finds a parent")


def test(args, directory, clusters):
    cluster = LivingCluster(directory, args.build, count=4)
    clusters.append(cluster)
    cluster.make_committee("--lanes", 4, "--header-bytes", "4MiB", "--quotas", "0:held=1GiB")
    refuse_other_rules(cluster)
    check_proposed(cluster)
    check_advice(cluster)
    cluster.start_all("--init")
    refuse(cluster, "--lanes: expected 1 to 4", "--lanes", 5)
    refuse(cluster, "need the commit rule all-anchors", "--lanes", 2, "--commit-rule", "bullshark")
    refuse(cluster, "--lane-windows: expected scaled", "--lanes", 2, "--lane-windows", "fixed")
    refuse(cluster, "needs more than one lane", "--lanes", 1, "--lane-windows", "scaled")
    listener = cluster.verify(2)
    observer = Observer(cluster, "observer").start()
    load = cluster.submit([1, 2], "load", "--interval", "20ms")

    check_parents(cluster, 4, 400)
    check_observer(cluster, observer, 4)
    refuse(cluster, "need the commit rule all-anchors", "--commit-rule", "shoal")
    cluster.kill9(3)
    repeated = cluster.value(1, "anchor_round") + 120
    until(lambda: cluster.value(1, "anchor_round") > repeated, 120, "records repeat the faults of member 3")
    cluster.start(3)
    cluster.wait_ready([3])
    cluster.kill9(4)
    shutil.rmtree(cluster.data(4))
    cluster.start(4, "--rejoin")
    cluster.wait_complete(4)
    step("four lanes, with a restart and a rejoin")

    for lanes, flags in (3, ("--lane-windows", "scaled")), (1, ()), (2, ()):
        cluster.change("--lanes", lanes, *flags)
        check_parents(cluster, lanes, 100 * lanes)
    check_observer(cluster, observer, 2)
    promises = load.stop() + cluster.submit([4], "last", "--count", 1).finish()
    rejoined = cluster.verify(4, flags=("--certified",))
    for reader in listener, rejoined:
        reader.reach(promises[-1].index, 120)
    check_same(rejoined.digests, listener.digests, "after a rejoin")
    items = listener.stop()
    check_dense(items)
    check_delivered(items, promises)
    step(f"{len(promises)} promises kept in {len(items)} pre-blocks")


if __name__ == "__main__":
    main(__doc__, test)

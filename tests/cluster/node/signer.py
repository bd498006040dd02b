#!/usr/bin/env python3
"""Four members whose keys are with signers. A second node on one of them gets no second header. All nodes die at once, again
and again, while each is needed, and none is refused anything. A signer dies, hangs, and gets a new key."""

import pathlib
import shutil
import signal
import sys

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[3]))
from tests.lib.harness import check, check_delivered, check_dense, check_one_vertex_per_slot, main, step, until
from tests.lib.signers import SignerCluster, wait_line


def second_node(cluster):
    """Only its signer remembers the first header of member 1: the peers that saw it were stand-ins, and are gone."""
    cluster.start(1, "--init", "--log-level", "trace")
    for n in (2, 3):
        cluster.start(n, "--init", "--signer", "", "--key", cluster.vault(n) / "key",
                      "--data-dir", cluster.directory / f"stand-in-{n}")
    wait_line(cluster.nodes[1], "proposed header")
    cluster.kill9(1, 2, 3)
    cluster.start(1, "--init", "--data-dir", cluster.directory / "empty")
    cluster.start(2, "--init")
    cluster.start(3, "--init")
    wait_line(cluster.signers[1], "header of round 1: conflicts")
    cluster.start(4, "--init")
    cluster.wait_ready([2, 3, 4])
    check_one_vertex_per_slot(cluster, [2, 3, 4])
    cluster.kill9(1)
    cluster.start(1, "--rejoin")
    cluster.wait_ready()
    check("another signer" in cluster.run(*cluster.signer_arguments(1), code=1).stderr, "two signers on one guard")
    step("a second node got no second header")


def go_on(load):
    load.reach(len(load.acknowledged) + 40)


def crashes(cluster, load):
    go_on(load)
    cluster.kill9(1)
    for turn in range(4):
        cluster.kill9(2, 3, 4)
        for n in (2, 3, 4):
            if turn == 2:
                cluster.signers[n].kill()
                cluster.start_signer(n)
            cluster.start(n)
        cluster.wait_ready([2, 3, 4])
        go_on(load)
    step("all died at once, four times")


def signer_away(cluster, load):
    cluster.signers[2].kill()
    wait_line(cluster.nodes[2], "nothing is signed until")
    cluster.start_signer(2)
    wait_line(cluster.nodes[2], "is back")
    go_on(load)
    cluster.terminate(2)
    cluster.start(2, "--signer-timeout", "10m")
    cluster.wait_ready([2])
    cluster.signers[2].signal(signal.SIGSTOP)
    until(lambda: "the signer does not answer" in cluster.get(2, "/readyz")[1], 30, "node 2 is not ready without its signer")
    cluster.signers[2].signal(signal.SIGCONT)
    cluster.wait_ready([2, 3, 4])
    cluster.start(1, "--signer-timeout", "2s")
    until(lambda: cluster.status(1) or not cluster.nodes[1].is_alive(), 10, "node 1 starts")
    cluster.signers[1].signal(signal.SIGSTOP)
    check(cluster.nodes[1].wait(10) == 1 and "--signer" in cluster.nodes[1].log.read_text(), cluster.nodes[1].tail())
    cluster.signers[1].signal(signal.SIGCONT)
    step("a dead signer is waited for, a hanging one not for ever")


def operator(cluster):
    cluster.run_until(lambda done: "key        member 2" in done.stdout, cluster.tool("dsn"), "doctor", "--committee",
                      cluster.committee, "--signer", cluster.socket(2), "--network-key", cluster.home(2) / "network-key",
                      "--data-dir", cluster.data(2))
    receipt = cluster.new_file("receipt", "")
    receipt.write_text(cluster.receipt(3, "x"))
    cluster.run(cluster.tool("dsn"), "verify-receipt", "--committee", cluster.committee, receipt)
    rekey = ("rekey", *cluster.alone(2), "--dir", cluster.home(2))
    check("--signer-dir" in cluster.operate(*rekey, code=2), "the new key went to the node")
    shutil.copy(cluster.vault(2) / "key", cluster.home(2))
    cluster.run_until(lambda done: check(done.returncode == 1, f"a key that the signer lacks: {done.stdout}") or
                      "dsn-signer cannot read the new key" in done.stderr, *cluster.command(*rekey))
    (cluster.home(2) / "key").unlink()
    cluster.operate(*rekey, "--signer-dir", cluster.vault(2))
    cluster.handed_over()
    step("doctor, a receipt, a new key")


def old_key_is_destroyed(cluster):
    """Nothing is ordered without member 2. What its node still asks for the epoch before is refused."""
    cluster.signers[2].kill()
    before = cluster.signers[2].log.read_text().count("serving on")
    (cluster.vault(2) / "key").unlink()
    cluster.start_signer(2)
    until(lambda: cluster.signers[2].log.read_text().count("serving on") > before or check(
        cluster.signers[2].is_alive(), cluster.signers[2].tail()), 30, "signer 2 serves")
    check(cluster.submit([2], "destroyed", "--count", 1).finish(), "nothing is signed with the new key")


def test(args, directory, clusters):
    cluster = SignerCluster(directory, args.build)
    clusters.append(cluster)
    cluster.make_committee()
    second_node(cluster)
    load = cluster.submit([2, 3, 4], "load", "--interval", "5ms")
    crashes(cluster, load)
    signer_away(cluster, load)
    until(lambda: cluster.metric(2, "dsn_checkpoint_round") > 0, 30, "a final checkpoint")
    check_one_vertex_per_slot(cluster, [2, 3, 4])
    operator(cluster)
    misplaced = [path.name for path in cluster.home(2).glob("key.*")]  # the keys of the refused rekey
    go_on(load)
    promises = load.stop() + cluster.submit([2], "last", "--count", 1).finish()
    listener = cluster.verify(2, flags=("--certified",))
    listener.reach(promises[-1].index)
    items = listener.stop()
    check_dense(items)
    check_delivered(items, promises)
    for n in (2, 3, 4):
        refusals = [line for line in cluster.signers[n].log.read_text().splitlines() if "refused" in line]
        check(all(n == 2 and any(name in line for name in misplaced) for line in refusals), f"signer {n}: {refusals}")
    old_key_is_destroyed(cluster)


if __name__ == "__main__":
    main(__doc__, test)

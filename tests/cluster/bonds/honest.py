#!/usr/bin/env python3
"""Bonded signers serve three namespaces through a crash, a rejoin and a rekey, and nobody is accused."""

import json
import pathlib
import shutil
import sys

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[3]))
from tests.cluster.bonds.fork import BondedCluster, post
from tests.cluster.bonds.interpreter import CONTRACT, OWNER
from tests.cluster.lib.harness import TRANSACTIONS, check, main, step, until
from tests.cluster.observer.observer import Observer


def receipts_after(event, cluster, observer):
    submit = cluster.tool("dsn"), "submit", "--endpoint", cluster.url(1, TRANSACTIONS), "--text", "always the same"
    receipts = [json.loads(cluster.run_until(lambda done: done.returncode == 0, *submit, "--namespace", n).stdout)
                for n in (0, 1, 2, 1, 2)]
    until(lambda: post(observer, *receipts) == [1] * 5, 60, f"the observer verifies {receipts}")
    check(cluster.accused(observer) == [], f"accused after {event}")
    step(f"member 1 gives receipts after {event}")


def test(args, directory, clusters):
    cluster = BondedCluster(directory, args.build)
    clusters.append(cluster)
    cluster.make_committee()
    cluster.prove(1, CONTRACT, OWNER)
    cluster.start_all("--init")
    observer = Observer(cluster, "observer", cluster.base, "--detect-conflicts")
    cluster.change("--namespaces", 3)
    receipts_after("a handover", cluster, observer)

    cluster.kill9(1)
    cluster.signers[1].kill()
    cluster.start_signer(1)
    cluster.start(1)
    receipts_after("a crash", cluster, observer)

    cluster.kill9(1)
    shutil.rmtree(cluster.data(1))
    cluster.start(1, "--rejoin")
    cluster.wait_ready()
    receipts_after("a rejoin", cluster, observer)

    cluster.operate("rekey", *cluster.alone(1), "--dir", cluster.home(1), "--signer-dir", cluster.vault(1))
    cluster.handed_over()
    receipts_after("a rekey", cluster, observer)
    check(observer.get("/v1/evidence")["items"] == [], "the new key is accused")
    check(len(list(cluster.vault(1).glob("data/*.receipts-2"))) == 2, "each key has its guard from its first receipt")
    for n in 2, 3, 4:
        check("refused" not in cluster.signers[n].log.read_text(), cluster.signers[n].tail())


main(__doc__, test)

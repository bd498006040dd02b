#!/usr/bin/env python3
"""Bonded signers serve three namespaces through a crash, a rejoin and a rekey, and nobody is accused."""

import json
import pathlib
import shutil
import sys

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[3]))
from tests.cluster.bonds.fork import post
from tests.lib.bond_interpreter import CONTRACT, OWNER
from tests.lib.bond_statements import Key
from tests.lib.bonded import BondedCluster
from tests.lib.harness import TRANSACTIONS, check, main, step, until
from tests.lib.observer import Observer
from tests.lib.origination_tools import recorded


def receipts_after(event, cluster, observer):
    submit = (cluster.tool("dsn"), "submit", "--transactions-url", cluster.url(1, TRANSACTIONS), "--text",
              "always the same")
    receipts = [json.loads(cluster.run_until(lambda done: done.returncode == 0, *submit, "--namespace", n).stdout)
                for n in (0, 1, 2, 1, 2)]
    until(lambda: post(observer, *receipts) == [1] * 5, 60, f"the observer verifies {receipts}")
    check(cluster.accused(observer) == [], f"accused after {event}")
    step(f"member 1 gives receipts after {event}")


def only_the_current_key_gets_a_bond(cluster, retired_proof):
    """After member 1's rekey."""
    vault = cluster.vault(1)
    [current] = (path for path in vault.glob("key.*") if path.suffix != ".bonded")
    proof = cluster.prove(1, CONTRACT, OWNER)
    check(proof[:64] == Key.read(current).public, "the documented command proves the retired key")
    check(current.with_name(current.name + ".bonded").exists(), "the current key has no mark")

    def refuses(why, *words):
        said = cluster.run(*cluster.bond(*words, "--contract", CONTRACT), code=2)
        check(why in said.stderr and not said.stdout, f"{words}: {said.stdout}{said.stderr}")

    prove = "prove", "--owner", OWNER, "--signer-data-dir", vault / "data", "--key"
    refuses("it is retired", *prove, vault / "key", "--candidate")
    refuses("pass --candidate", *prove, cluster.home(2) / "network-key")
    client = cluster.directory / "client"
    client.write_text(f'#!/bin/sh\n[ $1 = rpc ] && cat "$0.script" || echo Pair 0x{cluster.network.hex()} 60 4\n')
    client.chmod(0o755)
    client.with_suffix(".script").write_text(json.dumps(recorded()["bonds_v2 with a bond"]["script"]))
    refuses("it is retired", "deposit", "--source", OWNER, "--tez", 1, "--proof", retired_proof,
            "--octez-client", client)
    cluster.operate("rekey", *cluster.alone(1), "--dir", cluster.home(1), "--signer-dir", vault,
                    "--output", cluster.directory / "motion")
    refuses("wait for the handover", *prove, vault / "key")
    step("only the current key gets a bond")


def test(args, directory, clusters):
    cluster = BondedCluster(directory, args.build)
    clusters.append(cluster)
    cluster.make_committee()
    first_proof = cluster.prove(1, CONTRACT, OWNER)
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
    only_the_current_key_gets_a_bond(cluster, first_proof)
    for n in 2, 3, 4:
        check("refused" not in cluster.signers[n].log.read_text(), cluster.signers[n].tail())


main(__doc__, test)

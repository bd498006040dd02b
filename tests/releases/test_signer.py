#!/usr/bin/env python3
"""The signer of release 74df9e1 serves today's nodes in namespace 0, and refuses other namespaces. Today's signer then
still knows what it signed, and its key gets no bond."""

import json
import pathlib
import socket
import struct
import sys

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[2]))
from tests.lib import release
from tests.lib.bond_interpreter import CONTRACT, OWNER
from tests.lib.bond_statements import header
from tests.lib.bonded import BondedCluster
from tests.lib.harness import check, main
from tests.lib.signers import wait_line

REQUEST_RECEIPT, SCOPE_PREBLOCK = 3, 10


class MixedCluster(BondedCluster):
    old = None

    def signer_arguments(self, n):
        today = super().signer_arguments(n)
        return [self.old, *today[1:-1]] if self.old else today

    def signs(self, scope, body):
        with socket.socket(socket.AF_UNIX) as line:
            line.connect(str(self.socket(1)))
            line.sendall(struct.pack("<IB", 33 + len(body), scope) + bytes.fromhex(self.keys[1].public) + body)
            return any(line.recv(65, socket.MSG_WAITALL)[1:])


def test(args, directory, clusters):
    cluster = MixedCluster(directory, args.build)
    clusters.append(cluster)
    cluster.old = release.build(args.build, release.SIGNER) / release.SIGNER
    cluster.make_committee()
    observer, receipt = cluster.first_history()
    cluster.run(cluster.tool("dsn"), "verify-receipt", "--committee", cluster.committee, cluster.save(receipt))
    attested = bytes.fromhex(observer.get(f"/v1/transactions/{receipt['hash']}/proof")["headers"][-1])
    # The receipt has index 7, level 3 and namespace 1.
    namespaced = ((REQUEST_RECEIPT, cluster.network + bytes.fromhex("100720035001")),
                  (SCOPE_PREBLOCK, header(1, namespace=1)))
    check(not any(cluster.signs(*request) for request in namespaced), "the old signer signs in namespace 1")

    cluster.old = None
    cluster.signers[1].kill()
    cluster.signers[1].log.unlink()
    cluster.start_signer(1)
    wait_line(cluster.signers[1], "serving on")
    vault = cluster.vault(1)
    said = cluster.run(*cluster.bond("prove", "--contract", CONTRACT, "--owner", OWNER, "--key", vault / "key",
                                     "--signer-data-dir", vault / "data"), code=2).stderr
    check("has signed without --bonded" in said, said)
    check(all(cluster.signs(*request) for request in namespaced), "today's signer refuses namespace 1")
    check(not cluster.signs(SCOPE_PREBLOCK, attested[:-1] + b"\1"), "the old guard is forgotten")
    check(cluster.signs(SCOPE_PREBLOCK, attested), "the same header is refused")
    check(json.loads(cluster.receipt(1, "bonded"))["index"] > receipt["index"], "member 1 goes on")


main(__doc__, test)

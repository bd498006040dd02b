#!/usr/bin/env python3
"""Two of four members keep the signer of release 74df9e1. The tool refuses to add a namespace. If it is forced, the
next handover gets no certificate: every member says so, and the upgrade of the signers alone ends the epoch."""

import pathlib
import sys

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[2]))
from tests.lib import release
from tests.lib.harness import check, main, step, until
from tests.lib.signers import SignerCluster

FORGOTTEN = (3, 4)


class MixedCluster(SignerCluster):
    old = None

    def signer_arguments(self, n):
        today = super().signer_arguments(n)
        return [self.old, *today[1:]] if self.old and n in FORGOTTEN else today

    def wait_unready(self, n, reason):
        until(lambda: (answer := self.get(n, "/readyz"))[0] == 503 and reason in answer[1], 60,
              lambda: f"member {n} says {reason!r}: {self.get(n, '/readyz')}")

    def doctor(self, n):
        return self.run(self.tool("dsn"), "doctor", "--committee", self.directory / "operator.json", "--key", "",
                        "--signer", self.socket(n), "--network-key", self.home(n) / "network-key", "--data-dir",
                        self.home(n) / "doctor", code=1).stdout


def test(args, directory, clusters):
    cluster = MixedCluster(directory, args.build)
    clusters.append(cluster)
    cluster.old = release.build(args.build, release.SIGNER) / release.SIGNER
    cluster.make_committee()
    cluster.start_all("--init")
    motion = cluster.motion("--namespaces", 2)
    until(lambda: "node-3: its dsn-signer is of release 74df9e1" in cluster.operate("submit", motion, code=1), 60,
          "the tool names the old signer")
    step("the tool refuses the namespace")

    cluster.operate("submit", motion, "--force")
    cluster.handed_over()
    cluster.submit([1], "tenant", "--namespace", 1, "--count", 3, level="accepted").finish()
    for n in FORGOTTEN:
        cluster.wait_unready(n, "the signer has no namespaces")
    check("its dsn-signer is of release" in cluster.doctor(3), "doctor misses the old signer")
    check("its dsn-signer" not in cluster.doctor(1), "doctor blames today's signer")
    cluster.operate("submit", cluster.motion("--namespaces", 3), "--force", "--wait", "0us")
    for n in (1, 2):
        cluster.wait_unready(n, "no quorum has signed the handover")
    step("no member is ready while the handover waits")

    cluster.old = None
    for n in FORGOTTEN:
        cluster.signers[n].kill()
        cluster.start_signer(n)
    cluster.handed_over()
    for namespace in range(3):
        receipts = cluster.submit([3], f"after-{namespace}", "--namespace", namespace, "--count", 3).finish()
        check(len(receipts) == 3, f"namespace {namespace} gave {len(receipts)} receipts")
    step("the epoch ended without a restart of any node")


main(__doc__, test)

"""The chart with Octez' rollup node, and a sandbox of L1 on the Kubernetes node. A rollup moves to the cluster by the
manual's commands, and returns from a lost volume. The pod gets the kernel's pages only from the snapshots."""

import pathlib
import shutil
import sys

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[2]))
from tests.lib.harness import ROOT, check, step
from tests.kubernetes import scenario
from tests.kubernetes.traffic import Traffic, wait_final
from tests.lib.sandbox import COMMITMENT_LEVELS, Sandbox

NODE = "10.200.0.1"  # as in node.sh
L1 = f"{NODE}:8732"
BLOCK_SECONDS = 4


class Rollup:
    """Its operator runs the script without a container."""

    def __init__(self, pay):
        (folder := pay.directory / "l1").mkdir()
        self.l1 = Sandbox(folder, BLOCK_SECONDS)
        self.l1.node_flags = ["--rpc-addr", L1, "--allow-all-rpc", L1]
        self.l1.start()
        script = pathlib.Path(shutil.which("dsn")).with_name("dsn-operator")
        script.write_text(f"""#!/bin/sh
            export NETWORK=shadownet NODE_URI={self.l1.url} OPERATOR_HOME={pay.directory}/operator
            KERNEL={pay.directory}/pages/installer.wasm exec sh {ROOT}/docker/operator/operator.sh "$@"
            """)
        script.chmod(0o755)
        self.staker = pay.run("dsn-operator generate_key").split()[-1]
        self.l1.client("transfer", 20000, "from", "user", "to", self.staker, "--burn-cap", 1)
        self.address = pay.run("""
            dsn-operator fund_keys 100
            dsn kernel pack --committee committee.json --output kernel.wasm --installer pages
            dsn-operator deploy_rollup""").split()[-1]

    def wait_committed(self):
        path, level = f"context/smart_rollups/smart_rollup/{self.address}/staker/{self.staker}", self.l1.level()
        self.l1.wait(
            lambda: (self.l1.block(f"{path}/staked_on_commitment") or {}).get("inbox_level", 0) >= level,
            f"the operator commits to level {level}",
            levels=6 * COMMITMENT_LEVELS,
        )
        check(self.l1.block(f"{path}/conflicts") == [], "the operator's commitments conflict")


def move_to_cluster(pay, rollup):
    node = rollup.l1.spawn("run_node", "dsn-operator", "run_node")
    rollup.wait_committed()
    rollup.l1.export_snapshot(lambda: pay.run("mkdir -p served && dsn-operator export_snapshot served/first.snapshot"))
    rollup.l1.stop(node)
    rollup.l1.spawn("files", sys.executable, "-m", "http.server", "--bind", NODE, "-d", pay.directory / "served")
    values = pay.directory / "rollup.yaml"
    text = values.read_text().replace("l1-node:8732", L1).replace("sr1...", rollup.address)
    values.write_text(f"{text}    snapshot: http://{NODE}:8000/first.snapshot\n")
    pay.follow("generic wallet")
    pay.settle(scenario.PAY_PODS)


def lose_volume(pay, rollup):
    rollup.l1.export_snapshot(lambda: pay.follow("operator.sh export_snapshot"))
    pay.run("rm served/first.snapshot && mv rollup.snapshot served")
    pay.upgrade(f"--set rollupNode.octez.snapshot=http://{NODE}:8000/rollup.snapshot")
    pay.run("kubectl delete pvc/data-pay-rollup-0 pod/pay-rollup-0")
    pay.settle(scenario.PAY_PODS)


def test():
    pay = scenario.prepare_services("pay", scenario.install_members()[0])
    rollup = Rollup(pay)
    move_to_cluster(pay, rollup)
    traffic = Traffic(scenario.url_of(pay))
    wait_final(traffic.url, traffic.flows())
    rollup.wait_committed()
    step("the rollup has moved to the cluster, a transaction is final, and the pod commits")

    expected = scenario.targets_of("pay", 3) | {("dsn-rollup-node", "pay/pay-rollup-0/node", None)}
    scenario.check_discovery(scenario.MEMBERS, expected)
    lose_volume(pay, rollup)
    statuses = traffic.audit(scenario.replicas_of(pay))
    rollup.wait_committed()
    step(f"it has returned from a lost volume, and commits again; submissions by status: {statuses}")


if __name__ == "__main__":
    scenario.main(test)

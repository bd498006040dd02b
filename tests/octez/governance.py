"""Tezos' generic multisig governs a rollup with a bridge. It runs the lines that `dsn upgrade propose` prints."""

import contextlib

from deployment import Deployment
from guest import ARCHIVE
from payments import sender
from tests.lib.harness import check, step
from tests.lib.living import LivingCluster
from tests.lib.replaced_in_notice import KERNEL, Stage, replace_in_notice
from tests.lib.sandbox import request
from tests.lib.verify_rollup import with_section

import dsn  # isort: skip

BANK = "tests/kernel/kernel_bank.wasm"
MEMBERS_MAX = 58  # in one transfer
TIMEOUT_LEVELS = 10


class Multisig:
    """Two of three keys."""

    def __init__(self, world: Deployment) -> None:
        self.world, l1 = world, world.l1
        keys = [f"signer-{n}" for n in (1, 2, 3)]
        for key in keys:
            l1.client("gen", "keys", key)
        l1.client("deploy", "multisig", "governance", "transferring", 0, "from", "user", "with", "threshold", 2,
                  "on", "public", "keys", *keys, "--burn-cap", 2)
        self.address = l1.client("show", "known", "contract", "governance")

    def decide(self, *flags: object) -> str:
        """Returns what the command has printed."""
        world, l1 = self.world, self.world.l1
        said: str = world.dsn("upgrade", "propose", "--rollup", world.address, "--rollup-node-url", world.url,
                              "--governance", self.address, *flags)
        define, sign, send = (line for line in said.splitlines() if line.startswith("  "))
        signatures = [l1.run("sh", "-c", f"{define}\n{sign}", KEY=f"signer-{n}") for n in (1, 3)]
        l1.run("sh", "-c", f"{define}\n{send}", PAYER="user", SIGNATURES=" ".join(signatures))
        level = l1.level()
        l1.wait(lambda: l1.level() > level + 1, "the rollup node has the transfer's block")
        return said


def new_network(world: Deployment, name: str, count: int) -> LivingCluster:
    (world.directory / name).mkdir()
    network = LivingCluster(world.directory / name, world.build, count=count)
    network.make_committee()
    return network


def replace_by(multisig: Multisig, network: LivingCluster) -> None:
    world = multisig.world
    record = multisig.decide("--committee-next", network.committee).split("bytes: ")[1].split()[0][2 * 40:]
    world.l1.wait(lambda: world.node.value("/authorities/0") == record, "the committee is replaced")
    step(f"the multisig has replaced the committee by one of {network.count} members")


def governance(world: Deployment) -> None:
    """A multisig replaces a dead committee and announces a kernel. A withdrawal from before is paid first."""
    world.prepare("inbox")
    l1, multisig = world.l1, Multisig(world)
    contract = world.operator.run("deploy_bridge").split()[-1]
    world.originate("--application", "own", "--bridge", contract, "--bridge-timeout", 1, "--governance",
                    multisig.address, installer=True, kernel=BANK)
    members = "--bridge-node-url", world.url
    world.start(member_flags=members, node_flags=ARCHIVE)
    on_tezos = "bridge", "--rollup-node-url", world.url, "--source", l1.user, "--octez-client", "octez-client"
    on_tezos += "--rollup", world.address
    order = b"w".hex() + world.dsn("bridge", "address", l1.user) + (3 * 10**6).to_bytes(8, "little").hex()
    world.dsn(*on_tezos, "deposit", 5, "aa")
    l1.wait(lambda: world.node.number("/state/locked"), "the deposit is applied")
    url, sequencer = world.sequencers.popitem()
    check(request(url + "/broadcast", {"data": order})[0] == 200, "the order is refused")
    l1.wait(lambda: world.node.number("/withdrawals") == 1, "the withdrawal is in the outbox")
    l1.stop(sequencer)
    world.cluster.close()

    replace_by(multisig, new_network(world, "largest", MEMBERS_MAX))
    check(world.node.value("/withdrawals/1/paid") is None, "the withdrawal was paid before the replacement")
    world.cluster = new_network(world, "next", 4)
    replace_by(multisig, world.cluster)
    multisig.decide("--kernel", "none")
    check(world.node.value("/upgrade").startswith("01"), "the kernel has not taken the cancellation")

    kernel = world.directory / "next.wasm"
    kernel.write_bytes(with_section((world.build / BANK).read_bytes(), b"next"))
    handover = multisig.decide("--kernel", kernel).split("dsn committee next ")[1].split()
    world.dsn("upgrade", "post", "--kernel", kernel, "--rollup-node-url", world.url)
    world.cluster.start_all("--init", "--rollup-node-url", world.url, *members)
    world.sequencers |= world.start_sequencer("next-sequencer", world.url)
    world.wait_applied(world.submit("next"))
    status = world.cluster.tool("dsn"), "upgrade", "status", "--rollup-node-url", world.url
    l1.wait(lambda: world.cluster.run(*status, code=None).returncode == 0, "the kernel is ripe", levels=50)
    check(world.node.value("/withdrawals/1/paid"), "the kernel is ripe before the withdrawal is paid")
    world.cluster.change(*handover, submitting=("--rollup-node-url", world.url))
    world.wait_applied(world.submit("upgraded"))
    check(world.node.value("/kernel/boot.wasm") == kernel.read_bytes().hex(), "the new kernel is not installed")
    step("the new committee has activated the multisig's kernel")

    world.dsn(*on_tezos, "claim")
    check(l1.balance(contract) == 2 * 10**6, "of 5 tez, the claim pays the withdrawal of 3")
    report = world.cluster.run(world.cluster.tool("dsn"), "verify-rollup", "--l1-node-url", l1.url, "--rollup",
                               world.address, "--rollup-node-url", world.url, "--kernel", world.kernel, "--upgrades",
                               kernel, "--committee", world.cluster.directory / "operator.json", "--min-notice", "0s")
    check(multisig.address in report.stdout, report.stdout)
    unknown = world.cluster.run(world.cluster.tool("dsn"), "verify-rollup", "--l1-node-url", l1.url, "--rollup",
                                world.address, "--kernel", world.kernel, "--min-notice", "0s", code=3)
    check(f"announces kernel {handover[-1]}" in unknown.stdout, unknown.stdout)
    step("the withdrawal is claimed, and dsn verify-rollup finds the announcement in L1's receipts")


def replaced_in_notice(world: Deployment) -> None:
    """A multisig replaces the committee during a notice. A Python and a JavaScript program keep their records."""
    world.prepare("inbox")
    multisig, contract = Multisig(world), world.operator.run("deploy_bridge").split()[-1]
    world.originate("--application", "own", "--bridge", contract, "--bridge-timeout", TIMEOUT_LEVELS, "--governance",
                    multisig.address, installer=True, kernel=KERNEL)
    world.operator.start("run_node", *ARCHIVE)

    def deposit(url: str, receiver: str, mutez: int) -> None:
        rollup = dsn.Rollup(url, tezos_url=world.l1.url, address=world.address, bridge=contract,
                            allow_pending_upgrade=True)
        sender(world)(rollup.deposit_operation(receiver, mutez, source=world.l1.user))

    with contextlib.closing(new_network(world, "next", 4)) as network:
        replace_in_notice(Stage(world.cluster, network, world.url, TIMEOUT_LEVELS, multisig.decide, deposit))

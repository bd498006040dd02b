"""What `dsn verify-rollup` and the clients say about honest and dishonest rollups on Octez."""

import re

from bonds import fails
from planted import ROLLUP_TYPE, code_of
from tests.lib.harness import ROOT, check, step
from tests.lib.origination_tools import JsonServer
from tests.lib.bank import unbase58
from tests.lib.verify_rollup import expect, with_section

KERNEL = "tests/kernel/kernel_bank.wasm"
NEED_NODE = "commitments committee halt election"  # the last needs --committee


def planting_installer(world):
    """DSN's installer, which also writes one balance."""
    source, output = world.directory / "planting.c", world.directory / "planting.wasm"
    honest, call = (ROOT / "rollup-kernel/kernel/apps/installer.c").read_text(), "install(hash, DEPTH);"
    check(call in honest, "the installer has changed")
    source.write_text(honest.replace(call, call + 'storage_write_u64("/state/app/balance/aa", 2000000000);'))
    world.l1.run(ROOT / "scripts/build_kernel.sh", output, world.build / "rollup-kernel/libsodium", KERNEL=str(source))
    return output.read_bytes()


def originate(world, name, *flags, contract=None, installer=None):
    """A rollup with a bound bridge. Returns the two addresses, and the packed kernel."""
    l1, folder = world.l1, world.directory / name

    def send(*words):
        return l1.client("--wait", 1, *words, "--burn-cap", 99)

    said = send("originate", "contract", name, "transferring", 0, "from", "user", "running",
                "text:" + " ".join((contract or code_of("bridge_v4")).split()),
                "--init", f'Pair (Left "{l1.user}"){" {}" * 6} None')
    bridge = re.search(r"New contract (KT1\w+)", said)[1]
    folder.mkdir()
    world.pack(folder / "packed.wasm", "--application", "own", "--bridge", bridge, "--installer", folder, kernel=KERNEL)
    code = (world.build / "rollup-kernel/installer.wasm").read_bytes()
    kernel = (installer or code) + (folder / "installer.wasm").read_bytes().removeprefix(code)
    said = send("originate", "smart", "rollup", name, "from", "user", "of", "kind", "wasm_2_0_0", "of", "type",
                ROLLUP_TYPE, "with", "kernel", kernel.hex(), *flags)
    rollup = re.search(r"sr1\w+", said)[0]
    send("transfer", 0, "from", "user", "to", bridge, "--entrypoint", "bind", "--arg", f'"{rollup}"')
    level = l1.level()
    l1.wait(lambda: l1.level() > level, "the binding is final")
    return rollup, bridge, folder / "packed.wasm"


def deposit(world, node_url, rollup):
    return world.dsn("bridge", "--rollup-node-url", node_url, "--source", world.l1.user, "--octez-client",
                     "octez-client", "--rollup", rollup, "deposit", 5, "aa")


def refuses(world, why, rollup, bridge, kernel, override=None, **verdicts):
    def answer_as_node(path):
        value = unbase58(bridge).hex() + "201c0000" if path.endswith("=/bridge") else None
        return value if "/durable/" in path else rollup

    report = expect(world.cluster, why, "--l1-node-url", world.l1.url, "--rollup", rollup, "--kernel", kernel,
                    "--min-notice", "1d", **verdicts)
    if override:
        fails(f"{override} deposits anyway", deposit, world, JsonServer(answer_as_node).url, rollup)
        check(world.l1.balance(bridge) == 0, "a refused deposit was sent")
    step(f"{why}: {re.search('WRONG.*', report)[0]}")


def dishonest(world):
    """`dsn verify-rollup` refuses a planted balance, a whitelist, and a bridge with one changed instruction."""
    world.l1.start()
    world.cluster.make_committee()
    refuses(world, "a planted balance", *originate(world, "planted", installer=planting_installer(world)),
            wrong="origination", unchecked=NEED_NODE + " backing kernels upgrade")
    refuses(world, "a whitelist", *originate(world, "private", "--whitelist", f'["{world.l1.user}"]'),
            "--allow-whitelist", wrong="whitelist", unchecked=NEED_NODE + " backing")
    changed = code_of("bridge_v4").replace("SENDER", "SOURCE", 1)
    refuses(world, "one changed instruction", *originate(world, "foreign", contract=changed),
            "--allow-foreign-bridge", wrong="bridge", unchecked=NEED_NODE)


def run_verified(world, upgrade_to):
    l1, new = world.l1, world.directory / "next.wasm"
    new.write_bytes(with_section((world.build / KERNEL).read_bytes(), b"next"))
    world.prepare("inbox")
    bridge = world.operator.run("deploy_bridge").split()[-1]
    world.originate("--application", "own", "--bridge", bridge, "--bridge-timeout", 1, installer=True, kernel=KERNEL)
    world.start(member_flags=("--bridge-node-url", world.url), sequencer_flags=("--next-kernel", new),
                node_flags=("--history-mode", "archive"))

    def verify(why, *flags, **verdicts):
        return expect(world.cluster, why, "--l1-node-url", l1.url, "--rollup-node-url", world.node.url, "--rollup",
                      world.address, "--kernel", world.build / KERNEL, "--min-notice", "1s", *flags, **verdicts)

    deposit(world, world.url, world.address)
    l1.wait(lambda: world.node.number("/state/locked", "finalized"), "the deposit is final")
    step("an honest rollup:\n" + verify("an honest rollup", "--committee", world.cluster.committee))
    level = l1.level()
    upgrade_to(world, new)
    l1.wait(lambda: world.node.value("/kernel/boot.wasm", "finalized") == new.read_bytes().hex(), "the new kernel runs")
    world.wait_cemented(level)
    committee = "--committee", world.cluster.directory / "operator.json"
    world.dsn("committee", "update", *committee)
    step("after an upgrade:\n" + verify("after an upgrade", "--upgrades", new, *committee))
    verify("by the rollup node's history", "--upgrades", new, "--scan-levels", 0, *committee)
    verify("an upgrade that was not published", *committee, wrong="kernels running")

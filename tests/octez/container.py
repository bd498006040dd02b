"""The operator's container on a sandbox of real Octez, by the commands of its manual page (make test-operator)."""

import contextlib
import itertools
import re
import shutil

import podman
from deployment import Deployment, RollupNode
from ledger import TYPE, Ledger
from manual import blocks
from tests.lib import crates
from tests.lib.sandbox import COMMITMENT_LEVELS, Sandbox, get, require_programs

# isort: split
import tests.lib.package  # noqa: F401
from payments import KERNEL, WAIT, new_signer, sender
from tests.lib.harness import ROOT, Failure, arguments, check, free_port_base, main, step

import dsn  # isort: skip

CYCLE_LEVELS = 24


class RollingSandbox(Sandbox):
    """Forgets blocks after two or three short cycles. Containers reach it at two ports, one with default settings."""

    def __init__(self, *given):
        super().__init__(*given)
        port = free_port_base(2)
        self.allowing, self.refusing = f"{podman.HOST}:{port}", f"{podman.HOST}:{port + 1}"
        ((command,),) = blocks("The L1 node")
        self.node_flags = [*command.replace("10.0.0.5:8732", self.allowing).split()[2:], "--rpc-addr", self.refusing]
        self.history = "rolling:1"

    def parameters(self, accounts):
        return super().parameters(accounts) | {"blocks_per_cycle": CYCLE_LEVELS, "blocks_per_commitment": CYCLE_LEVELS,
                                               "nonce_revelation_threshold": CYCLE_LEVELS // 2}


class Terminal:
    """An operator's shell, in a folder with the files that the manual names."""

    def __init__(self, world, environment, keys):
        self.l1, self.environment, self.folder = world.l1, environment, world.directory / "team"
        self.folder.mkdir()
        shutil.copy(world.cluster.committee, self.folder / "committee.json")
        shutil.copy(world.build / KERNEL, self.folder / "kernel.wasm")
        self.keys, self.node = keys, RollupNode()
        self.node.url = "http://127.0.0.1:8932"

    def write_settings(self, address, *more):
        text = "\n".join([*blocks("2.")[0], *more]) + "\n"
        text = text.replace("10.0.0.5:8732", address).replace("BATCHING_KEYS=1", f"BATCHING_KEYS={self.keys}")
        (self.folder / "operator.env").write_text(text)

    def shell(self, line):
        return "bash", "-c", f"cd {self.folder} && exec {line}"

    def type(self, line):
        step(f"$ {' '.join(line.split('#')[0].split())}")
        if " run_node" not in line:
            return self.l1.run(*self.shell(line), **self.environment)
        self.process = self.l1.spawn("run_node", *self.shell(line), **self.environment)
        return self.l1.wait(lambda: self.node.value("/settings") or self.node.value("/dsn/settings"), "the kernel runs",
                            levels=30)

    def refuses(self, line, text):
        try:
            self.l1.run(*self.shell(line), **self.environment)
        except Failure as failure:
            check(text in str(failure), f"expected '{text}': {failure}")
            return step(f"$ {line}: refused with '{text}'")
        raise Failure(f"{line} succeeded")

    def stop_node(self):
        self.l1.processes.remove(self.process)
        podman.run("podman", "rm", "--all", "--force", "--time", 0)
        self.process.kill()

    def lose_volume(self):
        self.stop_node()
        podman.run("podman", "volume", "rm", "dsn-operator")


def start_rollup(world, terminal):
    l1, bridge = world.l1, None
    terminal.write_settings(l1.refusing)
    for setting, other in itertools.permutations(podman.IMAGES):
        terminal.refuses(f"env {setting}={podman.IMAGES[other]} dsn-operator generate_key", "container was not built")
    for line in *blocks("2.")[1], *blocks("3.")[0], *blocks("4.")[0]:
        said = terminal.type(line.replace("KT1...", str(bridge)))
        if " generate_key" in line:
            world.staker = said
            l1.client("transfer", 20000, "from", "user", "to", said, "--burn-cap", 1)
            terminal.refuses("dsn-operator fund_keys 100", "--allow-all-rpc")
            terminal.write_settings(l1.allowing)
        elif " fund_keys" in line:
            world.accounts = dict(re.findall(r"(\S+): (tz\w+),", said))
        elif " deploy_bridge" in line:
            bridge = said.split()[-1]
        elif " deploy_rollup" in line:
            world.address = said.split()[-1]
    world.node, world.url = terminal.node, terminal.node.url
    keys = "--batching-keys", terminal.keys
    world.cluster.start_all("--init", "--rollup-node-url", world.url, "--bridge-node-url", world.url, *keys)
    world.sequencers = world.start_sequencer("sequencer", world.url, *keys)


def pay(world, rollup, signer):
    """Returns the L1 level at which the payment is final."""
    outcome = rollup.send(rollup.sign(signer, f"pay 1 tez to {world.l1.user}", max_fee=1000), WAIT)
    final = rollup.outcome(outcome.id, final=True, wait=WAIT)
    check(final.ok and final.finality == "final", f"the payment: {final}")
    balances = list(dsn.NodeReader(world.url).table("balance").scan())
    check(len(balances) >= 2 and balances == list(rollup.table("balance").scan()), f"Octez has the balances {balances}")
    step("a wallet's payment is final")
    return world.l1.level()


def wait_committed(world, level):
    def committed():
        return (world.on_l1(f"staker/{world.staker}/staked_on_commitment") or {}).get("inbox_level", 0) >= level

    world.l1.wait(committed, f"the operator commits to level {level}", levels=4 * COMMITMENT_LEVELS)
    step(f"the operator has committed to level {level}")


def recover(world, terminal, rollup, signer):
    l1, origin = world.l1, world.on_l1("genesis_info")["level"]
    l1.wait(lambda: get(f"{l1.url}/chains/main/levels/savepoint")["level"] > origin, "L1 prunes the origination",
            levels=6 * CYCLE_LEVELS)
    (export,), (restore_keys, *restore) = blocks("Snapshots")
    l1.export_snapshot(lambda: terminal.type(export))
    pay(world, rollup, signer)
    terminal.lose_volume()
    shutil.rmtree(terminal.folder / "pages")
    (snapshot,) = terminal.folder.glob("*.snapshot")
    check(terminal.type(restore_keys) == world.staker, "the operator's address")
    terminal.refuses("dsn-operator run_node", "run import_snapshot")
    for line in restore:
        terminal.type(line.replace("DATE", snapshot.stem))
    terminal.refuses(f"dsn-operator import_snapshot {snapshot.name} --replace", "stop it first")
    wait_committed(world, pay(world, rollup, signer))
    check(not l1.block(f"context/smart_rollups/smart_rollup/{world.address}/staker/{world.staker}/conflicts"),
          "the operator's commitments conflict")


def scenario(world, environment, keys):
    world.l1.start()
    world.cluster.make_committee()
    terminal = Terminal(world, environment, keys)
    start_rollup(world, terminal)
    rollup = world.client()
    signer = new_signer(world.l1, "ed25519")
    since = world.l1.level()
    deposited = rollup.deposit(signer.address, 5 * 10**6, source=world.l1.user, send=sender(world), wait=WAIT)
    check(deposited.ok, "the deposit failed")
    level = pay(world, rollup, signer)
    batchers = {world.accounts[name] for name in ("spare", *(f"batcher-{n + 1}" for n in range(keys)))}
    senders = {each["source"] for each in world.l1.operations("smart_rollup_add_messages", since)}
    check(senders and senders <= batchers, f"{senders} posted, and the batching keys are {batchers}")
    wait_committed(world, level)
    if keys > 1:
        recover(world, terminal, rollup, signer)
    terminal.lose_volume()


def originate_wrapped(world, terminal, ledger):
    """Each refusal names the next step."""
    l1, pack = world.l1, "dsn kernel pack --kernel wrapped.wasm --committee committee.json --output packed.wasm"
    terminal.write_settings(l1.allowing)
    l1.client("transfer", 20000, "from", "user", "to", terminal.type("dsn-operator generate_key"), "--burn-cap", 1)
    terminal.type("dsn-operator fund_keys 100")
    terminal.refuses(f"env KERNEL={ledger.guest} dsn-operator deploy_rollup", "after dsn kernel wrap")
    terminal.type(f"dsn kernel wrap {ledger.guest} --setup {ledger.setup} --no-pace")
    terminal.refuses("env KERNEL=wrapped.wasm dsn-operator deploy_rollup", "run dsn kernel pack --installer")
    terminal.type(f"{pack} --installer pages --bridge-timeout 1")
    terminal.refuses("env KERNEL=packed.wasm dsn-operator deploy_rollup", "give the installer.wasm")
    terminal.refuses("dsn-operator deploy_rollup", "ROLLUP_TYPE is not set")
    terminal.write_settings(l1.allowing, f"ROLLUP_TYPE={TYPE}", f"PREIMAGES={ledger.pages}",
                            f"OUTBOX_CONTRACTS={ledger.ticketer}")
    world.address = terminal.type("dsn-operator deploy_rollup").split()[-1]


def wrapped(world, environment):
    """No member runs, so L1 forces every message."""
    world.l1.start()
    world.cluster.make_committee()
    terminal, ledger = Terminal(world, environment, 1), Ledger(world)
    world.node, world.url = terminal.node, terminal.node.url
    originate_wrapped(world, terminal, ledger)
    terminal.type("dsn-operator run_node")
    ledger.send(ledger.deposit("alice", 100))
    ledger.expect("the deposit is forced")
    ledger.bridge("force", ledger.withdrawal("alice", 30).hex())
    ledger.expect("the withdrawal is forced")
    ledger.expect_tickets(levels=6 * COMMITMENT_LEVELS)

    kernel = ledger.prepare("next", "--steps", 10**9)
    ledger.send(ledger.upgrade(kernel), ledger.deposit("alice", 5))
    world.l1.wait(lambda: "preimage" in terminal.process.log.read_text(), "the node reports the missing page")
    terminal.stop_node()
    terminal.type("dsn-operator run_node")
    ledger.expect("the restarted node has the upgrade's pages", kernel)
    terminal.lose_volume()


def options(parser):
    parser.add_argument("cases", nargs="*", type=lambda word: word if word == "wrapped" else int(word),
                        default=[1, 3, "wrapped"], help="numbers of batching keys, or wrapped; default: 1 3 wrapped")
    parser.add_argument("--block-time", type=int, choices=range(2, 31), default=6, metavar="SECONDS")


def test(args, directory, _):
    environment = podman.isolate(directory)
    podman.make_images(directory / "image")
    podman.run(ROOT / "scripts/install.sh", args.build, prefix := directory / "prefix")
    for case in args.cases:
        step(f"case {case}")
        (folder := directory / f"case-{case}").mkdir()
        with contextlib.closing(Deployment(folder, args, sandbox=RollingSandbox)) as world:
            variables = environment | {"PATH": f"{prefix}/bin:{world.l1.environment['PATH']}"}
            if case == "wrapped":
                wrapped(world, variables)
            else:
                scenario(world, variables, case)


if __name__ == "__main__":
    require_programs()
    options(parser := arguments(__doc__))
    if "wrapped" in (chosen := parser.parse_args()).cases:
        crates.fetch((ROOT / chosen.build).resolve())  # the namespaces have no network
    podman.enter_namespaces()
    main(__doc__, test, options)

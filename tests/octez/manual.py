"""A team follows docs/operate/tezos.md, from a built kernel to a payment, a withdrawal and an upgrade.

The commands run as written, with the sandbox's addresses and ports, and with a timelock of a few levels. One folder
stands for all machines, and the members share one rollup node. `dsn-operator` is its script without the container;
container.py runs the same lines in the container."""

import re
import shutil

from deployment import SCRIPT, RollupNode
from tests.lib.sandbox import get, local, request

# isort: split
from payments import KERNEL
from tests.lib.harness import HTTP, ROOT, Failure, check, free_port_base, step
from tests.lib.organisations import PRINTED
from tests.lib.organisations import blocks as page_blocks

MEMBERS = "acme", "bolt", "corp", "dyna"
QUORUM = MEMBERS[:3]


def blocks(heading):
    return page_blocks("tezos.md", heading)


class Team:
    """A shell in the team's folder. No program is left with a default port, which may be somebody else's."""

    def __init__(self, world):
        self.l1, self.folder = world.l1, world.directory / "team"
        self.node, self.follower = RollupNode(), RollupNode()
        self.ports = {name: free_port_base(5) for name in MEMBERS}
        sequencer = free_port_base(3)
        self.sequencer, self.observer = local(sequencer), local(sequencer + 1)
        self.words = {"http://10.0.0.5:8732": self.l1.url, "http://127.0.0.1:8732": self.l1.url,
                      "http://127.0.0.1:8080": self.sequencer, "http://127.0.0.1:64000": self.observer,
                      "0.0.0.0:64000": f"127.0.0.1:{sequencer + 1}",
                      "8942": str(self.follower.port), "dsn.acme.example": "127.0.0.1", "tz1...": self.l1.user}
        programs = [world.build / part for part in ("consensus/node", "cli", "sequencer", "observer")]
        self.variables = {"PATH": ":".join(map(str, [self.folder, *programs, self.l1.environment["PATH"]]))}
        self.defaults = {
            "dsn": {"DSN_ROLLUP_NODE_URL": self.node.url, "DSN_BRIDGE_TIMEOUT": 1, "DSN_NOTICE": 3},
            "dsn-operator": {"RPC_PORT": self.node.port, "OPERATOR_HOME": self.folder / "operator"},
            "dsn-sequencer": {"DSN_ROLLUP_NODE_URL": self.node.url, "DSN_RPC_PORT": sequencer},
            "dsn-observer": {"DSN_EXPORT_LISTEN": f"127.0.0.1:{sequencer + 2}"},
        }
        (self.folder / "pages").mkdir(parents=True)
        for contract in (ROOT / "rollup-kernel/contracts").glob("*.tz"):
            shutil.copy(contract, self.folder / "pages")
        for name in "kernel.wasm", "next.wasm":
            shutil.copy(world.build / KERNEL, self.folder / name)
        operator = self.folder / "dsn-operator"
        operator.write_text(f'#!/bin/sh\nset -a\n. ./operator.env\nexec sh {SCRIPT[1]} "$@"\n')
        operator.chmod(0o755)

    def here(self, text):
        return re.sub("|".join(rf"(?<![A-Z_]){re.escape(word)}" for word in self.words),
                      lambda found: self.words[found[0]], text)

    def shell(self, line, member):
        own = self.defaults.get(line.split()[0], {})
        if " join " in line:
            own = {"DSN_PORT_BASE": self.ports[member], "DSN_OFFLINE_KEY": f"{member}.offline-key"}
        settings = [f"{name}={value}" for name, value in (self.variables | own).items()]
        command = self.here(line).replace("acme", member)
        return "env", f"--chdir={self.folder}", *settings, "bash", "-c", f"exec {command}"

    def type(self, line, member="acme"):
        """Runs a line. The output must contain its comment, which can give a placeholder its value."""
        command, _, shown = line.partition(" # ")
        if assignment := re.fullmatch(r"(?:export )?(\w+)=(.*)", command):
            self.variables[assignment[1]] = self.l1.run(*self.shell(f"echo {assignment[2]}", member))
            return ""
        said = self.l1.run(*self.shell(command, member))
        for placeholder, pattern in PRINTED.items():
            if placeholder in shown and (found := re.findall(pattern, said)):
                self.words.setdefault(placeholder, found[-1])
        check(self.here(shown) in said, f"{command} does not print '{shown}': {said}")
        step(f"$ {' '.join(command.replace('acme', member).split())}")
        return said

    def each(self, line, members):
        for member in members:
            self.type(line, member)

    def start(self, line, member="acme"):
        self.l1.spawn(f"{line.split()[0]}-{member}", *self.shell(line, member))
        step(f"$ {' '.join(line.replace('acme', member).split())} &")

    def wait_ready(self, url):
        self.l1.wait(lambda: request(url + "/readyz")[0] == 200, lambda: f"{url} is ready: {request(url + '/readyz')}")


def originate(team):
    (keygen,), (join, propose, verify) = blocks("1.")
    team.type(keygen)
    team.each(join, MEMBERS)
    team.type(propose)
    team.each(verify, MEMBERS)

    settings, (generate, *funding) = blocks("2.")
    (team.folder / "operator.env").write_text(team.here("\n".join(settings)) + "\n")
    team.l1.client("transfer", 11000, "from", "user", "to", team.type(generate), "--burn-cap", 1)
    (origination,) = blocks("3.")
    for line in *funding, *origination:
        team.type(line)


def start_services(team):
    (staker,), (follower,) = blocks("4.")
    shutil.copytree(team.folder / "pages", team.folder / "rollup/wasm_2_0_0")
    for line, node in (staker, team.node), (follower, team.follower):
        team.start(line)
        team.l1.wait(lambda node=node: node.value("/settings"), "the kernel runs", levels=30)

    (member,), services = blocks("5.")
    for name in MEMBERS:
        team.start(member, name)
    for port in team.ports.values():
        team.wait_ready(local(port + HTTP))
    for line, url in zip(services, (team.sequencer, team.observer), strict=True):
        team.start(line)
        team.wait_ready(url)


def pay(team, world):
    l1 = team.l1
    calls, (claim,) = blocks("6.")
    for line in calls:
        team.type(line)
    for name, port in team.ports.items():
        metrics = local(port + HTTP) + "/metrics"
        l1.wait(lambda url=metrics: "\ndsn_bridge_items_seen 1\n" in (get(url) or ""), f"{name} has seen the deposit")
    l1.wait(lambda: team.node.number("/withdrawals") == 1, "the withdrawal is in the outbox")
    world.wait_cemented(l1.level())
    l1.wait(lambda: get(team.node.url + "/local/outbox/pending") == [], "the node executes the outbox")
    team.type(claim)
    check(l1.balance(team.words["KT1..."]) == 3 * 10**6, "of 5 tez, the claim pays 2")
    return next(line for line in calls if '"pay ' in line)


def upgrade(team):
    (rehearse,), (propose, sign, post), (status,), (motion, vote, submit) = blocks("7.")
    team.type(rehearse)
    team.type(propose)
    team.each(sign, QUORUM)
    team.type(post)

    def is_past_timelock():
        try:
            return team.type(status)
        except Failure:
            return False

    team.l1.wait(is_past_timelock, "the timelock ends", levels=60)
    team.type(motion)
    team.each(vote, QUORUM)
    team.type(submit)
    new = (team.folder / "next.wasm").read_bytes().hex()
    team.l1.wait(lambda: team.node.value("/kernel/boot.wasm", "finalized") == new, "the new kernel runs")
    # A sequencer refuses reads while it compiles the new kernel.
    epoch = team.sequencer + "/v1/state?path=/epoch"
    team.l1.wait(lambda: (get(epoch) or {}).get("value") == f"{1:016x}", "the sequencer follows the upgrade")
    team.wait_ready(team.sequencer)


def manual(world):
    """The commands of docs/operate/tezos.md: a committee, a rollup with a bridge, a payment, a claim and an upgrade."""
    world.l1.start()
    team = Team(world)
    originate(team)
    world.address = team.words["sr1..."]
    start_services(team)
    payment = pay(team, world)
    upgrade(team)
    team.type(payment)
    check(get(team.sequencer + "/status")["divergences_total"] == 0, "the optimistic state diverged")

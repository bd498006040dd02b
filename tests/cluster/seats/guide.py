#!/usr/bin/env python3
"""The commands of docs/operate/elections.md, with four nodes and the real contracts in PyTezos' interpreter."""

import os
import pathlib
import re
import sys

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[3]))
from tests.lib.bond_interpreter import OWNER, enter_pytezos
from tests.lib.bond_statements import TEZ
from tests.lib.harness import ROOT, check, main, step, until
from tests.lib.living import UNANSWERED, LivingCluster
from tests.lib.seats_chain import BONDS, Chain
from tests.lib.signers import wait_line


class Guide:
    def __init__(self, cluster, chain):
        text = (ROOT / "docs/operate/elections.md").read_text().replace("\\\n", "")
        self.export, *self.lines = "".join(re.findall(r"(?ms)^```sh\n(.*?)^```$", text)).splitlines()
        self.cluster, self.unused = cluster, set(self.lines)
        folders = [cluster.directory, *(cluster.build / name for name in ("cli", "consensus/node", "consensus/signer"))]
        self.variables = {"PATH": ":".join([*map(str, folders), os.environ["PATH"]]), "BONDS": BONDS, "OWNER": OWNER,
                          "IP": "127.0.0.1", "L1": chain.url, "DSN_LOCAL": "true", "DSN_PERIOD": "8s",
                          "DSN_PORT_BASE": cluster.port(5, 0)}

    def line(self, words):
        [line] = (line for line in self.lines if words in line)
        self.unused.discard(line)
        return line

    def shell(self, line):
        return ["env", "-C", self.cluster.directory, *(f"{name}={value}" for name, value in self.variables.items()),
                "sh", "-ec", f"{self.export}\n{line}"]

    def run(self, line, code=0):
        done = self.cluster.run_until(lambda done: not UNANSWERED.search(done.stderr), *self.shell(line))
        check(done.returncode == code, f"{done}")
        return done.stdout

    def follow(self, words, code=0):
        return self.run(self.line(words), code)

    def start(self, program):
        return self.cluster.spawn(self.shell("exec " + self.line(program)), program)

    def wait_status(self, code, condition):
        self.cluster.run_until(lambda done: done.returncode == code and condition(done.stdout),
                               *self.shell("sleep 0.5; " + self.line("election status")))


def founders_open(guide):
    guide.run("dsn bond originate --source alice")
    guide.variables["SEATS"] = re.search(r"originated (KT1\w+)", guide.follow("--output motion"))[1]
    change = re.search(r"(?m)^change \w+", guide.follow("--output checked"))[0]
    for name in "acme", "bolt", "corp":
        check(change in guide.follow(f"{name}.offline-key"), f"{name} signs another proposal")
    guide.cluster.handed_over()
    step("the founders open an election")


def newcomer_applies(guide):
    guide.variables["ROLLUP_NODE"] = f"http://127.0.0.1:{guide.cluster.rollup_port}"  # it need not run
    guide.variables["KEY"] = re.search(r"key (\w+)", guide.follow("election join"))[1]
    wait_line(guide.start("dsn-signer"), "serving on")
    guide.cluster.nodes[5] = guide.start("dsn-node")
    guide.cluster.wait_epoch([5])
    guide.run(guide.line("bond prove") + "\n" + guide.line("bond deposit"))
    guide.follow("election apply")
    return "seat-" + guide.variables["KEY"][:32]


def test(args, directory, clusters):
    enter_pytezos(args.build, directory)
    chain = Chain(directory)
    cluster = LivingCluster(directory, args.build, 4, ("--l1-node-url", chain.url))
    clusters.append(cluster)
    cluster.make_committee()
    cluster.start_all("--init")
    for n, name in enumerate(("acme", "bolt", "corp"), 1):
        (directory / name).mkdir()
        (directory / f"{name}.offline-key").symlink_to(cluster.home(n) / "offline-key")
        (directory / name / "data").symlink_to(cluster.data(n))
    guide = Guide(cluster, chain)
    founders_open(guide)

    pause = guide.line("election pause")
    guide.run(pause + "\n" + pause.replace("acme", "bolt"))
    name = newcomer_applies(guide)
    guide.wait_status(1, lambda said: f"candidate {name}: 10000 tez" in said and "node-1: paused" in said
                      and re.findall("has not signed: (.*)", said) == ["node-1", "node-2"])
    check(cluster.value(3, "epoch") == 1, "a seat changed during the pause")
    step("with F + 1 members paused, the status fails and names them")

    guide.run(pause.replace("3d", "0") + "\n" + pause.replace("3d", "0").replace("acme", "bolt"))
    # A slow newcomer may already have lost its seat for silence, so the payment is the proof that it had one.
    until(lambda: all(cluster.value(n, "epoch") >= 2 for n in range(1, 6)), 90, "the newcomer is elected")
    guide.follow("election pay", code=1)
    check(not chain.received, f"the first run has sent {chain.received}")
    guide.follow("election pay")
    check(chain.received == [(OWNER, 900 * TEZ)], f"{chain.received}")
    step("the newcomer is elected and paid")

    guide.follow("bond notice")
    until(lambda: cluster.value(1, "epoch") == 3, 90, "the member is removed")
    guide.wait_status(0, lambda said: name not in said and "price of a seat: 10000 tez" in said)
    guide.follow("bond withdraw", code=1)
    chain.later = 30 * 86400
    guide.follow("bond withdraw")
    check(chain.received[1:] == [(OWNER, 10000 * TEZ)], f"{chain.received}")
    check(not guide.unused, f"not executed: {guide.unused}")
    step("it leaves, and gets its tez back")


if __name__ == "__main__":
    main(__doc__, test)

#!/usr/bin/env python3
"""The commands of a governance, on dsn-rollup. A quorum adopts one by an upgrade, which waits for a withdrawal.
The governance then announces a kernel, and replaces the committee. tests/octez/governance.py has a real multisig."""

import argparse
import json
import pathlib
import sys

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[3]))
from tests.lib.bank import BRIDGE, USER, Rollup, older
from tests.lib.harness import Cluster, check, main, step, until
from tests.lib.held_finality import held_finality
from tests.lib.living import LivingCluster
from tests.lib.quorum import Quorum
from tests.lib.scripted_seats import write_terms
from tests.lib.verify_rollup import with_section
from tests.lib.web import answer_of
from tests.lib.wrapped import WrappedRollup

GOVERNANCE, OTHER = "KT1BEqzn5Wx8uJrZNvuS9DVHmLvG9td3fDLi", "KT1Hkg5qeNhfwpKW4fXvq7HGZB9z2EnmCCA9"
STRANGER = "tz1gjaF81ZRRvdzjobyfVNsAeSC6PScjfQwN"
BANK = "tests/kernel/kernel_bank.wasm"
MEMBERS_MAX = 58


class Governance:
    def __init__(self, cluster: Cluster, url: str) -> None:
        self.cluster, self.url, self.quorum = cluster, url, Quorum(cluster, url)

    def propose(self, *flags: object, sender: str = GOVERNANCE, code: int = 0) -> str:
        said: str = self.quorum.upgrade("propose", "--rollup", self.quorum.address, "--governance", sender, *flags,
                                        code=code)
        return said

    def refuses(self, reason: str, *flags: object, sender: str = GOVERNANCE) -> None:
        said = self.propose(*flags, sender=sender, code=2)
        check(reason in said and len(said.splitlines()) == 1, f"{flags}: {said}")

    def decide(self, *flags: object) -> str:
        said = self.propose(*flags)
        side, _, data = said.split("value: ")[1].splitlines()[0].partition("0x")
        value = {"": "", "Left ": "0505", "Right ": "0508"}[side] + f"0a{len(data) // 2:08x}{data}"
        answer_of(self.url + "/l1/transfer", json.dumps({"sender": GOVERNANCE, "source": USER, "data": value}).encode())
        return said

    def shows(self, text: str) -> str:
        said: list[str] = []

        def is_shown() -> bool:
            done = self.cluster.run(self.cluster.tool("dsn"), "upgrade", "status", "--rollup-node-url", self.url,
                                    code=None)
            said.append(done.stdout + done.stderr)
            return text in said[-1]

        until(is_shown, 60, lambda: f"dsn upgrade status shows {text}: {said[-1:]}")
        return said[-1]


def network(cluster: Cluster, members: int = 4) -> pathlib.Path:
    folder: pathlib.Path = cluster.new_file("network", "")
    cluster.run(cluster.tool("dsn"), "committee", "new", "--nodes", members, "--dir", folder)
    return folder / "committee.json"


def pack(cluster: Cluster, kernel: pathlib.Path, *flags: object, code: int = 0) -> tuple[pathlib.Path, str]:
    output = cluster.new_file("packed", ".wasm")
    done = cluster.run(cluster.tool("dsn"), "kernel", "pack", "--committee", cluster.committee, "--kernel", kernel,
                       "--application", "own", "--output", output, *flags, code=code)
    check(output.exists() == (code == 0), done)
    return output, done.stderr


def earlier_kernel(cluster: Cluster) -> pathlib.Path:
    path: pathlib.Path = cluster.new_file("earlier", ".wasm")
    path.write_bytes(older((cluster.build / BANK).read_bytes(), b"/successor/base"))
    return path


def packing(cluster: Cluster) -> None:
    bank, governed = cluster.build / BANK, ("--governance", GOVERNANCE)
    for reason, kernel, *flags in (("KT1 address", bank, "--governance", USER),
                                   ("would ignore", cluster.build / "rollup-kernel/kernel.wasm", *governed),
                                   ("would ignore", earlier_kernel(cluster), *governed),
                                   ("is the bridge", bank, *governed, "--bridge", GOVERNANCE),
                                   ("--mode reveal", bank, *governed, "--mode", "reveal")):
        said = pack(cluster, kernel, *flags, code=2)[1]
        check(reason in said and len(said.splitlines()) == 1, said)
    for flags in (), governed:
        shown = cluster.run(cluster.tool("dsn"), "kernel", "info", pack(cluster, bank, *flags)[0]).stdout
        check((f"governance: {GOVERNANCE}\n" in shown) == bool(flags), shown)
    handovers = write_terms(cluster, 2, wrapped=1)
    check("--governance" in pack(cluster, bank, code=2)[1], "the refusal of an open committee names no remedy")
    check("sale" not in pack(cluster, bank, *governed)[1], "a governed kernel may have an open committee")
    handovers.unlink()
    step("dsn kernel pack and info")


def a_stranger_pays(rollup: Rollup, governance: Governance) -> None:
    """The withdrawal's message has expired, and neither the settings nor the kernel count that as paid."""
    def as_stranger(*words: object) -> bool:
        command = rollup.cluster.tool("dsn"), "bridge", "--rollup-node-url", rollup.url, "--source", STRANGER
        return bool(rollup.cluster.run(*command, *words, code=None).returncode == 0)

    governance.shows("new settings wait for withdrawal 1,")
    until(lambda: "expired" in rollup.dsn("withdrawals", "--outbox-levels", 10), 60, "the message expires")
    check("dsn bridge resend 1\n" in governance.shows("the kernel waits for withdrawal 1,"), "the command is missing")
    until(lambda: as_stranger("resend", 1), 60, "a stranger sends it again")
    until(lambda: as_stranger("execute") and rollup.value("/withdrawals/1/paid"), 60, "and executes it")
    check("withdrawal" not in governance.shows("ripe"), "a paid withdrawal is still named")


def adoption(cluster: LivingCluster, rollup: Rollup, governance: Governance) -> None:
    quorum = governance.quorum
    change = (f"only the governance {GOVERNANCE} announces kernels, and it can replace the committee; "
              "nobody can then change the notice, which is now 14 levels")
    kernel = pack(cluster, cluster.build / BANK, "--governance", GOVERNANCE)[0]
    governance.refuses("obeys none", "--kernel", kernel)
    said = quorum.upgrade("propose", "--rollup", quorum.address, "--until", 9, "--output", quorum.file[-1], "--kernel",
                          pack(cluster, cluster.build / BANK, "--governance", BRIDGE)[0], code=2)
    check("is the rollup's bridge" in said, said)
    rollup.dsn("deposit", "1", rollup.withdrawal(1_000_000))
    until(lambda: rollup.number("/withdrawals") == 1, 60, "a user withdraws")
    check(change in quorum.upgrade("rehearse", "--kernel", kernel), "rehearse does not say what changes")
    named = quorum.choose_kernel(kernel)
    check(change in quorum.upgrade("propose", "--rollup", quorum.address, "--until", 9, "--kernel", kernel, "--output",
                                   cluster.new_file("unused", "")), "nor does propose")
    signing = "sign", "--kernel", kernel, "--key", cluster.home(1) / "key", *quorum.file
    check(change in quorum.upgrade(*signing), "nor does sign")
    check("the notice, which --rollup-node-url shows" in quorum.dsn("upgrade", *signing), "nor without a node")
    check(change in quorum.upgrade("post", "--kernel", kernel, *quorum.file), "nor does post")
    quorum.decide("settings", ("--notice", 2))
    answer_of(rollup.url + "/local/batcher/injection",
              json.dumps([quorum.dsn("settings", "message", *quorum.file)]).encode())
    a_stranger_pays(rollup, governance)
    check(change in governance.shows("ripe"), "nor does status")
    cluster.change(*named, submitting=("--rollup-node-url", rollup.url))
    governance.shows(f"governance {GOVERNANCE}; no replacement")
    check("only the governance" not in governance.propose("--kernel", kernel), "the same governance counts as a change")
    step("a quorum adopts a governance, after a stranger has paid the exit")


def the_quorum_is_refused(cluster: LivingCluster, governance: Governance) -> None:
    quorum, bank = governance.quorum, cluster.build / BANK
    proposing = "--rollup", quorum.address, "--until", 9, "--output", cluster.new_file("refused", "")
    node = "--rollup-node-url", governance.url
    quorum.choose_kernel(bank)
    refusals = [quorum.upgrade("propose", *proposing, "--kernel", bank, code=2),
                quorum.upgrade("post", "--kernel", bank, *quorum.file, code=2)]
    check(all(said.endswith(f"--governance {GOVERNANCE}") and "\n" not in said for said in refusals), refusals)
    quorum.decide("settings", ("--notice", 7))
    refusals = [quorum.dsn("settings", "propose", *proposing, *node, "--notice", 7, code=2),
                quorum.dsn("settings", "message", *quorum.file, *node, code=2)]
    check(all(said.endswith("expected --notice 2") for said in refusals), refusals)
    check("reveal" in quorum.dsn("settings", "propose", *proposing, *node, "--notice", 2, "--mode", "reveal", code=2),
          "mode reveal")
    quorum.dsn("settings", "propose", *proposing, *node, "--notice", 2)
    step("the quorum's announcement and notice are refused")


def announced_again(rollup: Rollup, governance: Governance, kernel: pathlib.Path, handover: list[str]) -> None:
    """The finalized block has a kernel that is past its timelock, and the head has a newer announcement."""
    head: dict[str, bytes] = {}
    with held_finality(rollup.url, head) as url:
        member = Quorum(governance.cluster, url)

        def is_replaced_by(number: int) -> None:
            refusal = f"announcement {number} replaces this one"
            check(refusal in member.upgrade("status", code=2), "status does not name the newer announcement")
            member.is_refused(handover, refusal)

        member.upgrade("status")
        number = rollup.value("/upgrade")[0]
        governance.decide("--kernel", "none")
        governance.shows("no kernel is announced")
        is_replaced_by(number + 1)

        governance.decide("--kernel", kernel)
        governance.shows("pages are missing")
        governance.shows("ripe\n")
        is_replaced_by(number + 2)
        governance.quorum.upgrade("post", "--kernel", kernel)
        governance.shows("complete")
        check(f"announcement {number}\n" in member.upgrade("status"), "the relay's finalized block has moved")

        # The same kernel during its notice, which is too short here for a slow machine to observe.
        value = rollup.value("/upgrade")
        head["/upgrade"] = value[:8] + (1_000_000).to_bytes(8, "little") + value[16:]
        is_replaced_by(number + 2)

        # Another kernel, past its timelock.
        head["/upgrade"] = value[:-1] + bytes([value[-1] ^ 1])
        is_replaced_by(number + 2)


def a_kernel(cluster: LivingCluster, rollup: Rollup, governance: Governance) -> None:
    quorum, kernel = governance.quorum, cluster.directory / "next.wasm"
    kernel.write_bytes(with_section((cluster.build / BANK).read_bytes(), b"next"))
    governance.refuses(f"obeys only {GOVERNANCE}", "--kernel", kernel, sender=OTHER)
    governance.refuses("--rollup-type", "--kernel", "none", "--rollup-type", "or bytes (unit %a)")
    check("no kernel is announced" in quorum.upgrade("post", "--kernel", kernel, code=2), "pages that nobody keeps")
    earlier, returns = earlier_kernel(cluster), "returns the power to the quorum"
    check(returns in governance.decide("--kernel", earlier), "propose does not warn of an earlier release")
    governance.shows("pages are missing")
    check("names another one" in quorum.upgrade("post", "--kernel", kernel, code=2), "pages of another kernel")
    quorum.upgrade("post", "--kernel", earlier)
    governance.shows(returns)
    check(returns in quorum.upgrade("rehearse", "--kernel", earlier), "nor does rehearse")
    governance.decide("--kernel", "none")
    governance.shows("no kernel is announced")

    handover = governance.decide("--kernel", kernel).split("dsn committee next ")[1].split()
    governance.shows("pages are missing")
    quorum.upgrade("post", "--kernel", kernel)
    governance.shows("ripe\n")
    governance.shows("complete")
    announced_again(rollup, governance, kernel, handover)
    cluster.change(*handover, submitting=("--rollup-node-url", rollup.url))
    governance.shows("already runs")
    step("the governance announces a kernel, and the committee activates it")


def an_open_committee(cluster: LivingCluster, rollup: Rollup, is_governed: bool) -> None:
    """The check of --wrapped comes before that of the contracts."""
    done = cluster.run(cluster.tool("dsn"), "election", "open", "--committee", cluster.directory / "operator.json",
                       "--seats", 4, "--wrapped", "--rollup-node-url", rollup.url, "--output",
                       cluster.new_file("motion", ""), code=2)
    check(("--bonds and --source" if is_governed else "obeys no governance") in done.stderr, done.stderr)


def a_committee(cluster: LivingCluster, rollup: Rollup, governance: Governance) -> None:
    same_keys = cluster.new_file("same", ".json")
    same_keys.write_text(json.dumps(json.loads(cluster.committee.read_text()) | {"network": "11" * 32}))
    new = network(cluster, MEMBERS_MAX)
    governance.refuses("followed this chain before", "--committee-next", cluster.committee)
    governance.refuses("signing key", "--committee-next", same_keys)
    governance.refuses(f"at most {MEMBERS_MAX}", "--committee-next", network(cluster, MEMBERS_MAX + 1))
    governance.refuses("not with --committee-next", "--committee-next", new, "--kernel", "none")
    governance.refuses("--governance: required", "--committee-next", new, sender="")
    governance.decide("--committee-next", new)
    until(lambda: rollup.number("/epoch") == 0, 60, "the committee is replaced")
    governance.refuses("followed this chain before", "--committee-next", new)
    step("the governance replaces the committee")


def a_wrapped_rollup(cluster: Cluster) -> None:
    """With the default timeout, a replacement waits longer than this test."""
    rollup, new = WrappedRollup(cluster), network(cluster)
    typed = "--rollup-type", "or (pair bytes (ticket unit)) bytes"
    done = cluster.run(cluster.tool("dsn"), "kernel", "pack", "--committee", cluster.committee, "--kernel",
                       rollup.wrap(), "--output", cluster.new_file("packed", ".wasm"), "--governance", GOVERNANCE,
                       "--mode", "reveal", code=2)
    check("--governance: not with --mode reveal" in done.stderr, done.stderr)
    rollup.originate("--governance", GOVERNANCE, wrapping=["--pace=false"])
    governance = Governance(cluster, rollup.url)
    governance.shows(f"governance {GOVERNANCE}")
    governance.refuses("only its guest", "--kernel", "none", *typed)
    said = governance.quorum.dsn("settings", "propose", "--rollup", governance.quorum.address, "--until", 9,
                                 "--output", cluster.new_file("refused", ""), "--rollup-node-url", rollup.url,
                                 "--mode", "reveal", code=2)
    check("ignores settings with --mode reveal" in said, said)
    governance.refuses("--rollup-type", "--committee-next", new)
    governance.refuses("followed this chain before", "--committee-next", cluster.committee, *typed)
    check("; RIGHT (pair bytes (ticket unit)) ;" in governance.decide("--committee-next", new, *typed), "the lambda")
    digest = cluster.run(cluster.tool("dsn"), "committee", "show", new).stdout.split()[-1]
    governance.shows(f"by that of chain {digest}")
    governance.decide("--committee-next", "none", "--rollup-type", "bytes")
    governance.shows("no replacement")
    rollup.node.kill()
    step("a wrapped rollup's replacement waits, and is cancelled")


def test(args: argparse.Namespace, directory: pathlib.Path, clusters: list[Cluster]) -> None:
    clusters.append(cluster := LivingCluster(directory, args.build, count=4))
    cluster.make_committee()
    packing(cluster)
    a_wrapped_rollup(cluster)
    rollup = Rollup(cluster, 1, "--notice", 1)
    rollup.start("--block-time", "200ms", "--outbox-levels", 10, "--bridge-version", 3)
    cluster.start_all("--init", "--bridge-node-url", rollup.url)
    cluster.spawn(cluster.sequencer_command(cluster.sequencer_port, rollup.url), "sequencer")
    governance = Governance(cluster, rollup.url)
    an_open_committee(cluster, rollup, False)
    adoption(cluster, rollup, governance)
    an_open_committee(cluster, rollup, True)
    the_quorum_is_refused(cluster, governance)
    a_kernel(cluster, rollup, governance)
    a_committee(cluster, rollup, governance)


if __name__ == "__main__":
    main(__doc__, test)

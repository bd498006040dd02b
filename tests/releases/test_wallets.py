#!/usr/bin/env python3
"""Wallet users of the last release: its clients, its payments kernel, and its sequencers' state and outcomes.

The examples of the release's manual run against its own programs. Today's programs then take over every directory, and
must give the same outcomes. The examples run again, with the release's kernel and then with today's."""

import os
import re
import sys

import mixed
from recorded import contains
from tests.lib.package import javascript
from tests.lib import release
from tests.lib.harness import check, main, step, until
from tests.lib.web import fetch
from tests.lib.payments_network import PROGRAMS, Network

import dsn  # isort: skip

KERNEL = "tests/payments/kernel_payments.wasm"
SERVERS = "sequencer-1", "sequencer-2", "observer"


class Users:
    """The release's three clients."""

    def __init__(self, current, old, directory):
        self.current, self.old, self.source = current, old, release.source(current, release.LAST)
        self.node_project = javascript(directory / "js", self.source / "tests/clients/wallets")
        (self.node_project / "node_modules/dsn").symlink_to(javascript(directory / "dsn", self.source / "clients/js"))

    def example(self, language):
        return mixed.examples(self.current, "build/clients.md", language)[-1]

    def script(self, network, code, promised, path, *interpreter):
        path.write_text(code.replace("http://127.0.0.1:64000", network.urls["observer"]))
        printed = network.run(*interpreter, path, seconds=120).stdout.splitlines()
        check(printed and printed == promised, f"{path.name} printed {printed}; expected {promised}")

    def commands(self, network):
        home = network.new_file("commands", "")
        home.mkdir()
        script = self.example("sh")
        deposits = sum(outcome["id"].startswith("item-") for outcome in listed_outcomes(network, "observer"))
        script = re.sub(r"outcome item-(\d)", lambda item: f"outcome item-{deposits + int(item[1])}", script)
        said = network.run("env", f"--chdir={home}", f"PATH={self.old}/cli:{os.environ['PATH']}",
                           f"DSN_SEQUENCER_URL={network.urls['observer']}", "DSN_TIMEOUT=5m",
                           f"DSN_ROLLUP_NODE_URL={network.urls['rollup']}", "bash", "-c", script,
                           seconds=120).stdout
        for wanted in "applied (final)", "duplicate", "amount: 1500000", "the balance is too low":
            check(wanted in said, f"the release's dsn did not print '{wanted}': {said}")

    def use(self, network):
        code = self.example("python")
        self.script(network, code, re.findall("  # (.*)", code), network.directory / "example.py",
                    "env", f"PYTHONPATH={self.source}/clients/python", sys.executable)
        code = self.example("js")
        self.script(network, code, re.findall("; // (.*)", code), self.node_project / "example.js", "node")
        self.commands(network)


def listed_outcomes(network, server):
    listed = network.read(f"{network.urls[server]}/v1/outcomes?limit=1000")
    check(not listed["more"], "the outcomes need a second page")
    return listed["outcomes"]


def final_outcomes(network):
    def settled():
        lists = [listed_outcomes(network, server) for server in SERVERS]
        is_final = all(outcome["finality"] == "final" for outcome in lists[0])
        return is_final and all(each == lists[0] for each in lists) and lists[0]

    return until(settled, 60, "all servers list the same final outcomes")


def metric(network, server, name):
    return float(re.search(rf"^{name} (\S+)", fetch(f"{network.urls[server]}/metrics") or "", re.M)[1])


def take_over(network, current):
    outcomes = final_outcomes(network)
    check(len(outcomes) >= 10, f"only {len(outcomes)} outcomes")
    for server in SERVERS[:2]:
        until(lambda server=server: metric(network, server, "dsn_sequencer_saved_index") >= outcomes[-1]["preblock"],
              60, f"{server} saves its state")
    rows = network.read(f"{network.urls['observer']}/v1/tables/balance?final=true")["rows"]
    balances = {dsn.address_bytes(row["key"]["account"]).hex(): int(row["value"]["balance"]) for row in rows}
    check(balances, "the release's rollup has no balance")
    network.build = current
    network.restart("sequencer-1")
    for giver, taker in SERVERS[:2], SERVERS[1::-1]:  # as in a rolling upgrade
        cursor = network.read(f"{network.urls[giver]}/v1/outcomes?limit=3")["cursor"]
        rest = network.read(f"{network.urls[taker]}/v1/outcomes?limit=1000&after={cursor}")["outcomes"]
        check(contains(rest, outcomes[3:]), f"{taker} does not continue the list of {giver}")
    network.restart(*PROGRAMS)
    for server in SERVERS:
        for account, amount in balances.items():
            value = network.read(f"{network.urls[server]}/v1/state?path=/state/app/balance/{account}")["value"]
            check(int(value, 16) == amount, f"{server}: {account} has {value}, and had {amount}")
        check(contains(listed_outcomes(network, server), outcomes), f"{server} lists other outcomes than the release")
        for outcome in outcomes:
            found = network.read(f"{network.urls[server]}/v1/outcomes/{outcome['id']}")
            check(contains(found, outcome), f"{server} answers {found}; the release answered {outcome}")
    for server in SERVERS[:2]:
        check(metric(network, server, "dsn_sequencer_state_copies_total") == 0, f"{server} left its saved state unused")
    step(f"today's programs serve the release's {len(outcomes)} outcomes and {len(balances)} balances")


def use_todays_clients(network, current):
    rollup, key = dsn.Rollup(network.urls["observer"]), network.new_file("tz1", ".key")
    key.touch(0o600)
    key.write_text(os.urandom(32).hex())
    signer = dsn.TezosSigner(key.read_text())
    action = f"pay 0.1 tez to {signer.address}"
    rollup.deposit(signer.address, 1_000_000)
    by_tool = network.run(current / "cli/dsn", "call", "--sequencer-url", network.urls["observer"],
                          "--sign-key", key, "--action", action, "--sign-only").stdout
    for call in rollup.sign(signer, action), bytes.fromhex(by_tool):
        check(call[3] == 2 and rollup.send(call).ok, f"expected a call of version 2: {call.hex()}")


def test(args, directory, clusters):
    old = mixed.build_release(args.build, more=[KERNEL])
    users = Users(args.build, old, directory)
    for name, build in ("release", old), ("today", args.build):
        clusters.append(network := Network(directory / name, build))
        network.launch()
        users.use(network)
        use_todays_clients(network, args.build)
        if build == old:
            take_over(network, args.build)
            users.use(network)
            use_todays_clients(network, args.build)
        final_outcomes(network)
        network.close()
        step(f"the release's clients work with today's programs and the kernel of {name}")


if __name__ == "__main__":
    main(__doc__, test)

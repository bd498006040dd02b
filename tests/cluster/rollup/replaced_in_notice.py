#!/usr/bin/env python3
"""The committee is replaced during a kernel's notice, on dsn-rollup, while a Python and a JavaScript program run."""

import argparse
import pathlib
import re
import shutil
import sys

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[3]))
from tests.lib.harness import EXPORT, ROOT, TRANSACTIONS, Cluster, check, free_port_base, main, step, until
from tests.lib.lost_committee import GOVERNANCE, REPLACED
from tests.lib.payments_network import BRIDGE
from tests.lib.replaced_in_notice import KERNEL, WAIT, Stage, read, replace_in_notice
from tests.lib.wallet_user import signer
from tests.lib.web import answer_of, ask, fetch

import dsn  # isort: skip

TIMEOUT_LEVELS = 20
WRONG_CHAIN = -8  # of libdsn
PROBE = "tests/clients_c/libdsn_probe"
PAYER = signer(99).address


def start_rollup(args: argparse.Namespace, old: Cluster, new: Cluster, number: int, timeout: int) -> Stage:
    url, packed = f"http://127.0.0.1:{old.base + number}", old.directory / f"packed-{number}.wasm"
    old.run(old.tool("dsn"), "kernel", "pack", "--kernel", args.build / KERNEL, "--committee", old.committee,
            "--application", "own", "--bridge", BRIDGE, "--bridge-timeout", timeout, "--governance", GOVERNANCE,
            "--output", packed)
    old.spawn(old.rollup_command(packed, old.directory / f"rollup-{number}", old.base + number, "--block-time",
                                 "300ms"), f"rollup-{number}")
    until(lambda: fetch(url + "/global/smart_rollup_address"), 60, "dsn-rollup answers")

    def decide(*flags: object) -> None:
        said = old.run(old.tool("dsn"), "upgrade", "propose", "--rollup", read(url + "/global/smart_rollup_address"),
                       "--governance", GOVERNANCE, "--rollup-node-url", url, *flags).stdout
        decision = re.findall(r"(?m)^bytes: (\w+)", said)[0]
        answer_of(url + "/l1/transfer",
                  {"sender": GOVERNANCE, "source": PAYER, "data": f"0a{len(decision) // 2:08x}{decision}"})

    def deposit(_: str, receiver: str, mutez: int) -> None:
        answer_of(url + "/l1/deposit", {"source": PAYER, "data": dsn.address_bytes(receiver).hex(), "mutez": mutez})

    return Stage(old, new, url, timeout, decide, deposit)


def followers_end(cluster: Cluster, urls: str, listeners_urls: str) -> None:
    name = cluster.new_file("probe", "").name
    probe = cluster.spawn([cluster.build / PROBE, cluster.committee, "follow", 0, urls], name)
    said = cluster.run(cluster.tool("dsn-listener"), "--export-url", listeners_urls, "--duration", "10m", code=1)
    check("the chain ends" in said.stderr, said.stderr)
    probe.wait(WAIT)
    printed = probe.log.read_text()
    check(all(text in printed for text in (b"history".hex(), f"- {WRONG_CHAIN} ", REPLACED)), probe.tail())


def another_rollup_stays(gone: Stage, stays: Stage) -> None:
    def member() -> dict:
        return read(observer + "/v1/status")["members"][0]

    old, port = gone.old, free_port_base(4)
    observer, left = f"http://127.0.0.1:{port}", f"http://127.0.0.1:{port + 2}"
    both = "--retain-for", f"{gone.node_url},{stays.node_url}"
    old.start_all("--init", *both)
    old.spawn(old.sequencer_command(port + 2, gone.node_url), "left")
    old.spawn(old.sequencer_command(port + 3, stays.node_url), "staying")
    old.spawn(old.observer_command(old.directory / "observer", port, "--sequencer-url", left), "observer")
    gone.decide("--committee-next", gone.new.committee)
    until(lambda: fetch(left + "/status") and read(left + "/status")["replaced"], WAIT, "the first rollup leaves")
    round_trips = set()
    until(lambda: round_trips.add(member()["rtt_us"]) or len(round_trips) > 8, WAIT, "the observer asks eight times")
    old.kill9(1)
    until(lambda: not member()["up"], WAIT, member)
    check(REPLACED not in ask(observer + "/readyz")[1], "an outage ends the chain of the rollup that stays")

    for flags in both, ("--rollup-node-url", gone.node_url, "--bridge-node-url", stays.node_url):
        old.kill9(1)
        old.start_all(*flags)
        submit(old, 1, flags[0])
        until(lambda: old.metric(1, "dsn_backlog_bytes") == 0, WAIT, lambda: f"{old.status(1)}")
    stays.decide("--committee-next", stays.new.committee)
    until(lambda: REPLACED in old.get(1, "/readyz")[1], WAIT, "the last rollup leaves")
    step("a member and an observer go on until every rollup of their namespace has replaced the committee")


def submit(cluster: Cluster, n: int, text: str) -> None:
    cluster.run(cluster.tool("dsn"), "submit", "--transactions-url", cluster.url(n, TRANSACTIONS), "--text", text)


def one_member_is_not_believed(cluster: Cluster) -> None:
    def claim(n: int) -> None:
        cluster.kill9(n)
        arguments = cluster.node_arguments(n)
        data = pathlib.Path(arguments[arguments.index("--data-dir") + 1])
        shutil.copy(ROOT / "tests/golden/applied_v1_replaced.txt", data / "applied-0")
        cluster.start(n, "--rollup-node-url", f"http://127.0.0.1:{free_port_base(1)}")
        until(lambda: cluster.value(n, "rollup_node") == "replaced", WAIT, f"member {n} says that it is replaced")

    def members_up() -> list[bool]:
        return [member["up"] for member in read(observer + "/v1/status")["members"]]

    port = free_port_base(2)
    observer = f"http://127.0.0.1:{port}"
    cluster.start_all("--init")
    cluster.spawn(cluster.observer_command(cluster.directory / "observer", port), "observer")
    submit(cluster, 2, "history")
    until(lambda: fetch(observer + "/v1/preblocks/1"), WAIT, "the observer has a pre-block")
    until(lambda: all(cluster.value(n, "certified_index") for n in cluster.nodes), WAIT, "all members have it")
    cluster.kill9(1, 2, 3, 4)
    until(lambda: not any(members_up()), WAIT, "the observer sees no member")
    claim(1)
    until(lambda: members_up() == [True, False, False, False], WAIT, "the observer hears that member alone")
    check(REPLACED not in ask(observer + "/readyz")[1], "the observer believes one member")
    single = cluster.spawn([cluster.build / PROBE, cluster.committee, "follow", 0, cluster.url(1, EXPORT)], "single")
    until(lambda: single.log.read_text().count(REPLACED) > 1, WAIT, single.tail)
    check(single.is_alive(), f"libdsn believes one member: {single.tail()}")

    claim(2)
    until(lambda: REPLACED in ask(observer + "/readyz")[1], WAIT, "the observer believes two members")
    members, relay = [cluster.url(n, EXPORT) for n in (1, 2, 3, 4)], f"http://127.0.0.1:{port + 1}"
    followers_end(cluster, ",".join(members), ",".join(members[:3]))
    followers_end(cluster, relay, relay)
    step("an observer and libdsn believe two members of four, and not one; followers believe their observer")


def test(args: argparse.Namespace, directory: pathlib.Path, clusters: list[Cluster]) -> None:
    for name, count in ("old", 1), ("new", 1), ("shared", 1), ("four", 4):
        (directory / name).mkdir()
        clusters.append(Cluster(directory / name, args.build, count))
        clusters[-1].make_committee()
    old, new, shared, four = clusters
    replace_in_notice(start_rollup(args, old, new, 0, TIMEOUT_LEVELS))
    old.close()
    new.close()
    another_rollup_stays(*(start_rollup(args, shared, new, number, 3) for number in (0, 1)))
    shared.close()
    one_member_is_not_believed(four)


if __name__ == "__main__":
    main(__doc__, test)

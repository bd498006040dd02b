#!/usr/bin/env python3
"""Members, tools, the observer and the clients read a wrapped rollup with no flag for it, although its guest writes
keys that look like DSN's. Each case has its own committee and rollup."""

import json
import pathlib
import re
import sys

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[3]))
from tests.lib import package
from tests.lib.bank import USER
from tests.lib.harness import check, main, step, until
from tests.lib.living import LivingCluster
from tests.lib.observer import Observer
from tests.lib.wrapped import WrappedRollup

import dsn  # isort: skip

NEVER = "--bridge-timeout", 10000  # so only the members bring an item to the guest
LARGE = (1 << 40).to_bytes(8, "big")

# A batch of one call, with the parameter Unit, to the entrypoint `pay` of a contract.
CALL = bytes.fromhex("00 0000001f 030b 01" + "11" * 20 + "00 00000003") + b"pay"


def write(path, value):
    return b"w" + path.encode() + b"\0" + value


def imitate_dsn(rollup, *identity):
    for path in identity:
        rollup.submit(write(path, rollup.value("/dsn" + path)))
    rollup.submit(write("/log", LARGE))
    rollup.submit(write("/index", LARGE))
    rollup.wait(lambda: rollup.value("/index", "finalized") == LARGE, "the guest has written DSN's keys")


def chain_of(cluster, namespace):
    return cluster.value(1, "namespaces")[namespace]


def start_tenant(cluster, *packing, flags=(), node_flags=()):
    rollup = WrappedRollup(cluster, 1)
    cluster.start_all("--init", "--namespace-rollups", f"1={rollup.url}", *flags)
    cluster.change("--namespaces", 2)
    rollup.originate(*packing, flags=node_flags)
    rollup.start_sequencer()
    rollup.wait_ready()
    until(lambda: chain_of(cluster, 1)["rollup_node"] == "ok", 60, lambda: f"{chain_of(cluster, 1)}")
    return rollup


def doctor_understands(cluster, rollup):
    home = cluster.home(1)
    doctor = (cluster.tool("dsn"), "doctor", "--committee", cluster.committee, "--key", home / "key", "--network-key",
              home / "network-key", "--data-dir", cluster.data(1), "--namespace-rollups", f"1={rollup.url}")
    said = cluster.run_until(lambda done: re.search("^ok +rollup +namespace 1: .* to a wrapped kernel", done.stdout,
                                                    re.M), *doctor).stdout
    check("KT1" not in said and "bridge" not in said, said)
    said = cluster.run(cluster.tool("dsn"), "upgrade", "status", "--rollup-node-url", rollup.url, code=2).stderr
    check("only its guest can upgrade it" in said, said)
    step("the doctor finds no contract, and no fault")


def bridge_commands(cluster, rollup):
    def bridge(*words, code=0):
        done = cluster.run(cluster.tool("dsn"), "bridge", "--rollup-node-url", rollup.url, *words, code=code)
        return (done.stdout + done.stderr).strip()

    def listed(fate):
        lines = rf"1: level (\d+), index 0, {fate}\n2: level \1, index 1, {fate}"
        return rollup.wait(lambda: re.fullmatch(lines, bridge("withdrawals")), f"both messages are {fate}")

    check(bridge("withdrawals") == "none so far", "an empty outbox")
    largest = b"x" * 4073
    check(bridge("force", largest.hex()).startswith("submitted"), "a direct message")
    rollup.wait(lambda: rollup.messages()[-1] == b"\1" + largest, "the guest has the direct message")
    messages = b"o" + CALL, b"o" + CALL, b"x" * 4095
    rollup.submit(b"".join(len(message).to_bytes(2, "little") + message for message in messages))
    level = listed("executable")[1]
    check(rollup.value("/dsn/sent/2") == int(level).to_bytes(4, "little") + b"\1\0\0\0", level)
    check(bridge("execute") == "2 executed", "the outbox")
    listed("executed")
    check(bridge("execute") == "0 executed", "a message is executed once")
    step("dsn bridge forces, lists and executes")


def through_the_observer(cluster, rollup):
    observer = Observer(cluster, "observer", cluster.base, "--namespace", 1, "--sequencer-url", rollup.api)
    url = f"http://127.0.0.1:{observer.port}"
    until(lambda: observer.ask("/v1/rollup")[0] == 200, 60, observer.process.tail)
    network, client = dsn.Network(url, namespace=1), dsn.Rollup(url)
    receipt = network.submit(write("/python", b"one"))
    until(lambda: network.submit(b"again").has_read is True, 60, "a receipt says that the guest has read it")
    until(lambda: network.submit(b"@").dropped is True, 60, "a receipt says that the wrapper has dropped it")
    for final in False, True:
        check(client.state("/python", after=receipt.preblock, final=final).value == b"one", f"final: {final}")
    until(lambda: network.find(receipt.hash, wait=30).places[0].finalized, 60, "the observer says that it is final")
    info = client.info()
    check(info.wrapped and info.bridge is None and not info.outcomes and not info.wallets, f"{info}")
    check(info.wrapper_version == 4, f"{info}")
    try:
        said = client.deposit_operation(USER, 10**6)
    except dsn.Error as error:
        said = str(error)
    check("its own contracts" in said, said)

    folder = package.javascript(cluster.build / "tests/clients/wrapped")
    script = pathlib.Path(__file__).with_name("client.mjs")
    command = "node", script, folder, url, 1, write("/js", b"two").hex(), "/js"
    said = json.loads(cluster.run_until(lambda done: '"hasRead":true' in done.stdout, *command).stdout)
    check(said["dropped"] is False, f"{said}")
    check(said["wrapped"] and said["values"] == ["two", "two"] and "its own contracts" in said["deposit"], f"{said}")

    status, answer = observer.ask("/v1/transactions", b"after the guest")
    check(status == 200 and "has_run" in answer, f"the sequencer was not asked: {answer}")
    rollup.sequencer.kill()
    status, answer = observer.ask("/v1/transactions", b"without the sequencer")
    check(status == 503 and answer["code"] == "sequencer_down", f"the members were asked: {status} {answer}")
    step("the observer and both clients submit, wait and read")


def tenant(cluster):
    rollup = start_tenant(cluster, *NEVER)
    imitate_dsn(rollup, "/namespace")
    transfer = rollup.transfer(b"a deposit")
    rollup.wait(lambda: rollup.messages()[-1] == transfer, "the guest has the transfer")
    until(lambda: chain_of(cluster, 1)["delayed"] == 1, 60, lambda: f"one item is ordered: {chain_of(cluster, 1)}")
    step("the members order a transfer in namespace 1")
    doctor_understands(cluster, rollup)
    bridge_commands(cluster, rollup)
    through_the_observer(cluster, rollup)


def retention(cluster):
    """In mode reveal. The members would keep only one pre-block."""
    rollup = WrappedRollup(cluster)
    cluster.start_all("--init", "--retain", 1, "--retain-for", rollup.url, "--bridge-node-url", rollup.url,
                      "--backlog-levels", 0)
    rollup.originate("--mode", "reveal", *NEVER, flags=["--preimages-endpoint", rollup.feeder_url])
    cluster.spawn(cluster.feeder_command(rollup.port + 2, rollup.url, "--pages-dir", rollup.home / "fed", "--data-dir",
                                         rollup.home / "feeder"), "feeder")
    rollup.start_sequencer("--publisher-url", rollup.feeder_url)
    rollup.wait_ready()
    imitate_dsn(rollup, "/authorities/0", "/settings")
    transfer = rollup.transfer(b"a deposit")
    rollup.wait(lambda: rollup.messages()[-1] == transfer, "the guest has the transfer")
    last = rollup.submit(b"end")["preblock"]
    rollup.settle(last)
    rollup.sequencer.kill()

    def wait_for(field, condition):
        until(lambda: condition(cluster.value(1, field)), 60, lambda: f"{field}, after {last}: {cluster.status(1)}")

    load = cluster.submit([1], "unposted", "--interval", "10ms")
    wait_for("preblock_index", lambda index: index > last + 200)  # a store always keeps its last rounds
    load.stop()
    wait_for("oldest_index", lambda index: index == last + 1)
    step("what the guest has not finished is kept")
    rollup.start_sequencer("--publisher-url", rollup.feeder_url)
    wait_for("oldest_index", lambda index: index > last + 1)


def slow(cluster):
    """Each transaction takes the guest an L1 level. They stay far below the limit in bytes."""
    rollup = start_tenant(cluster, node_flags=["--block-time", "1s"], flags=["--batching-keys", 16])
    observer = Observer(cluster, "observer", cluster.base, "--namespace", 1)
    admitted = []

    def offer():
        status, answer = observer.ask("/v1/transactions", b"!")
        if status == 200:
            admitted.append(answer["preblock"])
        return status == 429 and answer["message"]

    until(lambda: observer.ask("/readyz")[0] == 200, 60, observer.process.tail)
    while not (refusal := offer() or offer() or offer()):
        check(len(admitted) < 150, "nothing is refused")
        level = rollup.level()
        rollup.wait(lambda level=level: rollup.level() > level, "the next level")
    check("the rollup finishes less than is ordered" in refusal, refusal)
    check(len(cluster.submit([1], "neighbour", "--count", 20).finish()) == 20, "namespace 0 goes on")
    step(f"refused after {len(admitted)} transactions")
    until(lambda: observer.ask("/v1/transactions", b"quick")[0] == 200, 600, "it admits again")


def test(args, directory, clusters):
    for name in args.cases:
        (directory / name).mkdir()
        clusters.append(cluster := LivingCluster(directory / name, args.build, count=4))
        cluster.make_committee()
        CASES[name](cluster)
        clusters.pop().close()
        step(name)


CASES = {case.__name__: case for case in (tenant, retention, slow)}

if __name__ == "__main__":
    main(__doc__, test, lambda parser: parser.add_argument("cases", nargs="+", choices=CASES))

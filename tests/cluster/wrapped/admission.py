#!/usr/bin/env python3
"""A wrapped rollup admits a request by its messages, runs and work, and says whether its guest has read it."""

import argparse
import concurrent.futures
import json
import pathlib
import sys
from typing import Any

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[3]))
from tests.lib.harness import Cluster, check, free_port_base, main, step, until
from tests.lib.observer import Observer
from tests.lib.web import ask, send
from tests.lib.wrapped import GUEST, WrappedRollup, listed

LONG = listed(*[b"b"] * 256)  # the guest reboots after each
TOO_LONG = listed(*[b"b"] * 1201)
BEHIND = "L1 levels to catch up"
LIMITED = "--limit-address-tps", 1, "--trusted-proxy", "127.0.0.1"


def append_call(transaction: bytes) -> dict[str, Any]:
    return {"jsonrpc": "2.0", "id": 1, "method": "sequencer_append", "params": [transaction.hex()]}


def routes(transaction: bytes) -> dict[str, Any]:
    return {"/v1/transactions": transaction, "/broadcast": {"data": transaction.hex()},
            "/operations": {"data": transaction.hex()}, "/": append_call(transaction)}


def traps_cost_only_their_own_list(url: str) -> None:
    def answer(path: str, body: bytes | None = None) -> Any:
        status, text = until(lambda: (reply := ask(url + path, body))[0] not in (0, 429, 503) and reply, 60, path)
        check(status == 200, f"{path}: {status} {text}")
        return json.loads(text)

    answer("/v1/state?path=/count")
    cut, honest = listed(b"trap", b"never read"), [b"honest %d" % n for n in range(35)]
    deep = listed(b"undone", b"@")
    sent = [each for n in range(5) for each in (b"trap", cut, deep, *honest[n::5])]
    with concurrent.futures.ThreadPoolExecutor(len(sent)) as pool:
        answers = list(pool.map(lambda each: answer("/v1/transactions", each), sent))
    for transaction, said in zip(sent, answers, strict=True):
        fate = (transaction not in (cut, deep), transaction == deep) if said["has_run"] else (None, None)
        check((said["has_read"], said["dropped"]) == fate, f"{transaction!r}: {said}")
    state = f"/v1/state?after={max(said['preblock'] for said in answers)}&path="
    count = int.from_bytes(bytes.fromhex(answer(state + "/count")["value"]), "little")
    read = [bytes.fromhex(answer(f"{state}/messages/{n:06}")["value"])[1:] for n in range(count)]
    check(sorted(read) == sorted(honest + [b"trap"] * 10), f"the guest has read {read}")
    check(answer("/status")["dropped_transactions_total"] == 5, f"{answer('/status')}")


def refusals(rollup: WrappedRollup) -> None:
    for transaction, line in ((TOO_LONG, "1201 messages; expected at most 1200"), (listed(), "malformed list"),
                              (b"\1\0x" * 87381, "87381 messages"), (listed(b"short")[:-1], "malformed list")):
        for path, body in routes(transaction).items():
            status, said = rollup.ask(path, body)
            check(line in str(said) and (status == 400 or said["error"]["code"] == -32001), f"{path}: {status} {said}")


def floods(rollup: WrappedRollup) -> None:
    """L1 gets nothing while the batcher's URL is wrong. The limit is then 1,000 runs, or the work of one level."""
    def run(transaction: bytes) -> None:
        rollup.wait_answer(f"/v1/state?path=/count&after={rollup.submit(transaction)['preblock']}", 200)

    def expect_refused(transaction: bytes) -> None:
        status, said = rollup.ask("/v1/transactions", transaction)
        check(status == 429 and BEHIND in said["message"], f"{status} {said}")

    def restart_l1(*flags: str) -> None:
        rollup.node.kill()
        rollup.start_node(rollup.preimages / "installer.wasm", *flags)

    restart_l1("--block-time", "6s")  # after 13 levels without progress, the sequencer would refuse everything
    rollup.start_sequencer("--backlog-levels", 2, "--batcher-url", rollup.feeder_url)
    rollup.wait_answer("/v1/rollup", 200)
    run(LONG)
    run(LONG)
    expect_refused(LONG)
    run(b"!")
    expect_refused(b"short")
    restart_l1()
    rollup.start_sequencer("--backlog-levels", 2)
    rollup.wait_ready()
    last = rollup.submit(LONG)["preblock"]
    rollup.wait(lambda: rollup.wait_answer("/v1/rollup", 200)["finalized"] == last, "L1 has caught up")
    check(rollup.figure("divergences_total") == 0, rollup.sequencer.tail())


def expect_counted(url: str, body: Any, client: int) -> None:
    """At one transaction a second, 256 messages pass at once, and their client then waits for minutes."""
    header = {"X-Forwarded-For": f"192.0.2.{client}"}
    first, second = send(url, body, header), send(url, body, header)
    check(first.status == 200 or b"kernel is behind" in first.body, f"{url}: {first}")
    check(second.status == 429 and 150 < int(second.headers["Retry-After"]) <= 256, f"{url}: {second}")


def rate_limits(cluster: Cluster, rollup: WrappedRollup) -> None:
    transaction = listed(*[b""] * 256)
    rollup.start_sequencer(*LIMITED)
    rollup.wait_ready()
    for client, (path, body) in enumerate(routes(transaction).items()):
        expect_counted(rollup.api + path, body, client)
    expect_counted(rollup.api + "/", [append_call(listed(*[b""] * 8))] * 32, 10)

    observer = Observer(cluster, "observer", cluster.base, "--sequencer-url", rollup.api, *LIMITED,
                        "--no-require-sequencer")
    url, clients = f"http://127.0.0.1:{observer.port}/v1/transactions", iter(range(20, 250))

    def refuses_alone() -> bool:
        """Nothing else shows that the observer has learnt the wrapper's version."""
        rollup.start_sequencer()
        rollup.wait_ready()
        level = rollup.level()
        rollup.wait(lambda: rollup.level() > level + 10, "the observer has time to ask")
        rollup.sequencer.kill()
        return b"1201 messages" in send(url, TOO_LONG, {"X-Forwarded-For": f"192.0.2.{next(clients)}"}).body

    until(refuses_alone, 120, observer.process.tail)
    expect_counted(url, transaction, next(clients))


def test(args: argparse.Namespace, directory: pathlib.Path, clusters: list[Cluster]) -> None:
    clusters.append(cluster := Cluster(directory, args.build, count=4))
    cluster.make_committee()
    cluster.start_all("--init")
    rollup = WrappedRollup(cluster)
    rollup.originate()
    rollup.start_sequencer()
    rollup.wait_ready()
    traps_cost_only_their_own_list(rollup.api)
    step("the guest reads every honest transaction, and the answers name the unread and the dropped lists")
    refusals(rollup)
    step("every route refuses what the wrapper would drop")
    rollup.settle(rollup.figure("certified_index"))
    floods(rollup)
    step("runs and work that L1 has yet to do limit what is admitted")
    rate_limits(cluster, rollup)
    step("the sequencer and the observer count each message")

    port = free_port_base(2)
    cluster.spawn([args.build / "sequencer/dsn-sequencer", "--mock-consensus", "--mock-rollup", "--rpc-port", port,
                   "--mock-rollup-port", port + 1, "--data-dir", directory / "mock", "--kernel", args.build / GUEST,
                   "--block-time", "200ms"], "mock")
    traps_cost_only_their_own_list(f"http://127.0.0.1:{port}")
    step("the mock committee's sequencer gives the same answers")


if __name__ == "__main__":
    main(__doc__, test)

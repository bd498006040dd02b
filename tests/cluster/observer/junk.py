#!/usr/bin/env python3
"""A stranger floods an observer and its sequencer, which have their default settings. With the payments kernel
nothing is ordered, also while the sequencer is down or has no state. With other kernels he gets his share of the fee
budget by whichever route, and a user is served. A proxy on this machine names the clients."""

import concurrent.futures
import contextlib
import itertools
import json
import pathlib
import re
import signal
import sys
import threading
import time

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[3]))
from tests.lib.harness import check, free_port_base, main, step, until
from tests.lib.observer import Observer
from tests.lib.payments_network import Network
from tests.lib.web import fetch, send

STRANGER, USER = {"X-Forwarded-For": "192.0.2.1"}, {"X-Forwarded-For": "192.0.2.2"}
NAMELESS = {"X-Forwarded-For": "unreadable"}
JUNK_BYTES = 4000
GROWTH_BYTES_MAX = 100 << 20


def requests(observer, sequencer, is_wrapped=False):
    junk = b"j" * JUNK_BYTES
    routes = [(f"{observer}/v1/transactions", junk), (f"{sequencer}/v1/transactions", junk),
              (f"{sequencer}/broadcast", {"data": junk.hex()}), (f"{sequencer}/operations", {"data": junk.hex()}),
              (f"{sequencer}/", {"jsonrpc": "2.0", "id": 1, "method": "sequencer_append", "params": [junk.hex()]})]
    return routes + [(f"{url}/local/batcher/injection", [junk.hex()]) for url in (observer, sequencer) if is_wrapped]


@contextlib.contextmanager
def flood(routes, sender=STRANGER):
    """Gives the last answer of each route."""
    answers, stop = {}, threading.Event()

    def repeat(url, body):
        while not stop.wait(0.02):
            answers[url] = send(url, body, sender).body.decode()

    with concurrent.futures.ThreadPoolExecutor(len(routes)) as pool:
        floods = [pool.submit(repeat, *route) for route in routes]
        try:
            yield answers
        finally:
            stop.set()
        for each in floods:
            each.result()


def all_say(answers, routes, text):
    answers.clear()
    until(lambda: all(re.search(text, answers.get(url, "")) for url, _ in routes), 60, lambda: f"{text}: {answers}")


def taken_bytes(network):
    """Of junk. A member's metrics are current once it has ordered a later transaction."""
    network.wait_ordered([1, 2, 3, 4])
    taken = sum(network.metric(n, "dsn_transaction_bytes_total") for n in range(1, 5))
    return taken // JUNK_BYTES * JUNK_BYTES


def resident_bytes(processes):
    return sum(int(pathlib.Path(f"/proc/{each.child.pid}/statm").read_text().split()[1]) * 4096 for each in processes)


def endure(seconds, processes, meanwhile, pause=1):
    before, end = resident_bytes(processes), time.monotonic() + seconds
    while True:
        meanwhile()
        if time.monotonic() >= end:
            break
        time.sleep(pause)
    growth = resident_bytes(processes) - before
    check(not seconds or growth < GROWTH_BYTES_MAX, f"the memory grew by {growth} bytes")
    return growth


def payments_cost_nothing(network, seconds):
    routes = requests(network.urls["observer"], network.urls["sequencer-1"])
    with flood(routes) as answers:
        all_say(answers, routes, "admission check refuses")
        growth = endure(seconds, [network.running["observer"], network.running["sequencer-1"]],
                        lambda: network.read(network.urls["observer"] + "/v1/state?path=/index"))
        network.running["sequencer-1"].kill()
        network.running["observer"].kill()
        network.running["observer"] = network.spawn(network.command("observer"), "observer")
        all_say(answers, routes[:1], "sequencer_down")
        with network.paused(["rollup"]):
            network.running["sequencer-1"] = network.spawn(network.command("sequencer-1"), "sequencer-1")
            all_say(answers, routes, "no state on which it can check")
        first = send(network.urls["sequencer-1"] + "/v1/transactions", b"junk", STRANGER)
        check(first.status != 422 or first.headers.get("DSN-Rollup"), "an answer that has waited names no rollup")
        all_say(answers, routes, "admission check refuses")
    check(taken_bytes(network) == 0, "the members took junk")
    for name in "observer", "sequencer-1", "sequencer-2", "rollup":
        network.running.pop(name).kill()
    step(f"the payments kernel orders no junk, whatever becomes of its sequencer; {growth} bytes more memory")


def junk_gets_a_share(network, name, seconds, budget_tez, *flags):
    port = free_port_base(3)
    url = f"http://127.0.0.1:{port}"
    command = [network.build / "sequencer/dsn-sequencer", "--committee", network.committee, "--mock-rollup",
               "--block-time", "200ms", "--http-listen", f"127.0.0.1:{port}", "--data-dir", network.directory / name,
               *flags]

    def status():
        return json.loads(until(lambda: fetch(url + "/v1/rollup") and fetch(url + "/status"), 60, "a state"))

    def user_is_served():
        transaction = b"user %d" % next(numbers)
        until(lambda: send(front + "/v1/transactions", transaction, USER).status == 200, 60, "the user is served")

    sequencer = network.spawn(command, name)
    observer = Observer(network, f"{name}-observer", port + 1, "--sequencer-url", url)
    front, numbers = f"http://127.0.0.1:{observer.port}", itertools.count()
    check(status()["fee_budget_tez"] == budget_tez, f"{status()}")
    before, began = taken_bytes(network), time.monotonic()
    routes = requests(front, url, name == "wrapped")
    with flood(routes) as answers:
        all_say(answers, routes, "the share of this address is spent")
        growth = endure(seconds, [sequencer, observer.process], user_is_served, 50 / budget_tez)  # within the share
    junk = taken_bytes(network) - before
    share = budget_tez * 1e6 / 50 * (1 / 4 + (time.monotonic() - began) / 86400)
    check(share * 0.8 < junk <= share + 2 * JUNK_BYTES, f"{junk} bytes of junk for a share of {share} mutez")
    if name == "wrapped":  # the members, whose rollup has stopped, have no room for a second large share
        with flood(routes[:1], NAMELESS) as answers:
            all_say(answers, routes[:1], "the share of this address is spent")
    spent = until(lambda: status()["fee_spent_tez"], 60, "the fees are counted")
    sequencer.signal(signal.SIGTERM)
    check(sequencer.wait(60) == 0, sequencer.tail())
    sequencer = network.spawn(command, name)
    check(status()["fee_spent_tez"] >= spent, f"a restart forgot {spent} tez: {status()}")
    sequencer.kill()
    observer.process.kill()
    step(f"a {name} kernel: {junk} bytes of junk, {spent} tez of fees; {growth} bytes more memory")


def test(args, directory, clusters):
    network = Network(directory, args.build.resolve())
    clusters.append(network)
    network.launch()
    payments_cost_nothing(network, args.seconds)
    junk_gets_a_share(network, "wrapped", args.seconds, 5, "--daily-fee-budget", 5,
                      "--kernel", network.build / "tests/lib/wrapped_guest.wasm")
    junk_gets_a_share(network, "plain", args.seconds, 50)


if __name__ == "__main__":
    main(__doc__, test, lambda parser: parser.add_argument("--seconds", type=int, default=0, help="of each flood"))

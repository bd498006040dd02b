#!/usr/bin/env python3
"""A sequencer whose kernel cannot keep up refuses calls as busy, and the Python client still gets each executed once.

Each call runs to the kernel's step limit, which the admission check does not do. Wallets join until one is refused, so
the test needs no particular speed."""

import argparse
import concurrent.futures
import dataclasses
import pathlib
import sys
import threading

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[2]))
from tests.lib.bank import BRIDGE
from tests.lib.harness import Cluster, check, main, step, until
from tests.lib.state_world import StateWorld
from tests.lib.wallet_user import User, signer

# isort: split
from dsn import Rollup

BURST = 50
WALLETS_MAX = 900


def test(args: argparse.Namespace, directory: pathlib.Path, clusters: list[Cluster]) -> None:
    clusters.append(world := StateWorld(directory, args.build))
    world.new_members()
    world.pack("--application", "own", "--bridge", BRIDGE, "--bridge-timeout", 1, "--installer", directory / "pages",
               kernel="tests/kernel/kernel_calls.wasm")
    world.new_rollup()
    world.start_sequencer()
    user = User(world.api, world.api + 1)
    user.on_l1("deposit", {"data": "", "mutez": 10**12})
    user.outcome("item-1")
    rollup, is_over = Rollup(world.api_url), threading.Event()

    def send(number: int) -> str:
        call = dataclasses.replace(user.call("loop 0"), max_fee=100_000)
        outcome = rollup.send(call.signed_by(signer(number)), wait=120)
        check(outcome.cause == "step_limit", f"expected a call that ran: {outcome}")
        return outcome.id

    def keep_sending(number: int) -> list[str]:
        sent = [send(number)]
        while not is_over.is_set():
            sent.append(send(number))
        return sent

    def refusals() -> float:
        return user.metric("overload_refusals_total")

    with concurrent.futures.ThreadPoolExecutor(WALLETS_MAX) as pool:
        step(f"a wallet sends {BURST} slow calls at once")
        sent = list(pool.map(send, [1] * BURST))
        check(refusals() == 0, "a burst is no overload")

        step("wallets join until calls are refused")
        wallets: list[concurrent.futures.Future[list[str]]] = []

        def is_refusing() -> bool:
            for _ in range(min(5, WALLETS_MAX - len(wallets))):
                wallets.append(pool.submit(keep_sending, 2 + len(wallets)))
            return refusals() > 0
        try:
            until(is_refusing, 120, "a call is refused")
        finally:
            is_over.set()
        sent += [name for wallet in wallets for name in wallet.result()]

    step(f"{len(wallets)} wallets got {refusals():.0f} refusals; each of {len(sent)} calls ran once")
    ordered, page = [], {"more": True, "cursor": "0"}
    while page["more"]:
        page = user.get(f"/v1/outcomes?kind=transaction&limit=1000&after={page['cursor']}")
        ordered += [outcome["id"] for outcome in page["outcomes"] if outcome["status"] == "failed"]
    check(sorted(ordered) == sorted(sent), f"{len(ordered)} ran")
    before = refusals()
    send(1)
    check(refusals() == before and user.metric("queued_submissions") == 0, "refusals end with the load")


if __name__ == "__main__":
    main(__doc__, test)

#!/usr/bin/env python3
"""A stream that resumes at an observer gets all changes of a forcing once, also if they fill several pages."""

import argparse
import pathlib
import sys

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[3]))
from tests.lib.harness import Cluster, check, main, step
from tests.lib.stream_world import StreamWorld
from tests.lib.wallet_user import Stream, signer

# isort: split
from dsn.call import transaction_hash

PAYMENTS = 250


def test(args: argparse.Namespace, directory: pathlib.Path, clusters: list[Cluster]) -> None:
    clusters.append(world := StreamWorld(directory, args.build, 1))
    direct = world.run_sequencer(0, posts=False)
    observer, front = world.run_observer(0)
    payer, shop = signer(1), signer(2)
    direct.deposit(payer, 1000)
    direct.outcome("item-1", "final")
    for _ in range(PAYMENTS):
        direct.submit(direct.payment(payer, 2, shop))
    before = Stream(direct.port)
    before.connection.close()
    direct.on_l1("force", {"data": (call := direct.payment(payer, 999, shop)).hex()})
    direct.outcome(transaction_hash(call), "final")
    last = direct.submit(direct.payment(shop, 1, payer))["id"]
    for name, user in ("the sequencer", direct), ("the observer", front):
        stream, changed = Stream(user.port, "", before.cursor), []
        while (event := stream.take(1)[0])[1]["id"] != last:
            changed += [event[1]["id"]] * (event[0] == "changed")
            check(len(changed) <= 10 * PAYMENTS, f"{name}: {len(changed)} changes, {len(set(changed))} different")
        check(len(changed) == len(set(changed)) == PAYMENTS, f"{name}: {len(changed)} changes")
        stream.connection.close()
        step(f"{name} gives each change once")
    observer.stop()


if __name__ == "__main__":
    main(__doc__, test)

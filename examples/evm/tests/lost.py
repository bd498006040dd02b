"""The chain while its admin replaces a dead committee, by docs/operate/lost-committee.md."""

import contextlib
import os
from typing import Any

from examples.evm.tests import evm
from tests.lib.dev_network import Dev
from tests.lib.harness import Process, check, step, until
from tests.lib.lost_committee import DEV_FLAGS, Runbook


def serving(url: str, gateway: Process) -> evm.Rpc:
    rpc = evm.Rpc(url)
    until(lambda: check(gateway.is_alive(), gateway.tail()) or "result" in rpc.ask("eth_chainId"), 120, gateway.tail)
    return rpc


def lost(world: Any) -> None:
    """All members are killed, and the admin appoints a new network. Balances and old receipts stay."""
    (folder := world.directory / "lost").mkdir()
    (setup := folder / "setup.yaml").write_text(evm.UNBACKED_SETUP)
    with contextlib.ExitStack() as stack:
        dev = stack.enter_context(contextlib.closing(Dev(
            [world.build / "cli/dsn"], folder / "dev.log", "--data-dir", folder / "old", "--block-time",
            "200ms", "--kernel", evm.KERNEL, "--setup", setup, *DEV_FLAGS))).ready()
        listen = f"127.0.0.1:{dev.base + 4}"
        runbook = stack.enter_context(contextlib.closing(Runbook(
            world.build, folder, dev, PATH=f"{evm.GATEWAY.parent}:{os.environ['PATH']}", GATEWAY=listen,
            DSN_ROLLUP_TYPE="or (pair bytes (ticket unit)) bytes")))
        gateway = runbook.start("evm-gateway", SEQUENCER=runbook.variables["OLD_SEQUENCER"])
        rpc, payee = serving(f"http://{listen}", gateway), evm.ADDRESSES[2]
        wallet, before = evm.Wallet(world.project, rpc, 1), rpc.balance(payee)
        kept = wallet.transact(payee, value=1)
        until(lambda: rpc.height("finalized") >= int(kept["blockNumber"], 16), 120, "the payment is final")
        dropped: list[Any] = []
        runbook.lose_committee(lambda: dropped.append(wallet.transact(payee, value=2)))

        runbook.replace_committee()
        gateway.kill()
        runbook.started.remove(gateway)
        rpc = serving(rpc.url, runbook.start("evm-gateway"))
        check(rpc.receipt(kept["transactionHash"]) == kept, "the old receipt has changed")
        check(runbook.submit_dropped(), "nothing was dropped")
        rpc.receipt(dropped[0]["transactionHash"])
        wallet.transact(payee, value=4)
        until(lambda: rpc.balance(payee, "finalized") == before + 7, 120, "each payment is final, and ran once")
        check(rpc.receipt(kept["transactionHash"]) == kept and not runbook.unused, f"not executed: {runbook.unused}")
    step("the receipt from before the replacement stays, and the dropped payment runs once")

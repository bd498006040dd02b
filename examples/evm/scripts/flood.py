"""One account with 1,000 tez floods each resource in turn, while other users pay the going fee."""

import argparse
import concurrent.futures
import dataclasses
import math
import time

from examples.evm.tests import evm, loads
from examples.evm.tests.evm import ADDRESSES, GWEI, TEZ
from examples.evm.tests.probes import metric, peak_mib
from tests.lib.harness import check, until

FLOODS = {"computation": loads.COMPUTATION, "logs": loads.LOGS, "storage": loads.STORAGE,
          "withdrawals": loads.WITHDRAWING, "precompiles": loads.VERIFICATIONS}
BUDGET = 1000 * TEZ
PAUSE_SECONDS = 0.25  # between a user's payments
GRACE_SECONDS = 120  # after a flood, until a receipt counts as missing
PRECOMPILE_GAS = 5_500_000  # about the most that a transaction can spend on p256verify
WITHDRAWALS_MAX = 250  # in one transaction


@dataclasses.dataclass
class Waits:
    milliseconds: list[float] = dataclasses.field(default_factory=list)
    missing: list[str] = dataclasses.field(default_factory=list)

    def percentile(self, percent: int) -> float:
        ordered = sorted(self.milliseconds) or [math.inf]
        return ordered[math.ceil(len(ordered) * percent / 100) - 1]


def wait_receipt(rpc: evm.Rpc, raw: str, deadline: float) -> dict | None:
    """Sends the transaction, and gives up at that time."""
    answer = rpc.ask("eth_sendRawTransactionSync", raw, max(1, min(60_000, int(1000 * (deadline - time.monotonic())))))
    if "result" in answer:
        return answer["result"]
    check(isinstance(answer["error"], dict) and "data" in answer["error"], f"a transaction was refused: {answer}")
    while time.monotonic() < deadline:
        if receipt := rpc("eth_getTransactionReceipt", answer["error"]["data"]):
            return receipt
        time.sleep(0.02)
    return None


def pay(user: evm.Wallet, end: float, waits: Waits) -> None:
    """A wait includes reading the fee and the estimate."""
    while (begun := time.monotonic()) < end:
        raw = user.prepare(ADDRESSES[0], value=1)
        receipt = wait_receipt(user.rpc, raw, end + GRACE_SECONDS)
        if not receipt or receipt["status"] != "0x1":
            return waits.missing.append(raw)
        waits.milliseconds.append(1000 * (time.monotonic() - begun))
        time.sleep(PAUSE_SECONDS)


def flood(flooder: evm.Wallet, name: str, contract: str, depth: int, end: float) -> None:
    """Keeps `depth` transactions in one submission, and offers all its tez for them."""
    rpc, count = flooder.rpc, WITHDRAWALS_MAX
    while time.monotonic() < end:
        share = rpc.balance(flooder.address) // depth
        if name == "withdrawals":  # each takes 1 tez, which includes its fee
            price, gas = 2 * rpc.number("eth_gasPrice"), loads.GAS
            data, value = loads.WITHDRAW, min(count, (share - gas * price) // TEZ) * TEZ
            if value <= 0:
                return
        else:
            gas = PRECOMPILE_GAS if name == "precompiles" else loads.GAS
            data, value, price = "0x", 0, share // gas
        if price < GWEI:
            return
        first, *later = (flooder.sign(contract, data, value, gas=gas, price=price) for _ in range(depth))
        names = [rpc.ask("eth_sendRawTransaction", raw).get("result") for raw in later]
        check(all(names), "the gateway refuses the flood")
        receipt = wait_receipt(rpc, first, end)
        while names and time.monotonic() < end and not (receipt := rpc("eth_getTransactionReceipt", names[-1])):
            time.sleep(0.05)
        if receipt and not receipt["logs"]:
            count = max(1, count // 2)


def with_users(users: list[evm.Wallet], seconds: int, *task: object) -> Waits:
    """`task` is a function and its arguments, but for the end."""
    end, waits = time.monotonic() + seconds, Waits()
    with concurrent.futures.ThreadPoolExecutor(len(users) + 1) as pool:
        running = [pool.submit(pay, user, end, waits) for user in users]
        if task:
            running.append(pool.submit(*task, end))  # type: ignore[arg-type]
    for each in running:
        each.result()
    return waits


def blocks_since(rpc: evm.Rpc, first: int, flooder: str) -> tuple[int, int]:
    """The highest base fee, and how many transactions the flooder has made."""
    fees = (rpc("eth_getBlockByNumber", hex(n), False)["baseFeePerGas"] for n in range(first, rpc.height() + 1))
    return max(int(fee, 16) for fee in fees), rpc.number("eth_getTransactionCount", flooder, "latest")


def run(args: argparse.Namespace, project: evm.Project, rollup: evm.EvmRollup) -> None:
    rpc = rollup.gateway()
    rich, users = evm.Wallet(project, rpc, 0), [evm.Wallet(project, rpc, number) for number in range(1, 5)]
    quiet = with_users(users, args.seconds)
    print(f"{'flood':12}{'payments':>9}{'missing':>8}{'p50 ms':>8}{'p99 ms':>8}{'p99 ratio':>10}{'peak MiB':>9}"
          f"{'its txs':>8}{'its tez':>9}{'peak gwei':>10}")

    def report(name: str, waits: Waits, rest: str = "") -> None:
        print(f"{name:12}{len(waits.milliseconds):9}{len(waits.missing):8}{waits.percentile(50):8.0f}"
              f"{waits.percentile(99):8.0f}{waits.percentile(99) / quiet.percentile(99):10.1f}{peak_mib(rpc):9}{rest}",
              flush=True)
        check(not waits.missing, f"{len(waits.missing)} payments have no receipt")

    report("none", quiet)
    for number, name in enumerate(args.floods):
        flooder = evm.Wallet(project, rpc, key=f"0x{evm.word(10**8 + number)}")
        rich.transact(flooder.address, value=BUDGET)
        contract, first = rich.transact(data=FLOODS[name])["contractAddress"], rpc.height()
        waits = with_users(users, args.seconds, flood, flooder, name, contract, args.depth)
        until(lambda: metric(rpc, "pool_transactions") == 0, 600, "the flood's last transactions have run")
        fee, count = blocks_since(rpc, first, flooder.address)
        report(name, waits, f"{count:8}{(BUDGET - rpc.balance(flooder.address)) / TEZ:9.2f}{fee / GWEI:10.1f}")
        until(lambda: rpc.number("eth_gasPrice") == GWEI and rpc.height("finalized") == rpc.height(), 600,
              "the base fee is the least one again, and L1 has caught up")

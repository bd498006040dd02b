"""What each kind of computation of examples/evm costs Octez' rollup node."""

import contextlib

from examples.evm.tests import evm as example
from examples.evm.tests import loads
from examples.evm.tests.octez import originate, start_gateway
from tests.lib.harness import check, step
from tests.octez.deployment import Deployment
from tests.octez.transfers import cpu_seconds

ROUNDS = 4
IDLE_LEVELS = 3
# At a base fee of 0 load raises no price, and at this rate the backlog only grows.
UNPRICED = {"base_fee": 0, "gas_per_second": 1, "bytes_per_second": 10**8, "state_bytes_per_second": 10**8}


def repeating(body: str, first: str = "5f") -> str:
    """While it has 100,000 gas. The top of the stack counts the rounds, from the value that `first` pushes."""
    start = len(first) // 2
    return loads.creation(f"{first}5b{body}600101620186a05a1160{start:02x}57")


NEW_KEYS = "4360401b"  # the block's number << 64
SLOTS = 6000
# Writes the block's number to the slots from the first word of the data on. Data of 33 bytes makes it read them.
TABLE = loads.creation("5f355b36602114601057438155601456" + "5b805450" + "5b600101620186a05a11600257")
# Each has a contract, the data of a call, and its gas.
LOADS = {
    "SSTORE of new slots": (repeating("438155", NEW_KEYS), "0x", loads.GAS),
    "SSTORE of existing slots": (TABLE, "0x" + example.word(0), loads.GAS),
    "SLOAD of existing slots": (TABLE, "0x" + example.word(0) + "00", 12_000_000),
    "SLOAD of empty slots": (repeating("805450", NEW_KEYS), "0x", loads.GAS),
    "BALANCE of empty accounts": (repeating("803150", NEW_KEYS), "0x", loads.GAS),
    "MUL": (repeating("44" + "4402" * 200 + "50"), "0x", loads.GAS),
    "MULMOD": (loads.COMPUTATION, "0x", loads.GAS),
    "ecrecover": (loads.RECOVERIES, "0x", loads.GAS),
    "p256verify": (loads.VERIFICATIONS, "0x", 5_500_000),
}


def evm_loads(world: Deployment) -> None:
    """Loops of SSTORE, SLOAD and slow operations. It reports the rollup node's CPU time for their computation."""
    example.build()
    world.prepare("reveal")
    originate(world, example.setup_text(**UNPRICED))
    world.start(member_flags=("--backlog-levels", 0, "--retain-for", world.url))
    node = next(process for process in world.l1.processes if process.log.stem == "operator-run_node")
    rpc = start_gateway(world)

    def settle() -> tuple[float, int, int]:
        """The node's CPU time, L1's level, and all load of computation so far."""
        height = rpc.height()
        world.l1.wait(lambda: world.node.value(f"/evm/blocks/{height}"), "Octez has the block", 60)
        backlogs = rpc("eth_getBlockByNumber", hex(height), False)["extraData"]
        return cpu_seconds(node), world.l1.level(), int(backlogs[4:16], 16)

    with contextlib.closing(example.Project(world.directory / "project")) as project:
        wallet = example.Wallet(project, rpc, 0)
        contracts = {code: rpc.transact(wallet.sign(data=code))["contractAddress"] for code, _, _ in LOADS.values()}
        for first in range(0, SLOTS, 700):
            rpc.transact(wallet.sign(contracts[TABLE], "0x" + example.word(first), gas=loads.GAS))
        used, level, _ = settle()
        world.l1.wait(lambda: world.l1.level() >= level + IDLE_LEVELS, "idle levels pass")
        idle = (cpu_seconds(node) - used) / IDLE_LEVELS
        step(f"an idle level takes {idle:.2f} s")
        for name, (code, data, gas) in LOADS.items():
            before = settle()
            for _ in range(ROUNDS):
                rpc.receipt(rpc("eth_sendRawTransaction", wallet.sign(contracts[code], data, gas=gas)))
            seconds, levels, counted = (new - old for new, old in zip(settle(), before, strict=True))
            check(counted > ROUNDS * gas // 2, f"{name} has counted only {counted} gas")
            step(f"{name}: {counted:,} gas took {seconds:.1f} s in {levels} levels, or "
                 f"{1e9 * (seconds - idle * levels) / counted:.0f} ms for a million")

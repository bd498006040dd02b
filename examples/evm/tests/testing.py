"""Ethereum's test tools on `make run`, and `dsn advance` and `dsn rewind` beside them."""

import contextlib
import shutil
from typing import Any

import standard

from examples.evm.tests import evm
from examples.evm.tests.evm import ADDRESSES, KEYS
from examples.evm.tests.network import Network
from tests.lib.harness import check, step, until

DAY = 86_400
BLOCK_TIME = {"data": "0x425f5260205ff3"}


def network_helpers(project: evm.Project, network: Network) -> None:
    folder = shutil.copytree(evm.HERE / "hardhat", project.folder / "helpers")
    shutil.copy(project.folder / "package.json", folder)
    (folder / "node_modules").symlink_to(project.folder / "node_modules")
    print(project.run("hardhat", "test", "helpers.cjs", "--no-compile", "--network", "dsn", within="helpers",
                      ETH_RPC_URL=network.rpc.url))


def commands(world: Any, network: Network) -> None:
    """Each check is the first request after its command."""
    project, rpc = world.project, network.rpc

    def dsn(command: str, argument: object) -> None:
        project.run(world.build.resolve() / "cli/dsn", command, "--rollup-node-url", network.l1, argument)

    later = rpc.number("eth_call", BLOCK_TIME, "latest") + DAY
    dsn("advance", "1d")
    check(rpc.number("eth_call", BLOCK_TIME, "latest") >= later, "a call has the time before `dsn advance`")
    rpc("eth_estimateGas", {"data": f"0x63{later:08x}4210600b57005b5f5ffd"})
    step("calls and estimates have the time of `dsn advance` at once")

    payment = project.sign(KEYS[2], 0, ADDRESSES[3], value=1)
    paid, snapshot = rpc.transact(payment)["transactionHash"], rpc("evm_snapshot")
    dsn("rewind", 0)
    check(rpc("eth_getTransactionReceipt", paid) is None, "a receipt has outlasted `dsn rewind`")
    check([rpc.balance(address) for address in ADDRESSES] == [10**22] * 5, "the accounts lack their funds")
    check(rpc.number("eth_call", BLOCK_TIME, "pending") < later, "the time has not gone back")
    check(rpc("evm_revert", snapshot) is False, "a snapshot has outlasted its pre-block")
    rpc.transact(payment)
    until(lambda: rpc("eth_getCode", standard.SAFE_FACTORY, "latest") != "0x", 120, "the standard contracts return")
    step("after `dsn rewind 0` the old receipts are gone, and the accounts have their funds")


def script_after_revert(project: evm.Project, rpc: evm.Rpc) -> None:
    snapshot = rpc("evm_snapshot")
    for _ in range(2):
        check(rpc("evm_revert", snapshot), "the snapshot is gone")
        snapshot = rpc("evm_snapshot")
        said = project.run("forge", "script", "script/Deploy.s.sol:Deploy", "--rpc-url", rpc.url, "--broadcast",
                           "--private-key", KEYS[0])
        check("SUCCESSFUL" in said and "contract Token 0x5FbDB2315678afecb367f032d93F642f64180aa3" in said, said)
    step("forge script deploys at the same address before and after a revert")


def testing(world: Any) -> None:
    """Hardhat's network helpers and forge script work with advances and reverts."""
    with contextlib.closing(Network(world.build, world.directory / "testing")) as network:
        network.start(DSN_NODES="1")
        network_helpers(world.project, network)
        commands(world, network)
        script_after_revert(world.project, network.rpc)

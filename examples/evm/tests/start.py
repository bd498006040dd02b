"""`make run` of the example."""

import contextlib
import json
import os
import re
import signal
import socket

from examples.evm.tests import evm
from examples.evm.tests.network import Network
from tests.lib.harness import check, step, until


def deploy_without_key(project, rpc):
    """As the standard contracts are deployed: with no chain id, and a signature that somebody made up."""
    fields = ["0x", f"0x{100 * 10**9:010x}", "0x0186a0", "0x", "0x", "0x60015ff3", "0x1b", *["0x" + "22" * 32] * 2]
    raw = project.run("cast", "to-rlp", json.dumps(fields))
    sender = re.search(r'signer\W+(0x\w{40})', project.run("cast", "decode-transaction", raw))[1]
    rpc.transact(project.sign(evm.KEYS[0], 2, sender, value=10**18))
    check(rpc("eth_getCode", rpc.transact(raw)["contractAddress"], "latest") == "0x00", "the contract is missing")


def start(world):
    """One command prints the URL, the chain id and keys. Ctrl-C stops everything, and the next start has the chain."""
    with contextlib.closing(Network(world.build, world.directory / "start")) as network:
        rpc, shown = network.rpc, network.start()
        check(f"RPC URL   {rpc.url}\nChain id  1337\n" in shown, shown)
        accounts = re.findall(r"^  (0x\w{40}) (0x\w{64})$", shown, re.MULTILINE)
        check(len(accounts) == 5, shown)
        for index, (address, key) in enumerate(accounts):
            check(key == world.project.run("cast", "wallet", "private-key", "test " * 11 + "junk", index), key)
            check(world.project.run("cast", "wallet", "address", key).lower() == address, f"{key} is not {address}'s")
            check(rpc.balance(address) == 10**22, f"{address} has {rpc.balance(address)} wei")
        created = rpc.transact(world.project.sign(evm.KEYS[0], 0, data=world.project.bytecode("Token")))
        check({"dsn-node", "dsn-sequencer", "evm-gateway"} <= set(network.programs()), str(network.programs()))
        network.interrupt()
        step("Ctrl-C has stopped every program")

        network.environment["GATEWAY_FLAGS"] = "--idle-blocks 1 --empty-blocks 0 --rpc.allow-unprotected-txs"
        network.start()
        token, payment = created["contractAddress"], evm.transfer_call(evm.ADDRESSES[1], 5)
        rpc.transact(world.project.sign(evm.KEYS[0], 1, token, payment))
        check(rpc.tokens(token, evm.ADDRESSES[1]) == 5, "the token is gone")
        paid = rpc("eth_getBlockByNumber", "latest", False)
        until(lambda: rpc.number("eth_call", {"data": "0x425f5260205ff3"}, "latest") > int(paid["timestamp"], 16) + 1,
              120, "block.timestamp goes on without transactions")
        deploy_without_key(world.project, rpc)
        os.kill(network.programs()["evm-gateway"], signal.SIGKILL)
        network.expect_end()
        step("a second start has the token, idle blocks and a keyless deployment, and ends when a program exits")

        with socket.create_server(("127.0.0.1", network.base + 4)):
            network.spawn()
            until(lambda: not network.process.is_alive(), 120, network.process.tail)
            network.expect_end()
        check(network.process.child.returncode and f":{network.base + 4}" in network.process.tail(), network.shown())

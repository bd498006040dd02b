"""The withdrawal address on a fork of the chain."""

import json
import subprocess
from typing import Any

from examples.evm.tests import evm, loads
from examples.evm.tests.evm import ADDRESSES, MUTEZ, WITHDRAWALS
from examples.evm.tests.recording import DEPOSITED
from tests.lib.harness import Process, check, free_port_base, until
from tests.lib.web import answer_of

SOURCE = evm.EXAMPLE / "gateway/src/rpc/StandIn.sol"
TZ5_ACCOUNT, TZ7_ACCOUNT = "tz5NaJUH8ieQ5W4qdUA1UtrNEd6kWRybgbMZ", "tz7PGKPpdACJPtA1KuH79VGzbZFGo9ZiJCDh"


def compile_stand_in() -> str:
    settings = {"optimizer": {"enabled": True}, "evmVersion": "cancun", "metadata": {"appendCBOR": False},
                "outputSelection": {"*": {"*": ["evm.deployedBytecode.object"]}}}
    request = {"language": "Solidity", "sources": {"": {"content": SOURCE.read_text()}}, "settings": settings}
    done = subprocess.run([evm.TOOLS / "bin/solc"], input=json.dumps(request), capture_output=True, text=True,
                          check=True)
    return str(json.loads(done.stdout)["contracts"][""]["StandIn"]["evm"]["deployedBytecode"]["object"])


def fork(world: Any) -> None:
    """On a fork by anvil, the withdrawal address refuses what it refuses on the chain."""
    code = compile_stand_in()
    check(SOURCE.with_name("stand_in.hex").read_text() == code, f"stand_in.hex must be {code}")
    project, port = world.connect(), free_port_base(1)
    chain, forked = world.network.rpc, evm.Rpc(f"http://127.0.0.1:{port}")
    before = chain.balance(DEPOSITED)
    answer_of(world.network.l1 + "/l1/transfer", evm.DEPOSIT | {"source": loads.TZA_ACCOUNT})
    until(lambda: chain.balance(DEPOSITED) > before, 60, "a tza account's deposit arrives")
    anvil = Process([evm.TOOLS / "bin/anvil", "--port", port, "--fork-url", chain.url, "--quiet"],
                    world.directory / "fork.log", environment=evm.environment(**project.variables))
    good = loads.TEZOS_ACCOUNT
    try:
        until(lambda: "result" in forked.ask("eth_chainId"), 60, anvil.tail)
        for receiver, wei, is_valid in ((good, MUTEZ, True), ("tz2BFTyPeYRzxd5aiBchbXN3WCZhx7BqbMBq", MUTEZ, True),
                                        ("not an address", MUTEZ, False), (good[:-1] + "y", MUTEZ, False),
                                        (evm.ADMIN, MUTEZ, False), (good, MUTEZ + 1, False), (good, 0, False),
                                        (loads.TZA_ACCOUNT, MUTEZ, True), (TZ7_ACCOUNT, MUTEZ, False),
                                        (TZ5_ACCOUNT, MUTEZ, False)):
            call = {"from": ADDRESSES[4], "to": WITHDRAWALS, "value": hex(wei),
                    "data": project.run("cast", "calldata", "withdraw(string)", receiver)}
            ours, theirs = (rpc.ask("eth_call", call, "latest") for rpc in (chain, forked))
            results = [answer.get("result") or answer["error"].get("data") for answer in (ours, theirs)]
            check(("result" in ours) == is_valid and results[0] == results[1], f"{receiver}, {wei}: {ours}, {theirs}")
            check(not is_valid or forked.number("eth_estimateGas", call) > 71_000, "the fork needs less gas")
    finally:
        anvil.kill()

"""`make run` of the example."""

import contextlib
import os
import re
import signal
import socket

from standard import check_contracts

from examples.evm.tests import evm
from examples.evm.tests.network import Network
from tests.lib.harness import check, step, until
from tests.lib.web import answer_of


def blocks(rpc, last):
    return [rpc("eth_getBlockByNumber", hex(number), False) for number in range(last + 1)]


def without_registry(network):
    return {"PACKAGE_CACHE": str(network.folder / "packages"), "npm_config_cache": str(network.folder / "npm"),
            "npm_config_offline": "true"}


def refuses_mistakes(world, network):
    """Each by its line, before anything runs."""
    account, text = "/evm/accounts/9965507d1a55bcc2695c58ba16fb37d819b0a4dc", evm.SETUP.read_text()
    for start_text, path, value, why in (
            (text, account, evm.word(1), "remove it"), (text, "/evm/config/upgrade-notice", "01", "no such path"),
            (text.replace("aa" * 20, "12" * 20), "/evm/config/unbacked", "01", "only if /evm/config/ticketer is"),
            (evm.UNBACKED_SETUP, account.replace("d1a", "D1a"), evm.word(1), "in lowercase hex"),
            (evm.UNBACKED_SETUP, account, "021e19e0c9bab2400000", "got 10 bytes, expected 32")):
        (file := network.folder / "wrong.yaml").write_text(
            f'{start_text}  - set:\n      value: "{value}"\n      to: {path}\n')
        said = world.project.run(world.build.resolve() / "cli/dsn", "kernel", "wrap", evm.KERNEL, "--setup", file,
                                 "--no-pace", fails=True)
        check(f"wrong.yaml:{len(file.read_text().splitlines())}: {path}: " in said and why in said, said)
    network.spawn(SETUP_FILE=str(file), DATA_DIR=str(network.folder / "wrong"))
    until(lambda: not network.process.is_alive(), 120, network.process.tail)
    check(why in network.shown(), network.shown())
    step("a mistake in the setup file is refused by its line")


def start(world):
    """One command prints the URL, the chain id and keys. Ctrl-C stops everything, and the next start has the chain."""
    with contextlib.closing(Network(world.build, world.directory / "start")) as network:
        refuses_mistakes(world, network)
        rpc, shown = network.rpc, network.start(**without_registry(network))
        check(b"/registry/src/" not in evm.KERNEL.read_bytes(), "the kernel names a folder of this machine")
        problems = re.findall(r"^standard contracts: (.*)", shown, re.MULTILINE)
        check(len(problems) == 1 and "not deployed, because `npm pack" in problems[0], shown)
        check(f"RPC URL   {rpc.url}\nChain id  1337\n" in shown, shown)
        accounts = re.findall(r"^  (0x\w{40}) (0x\w{64})$", shown, re.MULTILINE)
        check(len(accounts) == 5, shown)
        for index, (address, key) in enumerate(accounts):
            check(key == world.project.run("cast", "wallet", "private-key", "test " * 11 + "junk", index), key)
            check(world.project.run("cast", "wallet", "address", key).lower() == address, f"{key} is not {address}'s")
            check(rpc.balance(address) == 10**22, f"{address} has {rpc.balance(address)} wei")
            check(rpc.balance(address, "0x0") == 0, f"no deposit backs the funds of {address}")
        created = rpc.transact(world.project.sign(evm.KEYS[0], 0, data=world.project.bytecode("Token")))
        check({"dsn-node", "dsn-sequencer", "evm-gateway"} <= set(network.programs()), str(network.programs()))
        network.interrupt()
        step("it starts without npm's registry, and Ctrl-C has stopped every program")

        check("standard contracts:" not in (shown := network.start()), shown)
        check_contracts(world.project, rpc)
        check([rpc.balance(address) for address in evm.ADDRESSES[1:]] == [10**22] * 4, "a funded account has paid")
        answer_of(network.l1 + "/l1/transfer", evm.DEPOSIT)
        until(lambda: rpc.balance("0x" + "11" * 20), 120, "the deposit arrives")
        earlier = blocks(rpc, rpc.height())
        network.interrupt()
        step("a second start has deployed the standard contracts")

        network.forget_gateway()
        shown = network.start(GATEWAY_FLAGS="--idle-blocks 1 --empty-blocks 0")
        check("standard contracts:" not in shown, shown)
        until(lambda: rpc.height() >= len(earlier), 120, "the chain is replayed")
        check(blocks(rpc, len(earlier) - 1) == earlier, "the replay has made other blocks")
        token, payment = created["contractAddress"], evm.transfer_call(evm.ADDRESSES[1], 5)
        rpc.transact(world.project.sign(evm.KEYS[0], 1, token, payment))
        check(rpc.tokens(token, evm.ADDRESSES[1]) == 5, "the token is gone")
        paid = rpc("eth_getBlockByNumber", "latest", False)
        until(lambda: rpc.number("eth_call", {"data": "0x425f5260205ff3"}, "latest") > int(paid["timestamp"], 16) + 1,
              120, "block.timestamp goes on without transactions")
        os.kill(network.programs()["evm-gateway"], signal.SIGKILL)
        network.expect_end()
        step("a third start has the same blocks and then idle ones, and ends when a program exits")

        with socket.create_server(("127.0.0.1", network.base + 4)):
            network.spawn()
            until(lambda: not network.process.is_alive(), 120, network.process.tail)
            network.expect_end()
        check(network.process.child.returncode and f":{network.base + 4}" in network.process.tail(), network.shown())

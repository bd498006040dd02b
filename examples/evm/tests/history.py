"""Gateways whose kernel deletes blocks before they have read them."""

import contextlib
import json
import signal
import time

from examples.evm.tests import evm, loads
from examples.evm.tests.evm import ADDRESSES, KEYS
from examples.evm.tests.network import Network
from examples.evm.tests.probes import WebSocket, metric
from tests.lib.harness import Process, check, step, until
from tests.lib.web import answer_of

SHOUTS, STORED_BYTES = 4, 1 << 20  # each of them logs 2,000,000 bytes
TICK = "0x7f"
DELETED = "the kernel has deleted blocks"


def hashes(gateway, last):
    return [gateway("eth_getBlockByNumber", hex(number), False)["hash"] for number in range(last + 1)]


def wait_whole(gateway, last):
    until(lambda: gateway.height() >= last and metric(gateway, "missing_blocks") == 0, 600,
          lambda: f"the gateway has every block up to {last}: {gateway.process.tail()}")


def wait_deleted(network, number):
    """The kernel keeps a block while the backlog of block bytes lasts, and deletes it with a later one."""
    def is_deleted():
        network.submit(TICK)
        time.sleep(0.5)
        return json.loads(answer_of(f"{network.sequencer}/v1/state?path=/evm/blocks/{number}"))["value"] is None

    until(is_deleted, 120, f"the kernel deletes block {number}")


def overrun(world, network, new_gateway):
    """One pre-block makes more blocks than the kernel usually keeps, while the second gateway is stopped."""
    sign, first, second = world.project.sign, network.rpc, new_gateway()
    paid = first.transact(sign(KEYS[1], 0, ADDRESSES[2], value=10**18))
    first.transact(sign(KEYS[1], 1, ADDRESSES[2], "0x" + "01" * 5000))  # in two parts
    created = first.transact(sign(KEYS[0], 0, data=loads.LOGS))
    second.receipt(created["transactionHash"])
    with contextlib.closing(WebSocket(second)) as subscriber:
        subscriber.ask("eth_subscribe", "newHeads")
        second.process.signal(signal.SIGSTOP)
        # The setup file alone has the balance of the third key, which pays in one of the deleted blocks.
        raws = [sign(KEYS[2], 0, ADDRESSES[3], value=5),
                *(sign(KEYS[0], n + 1, created["contractAddress"], gas=loads.GAS) for n in range(SHOUTS))]
        network.submit(*raws)
        sent = [world.project.digest(raw) for raw in (raws[0], raws[1], raws[-1])]
        last = int(first.receipt(sent[-1])["blockNumber"], 16)
        check(DELETED not in network.shown(), network.shown())
        step("one pre-block does not outrun a running gateway")

        wait_deleted(network, last - 1)
        second.process.signal(signal.SIGCONT)
        while subscriber.receive():
            pass
    check(DELETED in second.process.log.read_text(), second.process.tail())
    step("the kernel has deleted blocks that a stopped gateway has not read, which has closed a subscriber's socket")

    for gateway in first, second:
        check(gateway("eth_getTransactionReceipt", paid["transactionHash"]) == paid, "an earlier receipt is gone")
        receipts = [until(lambda name=name, gateway=gateway: gateway("eth_getTransactionReceipt", name), 600,
                          second.process.tail) for name in sent]
        check([len(receipt["logs"]) for receipt in receipts] == [0, 20, 20], "a rebuilt block has other logs")
    step("both gateways have the earlier receipt, and the second has rebuilt the deleted blocks")

    observed = new_gateway(port=network.base)
    for gateway in second, observed:
        wait_whole(gateway, last)
        check(hashes(gateway, last) == hashes(first, last), "two gateways have different blocks")
    check(observed.balance(ADDRESSES[2], "0x0") == 10**22, "the new gateway lacks the first state")
    observed.process.kill()
    step("a new gateway has rebuilt the whole history from an observer's pre-blocks")
    return last


def overrun_with_l1(world, network, new_gateway, last):
    """Deposits, new settings and direct messages are in no pre-block."""
    first, sign = network.rpc, world.project.sign
    stopped = new_gateway()
    for count in 1, 2:
        answer_of(network.l1 + "/l1/transfer", evm.DEPOSIT)
        until(lambda count=count: first.balance("0x" + "11" * 20) == count * evm.TEZ, 120, "the deposit arrives")
        if count == 1:
            until(lambda: stopped.height() == first.height(), 120, stopped.process.tail)
            stopped.process.signal(signal.SIGSTOP)
    settings = first("gateway_getFees")["settings"][:-8] + f"{70_000:08x}"
    evm.send_as_admin(network.l1, bytes.fromhex(settings[2:]))
    until(lambda: first("gateway_getFees")["settings"] == settings, 120, "the settings change")
    direct = sign(KEYS[3], 0, ADDRESSES[0], value=1)
    world.project.run(world.build.resolve() / "cli/dsn", "bridge", "force", "--rollup-node-url", network.l1,
                      direct[2:])
    first.receipt(world.project.digest(direct))
    shout = first("eth_getBlockByNumber", hex(last), True)["transactions"][-1]["to"]
    for number in range(2):
        receipt = first.transact(sign(KEYS[0], SHOUTS + 1 + number, shout, gas=loads.GAS))
    wait_deleted(network, (last := int(receipt["blockNumber"], 16)) - 1)
    stopped.process.signal(signal.SIGCONT)
    for gateway in stopped, new_gateway(), new_gateway(port=network.base):
        wait_whole(gateway, last)
        check(hashes(gateway, last) == hashes(first, last), "the rebuilt blocks differ")
        check(DELETED in gateway.process.log.read_text(), gateway.process.tail())
    step("a stopped gateway and two new ones have rebuilt deposits, settings and a direct message without a peer")


def history(world):
    """No gateway loses a block when one submission overruns the kernel's blocks, and a new one gets them all."""
    with contextlib.ExitStack() as stack:
        network = Network(world.build, world.directory / "history", stored_bytes=STORED_BYTES)
        stack.callback(network.close)
        network.start(GATEWAY_FLAGS="--empty-blocks 0")

        def spawn(words, name):
            stack.callback((process := Process(words, world.directory / f"{name}.log")).kill)
            return process

        def new_gateway(*flags, port=network.base + 2):
            return evm.Gateway(spawn, world.directory, f"http://127.0.0.1:{port}").start("--empty-blocks", 0, *flags)

        last = overrun(world, network, new_gateway)
        copy = new_gateway("--peer", network.rpc.url)
        wait_whole(copy, last)
        check(f"from {network.rpc.url}" in copy.process.log.read_text(), copy.process.tail())
        check(hashes(copy, last) == hashes(network.rpc, last), "the copy has other blocks")
        step("another new gateway has copied it from the first")
        overrun_with_l1(world, network, new_gateway, last)

"""What went wrong with the gateway of release 0.3.0, beside today's on the same chain. Each case is a row of the
changed behaviour in docs/reference/versions.md."""

import contextlib
import signal

from history import wait_deleted
from limits import LARGE_CALL, RETURNED

from examples.evm.tests import evm, recording, standard
from examples.evm.tests.evm import ADDRESSES, GWEI, KEYS, TEZ
from examples.evm.tests.network import Network
from examples.evm.tests.probes import WebSocket, metric, peak_mib
from tests.lib import release
from tests.lib.harness import Process, check, step, until

SEND = "eth_sendRawTransaction"
UNREAD_CALLS = 40
UNREAD_MIB = UNREAD_CALLS * 2 * RETURNED >> 20


def error_of(gateway, raw):
    return gateway.ask(SEND, raw).get("error", {}).get("message", "")


def large_tip(sign, old, new):
    mistaken = sign(KEYS[0], 0, ADDRESSES[4], gas=21_000, price=100_000 * GWEI, tip=100_000 * GWEI)
    check("exceeds the configured cap" in error_of(new, mistaken), "today's gateway takes a tip of 2 tez")
    check(evm.paid(old.transact(mistaken)) > 2 * TEZ, "the sender has kept the tip")
    generous = sign(KEYS[1], 0, ADDRESSES[4], gas=1 << 24, price=100 * GWEI, tip=100 * GWEI)
    check(evm.paid(new.transact(generous)) < TEZ // 100, "unused gas has paid a tip")
    step("a payment lost a tip of 2 tez; a large gas limit alone is no reason to refuse one")


def one_connection_fills_the_memory(old, new):
    with contextlib.closing(WebSocket(old)) as greedy:
        greedy.send(*[LARGE_CALL] * UNREAD_CALLS)
        until(lambda: peak_mib(old) > UNREAD_MIB, 120, "the release's gateway holds every unread answer")
    with contextlib.closing(WebSocket(new)) as greedy:
        greedy.send(*[LARGE_CALL] * UNREAD_CALLS)
        until(lambda: metric(new, "held_bytes") > 2 * RETURNED and not metric(new, "running_jobs"), 120, "it waits")
        check(metric(new, "held_bytes") >> 20 < UNREAD_MIB // 4, "today's gateway holds the answers too")
        check(all("result" in greedy.receive() for _ in range(UNREAD_CALLS)), "a client that reads loses an answer")
    step(f"{UNREAD_CALLS} unread calls took {UNREAD_MIB} MiB; today they wait, and all get their answers")


def missed_blocks(sign, network, old, new):
    with contextlib.closing(WebSocket(old)) as silent, contextlib.closing(WebSocket(new)) as closed:
        for gateway, subscriber in (old, silent), (new, closed):
            subscriber.ask("eth_subscribe", "newHeads")
            gateway.process.signal(signal.SIGSTOP)
        for nonce in range(4):
            receipt = network.rpc.transact(sign(KEYS[4], nonce, ADDRESSES[0], "0x" + "01" * 9000))
        wait_deleted(network, int(receipt["blockNumber"], 16) - 1)
        for gateway in old, new:
            gateway.process.signal(signal.SIGCONT)
        while closed.receive():
            pass
        while "result" in silent.receive()["params"]:  # the last one has `error`, which Ethereum's API does not define
            pass
        old.transact(sign(KEYS[4], 4, ADDRESSES[0]))
        check(silent.ask("eth_chainId").get("result") == "0x539", "the release's gateway has sent the new block")
    step("after missed blocks, a WebSocket stayed open and got no further block; today it is closed")


def former(world):
    """The gateway of 0.3.0 lost a tip, let one client take its memory, and left a subscriber waiting."""
    programs = recording.build_example(world.build, release.FOURTH) / "build" / evm.GATEWAY.name, evm.GATEWAY
    with contextlib.ExitStack() as stack:
        network = stack.enter_context(contextlib.closing(
            Network(world.build, world.directory / "former", stored_bytes=8000)))
        network.start(GATEWAY_FLAGS="--empty-blocks 0", **standard.unavailable(network.folder / "packages"))

        def spawn(words, name):
            stack.callback((process := Process(words, world.directory / f"{name}.log")).kill)
            return process

        old, new = (evm.Gateway(spawn, world.directory, network.sequencer, program).start("--empty-blocks", 0)
                    for program in programs)
        large_tip(world.project.sign, old, new)
        one_connection_fills_the_memory(old, new)
        missed_blocks(world.project.sign, network, old, new)

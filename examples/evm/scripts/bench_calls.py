#!/usr/bin/env python3
"""The CPU time of single calls at a gateway of examples/evm: beside anvil, and with its sequencer behind HTTPS.

The servers take turns in each round, and each figure is the median of the rounds."""

import argparse
import contextlib
import functools
import pathlib
import statistics
import sys
import time
from collections.abc import Callable

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[3]))
from examples.evm.tests import evm, secure
from examples.evm.tests.evm import ADDRESSES, KEYS
from tests.lib.harness import Cluster, Process, free_port_base, main, until
from tests.lib.wrapped import listed

# Each reads as many keys as its input says. The second one hashes its slots, as a mapping does.
READERS = {"12,000 empty slots": ("5f355b600190038054508060025700", 12_000),
           "12,000 empty slots of a mapping": ("5f355b60019003805f5260205f2054508060025700", 12_000)}
# Their constructor, which fills 500 other slots.
FILL = "6101f45b6001900380195f52600160205f205580600357"

Case = tuple[Callable[[], object], list[Process]]


def cpu_seconds(processes: list[Process]) -> float:
    # These are the clocks of those processes, as clock_getcpuclockid names them on Linux.
    return sum(time.clock_gettime(~process.child.pid << 3 | 2) for process in processes)


def compare(name: str, cases: dict[str, Case], rounds: int, calls: int) -> None:
    spent: dict[str, list[float]] = {label: [] for label in cases}
    for _ in range(rounds):
        for label, (call, processes) in cases.items():
            before = cpu_seconds(processes)
            for _ in range(calls):
                call()
            spent[label].append((cpu_seconds(processes) - before) / calls * 1000)
    first, second = medians = [statistics.median(each) for each in spent.values()]
    figures = ", ".join(f"{label} {median:.2f} ms" for label, median in zip(cases, medians, strict=True))
    print(f"{name}: {figures}, ratio {second / first:.2f}", flush=True)


def beside_anvil(project: evm.Project, cluster: Cluster, gateway: evm.Gateway, rounds: int) -> None:
    port = free_port_base(1)
    anvil = evm.Rpc(f"http://127.0.0.1:{port}")
    process = cluster.spawn([evm.TOOLS / "bin/anvil", "--host", "127.0.0.1", "--port", port, "--chain-id", 1337,
                             "--hardfork", "osaka", "--quiet"], "anvil")
    until(lambda: "result" in anvil.ask("eth_chainId"), 60, process.tail)
    for nonce, (name, (code, count)) in enumerate(READERS.items()):
        size, start = len(code) // 2, len(FILL) // 2 + 9
        raw = project.sign(KEYS[0], nonce, data=f"0x{FILL}60{size:02x}8060{start:02x}5f395ff3{code}", gas=12 * 10**6)
        (address,) = {rpc.transact(raw)["contractAddress"] for rpc in (anvil, gateway)}
        request = {"to": address, "data": "0x" + evm.word(count)}
        compare(name, {label: (functools.partial(rpc, "eth_call", request, "latest"), [owner])
                       for label, rpc, owner in (("anvil", anvil, process), ("gateway", gateway, gateway.process))},
                rounds, 5)


def receipts(project: evm.Project, rollup: evm.EvmRollup, gateway: evm.Gateway, rounds: int) -> None:
    cases: dict[str, Case] = {}
    for key, count in (KEYS[1], 25), (KEYS[2], 250):
        raws = [project.sign(key, nonce, f"0x{count + nonce + 4096:040x}", "0x" + "01" * 68, value=1, gas=30_000)
                for nonce in range(count)]
        rollup.submit(listed(*(bytes.fromhex(raw[2:]) for raw in raws)))
        name = gateway.receipt(project.digest(raws[count // 2]))["transactionHash"]
        cases[f"in a block of {count}"] = (functools.partial(gateway, "eth_getTransactionReceipt", name),
                                           [gateway.process])
    compare("a receipt", cases, rounds, 100)


def over_https(project: evm.Project, rollups: dict[str, evm.EvmRollup], gateways: dict[str, evm.Gateway],
               rounds: int) -> None:
    """The times include the sequencer's."""
    payments = {label: iter([project.sign(KEYS[3], nonce, ADDRESSES[4], value=1, gas=21_000)
                             for nonce in range(10 * rounds)]) for label in gateways}
    calls = {"eth_sendRawTransactionSync": (lambda label: [next(payments[label])], 10),
             "eth_getBlockByNumber": (lambda _: ["finalized", False], 100), "gateway_getUpgrade": (lambda _: [], 100)}
    for method, (params, count) in calls.items():
        def call(label: str, method: str = method, params: Callable[[str], list[object]] = params) -> object:
            return gateways[label](method, *params(label))

        compare(method, {label: (functools.partial(call, label), [gateway.process, rollups[label].sequencer])
                         for label, gateway in gateways.items()}, rounds, count)


def start_rollup(cluster: Cluster, *flags: object) -> evm.EvmRollup:
    cluster.make_committee()
    cluster.start_all("--init")
    rollup = evm.EvmRollup(cluster)
    rollup.setup = evm.setup_text(**evm.HIGHEST_TARGETS)
    rollup.originate()
    rollup.start_sequencer(*flags)
    return rollup


def bench(args: argparse.Namespace, directory: pathlib.Path, closing: list[object]) -> None:
    evm.build()
    closing.append(project := evm.Project(directory / "project"))
    certificate, key = secure.certificate(directory / "sequencer")
    rollups, gateways = {}, {}
    with contextlib.ExitStack() as stack:
        for scheme, flags in ("http", []), ("https", ["--tls-certificate", certificate, "--tls-key", key]):
            (directory / scheme).mkdir()
            cluster = stack.enter_context(contextlib.closing(Cluster(directory / scheme, args.build, count=1)))
            rollup = rollups[scheme] = start_rollup(cluster, *flags)
            gateways[scheme] = evm.Gateway(cluster.spawn, rollup.home, rollup.api.replace("http:", f"{scheme}:"))
            gateways[scheme].start("--empty-blocks", 0, "--tls-ca", certificate)
        over_https(project, rollups, gateways, args.rounds)
        beside_anvil(project, rollups["http"].cluster, gateways["http"], args.rounds)
        receipts(project, rollups["http"], gateways["http"], args.rounds)


def options(parser: argparse.ArgumentParser) -> None:
    parser.add_argument("--rounds", type=int, default=9)


if __name__ == "__main__":
    main(__doc__, bench, options)

#!/usr/bin/env python3
"""Latency of real members over real TCP, with the delays between regions of the world.

Each member has a private network namespace. A client has no delay to the member that it uses. The measure `commit` runs
from a transaction's submission until a subscriber has it. The measure `outcome` runs from a signed payment's submission
to a sequencer beside the first member until its outcome. The sequencer gets --own-node-url if it has that flag."""

import argparse
import contextlib
import csv
import functools
import json
import pathlib
import statistics
import sys
import tempfile
import time
from collections.abc import Callable
from typing import Any

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[2]))
from scripts.bench.access import add_plain, admits_keys
from scripts.bench.load import Load
from scripts.bench.ordering import cpu_seconds
from scripts.bench.outcomes import start_payments
from scripts.bench.wide_area import ADDRESS, REGIONS, WideArea, delays_ms, enter_private_network, lower_bound_ms
from scripts.localnet.layout import LaunchError
from scripts.localnet.network import admit_client
from tests.lib.harness import EXPORT, HTTP, ROOT, TRANSACTIONS, check, main, step
from tests.lib.state_world import StateWorld

# With twice as much, medians were up to 90 ms too high.
LATE_MS_MAX = 8
ATTEMPTS = 3
TRANSACTION_BYTES = 512
# The load lasts so much longer than the measurement, and the committee then gets as long to order the rest.
TAIL_S = 5
# The spammer's duration includes its start.
SPAMMER_START_S = 0.1
NO_RATIO = {"relay_p99_ms", "growth_ms", "unordered", "fetched_percent", "cpu_wait_percent"}

Figures = dict[str, float]


class World(StateWorld):
    def __init__(self, directory: pathlib.Path, build: pathlib.Path, network: WideArea, members: int) -> None:
        self.network = network
        super().__init__(directory, build, members)
        self.flags += ["--retain-for", "none"]

    def open_ports(self) -> None:
        self.flags += ["--open-ports", "export,transactions", "--no-grpc-proxy"]

    def host(self, n: int) -> str:
        return ADDRESS.format(n=n)

    def committee_arguments(self) -> list[object]:
        return [*super().committee_arguments(), "--host", ADDRESS]

    def node_arguments(self, n: int, *flags: object) -> list[object]:
        http = f"{self.host(n)}:{self.port(n, HTTP)}"
        return [*self.network.inside(n), *super().node_arguments(n, "--http-listen", http, *flags)]


def last_object(process: Any, code: int | None = 0) -> Figures:
    check(code in (process.wait(120), None), process.tail())
    return dict(json.loads([line for line in process.log.read_text().splitlines() if line.startswith("{")][-1]))


def growth_ms(transactions: pathlib.Path) -> float:
    """The mean delay in the last third of a listener's time, less that in the first third."""
    with transactions.open(encoding="ascii") as file:
        rows = [(int(received), int(received) - int(sent)) for sent, received, *_ in csv.reader(file)]
    check(rows, "no transaction was ordered during the measurement")
    first, last = rows[0][0], rows[-1][0]
    third = (last - first) / 3
    return (statistics.fmean(delay for received, delay in rows if received >= last - third)
            - statistics.fmean(delay for received, delay in rows if received <= first + third))


def total(world: World, live: range, metric: str) -> float:
    return float(sum(world.metric(n, metric) for n in live))


def unordered(world: World, live: range, offered: float) -> float:
    """How many transactions were due, and were refused, never sent, or not ordered soon after the load."""
    deadline = time.monotonic() + TAIL_S
    while True:
        refused = offered - total(world, live, "narwhal_worker_transactions_total")
        missing = max(refused, 0) + total(world, live, "dsn_bytes_in_flight") / TRANSACTION_BYTES
        if missing == 0 or time.monotonic() > deadline:
            return missing
        time.sleep(0.5)


def waited_seconds(pids: list[int]) -> float:
    """How long the main threads have waited for a CPU, on average. 0 if the kernel does not count that."""
    files = [pathlib.Path(f"/proc/{pid}/schedstat") for pid in pids]
    return statistics.fmean(int(file.read_text().split()[1]) / 1e9 if file.exists() else 0 for file in files)


def commit(args: argparse.Namespace, world: World, live: range) -> Figures:
    tools, seconds = args.build / "cli", args.warm_up + args.duration + TAIL_S
    transactions = world.directory / "transactions.csv"
    listeners = [world.spawn([*world.network.inside(n), tools / "dsn-listener", "--export-url", world.url(n, EXPORT),
                              "--summary-json", "--warm-up", f"{args.warm_up}s", "--duration", f"{args.duration}s",
                              *world.listener_flags(),
                              *(["--tx-output", transactions] if n == 1 else [])], f"listener-{n}") for n in live]
    spammer = world.spawn([tools / "dsn-spammer", "--transactions-url", world.endpoints(TRANSACTIONS, *live), "--json",
                           "--rate", args.rate, "--size", TRANSACTION_BYTES, "--connections", len(live),
                           "--duration", f"{seconds}s", *world.spammer_flags()], "spammer")
    time.sleep(args.warm_up)
    world.network.lateness()
    members = [world.nodes[n].child.pid for n in live]
    before, waited = cpu_seconds(members), waited_seconds(members)
    time.sleep(args.duration)
    cores = (cpu_seconds(members) - before) / args.duration
    waiting = (waited_seconds(members) - waited) / args.duration
    heard = [last_object(listener) for listener in listeners]
    names = {"tps": "tps", "mean_ms": "latency_ms", "p50_ms": "p50_ms", "p99_ms": "p99_ms"}
    figures = {name: statistics.fmean(each[field] for each in heard) for name, field in names.items()}
    late = {"relay_p99_ms": world.network.lateness()["p99_ms"]}
    due = round(args.rate * (seconds - SPAMMER_START_S))
    missing = unordered(world, live, max(due, last_object(spammer, None)["sent"]))
    fetched = total(world, live, "dsn_batches_served_total") / total(world, live, "dsn_peer_batches_total")
    return figures | {"cores": cores, "growth_ms": growth_ms(transactions), "unordered": missing,
                      "fetched_percent": 100 * fetched, "cpu_wait_percent": 100 * waiting} | late


def outcome(args: argparse.Namespace, world: World, _live: range) -> Figures:
    seconds = args.warm_up + args.duration
    has_flag = "--own-node-url" in world.run(world.build / "sequencer/dsn-sequencer", "--help").stdout
    own = ["--own-node-url", world.url(1, EXPORT)] if has_flag else []
    port, payments = start_payments(world, args.payments * seconds, *own)
    world.network.lateness()
    answers = Load(payments, port, args.payments, 1000).run(seconds)
    check(set(answers.statuses) == {"applied"}, f"outcomes: {answers.statuses}")
    check(not has_flag or world.figure("early_preblocks_total") > 0, "no pre-block ran before its certificate")
    times = [1000 * took for number, took in answers.seconds.items() if number >= args.payments * args.warm_up]
    return {"tps": len(times) / args.duration, "mean_ms": statistics.fmean(times), "p50_ms": statistics.median(times),
            "p99_ms": statistics.quantiles(times, n=100)[98], "relay_p99_ms": world.network.lateness()["p99_ms"]}


MEASURES = {"commit": commit, "outcome": outcome}


def run(args: argparse.Namespace, directory: pathlib.Path, build: pathlib.Path, measure: str, lanes: int,
        has_keys: bool) -> Figures:
    live = range(1, args.nodes - args.down + 1)
    with contextlib.ExitStack() as stack:
        network = WideArea(args.build / "tests/bench/relay", args.delays, args.mbit, args.loss, args.burst)
        stack.callback(network.close)
        folder = pathlib.Path(tempfile.mkdtemp(dir=directory))
        world = stack.enter_context(contextlib.closing(World(folder, build, network, args.nodes)))
        if has_keys:
            admit_client(world)
        else:
            world.open_ports()
        if not args.congestion:
            network.default_to_cubic()
        world.start_all("--init", *(["--congestion", args.congestion] if args.congestion else []),
                        *args.node_args.split())
        used = network.algorithms(1, "not", "dst", ADDRESS.format(n=args.nodes + 1))
        step("the first member's links use " + ", ".join(f"{name} ({count})" for name, count in used.items()))
        world.set_lanes(lanes)
        world.kill9(*range(live.stop, args.nodes + 1))
        return MEASURES[measure](args, world, live)


def punctual(attempt: Callable[[], Figures]) -> Figures:
    """Repeats a run in which the relay was late, so that one busy moment does not end a series."""
    for _ in range(ATTEMPTS):
        figures = attempt()
        if figures["relay_p99_ms"] <= LATE_MS_MAX:
            break
        step(f"discarded: the relay was late by {figures['relay_p99_ms']} ms at p99, expected at most {LATE_MS_MAX}")
    check(figures["relay_p99_ms"] <= LATE_MS_MAX,
          f"the relay was late in {ATTEMPTS} runs in a row; stop other programs, or lower the rate")
    return figures


def line(figures: Figures) -> str:
    return ", ".join(f"{name} {value:,.{0 if abs(value) >= 100 or name == 'unordered' else 2}f}"
                     for name, value in figures.items())


def medians(runs: list[Figures]) -> Figures:
    return {name: statistics.median(each[name] for each in runs) for name in runs[0]}


def bench(args: argparse.Namespace, directory: pathlib.Path, _clusters: list[World]) -> None:
    check(min(args.rate, args.payments, args.duration, args.runs, args.mbit) > 0 and args.warm_up >= 0,
          "expected --rate, --payments, --duration, --runs and --mbit of at least 1, and --warm-up of at least 0")
    check(0 <= args.loss < 100 and args.burst > 0, "expected a --loss from 0 to below 100, and a --burst of at least 1")
    check(args.burst == 1 or args.loss > 0, "--burst: expected a --loss above 0, such as --loss 1")
    check(0 <= args.down <= (args.nodes - 1) // 3, f"--down: expected 0 to {(args.nodes - 1) // 3}")
    args.delays = delays_ms([args.regions[n % len(args.regions)] for n in range(args.nodes)])
    builds = {"this build": args.build} | ({"the other": ROOT / args.against} if args.against else {})
    summary = [f"lower bound, from a proposal: mean_ms {lower_bound_ms(args.delays, args.nodes - args.down):.0f}"]
    for measure in [args.measure] if args.measure else MEASURES:
        runs: dict[str, list[Figures]] = {name: [] for name in builds}
        for name in list(builds) * args.runs:
            lanes = args.lanes if name == "this build" else args.against_lanes or args.lanes
            has_keys = admits_keys(args, is_against=name != "this build")
            runs[name].append(punctual(functools.partial(run, args, directory, builds[name], measure, lanes, has_keys)))
            step(f"{measure}, {name}: {line(runs[name][-1])}")
        summary += [f"{measure}, {name}: {line(medians(runs[name]))}" for name in builds]
        if args.against:
            ratios = [{name: ours[name] / theirs[name] for name in ours if name not in NO_RATIO}
                      for ours, theirs in zip(*runs.values(), strict=True)]
            summary.append(f"{measure}, ratio: {line(medians(ratios))}")
    print(f"\nMedians of {args.runs} runs" if args.runs > 1 else "", *summary, sep="\n")


def regions(text: str) -> list[str]:
    names = [name.strip() for name in text.split(",")]
    for name in set(names) - set(REGIONS):
        raise argparse.ArgumentTypeError(f"{name}: expected one of {', '.join(REGIONS)}")
    return names


def options(parser: argparse.ArgumentParser) -> None:
    parser.add_argument("measure", nargs="?", choices=MEASURES, help="default: both")
    parser.add_argument("--nodes", type=int, default=7, choices=range(4, 51), metavar="4..50")
    parser.add_argument("--regions", type=regions, default=REGIONS, metavar="NAME,...",
                        help=f"the members take them in turn; default: {', '.join(REGIONS)}")
    parser.add_argument("--lanes", type=int, default=1, choices=range(1, 5), help="of the DAG")
    parser.add_argument("--down", type=int, default=0, help="kills so many of the last members before the load")
    parser.add_argument("--loss", type=float, default=0, metavar="PERCENT", help="of the packets between members")
    parser.add_argument("--burst", type=int, default=1, metavar="PACKETS",
                        help="consecutive packets of one link that each loss takes; --loss stays the lost share")
    parser.add_argument("--mbit", type=int, default=1000, help="of each member's link")
    parser.add_argument("--congestion", help="of TCP between members, such as cubic or bbr; default: the node's "
                                             "choice, on hosts whose default is cubic")
    parser.add_argument("--rate", type=int, default=2000, help="transactions of 512 bytes a second, for commit")
    parser.add_argument("--payments", type=int, default=200, help="a second, for outcome")
    parser.add_argument("--warm-up", type=int, default=12, help="seconds before the measurement")
    parser.add_argument("--duration", type=int, default=15, help="seconds measured")
    parser.add_argument("--runs", type=int, default=1, help="of each measure and build")
    parser.add_argument("--against", metavar="BUILD", help="another build directory, which runs in alternation")
    parser.add_argument("--against-lanes", type=int, choices=range(1, 5), help="of the other build; default: --lanes")
    parser.add_argument("--node-args", default="", help="more flags for every dsn-node")
    add_plain(parser)


if __name__ == "__main__":
    enter_private_network()
    try:
        main(__doc__, bench, options)
    except LaunchError as error:
        sys.exit(f"bench: {error}")

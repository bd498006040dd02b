#!/usr/bin/env python3
"""The whole way at a fixed rate: clients -> committee -> sequencers -> dsn-rollup with the real kernel.

The load is signed tz1 transfers of examples/payments. With --size, and in mode reveal, which can have no bridge, it is
random bytes for the application `log`. Prints what arrived, and how long after its submission, and writes the same as
JSON with a plot over time beside it. For transfers it ends with what this machine took and refused, and what one
sequencer can do. Never part of the tests."""

import argparse
import asyncio
import bisect
import collections
import contextlib
import hashlib
import http.client
import json
import os
import pathlib
import re
import resource
import shutil
import signal
import statistics
import subprocess
import sys
import threading
import time
import urllib.request

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[2]))
from scripts.bench import transfers
from scripts.bench.access import add_plain, admits_keys
from scripts.bench.cpu import TICKS, CpuMeter, by_program
from scripts.bench.load import Load
from scripts.bench.plot import plot
from scripts.localnet.layout import EXPORT, HTTP, ROOT, TRANSACTIONS, LaunchError
from scripts.localnet.network import Network

BASE58 = "123456789ABCDEFGHJKLMNPQRSTUVWXYZabcdefghijkmnopqrstuvwxyz"
BRIDGE = "KT18amZmM5W7qDWVt2pH6uj7sCEd3kbzLrHT"
FUNDING_BLOCK_TIME = 0.25
PAYMENTS = "tests/kernel/wallets/payments.wasm"
CONNECTIONS_MAX = 10_000
# A sequencer that does not state its limit takes 256, and the benchmark also asks for its status.
CONNECTIONS_UNSTATED = 240
# A median above this means that transfers queue up.
SUSTAINED_OUTCOME_MS = 500
THREADS_SHOWN = 8


def arguments():
    parser = argparse.ArgumentParser(description=__doc__.splitlines()[0])
    parser.add_argument("--mode", choices=("inbox", "dal", "reveal"), default=os.environ.get("MODE", "inbox"))
    parser.add_argument("--rate", type=int, default=0, help="tx/s offered; 0: 10, 2000 or 5000, by mode")
    parser.add_argument("--step", default="0", metavar="N|N%",
                        help="transfers: raise the rate by so much after each sustained run, and report the last of those")
    parser.add_argument("--size", type=int, default=0,
                        help="bytes of a random transaction; 0: transfers, or 512 in mode reveal or with --group")
    parser.add_argument("--accounts", type=int, default=100_000, help="that send and receive transfers")
    parser.add_argument("--group", type=int, default=0, help="random transactions in a request; 1: unbatched; 0: rate / 200")
    parser.add_argument("--batching-keys", type=int, default=1, help="L1 keys that post inbox messages")
    parser.add_argument("--duration", type=int, default=120, help="seconds of load")
    parser.add_argument("--block-time", type=float, default=6, help="seconds between levels")
    parser.add_argument("--publishers", type=int, default=7, help="of slots, in mode dal: as many sequencers")
    parser.add_argument("--sequencer-cores", type=int, default=0, metavar="N",
                        help="give the sequencer that takes the load N cores, and all other programs the rest; 0: share all")
    parser.add_argument("--port-base", type=int, default=61000)
    parser.add_argument("--build", default="build/release")
    parser.add_argument("--output", default="", help="default: build/bench/rollup-MODE.json")
    parser.add_argument("--against", default="", metavar="BUILD",
                        help="transfers: another build with its own kernel, in turn with --build; prints ratios")
    parser.add_argument("--against-rate", type=int, default=0, help="where that build's steps begin; 0: at --rate")
    parser.add_argument("--runs", type=int, default=3, help="of each build, with --against")
    add_plain(parser)
    args = parser.parse_args()
    args.admits_keys = admits_keys(args)
    if not re.fullmatch(r"[0-9]+%?", args.step):
        parser.error(f"--step {args.step}: expected a number of tx/s, or a percentage such as 10%")
    args.step_is_percent, args.step = args.step.endswith("%"), int(args.step.removesuffix("%"))
    args.rate = args.rate or {"inbox": 10, "dal": 2000, "reveal": 5000}[args.mode]
    args.size = args.size or (512 if args.mode == "reveal" or args.group > 1 else 0)
    args.transfers = args.size == 0
    if args.transfers and args.accounts < 2:
        parser.error("transfers need at least 2 --accounts")
    if (args.step or args.against) and not args.transfers:
        parser.error("--step and --against: expected a load of transfers")
    if args.runs < 1:
        parser.error("--runs: expected at least 1")
    cores = sorted(os.sched_getaffinity(0))
    if not 0 <= args.sequencer_cores < len(cores):
        parser.error(f"--sequencer-cores {args.sequencer_cores}: expected 0 to {len(cores) - 1}, because the other programs "
                     f"need one of the {len(cores)} cores")
    args.shared_cores = cores[:len(cores) - args.sequencer_cores]
    args.own_cores = cores[-args.sequencer_cores:] if args.sequencer_cores else cores
    for build in filter(None, (args.build, args.against)):
        if args.transfers and not (ROOT / build / PAYMENTS).is_file():
            parser.error(f"{build} has no {PAYMENTS}: expected a build directory, as `make build` makes it")
    args.group = 1 if args.transfers else args.group or max(1, args.rate // 200)
    args.output = args.output or f"build/bench/rollup-{args.mode}.json"
    return args


def account(number):
    """tz1 address of a key that nobody has."""
    data = bytes([6, 161, 159]) + number.to_bytes(20, "big")
    data += hashlib.sha256(hashlib.sha256(data).digest()).digest()[:4]
    value, text = int.from_bytes(data, "big"), ""
    while value:
        value, digit = divmod(value, 58)
        text = BASE58[digit] + text
    return text


class World(Network):
    """A network with a rollup. In mode dal, each publisher has a sequencer."""

    def __init__(self, args):
        self.args = args
        self.sequencers = range(1, 1 + (args.publishers if args.mode == "dal" else 1))
        # Five slots a level for each publisher, and a third more for what has to be published again.
        slots = args.publishers * 5 * 4 // 3 + 1
        super().__init__(dict(
            os.environ, MODE=args.mode, LOCAL=ROOT / "build/bench/rollup", PORT_BASE=args.port_base, BUILD=args.build,
            ROLLUP_PORT=args.port_base + 5, SEQUENCER_PORT=args.port_base + 100, FEEDER_PORT=args.port_base + 7,
            PUBLISHERS=",".join(account(n + 1) for n in range(args.publishers)), SLOTS=f"8-{slots + 7}",
            ROLLUP_ARGS=f"--block-time {args.block_time * 1000:.0f}ms --batching-keys {args.batching_keys} --log-level debug"))
        if args.transfers:
            self.flags += ["--bridge-node-url", self.urls["rollup"]]
        self.is_funding = args.transfers
        self.admits_keys = args.admits_keys

    def pack_arguments(self):
        command = super().pack_arguments()
        if self.args.transfers:
            command[command.index("--kernel") + 1] = self.build / PAYMENTS
            command += ["--application", "own", "--bridge", BRIDGE]
        return command

    def rollup_arguments(self):
        """A level takes a limited number of deposits, so levels are short until the accounts are funded."""
        command = super().rollup_arguments()
        if self.is_funding:
            command[command.index("--block-time") + 1] = f"{min(FUNDING_BLOCK_TIME, self.args.block_time) * 1000:.0f}ms"
        return command

    def start_funded(self):
        """Starts a copy of the stopped network in which the accounts were funded. Each build and kernel has its own."""
        args = self.args
        key = repr((str(self.build.resolve()), args.accounts, args.mode, args.publishers, args.port_base,
                    self.admits_keys))
        name = hashlib.sha256(key.encode() + (self.build / PAYMENTS).read_bytes()).hexdigest()[:16]
        funded = ROOT / "build/bench/funded" / name
        self.processes.stop()
        if not funded.is_dir():
            self.start()
            self.start_services()
            asyncio.run(transfers.fund(args.accounts, self.ports["rollup"], self.ports["sequencer"]))
            for pattern in ("sequencer*", "*"):
                if not self.processes.end(pattern, signal.SIGTERM, transfers.PATIENCE_SECONDS):
                    raise LaunchError(f"the programs in {self.directory} do not stop")
            self.processes.stop()
            funded.parent.mkdir(exist_ok=True)
            self.directory.rename(funded)
        self.is_funding = False
        shutil.rmtree(self.directory, ignore_errors=True)
        subprocess.run(["cp", "-a", funded, self.directory], check=True)
        for n in self.members:
            self.start_node(n)
        for n in self.members:
            self.wait_ready(f"node-{n}", f"{self.url(n, HTTP)}/readyz")
        self.start_services()
        self.address = asyncio.run(transfers.wait_for_deposits(args.accounts, self.ports["sequencer"]))

    def connections(self):
        """How many the load may use."""
        stated = next(self.statuses()).get("waiting_requests_limit", CONNECTIONS_UNSTATED)
        return min(CONNECTIONS_MAX, stated, resource.getrlimit(resource.RLIMIT_NOFILE)[0] - 64)

    def sequencer_flags(self, number):
        turns = ["--sequencers", self.args.publishers, "--node-id", number] if self.mode == "dal" else []
        return ["--batching-keys", self.args.batching_keys, "--trusted-proxy", "127.0.0.1", "--daily-fee-budget", 0,
                *turns]

    def start_services(self) -> None:
        self.start_service("rollup")
        self.wait_ready("rollup")
        if self.mode == "reveal":
            self.start_service("feeder")
        os.sched_setaffinity(0, self.args.own_cores)  # a program inherits its cores
        self.start_service("sequencer", "--log-level", "debug", *self.sequencer_flags(1))
        os.sched_setaffinity(0, self.args.shared_cores)
        for n in self.sequencers[1:]:
            self.processes.spawn(f"sequencer-{n}", self.sequencer_arguments(n) + self.sequencer_flags(n))
        self.wait_ready("sequencer")
        for n in self.sequencers[1:]:
            self.wait_ready(f"sequencer-{n}", f"http://127.0.0.1:{self.ports['sequencer'] + n - 1}/readyz")

    def statuses(self):
        """Of each sequencer."""
        for port in range(self.ports["sequencer"], self.ports["sequencer"] + len(self.sequencers)):
            with urllib.request.urlopen(f"http://127.0.0.1:{port}/status", timeout=60) as reply:
                yield json.loads(reply.read())

    def status(self):
        """Of the sequencers together."""
        total = {}
        for status in self.statuses():
            for name, value in status.items():
                if name.endswith("_total"):
                    total[name] = total.get(name, 0) + value
        return total

    def waits_for(self):
        """What the next pre-block waits for, by the publisher whose it is."""
        seen = [status["waits_for"] for status in self.statuses()]
        return next((what for what in seen if what != "other_publisher"), seen[0])


class Heads(threading.Thread):
    """(time, level, pre-blocks applied) of each head of the rollup node, and what the next pre-block waits for then."""

    def __init__(self, world):
        super().__init__(daemon=True)
        self.world = world
        self.port = world.ports["rollup"]
        self.seen = []
        self.waits = collections.Counter()

    def run(self):
        with contextlib.suppress(OSError, http.client.HTTPException):  # the network stops
            self.follow()

    def follow(self):
        with urllib.request.urlopen(f"http://127.0.0.1:{self.port}/global/monitor_blocks", timeout=600) as stream:
            for line in stream:
                now = time.time()
                level = json.loads(line)["level"]
                path = f"/global/block/{level}/durable/wasm_2_0_0/value?key=/index"
                with urllib.request.urlopen(f"http://127.0.0.1:{self.port}{path}", timeout=60) as reply:
                    value = json.loads(reply.read())
                self.seen.append((now, level, int(value, 16) if value else 0))
                self.waits[self.world.waits_for()] += 1

    def applied(self):
        if not self.is_alive():
            raise SystemExit("bench: the rollup node does not answer any more")
        return self.seen[-1][2] if self.seen else 0


def load(world):
    """Runs the spammer; the pre-blocks with their counts, and when each transaction was sent."""
    args = world.args
    tools = ROOT / args.build / "cli"
    times = world.directory / "times.csv"
    with open(world.directory / "preblocks", "w", encoding="ascii") as out:
        listener = subprocess.Popen([tools / "dsn-listener", "--export-url", world.url(5, EXPORT), "--json", "--certified",
                                     "--tx-output", times, *world.listener_flags()],
                                    stdout=out, stderr=subprocess.DEVNULL)
    begun = time.time()
    try:
        sent = subprocess.run(
            [tools / "dsn-spammer", "--transactions-url", world.endpoints(TRANSACTIONS), "--rate", str(args.rate),
             "--size", str(args.size), "--connections", "7", "--group", str(args.group), "--duration",
             f"{args.duration}s", "--json", *world.spammer_flags()],
            stdout=subprocess.PIPE, stderr=subprocess.DEVNULL, text=True, check=True).stdout
        time.sleep(2)
    finally:
        listener.send_signal(signal.SIGINT)
        listener.wait()
    lines = (world.directory / "preblocks").read_text().splitlines()
    preblocks = [json.loads(line) for line in lines if line.startswith('{"id"')]
    stamps = [int(line.split(",", 1)[0]) / 1000 for line in times.read_text().splitlines()]
    return begun, json.loads(sent.splitlines()[-1]), preblocks, stamps


def load_transfers(world, calls):
    """The same as `load`. A pre-block's time is that of its last submission."""
    world.args.size = len(calls[0])
    answers = Load(calls, world.ports["sequencer"], world.args.rate, world.connections()).run(world.args.duration)
    if set(answers.statuses) != {"applied"}:
        raise LaunchError(f"expected only applied transfers, got {dict(answers.statuses)} and {answers.refused} refusals")
    rows = sorted(answers.sent_by_preblock.items())
    preblocks = [{"id": index, "txs": len(sent), "timestamp": 1000 * max(sent)} for index, sent in rows]
    seconds = [taken for _, taken in sorted(answers.seconds.items())]
    since_sent = [taken - answers.late[number] for number, taken in answers.seconds.items()]
    summary = {"acknowledged": len(answers.seconds), "transfers": {
        "accounts": world.args.accounts,
        "unsent": len(calls) - len(answers.seconds) - answers.refused, "refused": answers.refused,
        "taken_tps": round(len(seconds) / world.args.duration, 1),
        "taken_p50_ms": round(1000 * percentile(since_sent, 0.5), 1),
        "taken_p99_ms": round(1000 * percentile(since_sent, 0.99), 1),
        "taken_over_1_s": sum(taken > 1 for taken in since_sent),
        "load_late_p99_ms": round(1000 * percentile(answers.late.values(), 0.99), 1),
        "connections": answers.connections, "retries": answers.retries,
        "outcome_p50_ms": round(1000 * percentile(seconds, 0.5), 1),
        "outcome_p99_ms": round(1000 * percentile(seconds, 0.99), 1),
        "outcome_p50_ms_last_third": round(1000 * percentile(seconds[len(seconds) * 2 // 3:], 0.5), 1)}}
    return answers.begun, summary, preblocks, [at for _, sent in rows for at in sent]


def delays(preblocks, stamps, heads):
    """(time sent, time applied, levels between) of each transaction."""
    found, at = [], 0
    rows = iter(heads)
    row = next(rows, None)
    ticks = [seen for seen, _, _ in heads]
    for preblock in preblocks:
        while row is not None and row[2] < preblock["id"]:
            row = next(rows, None)
        if row is None:
            break
        for sent in stamps[at : at + preblock["txs"]]:
            found.append((sent, row[0], bisect.bisect_right(ticks, row[0]) - bisect.bisect_right(ticks, sent)))
        at += preblock["txs"]
    return found


def steady_rate(found):
    """Transactions applied per second, without the first and the last level that applied any: the load covers those
    only in part. With fewer levels it is the average from the first submission on."""
    counts = collections.Counter(applied for _, applied, _ in found)
    times = sorted(counts)
    if len(times) >= 3:
        return sum(counts[at] for at in times[1:-1]) / (times[-2] - times[0])
    return len(found) / (times[-1] - min(sent for sent, _, _ in found)) if found else 0


def percentile(values, share):
    values = sorted(values)
    return values[min(len(values) - 1, int(len(values) * share))] if values else 0


# ---- over time -------------------------------------------------------------------------------------


def curves(begun, found, heads, preblocks):
    """Transactions applied per second and the median time that they took, level by level."""
    counts, taken = {}, {}
    for sent, applied, _ in found:
        counts[applied] = counts.get(applied, 0) + 1
        taken.setdefault(applied, []).append(applied - sent)
    rates, ages, lags = [], [], []
    for before, row in zip(heads, heads[1:]):
        second = row[0] - begun
        if second < 0:
            continue
        rates.append((second, counts.get(row[0], 0) / (row[0] - before[0])))
        if row[0] in taken:
            ages.append((second, percentile(taken[row[0]], 0.5)))
        ordered = max((p["id"] for p in preblocks if p["timestamp"] / 1000 <= row[0]), default=0)
        lags.append((second, max(0, ordered - row[2])))
    return [("transactions applied per second", rates), ("seconds from submission to applied, median of each level", ages),
            ("pre-blocks certified and not applied", lags)]


# ---- all of it -------------------------------------------------------------------------------------


def sequencer_limits(count, seconds, threads):
    """The rates at which the sequencer would fill one core, and its event loop, which is one thread on any machine."""
    loop_seconds = dict(threads).get("main", 0)
    return {"sequencer_tps_per_core": round(count / max(seconds, 1 / TICKS)),
            "sequencer_loop_tps": round(count / max(loop_seconds, 1 / TICKS))}


def conclusions(result):
    """What the machine sustained, apart from what the sequencer can do."""
    cores = result["sequencer_cores"]
    place = f"on {cores} core{'s' * (cores > 1)} of its own" if cores else "on shared cores"
    cost = "; its CPU time includes the refusals" if result["refused"] else ""
    return [f"this machine:  {'' if result['sustained'] else 'not '}sustained: of {result['offered_tps']:,} tx/s, the sequencer "
            f"{place} took {result['taken_tps']:,.0f}; {result['refused']:,} calls refused, {result['unsent']:,} not sent",
            f"taken calls:   sent to outcome p50 {result['taken_p50_ms']:,.0f} ms, p99 {result['taken_p99_ms']:,.0f} ms, "
            f"{result['taken_over_1_s']:,} of {result['acknowledged']:,} over 1 s; the load sent {result['load_late_p99_ms']:,.0f} ms "
            "late at p99",
            f"one sequencer: {result['cpu_us_per_tx']['sequencer']:,.0f} us of CPU time for a transfer, so "
            f"{result['sequencer_tps_per_core']:,} tx/s for each core, and at most {result['sequencer_loop_tps']:,} in its "
            f"event loop{cost}"]


def measure(world, heads):
    args = world.args
    calls = transfers.sign(args.accounts, world.address, args.rate * args.duration) if args.transfers else None
    heads.waits.clear()
    (log := world.directory / "rollup.log").write_text("")
    while heads.applied() is not None and len(heads.seen) < 3:
        time.sleep(0.1)
    fees = world.status()
    meter = CpuMeter(world.processes.running(), "sequencer")
    begun, sent, preblocks, stamps = load_transfers(world, calls) if args.transfers else load(world)
    last = preblocks[-1]["id"]
    behind = last - heads.applied()
    deadline = time.monotonic() + 40 * args.block_time
    while heads.applied() < last and time.monotonic() < deadline:
        time.sleep(0.1)
    world.check_running(*world.processes.names())
    cpu, threads = meter.seconds(), list(meter.thread_seconds().items())[:THREADS_SHOWN]
    status = world.status()
    rows = list(heads.seen)
    found = delays(preblocks, stamps, rows)
    kernel = [float(ms) for ms in re.findall(r"messages, ([0-9.]+) ms", log.read_text())]
    megabytes = len(found) * args.size / 1e6
    steady = steady_rate(found)
    tez = status["fees_tez_total"] - fees["fees_tez_total"]
    thirds = [found[len(found) * i // 3 : len(found) * (i + 1) // 3] for i in range(3)]
    result = {
        "mode": args.mode, "offered_tps": args.rate, "tx_bytes": args.size, "duration_s": args.duration,
        "block_time_s": args.block_time, "acknowledged": sent.get("acknowledged", sent.get("accepted", 0)),
        "admits_keys": args.admits_keys,
        "group": args.group, "batching_keys": args.batching_keys, "preblocks_per_s": round(len(preblocks) / args.duration, 1),
        **sent.get("transfers", {}), "ordered": len(stamps), "applied": len(found),
        "applied_tps": round(steady, 1), "payload_mb_s": round(steady * args.size / 1e6, 3),
        "p50_s": round(percentile([b - a for a, b, _ in found], 0.5), 2),
        "p99_s": round(percentile([b - a for a, b, _ in found], 0.99), 2),
        "p50_levels": percentile([n for _, _, n in found], 0.5), "p99_levels": percentile([n for _, _, n in found], 0.99),
        "p50_s_by_third": [round(percentile([b - a for a, b, _ in third], 0.5), 1) for third in thirds],
        "behind_at_end_preblocks": behind, "levels_waiting_for": dict(heads.waits.most_common()),
        "kernel_ms_per_level_p50": percentile(kernel, 0.5), "kernel_ms_per_level_max": max(kernel, default=0),
        "tez_per_mb": round(tez / max(megabytes, 1e-9), 5), "tez_per_day": round(tez / args.duration * 86400, 1),
        "cpu_s": {name: round(value, 1) for name, value in cpu.items()},
        "cpu_us_per_tx": {name: round(1e6 * value / len(stamps), 1) for name, value in by_program(cpu).items()},
        "sequencer_threads_us_per_tx": {name: round(1e6 * value / len(stamps), 1) for name, value in threads},
    }
    if args.transfers:
        result |= {"sequencer_cores": args.sequencer_cores,
                   **sequencer_limits(len(stamps), cpu["sequencer"], threads)}
    return result, curves(begun, found, rows, preblocks)


def is_sustained(result):
    """The sequencer took 99 % of the calls, outcomes did not queue up, and the delay to the rollup grew by less than a level."""
    first, _, last = result["p50_s_by_third"]
    return ((result["unsent"] + result["refused"]) * 100 <= result["acknowledged"] and result["applied"] == result["ordered"]
            and result["outcome_p50_ms_last_third"] < SUSTAINED_OUTCOME_MS and last - first < result["block_time_s"])


def measure_steps(world):
    """One run, or with --step the last sustained one. If there is none, the first."""
    heads = Heads(world)
    heads.start()
    best = None
    while True:
        result, series = measure(world, heads)
        if world.args.transfers:
            result["sustained"] = is_sustained(result)
            print(f"bench: {world.args.build}: {world.args.rate:,} tx/s offered, {result['taken_tps']:,.0f} taken, "
                  f"outcome p50 {result['outcome_p50_ms']:,} ms: {'' if result['sustained'] else 'not '}sustained",
                  file=sys.stderr)
        if not world.args.step or not result["sustained"]:
            return best or (result, series)
        best = result, series
        step = world.args.step
        world.args.rate += max(1, world.args.rate * step // 100) if world.args.step_is_percent else step


def run(args, **changes):
    """On a network of its own."""
    world = World(argparse.Namespace(**(vars(args) | changes)))
    try:
        if args.transfers:
            world.start_funded()
        else:
            world.start()
            world.start_services()
        measured = measure_steps(world)
    finally:
        world.processes.stop()
    if not os.environ.get("KEEP"):
        shutil.rmtree(world.directory, ignore_errors=True)
    return measured


def compared(result):
    """The figures of which --against prints ratios."""
    rate = {"sustained tx/s": result["offered_tps"]} if result["sustained"] else {}
    return {**rate, "outcome p50, ms": result["outcome_p50_ms"], "outcome p99, ms": result["outcome_p99_ms"],
            **{f"CPU us/tx, {name}": value for name, value in result["cpu_us_per_tx"].items()},
            "CPU us/tx, busiest thread": max(result["sequencer_threads_us_per_tx"].values(), default=0)}


def ratios_of(pairs):
    """For each figure that all runs have: the medians of both builds, and the median and range of the pairs' ratios."""
    figures = [[compared(result) for result in pair] for pair in pairs]
    ratios = {}
    for name in figures[0][0]:
        values = [(ours.get(name), theirs.get(name)) for ours, theirs in figures]
        if all(ours is not None and theirs for ours, theirs in values):
            found = sorted(ours / theirs for ours, theirs in values)
            ratios[name] = {"build": statistics.median(ours for ours, _ in values),
                            "against": statistics.median(theirs for _, theirs in values),
                            "median": round(statistics.median(found), 3), "least": round(found[0], 3),
                            "most": round(found[-1], 3)}
    return ratios


def compare(args):
    """Each build is the first of every other pair, so that a machine that gets slower favours neither."""
    sides = [{"build": args.build}, {"build": args.against, "rate": args.against_rate or args.rate,
                                     "admits_keys": admits_keys(args, is_against=True)}]
    pairs = []
    for number in range(args.runs):
        order = -1 if number % 2 else 1
        pairs.append([run(args, **side)[0] for side in sides[::order]][::order])
    ratios = ratios_of(pairs)
    print(f"{'':28}{'--build':>10}{'--against':>10}  median ratio")
    for name, row in ratios.items():
        print(f"{name:28}{row['build']:10,.1f}{row['against']:10,.1f}  {row['median']:.2f} "
              f"({row['least']:.2f} to {row['most']:.2f})")
    if "sustained tx/s" not in ratios:
        print("a run did not sustain its first rate: lower --rate or --against-rate")
    (ROOT / args.output).write_text(json.dumps({"against": args.against, "ratios": ratios, "runs": pairs}, indent=2) + "\n",
                                    encoding="ascii")
    print(f"written: {args.output}")
    return 0 if all(result["applied"] == result["ordered"] for pair in pairs for result in pair) else 1


def main():
    args = arguments()
    os.chdir(ROOT)
    (ROOT / "build/bench").mkdir(parents=True, exist_ok=True)
    os.sched_setaffinity(0, args.shared_cores)
    signal.signal(signal.SIGTERM, lambda *_: sys.exit(1))
    resource.setrlimit(resource.RLIMIT_NOFILE, (resource.getrlimit(resource.RLIMIT_NOFILE)[1],) * 2)
    if args.against:
        return compare(args)
    result, series = run(args)
    output = ROOT / args.output
    output.write_text(json.dumps(result, indent=2) + "\n", encoding="ascii")
    title = f"mode {args.mode}: {result['offered_tps']:,} tx/s of {result['tx_bytes']} bytes offered, a level each {args.block_time:g} s"
    plot(output.with_suffix(".svg"), title, series, max(second for _, points in series for second, _ in points))
    for name, value in result.items():
        print(f"{name:28} {value}")
    if args.transfers:
        print(*conclusions(result), sep="\n")
    print(f"written: {args.output} and {pathlib.Path(args.output).with_suffix('.svg')}")
    return 0 if result["applied"] == result["ordered"] else 1


if __name__ == "__main__":
    try:
        sys.exit(main())
    except LaunchError as error:
        sys.exit(f"bench: {error}")

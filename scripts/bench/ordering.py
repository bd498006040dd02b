#!/usr/bin/env python3
"""Load on a fresh local cluster: throughput, latency, CPU and memory. Never part of the tests.

First it measures what this machine takes for a signature, a hash, a cipher and a synced write, so that figures of two
machines can be compared. `--against BUILD` runs two builds in turn and prints ratios; `--sweep` offers more and more and
draws latency against throughput."""

import argparse
import csv
import json
import os
import pathlib
import shutil
import signal
import statistics
import subprocess
import sys
import time

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[2]))
from scripts.bench.access import add_plain, admits_keys
from scripts.bench.cpu import family_seconds
from scripts.bench.plot import plot
from scripts.localnet.layout import EXPORT, ROOT, TRANSACTIONS, LaunchError
from scripts.localnet.network import Network

PROGRAMS = ("consensus/node/dsn-node", "cli/dsn", "cli/dsn-listener", "cli/dsn-spammer")
YARDSTICK = "tests/bench/yardstick"
PERCENTILES = ("p50_ms", "p95_ms", "p99_ms", "p999_ms")
RECEIPTS_RATE = 29  # a second, beside the load: few, as answers take processors from the round; in step with no beat
STOLEN_SHARE_MAX = 0.05  # of the processors; with half of them stolen, p50 on links of 50 ms was 420 ms and not 230
DISK_SHARE_MAX = 0.1  # of the processors, at saturation; it is below 0.02 with a disk that keeps up
TICKS = os.sysconf("SC_CLK_TCK")


def arguments():
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--nodes", type=int, default=7)
    parser.add_argument("--faults", type=int, default=0, help="nodes that are killed before the load begins")
    parser.add_argument("--rate", type=int, default=0, help="tx/s offered; 0: all that is taken")
    parser.add_argument("--size", type=int, default=512, help="bytes of a transaction")
    parser.add_argument("--duration", type=int, default=60, help="seconds measured")
    parser.add_argument("--listeners", type=int, default=0, metavar="N",
                        help="nodes that a listener follows; else all with --rate, and one without or with --receipts")
    parser.add_argument("--warm-up", type=int, default=5, help="seconds before")
    parser.add_argument("--sync", choices=["always", "process"], default="always")
    parser.add_argument("--link-delay", type=int, default=0, metavar="MS", help="emulated, one way, between any two nodes")
    parser.add_argument("--receipts", action="store_true",
                        help="with --rate: latency until the node that took a transaction answers that it is committed")
    parser.add_argument("--election", action="store_true", help="with an open election; not in the build of --against")
    parser.add_argument("--streams", type=int, default=14)
    parser.add_argument("--group", type=int, default=100, help="transactions per message")
    parser.add_argument("--port-base", type=int, default=62000)
    parser.add_argument("--build", default="build/release")
    parser.add_argument("--output", default="build/bench/summary.json")
    parser.add_argument("--node-args", default="", help="more flags for every dsn-node")
    parser.add_argument("--against", default="", metavar="BUILD", help="another build, in turn with --build: prints ratios")
    parser.add_argument("--runs", type=int, default=4, help="of each build, with --against")
    parser.add_argument("--sweep", default="", metavar="RATE,..", help="one run for each rate, then one with all that is taken")
    add_plain(parser)
    args = parser.parse_args()
    args.admits_keys = admits_keys(args)
    args.clients = args.build  # also for the nodes of --against, so that both builds are measured alike
    if args.receipts and not args.rate:
        parser.error("--receipts needs --rate")
    needed = [(args.build, name) for name in (*PROGRAMS, YARDSTICK)] + [(args.against, name) for name in PROGRAMS if args.against]
    for build, name in needed:
        if not (ROOT / build / name).is_file():
            parser.exit(2, f"bench: {build} has no {name}: expected a build directory, as `make build` makes it\n")
    return args


def new_network(args: argparse.Namespace, link_delay: int = 0, more_flags: str = "") -> Network:
    delays = ",".join(f"{n}:{link_delay}" for n in range(1, args.nodes + 1))
    flags = f"--sync {args.sync} {args.node_args} {more_flags}" + (f" --link-delay {delays}" if link_delay else "")
    return Network(dict(os.environ, NODES=args.nodes, LOCAL=ROOT / "build/bench/local", PORT_BASE=args.port_base,
                        BUILD=ROOT / args.build, NODE_ARGS=flags))


def cpu_seconds(pids):
    """User and system time of the processes together, with their proxies."""
    return sum(map(family_seconds, pids))


def lost_seconds():
    """For how long the processors were idle while the disk worked, and kept from a virtual machine by its host: proc_stat(5)."""
    fields = pathlib.Path("/proc/stat").read_text(encoding="ascii").split()
    return {"disk": int(fields[5]) / TICKS, "stolen": int(fields[8]) / TICKS}


def warn_of_machine(args, lost):
    """`lost`: lost_seconds for each second of a run."""
    if lost["stolen"] > STOLEN_SHARE_MAX * os.cpu_count():
        print(f"bench: the host of this virtual machine took {lost['stolen']:.2f} of its {os.cpu_count()} processors "
              "during a run: its figures are worse than the program is", file=sys.stderr, flush=True)
    if not args.rate and lost["disk"] > DISK_SHARE_MAX * os.cpu_count():
        print(f"bench: {lost['disk']:.2f} of {os.cpu_count()} processors waited for the disk during a run: it found the "
              "limit of the one disk that all nodes share, not theirs", file=sys.stderr, flush=True)


def resident_mb(pids):
    """Largest peak of resident memory, MB."""
    peak = 0
    for pid in pids:
        for line in pathlib.Path(f"/proc/{pid}/status").read_text(encoding="ascii").splitlines():
            if line.startswith("VmHWM:"):
                peak = max(peak, int(line.split()[1]) / 1024)
    return peak


def start(program, *flags):
    return subprocess.Popen(
        [str(ROOT / program), *map(str, flags)], stdout=subprocess.PIPE, stderr=subprocess.DEVNULL, text=True
    )


def last_json(text):
    lines = [line for line in text.splitlines() if line.startswith("{")]
    return json.loads(lines[-1]) if lines else {}


def measure(args, cluster):
    """What listeners heard: at every node when a rate is given; without one they would cost too much of it. With
    receipts every node tells its own clients, and the one listener only counts."""
    live = args.nodes - args.faults
    for node in range(live, args.nodes):
        cluster.processes.end(f"node-{node + 1}", signal.SIGKILL)
    tools = f"{args.clients}/cli"
    endpoints = [cluster.url(n, TRANSACTIONS) for n in range(1, live + 1)]
    total = args.warm_up + args.duration
    listeners = [start(
        f"{tools}/dsn-listener", "--export-url", cluster.url(n, EXPORT), "--warm-up", f"{args.warm_up}s",
        "--duration", f"{args.duration}s", "--summary-json", *cluster.listener_flags(),
    ) for n in range(1, 1 + min(live, args.listeners or (live if args.rate and not args.receipts else 1)))]
    spammer = start(
        f"{tools}/dsn-spammer", "--transactions-url", ",".join(endpoints), *(["--rate", str(args.rate)] if args.rate else ["--max-rate"]),
        "--size", str(args.size), "--connections", str(args.streams), "--group", str(args.group),
        "--duration", f"{total + 2}s", "--json", *cluster.spammer_flags(),
    )
    clients = [spammer]
    if args.receipts:
        clients.append(start(
            f"{tools}/dsn-spammer", "--transactions-url", ",".join(endpoints), "--rate", str(RECEIPTS_RATE), "--level", "committed",
            "--size", str(args.size), "--duration", f"{total}s", "--json", *cluster.spammer_flags(),
        ))
    try:
        time.sleep(args.warm_up)
        pids = cluster.processes.running().values()
        cpu, lost = cpu_seconds(pids), lost_seconds()
        begun = time.monotonic()
        time.sleep(args.duration)
        cpu = cpu_seconds(pids) - cpu
        elapsed = time.monotonic() - begun
        lost = {name: (seconds - lost[name]) / elapsed for name, seconds in lost_seconds().items()}
        heard = [last_json(listener.communicate(timeout=30)[0]) for listener in listeners]
        cluster.check_running(*(f"node-{n}" for n in range(1, live + 1)))
        rss = resident_mb(pids)
        if args.receipts:
            clients[1].wait(timeout=60)
    finally:
        for process in (*listeners, *clients):
            if process.poll() is None:
                process.send_signal(signal.SIGINT)
    sent, *receipts = (last_json(client.communicate(timeout=30)[0]) for client in clients)
    return heard, sent, receipts, cpu, lost, elapsed, rss


def run(args):
    """One fresh cluster under load: what came of it, or None when no transaction was heard."""
    l1 = None
    if args.election:
        from scripts.bench.election import L1, open_election  # it needs the Python client's packages
        l1 = L1()
    cluster = new_network(args, args.link_delay, f"--l1-node-url {l1.url}" if l1 else "")
    cluster.admits_keys = args.admits_keys
    cluster.start()
    try:
        if l1:
            open_election(cluster, l1)
        heard, sent, receipts, cpu, lost, elapsed, rss = measure(args, cluster)
    finally:
        cluster.processes.stop()
    shutil.rmtree(cluster.directory, ignore_errors=True)
    if not all(one.get("transactions") for one in heard):
        return None
    warn_of_machine(args, lost)
    tps = statistics.mean(one["tps"] for one in heard)
    return {
        "nodes": args.nodes,
        "offered_tps": args.rate if args.rate else round(sent.get("sent", 0) / (args.duration + args.warm_up + 2)),
        "tx_bytes": args.size,
        "duration_s": args.duration,
        "tps": round(tps, 1),
        **{name: round(statistics.mean(one[name] for one in heard), 1)
           for name in ("latency_ms", "consensus_latency_ms")},
        **{name: round(statistics.mean(one[name] for one in receipts or heard), 1) for name in PERCENTILES},
        "worst_p99_ms": round(max(one["p99_ms"] for one in receipts or heard), 1),
        "cpu_us_per_tx": round(cpu * 1e6 / (tps * elapsed), 3),
        "cores": round(cpu / elapsed, 3),
        "stolen_cores": round(lost["stolen"], 2),
        "rss_max_mb": round(rss, 1),
        "sync": args.sync,
        "admits_keys": args.admits_keys,
        "sent": sent.get("sent", 0),
        "stream_errors": sent.get("stream_errors", 0),
    }


def run_with(args, **changes):
    return run(argparse.Namespace(**{**vars(args), **changes}))


def measure_machine(args):
    """The yardstick, of this build."""
    directory = ROOT / "build" / "bench"
    return last_json(start(f"{args.build}/{YARDSTICK}", str(directory)).communicate(timeout=120)[0])


# ---- what is printed and written ---------------------------------------------------------------------------------------


def machine_line(machine):
    return (f"this machine: an Ed25519 check {machine['ed25519_check_us']:.0f} us; 1 MB hashed {machine['hash_mb_us']:.0f} us, "
            f"encrypted {machine['encrypt_mb_us']:.0f} us; 4 KB written and synced {machine['synced_4k_us']:.0f} us; "
            f"{os.cpu_count()} processors")


def in_yardsticks(us, machine):
    """A time in units that are the same on a machine which is quicker in everything."""
    return (f"{us / machine['ed25519_check_us']:.3f} Ed25519 checks, {1000 * us / machine['hash_mb_us']:,.1f} KB hashed, "
            f"{1000 * us / machine['encrypt_mb_us']:,.1f} KB encrypted, {us / machine['synced_4k_us']:.3f} synced writes")


def summary_block(args, result, machine):
    rate = f"{args.rate:,} tx/s" if args.rate else "unbounded"
    until = " until the receipt" if args.receipts else ""
    bps = round(result["tps"] * args.size)
    return f"""
-----------------------------------------
 SUMMARY:
-----------------------------------------
 + CONFIG:
 Faults: {args.faults} node(s)
 Committee size: {args.nodes} node(s)
 Worker(s) per node: 1 worker(s)
 Collocate primary and workers: True
 Input rate: {rate}
 Transaction size: {args.size:,} B
 Execution time: {args.duration:,} s
 Sync mode: {args.sync}
 Access: {"client key, TLS and proxy" if args.admits_keys else "plain"}
 Connections: {args.streams}, {args.group} transactions per message

 + RESULTS:
 Consensus TPS: {round(result["tps"]):,} tx/s
 Consensus BPS: {bps:,} B/s
 Consensus latency: {round(result["consensus_latency_ms"]):,} ms

 End-to-end TPS: {round(result["tps"]):,} tx/s
 End-to-end BPS: {bps:,} B/s
 End-to-end latency: {round(result["latency_ms"]):,} ms
 p50 / p95 / p99 / p99.9: {result["p50_ms"]} / {result["p95_ms"]} / {result["p99_ms"]} / {result["p999_ms"]} ms{until}
 CPU per committed transaction, all nodes: {result["cpu_us_per_tx"]:.2f} us
   as long as {in_yardsticks(result["cpu_us_per_tx"], machine)}
 CPU, all nodes: {result["cores"]:.2f} processors; stolen by the host: {result["stolen_cores"]:.2f}
 Largest resident memory of a node: {result["rss_max_mb"]:.0f} MB
 Sent by the spammer: {result["sent"]:,} transactions, {result["stream_errors"]} stream errors
-----------------------------------------
"""


def write(path, value):
    output = ROOT / path
    output.parent.mkdir(parents=True, exist_ok=True)
    output.write_text(json.dumps(value, indent=2) + "\n", encoding="ascii")


COMPARED = {"tps": "transactions per second", "p50_ms": "latency, p50", "p99_ms": "latency, p99",
            "cpu_us_per_tx": "CPU per transaction", "cores": "CPU"}


def compare(args, machine):
    """Both builds in turn, so that what the machine does meanwhile meets both; each is the first of every other pair, so
    that neither has the better of a machine that gets slower."""
    pairs = []
    other = {"build": args.against, "election": False, "admits_keys": admits_keys(args, is_against=True)}
    for number in range(1, args.runs + 1):
        step = 1 if number % 2 else -1
        pair = [run_with(args, **side) for side in ({}, other)[::step]][::step]
        if None in pair:
            return None
        pairs.append(pair)
        print(f"{number}: " + "; ".join(f"{name} {pair[0][name]:,} and {pair[1][name]:,}" for name in COMPARED), flush=True)
    ratios = {}
    for name, text in COMPARED.items():
        found = sorted(ours[name] / theirs[name] for ours, theirs in pairs)
        ratios[name] = {"median": round(statistics.median(found), 3), "least": round(found[0], 3), "most": round(found[-1], 3)}
        print(f"{text:26} {statistics.median(found):.2f} of the other build's ({found[0]:.2f} to {found[-1]:.2f})")
    for side, build in enumerate((args.build, args.against)):
        print(f"a transaction of {build}: {in_yardsticks(statistics.median(pair[side]['cpu_us_per_tx'] for pair in pairs), machine)}")
    return {"against": args.against, "ratios": ratios, "runs": pairs}


def sweep(args):
    """One run for each rate: a table as CSV, and latency against throughput as SVG."""
    rows = []
    for rate in [*map(int, args.sweep.split(",")), 0]:
        result = run_with(args, rate=rate)
        if result is None:
            return None
        rows.append(result)
        print(f"{result['offered_tps']:>9,} offered, {result['tps']:>11,.0f} tx/s, p50 {result['p50_ms']:,} ms, "
              f"p99 {result['p99_ms']:,} ms, {result['cores']} processors", flush=True)
    path = (ROOT / args.output).with_name("sweep.csv")
    with path.open("w", encoding="ascii", newline="") as out:
        table = csv.DictWriter(out, rows[0])
        table.writeheader()
        table.writerows(rows)
    rows.sort(key=lambda row: row["tps"])
    series = [(label, [(row["tps"], row[name]) for row in rows])
              for label, name in (("latency, p50, ms", "p50_ms"), ("latency, p99, ms", "p99_ms"), ("processors", "cores"))]
    title = f"{args.nodes} nodes on {os.cpu_count()} processors, {args.size} bytes a transaction, sync={args.sync}"
    plot(path.with_suffix(".svg"), title, series, rows[-1]["tps"], "tx/s", is_logarithmic=True)
    print(f"written: {path.relative_to(ROOT)} and {path.with_suffix('.svg').relative_to(ROOT)}")
    return {"runs": rows}


def main():
    args = arguments()
    os.chdir(ROOT)
    (ROOT / "build" / "bench").mkdir(parents=True, exist_ok=True)
    machine = measure_machine(args)
    print(machine_line(machine), flush=True)
    result = compare(args, machine) if args.against else sweep(args) if args.sweep else run(args)
    if result is None:
        print("bench: a listener heard no transaction", file=sys.stderr)
        return 1
    if not args.against and not args.sweep:
        print(summary_block(args, result, machine))
    write(args.output, {**result, "machine": machine})
    return 0


if __name__ == "__main__":
    try:
        sys.exit(main())
    except LaunchError as error:
        sys.exit(f"bench: {error}")

"""Network namespaces with the delays between the simulator's regions, joined by tests/bench/relay.c."""

import collections
import json
import os
import pathlib
import re
import statistics
import subprocess
import sys

from tests.lib.harness import ROOT, check, die_with_parent

ROWS = re.findall(r"\{([\d, ]+)\}, +/\* (.+) \*/", (ROOT / "tests/sim/deployment/regions.c").read_text())
REGIONS = [name for _, name in ROWS]
# By destination, and then by source.
ROUND_TRIP_MS = [[int(each) for each in row.split(",")] for row, _ in ROWS]
SAME_REGION_MS = 0.5
ADDRESS = "10.99.0.{n}"
SUBNET = "10.99.0.0/24"
SYSCTLS = pathlib.Path("/proc/sys/net/ipv4")
INSIDE = "DSN_BENCH_HAS_NAMESPACE"


def enter_private_network() -> None:
    """Starts this script again in a network namespace that has no way out. That needs no root."""
    if INSIDE not in os.environ:
        user = [] if os.geteuid() == 0 else ["--map-root-user"]
        os.execvpe("unshare", ["unshare", *user, "--net", sys.executable, *sys.argv], os.environ | {INSIDE: "1"})


def delays_ms(regions: list[str]) -> list[list[float]]:
    """One way, by source and then by destination, for members in these regions."""
    places = [REGIONS.index(name) for name in regions]
    return [[0 if i == j else ROUND_TRIP_MS[to][source] / 2 or SAME_REGION_MS for j, to in enumerate(places)]
            for i, source in enumerate(places)]


def lower_bound_ms(delays: list[list[float]], live: int) -> float:
    """The mean time from a proposal to its commit in three message delays, if only the first `live` members run. No
    protocol that tolerates a third faulty needs fewer."""
    quorum = len(delays) - (len(delays) - 1) // 3

    def quorum_heard(sent: list[float]) -> list[float]:
        return [sorted(sent[source] + delays[source][to] for source in range(live))[quorum - 1] for to in range(live)]

    return statistics.fmean(time for author in range(live) for time in quorum_heard(quorum_heard(delays[author])))


class WideArea:
    """Member n has the address `ADDRESS`. This process is one more host, without a delay to any member."""

    def __init__(self, relay: pathlib.Path, delays: list[list[float]], mbit: int, loss_percent: float,
                 burst: int = 1) -> None:
        self.holders = [self.start("unshare", "--net", "sh", "-c", "echo; exec cat") for _ in delays]
        for holder in self.holders:
            check(self.read_line(holder), "unshare cannot make a network namespace")
        pids = [holder.pid for holder in self.holders] + [os.getpid()]
        self.relay = self.start(relay, "--burst", burst, mbit, round(10_000 * loss_percent), *pids)
        rows = [[*row, 0] for row in delays] + [[0] * len(pids)]
        self.lateness(" ".join(str(round(1000 * delay)) for row in rows for delay in row))
        for n, pid in enumerate(pids, 1):
            steps = f"link set lo up\naddress add {ADDRESS.format(n=n)}/24 dev wan\nlink set wan txqueuelen 10000 up\n"
            subprocess.run(["nsenter", f"--net=/proc/{pid}/ns/net", "ip", "-batch", "-"], input=steps, text=True,
                           check=True)

    @staticmethod
    def start(*words: object) -> subprocess.Popen[str]:
        return subprocess.Popen(list(map(str, words)), stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True,
                                preexec_fn=die_with_parent)

    @staticmethod
    def read_line(process: subprocess.Popen[str]) -> str:
        return process.stdout.readline() if process.stdout else ""

    def inside(self, n: int) -> list[str]:
        """The words that run a command on member n's host."""
        return ["nsenter", f"--net=/proc/{self.holders[n - 1].pid}/ns/net"]

    def default_to_cubic(self) -> None:
        """Connections between the hosts begin with CUBIC, and no host has BBR as its default.

        A namespace may only take a default that the whole machine allows to every user. If CUBIC is not among those,
        the default is Reno, and the route between the hosts names CUBIC."""
        is_allowed = "cubic" in (SYSCTLS / "tcp_allowed_congestion_control").read_text().split()
        script = f"echo {'cubic' if is_allowed else 'reno'} > {SYSCTLS}/tcp_congestion_control"
        if not is_allowed:
            script += f" && ip route change {SUBNET} dev wan congctl cubic"
        for n in range(1, len(self.holders) + 1):
            subprocess.run([*self.inside(n), "sh", "-c", script], check=True)

    def algorithms(self, n: int, *ss_filter: object) -> collections.Counter[str]:
        """The congestion controls of the connections on member n's host that match a filter of `ss`."""
        known = (SYSCTLS / "tcp_available_congestion_control").read_text().split()
        listing = subprocess.run([*self.inside(n), "ss", "-Htni", "state", "established", *map(str, ss_filter)],
                                 capture_output=True, text=True, check=True).stdout
        return collections.Counter(word for word in listing.split() if word in known)

    def lateness(self, line: str = "") -> dict[str, float]:
        """Of the packets since the last call."""
        print(line, file=self.relay.stdin, flush=True)
        answer = self.read_line(self.relay)
        check(answer, "the relay has ended; it needs /dev/net/tun")
        return dict(json.loads(answer))

    def close(self) -> None:
        for process in self.relay, *self.holders:
            process.communicate()

#!/usr/bin/env python3
"""Compares the model of TCP with Linux's, on lossy links between private network namespaces.

Each connection has a link of its own, uses CUBIC or BBR, and gets writes at a steady rate. sim_tcp runs the same. The
table has what a connection carried, and how much later than the link's delay the writes arrived."""

import argparse
import ctypes
import dataclasses
import json
import pathlib
import select
import socket
import struct
import subprocess
import sys
import time

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[3]))
from scripts.bench.wide_area import ADDRESS, WideArea, enter_private_network
from tests.lib.harness import ROOT, check

DELAY_MS = 119
MBIT = 1000
EVERY_MS = 29
CONTROLS = ("cubic", "bbr")
PERCENTILES = (50, 90, 99)
MODEL_CONNECTIONS = 100
HOSTS_MAX = 50
REFRESH_S = 3
ZEROS = memoryview(bytes(1 << 20))


@dataclasses.dataclass
class Connection:
    control: str
    rate: int  # kB/s
    sender: socket.socket
    receiver: socket.socket
    unsent: int = 0
    received: int = 0
    refresh_at: float = 0
    arrivals: list[float] = dataclasses.field(default_factory=list)  # of each write's last byte

    def refresh(self, now: float) -> None:
        """As congestion_refresh in common/congestion.c."""
        if self.control != "bbr" or now < self.refresh_at:
            return
        info = self.sender.getsockopt(socket.IPPROTO_TCP, socket.TCP_INFO, 148)
        state, flags, waiting = struct.unpack("xB5xB136xI", info)
        if state == 0 and flags & 1 and waiting == 0:
            set_control(self.sender, "reno")
            set_control(self.sender, "bbr")
            self.refresh_at = now + REFRESH_S

    def write(self) -> None:
        self.unsent += self.rate * EVERY_MS
        try:
            self.unsent -= self.sender.send(ZEROS[:self.unsent], socket.MSG_DONTWAIT)
        except BlockingIOError:
            pass

    def read(self) -> None:
        self.received += len(self.receiver.recv(len(ZEROS)))
        self.arrivals += [time.monotonic()] * (self.received // (self.rate * EVERY_MS) - len(self.arrivals))


def set_control(connection: socket.socket, name: str) -> None:
    connection.setsockopt(socket.IPPROTO_TCP, socket.TCP_CONGESTION, name.encode())


def socket_of(pid: int) -> socket.socket:
    """In the network namespace of that process."""
    libc = ctypes.CDLL(None)
    with open("/proc/self/ns/net") as own, open(f"/proc/{pid}/ns/net") as other:
        check(libc.setns(other.fileno(), 0) == 0, "setns cannot enter a network namespace")
        made = socket.socket()
        check(libc.setns(own.fileno(), 0) == 0, "setns cannot return")
    return made


def connect(network: WideArea, kinds: list[tuple[str, int]]) -> list[Connection]:
    """From each further host to the first."""
    connections = []
    with socket_of(network.holders[0].pid) as listener:
        listener.bind((ADDRESS.format(n=1), 0))
        listener.listen()
        listener.settimeout(30)
        for (control, rate), holder in zip(kinds, network.holders[1:], strict=True):
            sender = socket_of(holder.pid)
            sender.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
            set_control(sender, control)
            sender.connect(listener.getsockname())
            connections.append(Connection(control, rate, sender, listener.accept()[0]))
    return connections


def offer(connections: list[Connection], seconds: int) -> list[float]:
    """Returns the time of each write."""
    by_receiver = {each.receiver: each for each in connections}
    written: list[float] = []
    begin = time.monotonic()
    for ms in range(0, 1000 * seconds, EVERY_MS):
        written.append(time.monotonic())
        for each in connections:
            each.refresh(written[-1])
            each.write()
        while (left := begin + (ms + EVERY_MS) / 1000 - time.monotonic()) > 0:
            for receiver in select.select(list(by_receiver), [], [], left)[0]:
                by_receiver[receiver].read()
    return written


def measured(connections: list[Connection], written: list[float], seconds: int) -> dict[str, float | None]:
    """As sim_tcp reports it: without the writes of the first quarter."""
    late = sorted(1000 * (each.arrivals[i] - written[i]) - DELAY_MS
                  for each in connections for i in range(len(written) // 4, len(each.arrivals)))
    return {"kb_per_s": sum(each.received for each in connections) / len(connections) / seconds / 1000,
            **{f"p{p}_ms": late[len(late) * p // 100] if late else None for p in PERCENTILES}}


def predicted(args: argparse.Namespace, control: str, rate: int) -> dict[str, float | None]:
    flags = {"--tcp": control, "--link-delay": DELAY_MS, "--bandwidth": MBIT, "--loss": round(10_000 * args.loss),
             "--write": rate * EVERY_MS, "--every": EVERY_MS, "--duration": args.duration,
             "--burst": args.burst, "--connections": MODEL_CONNECTIONS}
    words = [str(word) for pair in flags.items() for word in pair]
    return dict(json.loads(subprocess.check_output([args.build / "tests/sim/deployment/sim_tcp", *words])))


def cells(figures: dict[str, float | None]) -> str:
    late = [figures[f"p{p}_ms"] for p in PERCENTILES]
    return f"{figures['kb_per_s']:.0f} | " + (" / ".join(f"{ms:,.0f}" for ms in late if ms is not None) or "none")


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--build", type=pathlib.Path, default=ROOT / "build/release", help="the build directory")
    parser.add_argument("--loss", type=float, default=1, help="percent of packets, in each direction (1)")
    parser.add_argument("--burst", type=int, default=1, help="consecutive packets that are lost together (1)")
    parser.add_argument("--rates", type=int, nargs="+", default=[15, 146, 730], help="kB/s offered (15 146 730)")
    parser.add_argument("--connections", type=int, default=4, help="real ones for each row (4)")
    parser.add_argument("--duration", type=int, default=70, help="seconds (70)")
    args = parser.parse_args()
    kinds = [(control, rate) for control in CONTROLS for rate in args.rates]
    hosts = 1 + len(kinds) * args.connections
    if not 1 < hosts <= HOSTS_MAX:
        parser.error(f"--connections times --rates: expected 1 to {(HOSTS_MAX - 1) // len(CONTROLS)}")
    enter_private_network()

    delays: list[list[float]] = [[DELAY_MS] * hosts] * hosts
    network = WideArea(args.build / "tests/bench/relay", delays, MBIT, args.loss, args.burst)
    connections = connect(network, kinds * args.connections)
    written = offer(connections, args.duration)
    print("The relay delivered late by", network.lateness())
    network.close()
    print("| Loss | Burst | Control | Offered, kB/s | Real, kB/s | Real, ms late | Model, kB/s | Model, ms late |")
    for i, (control, rate) in enumerate(kinds):
        real = measured(connections[i::len(kinds)], written, args.duration)
        model = predicted(args, control, rate)
        print(f"| {args.loss:g} % | {args.burst} | {control.upper()} | {rate} | {cells(real)} | {cells(model)} |")


if __name__ == "__main__":
    main()

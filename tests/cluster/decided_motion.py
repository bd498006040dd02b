#!/usr/bin/env python3
"""A member holds four motions of one mover, and refuses four others. One of those is decided, and the epoch cannot end
without this member: it has to get the motion after all."""

import argparse
import pathlib
import signal
import socket

from harness import PRIMARY, check, main, step, until
from living import LivingCluster

MOVER = 3
MOTIONS_MAX = 4


def motions_held(cluster: LivingCluster, n: int) -> int:
    return cluster.nodes[n].log.read_text(errors="replace").count("asks to end epoch 0")


def give_motions(cluster: LivingCluster, n: int, first_machine: int) -> None:
    """Each moves the mover to another machine."""
    network = bytes.fromhex(cluster.value(n, "committee"))
    for machine in range(first_machine, first_machine + MOTIONS_MAX):
        path = cluster.new_file("motion", "")
        cluster.operate("move", *cluster.alone(MOVER), "--port-base", cluster.port(machine, 0), "--output", path)
        body = path.read_bytes()
        with socket.create_connection(("127.0.0.1", cluster.port(n, PRIMARY)), 60) as line:
            line.sendall(b"DSN\2" + network + len(body).to_bytes(4, "little") + body)
            line.makefile("rb").read()
    until(lambda: motions_held(cluster, n) == MOTIONS_MAX, 60, f"node {n} holds the motions")


def start_alone(cluster: LivingCluster, n: int) -> None:
    cluster.start(n, "--init")
    until(lambda: cluster.status(n), 60, f"node {n} answers")


def test(args: argparse.Namespace, directory: pathlib.Path, clusters: list[LivingCluster]) -> None:
    cluster = LivingCluster(directory, args.build, count=4)
    clusters.append(cluster)
    cluster.make_committee()
    start_alone(cluster, 4)
    give_motions(cluster, 4, 5)
    cluster.kill9(4)

    # No quorum runs at one time, so nothing is decided while the mover lives.
    start_alone(cluster, MOVER)
    give_motions(cluster, MOVER, 9)
    for n in (1, 2):
        start_alone(cluster, n)
        until(lambda n=n: motions_held(cluster, n) == MOTIONS_MAX, 60, f"the mover sends its motions to node {n}")
        cluster.nodes[n].signal(signal.SIGSTOP)
    cluster.kill9(MOVER)
    for n in (1, 2):
        cluster.nodes[n].signal(signal.SIGCONT)

    cluster.start(4)
    cluster.handed_over()
    check(motions_held(cluster, 4) > MOTIONS_MAX, "node 4 has signed the handover without its motion")
    step("the member got the decided motion, and the epoch ended")


if __name__ == "__main__":
    main(__doc__, test)

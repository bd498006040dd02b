#!/usr/bin/env python3
"""scripts/cluster.sh: exit codes and messages, and which processes it stops."""

import os
import pathlib
import shutil
import signal
import socket
import sys
import types

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[3]))
from scripts.localnet.pid_files import PidFiles
from tests.lib.harness import (EXPORT, HTTP, TRANSACTIONS, Process, ScriptCluster, check, is_over, main, step,
                                       until)


def launch(cluster, *command, **variables):
    log = cluster.directory.parent / f"{len(cluster.processes)}.log"
    cluster.processes.append(Process(["scripts/cluster.sh", *command], log,
                                     environment=cluster.environment() | variables))
    return cluster.processes[-1]


def make(cluster, target, endpoint):
    log = cluster.directory.parent / f"{len(cluster.processes)}.log"
    command = ["make", "--silent", "--old-file=programs", target, f"ENDPOINT={endpoint}", f"BUILD={cluster.build}"]
    cluster.processes.append(Process(command, log, environment=cluster.environment()))
    return cluster.processes[-1]


def check_exit(process, code, text=""):
    found, said = process.wait(60), process.log.read_text()
    check(found == code and text in said and "Traceback" not in said, f"expected {code}, {text!r}; got {found}, {said}")


def run(cluster):
    process = launch(cluster, "run")
    until(lambda: "pre-blocks 1:" in process.log.read_text(), 60, process.tail)
    return process


def failures(cluster):
    check_exit(launch(cluster, "restart-node"), 2, "cluster.sh kill")
    check_exit(launch(cluster, "kill"), 0)
    check_exit(launch(cluster, "observer"), 1, "no local committee")
    check_exit(launch(cluster, "start", NODES="four"), 2, "NODES=four: expected a whole number")
    check_exit(launch(cluster, "start", BUILD="missing"), 127, "missing/cli/dsn")
    with socket.socket() as taken:
        taken.bind(("127.0.0.1", cluster.port(2, HTTP)))
        check_exit(launch(cluster, "start"), 1, "node-2 has exited")
    check(not cluster.started(), "a failed start left nodes running")


def endings(cluster):
    process = run(cluster)
    check_exit(launch(cluster, "start", LOCAL=str(cluster.directory / "other")), 1, "another network answers")
    pids = cluster.started()
    process.signal(signal.SIGINT)
    check_exit(process, 0)
    check(len(pids) == cluster.count and all(map(is_over, pids)), f"after Ctrl-C: {cluster.started()} of {pids}")

    clients = [make(cluster, "run-listener", cluster.url(n, EXPORT)) for n in (1, 2)]  # before the network
    process = run(cluster)
    clients.append(make(cluster, "run-spammer", cluster.url(1, TRANSACTIONS)))
    check_exit(launch(cluster, "sequencer", "--version"), 0, "make run-rollup starts one")
    until(lambda: cluster.value(1, "preblock_index") > 0 and all(client.log.read_text() for client in clients), 60,
          clients[-1].tail)
    check(all(client.is_alive() for client in clients), "a new network has ended a client")
    cluster.script_kill()
    check_exit(process, 0, "the nodes were stopped")
    for client in clients:
        client.wait(60)

    process = run(cluster)
    for pid in cluster.started():
        os.kill(pid, signal.SIGKILL)
    check_exit(process, 1, "all nodes have ended by themselves")


def pid_files(cluster):
    program = cluster.directory / "sleep"
    shutil.copy(shutil.which("sleep"), program)
    rebuilt, unrelated = cluster.spawn([program, 9999], "rebuilt"), cluster.spawn(["sleep", 9999], "unrelated")
    program.unlink()
    (cluster.directory / "rebuilt.pid").write_text(f"{rebuilt.child.pid} {program}\n")
    (cluster.directory / "reused.pid").write_text(f"{unrelated.child.pid} {program}\n")
    (cluster.directory / "empty.pid").touch()
    cluster.script("kill")
    check(not rebuilt.is_alive(), "kill left a program whose file was replaced")
    check(unrelated.is_alive(), "kill ended another program that has a recorded id")


def test(args, directory, clusters):
    clusters.append(ScriptCluster(directory / "local", args.build, count=4))
    clusters.append(types.SimpleNamespace(close=PidFiles(directory / "local.clients").stop))  # children of make
    for part in failures, endings, pid_files:
        part(clusters[0])
        step(part.__name__)


if __name__ == "__main__":
    main(__doc__, test)

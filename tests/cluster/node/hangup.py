#!/usr/bin/env python3
"""SIGHUP during the start of a node, an observer and a sequencer. Each reads its configuration from a named pipe, so
the signal arrives at a known point. With an access file the program reloads it once it serves. Without one it ends."""

import argparse
import json
import os
import pathlib
import signal
import sys

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[3]))
from tests.lib.harness import Cluster, Process, check, main, step, until


def start_with_hangup(cluster: Cluster, name: str, command: list[object], settings: dict[str, str]) -> Process:
    pipe = cluster.directory / f"{name}.json"
    os.mkfifo(pipe)
    process = cluster.spawn([*command, "--config", pipe], name)
    with pipe.open("w") as writer:  # returns when the program has opened it
        process.signal(signal.SIGHUP)
        writer.write(json.dumps(settings))
    return process


def survives(cluster: Cluster, name: str, command: list[object], tokens: pathlib.Path) -> None:
    process = start_with_hangup(cluster, name, command, {"accepted_tokens": str(tokens)})
    until(lambda: "access: SIGHUP: read again" in process.log.read_text() or not process.is_alive(), 120, process.tail)
    process.signal(signal.SIGTERM)
    check(process.wait(30) == 0, process.tail())
    plain = start_with_hangup(cluster, name + "-plain", command, {})
    check(plain.wait(30) == -signal.SIGHUP, plain.tail())
    step(f"{name}: reloads after its start, and ends if it has nothing to reload")


def test(args: argparse.Namespace, directory: pathlib.Path, clusters: list[Cluster]) -> None:
    signal.signal(signal.SIGHUP, signal.SIG_DFL)  # the programs inherit it, also under nohup
    cluster = Cluster(directory, args.build, 1)
    clusters.append(cluster)
    cluster.make_committee()
    tokens = directory / "tokens"
    tokens.write_text(f"reader {'a' * 32} read\n")
    tokens.chmod(0o600)
    committee = ("--committee", cluster.committee)
    survives(cluster, "node", [cluster.build / "consensus/node/dsn-node", *committee, "--key", cluster.home(1) / "key",
                               "--network-key", cluster.home(1) / "network-key", "--data-dir", cluster.data(1),
                               "--init"], tokens)
    survives(cluster, "observer", [cluster.build / "observer/dsn-observer", *committee, "--http-port", 0,
                                   "--data-dir", directory / "archive", "--export-listen", "127.0.0.1:0"], tokens)
    survives(cluster, "sequencer", [cluster.build / "sequencer/dsn-sequencer", "--mock-consensus", "--mock-rollup",
                                    "--rpc-port", 0, "--data-dir", directory / "sequencer"], tokens)


if __name__ == "__main__":
    main(__doc__, test)

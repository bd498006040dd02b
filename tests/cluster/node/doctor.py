#!/usr/bin/env python3
"""dsn doctor beside real nodes: all is well, then one real fault after the other, each named in its line with what to do, and
nothing else. Then the log: another level and JSON while a node runs."""

import http.server
import itertools
import json
import os
import pathlib
import shutil
import signal
import socket
import struct
import subprocess
import sys
import threading
import time

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[3]))
from tests.lib.harness import HTTP, PRIMARY, Cluster, check, main, step, until

# What a slow or full test machine has for itself.
MACHINE = {"disk", "space", "files"}


class Liar(http.server.BaseHTTPRequestHandler):
    """In place of other members' HTTP ports: a true status, changed."""
    status = {}

    def do_GET(self):
        body = json.dumps(self.status).encode()
        self.send_response(200)
        self.send_header("Content-Length", str(len(body)))
        self.end_headers()
        self.wfile.write(body)

    def log_message(self, *_):
        pass


class Patient:
    """Node 1, with the file that it is started with."""

    def __init__(self, cluster):
        self.cluster = cluster
        self.config = cluster.directory / "node-1.json"
        self.settings = {"committee": str(cluster.committee), "key": str(cluster.home(1) / "key"),
                         "network_key": str(cluster.home(1) / "network-key"), "data_dir": str(cluster.data(1)),
                         "commit_rule": "all-anchors"}
        self.config.write_text(json.dumps(self.settings))

    def ask(self, *flags, before=(), environment=None):
        """{what is wrong: its line and the advice}; of the machine only when asked for by a fault."""
        command = [*before, self.cluster.tool("dsn"), "doctor", "--config", self.config, *flags]
        done = subprocess.run([str(word) for word in command], capture_output=True, text=True, check=False,
                              env=dict(os.environ, **(environment or {})))
        lines = done.stdout.splitlines()
        found = {line.split()[1]: line + advice for line, advice in itertools.pairwise(lines)
                 if line.startswith("WRONG")}
        check(done.returncode == (1 if found else 0) and not done.stderr, f"{done.returncode}: {done.stdout}{done.stderr}")
        check(sum(line.strip().startswith("-> ") for line in lines) == len(found), f"each says what to do: {done.stdout}")
        check(len(lines) - len(found) >= 5 or self.settings["committee"] in done.stdout, f"it says what is well: {done.stdout}")
        return found

    def suffers(self, what, words, *flags, **how):
        found = self.ask(*flags, **how)
        rest = set(found) - {what} - MACHINE - ({"clock"} if what == "committee" else set())  # nobody to ask then
        check(what in found and words in found[what] and not rest, f"{what}, with {words!r}: {found}")
        step(found[what])
        return found[what]


def faults_of_files(cluster, patient):
    key = cluster.home(1) / "key"
    key.chmod(0o644)
    check("-> chmod 600" in patient.suffers("key", "mode 644"), "a readable key needs another mode")
    key.chmod(0o600)
    patient.suffers("key", "-> check the path", "--key", cluster.directory / "absent")
    patient.suffers("key", "not this member's network key", "--network-key", cluster.home(2) / "network-key")
    other = cluster.directory / "stranger"
    cluster.run(cluster.tool("dsn"), "keygen", "--output", other)
    patient.suffers("key", "no member's key", "--key", other)
    patient.suffers("committee", "none.json", "--committee", cluster.directory / "none.json")


def faults_of_the_machine(cluster, patient):
    delay = cluster.directory / "delay"
    delay.write_bytes(struct.pack("<Q", 30000))
    patient.suffers("disk", "synced write takes", environment={
        "LD_PRELOAD": str(cluster.build / "tests/cluster/libslow_disk.so"), "SLOW_DISK": str(delay)})
    patient.suffers("files", "may open 1024", before=["prlimit", "--nofile=1024:1024"])
    small = cluster.directory / "small"
    small.mkdir()
    mount = ["unshare", "--mount", "sh", "-c", f'mount -t tmpfs -o size=4M none {small} && exec "$0" "$@"']
    if subprocess.run([*mount, "true"], capture_output=True, check=False).returncode == 0:
        patient.suffers("space", "0.0 GB are free", "--data-dir", small, before=mount)
        volume = [*mount[:-1], f'mount -t tmpfs -o size=4M none {small}/batches && exec "$0" "$@"']
        (small / "batches").mkdir()
        found = patient.ask("--data-dir", small, before=volume)
        check("0.0 GB are free" in found.get("space", ""), f"batches/ is a full volume of its own: {found}")
    else:
        step("no small file system can be mounted here")


def faults_of_others(cluster, patient):
    """The members' HTTP ports lead to one that changes what a member says."""
    server = http.server.ThreadingHTTPServer(("127.0.0.1", 0), Liar)
    threading.Thread(target=server.serve_forever, daemon=True).start()
    content = json.loads(cluster.committee.read_text())
    for member in content["authorities"][1:]:
        member["http_address"] = f"127.0.0.1:{server.server_port}"
    changed = cluster.directory / "liars.json"
    changed.write_text(json.dumps(content))
    status = cluster.status(2)
    Liar.status = dict(status, time_ms=status["time_ms"] + 60000)
    patient.suffers("clock", "behind the other members'", "--committee", changed)
    Liar.status = dict(status, version="9.9", time_ms=0)
    found = patient.ask("--committee", changed)
    check({"node-2", "node-3", "node-4"} <= set(found) and "version 9.9" in found["node-2"], f"other versions: {found}")
    server.shutdown()
    cluster.terminate(3)
    patient.suffers("node-3", f"127.0.0.1:{cluster.port(3, PRIMARY)}: Connection refused")


def faults_of_ports(cluster, patient):
    cluster.run_until(lambda done: "the node runs on them; its status is not shown" in done.stdout,
                      cluster.tool("dsn"), "doctor", "--config", patient.config, "--tls")
    cluster.terminate(1)
    check("ports" not in patient.ask(), "the node has ended, and its ports are free")
    with socket.socket() as taken:
        taken.setsockopt(socket.SOL_SOCKET, socket.SO_REUSEADDR, 1)
        taken.bind(("127.0.0.1", cluster.port(1, HTTP)))
        taken.listen()
        found = patient.ask("--timeout", "300ms")
    check("http_listen" in found.get("ports", ""), f"a port that is taken: {found}")
    step(found["ports"])
    found = patient.ask("--timeout", "30s", "--http-listen", f"127.0.0.1:{cluster.port(2, HTTP)}")
    check("http_listen" in found.get("ports", ""), f"another member's port: {found}")


def log_changes(cluster):
    """Without a restart."""
    log = cluster.nodes[4].log

    def levels():
        return {json.loads(line)["level"] for line in log.read_text().splitlines()}

    check(not levels() & {"debug", "trace"}, f"levels at the start: {levels()}")
    load = cluster.submit([1], "load", "--interval", "50ms")  # else there is nothing to decide
    for _ in range(2):
        cluster.nodes[4].signal(signal.SIGUSR1)
        time.sleep(0.5)  # two at once would be one
    until(lambda: "trace" in levels(), 30, lambda: f"SIGUSR1 twice: {levels()}")
    load.stop()
    step("SIGUSR1 shows more, twice up to every decision, and every line is an object")


def test(args, directory, clusters):
    cluster = Cluster(directory, args.build, count=4)
    clusters.append(cluster)
    cluster.make_committee()
    for n in (1, 2, 3):
        cluster.start(n, "--init")
    cluster.start(4, "--init", "--log-format", "json")
    cluster.wait_ready()
    patient = Patient(cluster)
    found = patient.ask()
    check(set(found) <= MACHINE, f"all is well: {found}")
    log_changes(cluster)
    faults_of_files(cluster, patient)
    faults_of_the_machine(cluster, patient)
    faults_of_others(cluster, patient)
    faults_of_ports(cluster, patient)
    shutil.rmtree(cluster.data(1))
    check(set(patient.ask()) <= MACHINE | {"node-3"}, "a node before its first start")


if __name__ == "__main__":
    main(__doc__, test)

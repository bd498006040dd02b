#!/usr/bin/env python3
"""dsn doctor and dsn-node get the same configurations and data directories. The doctor must pass exactly those with
which the node starts, give the node's own line for the others, and change no file. The committee has one member."""

import argparse
import json
import pathlib
import shutil
import signal
import subprocess
import sys
from collections.abc import Callable

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[3]))
from tests.lib.harness import PRIMARY, Cluster, check, main, step, until

# What a slow or full test machine has for itself.
MACHINE = {"disk", "space", "files", "clock"}

Settings = dict[str, object]


def files_of(directory: pathlib.Path) -> dict[pathlib.Path, tuple[int, int]]:
    paths = [directory, *directory.rglob("*")] if directory.exists() else []
    return {path: (path.lstat().st_size, path.lstat().st_mtime_ns) for path in paths}


class Trial:
    def __init__(self, cluster: Cluster) -> None:
        self.cluster = cluster
        self.config = cluster.directory / "node.json"
        self.node = cluster.build / "consensus/node/dsn-node"
        self.base: Settings = {"committee": str(cluster.committee), "key": str(cluster.home(1) / "key"),
                               "network_key": str(cluster.home(1) / "network-key"), "data_dir": str(cluster.data(1))}

    def doctor(self, changes: Settings, *flags: str) -> list[str]:
        self.config.write_text(json.dumps(self.base | changes))
        done = subprocess.run([self.cluster.tool("dsn"), "doctor", "--config", self.config, "--timeout", "1s", *flags],
                              capture_output=True, text=True, check=False, cwd=self.cluster.directory, timeout=120)
        check(done.returncode == (1 if "WRONG" in done.stdout else 0), f"{changes}: {done}")
        return done.stdout.splitlines()

    def complaints(self, changes: Settings, *flags: str) -> list[str]:
        lines = self.doctor(changes, *flags)
        return [line for line in lines if line.startswith("WRONG") and line.split()[1] not in MACHINE]

    def refusal(self) -> str | None:
        """The node's last line, or None if it starts."""
        node = self.cluster.spawn([self.node, "--config", self.config], "trial")
        until(lambda: not node.is_alive() or self.cluster.get(1, "/healthz")[0] == 200, 120, node.tail)
        if node.is_alive():
            node.signal(signal.SIGTERM)
            check(node.wait(60) == 0, node.tail())
            return None
        return str(node.log.read_text().splitlines()[-1].removeprefix("dsn-node: "))

    def compare(self, changes: Settings, starts: bool, has_own_words: bool = False) -> None:
        data = pathlib.Path(str((self.base | changes)["data_dir"]))
        before = files_of(data)
        complaints = self.complaints(changes)
        check(files_of(data) == before, f"{changes}: the doctor has changed {data}")
        refusal = self.refusal()
        check((refusal is None) == starts == (not complaints), f"{changes}: node: {refusal}; doctor: {complaints}")
        check(refusal is None or has_own_words or any(line.endswith(refusal) for line in complaints),
              f"{changes}: node: {refusal}; doctor: {complaints}")


def refused_settings(cluster: Cluster) -> list[Settings]:
    missing, tokens = str(cluster.directory / "missing"), cluster.directory / "tokens"
    tokens.write_text("a line that is no token\n")
    tokens.chmod(0o600)
    return [{"retain_byte": "10GB"}, {"retain_bytes": "10G"}, {"sync": "sometimes"}, {"id": 2}, {"init": True},
            {"retain": 5}, {"retain_bytes": "1GB"},
            {"init": True, "rejoin": True}, {"tls_certificate": missing, "tls_key": missing}, {"tls_key": missing},
            {"accepted_tokens": str(tokens)}, {"allow_file": missing}, {"limit_key_tps": 5}, {"member": missing},
            {"daily_fee_budget": 1}, {"link_delay": ["9:1"]}, {"migrate_without": ["nobody"]}, {"congestion": "x" * 99},
            {"batch_delay_min": "20ms"}, {"commit_rule": "shoal-fast"}]


def beside_a_running_node(cluster: Cluster, trial: Trial) -> None:
    for changes in refused_settings(cluster):
        check(len(trial.complaints(changes)) == 1, f"{changes} passes while the node runs")
    check(not trial.complaints({}) and cluster.is_ready(1), "the node's own configuration is refused")
    check("there is a store already" in trial.complaints({}, "--init")[0], "a flag of the node")
    check(not trial.complaints({"id": 2}, "--id=1", "--no-rejoin", "--sync", "always"), "flags rank above the file")
    lines = trial.doctor({"timeout": "2s"})
    check(any(line.startswith("note") and "timeout" in line for line in lines), "a field that only the doctor has")
    step("the doctor refuses the same while the node runs")


def settings(cluster: Cluster, trial: Trial) -> None:
    for changes in refused_settings(cluster):
        trial.compare(changes, starts=False)
    trial.compare({"worker_listen": f"127.0.0.1:{cluster.port(1, PRIMARY)}"}, starts=False, has_own_words=True)
    trial.compare({"data_dir": str(cluster.directory / "no/parent"), "init": True}, starts=False, has_own_words=True)
    trial.compare({"retain_for": ["none"], "rollup_node_url": "http://127.0.0.1:1"}, starts=False)
    trial.compare({"id": 1, "retain_bytes": "10GB", "retain_for": ["none"], "batch_delay_max": "20ms"}, starts=True)
    trial.compare({"data_dir": str(cluster.directory / "new"), "init": True}, starts=True)
    step("settings get the node's verdict")


def overwrite(path: pathlib.Path, offset: int, content: bytes) -> None:
    with path.open("r+b") as file:
        file.seek(offset, 0 if offset >= 0 else 2)
        file.write(content)


def make_newer(table: pathlib.Path) -> None:
    """The footer begins as it does from format 6 on, and names format 99."""
    overwrite(table, -52, b"\x3e\0\x7a\0")
    overwrite(table, -12, b"\x63")


def stores(cluster: Cluster, trial: Trial) -> None:
    copy = cluster.directory / "copy"

    def newest(pattern: str) -> pathlib.Path:
        return max(copy.glob(pattern))

    def tear_batch_log() -> None:
        with newest("batches/*.log").open("ab") as file:
            file.write(b"torn" * 1024)

    def link_batches_to_nothing() -> None:
        shutil.rmtree(copy / "batches")
        (copy / "batches").symlink_to("unmounted")

    cases: list[tuple[Callable[[], object], Settings, bool]] = [
        (link_batches_to_nothing, {}, False),
        (lambda: shutil.rmtree(copy / "meta"), {}, False),
        (lambda: newest("meta/*.log").unlink(), {}, False),
        (lambda: [overwrite(table, 0, b"damage") for table in copy.glob("meta/*.sst")], {}, False),
        (lambda: make_newer(newest("meta/*.sst")), {}, False),
        (lambda: overwrite(newest("meta/*.sst"), -12, b"\x63"), {"rejoin": True}, True),
        (lambda: make_newer(newest("meta/*.sst")), {"rejoin": True}, False),
        (lambda: overwrite(min(copy.glob("batches/*.log")), 0, b"damage"), {}, False),
        (lambda: (copy / "epochs").write_text("nonsense\n"), {}, False),
        (lambda: (copy / "lost").mkdir(), {"rejoin": True}, False),
        (tear_batch_log, {}, True),
        (lambda: shutil.rmtree(copy / "meta"), {"rejoin": True}, True),
    ]
    for damage, changes, starts in cases:
        shutil.copytree(cluster.data(1), copy)
        damage()
        trial.compare({"data_dir": str(copy)} | changes, starts)
        shutil.rmtree(copy)
    step("data directories get the node's verdict")


def remarks(trial: Trial) -> None:
    def line_of(what: str, changes: Settings) -> str:
        return next(line for line in trial.doctor(changes) if line.split()[1] == what)

    too_much = line_of("space", {"retain_bytes": "100000TB"})
    check(not too_much.startswith("ok") and "--retain-bytes" in too_much, too_much)
    check("enough for --retain-bytes" in line_of("space", {"retain_bytes": "1MB"}), "a limit that fits")
    check("a synced write takes" in line_of("disk", {"data_dir": "relative"}), "a new relative directory")
    check("needs --init" in line_of("store", {"data_dir": "relative"}), "a node before its first start")
    check(not (trial.cluster.directory / "relative").exists(), "the doctor has created the directory")
    step("the limit is compared with the disk, and a new directory is no fault")


def signer(cluster: Cluster, trial: Trial) -> None:
    """The first node that asks binds the signer's key to its network. The doctor must not."""
    socket, vault, other = cluster.directory / "signer", cluster.directory / "vault", cluster.directory / "other.json"
    vault.mkdir()
    other.write_text(json.dumps(json.loads(cluster.committee.read_text()) | {"network": "ab" * 32}))
    process = cluster.spawn([cluster.build / "consensus/signer/dsn-signer", "--key", cluster.home(1) / "key",
                             "--socket", socket, "--data-dir", vault], "signer")
    until(socket.exists, 60, process.tail)
    signed: Settings = {"key": "", "signer": str(socket)}
    elsewhere = signed | {"committee": str(other), "data_dir": str(cluster.directory / "elsewhere"), "init": True}
    check(not trial.complaints(elsewhere), "a signer without a network")
    trial.compare(signed, starts=True)
    trial.compare(elsewhere, starts=False)
    step("a signer's network is checked, and not set")


def after_a_handover(cluster: Cluster, trial: Trial) -> None:
    cluster.start(1)
    cluster.wait_ready()
    cluster.run(cluster.tool("dsn"), "committee", "rekey", "--committee", cluster.committee, "--offline-key",
                cluster.home(1) / "offline-key", "--dir", cluster.home(1))
    until(lambda: cluster.value(1, "epoch") == 1 and cluster.is_ready(1), 60, cluster.nodes[1].tail)
    check(not (complaints := trial.complaints({})), f"a running node in its second epoch: {complaints}")
    cluster.terminate(1)
    trial.compare({}, starts=True)
    trial.compare({"init": True}, starts=False)
    make_newer(max(cluster.data(1).glob("meta/*.sst")))  # in the past epoch
    trial.compare({}, starts=False)
    trial.compare({"rejoin": True}, starts=False)
    step("the stores of several epochs get the node's verdict")


def test(args: argparse.Namespace, directory: pathlib.Path, clusters: list[Cluster]) -> None:
    cluster = Cluster(directory, args.build, 1)
    clusters.append(cluster)
    cluster.make_committee()
    cluster.start_all("--init")
    cluster.submit([1], "first", "--count", 2).finish()
    trial = Trial(cluster)
    beside_a_running_node(cluster, trial)
    cluster.terminate(1)
    settings(cluster, trial)
    stores(cluster, trial)
    remarks(trial)
    signer(cluster, trial)
    after_a_handover(cluster, trial)


if __name__ == "__main__":
    main(__doc__, test)

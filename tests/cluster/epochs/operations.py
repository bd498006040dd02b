#!/usr/bin/env python3
"""Random operations from the manual, on real processes under load, lose no transaction.

Four or five members, an observer, a sequencer and dsn-rollup run on loopback. Each operation uses the commands of
docs/operate/ and waits only for what those pages say to wait for. The sequencer is stopped for random stretches,
during which only the members' retention keeps what the rollup needs. At the end the rollup must have applied every
transaction with a receipt exactly once, and no program may have logged an equivocation or an alarm.

The seed fixes the operations and their targets, but not the timing.
"""

import argparse
import collections
import json
import pathlib
import random
import re
import shutil
import signal
import sys
from typing import Any

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[3]))
from tests.cluster.epochs.epochs import state_from
from tests.lib import harness
from tests.lib.committee_record import committee_record
from tests.lib.harness import (EXPORT, TRANSACTIONS, Failure, Process, Submitter, check, check_delivered,
                                       check_dense, free_port_base, main, step, until)
from tests.lib.living import ALARM, OWN_CHANGES_MAX, LivingCluster
from tests.lib.rollup import Rollup, check_history
from tests.lib.rollup_double import serve_as_rollup
from tests.lib.web import fetch

MEMBERS_MIN = 4
STRETCH_MAX = 8  # operations for which the sequencer stays up or down
RETENTIONS = (("--retain", "1"), ("--retain", "50"), ("--retain-bytes", "1KiB"))


def get_json(port: int, path: str) -> Any:
    """The decoded reply, or {} if there is none."""
    return json.loads(fetch(f"http://127.0.0.1:{port}{path}") or "{}")


class Site(LivingCluster):
    """Any number of machines. Each has its own ports and its own copy of the committee files."""

    def __init__(self, directory: pathlib.Path, build: pathlib.Path) -> None:
        super().__init__(directory, build, MEMBERS_MIN, ("--header-delay-min", "2ms", "--backlog-levels", "0"))
        self.port_bases = {n: self.base + 10 * n for n in self.members}
        self.retention: dict[int, tuple[str, str]] = {}

    def port(self, n: int, service: int) -> int:
        return self.port_bases[n] + service

    def copy_committee(self, home: pathlib.Path) -> pathlib.Path:
        """Gives a machine committee.json and the newest handovers file."""
        home.mkdir(exist_ok=True)
        for source in self.directory.glob("operator.json*"):
            shutil.copy(source, home / source.name.replace("operator", "committee"))
        return home / "committee.json"

    def node_arguments(self, n: int, *flags: object) -> list[object]:
        home = self.home(n)
        return [self.build / "consensus/node/dsn-node", "--committee", home / "committee.json", "--key", home / "key",
                "--network-key", home / "network-key", "--data-dir", self.data(n),
                *(["--member", self.member_file(n)] if n > self.count else []),
                *self.flags, *self.retention.get(n, RETENTIONS[0]), *flags]

    def urls(self, service: int) -> list[str]:
        return [self.url(n, service) for n in self.members.values()]

    def new_machine(self, member: int | None = None) -> int:
        """Creates keys for this member, or for a new one, and starts a node that waits to be admitted."""
        n = len(self.port_bases) + 1
        self.port_bases[n] = free_port_base(10)
        self.join(n, member)
        self.copy_committee(self.home(n))
        self.start(n, "--init")
        return n


class Observer:
    """A dsn-observer. Its archive is the test's record of what was ordered."""

    def __init__(self, site: Site, snapshots: list[pathlib.Path], sources: list[str]) -> None:
        self.home = site.new_file("observer", "")
        self.port = free_port_base(10)
        self.export_url = f"http://127.0.0.1:{self.port + 1}"
        archive = "--committee", site.copy_committee(self.home), "--data-dir", self.home / "archive"
        for snapshot in snapshots:
            site.run(site.tool("dsn"), "snapshot", "import", "--trust-retired-keys", *archive, snapshot)
        self.process: Process = site.spawn(
            [site.build / "observer/dsn-observer", *archive, "--http-port", self.port,
             "--export-listen", f"127.0.0.1:{self.port + 1}",
             *(["--export-url", ",".join(sources)] if sources else [])], self.home.name)

    def last(self) -> int:
        return get_json(self.port, "/v1/status").get("archive", {}).get("last") or 0

    def reach(self, index: int) -> None:
        until(lambda: self.last() >= index or check(self.process.is_alive(), self.process.tail()), 60,
              lambda: f"the observer has pre-block {index} (it is at {self.last()}): {self.process.tail()}")


class Operator:
    """Carries out the operations. Each random choice depends only on the seed and on earlier choices."""

    def __init__(self, site: Site, seed: int) -> None:
        self.site = site
        self.random = random.Random(seed)
        self.rollup = Rollup(site)
        self.history: list[str] = []
        self.own_changes: collections.Counter[int] = collections.Counter()
        self.epoch_begins = 1
        self.departed: list[int] = []  # machines that no member uses, while their nodes run
        self.new_keys: dict[int, tuple[int, list[str]]] = {}  # machine: the first pre-block under them, and their files
        self.snapshots: list[pathlib.Path] = []
        self.snapshot_end = 0
        self.loads: list[Submitter] = []
        self.sequencer: Process | None = None
        self.observed = 0

        site.make_committee()
        self.start_rollup()
        self.observer = Observer(site, [], [])
        # Members also keep what the observer lacks, so that a slow observer cannot leave a gap in the record.
        holds = site.rollup_port, serve_as_rollup(committee_record(site.committee), self.observer_progress)
        site.flags += ["--retain-for", ",".join(f"http://127.0.0.1:{port}" for port in holds)]
        for n in site.members:
            site.copy_committee(site.home(n))
        site.start_all("--init")
        self.direct_load()

    def note(self, text: str) -> None:
        self.history.append(text)
        step(text)

    # ---- what runs beside the members ----

    def start_rollup(self) -> None:
        site = self.site
        kernel = site.directory / "kernel.wasm"
        site.run(site.tool("dsn"), "kernel", "pack", "--kernel", site.build / "rollup-kernel/kernel.wasm",
                 "--committee", site.committee, "--output", kernel)
        site.spawn(site.rollup_command(kernel, site.directory / "rollup", site.rollup_port, "--block-time", "500ms",
                                       "--batching-keys", 4), "rollup")
        until(self.rollup.level, 60, "the rollup runs")

    def start_sequencer(self) -> None:
        site = self.site
        self.note("start the sequencer")
        self.sequencer = site.spawn(
            [site.build / "sequencer/dsn-sequencer", "--committee", site.copy_committee(site.directory / "sequencer"),
             "--rollup-node-url", f"http://127.0.0.1:{site.rollup_port}", "--rpc-port", site.sequencer_port,
             "--export-url", ",".join(site.urls(EXPORT)), "--transactions-url", ",".join(site.urls(TRANSACTIONS)),
             "--batching-keys", 4], "sequencer")

    def toggle_sequencer(self) -> None:
        if self.sequencer is None:
            self.start_sequencer()
        else:
            self.note("kill the sequencer")
            self.sequencer.kill()
            self.sequencer = None

    def observer_progress(self) -> int:
        self.observed = max(self.observed, self.observer.last())
        return self.observed

    def direct_load(self) -> None:
        """Replaces the client by one that submits to the present members."""
        if self.loads:
            self.loads[-1].process.signal(signal.SIGTERM)
        number = len(self.loads)
        self.loads.append(self.site.submit(list(self.site.members.values()), f"load{number}", "--interval", "80ms",
                                           "--window", 100, level="committed" if number % 4 == 3 else "certified"))
        self.loads[-1].reach(1)  # before that it may not have set its signal handler

    # ---- committee changes ----

    def pick(self) -> tuple[int, int]:
        """A member and its machine."""
        return self.random.choice(sorted(self.site.members.items()))

    def hand_over(self, word: str, *flags: object) -> None:
        """Runs a command that returns when the next epoch has begun."""
        site = self.site
        said = site.operate(word, *flags, "--wait", f"{60 * harness.SLOW * harness.PATIENCE:.0f}s")
        site.epoch += 1
        begun = re.search(rf"epoch {site.epoch} has begun, with pre-block (\d+)", said)
        if begun is None:
            raise Failure(f"epoch {site.epoch} has not begun: {said}")
        self.epoch_begins = int(begun[1])

    def change_own_entry(self, word: str, member: int, *flags: object) -> None:
        site = self.site
        self.own_changes[member] += 1
        if self.own_changes[member] <= OWN_CHANGES_MAX:
            self.hand_over(word, *site.alone(member), *flags)
            return
        motion = site.new_file("motion", "")
        site.operate(word, *site.alone(member), *flags, "--output", motion)
        for signer in site.members:
            site.operate("sign", motion, *site.alone(signer))
        self.hand_over("submit", motion)

    def seat(self, member: int, n: int | None) -> None:
        """Records that the member has moved to machine `n`, or has left."""
        if member in self.site.members:
            self.departed.append(self.site.members.pop(member))
        if n is not None:
            self.site.members[member] = n
            self.site.wait_complete(n)
        self.direct_load()

    def rekey(self) -> None:
        member, n = self.pick()
        self.note(f"rekey member {member} on machine {n}")
        home = self.site.home(n)
        self.change_own_entry("rekey", member, "--dir", home)
        newest = [max(home.glob(f"{name}.*"), key=lambda path: path.stat().st_mtime_ns).name
                  for name in ("key", "network-key")]
        self.new_keys[n] = self.epoch_begins, newest

    def move_address(self) -> None:
        member, n = self.pick()
        self.note(f"move member {member} to other ports of machine {n}")
        base = free_port_base(10)
        self.change_own_entry("move", member, "--port-base", base)
        self.site.terminate(n)
        self.site.port_bases[n] = base
        self.start_and_wait(n)
        self.direct_load()

    def move_machine(self) -> None:
        member, old = self.pick()
        n = self.site.new_machine(member)
        self.note(f"move member {member} from machine {old} to machine {n}")
        self.change_own_entry("move", member, "--member", self.site.member_file(n))
        self.seat(member, n)

    def resize(self) -> None:
        """Adds a fifth member, or removes one of five."""
        site = self.site
        if len(site.members) == MEMBERS_MIN:
            n = site.new_machine()
            self.note(f"add member {n} on machine {n}")
            self.hand_over("submit", site.motion("--add", site.member_file(n)))
            self.seat(n, n)
        else:
            member, n = self.pick()
            self.note(f"remove member {member} on machine {n}")
            self.hand_over("submit", site.motion("--remove", f"node-{member}"))
            self.seat(member, None)

    # ---- restarts and recovery ----

    def start_and_wait(self, n: int, *flags: str) -> None:
        self.site.start(n, *flags)
        self.site.wait_ready([n], 60)

    def restart(self) -> None:
        _, n = self.pick()
        self.note(f"restart machine {n}")
        self.site.terminate(n)
        self.start_and_wait(n)

    def kill(self) -> None:
        _, n = self.pick()
        self.note(f"kill -9 and start machine {n}")
        self.site.kill9(n)
        self.start_and_wait(n)

    def prune(self) -> None:
        _, n = self.pick()
        self.site.retention[n] = self.random.choice(RETENTIONS)
        self.note(f"restart machine {n} with {' '.join(self.site.retention[n])}")
        self.site.terminate(n)
        self.start_and_wait(n)

    def rejoin(self) -> None:
        site = self.site
        _, n = self.pick()
        self.note(f"wipe and rejoin machine {n}")
        site.kill9(n)
        shutil.rmtree(site.data(n))
        site.copy_committee(site.home(n))
        self.start_and_wait(n, "--rejoin")
        site.wait_complete(n)

    def snapshot(self) -> None:
        """Exports what the observer has archived since the last snapshot."""
        site = self.site
        self.note("export a snapshot")
        self.observer.reach(self.snapshot_end + 1)
        path = site.new_file("snapshot", "")
        site.run(site.tool("dsn"), "snapshot", "export", "--export-url", self.observer.export_url, "--output", path,
                 "--committee", site.directory / "operator.json", "--from-id", self.snapshot_end)
        self.snapshot_end = json.loads(site.run(site.tool("dsn"), "snapshot", "info", path).stdout)["last"]
        self.snapshots.append(path)

    def restore(self) -> None:
        """Replaces the observer by one that imports the snapshots, and gets the rest from the old one."""
        if not self.snapshots:
            self.snapshot()
        self.note(f"restore an observer from {len(self.snapshots)} snapshots")
        old = self.observer
        self.observer = Observer(self.site, self.snapshots, [old.export_url, *self.site.urls(EXPORT)])
        self.observer.reach(old.last())
        old.process.kill()
        shutil.rmtree(old.home)

    # ---- between operations, and at the end ----

    def tidy_up(self) -> None:
        """Destroys the keys and the machines that the manual declares obsolete by now."""
        site = self.site
        finalized = int(get_json(site.rollup_port, "/global/block/finalized/durable/wasm_2_0_0/value?key=/index")
                        or "0", 16)
        for n, (begins, newest) in list(self.new_keys.items()):
            if finalized >= begins and site.status(n).get("certified_index", 0) >= begins:
                for path in [*site.home(n).glob("key*"), *site.home(n).glob("network-key*")]:
                    if path.name not in newest:
                        path.unlink()
                del self.new_keys[n]
        for n in [n for n in self.departed if not site.nodes[n].is_alive()]:
            check(site.nodes[n].child.returncode == 0, f"the node of machine {n} failed: {site.nodes[n].tail()}")
            shutil.rmtree(site.data(n))
            self.departed.remove(n)

    def check_running(self) -> None:
        site = self.site
        for process in [*(site.nodes[n] for n in site.members.values()), self.observer.process, self.sequencer]:
            if process is not None:
                check(process.is_alive(), f"{process.log.name}: the program ended: {process.tail()}")

    def check_retention(self) -> None:
        """Each member serves what the rollup has not applied, or reports what it lacks."""
        statuses = {n: self.site.status(n) for n in self.site.members.values()}
        needed = until(lambda: self.rollup.level() and self.rollup.applied() + 1, 60, "the rollup answers")
        for n, status in statuses.items():
            index = status.get("oldest_index", 0)
            check(index <= needed or status["missing_preblocks"] > 0,
                  f"machine {n} serves from pre-block {index} without saying so, and the rollup needs {needed}")

    def check_applied(self) -> None:
        site = self.site
        if self.sequencer is None:
            self.start_sequencer()
        self.loads[-1].process.signal(signal.SIGTERM)
        receipts = [receipt for load in self.loads for receipt in load.finish()]
        site.wait_ready(site.running(), 60)
        last = site.last_index()
        state = until(lambda: self.check_running() or state_from(self.rollup, last), 60,
                      lambda: f"the rollup applies pre-block {last} (it is at {self.rollup.applied()}): "
                              f"{self.rollup.get(site.sequencer_port, '/status')}")
        self.observer.reach(state.applied())
        listener = harness.Listener(site, [self.observer.export_url], "--verify", "--committee", site.committee,
                                    "--complete")
        listener.reach(state.applied(), 60)
        items = listener.stop()[:state.applied()]
        check_dense(items)
        check_history(state, items)
        check_delivered(items, receipts)
        counts = collections.Counter(t for item in items for t in item.transactions if t.startswith(b"load"))
        check(max(counts.values()) == 1, f"applied more than once: {counts.most_common(1)}")
        step(f"{len(receipts)} receipts in {site.epoch + 1} epochs, each applied once")

    def check_no_alarm(self) -> None:
        for log in sorted(self.site.directory.glob("*.log")):
            for line in log.read_text(errors="replace").splitlines():
                check(not ALARM.search(line), f"{log.name}: {line}")


OPERATIONS = (Operator.rekey, Operator.move_address, Operator.move_machine, Operator.resize, Operator.resize,
              Operator.rejoin, Operator.rejoin, Operator.snapshot, Operator.restore, Operator.restart, Operator.kill,
              Operator.prune)


def operate(operator: Operator, args: argparse.Namespace) -> None:
    """Begins with every operation once, in random order."""
    chance = operator.random
    allowed = [operation for operation in OPERATIONS if operation.__name__ not in args.without]
    plan = chance.sample(allowed, len(allowed))
    next_toggle = chance.randint(0, STRETCH_MAX)
    for number in range(args.operations):
        if number == next_toggle:
            operator.toggle_sequencer()
            next_toggle += chance.randint(1, STRETCH_MAX)
        (plan[number] if number < len(plan) else chance.choice(allowed))(operator)
        operator.check_running()
        operator.check_retention()
        operator.tidy_up()
    operator.check_applied()
    operator.check_no_alarm()


def test(args: argparse.Namespace, directory: pathlib.Path, clusters: list[Site]) -> None:
    step(f"seed {args.seed}")
    site = Site(directory, args.build)
    clusters.append(site)
    operator = Operator(site, args.seed)
    try:
        operate(operator, args)
    except Failure as failure:
        listed = "".join(f"\n    {text}" for text in operator.history)
        raise Failure(f"{failure}\nwith --seed {args.seed}, after:{listed}") from failure


def options(parser: argparse.ArgumentParser) -> None:
    parser.add_argument("--seed", type=int, default=random.randrange(1 << 32), help="default: a random one")
    parser.add_argument("--operations", type=int, default=len(OPERATIONS), help="default: enough for one of each kind")
    parser.add_argument("--without", nargs="+", default=[], choices=sorted({each.__name__ for each in OPERATIONS}),
                        help="kinds of operation to leave out")


if __name__ == "__main__":
    main(__doc__, test, options)

#!/usr/bin/env python3
"""Random operations on a committee with namespaces lose no history, on disks that forget what was not synced.

Two namespaces are held by rollups that apply nothing, one is busy and pruned, and one is idle. The limits are so low
that segments are small, compaction runs, and a member that was away starts from a checkpoint. Member 1 has a signer.
The seed fixes the operations and their targets, but not the timing.
"""

import argparse
import collections
import hashlib
import pathlib
import random
import re
import shutil
import sys
import tempfile

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[3]))
from tests.lib.bad_disks import Members
from tests.lib.committee_record import committee_record
from tests.lib.harness import check, check_delivered, check_dense, check_same, main, step, until
from tests.lib.living import ALARM, OWN_CHANGES_MAX
from tests.lib.rollup_double import serve_as_rollup

ALL = (1, 2, 3, 4)
HELD, BUSY, IDLE = (0, 1), 2, 3
SIGNED = 1
LIMITS = (("--retain", 40, "--retain-bytes", "16MiB"), ("--retain-bytes", "8MiB"),
          ("--retain", 100, "--retain-bytes", "32MiB"))
PATIENT = "--wait", "600s"
# The largest limit with its waste, and RocksDB's logs in three running epochs (docs/operate/node.md).
DISK_BYTES_MAX = 200 << 20


class Site(Members):
    def __init__(self, directory, build, chance):
        super().__init__(directory, build, len(ALL), chance)
        self.limits = dict.fromkeys(ALL, LIMITS[0])
        self.signer_home = directory / "signer"
        self.socket = pathlib.Path(tempfile.mkdtemp()) / "signer"  # the logs' directory is too long for a socket

    def start_signer(self):
        self.signer_home.mkdir()
        key = (self.home(SIGNED) / "key").rename(self.signer_home / "key")
        self.spawn([self.build / "consensus/signer/dsn-signer", "--key", key, "--socket", self.socket,
                    "--data-dir", self.signer_home / "data"], "signer")

    def start_stalled_rollup(self, ns):
        """Returns the URL of its rollup node."""
        shown = self.run(self.tool("dsn"), "committee", "show", self.committee).stdout
        tag = bytes([ns])
        chain = hashlib.blake2b(bytes.fromhex(re.search(r"digest (\w+)", shown)[1]) + tag, digest_size=32).digest()
        port = serve_as_rollup((chain + tag).hex() if ns > 0 else committee_record(self.committee), lambda: 0)
        return f"http://127.0.0.1:{port}"

    def node_arguments(self, n, *flags):
        signer = ("--key", "", "--signer", self.socket) if n == SIGNED else ()
        return super().node_arguments(n, *signer, *self.limits[n], *flags)

    def stop_abruptly(self, n):
        self.kill9(n)
        self.lose_power(n, part=self.random.random() < 0.5)

    def pass_rounds(self, count):
        n = self.running()[0]
        goal = self.value(n, "round") + count
        until(lambda: self.value(n, "round") >= goal, 120, f"member {n} reaches round {goal}")

    def close(self):
        super().close()
        shutil.rmtree(self.socket.parent)


class Operator:
    def __init__(self, site, seed):
        self.site = site
        self.random = random.Random(seed)  # the site's own generator depends on what is on the disks
        self.namespaces = IDLE + 1
        self.rekeys = collections.Counter()
        site.make_committee()
        site.start_signer()
        urls = [site.start_stalled_rollup(ns) for ns in HELD]
        site.flags += ["--header-delay-min", "2ms", "--backlog-levels", 0, "--retain-for", urls[0],
                       "--namespace-rollups", f"1={urls[1]}", "--retain-early", 0]
        site.start_all("--init")
        site.change("--namespaces", self.namespaces, submitting=PATIENT)
        self.follower = site.verify(*ALL, flags=("--namespace", BUSY, "--certified"))
        self.idle = site.submit([1], "idle", "--namespace", IDLE, "--count", 3, "--window", 1).finish()
        self.loads = {ns: site.submit(ALL, f"held{ns}", "--namespace", ns, "--interval", "2s") for ns in HELD}
        self.loads[BUSY] = site.submit(ALL, "busy", "--namespace", BUSY, "--interval", "60ms", level="certified",
                                       size=20_000)

    def rekey(self, n):
        site = self.site
        self.rekeys[n] += 1
        if self.rekeys[n] > OWN_CHANGES_MAX:
            return
        signer = ("--signer-dir", site.signer_home) if n == SIGNED else ()
        site.operate("rekey", *site.alone(n), "--dir", site.home(n), *signer, *PATIENT)
        site.handed_over()

    def add_namespace(self, _):
        self.namespaces = min(self.namespaces + 1, 32)
        self.site.change("--namespaces", self.namespaces, submitting=PATIENT)

    def long_absence(self, n):
        self.site.stop_abruptly(n)
        self.site.pass_rounds(900)
        self.site.start(n)

    def miss_handovers(self, n):
        self.site.stop_abruptly(n)
        for _ in range(self.random.randint(1, 3)):
            self.site.change(submitting=("--force", *PATIENT))
        self.site.pass_rounds(self.random.choice((10, 500)))
        self.site.start(n)

    def rejoin(self, n):
        site = self.site
        site.kill9(n)
        for directory in site.data(n), site.undo(n):
            shutil.rmtree(directory)
        site.start(n, "--rejoin", "--committee", site.directory / "operator.json")

    def cut_all_power(self, _):
        self.site.cut_power(ALL, 1)

    def cut_power_in_a_handover(self, _):
        site = self.site
        site.operate("submit", site.motion(), "--wait", "0us")
        site.wait_for_line(ALL, f"epoch {site.epoch} is closing")
        site.cut_power(ALL, 2)
        site.handed_over()

    def change_limits(self, n):
        self.site.limits[n] = self.random.choice(LIMITS)
        self.site.cut_power([n], 0)

    def check_members(self):
        """Each keeps the held namespaces whole, within its disk."""
        site = self.site

        def keeps_held(n):
            oldest = [chain["oldest_index"] for chain in site.status(n).get("namespaces", [])]
            return oldest[:len(HELD)] == [1] * len(HELD)

        for n in ALL:
            site.wait_epoch([n])
            site.wait_complete(n)
            until(lambda n=n: keeps_held(n), 30, lambda n=n: f"member {n} has what is held: {site.status(n)}")
            used = site.metric(n, "dsn_disk_bytes")
            check(used < DISK_BYTES_MAX, f"member {n} uses {used:.0f} bytes with {site.limits[n]}")

    def check_receipts(self):
        site = self.site
        receipts = {IDLE: self.idle} | {ns: load.stop() for ns, load in self.loads.items()}
        site.wait_ordered(ALL)
        for ns, promised in receipts.items():
            promised += site.submit([2], f"last{ns}", "--namespace", ns, "--count", 1).finish()
            flags = "--namespace", ns, "--certified", "--complete"
            readers = [self.follower] if ns == BUSY else [site.verify(n, flags=flags) for n in ALL]
            for reader in readers:
                reader.reach(promised[-1].index, 60)
                items = reader.stop()
                check_dense(items)
                check_delivered(items, promised)
                check_same(readers[0].digests, reader.digests, f"the members' chains of namespace {ns}")
            step(f"namespace {ns}: {len(promised)} receipts are kept")

    def check_logs(self):
        logs = "".join(path.read_text(errors="replace") for path in self.site.directory.glob("*.log"))
        found = ALARM.search(logs)
        check(not found and "signer: refused" not in logs, f"an alarm or a refusal is logged: {found}")
        step(f"{self.site.epoch} handovers, {logs.count('starting again from it')} starts from a checkpoint")


OPERATIONS = (Operator.rekey, Operator.add_namespace, Operator.long_absence, Operator.miss_handovers, Operator.rejoin,
              Operator.cut_all_power, Operator.cut_power_in_a_handover, Operator.change_limits)


def test(args, directory, clusters):
    step(f"seed {args.seed}")
    site = Site(directory, args.build, random.Random(args.seed))
    clusters.append(site)
    operator = Operator(site, args.seed)
    plan = operator.random.sample(OPERATIONS, len(OPERATIONS)) + operator.random.choices(OPERATIONS, k=args.operations)
    for operation in plan[:args.operations]:
        n = operator.random.choice(ALL)
        step(f"{operation.__name__}, with member {n}")
        operation(operator, n)
        operator.check_members()
    operator.check_receipts()
    operator.check_logs()


def options(parser: argparse.ArgumentParser) -> None:
    parser.add_argument("--seed", type=int, default=random.randrange(1 << 32), help="default: a random one")
    parser.add_argument("--operations", type=int, default=len(OPERATIONS), help="default: one of each kind")


if __name__ == "__main__":
    main(__doc__, test, options)

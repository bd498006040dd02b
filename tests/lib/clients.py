"""A listener and a submitter that run beside a test."""

import json
import os
import signal
import threading
import time

from tests.lib.checks import check, until
from tests.lib.processes import Process
from tests.lib.stream import Item, read_saved


class Listener:
    """dsn-listener --json, with the time of each line."""

    def __init__(self, cluster, endpoints, *flags, from_id=0):
        """Retention may overtake it, unless it has --complete. An earlier release has no flag for that."""
        self.saved = cluster.new_file("stream", ".saved")
        self.process = Process(
            ["env", "DSN_SKIP_PRUNED=true",
             cluster.tool("dsn-listener"), "--json", "--export-url", ",".join(endpoints), "--from-id", from_id,
             "--save", self.saved, *flags],
            cluster.new_file("listener", ".log"), pipe=True)
        cluster.processes.append(self.process)
        self.digests = {}
        self.arrivals = []  # (time, id)
        self.wrong = []
        self.transactions = 0
        self.last_id = from_id
        self.thread = threading.Thread(target=self.read, daemon=True)
        self.thread.start()

    def read(self):
        for line in self.process.child.stdout:
            try:
                item = json.loads(line)
            except ValueError:
                if line.startswith(b"wrong"):
                    self.wrong.append(line.decode(errors="replace").strip())
                continue
            if "id" not in item:
                continue
            self.digests[item["id"]] = item["digest"]
            self.transactions += item["txs"]
            self.arrivals.append((time.monotonic(), item["id"]))
            self.last_id = item["id"]

    def reach(self, index, seconds=30):
        def what():
            return (f"pre-block {index} at a listener (it is at {self.last_id}, {self.wrong[-2:]})\n"
                    f"{self.process.tail()}")
        until(lambda: self.last_id >= index or self.wrong, seconds, what)
        check(not self.wrong, f"listener: {self.wrong}")

    def receive(self, promises, seconds=30):
        """Waits for these transactions. One that was only accepted or certified has no index to wait for, and may be
        ordered after any later submission."""
        missing = {promise.transaction for promise in promises}
        with self.saved.open("rb") as file:
            def has_all():
                while missing and len(prefix := os.pread(file.fileno(), 4, file.tell())) == 4:
                    length = 4 + int.from_bytes(prefix, "little")
                    if file.tell() + length > self.saved.stat().st_size:
                        break
                    missing.difference_update(Item(file.read(length)[4:]).transactions)
                return not missing

            until(has_all, seconds,
                  lambda: f"{len(missing)} acknowledged transactions arrive, such as {min(missing)[:24]}")

    def stop(self):
        """Ends it as Ctrl-C does; the items it saved."""
        self.process.signal(signal.SIGINT)
        code = self.process.wait(20)
        self.thread.join()
        check(code == 0, f"listener: exit code {code}: {self.wrong[-1:]} {self.process.tail()}")
        return read_saved(self.saved)


class Acknowledged:
    """One promise: this transaction, at this level, committed at (index, position) if that was asked."""

    __slots__ = ("transaction", "level", "index", "position", "at")

    def __init__(self, transaction, level, index, position):
        self.at = time.monotonic()
        self.transaction = transaction
        self.level = level
        self.index = index
        self.position = position


class Submitter:
    """cluster_submit: numbered transactions and what became of them."""

    def __init__(self, cluster, endpoints, prefix, *flags, level="committed", size=64):
        self.prefix = prefix
        self.size = size
        self.process = Process(
            [cluster.build / "tests/cluster/cluster_submit", "--endpoint", ",".join(endpoints), "--prefix", prefix,
             "--level", level, "--size", size, *flags],
            cluster.new_file("submit", ".log"), pipe=True)
        cluster.processes.append(self.process)
        self.acknowledged = []
        self.failed = []
        self.thread = threading.Thread(target=self.read, daemon=True)
        self.thread.start()

    def transaction(self, number):
        return f"{self.prefix}-{number:06} ".encode().ljust(self.size, b".")

    def read(self):
        for line in self.process.child.stdout:
            words = line.decode().split()
            if words[0] == "ok":
                _, number, level, index, position, _ = words
                self.acknowledged.append(
                    Acknowledged(self.transaction(int(number)), level, int(index), int(position)))
            elif words[0] == "failed":
                self.failed.append(line.decode().strip())

    def reach(self, count, seconds=30):
        until(lambda: len(self.acknowledged) >= count or not self.process.is_alive(), seconds,
              lambda: f"{count} acknowledgements ({len(self.acknowledged)} came; {self.failed[-2:]})")

    def stop(self):
        self.process.signal(signal.SIGTERM)
        return self.finish()

    def finish(self, seconds=40):
        code = self.process.wait(seconds)
        self.thread.join()
        check(code == 0, f"cluster_submit: exit code {code}: {self.process.tail()}")
        return self.acknowledged

"""Nodes whose disks forget what was not synced (tests/cluster/programs/volatile_disk.c), and batches that rot."""

import os
import struct
import time
from collections.abc import Sequence

from tests.lib.harness import Cluster, check, until
from tests.lib.living import LivingCluster

RECORD = struct.Struct("<QQQ")
ENTRY = struct.Struct("<QQ")
PAGE = 4096
SECTOR = 512


class VolatileCluster(Cluster):
    """Nodes whose disks keep what was synced, and of the rest what `lose_power` leaves."""

    def __init__(self, directory, build, count, chance):
        super().__init__(directory, build, count)
        self.random = chance
        self.bytes_lost = 0
        self.names_lost = 0

    def undo(self, n):
        return self.home(n) / "undo"

    def on_disk(self, n, stop=0):
        """The environment of a program on this node's disk. `stop`: see VOLATILE_STOP."""
        self.undo(n).mkdir(exist_ok=True)
        return dict(os.environ, LD_PRELOAD=str(self.build / "tests/cluster/libvolatile_disk.so"),
                    VOLATILE_ROOT=str(self.data(n)), VOLATILE_UNDO=str(self.undo(n)), VOLATILE_STOP=str(stop))

    def start(self, n, *flags, stop=0):
        self.nodes[n] = self.spawn(self.node_arguments(n, *flags), f"node-{n}", environment=self.on_disk(n, stop))

    def put_back(self, file, undo, part):
        """Overwritten or cut bytes as they were; `part`: each with an even chance."""
        entries = []
        at = RECORD.unpack_from(undo)[2]
        while at + ENTRY.size <= len(undo):
            offset, length = ENTRY.unpack_from(undo, at)
            at += ENTRY.size
            if at + length > len(undo):
                break  # the process was killed here, before the write that it was for
            entries.append((offset, undo[at : at + length]))
            at += length
        for offset, data in reversed(entries):
            if not part or self.random.random() < 0.5:
                file.seek(offset)
                file.write(data)

    def cut(self, file, durable, part):
        """What was appended: nothing of it, or a prefix with pages missing, or all of its size with holes."""
        size = os.fstat(file.fileno()).st_size
        kept = durable
        holes = not file.name.rpartition("/")[2].startswith("MANIFEST")  # which is refused then, and the node rejoins
        if part and size > durable:
            kept = self.random.randint(durable, size)
            first = -(-durable // PAGE) * PAGE
            for page in range(first, kept, PAGE):
                if holes and self.random.random() < 0.3:
                    file.seek(page)
                    file.write(bytes(min(PAGE, kept - page)))
        self.bytes_lost += max(0, size - kept)
        if part and holes and self.random.random() < 0.5:
            file.truncate(max(durable, kept // SECTOR * SECTOR))  # a sector is written as a whole, or not
            file.truncate(max(size, kept))
        else:
            file.truncate(kept)

    def lose_power(self, n, part):
        """The disk of a node that was killed, as a power loss leaves it."""
        for path in self.data(n).rglob("*"):
            if not path.is_file():
                continue
            record = self.undo(n) / str(path.stat().st_ino)
            if not record.exists():
                continue
            undo = record.read_bytes()
            if not undo:
                continue  # the process was killed while it opened the file
            named, durable, _ = RECORD.unpack_from(undo)
            if not named and (not part or self.random.random() < 0.5):
                path.unlink()
                self.names_lost += 1
                continue
            with open(path, "r+b") as file:
                self.put_back(file, undo, part)
                self.cut(file, durable, part)
        for record in self.undo(n).iterdir():
            record.unlink()


class Members(VolatileCluster, LivingCluster):
    """A committee that can change, on disks that forget what was not synced."""

    def cut_power(self, nodes: Sequence[int], within: float) -> None:
        """At a random moment of the next `within` seconds. The nodes then start again."""
        time.sleep(self.random.uniform(0, within))
        self.kill9(*nodes)
        for n in nodes:
            self.lose_power(n, part=self.random.random() < 0.5)
            self.start(n)

    def wait_for_line(self, nodes: Sequence[int], text: str) -> None:
        def is_logged() -> bool:
            for n in nodes:
                check(self.nodes[n].is_alive(), f"node {n} ended: {self.nodes[n].tail()}")
            return any(text in self.nodes[n].log.read_text(errors="replace") for n in nodes)

        until(is_logged, 60, f"one of nodes {nodes} logs {text!r}")


def damage_batches(cluster, n):
    """One bit in every third transaction of the batch log; how many that were."""
    changed = 0
    for path in sorted((cluster.data(n) / "batches").glob("*.log")):
        data = bytearray(path.read_bytes())
        at = data.find(b"load-")
        places = []
        while at >= 0:
            places.append(at)
            at = data.find(b"load-", at + 1)
        with open(path, "r+b") as file:
            for place in places[::3]:
                file.seek(place)
                file.write(bytes([data[place] ^ 4]))
                changed += 1
    check(changed > 20, f"the batch log of node {n} has {changed} transactions to damage")
    return changed

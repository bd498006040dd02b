"""The CPU time of a local network's programs, and of one program's threads."""

import collections
import contextlib
import os
import pathlib
import time

TICKS = os.sysconf("SC_CLK_TCK")


def read_stat(path: pathlib.Path) -> tuple[str, float]:
    """The name, and the user and system seconds: proc_stat(5)."""
    name, fields = path.read_text(encoding="ascii").split("(", 1)[1].rsplit(")", 1)
    return name, sum(map(int, fields.split()[11:13])) / TICKS


def family_seconds(pid: int) -> float:
    """Of a process and its running children, such as a node's proxy."""
    total = read_stat(pathlib.Path(f"/proc/{pid}/stat"))[1]
    for path in pathlib.Path("/proc").glob("[0-9]*/stat"):
        with contextlib.suppress(OSError):  # it has ended
            if int(path.read_bytes().rsplit(b")", 1)[1].split()[1]) == pid:
                total += read_stat(path)[1]
    return total


class CpuMeter:
    """Counts from its creation. `pids` has the processes by name."""

    def __init__(self, pids: dict[str, int], threaded: str) -> None:
        self.pids, self.threaded = pids, pids[threaded]
        self.programs, self.threads = self.read_programs(), self.read_threads()

    def read_programs(self) -> dict[str, float]:
        found = {name: family_seconds(pid) for name, pid in self.pids.items()}
        return found | {"load": time.process_time()}

    def read_threads(self) -> dict[str, float]:
        found = {}
        for task in pathlib.Path(f"/proc/{self.threaded}/task").iterdir():
            with contextlib.suppress(OSError):  # it has ended
                name, seconds = read_stat(task / "stat")
                found["main" if int(task.name) == self.threaded else f"{name} {task.name}"] = seconds
        return found

    def seconds(self) -> dict[str, float]:
        """Of each process, and of this one as `load`."""
        return {name: seconds - self.programs[name] for name, seconds in sorted(self.read_programs().items())}

    def thread_seconds(self) -> dict[str, float]:
        """Busiest first, without the threads that were idle or have ended."""
        used = {name: seconds - self.threads.get(name, 0) for name, seconds in self.read_threads().items()}
        return {name: seconds for name, seconds in sorted(used.items(), key=lambda item: -item[1]) if seconds > 0}


def by_program(seconds: dict[str, float]) -> dict[str, float]:
    """Adds up the members, and the further sequencers, which get no submissions."""
    total: dict[str, float] = collections.defaultdict(float)
    for name, value in seconds.items():
        total["members" if name.startswith("node-") else "posters" if name.startswith("sequencer-") else name] += value
    return {**total, "all": sum(seconds.values())}

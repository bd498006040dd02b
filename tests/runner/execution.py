"""Runs tests in parallel, each in its own session and with its output in a file."""

import contextlib
import dataclasses
import os
import pathlib
import signal
import subprocess
import sys
import time
from collections.abc import Callable, Iterator

from selection import Case, only_computes, share

sys.path.append(str(pathlib.Path(__file__).resolve().parents[2]))
from tests.lib.variables import inherited_variables

GRACE_SECONDS = 10  # between SIGTERM and SIGKILL


@dataclasses.dataclass(frozen=True)
class Outcome:
    case: Case
    code: int | None  # None after a timeout
    seconds: float
    cpu_seconds: float  # of the test and of the children that it waited for
    log: pathlib.Path


class Running:
    def __init__(self, case: Case) -> None:
        self.case = case
        self.log = case.build / "test-logs" / f"{case.name}.log"
        self.log.parent.mkdir(exist_ok=True)
        self.begun = time.monotonic()
        self.stopped: float | None = None
        with self.log.open("wb") as output:
            # Through env, a program that cannot start fails like any other test.
            self.process = subprocess.Popen(["env", *case.command], cwd=case.build,
                                            env=inherited_variables() | case.environment,
                                            stdin=subprocess.DEVNULL, stdout=output, stderr=output,
                                            start_new_session=True)

    def signal_group(self, number: int) -> None:
        with contextlib.suppress(ProcessLookupError):
            os.killpg(self.process.pid, number)

    def stop(self) -> None:
        """The first call lets the test clean up. A call after the grace period kills it."""
        if self.stopped is None:
            self.stopped = time.monotonic()
            self.signal_group(signal.SIGTERM)
        elif time.monotonic() - self.stopped > GRACE_SECONDS:
            self.signal_group(signal.SIGKILL)

    def poll(self) -> Outcome | None:
        seconds = time.monotonic() - self.begun
        # The process is reaped only after its group is killed, so that its id cannot have been reused.
        if os.waitid(os.P_PID, self.process.pid, os.WEXITED | os.WNOHANG | os.WNOWAIT) is None:
            if self.stopped is not None or seconds > self.case.timeout:
                self.stop()
            return None
        self.signal_group(signal.SIGKILL)
        _, status, usage = os.wait4(self.process.pid, 0)
        self.process.returncode = os.waitstatus_to_exitcode(status)
        code = self.process.returncode if self.stopped is None else None
        return Outcome(self.case, code, seconds, usage.ru_utime + usage.ru_stime, self.log)


class IdleCpus:
    """True at most twice a second, if this process's CPUs had a third of one CPU to spare since the last reading."""

    def __init__(self) -> None:
        self.names = {f"cpu{number}" for number in os.sched_getaffinity(0)}
        self.at, self.idle = time.monotonic(), self.idle_seconds()

    def idle_seconds(self) -> float:
        rows = map(str.split, pathlib.Path("/proc/stat").read_text().splitlines())
        return sum(int(row[4]) + int(row[5]) for row in rows if row[0] in self.names) / os.sysconf("SC_CLK_TCK")

    def __call__(self) -> bool:
        seconds, before = time.monotonic() - self.at, self.idle
        if seconds < 0.5:
            return False
        self.at, self.idle = time.monotonic(), self.idle_seconds()
        return self.idle - before > seconds / 3


def reap(running: list[Running]) -> Iterator[Outcome]:
    time.sleep(0.02)
    for test in list(running):
        if outcome := test.poll():
            running.remove(test)
            yield outcome


def execute(cases: list[Case], jobs: int, is_idle: Callable[[], bool] = lambda: False) -> Iterator[Outcome]:
    """Yields each outcome when its test ends. Tests that need the machine for themselves run last.

    While `is_idle()`, up to as many tests again run beside the `jobs`. Those that only compute are taken first, because
    a network that is idle now may need the CPU later.
    """
    queue = sorted(cases, key=lambda case: not case.is_parallel)
    running: list[Running] = []
    extra: list[Running] = []
    try:
        while queue or running:
            extra = [test for test in extra if test in running]
            free = jobs - sum(share(test.case) for test in running if test not in extra)
            if queue and (not running or (queue[0].is_parallel and share(queue[0]) <= free)):
                running.append(Running(queue.pop(0)))
            elif is_idle() and len(extra) < jobs and queue and queue[0].is_parallel:
                case = next(filter(only_computes, queue), queue[0])
                queue.remove(case)
                extra.append(Running(case))
                running.append(extra[-1])
            else:
                yield from reap(running)
    finally:
        for test in running:
            test.stop()
        while running:
            list(reap(running))

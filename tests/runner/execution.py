"""Runs tests in parallel, each in its own session and with its output in a file."""

import contextlib
import dataclasses
import os
import pathlib
import signal
import subprocess
import time
from collections.abc import Iterator

from selection import Case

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
            self.process = subprocess.Popen(["env", *case.command], cwd=case.build, env=os.environ | case.environment,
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


def reap(running: list[Running]) -> Iterator[Outcome]:
    time.sleep(0.02)
    for test in list(running):
        if outcome := test.poll():
            running.remove(test)
            yield outcome


def execute(cases: list[Case], jobs: int) -> Iterator[Outcome]:
    """Yields each outcome when its test ends. Tests that need the machine for themselves run last."""
    running: list[Running] = []
    try:
        for case in sorted(cases, key=lambda case: not case.is_parallel):
            while len(running) >= (jobs if case.is_parallel else 1):
                yield from reap(running)
            running.append(Running(case))
        while running:
            yield from reap(running)
    finally:
        for test in running:
            test.stop()
        while running:
            list(reap(running))

"""Processes that may outlive their launcher. NAME.pid holds "PID PROGRAM", and NAME.log the output."""

import contextlib
import fcntl
import os
import pathlib
import signal
import subprocess

from scripts.localnet.layout import Command
from scripts.localnet.probes import is_over, poll

STOP_SECONDS = 8


class PidFiles:
    def __init__(self, directory: pathlib.Path) -> None:
        self.directory = directory

    def record(self, name: str, pid: int, program: object) -> None:
        (self.directory / f"{name}.pid").write_text(f"{pid} {os.path.realpath(str(program))}\n")

    def spawn(self, name: str, command: Command) -> None:
        """Signals wait until the pid file exists, so that `stop` finds the process."""
        mask = signal.pthread_sigmask(signal.SIG_BLOCK, {signal.SIGINT, signal.SIGTERM})
        try:
            with open(self.directory / f"{name}.log", "ab") as log:
                child = subprocess.Popen(list(map(str, command)), stdin=subprocess.DEVNULL, stdout=log, stderr=log,
                                         preexec_fn=lambda: signal.pthread_sigmask(signal.SIG_SETMASK, mask))
            self.record(name, child.pid, command[0])
        finally:
            signal.pthread_sigmask(signal.SIG_SETMASK, mask)

    def tail(self, name: str, lines: int) -> str:
        return subprocess.run(["tail", f"-n{lines}", self.directory / f"{name}.log"], stdout=subprocess.PIPE,
                              errors="replace", check=False).stdout.rstrip()

    def names(self, pattern: str = "*") -> list[str]:
        return sorted(file.stem for file in self.directory.glob(f"{pattern}.pid"))

    def running(self, pattern: str = "*") -> dict[str, int]:
        """The ids that still belong to the recorded program, even if a build has replaced its file."""
        found = {}
        for name in self.names(pattern):
            with contextlib.suppress(OSError, ValueError):
                pid, program = (self.directory / f"{name}.pid").read_text().strip().split(maxsplit=1)
                if os.readlink(f"/proc/{pid}/exe").removesuffix(" (deleted)") == program:
                    found[name] = int(pid)
        return found

    def locked(self) -> contextlib.ExitStack:
        """Held during `stop`. Under this lock, a pid file without a process means that it exited by itself."""
        stack = contextlib.ExitStack()
        with contextlib.suppress(FileNotFoundError):
            descriptor = os.open(self.directory, os.O_RDONLY)
            stack.callback(os.close, descriptor)
            with contextlib.suppress(OSError):  # NFS cannot lock a directory
                fcntl.flock(descriptor, fcntl.LOCK_EX)
        return stack

    def end(self, pattern: str, number: int, seconds: float = STOP_SECONDS) -> bool:
        """Sends the signal, and tells whether the processes exited in time."""
        pids = self.running(pattern).values()
        for pid in pids:
            with contextlib.suppress(ProcessLookupError):
                os.kill(pid, number)
        return poll(lambda: all(map(is_over, pids)), seconds)

    def stop(self) -> None:
        with self.locked():
            if not self.end("*", signal.SIGTERM):
                self.end("*", signal.SIGKILL)
            for name in self.names():
                (self.directory / f"{name}.pid").unlink(missing_ok=True)

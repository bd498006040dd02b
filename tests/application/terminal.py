"""What somebody types who writes an application: commands in one terminal, `make run` in another."""

import os
import pathlib
import signal
import subprocess
import sys
import urllib.error
import urllib.request

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[2]))
from tests.lib.harness import Process, check, free_port_base, until  # noqa: E402

END = "that was it"


class Terminal:
    """A shell, and in `folder` a rollup of its own port. `build` is where DSN was built. With `committee`, `make run` must
    print `url`."""

    def __init__(self, build, folder, committee=False):
        base = free_port_base(50)
        self.url = f"http://127.0.0.1:{base}" if committee else None
        self.port = base + 2
        self.folder = folder
        self.log = folder / "run.log"
        self.rollup = None
        # `make test` around this test is none of this terminal's business: a make below another one says more.
        outer = {name: value for name, value in os.environ.items() if not name.startswith("MAKE") and name != "MFLAGS"}
        self.environment = dict(outer, BUILD=str(build), PORT=str(self.port), DSN_SEQUENCER_URL=f"http://127.0.0.1:{self.port}",
                                ROLLUP_PORT=str(self.port + 1), DSN_ROLLUP_NODE_URL=f"http://127.0.0.1:{self.port + 1}")
        self.environment["DSN_BLOCK_TIME"] = "200ms"
        self.environment["PORT_BASE"] = str(base)
        self.shell = subprocess.Popen(["bash"], cwd=folder, env=self.environment, stdin=subprocess.PIPE,  # pylint: disable=consider-using-with
                                      stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True)

    def type(self, command):
        """What it prints; a Failure when it fails."""
        self.shell.stdin.write(f"{command}\nprintf '\\n%s %s\\n' '{END}' $?\n")
        self.shell.stdin.flush()
        lines = []
        while not (line := self.shell.stdout.readline()).startswith(END):
            check(line, f"{command}: the shell has ended")
            lines.append(line)
        text = "".join(lines).strip()
        check(line.split()[-1] == "0", f"{command}: {text}")
        return text

    def expect(self, command, wanted):
        """A question to the rollup is asked again until it has come so far."""
        seconds = 40 if command.startswith(("curl", "dsn bridge withdrawals")) else 0
        said = []
        until(lambda: said.append(self.type(command)) or said[-1] == wanted or not seconds, seconds,
              lambda: f"{command} prints {said[-1]!r}, not {wanted!r}")
        check(said[-1] == wanted, f"{command} prints {said[-1]!r}, not {wanted!r}")

    def run(self, command):
        """In the other terminal; in the folder where the shell is."""
        folder = self.type("pwd")
        self.rollup = Process(["bash", "-c", command], self.log, environment=self.environment,
                              before=lambda: (os.chdir(folder), os.setsid()))
        self.ready()

    def ready(self):
        def answers():
            check(self.rollup.is_alive(), f"make run has ended: {self.rollup.tail()}")
            if self.url and self.url not in self.log.read_text().splitlines():
                return False
            try:
                with urllib.request.urlopen(f"http://127.0.0.1:{self.port}/readyz", timeout=5):
                    return True
            except OSError:
                return False
        until(answers, 60, lambda: f"the rollup is ready: {self.rollup.tail()}")

    def reloaded(self, times):
        """The rollup has begun anew so often with what was built."""
        until(lambda: self.log.read_text().count("a new kernel gets all transactions again") >= times, 60,
              lambda: f"the rollup takes the new kernel: {self.rollup.tail()}")
        self.ready()

    def close(self):
        self.shell.kill()
        self.shell.wait()
        self.stop()

    def stop(self):
        """Ctrl-C in the other terminal."""
        if self.rollup and self.rollup.is_alive():
            os.killpg(self.rollup.child.pid, signal.SIGTERM)
            self.rollup.child.wait()

"""Organisations that follow the manual, each on a host and in a folder of its own. Hosts are network namespaces with
the manual's host names, so its commands run as written. A file reaches another one only through `send`."""

import concurrent.futures
import contextlib
import json
import os
import re
import shutil
import socket
import threading

from tests.lib.harness import ROOT, Cluster, check, step, until
from tests.lib.namespaces import Net, address, enter, run
from tests.lib.web import ask

NAMES = "acme", "bolt", "corp", "dyna", "cato", "operator", "stranger"
PRINTED = {"KEY": r"\b[0-9a-f]{64}\b", "ROOT": r"\b[0-9a-f]{64}\b", "KT1...": r"KT1\w{33}", "sr1...": r"sr1\w{33}"}


def blocks(page, heading):
    """The lines of each indented block of the section whose heading begins so."""
    text = (ROOT / "docs/operate" / page).read_text()
    section = text.split(f"\n## {heading}")[1].split("\n## ")[0].replace("\\\n", "")
    return [[" ".join(line.split()) for line in block.splitlines()]
            for block in re.findall(r"(?:^    .*\n)+", section, re.M)]


class Organisation:
    def __init__(self, world, name):
        self.world, self.name, self.number = world, name, NAMES.index(name) + 1
        self.address, self.folder = address(self.number), world.directory / name
        self.variables, self.programs, self.typed = {}, {}, 0
        self.folder.mkdir()

    def shell(self, line):
        """The manual's lines are acme's."""
        words = self.world.words | {"acme": self.name if self.name != "operator" else "acme"}
        command = re.sub("|".join(rf"(?<!\w){re.escape(word)}" for word in words), lambda found: words[found[0]], line)
        variables = {"PATH": self.world.path} | self.variables
        self.typed += 1
        step(f"{self.name}$ {command[:150]}")
        return ["nsenter", f"--net=/proc/{os.getpid()}/fd/{self.world.net.members[self.number]}", "env",
                f"--chdir={self.folder}", *(f"{name}={value}" for name, value in variables.items()),
                "bash", "-c", f"exec {command}"]

    def type(self, line, is_patient=False):
        """Runs a line, if patient until it succeeds. A placeholder in its comment gets its value from the output."""
        command, _, shown = line.partition(" # ")
        arguments = self.shell(command)
        done = (self.world.run_until(lambda done: done.returncode == 0, *arguments) if is_patient
                else self.world.run(*arguments, seconds=300))
        for placeholder, pattern in PRINTED.items():
            if placeholder in shown:
                self.world.words.setdefault(placeholder, re.findall(pattern, done.stdout + done.stderr)[-1])
        return done.stdout

    def start(self, line):
        program = os.path.basename(line.split()[0])
        self.programs[program] = self.world.spawn(self.shell(line), f"{self.name}-{program}")
        return self.programs[program]

    def send(self, path, *others, under=None):
        for other in others:
            target = other.folder / (under or path)
            target.parent.mkdir(exist_ok=True)
            shutil.copy(self.folder / path, target)

    def inside(self, action):
        """Calls `action` on this host."""
        def run_there():
            enter(self.world.net.members[self.number])
            return action()
        with concurrent.futures.ThreadPoolExecutor(1) as pool:
            return pool.submit(run_there).result()

    def get(self, port, path):
        return self.inside(lambda: ask(f"http://127.0.0.1:{port}{path}"))

    def read(self, port, path):
        return json.loads(until(lambda: (answer := self.get(port, path))[0] == 200 and answer[1], 120,
                                lambda: f"{self.name}: {path}: {self.get(port, path)}"))

    def metric(self, port, name):
        found = re.search(rf"^{name} (\S+)$", self.get(port, "/metrics")[1], re.M)
        return found and float(found[1])

    def wait_ready(self, program, port):
        process = self.programs[program]

        def is_ready():
            check(process.is_alive(), f"{self.name}: {program} has ended: {process.tail()}")
            return self.get(port, "/readyz")[0] == 200

        until(is_ready, 120, lambda: f"{self.name}: {program} is ready: {self.get(port, '/readyz')}\n{process.tail()}")

    def forward(self, port, other, other_port):
        """Makes a loopback port of another host appear on this one's loopback."""
        listener = self.inside(lambda: socket.create_server(("127.0.0.1", port)))

        def pump(source, target):
            with source, contextlib.suppress(OSError):
                while data := source.recv(1 << 16):
                    target.sendall(data)
                target.shutdown(socket.SHUT_WR)

        def serve():
            enter(self.world.net.members[other.number])
            while True:
                near = listener.accept()[0]
                with near, contextlib.suppress(OSError), socket.create_connection(("127.0.0.1", other_port)) as far:
                    for source, target in (near, far), (far, near):
                        threading.Thread(target=pump, args=(source.dup(), target.dup()), daemon=True).start()

        threading.Thread(target=serve, daemon=True).start()


class World(Cluster):
    """The test itself is a user, on a further host."""

    def __init__(self, directory, build):
        self.net = Net(len(NAMES))
        super().__init__(directory, build, count=0)
        self.path, self.words = f"{build / 'bin'}:{os.environ['PATH']}", {}
        self.of = {name: Organisation(self, name) for name in NAMES}
        hosts = directory / "hosts"
        hosts.write_text("127.0.0.1 localhost\n"
                         + "".join(f"{one.address} dsn.{name}.example\n" for name, one in self.of.items()))
        run(["mount", "--bind", hosts, "/etc/hosts"])

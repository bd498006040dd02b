"""An election on `dsn dev --seats`, with any kernel. Candidates run the commands that `dsn dev` prints."""

import json
import re
import shlex
import subprocess

from tests.lib.harness import Process, check, free_port_base, step, until
from tests.lib.web import answer_of, fetch


class DevElection:
    """`dev` is a ready Dev, which a test may replace after a restart on the same ports. Every wait calls `traffic`."""

    def __init__(self, dev, build, directory, traffic=lambda: None):
        self.dev, self.directory, self.traffic = dev, directory, traffic
        self.programs = {"dsn": build / "cli/dsn", "dsn-node": build / "consensus/node/dsn-node"}
        self.printed = {name: shlex.split(words) for name, words in
                        re.findall(r"dev: to (join|start|apply): +(.*)", dev.process.log.read_text())}
        self.committee = directory / self.printed["join"][self.printed["join"].index("--committee") + 1]
        self.nodes, self.ports = {}, {}

    def close(self):
        for node in self.nodes.values():
            node.kill()

    def get(self, path):
        return json.loads(answer_of(self.dev.url + path))

    def members(self):
        return [member["name"] for member in self.get("/v1/status")["members"]]

    def wait(self, condition, what):
        def poll():
            for process in self.dev.process, *self.nodes.values():
                check(process.is_alive(), process.tail())
            self.traffic()
            return condition()
        return until(poll, 60, lambda: f"{what() if callable(what) else what}: {self.get('/v1/election')}")

    def run(self, *words, unless=lambda: False):
        """Repeats a command that exits with 1, as it does while a node is too slow to answer."""
        said = [""]

        def succeeds():
            done = subprocess.run([self.programs["dsn"], *map(str, words)], capture_output=True, text=True, check=False)
            said.append(f"{words}: {done.stdout}{done.stderr}")
            check(done.returncode in (0, 1) or unless(), said[-1])
            return done.returncode == 0
        self.wait(lambda: unless() or succeeds(), lambda: said[-1])

    def apply(self, port=None):
        """Starts a new candidate, by default on free ports, and returns its name."""
        home, port = self.directory / f"candidate-{len(self.nodes) + 1}", port or free_port_base(5)
        join, start, apply = ([re.sub("^candidate", str(home), word) for word in self.printed[name]]
                              for name in ("join", "start", "apply"))
        self.run(*join[1:-1], port)
        name = json.loads((home / "member.json").read_text())["authorities"][0]["name"]
        self.nodes[name], self.ports[name] = Process([self.programs[start[0]], *start[1:]], home / "node.log"), port
        self.run(*apply[1:])
        return name

    def wait_seated(self, name):
        """Until it also has the history, as the manual demands before the next member leaves."""
        def is_complete():
            status = json.loads(fetch(f"http://127.0.0.1:{self.ports[name] + 4}/status") or "{}")
            return status.get("ready") and status["missing_preblocks"] == 0
        self.wait(lambda: name in self.get("/v1/election")["elected"] and is_complete(), f"{name} has a seat")
        step(f"{name} has a seat")

    def remove(self, founder):
        """By an ordinary proposal, which all members sign."""
        motion, committee = self.directory / f"remove-{founder}", ("--committee", self.committee)
        self.run("committee", "next", *committee, "--remove", founder, "--output", motion)
        for name in self.members():
            key = self.nodes[name].log.with_name("key") if name in self.nodes else (
                self.committee.parent / name / "offline-key")
            self.run("committee", "sign", *committee, motion, "--offline-key", key)
        self.run("committee", "submit", *committee, motion, unless=lambda: founder not in self.members())
        self.wait(lambda: founder not in self.members(), f"{founder} has left")
        step(f"{founder} has left")

    def replace_founders(self):
        """One by one. The terms need a seat for each."""
        for founder in self.members():
            self.wait_seated(self.apply())
            self.remove(founder)
        check(self.members() == list(self.nodes), f"the members: {self.members()}")

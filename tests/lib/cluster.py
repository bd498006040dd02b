"""The nodes of a test, in the layout of scripts/localnet."""

import json
import os
import pathlib
import signal
import shutil
import subprocess
import time

from scripts.localnet.layout import EXPORT, HTTP, ROOT, TRANSACTIONS, Nodes
from scripts.localnet.pid_files import PidFiles
from scripts.localnet.probes import http_get, is_over
from tests.lib import checks
from tests.lib.checks import Failure, PATIENCE, check, check_bound, until
from tests.lib.clients import Listener, Submitter
from tests.lib.processes import Process, die_with_parent, free_port_base


class Cluster(Nodes):
    """Nodes 1 .. count; each is a Process or None."""

    def __init__(self, directory, build, count=7, flags=()):
        base = free_port_base(10 * count + 10)
        super().__init__(pathlib.Path(directory), pathlib.Path(build).resolve(), count, base, flags)
        self.nodes = {}
        self.processes = []
        self.files = 0
        self.tls = None  # an ssl.SSLContext when the nodes speak TLS
        self.token = None  # shown to the nodes' HTTP ports

    def new_file(self, name, suffix):
        self.files += 1
        return self.directory / f"{name}-{self.files}{suffix}"

    def save(self, document):
        path = self.new_file("document", ".json")
        path.write_text(json.dumps(document))
        return path

    def host(self, n):  # pylint: disable=unused-argument
        return "127.0.0.1"

    def url(self, n, service):
        return f"{'https' if self.tls else self.scheme(service)}://{self.host(n)}:{self.port(n, service)}"

    def make_committee(self, *flags):
        self.run(*self.committee_arguments(), *flags)

    def run(self, *arguments, seconds=60, code=0):
        """Runs a program to its end; its stdout and stderr. `code`: None for any."""
        try:
            done = subprocess.run([str(a) for a in arguments], stdin=subprocess.DEVNULL, capture_output=True,
                                  text=True, timeout=seconds * checks.SLOW * PATIENCE, cwd=ROOT,
                                  preexec_fn=die_with_parent, check=False)
        except subprocess.TimeoutExpired as expired:
            raise Failure(f"{arguments[0]} does not end: {(expired.stderr or b'').decode()[-500:]}") from expired
        check(code in (None, done.returncode),
              f"{pathlib.Path(arguments[0]).name}: exit code {done.returncode}, not {code}: {done.stdout}{done.stderr}")
        return done

    def run_until(self, condition, *arguments):
        """For a program that asks nodes, and gives them less time than a busy machine may need: again, until
        `condition(done)` holds."""
        tries = []

        def holds():
            tries.append(self.run(*arguments, seconds=120, code=None))
            return condition(tries[-1])

        until(holds, 30,
              lambda: f"{tries[-1].args[:3]}: exit code {tries[-1].returncode}: {tries[-1].stdout}{tries[-1].stderr}")
        return tries[-1]

    def spawn(self, arguments, name, before=None, environment=None):
        process = Process(arguments, self.directory / f"{name}.log", before=before, environment=environment)
        self.processes.append(process)
        return process

    def start(self, n, *flags):
        self.nodes[n] = self.spawn(self.node_arguments(n, *flags), f"node-{n}")

    def start_all(self, *flags):
        for n in range(1, self.count + 1):
            self.start(n, *flags)
        self.wait_ready()

    def set_lanes(self, lanes):
        """Ends the first epoch, unless one lane is wanted."""
        if lanes == 1:
            return
        members, motion = range(1, self.count + 1), self.new_file("motion", "")
        committee = shutil.copy(self.committee, self.new_file("operator", ".json"))

        def operate(word, *flags):
            self.run_until(lambda done: done.returncode == 0,
                           self.tool("dsn"), "committee", word, "--committee", committee, *flags)

        # A benchmark may run the last release, which needs --lane-windows.
        operate("next", "--lanes", lanes, "--lane-windows", "scaled", "--output", motion)
        for n in members:
            operate("sign", motion, "--offline-key", self.offline_key(n))
        operate("submit", motion)
        until(lambda: all(self.status(n).get("lanes") == lanes for n in members), 60, f"all have {lanes} lanes")
        self.wait_ready()

    def get(self, n, path):
        """(status code, body), or (0, "") when nobody answers."""
        return http_get(self.url(n, HTTP) + path, 2 * checks.SLOW, self.token, self.tls)

    def status(self, n):
        code, body = self.get(n, "/status")
        return json.loads(body) if code == 200 else {}

    def is_ready(self, n):
        check(self.nodes[n].is_alive(), f"node {n} ended: {self.nodes[n].tail()}")
        return self.get(n, "/readyz")[0] == 200

    def wait_ready(self, nodes=None, seconds=30):
        for n in nodes or range(1, self.count + 1):
            until(lambda n=n: self.is_ready(n), seconds, lambda n=n: f"node {n} is ready: {self.get(n, '/readyz')}")

    def fetch(self, n, path):
        """What a node that runs has there: on a busy machine it may not answer at once."""
        return until(lambda: (answer := self.get(n, path))[0] == 200 and answer, 30,
                     lambda: f"node {n} answers {path}: {self.get(n, path)}")[1]

    def value(self, n, field):
        """Of its /status."""
        return json.loads(self.fetch(n, "/status"))[field]

    def metric(self, n, name):
        for line in self.fetch(n, "/metrics").splitlines():
            if line.startswith(name + " "):
                return float(line.split()[-1])
        raise Failure(f"node {n} has no metric {name}")

    def wait_ordered(self, nodes):
        """All that they have taken in. Metrics may be older than the question: a pre-block made after it shows
        that they are not."""
        def has_ordered(n, index):
            values = dict(line.rsplit(" ", 1) for line in self.fetch(n, "/metrics").splitlines()
                          if line.startswith("dsn_"))
            return float(values["dsn_preblock_index"]) >= index and float(values["dsn_bytes_in_flight"]) == 0

        index = self.submit(nodes[:1], self.new_file("mark", "").name, "--count", 1).finish()[0].index
        for n in nodes:
            until(lambda n=n: has_ordered(n, index), 30, f"node {n} has ordered all")

    def kill9(self, *nodes):
        for n in nodes:
            self.nodes[n].signal(signal.SIGKILL)
        for n in nodes:
            self.nodes[n].child.wait()

    def terminate(self, *nodes):
        """SIGTERM to all of them; each must end with 0 in time. Seconds until the last one did."""
        begun = time.monotonic()
        for n in nodes:
            self.nodes[n].signal(signal.SIGTERM)
        for n in nodes:
            code = self.nodes[n].wait(5)
            check(code == 0, f"node {n}: SIGTERM: exit code {code}: {self.nodes[n].tail()}")
        took = time.monotonic() - begun
        check_bound(took, 5, f"SIGTERM of nodes {nodes}")
        return took

    def listen(self, *nodes, flags=(), from_id=0):
        return Listener(self, [self.url(n, EXPORT) for n in nodes], *flags, from_id=from_id)

    def verify(self, *nodes, flags=(), from_id=0):
        return self.listen(*nodes, flags=("--verify", "--committee", self.committee, *flags), from_id=from_id)

    def submit(self, nodes, prefix, *flags, level="committed", size=64):
        return Submitter(self, [self.url(n, TRANSACTIONS) for n in nodes], prefix, *flags, level=level, size=size)

    def close(self):
        for process in self.processes:
            process.kill()
            if process.child.stdout:
                process.child.stdout.close()


class ScriptCluster(Cluster):
    """The same, started and stopped by scripts/cluster.sh; rollup node and sequencer too."""

    mode = "inbox"  # how payload reaches the rollup

    def __init__(self, *arguments, **options):
        super().__init__(*arguments, **options)
        self.rollup_port, self.sequencer_port, self.feeder_port = range(self.base + 5, self.base + 8)
        self.pid_files = PidFiles(self.directory)

    def environment(self):
        return dict(os.environ, MODE=self.mode, FEEDER_PORT=str(self.feeder_port), BUILD=str(self.build),
                    LOCAL=str(self.directory), NODES=str(self.count), PORT_BASE=str(self.base),
                    ROLLUP_PORT=str(self.rollup_port), SEQUENCER_PORT=str(self.sequencer_port),
                    READY_SECONDS="600", DEADLINE=str(60 * checks.SLOW * PATIENCE))

    def script(self, *command):
        done = subprocess.run(["scripts/cluster.sh", *command], cwd=ROOT, env=self.environment(),
                              stdin=subprocess.DEVNULL, stdout=subprocess.DEVNULL, stderr=subprocess.PIPE, text=True,
                              timeout=900, check=False)
        check(done.returncode == 0, f"cluster.sh {command}: {done.returncode}: {done.stderr}")

    def script_kill(self):
        """What the script started is there before, and nothing of it afterwards."""
        check(len(self.started()) >= self.count - 1, f"the script's processes are not found: {self.started()}")
        self.script("kill")
        check(not self.started(), f"cluster.sh kill left {self.started()}")
        check(not self.pid_files.names(), "cluster.sh kill left pid files")

    def started(self):
        """Living processes with this cluster's directory in their arguments."""
        found = []
        for entry in pathlib.Path("/proc").iterdir():
            if not entry.name.isdigit() or int(entry.name) == os.getpid():
                continue
            try:
                line = (entry / "cmdline").read_bytes()
            except OSError:
                continue
            if str(self.directory).encode() in line:
                found.append(int(entry.name))
        return found

    def script_pid(self, name):
        running = self.pid_files.running(name)
        check(running, f"{name} does not run")
        return running[name]

    def script_kill9(self, name):
        pid = self.script_pid(name)
        os.kill(pid, signal.SIGKILL)
        until(lambda: is_over(pid), 30, f"{name} is gone")

    def close(self):
        super().close()
        for pid in self.started():
            os.kill(pid, signal.SIGKILL)


def check_one_vertex_per_slot(cluster, nodes):
    """No two certified headers of one author and round, over all nodes' DAGs; no evidence anywhere."""
    slots = {}
    for n in nodes:
        top = cluster.value(n, "quorum_round")
        for start in range(1, top + 1, 32):
            dag = json.loads(cluster.fetch(n, f"/dag?from={start}"))
            for vertex in dag["vertices"]:
                slot = (vertex["round"], vertex["author"])
                other = slots.setdefault(slot, vertex["digest"])
                check(other == vertex["digest"], f"author {slot[1]} has two certified headers of round {slot[0]}")
        equivocations = cluster.metric(n, 'dsn_refused_total{reason="EQUIVOCATION"}')
        check(equivocations == 0, f"node {n} counts {equivocations:.0f} equivocations")
    return len(slots)

"""A cluster whose committee changes: machines 1 .. MACHINES, each the node of some member or of none."""

import json
import re
import signal

from tests.lib.harness import TRANSACTIONS, Cluster, check, free_port_base, until

MACHINES = 18
UNANSWERED = re.compile("answers at|could begin the next epoch|dsn-signer does not answer")
OWN_CHANGES_MAX = 4  # that a member may make without a quorum
ALARM = re.compile("EQUIVOCATION|SIGNATURE|ALARM|signed with our key|two certificates|another pre-block than ours")


class LivingCluster(Cluster):
    """A member is named after its first machine, where its offline key lies."""

    def __init__(self, directory, build, count=7, flags=()):
        super().__init__(directory, build, count, flags)
        self.base = free_port_base(10 * MACHINES + 10)
        self.members = {n: n for n in range(1, count + 1)}  # their machines
        self.epoch = 0
        self.rollup_port, self.sequencer_port = self.base + 5, self.base + 6

    def make_committee(self, *flags):
        """Operators have a copy of their own: nobody else is helped by the handovers that they keep."""
        super().make_committee(*flags)
        (self.directory / "operator.json").write_bytes(self.committee.read_bytes())

    def node_arguments(self, n, *flags):
        return super().node_arguments(n, *flags, *(["--member", self.member_file(n)] if n > self.count else []))

    def member_file(self, n):
        return self.home(n) / "member.json"

    def command(self, word, *flags):
        return [self.tool("dsn"), "committee", word, "--committee", self.directory / "operator.json", *flags]

    def operate(self, word, *flags, code=0):
        """Again where a knock was not answered in its 3 s, unless that is expected. A motion may have been taken for all
        that, and then its epoch ends before the next try."""
        unanswered = []

        def is_answered(done):
            if code != 1 and done.returncode == 1 and UNANSWERED.search(done.stderr):
                unanswered.append(done)
                return False
            was_taken = unanswered and word == "submit" and code == 0 and "does not follow" in done.stderr
            check(done.returncode == code or was_taken,
                  f"dsn committee {word}: exit code {done.returncode}, not {code}: {done.stdout}{done.stderr}")
            return True

        done = self.run_until(is_answered, *self.command(word, *flags))
        return done.stdout + done.stderr

    def join(self, n, member=None):
        self.run(self.tool("dsn"), "committee", "join", "--name", f"node-{member or n}", "--host", "127.0.0.1",
                 "--port-base", self.port(n, 0), "--dir", self.home(n))

    def wait_epoch(self, nodes):
        for n in nodes:
            until(lambda n=n: self.status(n).get("epoch") == self.epoch or check(
                self.nodes[n].is_alive(), f"node {n} ended: {self.nodes[n].tail()}"), 60,
                lambda n=n: f"node {n} knows epoch {self.epoch}: {self.nodes[n].tail()}")

    def start_waiting(self, n, *flags):
        """A machine that no committee names yet. The first members may all be gone."""
        self.start(n, "--init", "--committee", self.directory / "operator.json", *flags)
        self.wait_epoch([n])

    def wait_complete(self, n):
        """What the manual says to wait for before the next member loses its data."""
        until(lambda: (status := self.status(n)).get("ready") and status["missing_preblocks"] == 0
              and status["missing_batches"] == status["lag_preblocks"] == 0, 60,
              lambda: f"node {n} has recovered: {self.status(n)}")

    def accept_alone(self, n, prefix="alone"):
        """Node n accepts 20 transactions that no peer receives, and stays down. Returns their receipts."""
        others = [other for other in self.running() if other != n]
        for other in others:
            self.nodes[other].signal(signal.SIGSTOP)
        promises = self.submit([n], prefix, "--count", 20, "--window", 1, level="accepted").finish()
        check(len(promises) == 20, f"{len(promises)} of 20 are accepted")
        self.kill9(*others, n)
        for other in others:
            self.start(other)
        self.wait_ready(others)
        return promises

    def running(self):
        return [n for n in self.members.values() if self.nodes[n].is_alive()]

    def handed_over(self, times=1):
        self.epoch += times
        self.wait_epoch(self.running())
        self.wait_ready(self.running())

    def motion(self, *flags, signers=None):
        """Its file, signed by these members, or by the smallest quorum."""
        path = self.new_file("motion", "")
        self.operate("next", "--output", path, *flags)
        for n in signers or list(self.members)[(len(self.members) - 1) // 3:]:
            self.operate("sign", path, "--offline-key", self.home(n) / "offline-key")
        return path

    def change(self, *flags, add=(), remove=(), submitting=()):
        flags += ("--add", ",".join(str(self.member_file(n)) for n in add)) if add else ()
        flags += ("--remove", ",".join(f"node-{n}" for n in remove)) if remove else ()
        self.operate("submit", self.motion(*flags), *submitting)
        self.members = {m: n for m, n in self.members.items() if m not in remove} | {n: n for n in add}
        self.handed_over()

    def alone(self, member):
        return "--offline-key", self.home(member) / "offline-key"

    def rekey(self, member):
        self.operate("rekey", *self.alone(member), "--dir", self.home(self.members[member]))
        self.handed_over()

    def move(self, member, n):
        """To machine n, which waits already."""
        self.operate("move", *self.alone(member), "--member", self.member_file(n))
        self.members[member] = n
        self.handed_over()

    def links(self, n):
        """Names of the members that node n reaches."""
        return {peer["name"] for peer in json.loads(self.fetch(n, "/status"))["peers"] if peer["up"]}

    def receipt(self, n, text):
        """What dsn submit prints, once node n takes it."""
        return self.run_until(lambda done: done.returncode == 0, self.tool("dsn"), "submit", "--transactions-url",
                              self.url(n, TRANSACTIONS), "--text", text).stdout

    def last_index(self):
        """Of a pre-block behind all that the members have taken in."""
        self.wait_ordered(self.running())
        return self.submit(self.running()[:1], "last", "--count", 1).finish()[0].index

"""Settings and upgrades of a rollup, signed by its committee."""

import json

from tests.lib.harness import check
from tests.lib.web import ask


class Quorum:
    """What the present members decide for the rollup of a node."""

    def __init__(self, cluster, url):
        self.cluster, self.url = cluster, url
        self.address = json.loads(ask(url + "/global/smart_rollup_address")[1])
        self.file = "--committee", cluster.directory / "operator.json", cluster.directory / "proposal.json"

    def dsn(self, *words, code=0, variables=()):
        done = self.cluster.run("env", *variables, self.cluster.tool("dsn"), *words, code=code)
        return (done.stderr + done.stdout).strip()

    def decide(self, what, proposing, signing=()):
        """It asks no rollup node. An earlier release has no flag for that, and ignores the variable."""
        said = self.dsn(what, "propose", "--rollup", self.address, "--until", 1000000,
                        "--output", self.file[-1], *proposing, variables=["DSN_FORCE=true"])
        for n in self.cluster.running():
            self.dsn(what, "sign", "--key", self.cluster.home(n) / "key", *signing, *self.file)
        return said

    def choose_kernel(self, kernel, *proposing):
        """Flags of the handover that names it."""
        flags = "--kernel", kernel
        return "--rollup", self.address, "--kernel", self.decide("upgrade", (*flags, *proposing), flags).split()[-1]

    def upgrade(self, word, *flags, code=0):
        return self.dsn("upgrade", word, "--rollup-node-url", self.url, *flags, code=code)

    def is_refused(self, named, line):
        said = self.cluster.operate("submit", self.cluster.motion(*named), "--rollup-node-url", self.url, code=2)
        check(line in said, said)

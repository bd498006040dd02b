"""A dsn-feeder beside a cluster."""

from tests.lib.harness import EXPORT
from tests.lib.server import Server


class Feeder(Server):
    prefix = "dsn_feeder_"

    def arguments(self):
        return self.cluster.build / "sequencer/dsn-feeder", "--rpc-port", self.port, "--rollup-node-url", ""

    def member_flags(self):
        return ("--committee", self.cluster.committee, "--export-url", self.cluster.url(1, EXPORT),
                "--pages-dir", self.directory / "pages", "--data-dir", self.directory / "index")

    def pages(self):
        """Those on its disk, by digest."""
        return {bytes.fromhex(path.name[2:]): path.read_bytes() for path in (self.directory / "pages").iterdir()}

    def page(self, digest):
        return self.get("/00" + digest.hex())

"""A real Kubo, offline and on loopback."""

import base64
import json
import os
import re

from tests.lib.harness import ROOT, check
from tests.lib.server import Server

TOKEN = "0123456789abcdef" * 4


def cid(digest):
    return "b" + base64.b32encode(bytes.fromhex("0155a0e40220") + digest).decode().lower().rstrip("=")


class Kubo(Server):
    """Set up as the manual says. `url` is the gateway. The RPC API demands a token."""

    def __init__(self, cluster, name="kubo"):
        super().__init__(cluster, name)
        self.program = cluster.run(ROOT / "scripts/install_kubo.sh").stdout.strip()
        self.environment = {"PATH": os.environ["PATH"], "HOME": str(self.directory), "IPFS_PATH": str(self.directory),
                            "IPFS_TELEMETRY": "off"}
        page = (ROOT / "docs/operate/ipfs.md").read_text()
        profile = re.search(r"^    ipfs init --profile (\S+)$", page, re.M)[1]
        self.run("init", "--empty-repo", "--profile", profile + ",test,autoconf-off,announce-off")
        path = self.directory / "config"
        config = json.loads(path.read_text())
        check(not (config["Bootstrap"] or config["Discovery"]["MDNS"]["Enabled"] or config["AutoConf"]["Enabled"]),
              "these profiles no longer keep Kubo off the network")
        config["Addresses"] |= {"Swarm": [], "Gateway": f"/ip4/127.0.0.1/tcp/{self.port}",
                                "API": f"/ip4/127.0.0.1/tcp/{self.port + 1}"}
        config["Gateway"] |= {"NoFetch": True, "NoDNSLink": True}
        config["Plugins"]["Plugins"] = {"telemetry": {"Disabled": True}}
        config["API"]["Authorizations"] = {"test": {"AuthSecret": f"bearer:{TOKEN}", "AllowedPaths": ["/api/v0"]}}
        path.write_text(json.dumps(config))
        token_file = cluster.new_file("token", ".txt")
        token_file.touch(0o600)
        token_file.write_text(TOKEN)
        self.api = f"http://127.0.0.1:{self.port + 1}"
        self.observer_flags = "--ipfs-api", self.api, "--ipfs-token-file", token_file

    def arguments(self):
        return self.program, "daemon", "--offline"

    def run(self, *words):
        return self.cluster.run("env", "-i", *map("=".join, self.environment.items()), self.program, "--offline",
                                "--api-auth", f"bearer:{TOKEN}", *words).stdout

"""A committee with several namespaces under load, for the test of neighbours and for the benchmark."""

import json
import signal

from tests.lib.harness import TRANSACTIONS, check
from tests.lib.living import LivingCluster


class SharedCluster(LivingCluster):
    def begin(self, namespaces, *flags):
        self.make_committee()
        self.start_all("--init", "--retain-bytes", "256MiB", "--retain-for", "none", "--retain-early", 0, *flags)
        if namespaces > 1:
            self.change("--namespaces", namespaces)

    def spammer(self, nodes, namespace, *flags):
        return [self.tool("dsn-spammer"), "--transactions-url", ",".join(self.url(n, TRANSACTIONS) for n in nodes),
                "--namespace", namespace, "--size", 512, "--json", *flags]

    def saturate(self, nodes, namespace, streams):
        return self.spawn(self.spammer(nodes, namespace, "--max-rate", "--connections", streams),
                          self.new_file("spammer", "").name)

    def send_lightly(self, node, namespace, seconds):
        """100 single calls a second, each until it is committed. The spammer's summary."""
        command = self.spammer([node], namespace, "--rate", 100, "--level", "committed", "--duration", f"{seconds}s")
        return json.loads(self.run(*command, seconds=seconds + 60).stdout)


def stop_spammers(spammers):
    for spammer in spammers:
        check(spammer.is_alive(), f"a spammer ended early: {spammer.tail()}")
        spammer.signal(signal.SIGKILL)
        spammer.wait(60)

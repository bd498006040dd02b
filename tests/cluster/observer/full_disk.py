#!/usr/bin/env python3
"""An observer and a feeder on a full disk keep running, serve what they have and are not ready. They go on by
themselves when there is room, and a restart finds everything."""

import resource
import signal

from observer import check_receipts

# isort: split
from tests.lib.harness import EXPORT, Cluster, check, main, step, until
from tests.lib.observer import Observer

PAGE_BYTES = 4096  # the limit on file sizes: the feeder's pages still fit, so that its index is what fails


class SmallDisks(Cluster):
    def spawn(self, arguments, name):
        """A write beyond the limit on file sizes then fails, as on a full disk."""
        return super().spawn(arguments, name, before=lambda: signal.signal(signal.SIGXFSZ, signal.SIG_IGN))


class Feeder(Observer):
    def start(self):
        self.process = self.cluster.spawn(
            [self.cluster.build / "sequencer/dsn-feeder", "--committee", self.cluster.committee,
             "--rpc-port", self.port, "--pages-dir", self.cluster.directory / "pages",
             "--data-dir", self.cluster.directory / self.name, *self.flags], self.name)
        until(lambda: self.get("/healthz"), 30, lambda: f"the feeder answers: {self.process.tail()}")

    def last(self):
        return self.get("/status")["last"]


def is_full(server):
    code, answer = server.ask("/readyz")
    return code == 503 and "cannot be written" in str(answer)


def set_disk_full(server, full):
    most = resource.getrlimit(resource.RLIMIT_FSIZE)[1]
    resource.prlimit(server.process.child.pid, resource.RLIMIT_FSIZE, (PAGE_BYTES if full else most, most))


def wait_for(server, condition, what):
    def holds():
        check(server.process.is_alive(), f"the {server.name} has ended with {server.process.child.returncode}")
        return condition(server)
    until(holds, 90, lambda: f"the {server.name} {what}: {server.process.tail()}")


def test(args, directory, clusters):
    clusters.append(cluster := SmallDisks(directory, args.build, count=4))
    cluster.make_committee()
    cluster.start_all("--init")
    source = "--export-url", cluster.url(1, EXPORT)
    observer = Observer(cluster, "observer", cluster.base + 6, *source)
    servers = observer, Feeder(cluster, "feeder", cluster.base + 8, *source, "--rollup-node-url", "")
    receipts = []

    def order():
        receipts.extend(cluster.submit([1], f"tx{len(receipts)}", "--count", 1).finish())
        return receipts[-1].index

    def catch_up():
        last = order()
        for server in servers:
            wait_for(server, lambda each: each.last() >= last and each.ask("/readyz")[0] == 200, f"has {last}")
        check_receipts(observer, receipts)

    catch_up()
    step("the disks are full")
    for server in servers:
        set_disk_full(server, True)
    for server in servers:
        wait_for(server, lambda each: order() and is_full(each), "says so")
    order()
    check_receipts(observer, [receipt for receipt in receipts if receipt.index <= observer.last()])

    step("there is room again")
    for server in servers:
        set_disk_full(server, False)
    catch_up()
    for server in servers:
        server.process.child.terminate()
        check(server.process.wait(30) == 0, server.process.tail())
        server.start()
    check(observer.get("/v1/status")["archive"]["first"] == 1, "the archive begins at 1")
    catch_up()


if __name__ == "__main__":
    main(__doc__, test)

#!/usr/bin/env python3
"""An observer under load: what it costs to follow and index all that a network orders, how fast one reader gets history,
and what many readers at the tip cost. Never part of the tests."""

import argparse
import json
import pathlib
import re
import subprocess
import sys
import time

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[2]))
from scripts.bench.ordering import cpu_seconds, new_network, resident_mb
from scripts.localnet.layout import ROOT, TRANSACTIONS, LaunchError
from scripts.localnet.probes import http_get


def arguments():
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--nodes", type=int, default=4)
    parser.add_argument("--rate", type=int, default=5000, help="tx/s while there are many readers")
    parser.add_argument("--size", type=int, default=128, help="bytes of a transaction")
    parser.add_argument("--readers", type=int, default=1000)
    parser.add_argument("--seconds", type=int, default=30, help="of each part")
    parser.add_argument("--port-base", type=int, default=22000)
    parser.add_argument("--sync", default="process")
    parser.add_argument("--node-args", default="")
    parser.add_argument("--build", default="build/release")
    return parser.parse_args()


class Bench:
    def __init__(self, args, cluster):
        self.args, self.cluster = args, cluster
        self.pid = cluster.processes.running()["observer"]

    def get(self, path):
        return http_get(self.cluster.urls["observer"] + path, 60)[1]

    def last(self):
        return json.loads(self.get("/v1/status"))["archive"]["last"]

    def transactions(self):
        return int(float(re.search(r"^dsn_observer_transactions_total (\S+)", self.get("/metrics"), re.M)[1]))

    def submit(self, *rate):
        """A spammer over all members; the caller ends it."""
        urls = self.cluster.endpoints(TRANSACTIONS)
        return subprocess.Popen(
            [ROOT / self.args.build / "cli/dsn-spammer", "--transactions-url", urls, *rate, "--size", str(self.args.size),
             "--group", "100", "--duration", f"{2 * self.args.seconds + 60}s"], stdin=subprocess.DEVNULL, stdout=subprocess.DEVNULL)

    def read(self, count, seconds, *places):
        done = subprocess.run([ROOT / self.args.build / "tests/bench/readers", f"http://127.0.0.1:{self.args.port_base + 1}",
                               str(count), str(seconds), *map(str, places)], stdout=subprocess.PIPE, text=True, check=True)
        return json.loads(done.stdout)

    def costing(self, work):
        """What `work` returns, with the cores that the observer took."""
        cpu, begun = cpu_seconds([self.pid]), time.monotonic()
        result = work()
        result["cores"] = round((cpu_seconds([self.pid]) - cpu) / (time.monotonic() - begun), 3)
        return result

    def follow(self):
        before = self.transactions()
        time.sleep(self.args.seconds)
        return {"tx_per_s": round((self.transactions() - before) / self.args.seconds)}

    def run(self):
        spammer = self.submit("--max-rate")
        try:
            time.sleep(5)
            follow = self.costing(self.follow)
            follow["tx_per_core_second"] = round(follow["tx_per_s"] / follow["cores"])
        finally:
            spammer.terminate()
            spammer.wait()
        time.sleep(5)
        history = self.costing(lambda: self.read(1, 60, 0, self.last()))
        spammer = self.submit("--rate", str(self.args.rate))
        try:
            time.sleep(5)
            tip = self.costing(lambda: self.read(self.args.readers, self.args.seconds, self.last()))
        finally:
            spammer.terminate()
            spammer.wait()
        return {"size": self.args.size, "follow": follow, "history": history, "tip": {"rate": self.args.rate, **tip},
                "resident_mb": round(resident_mb([self.pid]))}


def main():
    args = arguments()
    cluster = new_network(args)
    cluster.start()
    try:
        cluster.start_service("observer")
        cluster.wait_ready("observer")
        print(json.dumps(Bench(args, cluster).run(), indent=1))
        return 0
    finally:
        cluster.processes.stop()


if __name__ == "__main__":
    try:
        sys.exit(main())
    except LaunchError as error:
        sys.exit(f"bench: {error}")

#!/usr/bin/env python3
"""A member's retention and a feeder follow a rollup whose kernel keeps DSN's storage under the prefix /dsn."""

import json
import pathlib
import sys

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[3]))
from tests.lib.harness import check, main, step, until
from tests.lib.living import LivingCluster
from tests.lib.rollup import Rollup


def test(args, directory, clusters):
    clusters.append(cluster := LivingCluster(directory, args.build, count=4))
    cluster.make_committee()
    rollup, url, kernel = Rollup(cluster), f"http://127.0.0.1:{cluster.rollup_port}", directory / "kernel.wasm"
    cluster.run(cluster.tool("dsn"), "kernel", "pack", "--committee", cluster.committee, "--output", kernel,
                "--application", "own", "--kernel", cluster.build / "tests/kernel/kernel_token_library.wasm")
    cluster.spawn(cluster.rollup_command(kernel, directory / "rollup", cluster.rollup_port, "--block-time", "200ms"),
                  "rollup")
    for n in 1, 2, 3:
        cluster.start(n, "--init")
    cluster.start(4, "--init", "--retain", 1, "--namespace-rollups", f"0={url}", "--bridge-log", "/dsn/log")
    cluster.wait_ready()
    feeder = cluster.feeder_command(cluster.rollup_port + 2, url, "--pages-dir", directory / "pages",
                                    "--data-dir", directory / "feeder")
    said = cluster.run(*feeder, "--prefix", "dsn/", code=2).stderr
    check("--prefix: expected a storage path" in said, said)
    cluster.spawn([*feeder, "--prefix", "/dsn"], "feeder")
    sequencer = cluster.spawn(cluster.sequencer_command(cluster.sequencer_port, url, "--kernel-state", "/dsn"),
                              "sequencer")

    applied = cluster.submit([1], "applied", "--count", 5, "--window", 1).finish()[-1].index
    until(lambda: int(rollup.value("/dsn/index") or "0", 16) == applied, 90,
          lambda: f"the rollup applies them: {sequencer.tail()}")
    sequencer.kill()
    last = cluster.submit([1], "waiting", "--count", 5, "--window", 1).finish()[-1].index

    def fed():
        return json.loads(rollup.get(cluster.rollup_port + 2, "/status") or "{}")
    until(lambda: (fed().get("applied"), fed().get("last")) == (applied, last), 60, fed)
    step(f"the feeder knows that pre-blocks {applied + 1} to {last} are still needed")
    if not args.prune:
        return

    cluster.submit((1, 2, 3, 4), "load", "--interval", "10ms")
    until(lambda: cluster.value(4, "oldest_index") > 1, 120, lambda: f"the member prunes: {cluster.status(4)}")
    pruned_at = cluster.value(4, "round")
    until(lambda: cluster.value(4, "round") > pruned_at + 400, 120, "it could prune 400 more rounds")
    check(cluster.value(4, "oldest_index") == applied + 1, f"it keeps what follows {applied}: {cluster.status(4)}")


if __name__ == "__main__":
    main(__doc__, test, lambda parser: parser.add_argument("--prune", action="store_true", help="until it prunes"))

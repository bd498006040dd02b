#!/usr/bin/env python3
"""The README's local cluster: its grpcurl commands submit a transaction and find it in the stream, and
`dsn-sequencer --mock-rollup` finds the cluster's committee."""

import json
import pathlib
import re
import shlex
import sys

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[3]))
from scripts.localnet.probes import http_get
from tests.lib.harness import EXPORT, ROOT, TRANSACTIONS, ScriptCluster, check, main, step, until
from tests.lib.pinned import pinned_program


def grpcurl_commands(cluster):
    """With this cluster's ports."""
    text = (ROOT / "README.md").read_text().replace("\\\n", "")
    text = re.sub(r"127\.0\.0\.1:(640\d\d)", lambda found: f"127.0.0.1:{int(found[1]) - 64000 + cluster.base}", text)
    return [shlex.split(line) for line in re.findall(r"^    grpcurl (.*)", text, re.MULTILINE)]


def test(args, directory, clusters):
    grpcurl = pinned_program("grpcurl")
    (directory / "build").mkdir()
    cluster = ScriptCluster(directory / "build/local", args.build)
    clusters.append(cluster)
    cluster.script("start")

    submit, follow = grpcurl_commands(cluster)
    receipt = json.loads(cluster.run(grpcurl, *submit).stdout)
    check(receipt["level"] == "LEVEL_COMMITTED" and int(receipt["index"]) > 0, f"the receipt: {receipt}")
    stream = cluster.spawn([grpcurl, *follow], "stream")
    until(lambda: '"aGVsbG8="' in stream.log.read_text(), 60, lambda: f"the stream: {stream.tail()}")
    step("grpcurl submits a transaction, and finds it in the stream")

    sequencer = cluster.spawn(["env", "--chdir", directory, cluster.build / "sequencer/dsn-sequencer", "--mock-rollup",
                               "--export-url", cluster.url(1, EXPORT),
                               "--transactions-url", cluster.url(1, TRANSACTIONS),
                               "--http-listen", f"127.0.0.1:{cluster.sequencer_port}"], "sequencer")
    until(lambda: http_get(f"http://127.0.0.1:{cluster.sequencer_port}/blocks/{receipt['index']}", 5)[0] == 200, 60,
          lambda: f"the sequencer: {sequencer.tail()}")
    step("a sequencer without --committee brings that pre-block into its own rollup")


if __name__ == "__main__":
    main(__doc__, test)

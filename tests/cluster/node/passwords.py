#!/usr/bin/env python3
"""No program prints the password of a URL, wherever the URL is given."""

import argparse
import pathlib
import sys

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[3]))
from tests.lib.harness import Cluster, check, main


def test(args: argparse.Namespace, directory: pathlib.Path, clusters: list[Cluster]) -> None:
    cluster = Cluster(directory, args.build, count=1)
    clusters.append(cluster)
    cluster.make_committee()
    dsn, spammer = cluster.tool("dsn"), cluster.tool("dsn-spammer")
    sequencer = [cluster.build / "sequencer/dsn-sequencer", "--mock-consensus"]
    observer = [cluster.build / "observer/dsn-observer", "--committee", cluster.committee,
                "--data-dir", directory / "archive"]
    commands = [
        [dsn], [dsn, "committee"], [dsn, "status"], [dsn, "submit", "--text", "x", "--transactions-url"],
        [cluster.tool("dsn-listener"), "--export-url"], [spammer, "--transactions-url"],
        [spammer, "--rate", 1, "--transactions-url"],
        cluster.node_arguments(1, "--init", "--rollup-node-url"), cluster.node_arguments(1, "--http-listen"),
        [*sequencer, "--rollup-node-url"], [*sequencer, "--publisher-url"], [*observer, "--export-listen"],
    ]
    host = f"127.0.0.1:{cluster.base}"
    urls = [f"http://me:hunter2@{host}", f"me:hunter2@{host}", f"https://me:hunter2/@hunter2@{host}/path"]
    leaks = []
    for command in commands:
        for url in urls:
            done = cluster.run(*command, url, code=None)
            check(done.returncode != 0, f"{command} takes {url}")
            leaks += [line for line in (done.stdout + done.stderr).splitlines() if "hunter2" in line]
    url = f"http://me:hunter2@{host}"
    python = "import sys; from dsn.server import Server; Server(sys.argv[1]).exchange('/', 5).__enter__()"
    javascript = "import('./clients/js/server.js').then(({ Server }) => new Server(process.argv[1]))"
    for command in ["env", "PYTHONPATH=clients/python", sys.executable, "-c", python], ["node", "-e", javascript]:
        text = cluster.run(*command, url, code=1).stderr
        check("hunter2" not in text and ("Unreachable" in text or "TypeError" in text), text)
    check(not leaks, "\n".join(leaks))


if __name__ == "__main__":
    main(__doc__, test)

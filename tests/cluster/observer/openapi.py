#!/usr/bin/env python3
"""The observer's description of its API, tried by schemathesis: requests made out of /openapi.json, good and bad ones, get the
answers that it says."""

import os
import pathlib
import subprocess
import sys

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[3]))
from tests.lib.harness import Cluster, check, main, step, until
from tests.lib.observer import Observer
from tests.lib.pypi import install
from tests.lib.short import short_or_full

PACKAGE = "schemathesis==4.32.5"
EXCLUDED = "events|outcomes|state|tables|rollup|dry-run|call-status|evidence"  # streams, and the routes of answers.py


def test(args, directory, clusters):
    program = install(args.build, PACKAGE) / "schemathesis"
    cluster = Cluster(directory, args.build, count=4)
    clusters.append(cluster)
    cluster.make_committee()
    cluster.start_all("--init")
    observer = Observer(cluster, "observer", cluster.base)
    code, sent = observer.ask("/v1/transactions", b"hello")
    check(code == 200, f"submitted: {sent}")
    until(lambda: observer.last() >= sent["preblock"], 30, "it is there")
    done = subprocess.run(
        [program, "run", f"http://127.0.0.1:{observer.port}/openapi.json", "--seed", "1",
         "--max-examples", short_or_full("4", "15"),
         "--request-timeout", "60", "--exclude-path-regex", EXCLUDED], cwd=directory, env=dict(os.environ, NO_COLOR="1"),
        stdin=subprocess.DEVNULL, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True, check=False)
    check(done.returncode == 0, f"schemathesis:\n{done.stdout}")
    step(next(line for line in done.stdout.splitlines() if "generated" in line).strip())


if __name__ == "__main__":
    main(__doc__, test)

"""Real clusters for the tests: processes on loopback with free ports and a directory of their own.

A test builds a Cluster, follows it with Listeners, feeds it with Submitters, and asks with `until` for
what must become true, with a deadline; nothing sleeps for luck. Whatever was started is stopped by its
process id when the test ends, however it ends: children die with this process too. When a check fails the
directory with all logs is kept and named.

This module runs a test, and exports what tests use of checks, clients, cluster, processes and stream.
"""

import argparse
import pathlib
import shutil
import signal
import sys
import tempfile

from scripts.localnet.layout import EXPORT, HTTP, PRIMARY, ROOT, TRANSACTIONS, WORKER
from scripts.localnet.probes import is_over
from tests.lib import checks
from tests.lib.checks import Failure, PATIENCE, check, check_bound, step, until, within
from tests.lib.clients import Acknowledged, Listener, Submitter
from tests.lib.cluster import Cluster, ScriptCluster, check_one_vertex_per_slot
from tests.lib.processes import Process, die_with_parent, free_port_base
from tests.lib.stream import (Item, check_delivered, check_dense, check_promise, check_same, fields_of,
                                      read_saved, transactions_of)

__all__ = ["Acknowledged", "Cluster", "EXPORT", "Failure", "HTTP", "Item", "Listener", "PATIENCE", "PRIMARY", "Process",
           "ROOT", "ScriptCluster", "Submitter", "TRANSACTIONS", "WORKER", "check", "check_bound", "check_delivered",
           "check_dense", "check_one_vertex_per_slot", "check_promise", "check_same", "die_with_parent", "fields_of",
           "free_port_base", "is_over", "main", "read_saved", "step", "transactions_of", "until", "within"]


def __getattr__(name):
    """SLOW and TIMED change in `main`, so they cannot be imported above."""
    return getattr(checks, name)


def arguments(description):
    parser = argparse.ArgumentParser(description=description)
    parser.add_argument("--build", default="build/release", help="build directory")
    parser.add_argument("--slow", type=float, default=1.0, help="factor of the deadlines")
    parser.add_argument("--timed", action="store_true", help="enforce the promised times; needs an idle machine")
    parser.add_argument("--keep", action="store_true", help="keep the directory with the logs")
    return parser


def main(description, test, options=None):
    """Runs `test(args, directory, clusters)`; clusters it adds to the list are stopped at the end.
    `options(parser)` adds options of the test's own."""
    parser = arguments(description)
    if options:
        options(parser)
    args = parser.parse_args()
    checks.SLOW, checks.TIMED = args.slow, args.timed
    args.build = (ROOT / args.build).resolve()
    parent = args.build / "cluster-logs"
    parent.mkdir(exist_ok=True)
    directory = pathlib.Path(tempfile.mkdtemp(prefix=pathlib.Path(sys.argv[0]).stem + "-", dir=parent))
    clusters = []
    code = 1
    signal.signal(signal.SIGTERM, lambda *_: sys.exit(1))
    try:
        test(args, directory, clusters)
        code = 0
    except Failure as failure:
        print(f"FAILED  {failure.report()}\nlogs: {directory}", flush=True)
    finally:
        for cluster in clusters:
            cluster.close()
    if code == 0 and not args.keep:
        shutil.rmtree(directory, ignore_errors=True)
    step("done" if code == 0 else "failed")
    sys.exit(code)

"""Builds programs of an earlier release from the git history, for compatibility tests.

    old = release.build(args.build, release.NODE, release.DSN)
    old / release.NODE          # a program
    release.source(args.build)  # the release's source tree

DSN_RELEASE_BUILD may name an existing build directory of the release LAST. Nothing is built then.
"""

import contextlib
import fcntl
import os
import pathlib
import subprocess
import tempfile

from harness import ROOT, check

LAST = "74df9e1"

NODE = "consensus/node/dsn-node"
SIGNER = "consensus/signer/dsn-signer"
DSN = "consensus/tools/dsn"
LISTENER = "consensus/tools/dsn-listener"
OBSERVER = "observer/dsn-observer"
SEQUENCER = "sequencer/dsn-sequencer"
FEEDER = "sequencer/dsn-feeder"
ROLLUP = "rollup-kernel/dsn-rollup"
KERNEL = "rollup-kernel/kernel.wasm"


@contextlib.contextmanager
def locked(tree):
    """Tests that run in parallel share one tree."""
    tree.parent.mkdir(parents=True, exist_ok=True)
    with open(f"{tree}.lock", "wb") as lock:
        fcntl.flock(lock, fcntl.LOCK_EX)
        yield


def source(current, commit=LAST):
    """Unpacks `commit` below the build directory `current` and returns its root."""
    tree = current / "tests" / f"release-{commit}"
    with locked(tree):
        if not tree.exists():
            archive = subprocess.run(["git", "archive", commit], cwd=ROOT, capture_output=True, check=False)
            check(archive.returncode == 0, f"release {commit} is not in the git history of {ROOT}: "
                                           "use a full clone, or run `git fetch --unshallow`")
            partial = tempfile.mkdtemp(dir=tree.parent)
            subprocess.run(["tar", "-x", "-C", partial], input=archive.stdout, check=True)
            os.rename(partial, tree)
    return tree


def build(current, *targets, commit=LAST):
    """Builds only `targets`, unoptimized, and returns the release's build directory."""
    if commit == LAST and (named := os.environ.get("DSN_RELEASE_BUILD")):
        directory = pathlib.Path(named).resolve()
        missing = [target for target in targets if not (directory / target).exists()]
        check(not missing, f"DSN_RELEASE_BUILD={named} lacks {', '.join(missing)}")
        return directory
    tree = source(current, commit)
    with locked(tree):
        command = [tree / "scripts/build.sh", "build/release", "-Doptimization=0", "-Ddebug=false", "-Dwerror=false"]
        done = subprocess.run(command, env=dict(os.environ, TARGETS=" ".join(targets)), check=False)
    check(done.returncode == 0, f"release {commit} does not build in {tree}")
    return tree / "build/release"

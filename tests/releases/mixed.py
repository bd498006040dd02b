"""Shared by the compatibility tests. Import it first: it makes the cluster harness importable."""

import pathlib
import re
import subprocess
import sys

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[2]))
from tests.lib import guard_files, release  # noqa: E402
from tests.lib.harness import EXPORT, ROOT, step  # noqa: E402

LIBDSN = "clients/c/libdsn.so.0"
LIBDSN_KERNEL = "rollup-kernel/libdsn_kernel.a"
SUBMIT = "tests/cluster/cluster_submit"
SURFACE = ROOT / "tests/releases/surface.txt"
HEADER_NAMES = ROOT / "tests/releases/header_names.txt"


def build_release(current, commit=release.LAST, more=()):
    targets = [release.NODE, release.DSN, release.LISTENER, release.SPAMMER, release.SEQUENCER, release.ROLLUP,
               release.KERNEL, release.SIGNER, release.OBSERVER, release.FEEDER, LIBDSN, LIBDSN_KERNEL, SUBMIT, *more]
    old = release.build(current, *targets, commit=commit)
    step(f"{commit} is built")
    return old


def golden(commit):
    return ROOT / "tests/golden" / commit


def unpack(commit, name, directory):
    """Data that record.py saved."""
    directory.mkdir(exist_ok=True)
    archive = golden(commit) / f"{name}.tar.xz"
    subprocess.run(["tar", "--extract", "--no-same-owner", "--file", archive, "--directory", directory], check=True)
    guard_files.restore(directory)
    return directory


def examples(current, page, language):
    """The code blocks of a page of the last release's manual."""
    text = (release.source(current, release.LAST) / "docs" / page).read_text()
    return re.findall(rf"^```{language}\n(.*?)^```$", text, re.DOTALL | re.MULTILINE)


def start_feeder(cluster, build, home, port, rollup_url="", flags=()):
    return cluster.spawn([build / release.FEEDER, "--committee", cluster.committee, "--rollup-node-url", rollup_url,
                          "--export-url", cluster.url(1, EXPORT), "--pages-dir", home / "pages",
                          "--data-dir", home / "feeder", "--rpc-port", port, *flags], "feeder")

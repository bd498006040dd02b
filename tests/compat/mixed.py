"""Shared by the compatibility tests. Import it first: it makes the cluster harness importable."""

import pathlib
import re
import sys

sys.path.append(str(pathlib.Path(__file__).resolve().parent.parent / "cluster"))
import release  # noqa: E402
from harness import EXPORT, step  # noqa: E402

LIBDSN = "clients/c/libdsn.so.0"


def build_release(current):
    old = release.build(current, release.NODE, release.SIGNER, release.DSN, release.LISTENER, release.OBSERVER,
                        release.SEQUENCER, release.FEEDER, release.ROLLUP, release.KERNEL, LIBDSN,
                        "tests/cluster/cluster_submit")
    step(f"{release.LAST} is built")
    return old


def examples(current, page, language):
    """The code blocks of a page of the release's manual."""
    text = (release.source(current) / "docs" / page).read_text()
    return re.findall(rf"^```{language}\n(.*?)^```$", text, re.DOTALL | re.MULTILINE)


def start_feeder(cluster, build, home, port, rollup_url="", flags=()):
    return cluster.spawn([build / release.FEEDER, "--committee", cluster.committee, "--rollup-node-url", rollup_url,
                          "--primary-node-url", cluster.url(1, EXPORT), "--pages-dir", home / "pages",
                          "--data-dir", home / "feeder", "--rpc-port", port, *flags], "feeder")

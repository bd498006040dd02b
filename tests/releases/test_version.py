#!/usr/bin/env python3
"""Every program reports the project's version and the commit, however the sources were obtained.
The manual has the current version of every format, and its golden files exist."""

import os
import re
import shutil

import mixed  # noqa: F401
from tests.lib import release
from tests.lib.harness import ROOT, Cluster, check, main
from surface_static import PROGRAMS

# Rows of the manual's tables, and the file that defines each version.
FORMATS = {
    "Node's database": "consensus/store/meta.h",
    "Node's batch files": "consensus/store/batch_segment.c",
    "Ordering record": "consensus/order/ordering_record.h",
    "Checkpoint": "consensus/core/checkpoint.h",
    "Count of database writes, `DATA/meta/COMMITTED`": "consensus/store/meta_mark.c",
    "Epochs begun, `DATA/epochs`": "consensus/node/epochs/marks.c",
    "Batches that epoch N executed, `DATA/executed-N`": "consensus/node/epochs/executed_file.c",
    "Fetched pre-blocks, `DATA/history`": "consensus/history/run_file.h",
    "Range of pre-blocks in an ended epoch's store": "consensus/history/closed_store.c",
    "Observer archive": "observer/archive/archive.h",
    "Feeder page index": "sequencer/feeder/page_index.h",
    "Record of what `dsn-signer` has signed": "consensus/signer/guard.h",
    "Snapshot": "cli/snapshot/saved.h",
    "Sequencer state": "sequencer/ahead/state_store.h",
    "Pre-blocks of a simulated committee": "devnet/committee/mock_record.h",
    "Kernel configuration": "rollup-kernel/kernel/config.h",
    "Protocol between members": "consensus/mesh/mesh.h",
    "Pre-block header": "common/format/preblock.h",
    "Envelope": "common/format/envelope.h",
    "Progress of the upgrade from 5b4c319, `DATA/migration`": "consensus/migration/state_file.c",
    "Observer's `ipfs.json`": "observer/ipfs/progress.c",
}


def check_formats():
    page = (ROOT / "docs/reference/versions.md").read_text().partition("## Formats")[2]
    rows = [[cell.strip() for cell in line.split("|")] for line in page.splitlines() if line.startswith("| ")]
    today = {row[1]: row[-3] for row in rows}
    for name, path in FORMATS.items():
        defined = set(re.findall(r"#define \w*(?:VERSION|SCHEMA) +(\d+)u", (ROOT / path).read_text()))
        check(defined == {today[name]}, f"{name}: the manual says {today[name]}, and {path} {defined}")
    for name in re.findall(r"(?<= )[\w/]+\.[\w.]+", "".join(" " + row[-2] for row in rows)):
        check((ROOT / "tests/golden" / name).exists(), f"the golden file {name} is missing")


def commit_in(generated):
    return re.search(r'return "(\w+)"', generated.read_text())[1]


def check_sources(run, directory):
    def generate(tree, *variables):
        run("env", *variables, tree / "scripts/commit.py", directory / "commit.c", directory / "commit.d")
        return commit_in(directory / "commit.c")

    def git(*words):
        return run("git", "-C", clone, "-c", "user.name=t", "-c", "user.email=t@example.com", *words).stdout

    clone = directory / "clone"
    (clone / "scripts").mkdir(parents=True)
    shutil.copy(ROOT / ".gitattributes", clone)
    script = shutil.copy(ROOT / "scripts/commit.py", clone / "scripts/commit.py")
    script.write_text(re.sub('"[0-9a-f]{40}"', '"$Format:%H$"', script.read_text()))  # if this tree is an archive
    check(generate(clone) == "unknown", "a plain copy takes the commit of a repository around it")
    check(generate(clone, "SOURCE_COMMIT=abcdef0") == "abcdef0", "SOURCE_COMMIT is ignored")
    git("init")
    git("add", ".")
    git("commit", "--message", "first")
    head = git("rev-parse", "HEAD")[:12]
    check(generate(clone) == head, "the commit of a checkout")
    check(".git/logs/HEAD" in (directory / "commit.d").read_text(), "a new commit would not rebuild the programs")
    git("archive", "--output", directory / "archive.tar", "HEAD")
    shutil.unpack_archive(directory / "archive.tar", directory / "archive")
    check(generate(directory / "archive") == head, "the commit of git archive")


def test(args, directory, _):
    os.environ.update(GIT_CONFIG_GLOBAL=os.devnull, SOURCE_COMMIT="")
    run = Cluster(directory, args.build, count=0).run
    version = run(ROOT / "scripts/version.py", "--check").stdout.strip()
    commit = commit_in(args.build / "common/commit.c")
    for program in release.DSN, *PROGRAMS:
        path = args.build / program
        said = run(path, "--version").stdout
        check(said == f"{path.name} {version}+commit.{commit}\n", f"{said!r}, expected {version} and {commit}")
    check_sources(run, directory)
    check_formats()


if __name__ == "__main__":
    main(__doc__, test)

"""A checkout of the last release, with today's SDK, and links to today's programs in its build directory.

    build/definitions   configured by the release's meson.build, which lists its tests and targets
    build/release       what the tests get. It has no build.ninja, so no test can rebuild a file through a link.
                        It leads to a directory beside today's, to keep the paths of tests' sockets short.
"""

import json
import os
import pathlib
import shutil
import subprocess
from typing import Any

import changes
from tests.lib import release
from tests.lib.harness import ROOT, check

COMMIT = release.FIFTH
SDK = "/lib/dsn/sdk/"
# The build fetches these beside its targets, and the kernels of applications are compiled with them.
LIBRARY_SOURCES = "rollup-kernel/libsodium", "rollup-kernel/curves"


def run(*words: object, **variables: str) -> None:
    done = subprocess.run(list(map(str, words)), env=os.environ | variables, check=False)
    check(done.returncode == 0, f"{' '.join(map(str, words))}: exit code {done.returncode}")


def link(path: pathlib.Path, target: pathlib.Path) -> None:
    """If the target exists. A file that a test has put at the path stays."""
    if path.is_symlink():
        path.unlink()
    if target.exists() and not path.exists():
        path.parent.mkdir(parents=True, exist_ok=True)
        path.symlink_to(target)


def read_targets(build: pathlib.Path) -> list[dict[str, Any]]:
    """With `files`, which are relative to `build`."""
    targets = json.loads((build / "meson-info/intro-targets.json").read_text())
    return [target | {"files": [os.path.relpath(file, build) for file in target["filename"]]} for target in targets]


class Checkout:
    def __init__(self, current: pathlib.Path) -> None:
        """It is a clone, because some of the release's tests read the git history."""
        self.current, self.tree = current, current / "tests" / f"own-tests-{COMMIT}"
        self.definitions, self.build = self.tree / "build/definitions", current.with_name("earlier")

    def prepare(self) -> None:
        if not release.has_history():
            release.skip(f"release {COMMIT} needs the git history, and this is a shallow clone or a source archive")
        if not self.tree.exists():
            run("git", "clone", "--quiet", "--shared", "--no-checkout", ROOT, self.tree)
        run("git", "--git-dir", self.tree / ".git", "--work-tree", self.tree, "checkout", "--quiet", "--force",
            "--detach", COMMIT)
        for path, text in changes.changed_files(changes.parse(changes.FILE.read_text()), self.tree).items():
            path.write_text(text)
        self.build.mkdir(exist_ok=True)
        link(self.tree / "build/release", self.build)
        for name in "tools", "system-tools":  # what scripts/setup.sh has chosen
            link(self.tree / "build" / name, ROOT / "build" / name)
        run(self.tree / "scripts/build.sh", self.definitions, "-Doptimization=0", "-Ddebug=false",
            TARGETS="build.ninja")

    def link(self, build: pathlib.Path, files: list[str]) -> None:
        for file in files:
            link(self.build / file, build / file)

    def provide(self, files: list[str]) -> None:
        """Builds these targets. Only one that today's build lacks, such as an archive of the release's clients, comes
        from the release. A program never does."""
        run(ROOT / "scripts/build.sh", self.current, TARGETS="build.ninja")
        today = {file for target in read_targets(self.current) for file in target["files"]}
        own = [target for target in read_targets(self.definitions)
               if target["files"][0] in files and target["files"][0] not in today]
        lost = [target["name"] for target in own if is_program(target)]
        check(not lost, f"today's build lacks {', '.join(lost)}")
        run(ROOT / "scripts/build.sh", self.current, TARGETS=" ".join(today.intersection(files)))
        for target in own:
            run(self.tree / "scripts/build.sh", self.definitions, TARGETS=target["files"][0])
            self.link(self.definitions, target["files"])
        # These are no targets: the links to a shared library, the systemd units, and the packages of tests/lib/pypi.py.
        others = [*self.current.glob("clients/c/libdsn.so*"), *self.current.glob("packaging/*.service"),
                  *(done.parent for done in self.current.glob("tests/*/done") if (done.parent / "pyvenv.cfg").exists())]
        self.link(self.current, [*today, *LIBRARY_SOURCES, *(os.path.relpath(path, self.current) for path in others)])

    def take_sdk(self) -> None:
        """The sources that today's build installs as its SDK replace the release's, except for the examples."""
        installed = json.loads((self.current / "meson-info/intro-installed.json").read_text())
        for source, destination in installed.items():
            path = pathlib.Path(source).resolve()
            if SDK not in destination or SDK + "examples" in destination or path.is_relative_to(self.current):
                continue
            for file in path.rglob("*") if path.is_dir() else [path]:
                copy = self.tree / file.relative_to(ROOT)
                if file.is_file() and file.name != "meson.build":
                    copy.parent.mkdir(parents=True, exist_ok=True)
                    shutil.copy(file, copy)


def is_program(target: dict[str, Any]) -> bool:
    return target["installed"] and target["type"] in ("executable", "shared library")

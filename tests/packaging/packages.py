#!/usr/bin/env python3
"""The Debian packages, unpacked into a folder: every program starts from there, a committee runs, and a program of
somebody else's, example.c, is built with pkg-config and finds its transaction in the order. Then installed, on a machine of its
own (services.sh), where one can be had: else it ends as skipped (77)."""

import os
import pathlib
import re
import shlex
import shutil
import subprocess
import sys

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[2]))
from first_use import new_application, own_kernel  # noqa: E402
from hardening import check_hardened  # noqa: E402
from tests.lib.harness import ROOT, Cluster, check, die_with_parent, main, step  # noqa: E402

PROGRAMS = ["dsn", "dsn-feeder", "dsn-listener", "dsn-node", "dsn-observer", "dsn-rollup", "dsn-sequencer", "dsn-signer", "dsn-spammer"]
STRICT = ["-Wall", "-Wextra", "-Wpedantic", "-Werror"]


class Installed(Cluster):
    """A cluster of the packages' programs."""

    def __init__(self, directory, build):
        super().__init__(directory, build, count=4)
        self.usr = self.directory / "root/usr"

    def unpack(self):
        self.run(ROOT / "scripts/deb.sh", self.build, self.directory / "deb", seconds=120)
        packages = sorted((self.directory / "deb").glob("*.deb"))
        check([package.name.split("_")[0] for package in packages] == ["dsn-sdk", "dsn", "libdsn-dev", "libdsn0"], f"{packages}")
        for package in packages:
            self.run("dpkg-deb", "--extract", package, self.directory / "root")
        return packages[1:]

    def field(self, package, name):
        return self.run("dpkg-deb", "--field", package, name).stdout.strip()

    def tool(self, name):
        return self.usr / "bin" / name

    def node_arguments(self, n, *flags):
        return [self.tool("dsn-node"), *super().node_arguments(n, *flags)[1:]]

    @property
    def library(self):
        return next(self.usr.glob("lib/*/libdsn.so.0"))


def check_packages(cluster, packages):
    dsn, dev, library = packages
    needed = cluster.field(dsn, "Depends")
    check("librocksdb" in needed and "libgrpc" in needed and "libdsn" not in needed, f"dsn depends on {needed}")
    needed = cluster.field(library, "Depends")
    check("libgrpc" in needed and "librocksdb" not in needed, f"libdsn0 depends on {needed}")
    check(cluster.field(dev, "Depends").startswith("libdsn0 (= "), "libdsn-dev needs its library")
    found = sorted(path.name for path in (cluster.usr / "bin").iterdir())
    check(found == sorted([*PROGRAMS, "dsn-operator"]), f"programs: {found}")
    for name in found:
        cluster.run(cluster.tool(name), "--version")
    check_hardened([*map(cluster.tool, PROGRAMS), cluster.library])
    for path in ("share/doc/dsn/README.md", "share/doc/dsn/docs/spec/kernel.md", "share/doc/dsn/proto/exporter.proto",
                 "share/doc/dsn/docs/spec/formats.md", "share/doc/dsn/docs/reference/grpc.md",
                 "share/doc/dsn/docs/build/rollup.md", "share/doc/dsn/docs/operate/install.md",
                 "share/doc/dsn/docs/operate/runbook.md", "share/doc/dsn/docs/operate/upgrading.md",
                 "share/doc/dsn/html/index.html", "share/doc/dsn/html/search/search_index.js",
                 "share/zsh/vendor-completions/_dsn", "share/fish/vendor_completions.d/dsn-node.fish",
                 "share/dsn/grpc-proxy.cfg", "share/man/man1/dsn-node.1.gz", "lib/systemd/system/dsn-node@.service"):
        check((cluster.usr / path).is_file(), f"{path} is missing")
    check("tcp_bbr" in (cluster.usr / "lib/modules-load.d/dsn.conf").read_text().splitlines(), "BBR is not loaded")
    for page in (cluster.usr / "share/doc/dsn").rglob("*.md"):
        for target in re.findall(r"\]\(([^)#:]+)(?:#[\w-]+)?\)", page.read_text(encoding="utf-8")):
            check((page.parent / target).exists(), f"{page}: the link {target} leads nowhere")
    cluster.run(sys.executable, "-I", cluster.usr / "share/doc/dsn/docs/verify_proof.py", "--help")
    check("export_snapshot" in cluster.run(cluster.tool("dsn-operator"), "--help").stdout, "the operator's commands")
    installed, sources = ({path.name for path in folder.iterdir()} - {"operator.env"}
                          for folder in (cluster.usr / "share/dsn/operator", ROOT / "docker/operator"))
    check(installed == sources, f"the operator's files: {installed}")


def check_depends(cluster, package, files):
    """Each library that the files name belongs to a package that is asked for."""
    asked = {words.split()[0] for words in re.split("[,|]", cluster.field(package, "Depends"))}
    libraries = set(re.findall(r"NEEDED +(\S+)", cluster.run("objdump", "-p", *files).stdout))
    libraries -= {path.name for path in files}
    owners = cluster.run("dpkg-query", "--search", *(f"*/{library}" for library in libraries)).stdout.splitlines()
    covered = {line.rpartition("/")[2] for line in owners if line.partition(":")[0] in asked}
    check(libraries and libraries <= covered, f"{package.name} does not ask for {libraries - covered}")


def check_library(cluster):
    """Nothing but dsn_* is to be seen, and the header is good in both languages."""
    lines = cluster.run("nm", "-D", "--defined-only", cluster.library).stdout.splitlines()
    names = {line.split()[2].split("@")[0] for line in lines} - {"DSN_0"}
    header = cluster.usr / "include/dsn.h"
    check("dsn_open" in names and all(name.startswith("dsn_") for name in names), f"exported: {names}")
    check("SONAME" in (out := cluster.run("objdump", "-p", cluster.library).stdout) and "libdsn.so.0" in out, out)
    cluster.run("gcc", "-fsyntax-only", "-std=c99", *STRICT, "-x", "c", header)
    cluster.run("clang", "-fsyntax-only", "-std=c++11", *STRICT, "-x", "c++", header)


def build_example(cluster):
    environment = dict(os.environ, PKG_CONFIG_PATH=str(cluster.library.parent / "pkgconfig"),
                       PKG_CONFIG_SYSROOT_DIR=str(cluster.usr.parent))
    flags = subprocess.run(["pkg-config", "--cflags", "--libs", "dsn"], env=environment, check=True, capture_output=True,
                           text=True).stdout
    check(str(cluster.usr) in flags, f"pkg-config: {flags}")
    program = cluster.directory / "example"
    source = cluster.usr / "share/doc/dsn/example.c"
    cluster.run("gcc", "-std=c99", *STRICT, source, "-o", program, *shlex.split(flags))
    return program


def check_manual_pages(cluster):
    """The formatter has nothing to say against them, and finds the last flag."""
    for name in PROGRAMS:
        done = cluster.run("man", "--warnings", "--local-file", cluster.usr / f"share/man/man1/{name}.1.gz")
        check("--log-format" in done.stdout and not done.stderr, f"man {name}: {done.stderr} {done.stdout[-300:]}")


def check_completion(cluster):
    """What bash offers for the last of the words."""
    for words, expected in (("dsn committee", "admit ca check join move new next propose rekey show sign submit update"),
                            ("dsn-node --sync", "always process"),
                            ("dsn-node --wor", "--worker-listen"), ("dsn status --jso", "--json")):
        empty = "" if "--wor" in words or "--jso" in words else " ''"
        done = cluster.run("env", f"PATH={cluster.usr}/bin:/usr/bin:/bin", "bash", "-c", f"""
            source {cluster.usr}/share/bash-completion/completions/{words.split()[0]}
            COMP_WORDS=({words}{empty}) COMP_CWORD=$((${{#COMP_WORDS[@]}} - 1))
            _dsn && echo "${{COMPREPLY[*]}}" """)
        check(sorted(done.stdout.split()) == expected.split(), f"{words}: {done.stdout} {done.stderr}")


def check_sdk(cluster):
    """The SDK alone builds applications, and notices when a package with older time stamps replaces it."""
    home, sdk = cluster.directory / "home", cluster.usr / "lib/dsn/sdk"
    home.mkdir()
    enter = ["env", f"--chdir={home}", f"PATH={cluster.usr}/bin:{os.environ['PATH']}"]
    own_kernel(cluster, enter, new_application(cluster, enter, "c"), "--block-time", "200ms")
    commands = cluster.run(*enter, "make", "-sC", "c", "--dry-run", "run").stdout.split()
    check(commands[:2] == [f"{sdk}/../../../bin/dsn", "dev"], f"make run: {commands}")
    cluster.run(*enter, "dsn", "new-app", "--language", "rust", "rust")
    cluster.run(*enter, "make", "-C", "rust", "test")

    source = sdk / "common/format/batch.c"
    source.write_text("#error upgraded\n")
    os.utime(source, (0, 0))
    check("upgraded" in cluster.run(*enter, "make", "-C", "c", code=2).stderr, "objects of the old SDK were used")


def check_services(cluster, package):
    machine, here = cluster.directory / "machine", pathlib.Path(__file__).resolve().parent
    machine.mkdir()
    shutil.copy(package, machine / "dsn.deb")
    shutil.copy("/var/lib/dpkg/status", machine)
    shutil.copy(here / "services.sh", machine / "run")
    done = subprocess.run([here / "machine.sh", machine], capture_output=True, text=True, check=False, timeout=600,
                          preexec_fn=die_with_parent)
    if done.returncode == 77:
        print("SKIPPED: installing the package needs root, namespaces and systemd")
        sys.exit(77)
    output = (machine / "output").read_text() if (machine / "output").exists() else done.stderr
    check(done.returncode == 0, f"services.sh: {done.returncode}: {output}")
    for line in output.splitlines():
        step(line)


def test(args, directory, clusters):
    cluster = Installed(directory, args.build)
    clusters.append(cluster)
    packages = cluster.unpack()
    check_packages(cluster, packages)
    check_depends(cluster, packages[0], [*map(cluster.tool, PROGRAMS), *cluster.usr.glob("lib/dsn/*.so")])
    check_depends(cluster, packages[2], [cluster.library])
    check_library(cluster)
    check_manual_pages(cluster)
    check_completion(cluster)
    step("the packages are complete")
    cluster.make_committee()
    cluster.run(cluster.tool("dsn"), "kernel", "pack", "--committee", cluster.committee, "--output", directory / "kernel.wasm")
    cluster.start_all("--init")
    example = build_example(cluster)
    done = cluster.run("env", f"LD_LIBRARY_PATH={cluster.library.parent}", example, cluster.committee, "a word")
    check(done.stdout.startswith("pre-block ") and done.stdout.endswith(": a word\n"), f"{done.stdout} {done.stderr}")
    step(f"example.c: {done.stdout.strip()}")
    check_sdk(cluster)
    check_services(cluster, packages[0])


if __name__ == "__main__":
    main(__doc__, test)

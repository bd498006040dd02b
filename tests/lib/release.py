"""Builds programs of an earlier release from the git history, for compatibility tests.

    old = release.build(args.build, release.NODE, release.DSN)
    old / release.NODE          # a program
    release.source(args.build)  # the release's source tree

No test that CI runs for each change may call `source`, `kernel` or `build`. They skip in a shallow clone.
DSN_RELEASE_BUILD may name an existing build directory of the release SECOND. With "{}" in place of the commit, it
names one for each release.
"""

import contextlib
import fcntl
import os
import pathlib
import re
import shutil
import subprocess
import sys
import tempfile

from tests.lib.harness import ROOT, check

FIRST = "5b4c319"
SECOND = "74df9e1"
THIRD = "0c1eeabe"
FOURTH = "1964893e"
FIFTH = "de3e412f"
SIXTH = "8e774df4"
ALL = (FIRST, SECOND, THIRD, FOURTH, FIFTH, SIXTH)
LAST = ALL[-1]
# After a commit, it names that release with kernels that contain no library and accept every signature.
STAND_IN = "-stand-in"

NODE = "consensus/node/dsn-node"
SIGNER = "consensus/signer/dsn-signer"
DSN = "cli/dsn"
LISTENER = "cli/dsn-listener"
SPAMMER = "cli/dsn-spammer"
OBSERVER = "observer/dsn-observer"
SEQUENCER = "sequencer/dsn-sequencer"
FEEDER = "sequencer/dsn-feeder"
ROLLUP = "rollup-kernel/dsn-rollup"
KERNEL = "rollup-kernel/kernel.wasm"
CHART_PROGRAMS = NODE, DSN, OBSERVER, SEQUENCER, FEEDER, ROLLUP  # what the Helm chart runs

# Runs a program of a release before FIFTH.
EARLIER_NAMES = """#!/bin/bash
case "$1 $2" in
"kernel pack") set -- pack-kernel "${{@:3}}" ;;
"kernel compile") set -- kernel-compile "${{@:3}}" ;;
esac
set -- "${{@/#--export-url/--{export}}}"
set -- "${{@/#--transactions-url/--{submit}}}"
exec '{program}' "${{@/#--accepted-tokens/--token-file}}"
"""


@contextlib.contextmanager
def locked(tree):
    """Tests that run in parallel share one tree."""
    tree.parent.mkdir(parents=True, exist_ok=True)
    with open(f"{tree}.lock", "wb") as lock:
        fcntl.flock(lock, fcntl.LOCK_EX)
        yield


def skip(reason):
    print(f"SKIPPED: {reason}", flush=True)
    sys.exit(77)


def has_history():
    if not (ROOT / ".git").exists():
        return False
    return subprocess.check_output(["git", "rev-parse", "--is-shallow-repository"], cwd=ROOT).strip() == b"false"


def remove_libraries(tree):
    """The first two releases compile libsodium in build_kernel.sh itself."""
    shutil.copytree(ROOT / "tests/releases/stand_in", tree / "scripts", dirs_exist_ok=True)
    script = tree / "scripts/build_kernel.sh"
    libsodium = re.compile(r'(^compile "\$sodium/.*\n(?: .*\n)*)+', re.MULTILINE)
    script.write_text(libsodium.sub("compile scripts/signatures.c stand_in.o -w\n", script.read_text()))


def source(current, commit=SECOND):
    """Unpacks `commit` below the build directory `current` and returns its root."""
    tree = current / "tests" / f"release-{commit}"
    with locked(tree):
        if not tree.exists():
            archive = subprocess.run(["git", "archive", commit.removesuffix(STAND_IN)], cwd=ROOT, capture_output=True,
                                     check=False)
            if archive.returncode != 0 and not has_history():
                skip(f"release {commit} needs the git history, and this is a shallow clone or a source archive")
            check(archive.returncode == 0, f"git archive {commit}: {archive.stderr.decode()}")
            partial = tempfile.mkdtemp(dir=tree.parent)
            subprocess.run(["tar", "-x", "-C", partial], input=archive.stdout, check=True)
            if commit.endswith(STAND_IN):
                remove_libraries(pathlib.Path(partial))
            os.rename(partial, tree)
    return tree


def kernel_environment(tree):
    """LLVM 16 and later emit sign extensions at link time, which the releases' call of wasm-opt refuses."""
    real = shutil.which("wasm-opt")
    if b"--signext-lowering" not in subprocess.check_output([real, "--help"]):
        return dict(os.environ)
    wrapper = tree / "wrappers/wasm-opt"
    wrapper.parent.mkdir(exist_ok=True)
    wrapper.write_text(f"""#!/bin/sh -e
for file; do
    case $file in */linked.wasm) {real} --mvp-features --enable-sign-ext --signext-lowering "$file" -o "$file" ;; esac
done
exec {real} "$@"
""")
    wrapper.chmod(0o755)
    return dict(os.environ, PATH=f"{wrapper.parent}:{os.environ['PATH']}")


def kernel(current, commit=SECOND, application=None, **settings):
    """Builds only the release's kernel.wasm, or the kernel of an application, and returns its path. `application` is a
    folder in the release, or an absolute one. `settings` are variables of build_kernel.sh, such as WALLETS."""
    tree = source(current, commit)
    code = tree / (application or "") / "application.c"
    wasm = tree / (f"{code.parent.parent.name}-{code.parent.name}.wasm" if application else "kernel.wasm")
    chosen = {"APPLICATION": str(code)} if application else {}
    with locked(tree):
        if not wasm.exists() or (application and wasm.stat().st_mtime < code.stat().st_mtime):
            command = [tree / "scripts/build_kernel.sh", wasm, current / "rollup-kernel/libsodium", "-Wno-error"]
            done = subprocess.run(command, env=kernel_environment(tree) | chosen | settings, check=False)
            check(done.returncode == 0, f"the kernel of {commit} does not build in {tree}")
    return wasm


def build(current, *targets, commit=SECOND):
    """Builds only `targets`, unoptimized. Returns a directory that has them, with today's paths and flag names."""
    paths = {target: target.replace("cli/", "consensus/tools/") for target in targets}
    built = build_targets(current, paths.values(), commit).resolve()
    view = current / "tests" / f"release-{commit}-view"
    with locked(view):
        for target, path in paths.items():
            (draft := view / f"{target}.draft").parent.mkdir(parents=True, exist_ok=True)
            if commit.startswith(ALL[:ALL.index(FIFTH)]) and target in (*CHART_PROGRAMS, LISTENER, SPAMMER):
                export, submit = ("endpoint",) * 2 if path != target else ("primary-node-url", "worker-node-url")
                draft.write_text(EARLIER_NAMES.format(program=built / path, export=export, submit=submit))
                draft.chmod(0o755)
            else:
                draft.symlink_to(built / path)
            draft.replace(view / target)
    return view


def build_targets(current, targets, commit):
    named = os.environ.get("DSN_RELEASE_BUILD", "")
    if named and commit in (ALL if "{}" in named else [SECOND]):
        directory = pathlib.Path(named.format(commit)).resolve()
        missing = [target for target in targets if not (directory / target).exists()]
        check(not missing, f"DSN_RELEASE_BUILD={named} lacks {', '.join(missing)}")
        return directory
    wabt = subprocess.check_output(["wasm2c", "--version"], text=True).strip()
    if commit in (FIRST, SECOND) and wabt != "1.0.32" and {DSN, SEQUENCER, FEEDER, ROLLUP} & set(targets):
        skip(f"the programs of release {commit} build only with wabt 1.0.32 (Debian 12), and this is {wabt}")
    tree = source(current, commit)
    with locked(tree):
        (tree / "build").mkdir(exist_ok=True)  # the first release's script writes its log there
        command = [tree / "scripts/build.sh", "build/release", "-Doptimization=0", "-Ddebug=false", "-Dwerror=false"]
        # That cache knows a kernel only by its command, so it would give one release another's.
        done = subprocess.run(command, env=dict(os.environ, TARGETS=" ".join(targets), BUILT_KERNELS=""), check=False)
    check(done.returncode == 0, f"release {commit} does not build in {tree}")
    return tree / "build/release"

#!/usr/bin/env python3
"""Runs static analysis on every file that scripts/linters/exempt.txt does not list, or on the FILEs among them.

  lint_new.py python [FILE...]   ruff, and mypy outside tests/
  lint_new.py js [FILE...]       eslint, and tsc outside tests/
  lint_new.py rust [FILE...]     clippy
  lint_new.py evm                clippy on examples/evm, which needs a recent Rust and so is not in the part rust
  lint_new.py tidy [FILE...]     clang-tidy, with the compiler flags of $BUILD (default: build/release)

`scripts/setup.sh lint` installs the tools.
"""

import concurrent.futures
import json
import os
import pathlib
import re
import subprocess
import sys
import tempfile

ROOT = pathlib.Path(__file__).resolve().parents[2]
TOOLS = "build/lint-tools"
TSC_OPTIONS = {"noEmit": True, "allowJs": True, "checkJs": True, "strict": True, "target": "es2022", "module": "es2022",
               "moduleResolution": "bundler", "types": ["node"],
               "paths": {"dsn": [f"{ROOT}/clients/js/index.d.ts"], "*": [f"{ROOT}/{TOOLS}/node_modules/*"]},
               "typeRoots": [f"{ROOT}/{TOOLS}/node_modules/@types"]}
# The style and complexity groups differ too much between versions of Rust.
CLIPPY_FLAGS = "-A clippy::style -A clippy::complexity --cap-lints warn".split()
# Without these variables, Debian 12's cargo clones the registry's whole index.
CARGO = "env", "RUSTC_BOOTSTRAP=1", "CARGO_UNSTABLE_SPARSE_REGISTRY=true", "cargo"
# This compiles only in the middle of a source file of libsodium.
FRAGMENTS = {"rollup-kernel/kernel/shim/small_field.h"}


def run(*command: str) -> subprocess.CompletedProcess[str]:
    try:
        return subprocess.run(command, capture_output=True, text=True, check=False)
    except FileNotFoundError:
        sys.exit(f"lint: {command[0]} is not installed: run `scripts/setup.sh lint`")


def passes(*command: str) -> bool:
    """Prints the tool's output only when it fails."""
    done = run(*command)
    if done.returncode != 0:
        print(done.stdout + done.stderr, end="", flush=True)
    return done.returncode == 0


def present_files() -> set[str]:
    """What .gitignore leaves. An empty repository lists that in a source archive too."""
    with tempfile.TemporaryDirectory() as empty:
        git = "git", "--git-dir", empty, "--work-tree", "."
        subprocess.run([*git, "init", "--quiet"], check=True)
        listed = subprocess.check_output([*git, "ls-files", "-z", "--others", "--exclude-standard"], text=True)
    return {path for path in listed.split("\0") if os.path.isfile(path) and not os.path.islink(path)}


def new_files() -> list[str]:
    """An exempt file that is gone has moved if exactly one new file has its name."""
    present = present_files()
    exempt = set(pathlib.Path("scripts/linters/exempt.txt").read_text().splitlines())
    new = present - exempt
    for gone in exempt - present:
        namesakes = {path for path in new if os.path.basename(path) == os.path.basename(gone)}
        if len(namesakes) == 1:
            new -= namesakes
    return sorted(new)


def outside_tests(files: list[str]) -> list[str]:
    return [path for path in files if not path.startswith(("tests/", "examples/evm/tests/"))]


def check_python(files: list[str]) -> bool:
    typed = outside_tests(files)
    return all([passes(f"{TOOLS}/bin/ruff", "check", *files), not typed or passes(f"{TOOLS}/bin/mypy", *typed)])


def check_types(files: list[str]) -> bool:
    """tsc also reports the exempt files that these import. Those findings are dropped."""
    options = {**TSC_OPTIONS, "skipLibCheck": not any(path.endswith(".d.ts") for path in files)}
    project = pathlib.Path("build/tsconfig.json")
    project.write_text(json.dumps({"compilerOptions": options, "files": [str(ROOT / path) for path in files]}))
    done = run(f"{TOOLS}/node_modules/.bin/tsc", "--pretty", "false", "--project", str(project))
    findings = re.findall(r"^(?:(\S.*?)(\(\d+,\d+\): ))?(error TS.*)", done.stdout, re.MULTILINE)
    ours = ["".join(finding) + "\n" for finding in findings if finding[0] in ("", str(project), *files)]
    print(*ours, done.stderr, sep="", end="")
    return not ours and (done.returncode == 0 or bool(findings))


def check_js(files: list[str]) -> bool:
    scripts = [path for path in files if not path.endswith(".ts")]
    typed = outside_tests(files)
    return all([not scripts or passes(f"{TOOLS}/node_modules/.bin/eslint", "--max-warnings", "0", *scripts),
                not typed or check_types(typed)])


def check_crate(folder: pathlib.Path, files: list[str]) -> bool:
    """clippy checks whole crates. Findings in exempt files are dropped."""
    lock = folder / "Cargo.lock"
    had_lock = lock.exists()
    done = run(*CARGO, "clippy", "--quiet", "--all-targets", "--manifest-path", str(folder / "Cargo.toml"),
               "--target-dir", "build/clippy", "--message-format", "json", "--", *CLIPPY_FLAGS)
    if not had_lock:
        lock.unlink(missing_ok=True)
    messages = [event["message"] for event in map(json.loads, done.stdout.splitlines()) if "message" in event]
    ours = {message["rendered"] for message in messages if message["level"] == "error"
            or any(os.path.relpath(folder / span["file_name"]) in files for span in message["spans"])}
    print(*sorted(ours), done.stderr, sep="", end="")
    return done.returncode == 0 and not ours


def check_rust(files: list[str]) -> bool:
    crates = set()
    for path in files:
        folder = next((parent for parent in pathlib.Path(path).parents if (parent / "Cargo.toml").exists()), None)
        if folder is None:
            sys.exit(f"lint: {path}: clippy needs a Cargo.toml in its folder or above")
        crates.add(folder)
    results = [check_crate(folder, files) for folder in sorted(crates)]
    return all(results)


def check_evm(_: list[str]) -> bool:
    return passes("examples/evm/scripts/unit.sh", "--no-run")


def check_c(files: list[str]) -> bool:
    build = os.environ.get("BUILD", "build/release")
    database = pathlib.Path(build, "compile_commands.json")
    if not database.exists():
        sys.exit(f"lint: clang-tidy needs {database}: run `make build`")
    # clang-tidy checks a file once for each of its entries, and the mutation builds add dozens.
    entries = {entry["file"]: entry for entry in reversed(json.loads(database.read_text()))}
    unique = database.parent / "clang-tidy"
    unique.mkdir(exist_ok=True)
    (unique / database.name).write_text(json.dumps(list(entries.values())))

    # A header is checked with a source that includes it, or else alone.
    sources = [path for path in files if path.endswith(".c")]
    headers = [path for path in files if path.endswith(".h") and path not in FRAGMENTS]
    text = "".join(pathlib.Path(path).read_text() for path in sources)
    alone = [path for path in headers if f'#include "{path}"' not in text]
    sysroot = run("gcc", "-print-sysroot").stdout.strip() or "/"  # conda-forge's compiler has its own C library
    # A file that meson does not compile gets the flags of another, which may lack these folders.
    libraries = run("pkg-config", "--variable=includedir", "libsodium").stdout.strip()
    command = ("clang-tidy", "--quiet", "-p", str(unique), f"--extra-arg=--sysroot={sysroot}",
               f"--extra-arg=-idirafter{libraries}", f"--extra-arg=-idirafter{libraries}/sodium",
               "--extra-arg=-Wno-everything",
               "--extra-arg=-Wreserved-identifier", "--extra-arg=-Wno-error",
               f"--header-filter=(^|/)({'|'.join(map(re.escape, files))})$")
    paths = sources + alone
    groups = [paths[first:first + 16] for first in range(0, len(paths), 16)]  # clang-tidy is slow to start
    with concurrent.futures.ThreadPoolExecutor(os.cpu_count()) as pool:
        results = list(pool.map(lambda group: passes(*command, *group), groups))
    return all(results)


def main() -> int:
    checks = {"python": (check_python, r"\.py$"), "js": (check_js, r"\.([cm]?js|ts)$"),
              "rust": (check_rust, r"^(?!examples/evm/).*\.rs$"), "evm": (check_evm, r"^examples/evm/.*\.rs$"),
              "tidy": (check_c, r"\.[ch]$")}
    if len(sys.argv) < 2 or sys.argv[1] not in checks:
        print(__doc__, file=sys.stderr)
        return 2
    check, suffix = checks[sys.argv[1]]
    for path in sys.argv[2:]:
        if not os.path.isfile(path):
            sys.exit(f"lint: {path}: no such file")
    chosen = {os.path.relpath(path, ROOT) for path in sys.argv[2:]}
    os.chdir(ROOT)
    files = [path for path in new_files() if re.search(suffix, path) and (not chosen or path in chosen)]
    good = not files or check(files)
    print(f"lint: {sys.argv[1]}: checked {len(files)} files")
    return 0 if good else 1


if __name__ == "__main__":
    sys.exit(main())

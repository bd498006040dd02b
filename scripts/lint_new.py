#!/usr/bin/env python3
"""Runs static analysis on the files that were added after the commit BASELINE.

  lint_new.py python   ruff on Python files, and mypy on those outside tests/
  lint_new.py tidy     clang-tidy on C files, with the compiler flags of $BUILD (default: build/release)

The settings are in ruff.toml, mypy.ini and .clang-tidy. `scripts/setup.sh lint` installs the tools.
"""

import concurrent.futures
import json
import os
import pathlib
import subprocess
import sys

BASELINE = "74df9e1"
ROOT = pathlib.Path(__file__).resolve().parent.parent
TOOLS = "build/lint-tools/bin"


def git_paths(*words: str) -> set[str]:
    done = subprocess.run(["git", *words], capture_output=True, text=True, check=False)
    if done.returncode != 0:
        sys.exit(f"lint: commit {BASELINE} is not in the git history: use a full clone, or run `git fetch --unshallow`")
    return set(done.stdout.splitlines())


def added_files(suffix: str) -> list[str]:
    present = git_paths("ls-files", "--cached", "--others", "--exclude-standard")
    added = present - git_paths("ls-tree", "-r", "--name-only", BASELINE)
    return sorted(path for path in added if path.endswith(suffix) and os.path.isfile(path))


def passes(*command: str) -> bool:
    """Prints the tool's output only when it fails."""
    try:
        done = subprocess.run(command, capture_output=True, text=True, check=False)
    except FileNotFoundError:
        sys.exit(f"lint: {command[0]} is not installed: run `scripts/setup.sh lint`")
    if done.returncode != 0:
        print(done.stdout + done.stderr, end="", flush=True)
    return done.returncode == 0


def check_python() -> bool:
    files = added_files(".py")
    typed = [path for path in files if not path.startswith("tests/")]
    results = [passes(f"{TOOLS}/ruff", "check", *files), passes(f"{TOOLS}/mypy", *typed)]
    print(f"lint: ruff checked {len(files)} files, mypy {len(typed)}")
    return all(results)


def check_c() -> bool:
    build = os.environ.get("BUILD", "build/release")
    database = pathlib.Path(build, "compile_commands.json")
    if not database.exists():
        sys.exit(f"lint: clang-tidy needs {database}: run `make build`")
    # clang-tidy checks a file once for each of its entries, and the mutation builds add dozens.
    entries = {entry["file"]: entry for entry in reversed(json.loads(database.read_text()))}
    unique = database.parent / "clang-tidy"
    unique.mkdir(exist_ok=True)
    (unique / database.name).write_text(json.dumps(list(entries.values())))

    files = added_files(".c")
    command = "clang-tidy", "--quiet", "-p", str(unique), "--extra-arg=-w"
    with concurrent.futures.ThreadPoolExecutor(os.cpu_count()) as pool:
        results = list(pool.map(lambda path: passes(*command, path), files))
    print(f"lint: clang-tidy checked {len(files)} files")
    return all(results)


def main() -> int:
    checks = {"python": check_python, "tidy": check_c}
    if len(sys.argv) != 2 or sys.argv[1] not in checks:
        print(__doc__, file=sys.stderr)
        return 2
    os.chdir(ROOT)
    return 0 if checks[sys.argv[1]]() else 1


if __name__ == "__main__":
    sys.exit(main())

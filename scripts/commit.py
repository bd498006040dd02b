#!/usr/bin/env python3
"""commit.py OUTPUT.c DEPFILE: writes version_commit() of common/version.h.

The commit comes from the checkout, else from `git archive`, else from the variable SOURCE_COMMIT.
"""

import os
import pathlib
import re
import subprocess
import sys

ROOT = pathlib.Path(__file__).resolve().parent.parent
ARCHIVED = "$Format:%H$"  # replaced by `git archive`: see .gitattributes


def git(*words: str) -> str:
    """Empty on failure. The build already runs this tree's code, so the tree may belong to another user."""
    try:
        done = subprocess.run(["git", "--git-dir=.git", *words], cwd=ROOT, capture_output=True, text=True, check=False)
    except FileNotFoundError:
        return ""
    return done.stdout.strip() if done.returncode == 0 else ""


def find_commit() -> str:
    for commit in git("rev-parse", "HEAD"), ARCHIVED, os.environ.get("SOURCE_COMMIT", ""):
        if re.fullmatch("[0-9a-f]{7,64}", commit):
            return commit[:12]
    return "unknown"


def files_of_head() -> list[pathlib.Path]:
    """One of these changes whenever HEAD does."""
    names = "HEAD", "logs/HEAD", "packed-refs", "reftable/tables.list", git("symbolic-ref", "HEAD")
    paths = [ROOT / git("rev-parse", "--git-path", name) for name in names]
    return [path for path in paths if path.is_file()]


def main() -> None:
    output, depfile = map(pathlib.Path, sys.argv[1:])
    text = f'#include "common/version.h"\n\nconst char *version_commit(void)\n{{\n    return "{find_commit()}";\n}}\n'
    if not output.exists() or output.read_text() != text:
        output.write_text(text)
    inputs = " ".join(str(path).replace(" ", "\\ ") for path in files_of_head())
    depfile.write_text(f"{output}: {inputs}\n")


if __name__ == "__main__":
    main()

#!/usr/bin/env python3
"""Copies the version of the top meson.build into the manifests that are used straight from the source tree."""

import argparse
import pathlib
import re
import sys

ROOT = pathlib.Path(__file__).resolve().parent.parent
NUMBER = r"\d+\.\d+\.\d+"

# Each file, and what precedes the version in it.
COPIES = {
    "clients/js/package.json": r'^  "version": "',
    "clients/js/package-lock.json": r'"name": "dsn[\w-]*",\s+"version": "',
    "clients/python/pyproject.toml": r'^version = "',
    "package.json": r'^  "version": "',
    "packaging/helm/dsn-node/Chart.yaml": r"^(?:version|appVersion): ",
    "rollup-kernel/rust/Cargo.toml": r'^version = "',
}


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--check", action="store_true", help="change nothing, and fail if a copy differs")
    args = parser.parse_args()
    version = re.findall(rf"^  version: '({NUMBER})'", (ROOT / "meson.build").read_text(), re.MULTILINE)[0]
    for name, before in COPIES.items():
        text = (ROOT / name).read_text()
        updated, count = re.subn(f"({before}){NUMBER}", rf"\g<1>{version}", text, flags=re.MULTILINE)
        if count == 0:
            sys.exit(f"{name}: no version found")
        if updated == text:
            continue
        if args.check:
            sys.exit(f"{name}: expected version {version}; run scripts/version.py")
        (ROOT / name).write_text(updated)
    print(version)


if __name__ == "__main__":
    main()

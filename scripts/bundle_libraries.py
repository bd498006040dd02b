#!/usr/bin/env python3
"""Copies the libraries that installed programs take from a conda environment into PREFIX/lib/dsn.

The programs then need only glibc, and run wherever PREFIX is moved.
"""

import argparse
import json
import os
import pathlib
import re
import shutil
import subprocess
import sys
from collections.abc import Iterator

# Some libraries read settings and modules below the directory that they were installed in. On another machine any user
# might own that path, so it is replaced with one that only root can create.
NEUTRAL_PREFIX = b"/opt/dsn"
GLIBC = re.compile(r"(ld-linux-x86-64|lib(c|dl|m|pthread|resolv|rt|util))\.so\.\d+")
INDEX = """Wasmtime's licence is ../LICENSE.wasmtime. The kernel and the programs also contain code of libsodium,
libsecp256k1, BearSSL and RHash, whose licences are beside their sources in lib/dsn/sdk/rollup-kernel.

The other libraries in lib/dsn are conda-forge's builds of the packages below, with their search paths changed. Each
package's folder has its licence, and its recipe, which names the source archive. The LGPL 3 is in gmp, and the GPL 3 in
libidn2. You may replace any of these libraries with your own build.

"""


def patchelf(*arguments: str | pathlib.Path) -> str:
    return subprocess.check_output(["patchelf", *arguments], text=True)


def is_elf(path: pathlib.Path) -> bool:
    if path.is_symlink() or not path.is_file():
        return False
    with path.open("rb") as file:
        return file.read(4) == b"\x7fELF"


def without_prefix(data: bytes, prefix: bytes) -> bytes:
    """Each C string keeps its place, and is padded with zeros."""
    if len(prefix) < len(NEUTRAL_PREFIX):
        sys.exit(f"bundle: {prefix.decode()} is too short to be replaced; expected {len(NEUTRAL_PREFIX)} characters")
    return re.sub(re.escape(prefix) + rb"[^\0]*",
                  lambda found: found[0].replace(prefix, NEUTRAL_PREFIX).ljust(len(found[0]), b"\0"), data)


def bundle(environment: pathlib.Path, prefix: pathlib.Path) -> Iterator[pathlib.Path]:
    """Yields the file in `environment` of each library that it copies."""
    folder = prefix / "lib/dsn"
    pending = [path for pattern in ("bin/*", "lib/*", "lib/dsn/*") for path in prefix.glob(pattern) if is_elf(path)]
    while pending:
        path = pending.pop()
        for name in patchelf("--print-needed", path).split():
            if GLIBC.fullmatch(name) or (folder / name).exists():
                continue
            source = (environment / "lib" / name).resolve()
            if not source.exists():
                sys.exit(f"bundle: {path.name} needs {name}, which is neither in glibc nor in {environment}/lib")
            (folder / name).write_bytes(without_prefix(source.read_bytes(), bytes(environment)))
            subprocess.run(["strip", "--strip-debug", folder / name], check=True)
            pending.append(folder / name)
            yield source
        # Unlike RUNPATH, RPATH comes before the user's LD_LIBRARY_PATH, which may hold other versions.
        patchelf("--force-rpath", "--set-rpath", f"$ORIGIN/{os.path.relpath(folder, path.parent)}", path)


def copy_licences(environment: pathlib.Path, libraries: set[pathlib.Path], folder: pathlib.Path) -> None:
    """An environment does not have the texts, so they come from the installer's cache of packages."""
    folder.mkdir(parents=True)
    wanted = {str(library.relative_to(environment)) for library in libraries}
    index = INDEX
    for record in sorted(environment.glob("conda-meta/*.json")):
        package = json.loads(record.read_text())
        if wanted.isdisjoint(package["files"]):
            continue
        wanted -= set(package["files"])
        cached = pathlib.Path(package["link"]["source"])
        texts = [path for path in (cached / "info/licenses", cached / "share/licenses") if path.is_dir()]
        if not texts:
            sys.exit(f"bundle: {cached} has no licence; if that cache was cleaned, delete {environment} and try again")
        shutil.copytree(texts[0], folder / package["name"])
        shutil.copytree(cached / "info/recipe", folder / package["name"] / "recipe", symlinks=True)
        index += f"{package['name']} {package['version']} {package['build']}: {package['license']}\n"
    if wanted:
        sys.exit(f"bundle: no package in {environment} has {', '.join(sorted(wanted))}")
    (folder / "README").write_text(index)


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("environment", type=pathlib.Path)
    parser.add_argument("prefix", type=pathlib.Path)
    parser.add_argument("--licences", action="store_true", help="also copy their licences, for a distribution")
    args = parser.parse_args()
    libraries = set(bundle(args.environment, args.prefix))
    if args.licences:
        copy_licences(args.environment, libraries, args.prefix / "share/doc/dsn/licenses")


if __name__ == "__main__":
    main()

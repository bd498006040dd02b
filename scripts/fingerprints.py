#!/usr/bin/env python3
"""fingerprints.py [--check]: copies rollup-kernel/contracts/fingerprints.txt into the programs and clients.

They are installed without the repository, so each has the table between two marked lines. --check changes nothing,
and fails if a copy differs."""

import argparse
import pathlib
import re
import sys

ROOT = pathlib.Path(__file__).resolve().parents[1]
SOURCE = "rollup-kernel/contracts/fingerprints.txt"
BLOCK = re.compile(r"(?<=Written by scripts/fingerprints\.py)(.*\n)(?s:.*?)(?=^.*End of the fingerprints)", re.M)


def copies() -> dict[str, list[str]]:
    rows = [line.split() for line in (ROOT / SOURCE).read_text().splitlines() if not line.startswith("#")]
    bridges = [row[1:] for row in rows if row[0] == "bridge"]
    first_safe = min(int(version) for version, storage, _ in bridges if storage == "discards")
    flags = {"keeps": "", "discards": ", .discards_storage = true"}
    return {
        "cli/bridge/origination.c": [
            f'    {{"{digest}",\n     {{.kind = CONTRACT_{kind.upper()}, .version = {version}{flags[storage]}}}}},'
            for kind, version, storage, digest in rows],
        "clients/python/dsn/origination.py": [
            "VERSIONS = {", *(f'    "{digest}": {version},' for version, _, digest in bridges), "}",
            f"DISCARDS_STORAGE = {first_safe}  # the first version that does"],
        "clients/js/origination.js": [
            "const VERSIONS = new Map([", *(f'  ["{digest}", {version}],' for version, _, digest in bridges), "]);",
            f"const DISCARDS_STORAGE = {first_safe}; // the first version that does"],
        "docker/operator/bridge.sh": [f"    {digest}) echo {storage} ;;" for _, storage, digest in bridges],
    }


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--check", action="store_true")
    is_check, stale = parser.parse_args().check, 0
    for name, lines in copies().items():
        text = (ROOT / name).read_text()
        wanted, count = BLOCK.subn(r"\1" + "\n".join(lines) + "\n", text)
        if count != 1 or (is_check and wanted != text):
            print(f"{name}: differs from {SOURCE}; run scripts/fingerprints.py", file=sys.stderr)
            stale += 1
        elif wanted != text:
            (ROOT / name).write_text(wanted)
    return 1 if stale else 0


if __name__ == "__main__":
    sys.exit(main())

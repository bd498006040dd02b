#!/usr/bin/env python3
"""setting_names.py ROOT OUTPUT DEPFILE: writes the names in all programs' tables of config_field as C strings.

Each program then knows which DSN_ variables belong to the others (variables.c)."""

import pathlib
import re
import sys

FOLDERS = ("cli", "clients/grpc", "common", "consensus", "devnet", "observer", "proto", "rollup-kernel", "sequencer")
KINDS = "BOOL|U32|U64|SIZE|DURATION|STRING|ADDRESS|HOST|PORT|CHOICE|LIST"
# {"name", CONFIG_U32, ...}, the same with designators, FLAG(name, CONFIG_U32, ...) and ANY_FIELD(name, ...).
FIELD = re.compile(rf'\b([a-z][a-z0-9_]*)"?,[\s\\]*(?:\.kind = )?CONFIG_(?:{KINDS})\b|_FIELD\(\s*([a-z][a-z0-9_]*),')


def main(root: pathlib.Path, output: pathlib.Path, depfile: pathlib.Path) -> None:
    sources = [path for folder in FOLDERS for path in (root / folder).rglob("*")
               if path.is_file() and (path.suffix in (".c", ".h") or path.name == "meson.build")]
    names = {plain or macro for path in sources for plain, macro in FIELD.findall(path.read_text(encoding="utf-8"))}
    text = "".join(f'"DSN_{name.upper()}",\n' for name in sorted(names))
    # An unchanged list keeps its time stamp, so that nothing is linked again.
    if not output.exists() or output.read_text(encoding="utf-8") != text:
        output.write_text(text, encoding="utf-8")
    paths = " ".join(str(path).replace(" ", "\\ ") for path in sources)
    depfile.write_text(f"{output}: {paths}\n", encoding="utf-8")


if __name__ == "__main__":
    main(*map(pathlib.Path, sys.argv[1:]))

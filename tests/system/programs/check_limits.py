#!/usr/bin/env python3
"""check_limits.py FILE...: these are all of the node's files that depend on a constant of variable_limits.h.

A file that is left out would keep the product's value, and so disagree with the others.
"""
import re
import sys
from pathlib import Path

HERE = Path(__file__).resolve().parent
ROOT = HERE.parents[2]

# They use a constant only as an upper bound, or print it.
KEEP_THE_CONSTANT = {"consensus/core/action_list.c", "consensus/core/core.c", "consensus/order/schedule.c",
                     "consensus/node/epochs/rules.c"}


def words_of(code: str) -> set[str]:
    return set(re.findall(r"\w+", code))


def main() -> int:
    paths = [*(ROOT / "consensus").rglob("*.[ch]"), *(ROOT / "common").rglob("*.h")]
    code = {path: re.sub(r"/\*.*?\*/|\\\n", "", path.read_text(), flags=re.DOTALL) for path in paths}
    macros = [macro for path in paths if path.suffix == ".h" for macro in re.findall(r"#define (\w+)(.*)", code[path])]
    names = set(re.findall(r"#undef (\w+)", (HERE / "variable_limits.h").read_text()))
    while derived := {name for name, body in macros if name not in names and words_of(body) & names}:
        names |= derived
    users = {str(path.relative_to(ROOT)) for path in paths if path.suffix == ".c" and words_of(code[path]) & names}
    missing = users - KEEP_THE_CONSTANT - {str(Path(path).resolve().relative_to(ROOT)) for path in sys.argv[1:]}
    for path in sorted(missing):
        print(f"{path} depends on a limit that seeds draw; add it to tests/system/programs/meson.build")
    return 1 if missing else 0


if __name__ == "__main__":
    sys.exit(main())

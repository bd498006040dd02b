"""The kinds of files in file_kinds.toml, and the check that programs have left no others."""

import os
import pathlib
import re
import tomllib

from tests.lib.harness import check

TABLE = tomllib.loads(pathlib.Path(__file__).with_suffix(".toml").read_text())
ROCKSDB = r"(CURRENT|IDENTITY|LOCK|LOG(\.old\.\d+)?|(MANIFEST|OPTIONS)-\d+(\.dbtmp)?|\d+\.(log|sst|blob|dbtmp))"
PATTERNS = {name: re.compile(f"(^|/)({kind['path'].replace('{db}', ROCKSDB)})$")
            for name, kind in TABLE["kinds"].items()}


def kinds_of(path):
    return [name for name, pattern in PATTERNS.items() if pattern.search(path)]


def check_known(directory, own=()):
    """A test keeps its own files at the top of `directory`, or names them in `own` with patterns of the shell."""
    paths = [pathlib.Path(folder, name).relative_to(directory)
             for folder, _, names in os.walk(directory) for name in names]
    unknown = sorted(str(path) for path in paths
                     if len(path.parts) > 1 and not any(map(path.match, own)) and not kinds_of(str(path)))
    check(not unknown, f"a program has written files that tests/releases/file_kinds.toml lacks: {unknown}")

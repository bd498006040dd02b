#!/usr/bin/env python3
"""Each call in a program's source that can create a file is in file_kinds.toml, and each kind there has a sample."""

import collections
import re
import tarfile

import mixed
import file_kinds
from tests.lib import release
from tests.lib.harness import ROOT, check

GOLDEN = ROOT / "tests/golden"
KINDS, WRITERS = file_kinds.TABLE["kinds"], file_kinds.TABLE["writers"]
NOT_PROGRAMS = "build", "docs", "examples", "tests"

# The system's ways to create a file, and the project's functions that create what their caller names.
CREATES = """creat mko?stemps? rocksdb_open(_column_families|_with_ttl)? committee_file_save db_new
    directory_label_write file_draft_open file_replace file_write_atomic guard_open key_file_create
    label_file_write network_write output_create output_write saved_create saved_create_draft""".split()
FOPEN = r'\bf(re)?open\((?![^;]*?,\s*"r[be]*"\s*[,)])'  # unless it only reads
IN_C = re.compile(rf"\bO_(CREAT|TMPFILE)\b|\b({'|'.join(CREATES)})\(|{FOPEN}")
IN_RUST = re.compile(r"\b(File::create|File::options|OpenOptions::new|fs::(write|copy)|Database::(builder|create))\b")


def calls(path):
    """A function's definition begins in the first column, and a call never does."""
    text = re.sub(r"(?s)/\*.*?\*/", "", path.read_text())
    if path.suffix == ".rs":
        return len(IN_RUST.findall(text))
    return len(IN_C.findall(re.sub(r"(?m)^\w.*", "", text)))


def sources():
    for folder in ROOT.iterdir():
        if folder.name not in NOT_PROGRAMS and not folder.name.startswith("."):
            yield from folder.rglob("*.[ch]")
    yield from (path for path in (ROOT / "examples/evm/gateway/src").rglob("*.rs")
                if "tests" not in path.relative_to(ROOT).parts)


def check_writers():
    found = {str(path.relative_to(ROOT)): calls(path) for path in sources() if "node_modules" not in path.parts}
    wrong = [f"{path} has {found.get(path, 0)}, and the table {len(WRITERS.get(path, []))}"
             for path in sorted(found.keys() | WRITERS.keys()) if found.get(path, 0) != len(WRITERS.get(path, []))]
    check(not wrong, f"tests/releases/file_kinds.toml must name what each call creates: {'; '.join(wrong)}")
    unknown = {kind for kinds in WRITERS.values() for kind in kinds} - {"any", *KINDS}
    check(not unknown, f"these kinds have a writer, but no entry: {sorted(unknown)}")


def samples():
    """The contents of each kind's files in the releases' archives."""
    found = collections.defaultdict(list)
    for path in GOLDEN.glob("*/*.tar.xz"):
        with tarfile.open(path) as archive:
            for member in filter(tarfile.TarInfo.isfile, archive):
                for kind in file_kinds.kinds_of(member.name):
                    found[kind].append(archive.extractfile(member).read() if "contents" in KINDS[kind] else b"")
    return found


def check_samples():
    found, missing = samples(), []
    for name, kind in KINDS.items():
        if not (found[name] or "no_sample" in kind or ("golden" in kind and (GOLDEN / kind["golden"]).is_file())):
            missing.append(name)
        missing += [f"{name} with {text}" for text in kind.get("contents", [])
                    if not any(text.encode() in data for data in found[name])]
    missing += [f"anything of {commit}" for commit in release.ALL if not any(mixed.golden(commit).glob("*.tar.xz"))]
    check(not missing, f"tests/golden has no sample of: {', '.join(missing)}")


check_writers()
check_samples()

"""Reads changes.toml: the places where a test of the last release expects a behaviour that has changed since."""

import dataclasses
import pathlib
import tomllib

from tests.lib.harness import ROOT, Failure, check

FILE = pathlib.Path(__file__).with_name("changes.toml")
PAGE = ROOT / "docs/reference/versions.md"


@dataclasses.dataclass(frozen=True)
class Change:
    row: str  # text that exactly one row of the changed behaviour has
    file: str  # in the release
    old: str  # text that the file has exactly once
    new: str


def changed_behaviour() -> list[str]:
    section = PAGE.read_text().partition("\n## Changed behaviour\n")[2].partition("\n## ")[0]
    return [line for line in section.splitlines() if line.startswith("| ")]


def parse(text: str) -> list[Change]:
    try:
        document = tomllib.loads(text)
    except tomllib.TOMLDecodeError as error:
        raise Failure(f"{FILE.name}: {error}") from error
    entries, keys = document.pop("change", []), [field.name for field in dataclasses.fields(Change)]
    check(not document and isinstance(entries, list), f"{FILE.name}: expected only tables [[change]]")
    rows = changed_behaviour()
    for number, entry in enumerate(entries, 1):
        place = f"{FILE.name}: change {number}"
        check(set(entry) == set(keys) and all(isinstance(value, str) for value in entry.values()),
              f"{place}: expected the strings {', '.join(keys)}")
        check(entry["file"].startswith("tests/") and ".." not in entry["file"],
              f"{place}: {entry['file']}: expected a file below tests/, because no client may be changed")
        count = sum(entry["row"] in row for row in rows)
        check(count == 1,
              f"{place}: {count} rows of the changed behaviour in {PAGE.name} have {entry['row']!r}; expected 1")
    return [Change(**entry) for entry in entries]


def changed_files(changes: list[Change], tree: pathlib.Path) -> dict[pathlib.Path, str]:
    """The new texts of files in `tree`, the release's sources."""
    texts: dict[pathlib.Path, str] = {}
    for change in changes:
        path = tree / change.file
        check(path.is_file(), f"{FILE.name}: the release has no {change.file}")
        text = texts.get(path) or path.read_text()
        count = text.count(change.old)
        check(count == 1, f"{FILE.name}: {change.file} has {change.old!r} {count} times; expected once")
        texts[path] = text.replace(change.old, change.new)
    return texts

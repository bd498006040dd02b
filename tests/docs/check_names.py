#!/usr/bin/env python3
"""Checks the manual and the README.md files beside the code: every metric is listed and every metric listed exists, also in
alerts and dashboard; every alert has its section in the runbook; make targets, links, paths, functions and cited tests exist;
the map of folders is the lint's; a page keeps to its size and names no past release; lines are at most 120 columns."""

import os
import pathlib
import re
import sys
from collections.abc import Iterator

ROOT = pathlib.Path(__file__).resolve().parent.parent.parent
sys.path.insert(0, str(ROOT / "scripts"))
sys.dont_write_bytecode = True
from check.lint_new import present_files  # noqa: E402
from lint import ROOMS, strip  # noqa: E402

FOLDERS = ("cli", "clients", "common", "consensus", "devnet", "docker", "examples", "model", "monitoring", "observer", "packaging",
           "proto", "rollup-kernel", "scripts", "sequencer", "tests")
MANUAL = sorted((ROOT / "docs").rglob("*.md"))
BESIDE_CODE = sorted(page for folder in FOLDERS for page in (ROOT / folder).rglob("README.md")
                     if not {"node_modules", "target", "build"} & set(page.relative_to(ROOT).parts))
PAGES = [ROOT / "README.md", ROOT / "CHANGELOG.md", *MANUAL, *BESIDE_CODE]
ARCHITECTURE = "docs/develop/architecture.md"
RUNBOOK = "docs/operate/runbook.md"
# Pages whose subject is earlier releases. The specification may also name one in a section that defines an old format.
ABOUT_RELEASES = ("CHANGELOG.md", "docs/operate/upgrading.md", "consensus/migration/README.md",
                  "tests/releases/README.md")
OLD_FORMAT_HEADING = re.compile(r"\b(old|older|earlier|legacy)\b", re.IGNORECASE)
TABLE_OF_FORMATS = ("docs/reference/versions.md", "## Formats")
# A space also matches a line break.
ALLUSION = re.compile(r"\b(?:{})\b".format("|".join((
    "(?:earlier|older|old|past|previous|former|first|this) (?:DSN )?releases?",
    "older (?:client|feeder|gateway|kernel|member|node|observer|program|sequencer|server|signer)s?",
    "earlier names?",
    "versions? [12](?: and 2)? of the wrapper",
    "too old to (?:read|undo)",
    "for compatibility",
    "predates",
)).replace(" ", r"\s+")), re.IGNORECASE)
METRIC = re.compile(r"\b((?:narwhal|dsn|process)_[a-z][a-z0-9_]*[a-z0-9])")
# Words of that shape that are no metrics.
NOT_METRICS = {"dsn_allow_upgrades", "dsn_next", "dsn_open_namespace", "dsn_open_with_key", "dsn_retry_after_ms",
               "dsn_some_name", "dsn_trust_retired_keys"}
PATH = re.compile(rf"`((?:{'|'.join(FOLDERS)}|docs)/[\w./-]*)`")
findings = []


def read(path):
    return path.read_text(encoding="utf-8")


def made_metrics():
    made = set(re.findall(r'"((?:narwhal|dsn|process)_[a-z0-9_]+)"',
                          read(ROOT / "consensus/node/status/metrics.c") + read(ROOT / "common/metrics.c")))
    for program, source in (("sequencer", "sequencer/api/http_api.c"), ("feeder", "sequencer/feeder/main.c"),
                            ("observer", "observer/ipfs/publisher.c"),
                            ("observer", "observer/web/web.c")):
        text = read(ROOT / source)
        made |= {f"dsn_{program}_{name}" for name in re.findall(r'\{"([a-z_]+)", "(?:gauge|counter)"', text)}
        made |= set(re.findall(r'metrics_head\(\w+, "(dsn_[a-z_]+)"', text))
    return made


def metrics():
    made = made_metrics()
    pages = [page for page in MANUAL if page.parent.name in ("operate", "reference")]
    listed = {name: page for page in pages for name in METRIC.findall(read(page)) if name not in NOT_METRICS}
    if len(made) < 40:
        findings.append(f"only {len(made)} metrics found in the sources: this check is out of date")
    for name in sorted(made - set(listed)):
        findings.append(f"docs/reference/metrics.md: the metric {name} is not listed")
    for row in re.findall(r"^\| (`[^|]*`, `[^|]*) \|", read(ROOT / "docs/reference/metrics.md"), re.MULTILINE):
        findings.append(f"docs/reference/metrics.md: give each of {row} its own row")
    for name in sorted(set(listed) - made):
        findings.append(f"{listed[name].relative_to(ROOT)}: there is no metric {name}")


def monitoring():
    """What alerts and dashboard ask for is there; each alert leads to its section of the run book, and each section to an alert."""
    rules, made = read(ROOT / "monitoring/alerts.yml"), made_metrics()
    for page in ("alerts.yml", "dashboard.json"):
        for name in sorted(set(METRIC.findall(read(ROOT / "monitoring" / page)))):
            if re.sub("_(bucket|sum|count)$", "", name) not in made:
                findings.append(f"monitoring/{page}: there is no metric {name}")
    for name in re.findall(r'\b((?:dsn_|narwhal_|process_|ALERTS)\w*)\b(?!\{network=\\"\$network\\")',
                           " ".join(re.findall(r'"expr": "(.*?)", "', read(ROOT / "monitoring/dashboard.json")))):
        findings.append(f"monitoring/dashboard.json: {name} is not limited to the chosen network")
    alerts = re.findall(r"alert: (\w+)", rules)
    sections = re.findall(r"^### (\w+)$", read(ROOT / RUNBOOK), re.MULTILINE)
    if alerts != sections:
        findings.append(f"{RUNBOOK}: its sections are not the alerts, in their order: {set(alerts) ^ set(sections)}")
    if re.findall(rf"runbook: {RUNBOOK}#(\w+)$", rules, re.MULTILINE) != [name.lower() for name in alerts]:
        findings.append(f"monitoring/alerts.yml: an alert does not lead to its section of {RUNBOOK}")


def targets():
    """Every target that a page names is one that `make help-all` lists."""
    exist = set(re.findall(r"^([a-z0-9-]+):.*## ", read(ROOT / "Makefile"), re.MULTILINE))
    exist |= {"draft", "run"}  # of an application's Makefile
    for page in PAGES:
        for name in sorted(set(re.findall(r"(?:`|^    |&& |; )make ([a-z0-9-]+)", read(page), re.MULTILINE)) - exist):
            findings.append(f"{page.relative_to(ROOT)}: there is no target make {name}")


def links():
    for page in PAGES:
        text = read(page)
        for target in re.findall(r"\]\(([^)#:]+)(?:#[\w-]+)?\)", text):
            if not (page.parent / target).exists():
                findings.append(f"{page.relative_to(ROOT)}: the link {target} leads nowhere")
        for path in PATH.findall(text):
            stem = ROOT / path.rstrip("/")
            if not stem.exists() and not list(stem.parent.glob(stem.name + ".*")):
                findings.append(f"{page.relative_to(ROOT)}: {path} does not exist")


def fragments(page: pathlib.Path) -> set[str]:
    titles = re.findall(r"^#+ (.*)", read(page), re.MULTILINE) if page.is_file() else []
    return {re.sub(r"[^\w -]", "", title.lower()).replace(" ", "-") for title in titles}


def headings() -> None:
    """A link with a #fragment leads to a heading of its target page."""
    for page in PAGES:
        for target, fragment in re.findall(r"\]\(([^)#:]*)#([\w-]+)\)", read(page)):
            if fragment not in fragments(page.parent / target if target else page):
                findings.append(f"{page.relative_to(ROOT)}: the link {target}#{fragment} leads to no heading")


def citations() -> None:
    """Each page of the manual that a file names exists, with its heading. Golden data and contracts must keep their bytes."""
    os.chdir(ROOT)
    for name in sorted(present_files()):
        if name.startswith("tests/golden/") or name.endswith(".tz"):
            continue
        text = (ROOT / name).read_text(encoding="utf-8", errors="replace")
        for page, fragment in sorted(set(re.findall(r"(docs/[\w/-]+\.md)(?:#([\w-]+))?", text))):
            if not (ROOT / page).is_file():
                findings.append(f"{name}: cites {page}, which does not exist")
            elif fragment and fragment not in fragments(ROOT / page):
                findings.append(f"{name}: cites {page}#{fragment}, which is no heading")


def readmes() -> None:
    """Only the specification and the contributors' pages link to a README beside the code."""
    for page in MANUAL:
        if page.parent.name not in ("spec", "develop"):
            for target in re.findall(r"\]\(([^)#:]*README\.md)", read(page)):
                if (page.parent / target).resolve() in BESIDE_CODE:
                    findings.append(f"{page.relative_to(ROOT)}: links to {target}; move what users need into docs/")


def generated_blocks() -> None:
    """Each page of the specification with a generated block is registered for docs_blocks.py."""
    registered = read(ROOT / "tests/docs/meson.build")
    for page in PAGES:
        name = f"{page.parent.name}/{page.name}"
        if page.parent.name in ("spec", "reference") and "<!-- begin " in read(page) and name not in registered:
            findings.append(f"docs/{name}: has a generated block, but tests/docs/meson.build does not list it")


def files():
    """`file.c` or `file.h` without its whole path: it is in the folder of the path before it on the same line, or in one
    around that; alone on its line, it is somewhere."""
    somewhere = {path.name for folder in FOLDERS for path in (ROOT / folder).rglob("*.[ch]")}
    for page in PAGES:
        for number, line in enumerate(read(page).splitlines(), 1):
            folder = None
            for path in re.findall(r"`([\w./-]+\.[ch])\b", line):
                if (ROOT / path).exists():
                    folder = (ROOT / path).parent
                elif not (any((f / path).exists() for f in (folder, *folder.parents)) if folder else path in somewhere):
                    findings.append(f"{page.relative_to(ROOT)}:{number}: {path} does not exist")


def picture():
    """The map of folders has the rooms that the lint checks, each on its floor, the highest first."""
    shown, floor = [], None
    for line in read(ROOT / ARCHITECTURE).partition("## Map of folders")[2].partition("\n## ")[0].splitlines():
        match = re.match(r"    (\w*) +([\w/-]+)/  ", line)
        if match:
            floor = match.group(1) or floor
            shown.append((floor, match.group(2)))
    rooms = [(floor, room) for floor, room, _, _ in ROOMS]
    for floor, room in sorted(set(rooms) ^ set(shown)):
        findings.append(f"{ARCHITECTURE}: the map of folders and scripts/lint.py differ: {room} on the floor {floor}")
    if [floor for floor, _ in shown] != [floor for floor, _ in reversed(rooms)]:
        findings.append(f"{ARCHITECTURE}: the map of folders has its floors in another order than scripts/lint.py")


def walk(page: str, title: str) -> None:
    """Each row of a walk through the code names a file and a function that the file defines."""
    section = read(ROOT / page).partition(f"## {title}\n")[2].partition("\n## ")[0]
    steps = re.findall(r"^\| `([\w./-]+)` \| `(\w+)` \|", section, re.MULTILINE)
    if len(steps) < 10:
        findings.append(f"{page}: {title} has only {len(steps)} steps: this check is out of date")
    for path, function in steps:
        code = strip(read(ROOT / path)) if (ROOT / path).exists() else ""
        if not re.search(rf"^\w[^;{{}}\n]*\b{function}\([^;{{}}]*\)\n{{", code, re.MULTILINE):
            findings.append(f"{page}: {path} does not define {function}")


def tests(page: str, least: int) -> None:
    """The page cites at least so many tests as `file:name`, and each file contains its name."""
    named = re.findall(r"`(tests/[\w./-]+):([\w' -]+)`", read(ROOT / page))
    if len(named) < least:
        findings.append(f"{page}: only {len(named)} tests are named")
    for path, name in named:
        if not (ROOT / path).exists():
            findings.append(f"{page}: there is no {path}")
        elif name not in read(ROOT / path):
            findings.append(f"{page}: {path} has no {name}")


def sizes() -> None:
    """A page has about 15 KB of prose at most, and so has each release in the changelog and the upgrade steps. The
    runbook is read one alert at a time, and alerts link to it."""
    for page in PAGES:
        text = re.sub(r"```.*?```|\]\([^)]*\)", "", read(page), flags=re.DOTALL)
        parts = text.split("\n## ") if page.name in ("CHANGELOG.md", "upgrading.md") else [text]
        size = max(sum(len(line) for line in part.splitlines() if not line.startswith(("|", "    "))) for part in parts)
        if size > 15_000 and page.name != "runbook.md":
            findings.append(f"{page.relative_to(ROOT)}: {size} bytes of prose; split the page by topic")


def sections_about_today(page: pathlib.Path) -> Iterator[tuple[int, str]]:
    """Each section that may not speak of past releases, with the number of its first line."""
    name, line = str(page.relative_to(ROOT)), 1
    if name in ABOUT_RELEASES:
        return
    for section in re.split(r"(?m)^(?=#+ )", read(page)):
        title = section.partition("\n")[0]
        defines_old_format = page.parent.name == "spec" and OLD_FORMAT_HEADING.search(title)
        if not defines_old_format and (name, title) != TABLE_OF_FORMATS:
            yield line, section
        line += section.count("\n")


def past_releases() -> None:
    """No page names a past release: a heading of the changelog after the first, or a commit that has golden data.
    The users' pages do not allude to one either. Contributors need that, to describe the tests of stored data."""
    names = re.findall(r"^## (\S+)", read(ROOT / "CHANGELOG.md"), re.MULTILINE)[1:]
    names += [path.name[:7] for path in (ROOT / "tests/golden").iterdir() if re.fullmatch("[0-9a-f]{7,}", path.name)]
    release = re.compile(rf"(?<![\w.])({'|'.join(map(re.escape, names))})(?!\.?\d)")
    for page in PAGES:
        is_for_users = page in MANUAL and page.parent.name != "develop"
        for line, section in sections_about_today(page):
            for match in (*release.finditer(section), *(ALLUSION.finditer(section) if is_for_users else ())):
                number = line + section.count("\n", 0, match.start())
                words = " ".join(match[0].split())
                findings.append(f"{page.relative_to(ROOT)}:{number}: '{words}' is about a past release; describe "
                                "today's product, or move it to docs/operate/upgrading.md")


def columns():
    for page in PAGES:
        fenced = False
        for number, line in enumerate(read(page).splitlines(), 1):
            fenced ^= line.startswith("```")
            if len(line) > 120 and not fenced and not line.startswith(("|", "    ")):
                findings.append(f"{page.relative_to(ROOT)}:{number}: {len(line)} columns")


metrics()
monitoring()
targets()
links()
headings()
citations()
readmes()
generated_blocks()
files()
picture()
walk("sequencer/README.md", "The path of a transaction")
walk("consensus/README.md", "The path of a transaction")
walk("consensus/README.md", "The path of a certificate")
tests("tests/README.md", 200)
past_releases()
sizes()
columns()
print("\n".join(findings) or f"docs_names: {len(PAGES)} pages, nothing to say")
sys.exit(1 if findings else 0)

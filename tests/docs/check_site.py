#!/usr/bin/env python3
"""The site of `make docs` builds, has every page of the manual, and names no file on the network. Its reference has
every public function. A copy of the pages with a broken link, a missing heading or a page outside the navigation
does not build."""

import pathlib
import re
import shutil
import subprocess
import sys
import tempfile

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[2]))
from tests.docs.public_functions import missing
from tests.lib.harness import ROOT, check, step


def builds(site):
    subprocess.run([ROOT / "scripts/docs/build.sh", site], check=True)
    for page in (ROOT / "docs").rglob("*.md"):
        check((site / page.relative_to(ROOT).with_suffix(".html")).is_file(), f"the site lacks {page}")
    for page in site.rglob("*.html"):
        text = page.read_text()
        for source in re.findall(r'<(?:script|link|img|iframe)\b[^>]*\b(?:src|href)="([^"]*)"', text):
            check((page.parent / source).is_file(), f"{page} loads {source}, which is not in the site")
        prose = re.sub(r"(?s)<(pre|code|script)\b.*?</\1>", "", text)
        check(not re.search(r"\|---|```|\]\(", prose), f"{page} shows Markdown that was not rendered")
    check("vec&lt;key 32" in (site / "docs/spec/formats.html").read_text(), "a format became a tag")
    check("<pre><span></span><code>sudo install -D --owner" in (site / "docs/operate/node.html").read_text(),
          "commands in a list became prose")
    step("the site has every page, and loads only its own files")


def has_every_function(site: pathlib.Path) -> None:
    lost = list(missing(site / "docs/api"))
    check(not lost, f"these are on no page; name their files in docs/api: {lost}")
    step("the reference has every public function")


def links_comments(site: pathlib.Path) -> None:
    for page in site / "docs/api/c.html", site / "docs/api/rust.html":
        code = "".join(re.findall(r"(?s)<pre>.*?</pre>", page.read_text()))
        for file, anchor in re.findall(r'<a href="([^"#]*)#?([^"]*)">', code):
            target = page.parent / file
            check(target.is_file() and (not anchor or f'id="{anchor}"' in target.read_text()),
                  f"{page.name}: a comment names {file}#{anchor}, which is not in the site")
        plain = re.findall(r"docs/\S+\.md|\b(?:tables|timers)\.h", re.sub("<a .*?</a>", "", code))
        check(not plain, f"{page.name}: these are no links: {plain}")
    step("the pages and headers in the SDKs' comments are links")


def has_every_command() -> None:
    names = [" ".join(re.findall(r'"(.*?)"', words))
             for words in re.findall(r'(?m)^    \{\{(".*?)\},\s+dsn_', (ROOT / "cli/commands.c").read_text())]
    manual = " ".join(" ".join(page.read_text().split()) for page in (ROOT / "docs").rglob("*.md"))
    lost = [name for name in names if not re.search(rf"dsn {name}(?![\w-])", manual)]
    check(len(names) > 50 and not lost, f"of {len(names)} commands, the search cannot find these on any page: {lost}")
    step("the manual names every command")


def refuses(site, copy):
    """The site lists the files that it was built from."""
    for path in [*ROOT.glob("*.md"), ROOT / "mkdocs.yml", *(ROOT / "scripts/docs").glob("*.*")]:
        (copy / path.relative_to(ROOT)).parent.mkdir(parents=True, exist_ok=True)
        shutil.copy(path, copy / path.relative_to(ROOT))
    for path in site.rglob("*"):
        name = re.sub(r"\.html$", ".md", str(path.relative_to(site)).replace("index.html", "README.html"))
        if (ROOT / name).is_file():
            (copy / name).parent.mkdir(parents=True, exist_ok=True)
            shutil.copy(ROOT / name, copy / name)
    for folder in ("clients", "common", "rollup-kernel", "tests/application"):  # the reference's sources
        shutil.copytree(ROOT / folder, copy / folder, dirs_exist_ok=True,
                        ignore=shutil.ignore_patterns("*.c", "node_modules", "target", "build"))
    (copy / "build").symlink_to(ROOT / "build")
    (copy / "scripts/docs/install.sh").write_text("#!/bin/sh\n")
    (copy / "docs" / "unlisted.md").write_text("# New\n\n[A page](absent.md), [a heading](start.md#absent-title)\n")
    done = subprocess.run([copy / "scripts/docs/build.sh", copy / "site"], capture_output=True, text=True, check=False)
    check(done.returncode != 0 and "3 warnings" in done.stderr, done.stderr)
    for cause in ("absent.md", "#absent-title", "unlisted.md"):
        check(cause in done.stderr, done.stderr)
    step("a broken link, a missing heading and an unlisted page fail the build")


with tempfile.TemporaryDirectory() as directory:
    builds(pathlib.Path(directory, "site"))
    has_every_function(pathlib.Path(directory, "site"))
    links_comments(pathlib.Path(directory, "site"))
    has_every_command()
    refuses(pathlib.Path(directory, "site"), pathlib.Path(directory, "copy"))

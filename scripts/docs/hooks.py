"""Hooks that let MkDocs build the site from pages that are written to be read in the repository.

The site has the repository's layout, with README.md as its first page, so no link needs rewriting."""

import json
import pathlib
import re
import textwrap

from declarations import declarations
from markdown import Extension, Markdown
from mkdocs.config.defaults import MkDocsConfig
from mkdocs.structure.files import File, Files, InclusionLevel
from mkdocs.structure.pages import Page
from mkdocs.utils import get_relative_url

ROOT = pathlib.Path(__file__).resolve().parents[2]
TOOLS = ROOT / "build/docs-tools"
MERMAID = "assets/mermaid.js"
# The theme would load these two scripts from the network. iframe-worker lets the search run from a file:// URL.
THIRD_PARTY = {
    MERMAID: "node_modules/@mermaid-js/tiny/dist/mermaid.tiny.js",
    "assets/iframe-worker.js": "node_modules/iframe-worker/shim/index.js",
    "licenses/mermaid.txt": "node_modules/@mermaid-js/tiny/LICENSE",
    "licenses/iframe-worker.txt": "node_modules/iframe-worker/LICENSE",
    "licenses/mkdocs-material.txt": "lib/python3.*/site-packages/mkdocs_material-*/licenses/LICENSE",
}
# Mermaid would shrink a diagram to the page's width. With this directive and site.css, it scrolls instead.
DIAGRAMS = ("flowchart", "sequence", "state")
FIXED_WIDTH = "%%{init: " + json.dumps({kind: {"useMaxWidth": False} for kind in DIAGRAMS}) + "}%%\n"
# On a page of docs/api, such a line is followed by the file's declarations, or by those of the types that it lists.
SOURCE = re.compile(r"(?m)^From `([\w./-]+)`(.*)\.$")
# A page or a header that a comment of such a file names.
MENTION = re.compile(r"(?<![\w./-])(?:(docs/[\w/-]+)\.md(#[\w-]+)?|[\w/-]+\.h\b)")
LINK = re.compile(r"\]\(([^)#:]+)(?:#[\w-]+)?\)")


class NoInlineHtml(Extension):
    """The specification writes formats as vec<u8>, which a browser would take for a tag and hide."""

    def extendMarkdown(self, md: Markdown) -> None:
        md.inlinePatterns.deregister("html")


def on_config(config: MkDocsConfig) -> None:
    config.markdown_extensions.append(NoInlineHtml())
    config.theme.static_templates.clear()  # 404.html and the sitemap need a server


def is_manual(path: pathlib.Path) -> bool:
    return path.parent == ROOT or path.is_relative_to(ROOT / "docs")


def linked_files() -> list[pathlib.Path]:
    """The manual, and every file that its links reach. MkDocs reports a link whose target is not among them."""
    found = [ROOT / "README.md", *sorted(path for path in (ROOT / "docs").rglob("*") if path.suffix in (".md", ".py"))]
    for path in found:
        for link in LINK.findall(path.read_text(encoding="utf-8")) if path.suffix == ".md" else []:
            target = (path.parent / link).resolve()
            if target.is_file() and target.is_relative_to(ROOT) and target not in found:
                found.append(target)
    return found


def on_files(files: Files, config: MkDocsConfig) -> Files:
    """Replaces the files of docs_dir, and keeps those of the theme, without source maps and other languages."""
    theme = [file for file in files if file.src_dir != config.docs_dir]
    result = [file for file in theme if not re.search(r"\.map$|/lunr/", file.src_uri)]
    for path in linked_files():
        inclusion = InclusionLevel.INCLUDED if is_manual(path) else InclusionLevel.NOT_IN_NAV
        result.append(File(str(path.relative_to(ROOT)), str(ROOT), config.site_dir, False, inclusion=inclusion))
    for name, pattern in THIRD_PARTY.items():
        result.append(File.generated(config, name, abs_src_path=str(next(TOOLS.glob(pattern)))))
    for name in ("site.css", "search.js"):
        result.append(File.generated(config, f"assets/{name}", abs_src_path=str(ROOT / "scripts/docs" / name)))
    return Files(result)


def with_declarations(line: re.Match[str]) -> str:
    return f"{line[0]}\n\n" + declarations(ROOT / line[1], re.findall("`(.*?)`", line[2]))


def on_page_markdown(markdown: str, page: Page, **_: object) -> str:
    """Keeps contributors' pages out of the search, and adapts what Python-Markdown reads otherwise than GitHub."""
    if not is_manual(ROOT / page.file.src_uri):
        page.meta["search"] = {"exclude": True}
    if page.file.src_uri.startswith("docs/api/"):
        page.meta["hide"] = ["navigation"]  # the sources' comments have 132 columns
        return SOURCE.sub(with_declarations, markdown)
    # Code in a numbered list needs eight spaces, and a comment must not touch a table.
    markdown = re.sub(r"(?<=\n\n) {7}\S.*\n( {7}.*\n)*", lambda code: textwrap.indent(code[0], " "), markdown)
    return re.sub(r"(?m)^<!-- (begin .*|end) -->$", "", markdown)


def header_sections() -> dict[str, str]:
    """The address of each header in the C reference, by its path and by its name. The first header of a name wins."""
    sections: dict[str, str] = {}
    for part in (ROOT / "docs/api/c.md").read_text(encoding="utf-8").split("\n## ")[1:]:
        for path, _ in SOURCE.findall(part):
            for name in path, path.rpartition("/")[2]:
                sections.setdefault(name, "docs/api/c.html#" + part.partition("\n")[0].lower().replace(" ", "-"))
    return sections


def with_links(html: str, page: Page) -> str:
    """Makes links of the pages and headers that comments name."""
    sections = header_sections()

    def link(mention: re.Match[str]) -> str:
        target = f"{mention[1]}.html{mention[2] or ''}" if mention[1] else sections.get(mention[0])
        return f'<a href="{get_relative_url(target, page.url)}">{mention[0]}</a>' if target else mention[0]

    return re.sub(r"(?s)<pre>.*?</pre>", lambda code: MENTION.sub(link, code[0]), html)


def on_page_content(html: str, page: Page, **_: object) -> str:
    """Unescapes the pipes in a table's code, as GitHub does, and loads Mermaid only where there is a diagram."""
    html = re.sub(r"(?s)<table>.*?</table>", lambda table: table[0].replace("\\|", "|"), html)
    if page.file.src_uri in ("docs/api/c.md", "docs/api/rust.md"):
        html = with_links(html, page)
    if 'class="mermaid"' in html:
        html = html.replace('class="mermaid"><code>', 'class="mermaid"><code>' + FIXED_WIDTH)
        html += f'<script src="{get_relative_url(MERMAID, page.url)}"></script>'
    return html

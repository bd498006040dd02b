"""Blocks of the manual, for tests that run them as they are written."""

import re
import textwrap

from tests.lib.harness import ROOT, check


def manual(words):
    """The one block of docs/operate/kubernetes.md, indented or fenced, that contains these words."""
    text = (ROOT / "docs/operate/kubernetes.md").read_text()
    fenced = r"(?s)```\w*\n(.*?)```"
    blocks = re.findall(fenced, text) + re.findall(r"(?m)(?:^    .*\n)+", re.sub(fenced, "", text))
    found = [textwrap.dedent(block) for block in blocks if words in block]
    check(len(found) == 1, f"docs/operate/kubernetes.md has {len(found)} blocks with {words!r}")
    return found[0]


def namespace_steps():
    """The lines of each shell block of namespaces.md."""
    text = (ROOT / "docs/operate/namespaces.md").read_text()
    return [block.replace("\\\n", "").splitlines() for block in re.findall(r"^```sh\n(.*?)^```$", text, re.S | re.M)]


def namespace_entry():
    """What namespaces.md adds to a member's configuration file."""
    return re.search(r"^```json\n(.*?)^```$", (ROOT / "docs/operate/namespaces.md").read_text(), re.S | re.M)[1]

"""Which facts of a release its manual teaches. record.py keeps only those."""

import re

# They describe other releases, or how to work on DSN.
OTHER_PAGES = "develop/*", "old-formats.md", "versions.md", "upgrading.md", "first-release.md"


class Manual:
    def __init__(self, source):
        pages = [page for page in (source / "docs").rglob("*.md") if not any(map(page.match, OTHER_PAGES))]
        self.prose = "\n".join(page.read_text() for page in [source / "README.md", *pages])
        # The site shows these files whole.
        shown = [source / path for path in re.findall(r"^From `(\S+)`\.$", self.prose, re.MULTILINE)]
        self.text = "\n".join([self.prose, *(path.read_text() for path in shown)])
        self.words, self.prose_words = (set(re.findall(r"\w+", text)) for text in (self.text, self.prose))

    def has_declaration(self, declaration):
        name, is_field = re.match(r"(?:macro |enumerator )?(\w+)(\.?)", declaration).groups()
        return bool(re.search(rf"\bstruct {name}\b", self.text)) if is_field else name in self.words

    def has_field(self, field):
        return set(re.findall(r"\.(\w+)", field.partition(" ")[0])) <= self.prose_words

    def has_answer(self, request, answer):
        if answer.startswith("$"):
            return self.has_field(answer)
        if request.endswith("/metrics") and not answer[0].isdigit():
            return answer.split()[0].removesuffix("_bucket") in self.prose_words
        return not answer.startswith("durable ") or answer.split()[1] in self.prose

    def teaches(self, fact):
        """The manual refers to `--help`, the chart's values.yaml and the packages' exports as a whole."""
        kind, _, rest = fact.partition(" ")
        if kind == "c":
            return self.has_declaration(rest.partition(" ")[2])
        if kind == "http":
            return self.has_answer(*rest.split(" -> "))
        if kind == "json":
            return self.has_field(rest[rest.index("$"):])
        if kind == "symbol":
            return rest.split()[1].partition("@")[0] in self.words
        if kind == "rust":
            return f"rollup-kernel/rust/{rest.split()[0]}" in self.prose
        if kind == "make":
            return bool(re.search(rf"(make |`){rest}(?![\w-])", self.prose))
        return not kind.endswith(".proto") or kind in self.prose

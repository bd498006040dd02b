#!/usr/bin/env python3
"""scripts/check/imports.py reports each kind of wrong import, and no right one."""

import pathlib
import sys
import tempfile
import unittest

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[2]))
from scripts.check.imports import findings


class Imports(unittest.TestCase):
    def findings(self, text, path="tests/a/test.py"):
        root = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))
        modules = dict.fromkeys(("tests/lib/shared.py", "tests/a/near.py", "tests/b/far.py"), "x = 1")
        for name, content in {**modules, path: text}.items():
            (root / name).parent.mkdir(parents=True, exist_ok=True)
            (root / name).write_text(content)
        return "\n".join(findings(root))

    def test_right_imports(self):
        for text in "import os.path", "from tests.lib import shared", "from tests.a.near import x", "import near":
            self.assertEqual(self.findings(text), "")

    def test_another_folder(self):
        for text in "from tests.b.far import x", "from tests.b import far", "import tests.b.far", "import far":
            self.assertIn("imports tests/b/far.py", self.findings(text))
            self.assertIn("imports tests/b/far.py", self.findings(text, path="scripts/bench/one.py"))

    def test_what_has_moved(self):
        self.assertIn("does not exist", self.findings("from tests.a.shared import x"))
        self.assertIn("does not exist", self.findings("from shared import x"))
        self.assertIn("has no y", self.findings("from tests.lib.shared import y"))


if __name__ == "__main__":
    unittest.main()

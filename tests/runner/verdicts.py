"""Decides whether a test passed, failed or was skipped."""

import dataclasses
import fnmatch
import pathlib
import re
from typing import Literal

from execution import Outcome

EXIT_SKIPPED = 77
# A test's own line, or cmocka's for one function.
SKIP_LINE = re.compile(r"^(?:SKIPPED:? +(\S.*)|\[  SKIPPED \] (\w+))$", re.MULTILINE)

Allowed = list[tuple[str, str]]


@dataclasses.dataclass(frozen=True)
class Verdict:
    kind: Literal["passed", "failed", "skipped"]
    reason: str = ""


def read_allowed(path: pathlib.Path) -> Allowed:
    allowed = []
    for number, line in enumerate(path.read_text(encoding="utf-8-sig").splitlines(), 1):
        if line.strip() and not line.lstrip().startswith("#"):
            pattern, _, reason = (part.strip() for part in line.partition(":"))
            if not pattern or not reason:
                raise SystemExit(f"{path}:{number}: expected 'TEST: part of the reason'")
            allowed.append((pattern, reason))
    return allowed


def judge(outcome: Outcome, allowed: Allowed) -> Verdict:
    """A test that leaves out a single step counts as skipped."""
    if outcome.code is None:
        return Verdict("failed", "timeout")
    if outcome.code not in (0, EXIT_SKIPPED):
        return Verdict("failed", f"exit code {outcome.code}" if outcome.code > 0 else f"signal {-outcome.code}")
    reasons = [own or function for own, function in SKIP_LINE.findall(outcome.log.read_text(errors="replace"))]
    if outcome.code == EXIT_SKIPPED and not reasons:
        return Verdict("failed", "skipped without a line 'SKIPPED: reason'")
    for reason in reasons:
        if not any(fnmatch.fnmatchcase(outcome.case.name, name) and part in reason for name, part in allowed):
            return Verdict("failed", f"a skip that tests/allowed_skips.txt does not list: {reason}")
    return Verdict("skipped", reasons[0]) if reasons else Verdict("passed")

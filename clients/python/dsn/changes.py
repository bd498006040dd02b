"""The rows of tables that an outcome has changed. docs/reference/http.md#changed-rows."""

from __future__ import annotations

import re
from collections.abc import Callable
from typing import Any

from dsn.fields import parse_field, read_fields
from dsn.outcome import RowChange


def read_part(said: Any) -> list[RowChange]:
    types = {(table["name"], part): [parse_field(field["name"], field["type"]) for field in table[part]]
             for table in said["tables"] for part in ("key", "value")}

    def read(row: Any, part: str) -> dict[str, Any] | None:
        return None if row[part] is None else read_fields(types[row["table"], part], row[part])

    return [RowChange(str(row["table"]), read(row, "key"), read(row, "value")) for row in said["rows"]]


def read_changes(said: Any, ask: Callable[[str], Any]) -> list[RowChange] | None:
    """All parts. `said` is an outcome, and `ask` gives its server's answer to a path."""
    if said["rows"] is None:
        return None
    changes, last = read_part(said), ""
    while (part := said["more_rows"]) is not None:
        if not re.fullmatch("[0-9a-f]{1,200}", part) or part <= last:
            raise ValueError("expected the name of a further part")
        said, last = ask(f"/v1/outcomes/rows?part={part}"), part
        changes += read_part(said)
    return changes

#!/usr/bin/env python3
"""Mirrors the final tables of a rollup into SQLite: indexer.py FILE URL...

The rows and the cursor change in one transaction, so it can be killed at any time. docs/build/tables.md explains it."""

import json
import sqlite3
import sys
import time
from typing import Any

import dsn

SCHEMA = """PRAGMA journal_mode = WAL;
CREATE TABLE IF NOT EXISTS mirror (name TEXT, key TEXT, value TEXT, PRIMARY KEY (name, key));
CREATE TABLE IF NOT EXISTS progress (one INTEGER PRIMARY KEY, cursor TEXT, history TEXT);"""


def text(fields: dict[str, Any]) -> str:
    return json.dumps(fields, default=lambda value: value.hex() if isinstance(value, bytes) else str(value))


def apply(db: sqlite3.Connection, change: dsn.RowChange) -> None:
    if change.key is None:
        db.execute("DELETE FROM mirror WHERE name = ?", (change.table,))
    elif change.value is None:
        db.execute("DELETE FROM mirror WHERE name = ? AND key = ?", (change.table, text(change.key)))
    else:
        db.execute("REPLACE INTO mirror VALUES (?, ?, ?)", (change.table, text(change.key), text(change.value)))


def scan(db: sqlite3.Connection, rollup: dsn.Rollup) -> None:
    """The pages can be of later states than `start`. The changes since `start` then make all rows right."""
    start = rollup.state("/index", final=True, after=0)
    state: dict[str, Any] = {"final": True, "after": start.preblock, "history": start.history}
    with db:
        db.execute("DELETE FROM mirror")
        for table in rollup.tables(**state):
            for row in rollup.table(table.name).scan(page_size=1000, **state):
                apply(db, dsn.RowChange(table.name, row.key, row.value))
        db.execute("REPLACE INTO progress VALUES (1, ?, ?)", (str(start.preblock), start.history))
    print(f"scanned the tables at pre-block {start.preblock}", flush=True)


def follow(db: sqlite3.Connection, rollup: dsn.Rollup) -> None:
    """Returns if changes may be missing."""
    cursor, history = db.execute("SELECT cursor, history FROM progress").fetchone()
    with rollup.events(after=cursor, history=history, rows=True) as stream:
        for update in stream:
            if update.outcome is None or update.outcome.rows is None:
                return
            if update.name == "final":
                with db:
                    for change in update.outcome.rows:
                        apply(db, change)
                    db.execute("UPDATE progress SET cursor = ?, history = NULL", (update.cursor,))


def main(file: str, *urls: str) -> None:
    db, rollup = sqlite3.connect(file), dsn.Rollup(*urls)
    db.executescript(SCHEMA)
    while True:
        try:
            if db.execute("SELECT 1 FROM progress").fetchone() is None:
                scan(db, rollup)
            follow(db, rollup)
            is_lost = True
        except dsn.Error as error:
            print(error, file=sys.stderr, flush=True)
            is_lost = isinstance(error, dsn.Refused) and error.code in ("bad_cursor", "wrong_chain")
        if is_lost:
            with db:
                db.execute("DELETE FROM progress")
        time.sleep(1)


if __name__ == "__main__":
    if len(sys.argv) < 3:
        sys.exit("usage: indexer.py FILE URL...")
    main(*sys.argv[1:])

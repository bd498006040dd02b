#!/usr/bin/env python3
"""A NodeReader continues a scan that a server began, and the server continues the reader's, in Python and JavaScript.
stored_wallets.py checks the cursors that the releases' servers gave out."""

import json
import pathlib
import random
import struct
import subprocess
import sys

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[2]))
from tests.lib import release
from tests.lib.dev_network import Dev
from tests.lib.harness import ROOT, check, main, until
from tests.lib.package import javascript
from tests.lib.table_pages import table_values
from tests.lib.web import answer_of, fetch

ROWS = 9

PYTHON = """import dsn, json, sys
page = dsn.NodeReader(sys.argv[1]).table("numbers").page(limit=3, cursor=sys.argv[2])
print(json.dumps([[row.key["id"] for row in page.rows], page.cursor]))"""
JAVASCRIPT = """import { NodeReader } from "dsn";
const page = await new NodeReader(process.argv[1]).table("numbers").page({ limit: 3, cursor: process.argv[2] });
console.log(JSON.stringify([page.rows.map((row) => Number(row.key.id)), page.cursor]));"""


def readers(directory):
    """(command, directory) for each language."""
    folder = javascript(directory / "js", ROOT / "clients/js")
    return [([sys.executable, "-Bc", PYTHON], ROOT / "clients/python"),
            (["node", "--input-type=module", "-e", JAVASCRIPT], folder)]


def fill(url):
    """Writes the table with a transaction of tests/sequencer/any_state.c. Returns its pre-block."""
    pages = table_values({n.to_bytes(4, "big"): b"\1" for n in range(ROWS)}, 4, 1, random.Random(0))
    values = {"/tables": b"dsn-tables 1\nnumbers|id: u32|n: u8\n",
              **{f"/stage/tables/numbers/{name}": value for name, value in pages.items()}}
    transaction = b"".join(bytes([len(path)]) + path.encode() + struct.pack("<I", len(value) + 1) + value
                           for path, value in values.items())
    return json.loads(answer_of(url + "/v1/transactions", transaction))["preblock"]


def scan_in_turns(dev, all_readers):
    def page(query):
        return json.loads(until(lambda: fetch(f"{dev.url}/v1/tables/numbers?after={index}&{query}"), 120, query))

    def read(reader, cursor):
        return subprocess.run([*reader[0], f"http://127.0.0.1:{dev.base + 3}", cursor], cwd=reader[1],
                              capture_output=True, text=True, check=False)

    index = fill(dev.ready().url)
    first = page("limit=3&final=true")
    for reader in all_readers:
        done, folder = read(reader, first["next"]), reader[1]
        check(done.returncode == 0, f"the reader in {folder}: {done.stderr}")
        middle, cursor = json.loads(done.stdout)
        last = page(f"cursor={cursor}")
        before, after = ([row["key"]["id"] for row in each["rows"]] for each in (first, last))
        check(before + middle + after == list(range(ROWS)), f"the reader in {folder}: {before} {middle} {after}")
    dev.stop()


def test(args, directory, clusters):
    clusters.append(Dev([args.build / release.DSN], directory / "dev.log", "--data-dir", directory / "dev",
                        "--nodes", 1, "--block-time", "100ms",
                        "--kernel", args.build / "tests/sequencer/kernel_any_state.wasm"))
    scan_in_turns(clusters[-1], readers(directory))


if __name__ == "__main__":
    main(__doc__, test)

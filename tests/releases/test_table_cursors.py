#!/usr/bin/env python3
"""A NodeReader continues a scan that a server began, and the server continues the reader's, in Python and JavaScript.

The readers of 0.3.0 and 0.4.0 meet today's server. With --live, today's readers meet the servers of those releases."""

import json
import pathlib
import random
import struct
import subprocess
import sys

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[2]))
from tests.lib import release
from tests.lib.dev_network import Dev
from tests.lib.harness import ROOT, check, main, step, until
from tests.lib.package import javascript
from tests.lib.table_pages import table_values
from tests.lib.web import answer_of, fetch

RELEASES = release.FOURTH, release.FIFTH
ROWS = 9

PYTHON = """import dsn, json, sys
page = dsn.NodeReader(sys.argv[1]).table("numbers").page(limit=3, cursor=sys.argv[2])
print(json.dumps([[row.key["id"] for row in page.rows], page.cursor]))"""
JAVASCRIPT = """import { NodeReader } from "dsn";
const page = await new NodeReader(process.argv[1]).table("numbers").page({ limit: 3, cursor: process.argv[2] });
console.log(JSON.stringify([page.rows.map((row) => Number(row.key.id)), page.cursor]));"""


def readers(build, commit):
    """(command, directory) for each language. Without a commit they are today's."""
    tree = release.source(build, commit) if commit else ROOT
    folder = javascript(build / "tests" / f"cursor-reader-{commit or 'today'}", tree / "clients/js")
    return [([sys.executable, "-Bc", PYTHON], tree / "clients/python"),
            (["node", "--input-type=module", "-e", JAVASCRIPT], folder)]


def fill(url):
    """Writes the table with a transaction of tests/sequencer/any_state.c. Returns its pre-block."""
    pages = table_values({n.to_bytes(4, "big"): b"\1" for n in range(ROWS)}, 4, 1, random.Random(0))
    values = {"/tables": b"dsn-tables 1\nnumbers|id: u32|n: u8\n",
              **{f"/stage/tables/numbers/{name}": value for name, value in pages.items()}}
    transaction = b"".join(bytes([len(path)]) + path.encode() + struct.pack("<I", len(value) + 1) + value
                           for path, value in values.items())
    return json.loads(answer_of(url + "/v1/transactions", transaction))["preblock"]


def scan_in_turns(dev, all_readers, failing_readers):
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
    for reader in failing_readers:  # the last reader is of 0.4.0, and wrote its cursor as that release's server did
        check("expected the cursor" in read(reader, cursor).stderr, f"the reader in {reader[1]} takes {cursor}")
    dev.stop()


def test(args, directory, clusters):
    for commit in RELEASES if args.live else [None]:
        build = release.build(args.build, release.DSN, release.NODE, release.ROLLUP, release.SEQUENCER,
                              release.OBSERVER, commit=commit) if commit else args.build
        chosen = [each for other in ([None] if commit else RELEASES) for each in readers(args.build, other)]
        clusters.append(Dev([build / release.DSN], directory / f"{commit}.log", "--data-dir", directory / f"{commit}",
                            "--nodes", 1, "--block-time", "100ms",
                            "--kernel", args.build / "tests/sequencer/kernel_any_state.wasm"))
        scan_in_turns(clusters[-1], chosen, [] if commit else chosen[:2])
        step(f"{len(chosen)} readers continue a scan of the server of {commit or 'today'}")


if __name__ == "__main__":
    main(__doc__, test, lambda parser: parser.add_argument("--live", action="store_true"))

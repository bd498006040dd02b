"""The sources of DSN's contracts by file name. tests/contracts has the earlier versions, which still run on Tezos."""

import pathlib

ROOT = pathlib.Path(__file__).resolve().parents[2]
CONTRACTS = {path.name: path for folder in ("rollup-kernel", "tests")
             for path in (ROOT / folder).glob("contracts/*.tz")}

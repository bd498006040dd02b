"""What the stub servers answer, in the shapes of docs/reference/http.md."""

import json

from tests.lib.package import ROOT

VECTORS = json.loads((ROOT / "tests/golden/wallet_calls_v1.json").read_text())
CONTRACT = "KT18amZmM5W7qDWVt2pH6uj7sCEd3kbzLrHT"
INFO = {"address": VECTORS["rollup"], "preblock": 1, "finalized": 0, "time_ms": 1798481400000, "outcomes": True,
        "wallets": ["tz1"], "fees": {"call": "20", "byte": "1", "million_steps": "10"},
        "surcharges": {"tz1": "0"}, "call_versions": [1, 2], "announcements": [], "halt": None,
        "bridge": {"contract": CONTRACT, "items": 0, "final_items": 0, "level": 1, "applied": 0, "locked": "0",
                   "withdrawals": 0, "tokens": [], "refunds_all_accounts": True}}


def outcome(**fields):
    return {"id": "00", "kind": "transaction", "status": "applied", "cause": "none", "reason": None,
            "finality": "optimistic", "preblock": 7, "position": 0, "hash": None, "item": None, "sender": None,
            "action": None, "fee": "1", "steps": 1, "events": [], "debug": [], "deposit": None, "withdrawals": [],
            "truncated": False} | fields

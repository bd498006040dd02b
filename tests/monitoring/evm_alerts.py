#!/usr/bin/env python3
"""Goal: each alert of monitoring/evm-alerts.yml fires for its fault and no other, names metrics that the gateway has,
and leads to its section. Method: as in alerts.py. A second network that earns much hides no fault of the first."""

import json
import re
import subprocess
import sys
import tempfile

from alerts import FAULT, RULES, WELL, in_network, samples

ROOT = RULES.parent.parent
EVM_RULES, PAGE = RULES.with_name("evm-alerts.yml"), "docs/operate/evm.md"
UP = 'up{job="evm-gateway"}'

Series = dict[str, int | str]

# The sequencer pays 7 tez a day more than senders do.
GOOD: Series = {UP: 1, "evm_gateway_ready": 1, "evm_gateway_missing_blocks": 0, "evm_gateway_newest_block": "+60",
                "evm_gateway_finalized_block": "+59", "evm_gateway_pool_bytes": 5000,
                "evm_gateway_byte_fees_mutez_total": "+100000", "dsn_sequencer_fees_tez_total": "+0.105"}
FAULTS: dict[str, Series] = {
    "GatewayDown": {UP: 0},
    "GatewayNotReady": {"evm_gateway_ready": 0},
    "GatewayLacksBlocks": {"evm_gateway_missing_blocks": 3},
    "GatewayNotFinalizing": {"evm_gateway_finalized_block": "+0"},
    "GatewayPoolFull": {"evm_gateway_pool_bytes": 24 << 20},
    "FeesBelowCosts": {"dsn_sequencer_fees_tez_total": "+0.11"},
}


def case(alert: str, fault: Series) -> dict[str, object]:
    rich = GOOD | {"evm_gateway_byte_fees_mutez_total": "+9000000"}
    series = [{"series": in_network(name, network), "values": samples(good, changed.get(name, good))}
              for network, well, changed in (("first", GOOD, fault), ("second", rich, {}))
              for name, good in well.items()]
    firing = 'count by (alertname, network) (ALERTS{alertstate="firing"})'
    expected = [{"labels": f'{{alertname="{alert}",network="first"}}', "value": 1}] if fault else []
    return {"name": alert, "interval": "1m", "input_series": series,
            "promql_expr_test": [{"expr": firing, "eval_time": f"{WELL - 2}m", "exp_samples": []},
                                 {"expr": firing, "eval_time": f"{WELL + FAULT - 2}m", "exp_samples": expected}]}


def main() -> int | str:
    rules = EVM_RULES.read_text(encoding="utf-8")
    if re.findall(r"alert: (\w+)", rules) != list(FAULTS):
        return "the alerts are not those that have a fault here"
    if re.findall(r"^### (\w+)$", (ROOT / PAGE).read_text(encoding="utf-8"), re.MULTILINE) != list(FAULTS) or \
            re.findall(rf"runbook: {PAGE}#(\w+)", rules) != [alert.lower() for alert in FAULTS]:
        return f"an alert does not lead to its section of {PAGE}"
    served = (ROOT / "examples/evm/gateway/src/server/monitoring.rs").read_text(encoding="utf-8")
    if unknown := [name for name in re.findall(r"evm_gateway_(\w+)", rules) if f'("{name}",' not in served]:
        return f"the gateway has no metrics {unknown}"
    with tempfile.NamedTemporaryFile("w", suffix=".json") as file:
        json.dump({"rule_files": [str(EVM_RULES)], "evaluation_interval": "2m",
                   "tests": [case(*each) for each in [("well", {}), *FAULTS.items()]]}, file)
        file.flush()
        return subprocess.run(["promtool", "test", "rules", file.name], check=False).returncode


if __name__ == "__main__":
    sys.exit(main())

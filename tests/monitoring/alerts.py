#!/usr/bin/env python3
"""Goal: each alert of monitoring/alerts.yml fires for its fault and no other, and none in a network that is well. Method:
promtool runs the rules over made-up series: half an hour of good ones, then more than one of a fault. A second network that is
well hides no fault of the first, and raises no alert."""

import json
import os
import pathlib
import re
import shutil
import subprocess
import sys
import tempfile

RULES = pathlib.Path(__file__).resolve().parent.parent.parent / "monitoring/alerts.yml"
WELL, FAULT = 30, 80  # minutes

# What two nodes, of a committee of four, and the programs behind them show. +N: so much more each minute.
GOOD = {
    **{f'up{{job="dsn-{job}",instance="{job}"}}': 1 for job in ("sequencer", "feeder", "observer")},
    **{f'{name}{{job="dsn-node",instance="{node}"{labels}}}': value for node in ("one", "two") for name, labels, value in [
        ("up", "", 1), ("dsn_ready", "", 1), ("dsn_spare_members", "", 1), ("dsn_peer_up", ',peer="3"', 1),
        ("dsn_peer_up", ',peer="4"', 1), ("process_start_time_seconds", "", 1700000000), ("process_open_fds", "", 200),
        ("process_max_fds", "", 16384), ("dsn_bytes_in_flight", "", 5000), ("dsn_unordered_bytes", "", 5000),
        ("dsn_preblock_index", "", "+60"), ("dsn_preblock_certified_index", "", "+60"),
        ("dsn_refused_total", ',reason="SIGNATURE"', 0), ("dsn_refused_total", ',reason="STALE"', "+3"),
        ("dsn_disk_free_bytes", "", 400e9), ("dsn_commit_seconds_max", "", 0.05), ("dsn_append_seconds_max", "", 0.05),
        ("dsn_batches_rotten_total", "", 0), ("dsn_clock_behind_seconds", "", 0), ("dsn_clock_ahead_seconds", "", 0),
        ("dsn_connections_refused_total", "", 0), ("dsn_bridge_items_seen", "", "+2"), ("dsn_bridge_items_ordered", "", "+2"),
        ("dsn_member", "", 1), ("dsn_epoch", "", 3), ("dsn_epoch_closing", "", 0),
        ("dsn_election_overdue", "", 0), ("dsn_election_unable", "", 0)]},
    "dsn_sequencer_ready": 1, "dsn_sequencer_balance_tez": 1000, "dsn_sequencer_fees_tez_total": "+0.01",
    "dsn_sequencer_messages_posted_again_total": 3, "dsn_sequencer_accepted_index": "+60",
    "dsn_sequencer_applied_index": "+60", "dsn_sequencer_lag_preblocks": 70, "dsn_sequencer_divergences_total": 0,
    "dsn_backlog_refusals_total": 7, "dsn_backlog_stale": 0, "dsn_fee_spent_tez": 30, "dsn_fee_budget_tez": 100,
    "dsn_sequencer_fee_share_refusals_total": 0,
    "dsn_sequencer_backlog_refusals_total": 0, "dsn_sequencer_fee_spent_tez": 30, "dsn_sequencer_fee_budget_tez": 0,
    "dsn_sequencer_published_age_levels": 160, "dsn_sequencer_cemented_age_levels": 201800, "dsn_sequencer_disputes": 0,
    "dsn_sequencer_settings_pending_levels": -1, "dsn_sequencer_upgrade_pending_levels": -1, "dsn_sequencer_rollup_up": 1,
    "dsn_feeder_ready": 1, "dsn_feeder_requests_waiting": 0, "dsn_observer_members_up": 1, "dsn_observer_last_index": "+60",
    "dsn_observer_accused_keys": 0, "dsn_quota_refusals_total": 2, "dsn_sequencer_rollup_halted": 0,
    "dsn_sequencer_replacement_pending_levels": -1, "dsn_observer_refusing_members": 0,
    "dsn_sequencer_commitment_period_levels": 150, "dsn_sequencer_challenge_window_levels": 201600,
    "dsn_sequencer_protocol_pending_seconds": -1, "dsn_sequencer_protocol_upgrades_needed": 0,
}


def node(name, labels=""):
    return f'{name}{{job="dsn-node",instance="one"{labels}}}'


def both(name, value, labels=""):
    return {node(name, labels): value, node(name, labels).replace('"one"', '"two"'): value}


# The fault of each alert: what then is otherwise. None: the series ends.
FAULTS = {
    "MemberDown": {node("up"): 0},
    "MemberAway": both("dsn_peer_up", 0, ',peer="3"'),
    "MemberNotReady": {node("dsn_ready"): 0},
    "NoSpareMember": {**both("dsn_spare_members", 0), **both("dsn_peer_up", 0, ',peer="3"')},
    "NoQuorum": {**both("dsn_spare_members", -1), **both("dsn_ready", 0), **both("dsn_preblock_index", "+0"),
                 node("dsn_clock_ahead_seconds"): 2,
                 **both("dsn_preblock_certified_index", "+0"), **both("dsn_peer_up", 0, ',peer="3"')},
    "NothingOrdered": {**both("dsn_preblock_index", "+0"), **both("dsn_preblock_certified_index", "+0")},
    "NothingCertified": both("dsn_preblock_certified_index", "+0"),
    "MemberMisbehaves": {node("dsn_refused_total", ',reason="SIGNATURE"'): "+1"},
    "HandoverHangs": both("dsn_epoch_closing", 1),
    # It was cut off while the epoch closed; the next committee has no fourth member.
    "EpochBehind": {**both("dsn_epoch", 4), node("dsn_epoch"): 3, node("dsn_epoch_closing"): 1,
                    **both("dsn_peer_up", None, ',peer="4"'), node("dsn_peer_up", ',peer="4"'): 0},
    "ElectionOverdue": both("dsn_election_overdue", 1),
    "MemberCannotElect": {node("dsn_election_unable"): 1},
    "KeepsRestarting": {node("process_start_time_seconds"): "+60"},
    "DiskNearlyFull": {node("dsn_disk_free_bytes"): 4e9},
    "DiskFills": {node("dsn_disk_free_bytes"): "-500000000"},
    "DiskSlow": {node("dsn_append_seconds_max"): 2},
    "BatchesRot": {node("dsn_batches_rotten_total"): "+1"},
    "ClockOff": {node("dsn_clock_ahead_seconds"): 3},
    "FilesRunOut": {node("process_open_fds"): 14000},
    "ClientsTurnedAway": {node("dsn_connections_refused_total"): "+5"},
    "ProgramDown": {'up{job="dsn-sequencer",instance="sequencer"}': 0},
    "MemberRefusesClient": {"dsn_observer_refusing_members": 1},
    "SequencerNotReady": {"dsn_sequencer_ready": 0},
    "BalanceLow": {"dsn_sequencer_balance_tez": 12},
    "PostsLost": {"dsn_sequencer_messages_posted_again_total": "+3", "dsn_sequencer_accepted_index": "+0"},
    "RollupStands": {"dsn_sequencer_applied_index": "+0"},
    "RollupHalted": {"dsn_sequencer_rollup_halted": 1},
    "RollupDiverges": {"dsn_sequencer_divergences_total": "+1"},
    "BridgeNotOrdered": both("dsn_bridge_items_ordered", "+0"),
    "BridgeNotSeen": {node("dsn_bridge_items_seen"): "+0"},
    "FeederNotReady": {"dsn_feeder_requests_waiting": 2},
    "ObserverBehind": {"dsn_observer_last_index": "+0"},
    "ConflictingStatements": {"dsn_observer_accused_keys": 1},
    "SubmissionsRefused": {"dsn_backlog_refusals_total": "+1"},
    "QuotaRefuses": {"dsn_quota_refusals_total": "+1"},
    "BacklogUnknown": {"dsn_backlog_stale": 1},
    "FeeBudgetLow": {"dsn_fee_spent_tez": 81},
    "FeeBudgetSpent": {"dsn_fee_spent_tez": 100},
    "CommitmentNotPublished": {"dsn_sequencer_published_age_levels": "+10"},
    "CommitmentNotCemented": {"dsn_sequencer_cemented_age_levels": 206000},
    "CommitmentDisputed": {"dsn_sequencer_disputes": 1},
    "SettingsChangePending": {"dsn_sequencer_settings_pending_levels": 14400},
    "KernelUpgradePending": {"dsn_sequencer_upgrade_pending_levels": 0},
    "CommitteeReplacementPending": {"dsn_sequencer_replacement_pending_levels": 14400},
    "ProtocolChangePending": {"dsn_sequencer_protocol_upgrades_needed": 1},  # under the running protocol
    "ProtocolChangeImminent": {"dsn_sequencer_protocol_pending_seconds": 86400, "dsn_sequencer_protocol_upgrades_needed": 1},
}
OTHER_CAUSES = {
    "SubmissionsRefused": {"dsn_sequencer_backlog_refusals_total": "+1"},
    "FeeBudgetLow": {"dsn_sequencer_fee_budget_tez": 35},
    "FeeBudgetSpent": {"dsn_sequencer_fee_budget_tez": 29},
    "CommitmentNotPublished": {"dsn_sequencer_published_age_levels": -1},
    "ProtocolChangePending": {"dsn_sequencer_protocol_upgrades_needed": -1},
}
HARMLESS = {
    "a new protocol is near, and everything has been upgraded": {"dsn_sequencer_protocol_pending_seconds": 600},
    "a protocol has longer periods": {
        "dsn_sequencer_commitment_period_levels": 900, "dsn_sequencer_published_age_levels": 910,
        "dsn_sequencer_challenge_window_levels": 302400, "dsn_sequencer_cemented_age_levels": 303000},
    "a node has left an idle network, with payload that it never got ordered": {
        **both("dsn_epoch", 4), **both("dsn_preblock_index", "+0"), **both("dsn_preblock_certified_index", "+0"),
        **both("dsn_bytes_in_flight", 0), **both("dsn_unordered_bytes", 0), node("dsn_unordered_bytes"): 5000,
        node("dsn_member"): 0, node("dsn_ready"): 0, node("dsn_spare_members"): None},
}
# One alert is enough, but a network that is about to stand says which member it lacks.
BESIDE = {"NoSpareMember": ["MemberAway"], "ProtocolChangeImminent": ["ProtocolChangePending"]}
PER_NAMESPACE = ["NothingOrdered", "NothingCertified", "RollupStands", "BridgeNotOrdered", "ObserverBehind"]
# Alerts whose rules compare several targets.
AGGREGATING = ["MemberAway", "MemberNotReady", "NoSpareMember", "NoQuorum", "NothingOrdered", "NothingCertified", "HandoverHangs",
               "EpochBehind", "RollupStands", "BridgeNotOrdered", "ObserverBehind", "CommitmentNotPublished", "ProtocolChangePending"]


def samples(good, fault):
    """A value for each minute."""
    values, now = [], 0.0
    for minute in range(WELL + FAULT):
        rule = good if minute < WELL else fault
        now = now + float(rule) if isinstance(rule, str) else rule
        values.append("_" if now is None else f"{now:.10g}")
    return " ".join(values)


def case(alert, changed):
    assert not changed.keys() - GOOD.keys(), f"{alert}: {changed.keys() - GOOD.keys()}"
    firing = 'count by (alertname) (ALERTS{alertstate="firing"})'
    expected = [{"labels": f'{{alertname="{name}"}}', "value": 1} for name in sorted([alert, *BESIDE.get(alert, [])])
                if name in FAULTS]
    return {"name": alert, "interval": "1m",
            "input_series": [{"series": name, "values": samples(good, changed.get(name, good))} for name, good in GOOD.items()],
            "promql_expr_test": [{"expr": firing, "eval_time": f"{WELL - 2}m", "exp_samples": []},
                                 {"expr": firing, "eval_time": f"{WELL + FAULT - 2}m", "exp_samples": expected}]}


def in_network(series: str, network: str) -> str:
    name, _, labels = series.rstrip("}").partition("{")
    return f'{name}{{network="{network}",{labels}}}'


def two_network_case(alert: str) -> dict[str, object]:
    """The second network is in a later epoch, and orders ten times as much."""
    alone = case(alert, (FAULTS | OTHER_CAUSES | HARMLESS)[alert])
    faster = {"+60": "+600", "+2": "+20"}
    second = {name: 9 if name.startswith("dsn_epoch{") else faster.get(str(good), good) for name, good in GOOD.items()}
    series = [item | {"series": in_network(item["series"], "first")} for item in alone["input_series"]]
    series += [{"series": in_network(name, "second"), "values": samples(good, good)} for name, good in second.items()]
    elsewhere = {"expr": 'ALERTS{network!="first"}', "eval_time": f"{WELL + FAULT - 2}m", "exp_samples": []}
    return {"name": f"{alert}, with a second network", "interval": "1m", "input_series": series,
            "promql_expr_test": [*alone["promql_expr_test"], elsewhere]}


def two_namespace_case(alert):
    """Namespace 0 is idle and far ahead. Namespace 1 has the readers, and the fault if there is one."""
    alone = case(alert, FAULTS.get(alert, {}))
    of_node = ("dsn_preblock_", "dsn_bridge_")
    for item in alone["input_series"]:
        if item["series"].startswith((*of_node, "dsn_sequencer_", "dsn_observer_")):
            name, _, labels = item["series"].rstrip("}").partition("{")
            item["series"] = f'{name}{{chain="1",{labels}}}'
    alone["input_series"] += [{"series": name, "values": samples(1e6, 1e6)} for name in GOOD if name.startswith(of_node)]
    return alone | {"name": f"{alert}, in namespace 1"}


def main():
    if not shutil.which("promtool"):
        sys.exit("FAILED  prometheus is not installed (scripts/setup.sh)")
    alerts = re.findall(r"alert: (\w+)", RULES.read_text(encoding="utf-8"))
    if sorted(alerts) != sorted(FAULTS):
        print(f"alerts without a fault here, or faults without an alert: {set(alerts) ^ set(FAULTS)}")
        return 1
    with tempfile.NamedTemporaryFile("w", suffix=".json") as file:
        json.dump({"rule_files": [str(RULES)], "evaluation_interval": "2m",
                   "tests": [case(*f) for f in [*(FAULTS | HARMLESS).items(), *OTHER_CAUSES.items()]]
                   + [case("SubmissionsRefused", {"dsn_sequencer_fee_share_refusals_total": "+1"})]
                   + [two_namespace_case(alert) for alert in ("well", *PER_NAMESPACE)]
                   + [two_network_case(alert) for alert in AGGREGATING]}, file)
        file.flush()
        done = subprocess.run(["promtool", "test", "rules", file.name], capture_output=True, text=True, check=False,
                              env=os.environ | {"GOGC": "1000"})  # it spends less time on garbage collection
    print(done.stdout + done.stderr + f"{len(FAULTS)} alerts")
    return done.returncode


if __name__ == "__main__":
    sys.exit(main())

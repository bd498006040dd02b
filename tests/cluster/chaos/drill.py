#!/usr/bin/env python3
"""The fire drill: every alert of monitoring/alerts.yml is caused with real processes, under a real Prometheus whose rules have
shorter durations (monitoring.py) and the same thresholds.

Each drill has a network of its own. Before its fault nothing has fired and nothing is pending. The fault lasts until its alerts
have fired, and long enough for all others to; of these none may but the companions that are listed. A machine
that is very busy is a fault of its own: --slow 2 doubles the durations."""

import collections
import concurrent.futures
import http.server
import json
import os
import pathlib
import re
import resource
import socket
import subprocess
import sys
import threading
import time

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[3]))
from tests.cluster.chaos.drill_site import ROOM, SPARE, Site
from tests.lib.bad_disks import damage_batches
from tests.lib.bank import USER
from tests.lib.bond_statements import Key, header
from tests.lib.harness import EXPORT, TRANSACTIONS, check, die_with_parent, main, step, until
from tests.lib.lost_committee import GOVERNANCE
from tests.lib.prometheus import RULES, longest
from tests.lib.quorum import Quorum
from tests.lib.scripted_protocols import LEVEL, UNTESTED
from tests.lib.web import answer_of, ask

FOR_EVER = 3600
ONE_LESS = "MemberAway NoSpareMember"

Drill = collections.namedtuple("Drill", "fault alerts companions site")
DRILLS = {}


def drill(alerts, companions="", **site):
    """A fault that has to be kept up yields, and goes on a second later."""
    def note(fault):
        DRILLS[fault.__name__] = Drill(fault, set(alerts.split()), set(companions.split()), site)
    return note


# ---- no fault --------------------------------------------------------------------------------------


@drill("", spare=True)
def ordinary_handovers(site):
    """A node waits; it replaces member 2, whose node goes on running while the others' numbers shift; new keys; then no load."""
    time.sleep(longest())
    leaving = site.submit([2], "leaving", "--interval", "200ms", level="accepted")
    site.change(add=[SPARE], remove=[2])
    site.rekey(3)
    site.restart(4)
    time.sleep(longest())
    leaving.process.kill()
    site.load.stop()


@drill("", rollup="bridge")
def a_handover_with_a_bridge(site):
    site.rollup.dsn("deposit", "1", "00")
    site.rekey(1)
    site.rollup.dsn("deposit", "1", "00")


@drill("", rollup="feeder")
def a_handover_with_a_feeder(site):
    site.rekey(1)


# ---- members ---------------------------------------------------------------------------------------


@drill(f"MemberDown {ONE_LESS}")
def a_member_dies(site):
    site.kill9(4)


@drill("MemberNotReady", ONE_LESS)
def a_member_is_cut_off(site):
    site.cut_off(4)


@drill("NoQuorum", "MemberDown")
def two_members_die(site):
    site.kill9(3, 4)


@drill("NothingOrdered")
def two_disks_hang(site):
    for name in "node-3", "node-4":
        site.machines[name].slow(FOR_EVER)


@drill("NothingCertified", "NothingOrdered")
def two_members_compute_other_digests(site):
    """Ordering stops, too, when it is far ahead of the certificates."""
    for name in "node-3", "node-4":
        site.machines[name].set(wrong_digests=True)


@drill("MemberMisbehaves", f"MemberNotReady {ONE_LESS}")
def headers_are_signed_wrongly(site):
    """The others cut their links to who does that."""
    site.machines["node-4"].set(wrong_signatures=True)


@drill("HandoverHangs")
def a_handover_over_slow_links(site):
    for n in site.members:
        site.restart(n, "--link-delay", ",".join(f"{peer}:250" for peer in site.members))
        site.wait_ready([n])
    site.operate("rekey", *site.alone(1), "--dir", site.home(1), "--wait", "0us")


@drill("EpochBehind", f"MemberNotReady {ONE_LESS}")
def a_member_misses_a_handover(site):
    site.cut_off(4)
    site.operate("rekey", *site.alone(1), "--dir", site.home(1))


@drill("ElectionOverdue MemberCannotElect")
def two_members_lose_their_l1_nodes(site):
    for n in (3, 4):
        site.restart(n, "--l1-node-url", f"http://{site.nowhere}")
        site.wait_ready([n])
    site.open_election(1, 10)
    site.start_candidate(SPARE)
    site.l1.put(site.bid(SPARE, 100))


# ---- machines --------------------------------------------------------------------------------------


@drill("KeepsRestarting")
def a_node_crashes_again_and_again(site):
    while True:
        site.restart(4)
        yield from range(5)


@drill("DiskNearlyFull")
def little_room(site):
    site.machines["node-4"].set(free=4 * 10**9)


@drill("DiskFills")
def ever_less_room(site):
    for free in range(ROOM, 0, -10**8):
        yield site.machines["node-4"].set(free=free)


@drill("DiskSlow", "MemberNotReady")
def a_slow_disk(site):
    site.machines["node-4"].slow(1.2)


@drill("BatchesRot")
def bits_flip_on_a_disk(site):
    site.load.reach(70)
    damage_batches(site, 4)
    site.restart(4)
    site.listen(4)


@drill("ClockOff")
def a_clock_is_ahead(site):
    site.machines["node-4"].set(ahead=3)


@drill("FilesRunOut")
def few_files_are_allowed(site):
    pid = site.nodes[4].child.pid
    resource.prlimit(pid, resource.RLIMIT_NOFILE, (len(os.listdir(f"/proc/{pid}/fd")) * 9 // 8,) * 2)


@drill("ClientsTurnedAway")
def clients_hoard_connections(site):
    site.restart(4, before=lambda: resource.setrlimit(resource.RLIMIT_NOFILE, (256, 256)))
    held = collections.deque(maxlen=500)
    while True:
        yield held.extend(socket.create_connection(("127.0.0.1", site.port(4, TRANSACTIONS))) for _ in range(30))


# ---- the rollup, and those who read ----------------------------------------------------------------


@drill("ProgramDown", rollup="feeder")
def the_sequencer_dies(site):
    site.programs["sequencer"].kill()


@drill("SequencerNotReady FeederNotReady", "RollupStands", rollup="feeder")
def the_rollup_node_dies(site):
    site.rollup.process.kill()


@drill("BalanceLow", rollup="feeder")
def an_account_is_emptied(site):
    site.set_balance(2)


@drill("PostsLost RollupStands SequencerNotReady", rollup="feeder")
def l1_drops_operations(site):
    answer_of(site.rollup.url + "/admin/faults", b"drop=100%")


@drill("SequencerNotReady RollupStands", rollup="feeder")
def the_sequencer_is_cut_off(site):
    site.start_program("sequencer", *site.wrong_addresses(), member_url=f"http://{site.nowhere}")


@drill("MemberRefusesClient", rollup="feeder")
def a_member_has_not_admitted_the_observer(site):
    key = site.directory / "observer.key"
    site.run(site.tool("dsn"), "keygen", "--output", key)
    site.restart(2, "--admitted", site.home(2) / "admitted")
    site.start_program("observer", "--client-key", key,
                       "--export-url", f"{site.url(1, EXPORT)},{site.url(2, EXPORT).replace('http', 'https')}")


@drill("RollupHalted SequencerNotReady", "RollupStands ClockOff SubmissionsRefused", rollup="bridge")
def all_members_clocks_jump_ahead(site):
    for n in site.members:
        site.machines[f"node-{n}"].set(ahead=2 * FOR_EVER)


@drill("RollupDiverges", "SequencerNotReady", rollup="bridge")
def the_rollup_node_runs_another_kernel(site):
    """Under the same address. Transactions that begin with t trap in the sequencer's kernel, and not in this one."""
    rollup, other = site.rollup, site.directory / "other.wasm"
    site.run(site.tool("dsn"), "kernel", "pack", "--kernel", site.build / "rollup-kernel/kernel.wasm", "--committee", site.committee,
             "--output", other)
    address = rollup.get("/global/smart_rollup_address")
    rollup.process.kill()
    rollup.start("--kernel", other, "--rollup-address", address, "--data-dir", site.directory / "other", "--block-time", "100ms")
    site.submit([1], "trap", "--interval", "200ms")


@drill("BridgeNotOrdered BacklogUnknown", rollup="bridge")
def one_member_sees_the_bridge(site):
    deposit_unseen_by(site, 2, 3, 4)


@drill("BridgeNotSeen BacklogUnknown", rollup="bridge")
def one_member_misses_the_bridge(site):
    deposit_unseen_by(site, 4)


def deposit_unseen_by(site, *nodes):
    for n in nodes:
        site.restart(n, "--bridge-node-url", f"http://{site.nowhere}")
        site.wait_ready([n])
    site.rollup.dsn("deposit", "1", "00")


@drill("ObserverBehind", rollup="feeder")
def the_observer_is_cut_off(site):
    site.start_program("observer", *site.wrong_addresses())


@drill("ObserverBehind", rollup="feeder")
def a_member_keeps_preblocks_from_the_observer(site):
    last = site.value(2, "preblock_index") + 20
    site.spawn([site.build / "tests/cluster/liar", site.url(2, EXPORT), site.nowhere, "stop", last], "liar")
    site.start_program("observer", "--export-url", f"http://{site.nowhere}")


@drill("ConflictingStatements", rollup="feeder")
def a_key_signs_two_headers_for_one_preblock(site):
    site.start_program("observer", "--detect-conflicts")
    until(lambda: site.ask("observer", "/readyz")[0] == 200, 30, "the observer is back")
    key = Key.read(site.home(1) / "key")
    proofs = [{"headers": [each.hex()], "certificate": "010001" + key.sign(each)} for each in (header(1), header(2))]
    answer_of(site.url_of("observer") + "/v1/evidence", proofs)


@drill("SubmissionsRefused", "SequencerNotReady", rollup="bridge")
def clients_offer_too_much(site):
    while True:
        yield [ask(site.url_of("sequencer") + "/broadcast", {"data": "6a" * 250000}) for _ in range(2)]


@drill("QuotaRefuses")
def a_client_exceeds_the_daily_quota(site):
    site.change("--quotas", "0:daily=5MB")
    submit = [site.tool("dsn"), "submit", "--transactions-url", site.url(2, TRANSACTIONS), "--text", "x" * 100_000]
    while True:
        yield subprocess.run(submit, capture_output=True, check=False)


@drill("FeeBudgetLow FeeBudgetSpent", "SubmissionsRefused", rollup="bridge")
def the_fee_budget_runs_out(site):
    site.start_program("sequencer", "--daily-fee-budget", 1)
    until(lambda: site.ask("sequencer", "/readyz")[0] == 200, 30, "the sequencer is back")
    while True:
        is_low = json.loads(site.ask("sequencer", "/status")[1])["fee_spent_tez"] > 0.8
        if not is_low or "FeeBudgetLow" in site.prometheus.alerts("1h"):
            ask(site.url_of("sequencer") + "/broadcast", {"data": "6a" * 30000})
        yield


@drill("CommitmentNotPublished CommitmentNotCemented CommitmentDisputed SequencerNotReady", "RollupStands", rollup="feeder")
def the_staker_is_weeks_behind_and_challenged(site):
    """dsn-rollup plays no games, so a proxy answers /health in Octez' format."""
    health = json.dumps({"l1": {"blocks_late": 210000}, "active_workers": [[f"refutation_player (against {USER})", "running"]]})

    class Proxy(http.server.BaseHTTPRequestHandler):
        def do_GET(self):
            own = {"/health": (200, health), "/global/monitor_blocks": (404, "")}
            code, text = own.get(self.path) or ask(site.rollup.url + self.path)
            self.send_response_only(code or 502)
            self.end_headers()
            self.wfile.write(text.encode())

    proxy = http.server.ThreadingHTTPServer(("127.0.0.1", 0), Proxy)
    threading.Thread(target=proxy.serve_forever, daemon=True).start()
    site.start_program("sequencer", "--rollup-node-url", f"http://127.0.0.1:{proxy.server_port}")


@drill("SettingsChangePending KernelUpgradePending", rollup="feeder")
def a_quorum_announces_changes(site):
    quorum = Quorum(site, site.rollup.url)
    quorum.decide("settings", ("--mode", "dal", "--publishers", USER, "--slots", "16-22"))
    ask(site.rollup.url + "/local/batcher/injection", [quorum.dsn("settings", "message", *quorum.file)])
    quorum.choose_kernel(site.rollup.kernel)
    quorum.upgrade("post", "--kernel", site.rollup.kernel, *quorum.file)


@drill("CommitteeReplacementPending", rollup="governed")
def a_governance_names_another_committee(site):
    site.run(site.tool("dsn"), "committee", "new", "--nodes", 4, "--dir", site.directory / "next")
    said = site.run(site.tool("dsn"), "upgrade", "propose", "--rollup", site.rollup.get("/global/smart_rollup_address"),
                    "--governance", GOVERNANCE, "--committee-next", site.directory / "next/committee.json",
                    "--rollup-node-url", site.rollup.url).stdout
    [decision] = re.findall(r"(?m)^bytes: (\w+)", said)
    answer_of(site.rollup.url + "/l1/transfer",
              {"sender": GOVERNANCE, "source": USER, "data": f"0a{len(decision) // 2:08x}{decision}"})


@drill("ProtocolChangePending ProtocolChangeImminent", rollup="feeder")
def an_upgrade_brings_a_protocol_that_nobody_has(site):
    site.set_protocols(upgrades=[(LEVEL + 100, UNTESTED)])


# ---- running them ----------------------------------------------------------------------------------


def run(name, site):
    fault, alerts, companions, needs = DRILLS[name]
    site.open(**needs)
    prometheus = site.prometheus
    count = sum(map(len, site.targets.values()))
    until(lambda: len(prometheus.labels("instance", "sum_over_time(up[1m]) >= 5") or ()) == count, 20, "all are scraped")
    until(lambda: prometheus.labels("alertname", "ALERTS") == set(), 5,
          lambda: f"{name}: nothing is pending: {prometheus.labels('alertname', 'ALERTS')}")
    check(prometheus.alerts("1h") == set(), f"{name}: before the fault: {prometheus.alerts('1h')}")
    going_on = fault(site) or iter(())
    begun, fired = time.monotonic(), {}
    while (seconds := time.monotonic() - begun) < 1.3 * longest() or (alerts - fired.keys() and seconds < 4 * longest()):
        next(going_on, None)
        time.sleep(1)
        for alert in sorted(prometheus.alerts("1h")):
            fired.setdefault(alert, time.monotonic() - begun)
    told = f"{name}: " + (", ".join(f"{alert} after {at:.0f} s" for alert, at in fired.items()) or "nothing fired")
    check(alerts <= fired.keys(), f"{told}; silent: {alerts - fired.keys()}")
    check(fired.keys() <= alerts | companions, f"{told}; not listed: {fired.keys() - alerts - companions}")
    step(told)


def run_apart(name, args):
    """In a process of its own; whether it passed."""
    done = subprocess.run([sys.executable, __file__, "--build", args.build, "--slow", str(args.slow), "--only", name,
                           *["--keep"] * args.keep], stdout=subprocess.PIPE, text=True, preexec_fn=die_with_parent, check=False)
    print("\n".join(done.stdout.splitlines()[:-1]), flush=True)
    return done.returncode == 0


def test(args, directory, clusters):
    alerts = set(re.findall(r"alert: (\w+)", RULES.read_text()))
    drilled = {alert for one in DRILLS.values() for alert in one.alerts}
    check(alerts == drilled, f"alerts without a drill, or drills without an alert: {alerts ^ drilled}")
    check(set(args.only) <= alerts | DRILLS.keys(), f"no alert and no drill: {set(args.only) - alerts - DRILLS.keys()}")
    names = [name for name, one in DRILLS.items() if not args.only or {name, *one.alerts} & set(args.only)]
    if len(names) == 1:
        clusters.append(Site(directory, args.build))
        run(names[0], clusters[0])
        return
    with concurrent.futures.ThreadPoolExecutor(args.jobs) as pool:
        failed = [name for name, passed in zip(names, pool.map(lambda name: run_apart(name, args), names)) if not passed]
    check(not failed, " ".join(failed))
    step(f"{len(names)} drills")


def options(parser):
    parser.add_argument("--only", nargs="+", default=[], metavar="ALERT", help="or the name of a drill")
    parser.add_argument("--jobs", type=int, default=4, help="drills side by side")


if __name__ == "__main__":
    main(__doc__, test, options)

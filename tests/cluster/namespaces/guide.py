#!/usr/bin/env python3
"""The commands of docs/operate/namespaces.md, as written, on four members. `dsn doctor`, /status and the log name
each step that is still missing. The feeders' checks then use the same network.

Only Tezos is replaced: a dsn-rollup stands for dsn-operator, and each member's Octez node is a proxy of it."""

import http.server
import json
import os
import pathlib
import re
import shutil
import sys
import threading

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[3]))
from scripts.localnet.probes import http_get
from tests.lib import release
from tests.lib.bank import BRIDGE, USER
from tests.lib.harness import EXPORT, ROOT, TRANSACTIONS, check, free_port_base, main, step, until
from tests.lib.living import LivingCluster
from tests.lib.manual import namespace_entry, namespace_steps
from tests.cluster.namespaces.feeder import check_feeders

MOTION, ORIGINATION, SERVICES, (FOLLOWING,), (DOCTOR,) = namespace_steps()
ENTRY = namespace_entry()
ROLLUP = "sr1RYurGZtN8KNSpkMcCt9CgWeUaNkzsAfXf"
NAMES = "acme", "bolt", "corp", "dyne"


class Proxy(http.server.BaseHTTPRequestHandler):
    """Of the team's rollup node. `server.changes` has other answers, by the end of the path."""

    def do_GET(self):
        changed = [json.dumps(value) for end, value in self.server.changes.items() if self.path.endswith(end)]
        code, text = (200, changed[0]) if changed else http_get(self.server.target + self.path, 60)
        self.send_response(code or 502)
        self.send_header("Content-Length", str(len(text)))
        self.end_headers()
        self.wfile.write(text.encode())

    def log_message(self, *_):
        pass


class Guide:
    """One folder stands for all machines. Member n has the rollup node's port `base + n`."""

    def __init__(self, cluster):
        self.cluster, self.base, self.folder = cluster, free_port_base(10), cluster.directory / "guide"
        self.rollup_url, self.observer_url = (f"http://127.0.0.1:{self.base + n}" for n in (5, 7))
        self.proxies, self.services = {}, []
        self.folder.mkdir()
        shutil.copy(cluster.build / "tests/kernel/kernel_bank.wasm", self.folder / "kernel.wasm")
        for n, name in enumerate(NAMES, 1):
            (self.folder / name).symlink_to(cluster.home(n))
            (self.folder / f"{name}.offline-key").symlink_to(cluster.offline_key(n))
            self.configure(n, "")

    def close(self):
        for proxy in self.proxies.values():
            proxy.shutdown()

    def here(self, text, n=1):
        ours = {"8942": self.base + n, "8932": self.base + 5, "8080": self.base + 6, "KT1...": BRIDGE,
                "sr1...": ROLLUP, "acme.json": self.config(n).name}
        return re.sub(r"[\w.]+", lambda word: str(ours.get(word[0], word[0])), text)

    def config(self, n):
        return self.folder / f"{NAMES[n - 1]}.json"

    def configure(self, n, entry):
        home = self.cluster.home(n)
        own = {"committee": self.cluster.committee, "key": home / "key", "network_key": home / "network-key",
               "data_dir": self.cluster.data(n)}
        self.config(n).write_text(json.dumps(own, default=str)[:-1] + (entry and ", ") + self.here(entry, n) + "}")

    def shell(self, line, *variables, n=1):
        """Each line runs on another machine, which has only the first committee file."""
        shutil.copy(self.cluster.committee, self.folder)
        (self.folder / "committee.json.handovers").unlink(missing_ok=True)
        path = ":".join(str(self.cluster.build / part) for part in ("cli", "sequencer", "observer"))
        return ["env", f"--chdir={self.folder}", f"PATH={path}:{os.environ['PATH']}", *variables,
                "sh", "-c", "exec " + self.here(line, n)]

    def type(self, line):
        if operator := re.match(r"(?:KERNEL=(\S+) )?dsn-operator (\w+)", line):
            self.operate(operator[2], operator[1])
        elif line.startswith("dsn-"):
            self.services.append(self.cluster.spawn(self.shell(
                line, f"DSN_EXPORT_URL={self.cluster.url(1, EXPORT)}", f"DSN_RPC_PORT={self.base + 6}",
                f"DSN_TRANSACTIONS_URL={self.cluster.url(1, TRANSACTIONS)}", f"DSN_HTTP_PORT={self.base + 7}",
                f"DSN_EXPORT_LISTEN=127.0.0.1:{self.base + 8}"), "guide-" + line.split()[0]))
        else:  # a busy member may not answer in time, and may have taken the motion all the same
            self.cluster.run_until(lambda done: done.returncode == 0 or "does not follow epoch 1" in done.stderr,
                                   *self.shell(line))

    def operate(self, command, kernel):
        check(f"\n#   {command} " in (ROOT / "docker/operator/operator.sh").read_text(), f"no command {command}")
        if command in ("deploy_rollup", "run_node"):
            check((self.folder / kernel).is_file(), f"{command}: no kernel {kernel}")
        if command == "run_node":
            self.services.append(self.cluster.spawn(
                [self.cluster.build / release.ROLLUP, "--kernel", self.folder / kernel, "--rollup-address", ROLLUP,
                 "--preimages", (self.folder / kernel).parent, "--data-dir", self.folder / "rollup",
                 "--rpc-port", self.base + 5, "--block-time", "200ms"], "guide-rollup"))

    def follow(self, n):
        line = self.here(FOLLOWING, n)
        port = re.fullmatch(rf"octez-smart-rollup-node .* for {ROLLUP} .*--rpc-port (\d+) .*", line)[1]
        proxy = self.proxies[n] = http.server.ThreadingHTTPServer(("127.0.0.1", int(port)), Proxy)
        proxy.target, proxy.changes = self.rollup_url, {}
        threading.Thread(target=proxy.serve_forever, args=(0.01,), daemon=True).start()

    def doctor_says(self, verdict, text, flags="", n=1):
        command = self.shell(f"{DOCTOR.partition('#')[0]} {flags}", n=n)
        wanted = re.compile(rf"^{verdict} +rollup +.*{re.escape(self.here(text, n))}", re.M)
        done = self.cluster.run_until(lambda done: wanted.search(done.stdout), *command)
        check(verdict == "ok" or done.returncode == 1, f"exit code {done.returncode}: {done.stdout}")

    def status_says(self, state, *members):
        def states():
            return [self.cluster.value(n, "namespaces")[1]["rollup_node"] for n in members]

        until(lambda: set(states()) == {state}, 60, lambda: f"the rollup nodes are {state}: {states()}")

    def log_says(self, n, text):
        until(lambda: text in self.cluster.nodes[n].log.read_text(), 60, f"node {n} logs {text!r}")


def add_the_namespace(guide, cluster):
    guide.doctor_says("WRONG", "the committee has no such namespace", "--namespace-rollups 1=http://127.0.0.1:8942")
    guide.type(MOTION[0])
    early = cluster.run_until(lambda done: done.returncode == 2, *guide.shell(MOTION[-1]))
    check("too few members have signed" in early.stderr, f"a motion that one member has read: {early.stderr}")
    guide.type(MOTION[1])
    signed = (motion := guide.folder / "motion").read_bytes()
    motion.write_bytes(forged := signed[:-9] + bytes([signed[-9] ^ 1]) + signed[-8:])
    refused = cluster.run_until(lambda done: done.returncode == 2, *guide.shell(MOTION[2]))
    check("not signed by" in refused.stderr and motion.read_bytes() == forged, f"a forged signature: {refused.stderr}")
    motion.write_bytes(signed)
    guide.type(MOTION[2])
    cluster.handed_over()
    guide.status_says("none", 1, 2, 3, 4)
    guide.log_says(1, "namespace 1 has no rollup node")
    guide.doctor_says("WRONG", "namespace 1: no rollup node")
    cluster.run_until(lambda done: done.stdout.count("rollup node of namespace 1: none") == 4,
                      cluster.tool("dsn"), "status", "--committee", cluster.committee)
    step("the namespace exists, and every member says that it has no rollup node")


def make_mistakes(guide):
    """Each member makes another one."""
    guide.configure(1, ENTRY.replace("8942", str(guide.base + 9)))
    guide.configure(2, ENTRY + ",")
    for n, changes in (3, {"=/namespace": 32 * "00" + "02"}), (4, {"/health": {"l1": {"blocks_late": 50}}}):
        guide.proxies[n].changes = changes
        guide.configure(n, ENTRY)
    guide.doctor_says("WRONG", f"namespace 1: http://127.0.0.1:{guide.base + 9}: ")
    guide.doctor_says("WRONG", "the rollup belongs to namespace 2", n=3)
    guide.doctor_says("WRONG", "is 50 blocks behind L1", n=4)
    guide.log_says(2, "the rollup nodes stay as they are")
    for n, state in enumerate(("unreachable", "none", "wrong_rollup", "behind"), 1):
        guide.status_says(state, n)
    for value, text in (32 * "00" + "01", "another network"), (None, "no DSN kernel"):
        guide.proxies[3].changes = {"=/namespace": value, "=/accepted": None}
        guide.doctor_says("WRONG", text, n=3)
    guide.doctor_says("WRONG", "reports its rollup node as unreachable", "--namespace-rollups 1=http://127.0.0.1:8942")
    for flag in "--retain-for ", "--namespace-rollups 0=":
        guide.doctor_says("WRONG", "namespace 0: http://127.0.0.1:8932: the rollup belongs to namespace 1",
                          flag + "http://127.0.0.1:8932")
    step("a wrong URL, an invalid file, a late rollup node and the wrong rollup are named")


PRUNING = "--retain", 1, "--retain-for", "none"


def pose_as_the_first_rollup(guide):
    """Member 4 keeps only one pre-block, and its rollup node shows a rollup of namespace 0 with a bridge."""
    record = http_get(f"{guide.rollup_url}/global/block/head/durable/wasm_2_0_0/value?key=/authorities/1", 60)[1]
    guide.proxies[4].changes = {"=/namespace": None, "=/authorities/0": json.loads(record)}
    guide.cluster.submit([1], "first", "--count", 1).finish()
    guide.doctor_says("WRONG", "namespace 1: http://127.0.0.1:8942: the rollup belongs to namespace 0", n=4)
    guide.doctor_says("WRONG", "has a bridge", "--retain-for http://127.0.0.1:8942", n=4)
    guide.doctor_says("WRONG", "needs pre-block 1, and this member's oldest is 2",
                      "--bridge-node-url http://127.0.0.1:8942", n=4)


def test(args, directory, clusters):
    clusters.append(cluster := LivingCluster(directory, args.build, count=4))
    cluster.make_committee()
    clusters.append(guide := Guide(cluster))
    for n in cluster.members:
        cluster.start(n, "--init", "--config", guide.config(n), *(PRUNING if n == 4 else ()))
    cluster.wait_ready()
    add_the_namespace(guide, cluster)
    for line in *ORIGINATION, SERVICES[0]:
        guide.type(line)
    for n in cluster.members:
        guide.follow(n)
    make_mistakes(guide)
    pose_as_the_first_rollup(guide)

    for n in cluster.members:
        guide.proxies[n].changes = {}
        guide.configure(n, ENTRY)
    guide.status_says("ok", *cluster.members)
    cluster.run(*guide.shell(f"dsn bridge --rollup-node-url {guide.rollup_url} --source {USER} deposit 10 aa"))
    guide.doctor_says("WRONG", "has applied none of 1 pre-blocks")
    step("without a restart, the members follow the rollup and order its deposit")

    for line in SERVICES[1:]:
        guide.type(line)
    guide.doctor_says("ok", DOCTOR.partition("# ")[2] + " 1 pre-blocks")
    until(lambda: '"locked":"10000000"' in http_get(guide.observer_url + "/v1/rollup", 10)[1].replace(" ", ""), 60,
          lambda: f"the observer shows the deposit: {[service.tail() for service in guide.services]}")
    step("the rollup has applied it")

    guide.type("dsn kernel pack --committee committee.json --namespace 1 --output built-in.wasm")
    check((guide.folder / "built-in.wasm").read_bytes().startswith((args.build / release.KERNEL).read_bytes()),
          "the default kernel is not that of this build")
    for service in guide.services:
        service.kill()
    check_feeders(cluster)


if __name__ == "__main__":
    main(__doc__, test)

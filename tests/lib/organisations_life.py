"""What four members and an operator go through by the manual, while a user on another host keeps paying. They replace a
member, upgrade the kernel, lose a disk, restore an old store, stop the sequencer and are flooded. At the end each
acknowledged call has run once.

A chain supplies L1: `originate(operator)`, `start_follower(member, operator)` and `deposit(operator, account, tez)`."""

import json
import pathlib
import re
import shutil
import signal
import sys
import threading
import time

import tests.lib.package  # noqa: F401
from tests.lib.harness import ROOT, check, read_saved, step, until
from tests.lib.http2_floods import JUNK
from tests.lib.living import ALARM
from tests.lib.organisations import blocks

import dsn  # isort: skip

NODE_PORT, OBSERVER_PORT, SEQUENCER_PORT, ROLLUP_PORT = 64014, 64000, 8080, 8932
KERNEL = "tests/kernel/wallets/payments.wasm"
RETAINED = 100  # pre-blocks
MEMORY_KB_MAX = 600 * 1024
WAIT = 600


class User(threading.Thread):
    """Pays 1 mutez after another. A call is sent until it has an outcome."""

    def __init__(self, url):
        super().__init__(daemon=True)
        self.rollup = dsn.Rollup(url)
        self.payer, self.payee = dsn.TezosSigner(bytes([1] * 32)), dsn.TezosSigner(bytes([2] * 32))
        self.outcomes, self.failure, self.is_done = [], None, threading.Event()

    def pay(self):
        call = None
        while True:
            try:
                call = call or self.rollup.sign(self.payer, f"pay 0.000001 tez to {self.payee.address}", max_fee=10_000)
                return self.rollup.send(call)
            except (dsn.Unreachable, dsn.Unsure, dsn.Refused) as error:
                if isinstance(error, dsn.Refused) and error.is_final:
                    raise
                time.sleep(0.2)

    def run(self):
        try:
            while not self.is_done.wait(0.1):
                self.outcomes.append(self.pay())
        except dsn.Error as error:
            self.failure = error

    def is_served(self, more=3):
        wanted = len(self.outcomes) + more
        until(lambda: check(not self.failure, f"a payment: {self.failure!r}") or len(self.outcomes) >= wanted, 120,
              "the user is served")

    def check_books(self):
        self.is_done.set()
        self.join(WAIT)
        check(not self.failure and all(outcome.ok for outcome in self.outcomes), f"a payment failed: {self.failure!r}")
        last = self.rollup.outcome(self.outcomes[-1].id, final=True, wait=WAIT)
        balance = self.rollup.table("balance").get(self.payee.address, final=True, after=last.preblock, wait=WAIT)
        check(balance.value["balance"] == len(self.outcomes), f"{len(self.outcomes)} payments, and {balance} on L1")
        step(f"each of {len(self.outcomes)} payments has run once")


def peak_memory_kb(pid):
    """Of a process and its children."""
    process = pathlib.Path(f"/proc/{pid}")
    children = [int(child) for path in process.glob("task/*/children") for child in path.read_text().split()]
    return int(re.search(r"VmHWM:\s*(\d+)", (process / "status").read_text())[1]) + sum(map(peak_memory_kb, children))


class Life:
    def __init__(self, world, chain):
        self.world, self.chain, self.operator = world, chain, world.of["operator"]
        self.members = [world.of[name] for name in ("acme", "bolt", "corp", "dyna")]
        (self.node_line,), self.service_lines = blocks("tezos.md", "5.")
        self.user = User(f"http://dsn.operator.example:{OBSERVER_PORT}")
        self.operator.variables |= {"DSN_BRIDGE_TIMEOUT": 1, "DSN_NOTICE": 3}
        for one in world.of.values():
            for name in "kernel.wasm", "next.wasm":
                shutil.copy(world.build / KERNEL, one.folder / name)
            one.variables |= {} if one is self.operator else {"DSN_RETAIN": RETAINED}

    def wait_complete(self, member):
        member.wait_ready("dsn-node", NODE_PORT)
        until(lambda: member.read(NODE_PORT, "/status")["missing_preblocks"] == 0, 120,
              f"{member.name} has its history")
        self.user.is_served()

    def start_sequencer(self):
        self.operator.start(self.service_lines[0])
        self.operator.wait_ready("dsn-sequencer", SEQUENCER_PORT)

    def found(self):
        (keygen,), (join, propose, verify) = blocks("tezos.md", "1.")
        self.operator.type(keygen)
        for member in self.members:
            member.type(join)
            member.send(f"{member.name}/member.json", self.operator)
        self.operator.type(propose)
        self.operator.send("committee.json", *self.members)
        for member in self.members:
            member.type(verify)
        self.chain.originate(self.operator)
        for member in self.members:
            self.chain.start_follower(member, self.operator)
            member.start(self.node_line)
            check(member.typed <= 4, f"{member.name} has typed {member.typed} commands")
            check(not list((member.folder / member.name).glob("*offline*")), "the offline key is beside the node's")
        for member in self.members:
            member.wait_ready("dsn-node", NODE_PORT)
        self.start_sequencer()
        self.operator.start(self.service_lines[1])
        self.operator.wait_ready("dsn-observer", OBSERVER_PORT)
        # It has no outcome of a deposit that is in its first copy of the state.
        until(lambda: "running the kernel from" in self.operator.programs["dsn-sequencer"].log.read_text(), WAIT,
              "the sequencer has the rollup's state")
        self.chain.deposit(self.operator, self.user.payer.address, 100)
        self.user.rollup.outcome("item-1", wait=WAIT)
        self.user.start()
        self.user.is_served()

    def collect(self, signers, name, line):
        """Each signs its own copy of the operator's file. Returns the names of the signed copies."""
        self.operator.send(name, *signers)
        for member in signers:
            member.type(line, is_patient=True)
            member.send(name, self.operator, under=f"{member.name}.{name}")
        return " ".join(f"{member.name}.{name}" for member in signers)

    def replace_member(self):
        (join, start), (_, propose, sign, submit), *_ = blocks("committee.md", "Changing the committee")
        acme, bolt, corp, dyna = self.members
        cato = self.world.of["cato"]
        self.operator.send("committee.json", cato)
        cato.type(join)
        self.chain.start_follower(cato, self.operator)
        cato.start(start)
        cato.send("cato/member.json", self.operator)
        until(lambda: cato.get(NODE_PORT, "/healthz")[0] == 200, 120, cato.programs["dsn-node"].tail)
        for one in self.operator, *self.members:
            one.variables["DSN_COMMITTEE"] = "committee.json"
        self.operator.type(propose, is_patient=True)
        self.collect([acme, corp, dyna], "motion", sign)
        self.operator.type(submit, is_patient=True)
        self.members = [acme, corp, dyna, cato]
        self.wait_complete(cato)
        check(bolt.programs["dsn-node"].wait(300) == 0, "the removed member does not end by itself")
        self.operator.type("dsn status --client-key operator.key", is_patient=True)

    def upgrade_kernel(self):
        (rehearse,), (propose, sign, post), (status,), (motion, vote, submit) = blocks("tezos.md", "7.")
        acme, *signers = self.members
        acme.type(rehearse, is_patient=True)
        acme.type(propose, is_patient=True)
        acme.send("upgrade.json", self.operator)
        self.operator.type(post.replace("upgrade.json", self.collect(signers[::-1], "upgrade.json", sign)))
        acme.type(status, is_patient=True)
        (self.operator.folder / "motion").unlink()
        self.operator.type(motion, is_patient=True)
        self.operator.type(submit.replace("motion", self.collect(signers, "motion", vote)), is_patient=True)
        new = (acme.folder / "next.wasm").read_bytes().hex()
        path = "/global/block/finalized/durable/wasm_2_0_0/value?key=/kernel/boot.wasm"
        until(lambda: self.operator.read(ROLLUP_PORT, path) == new, 120, "the new kernel runs")
        self.user.is_served()

    def expect_rejoin(self, member, line):
        node = member.start(line)
        self.wait_complete(member)
        check("rejoining" in node.log.read_text(), f"{member.name} has not noticed its loss: {node.tail()}")

    def lose_disk(self, member):
        member.programs["dsn-node"].kill()
        shutil.rmtree(member.folder / member.name / "data")
        self.expect_rejoin(member, self.node_line)

    def restore_old_store(self, member):
        data, backup = member.folder / member.name / "data", member.folder / "backup"
        member.programs["dsn-node"].signal(signal.SIGSTOP)
        shutil.copytree(data, backup)
        member.programs["dsn-node"].signal(signal.SIGCONT)
        self.user.is_served(10)
        member.programs["dsn-node"].kill()
        shutil.rmtree(data)
        backup.rename(data)
        self.expect_rejoin(member, self.node_line.removesuffix(" --init"))

    def stop_sequencer(self):
        self.operator.programs["dsn-sequencer"].kill()
        self.operator.type(f"dsn-spammer --client-key operator.key --count {3 * RETAINED} --sleep 0 --size 16 "
                           "--level committed", is_patient=True)
        needed = self.members[0].read(NODE_PORT, "/status")["preblock_index"]
        self.start_sequencer()
        until(lambda: self.operator.metric(SEQUENCER_PORT, "dsn_sequencer_applied_index") >= needed, 120,
              "the rollup gets what was ordered meanwhile")
        self.user.is_served()
        until(lambda: self.members[0].read(NODE_PORT, "/status")["oldest_index"] > 1, 120, "the members do prune")

    def flood(self, seconds):
        stranger, hosts = self.world.of["stranger"], [one.address for one in (*self.members, self.operator)]
        before = self.user.outcomes[-1].preblock
        flood = stranger.start(f"{sys.executable} {ROOT}/tests/cluster/organisations/stranger.py {seconds + 4 * WAIT} "
                               + " ".join(hosts))
        reached = until(lambda: re.findall(r":(\d+)", flood.log.read_text()), 60, flood.tail)
        check(sorted(reached) == ["64000", *sorted(["64010", "64011", "64012", "64013"] * 4)], f"ports {reached}")
        paid, ends = len(self.user.outcomes), time.monotonic() + seconds
        while time.monotonic() < ends:
            self.user.is_served()
        check(flood.is_alive(), flood.tail())
        flood.kill()
        peaks = {f"{one.name} {name}": peak_memory_kb(one.programs[name].child.pid) for one, name in (
            *((member, "dsn-node") for member in self.members), (self.operator, "dsn-observer"))}
        check(max(peaks.values()) < MEMORY_KB_MAX, f"memory in kB: {peaks}")
        self.user.is_served()
        self.operator.type(f"dsn-listener --export-url http://127.0.0.1:64001 --from-id {before} --save ordered "
                           f"--count {self.user.outcomes[-1].preblock - before} --certified --quiet")
        ordered = [one for item in read_saved(self.operator.folder / "ordered") for one in item.transactions]
        check(ordered and not any(JUNK in one for one in ordered), "the stranger's junk is ordered")
        refused = sum(member.read(NODE_PORT, "/status")["submissions"]["refused"]["token"] for member in self.members)
        step(f"{len(self.user.outcomes) - paid} payments during the flood; {refused} calls refused; "
             f"peak memory in kB: {json.dumps(peaks)}")

    def run(self, flood_seconds):
        self.found()
        self.replace_member()
        self.upgrade_kernel()
        self.lose_disk(self.members[1])
        self.restore_old_store(self.members[2])
        self.stop_sequencer()
        self.flood(flood_seconds)
        self.user.check_books()
        for member in self.members:
            alarm = ALARM.search(member.programs["dsn-node"].log.read_text())
            check(not alarm, f"{member.name}: {alarm}")

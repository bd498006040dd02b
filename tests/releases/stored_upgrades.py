"""A directory of `dsn dev` with an upgrade, an advanced clock and dated deposits, and a signed proposal."""

import json
import re
import time

from recorded import take_turn
from tests.lib import release
from tests.lib.dev_author import OTHER, Author
from tests.lib.harness import check, step, until
from tests.lib.web import answer_of

LEFT_OUT = "net/*.log", "*.lock"
PORT_BASE = 10600  # fixed, because the handover names the ports
COMMITTEE = "--committee net/committee.json"
UNTIL = "--until 900000000"
SECTIONS = b"\0\2\1x", b"\0\2\1y"  # empty custom sections, which make other files of a kernel
AHEAD_DAYS = 8


def new_author(stage):
    stage.own(take_turn(PORT_BASE))
    author = Author(stage.build, stage.directory, [], PORT_BASE)
    stage.callback(lambda: [dev.close() for dev in author.started])
    return author


def sign_upgrade(author, rollup, kernel, proposal):
    """Returns the kernel's root."""
    said = author.run(f"dsn upgrade propose --rollup {rollup} --number 1 {UNTIL} --kernel {kernel} "
                      f"--output {proposal}; "
                      f"dsn upgrade sign {COMMITTEE} --key net/node-1/key --kernel {kernel} {proposal}")
    return re.findall(r"[0-9a-f]{64}", said)[0]


def deposit(author, tez):
    """Returns the last pre-block, and the balances then."""
    before = author.run("dsn table balance")
    author.run(f"dsn bridge deposit {tez} {OTHER} --source {OTHER}")
    until(lambda: author.run("dsn table balance") != before, 60, "the deposit arrives")
    author.call(f"pay 1 tez to {OTHER}", "--final")
    return author.rollup("preblock"), author.run("dsn table balance")


def write(stage):
    author = new_author(stage)
    author.put(kernel := release.kernel(stage.current, stage.commit, "examples/payments").read_bytes())
    for name, section in zip(("installed.wasm", "proposed.wasm"), SECTIONS, strict=True):
        (stage.directory / name).write_bytes(kernel + section)
    author.launch("--funded").ready()
    rollup = json.loads(answer_of(author.node + "/global/smart_rollup_address"))
    root = sign_upgrade(author, rollup, "installed.wasm", "installed.json")
    author.run(f"dsn upgrade post {COMMITTEE} --kernel installed.wasm installed.json")
    until(lambda: author.on_l1("/upgrade"), 60, "the announcement is on L1")
    author.run(f"dsn advance {AHEAD_DAYS}d")
    until(lambda: author.run("dsn upgrade status >/dev/null 2>&1 || echo waits") == "", 60, "the notice ends")
    author.run(f"dsn committee next {COMMITTEE} --rollup {rollup} --kernel {root} --output motion; "
               f"dsn committee sign {COMMITTEE} --offline-key net/node-1/offline-key motion; "
               f"dsn committee submit {COMMITTEE} --force motion")
    until(lambda: author.on_l1("/kernel/boot.wasm") == kernel + SECTIONS[0], 60, "the new kernel runs")
    (kept, first_balances), (_, balances) = deposit(author, 5), deposit(author, 7)
    stage.remember(kept=kept, first_balances=first_balances, balances=balances,
                   root=sign_upgrade(author, rollup, "proposed.wasm", "proposed.json"))
    author.started[-1].stop()


def check_opens(stage):
    author, facts = new_author(stage), stage.recall()
    author.launch("--funded").ready()
    check(author.run("dsn table balance") == facts["balances"], "the balances differ")
    check(author.rollup("time_ms") / 1000 > time.time() + AHEAD_DAYS * 86400 - 600, "the clock is no longer ahead")
    author.call(f"pay 1 tez to {OTHER}", "--final")
    check(author.on_l1("/kernel/boot.wasm") == (stage.directory / "installed.wasm").read_bytes(), author.log())
    step("the network has its clock and balances, and repeats its upgrade")

    author.run(f"dsn upgrade post {COMMITTEE} --kernel proposed.wasm proposed.json")
    until(lambda: bytes.fromhex(facts["root"]) in author.on_l1("/upgrade"), 60, "the rollup accepts the proposal")
    step("the proposal that the release has signed is announced")

    deposits = int.from_bytes(author.on_l1("/log"), "big")
    author.run(f"dsn rewind {facts['kept']}")
    check(author.run("dsn table balance") == facts["first_balances"], "the balances after the rewind")
    author.call(f"pay 1 tez to {OTHER}", "--final")
    check(int.from_bytes(author.on_l1("/log"), "big") == deposits - 1, "just the later deposit must be gone")
    author.started[-1].stop()
    step("dsn rewind drops a deposit by its recorded time")

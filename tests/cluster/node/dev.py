#!/usr/bin/env python3
"""`dsn dev`: finality through its URL, resuming after SIGKILL or an upgrade, and one line for each failure."""

import functools
import json
import os
import pathlib
import pty
import re
import shutil
import signal
import socket
import subprocess
import sys

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[3]))
from tests.lib.dev_network import Dev, fails, finalize, finalized_place, start_dev
from tests.lib.harness import ROOT, Process, check, free_port_base, main, step, until
from tests.lib.web import fetch, send

PAYMENT = "pay 1.5 tez to tz1KqTpEZ7Yob7QbPE4Hy4Wo8fHG8LhKxZSx"


def refusals(start, data):
    base = free_port_base(50)
    for offset, flag in (0, "--port-base"), (43, "--port-base"), (2, "--sequencer-port"), (3, "--rollup-port"):
        with socket.create_server(("127.0.0.1", base + offset)):
            fails(start(base=base), 1, f"127.0.0.1:{base + offset}", "in use", flag)
    fails(start("--http-addr", "[2001:db8::1]"), 1, " [2001:db8::1]:0: cannot listen")  # no machine has it
    fails(start("--kernel", data / "absent.wasm"), 2, "--kernel", "No such file")
    fails(start("--parameters", "00"), 2, "only with --kernel")
    fails(start("--setup", "setup.yaml"), 2, "--setup", "only with --kernel")

    foreign = data.parent / "foreign"
    (foreign / "node-1").mkdir(parents=True)
    fails(start("--data-dir", foreign), 2, "has other files")
    check(os.listdir(foreign) == ["node-1"], "another program's directory was changed")
    step("busy ports, wrong flags and a foreign directory are refused")


def forwarded(port, path):
    return send(f"http://127.0.0.1:{port}{path}", None, {"Host": "port.example", "Origin": "https://port.example"}).status


def bodies_from_files(dev):
    deposit = (ROOT / "examples/guest/deposit.json").read_bytes()
    for body, status, text in ((b"\xef\xbb\xbf" + deposit, 200, "received"),
                               (b'{\n"data": "00",\n}', 400, "body:3: string or '}' expected: JSON allows no comma")):
        reply = send(f"http://127.0.0.1:{dev.base + 3}/l1/transfer", body, {})
        check(reply.status == status and text in reply.body.decode(), f"{body}: {reply}")
    reply = send(dev.url + "/v1/evidence", b"[{},]", {})
    check(reply.status == 400 and b"no comma after the last item" in reply.body, f"{reply}")


def resumes(start, data, build):
    # What a first start leaves when it is killed while it makes the keys.
    check(os.listdir(data) == ["dsn-dev-1.incomplete"], f"{os.listdir(data)}")
    (data / "node-1").mkdir()
    (data / "node-1/key").touch()
    dev = start().ready()
    check(len(dev.children) == 6 and (data / "dsn-dev-1").exists(), f"{dev.children} in {os.listdir(data)}")
    check(forwarded(dev.base, "/v1/status") == 403, "another host's name is answered")
    check(f"curl --data-binary MESSAGE {dev.url}/v1/transactions" in dev.process.log.read_text(), dev.process.tail())
    second = start()
    digest, place = finalize(dev.url, b"hello")
    fails(second, 1, "another dsn dev")
    dev.process.kill()
    until(lambda: not dev.survivors(), 5, lambda: f"they end with dsn dev: {dev.survivors()}")
    step("a transaction is finalized, and SIGKILL leaves no process")

    fails(start("--nodes", 3), 2, "--nodes: 3", "has 4")
    fails(start("--kernel", data / "committee.json"), 2, "sequencer exited", "--kernel")
    dev = start("--allow-any-host").ready()
    for offset, path in (0, "/v1/status"), (2, "/status"), (3, "/global/block/head/level"), (14, "/status"):
        check(forwarded(dev.base + offset, path) == 200, f"a forwarded port: {offset}")
    bodies_from_files(dev)
    check(finalized_place(dev.url, digest) == place, "the transaction has moved")
    check(finalize(dev.url, b"again")[1] > place, "the chain began again")
    dev.stop()
    step("it resumes on other ports")

    shutil.rmtree(data / "node-4/data")
    dev = start("--kernel", build / "rollup-kernel/kernel.wasm").ready()
    reply = send(dev.url + "/v1/state?path=/index")
    check(reply.status == 200 and json.loads(reply.body)["preblock"] > place[0], f"the first read: {reply}")
    dev.expect_final_state(f"/blocks/{place[0]}", "01" + digest)
    os.kill(dev.children["node-2"], signal.SIGKILL)
    last = dev.ended(1)[-1]
    check(last == f"dsn dev: node-2 was killed by signal 9 (log: {data}/node-2.log)", last)
    step("a node without a store rejoins, another kernel gets the history, and a dead node stops the rest")


def shell(build, directory, *lines):
    done = subprocess.run(["bash", "-ec", "\n".join(lines)], cwd=directory, capture_output=True, text=True, check=False,
                          env=dict(os.environ, PATH=f"{build.resolve()}/cli:{os.environ['PATH']}"))
    check(done.returncode == 0, f"{done}")
    return done.stdout


def follow_next_steps(dev, build, directory):
    """Pastes the printed commands into a shell."""
    steps = dict(re.findall(r"dev: to (\w+): +(.*)", dev.process.log.read_text()))
    check(list(steps) == ["watch", "sign", "fund", "call", "read"], f"{steps}")
    said = shell(build, directory, steps["sign"], steps["fund"], steps["call"].replace("WORDS", PAYMENT), steps["read"],
                 steps["read"] + " balance")
    check("KxZSx  1.5 tez\n" in said, said)
    step("the printed commands fund an account, pay from it and read the balance")


def units_in_a_terminal(dev, build, directory):
    for tez, mutez in ("1.5", 1500000), ("20", 20000000), ("0.1", 100000), ("0.00001", 10):
        call = (f"dsn call --dry-run --sign-key alice.key --action '{PAYMENT.replace('1.5', tez)}' "
                f"--sequencer-url {dev.url}")
        screen, terminal = pty.openpty()
        piped = shell(build, directory, call, f"({call}; echo end) >{os.ttyname(terminal)}")
        with open(screen) as lines:
            shown = "".join(iter(lines.readline, "end\n"))
        os.close(terminal)
        check(f"amount: {mutez} ({tez} tez)\n" in shown and re.search(r"\nfee +\d+ \(0\.\d+ tez\)\n", shown), shown)
        check(f"amount: {mutez}\n" in piped and re.search(r"\nfee +\d+\n", piped), piped)
    step("dsn call shows the application's unit in a terminal, and plain numbers to a script")


def the_url_means_ready(build, directory, started):
    """The sequencer is ready while it still compiles an application's kernel and copies its state."""
    for run in "new", "resumed":
        started.append(dev := Dev([build / "cli/dsn"], directory / f"{run}.log", "--nodes", 1, "--data-dir",
                                  directory / "payments", "--kernel", build / "tests/kernel/wallets/payments.wasm"))
        reply = send(dev.ready().url + "/v1/state?path=/index")
        check(reply.status == 200, f"the first read of a {run} network: {reply}")
        if run == "new":
            follow_next_steps(dev, build, directory)
            units_in_a_terminal(dev, build, directory)
        dev.stop()
    step("the state is served as soon as the URL is printed")


def resumes_after_an_upgrade(build, directory, started):
    """Continues the network of the_url_means_ready."""
    kernel = directory.resolve() / "payments.wasm"
    shutil.copy(build / "tests/kernel/wallets/payments.wasm", kernel)
    base = free_port_base(50)
    node = f"http://127.0.0.1:{base + 3}"
    committee = "--committee copied.json"  # so the commands leave no handover in the network's directory

    def start(*flags):
        started.append(Dev([build / "cli/dsn"], directory / "upgraded.log", "--block-time", "200ms",
                           "--data-dir", directory / "payments", "--kernel", kernel, *flags, base=base))
        return started[-1].ready()

    def run(*lines):
        return shell(build, directory, f"export DSN_SEQUENCER_URL={dev.url} DSN_ROLLUP_NODE_URL={node}", *lines)

    def pay(balance):
        said = run(f"dsn call --sign-key alice.key --action '{PAYMENT}' --final --timeout 1m", "dsn table balance")
        check(f"KxZSx  {balance} tez\n" in said, said)

    def catches_up(preblock):
        url = f"{dev.url}/v1/state?path=/index&timeout_ms=500&after={preblock}"
        until(lambda: fetch(url), 60, lambda: f"the state has pre-block {preblock}: {dev.process.tail()}")

    dev = start()
    shutil.copy(directory / "payments/committee.json", directory / "copied.json")
    rollup = json.loads(send(node + "/global/smart_rollup_address").body)
    said = run(f"dsn upgrade propose --rollup {rollup} --number 1 --until 9000000 --kernel {kernel} --output up.json",
               f"dsn upgrade sign {committee} --key payments/node-1/key --kernel {kernel} up.json",
               f"dsn upgrade post {committee} --kernel {kernel} up.json")
    root = re.search(r"[0-9a-f]{64}", said)[0]
    send(node + "/admin/skip_timelock", b"{}", {})
    until(lambda: run("dsn upgrade status >&2 || echo waits") == "", 60, "the timelock ends")
    run(f"dsn committee next {committee} --rollup {rollup} --kernel {root} --output motion",
        f"dsn committee sign {committee} --offline-key payments/node-1/offline-key motion",
        f"dsn committee submit {committee} --force motion")
    until(lambda: "already runs" in run("dsn upgrade status 2>&1 || true"), 60, "the new kernel runs")
    pay(3)
    check("has an upgrade" not in dev.process.log.read_text(), dev.process.tail())
    last = json.loads(send(dev.url + "/v1/state?path=/index").body)["preblock"]
    os.kill(dev.children["node-1"], signal.SIGSTOP)
    kernel.touch()
    until(lambda: "API on port" in dev.process.log.read_text().partition("touch the kernel file")[2], 60,
          "without a member, the kernel is loaded with a warning")
    os.kill(dev.children["node-1"], signal.SIGCONT)
    kernel.touch()
    until(lambda: "has an upgrade" in dev.process.log.read_text(), 60, "a changed kernel skips the upgrade")
    catches_up(last)
    dev.stop()

    (directory / "payments/committee.json.handovers").unlink(missing_ok=True)
    moved = start_dev(build, directory, started, "--data-dir", directory / "payments", "--kernel", kernel)
    fails(moved, 2, f"--port-base: expected {base}")
    dev = start()
    check("the next announcement needs --number 1" in dev.process.log.read_text(), dev.process.tail())
    pay(4.5)
    rehearse = f"dsn upgrade rehearse --kernel {kernel} --allow-fewer-rows balance"
    said = run(rehearse, f"{rehearse},absent 2>&1 || echo code $?")
    check('"absent": expected a table' in said and said.endswith("code 2\n"), said)
    check(dev.process.log.read_text().count("--kernel: the history has an upgrade") == 1, dev.process.tail())
    dev.stop()
    dev = start("--upgrade-to", kernel)
    pay(6)
    dev.stop()
    step("a network resumes with its balances after dsn upgrade, and can rehearse the next upgrade")

    shutil.copy(build / "tests/kernel/kernel_token_library.wasm", kernel)
    dev = start("--kernel-state", "/dsn")
    check("a custom kernel without dsn_allow_upgrades" in dev.process.log.read_text(), dev.process.tail())
    catches_up(last)
    dev.stop()
    step("a custom kernel that allows no upgrades gets the whole history, as the warning says")


def programs_create_parents(build, directory, data):
    port = free_port_base(2)
    for program, created, flags in (
            ("rollup-kernel/dsn-rollup", "rollup.log", ["--kernel", data / "sequencer/kernel.wasm", "--rpc-port", 0]),
            ("sequencer/dsn-sequencer", "kernel.wasm", ["--mock-consensus", "--mock-rollup", "--rpc-port", 0]),
            ("observer/dsn-observer", "label.json", ["--committee", data / "committee.json", "--http-port", 0,
                                                     "--export-listen", f"127.0.0.1:{port}"])):
        file = directory / program / created
        process = Process([build / program, "--data-dir", file.parent, *flags], directory / "parents.log")
        until(lambda file=file, process=process: file.exists() or not process.is_alive(), 20, f"{file} exists")
        process.kill()
        check(file.exists(), process.tail())
    step("programs create the parents of their data directories")


def test(args, directory, started):
    start = functools.partial(start_dev, args.build, directory, started)
    data = directory / "a b/net"
    refusals(start, data)
    resumes(start, data, args.build)
    the_url_means_ready(args.build, directory, started)
    resumes_after_an_upgrade(args.build, directory, started)
    programs_create_parents(args.build, directory, data)


if __name__ == "__main__":
    main(__doc__, test)

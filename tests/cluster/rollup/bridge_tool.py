#!/usr/bin/env python3
"""`dsn bridge` against a stub rollup node and a stub octez-client: parallel payers, paid copies, failures, warnings."""

import hashlib
import http.server
import itertools
import json
import pathlib
import re
import struct
import sys
import threading
from collections.abc import Callable

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[3]))
from tests.lib.bank import BRIDGE, USER, older
from tests.lib.harness import Cluster, check, main, step
from tests.lib.origination_tools import recorded

ROLLUP = "sr16gW4duQ14BRJ1Yj4HzGxgxUsZXhU8j2S2"
PAID_KEY = "expru4AszexH3MkrMrh4HhwLVQFmFbazkQexMonGoqN8opu6WpooDv"  # the hash of `Pair ROLLUP 100`
ISSUER, ISSUER_HASH = "KT1BEqzn5Wx8uJrZNvuS9DVHmLvG9td3fDLi", "1d23c1d3d2f8a4ea5e8784b8f7ecf2ad304c0fe6"
TICKET_HASH = "e5c5c9b72110c091da61a016c8155d36b897d4aa"  # the contract's id for `Pair 7 (Some 0xabcd)`
TZA, TZ5 = "tzaPhaTwNim6Ami148TskLqvqGXZ6R1sG5hU", "tz5MUbvw3ozyhmR8Bqkk1Ne8FFAVV3gZ88yM"
EVM_FEE_ADDRESS = "132a72ba4676795e1e91e2e5a7eb81d401c5c153"  # of the transaction whose hash is zeros
VALUE = "/global/block/head/durable/wasm_2_0_0/value?key="
CEMENTED = "/global/last_cemented_commitment"
EXECUTABLE = "/local/outbox/pending/executable"
SHORT_BLOCKS = struct.pack("<QII", 1, 1, 3).hex()  # the value of /time

# An execution by a or b returns only when both have begun one. L1 includes d's first one without applying it.
# An execution by "late" is not visible at the first look. L1 refuses the message of level 11.
CLIENT = f"""#!/bin/sh
cd "$(dirname "$0")"
case "$*" in
"get contract storage for {BRIDGE}") cat storage ;;
"rpc get /chains/main/blocks/head/context/contracts/{BRIDGE}/script") cat script ;;
"rpc get "*/whitelist) echo null ;;
"rpc get "*/context/constants) cat constants 2>/dev/null ;;
"show address a") echo "Hash: {USER}" ;;
"show known contract keyless") echo {TZA} ;;
"get ticket balance for {USER} "*) echo 5 ;;
"--wait 1 transfer "*) echo "$*" >announcement ;;
"multiple transfers from a using "*) echo "$6" >transfers ;;
"get element {PAID_KEY} of big map 7") echo Unit ;;
"get element "*) rm "applied-$PPID" && echo Unit || mv "late-$PPID" "applied-$PPID" ;;
transfer* | send*) echo "$*" >transfer ;;
execute*)
    [ "$9" != empty ] || exit 1
    [ "${{17}}" != 0x11 ] || ! echo "${{17}}" >>"sent-$9" || exit 1
    [ "$9" != d ] || [ -f tried ] || ! touch tried || exit 0
    [ "$9" != late ] || ! touch "late-$PPID" || exit 0
    [ "${{17}}" = 0x05 ] || touch "applied-$PPID"
    echo "${{17}}" >>"sent-$9"
    case $9 in a | b) timeout 50 sh -c 'until [ -f sent-a ] && [ -f sent-b ]; do sleep 0.05; done' ;; esac ;;
*) exit 1 ;;
esac
"""

routes = {"/global/smart_rollup_address": ROLLUP, VALUE + "/bridge": "00" * 20 + "01000000"}
unavailable = set()


class Node(http.server.BaseHTTPRequestHandler):
    def do_GET(self):
        path = self.path if self.path in routes else self.path.rpartition("/")[0] + "/*"
        answer = routes.get(path)
        body = json.dumps(answer() if callable(answer) else answer).encode()
        status = 200 if path in routes or self.path.startswith(VALUE) else 404
        self.send_response(503 if self.path in unavailable else status)
        self.send_header("Content-Length", str(len(body)))
        self.end_headers()
        self.wfile.write(body)

    def do_POST(self):
        self.rfile.read(int(self.headers["Content-Length"]))
        status, message = (400, "no credit") if self.path == "/l1/claim" else (405, "expected GET")
        body = json.dumps({"message": message}).encode()
        self.send_response(status)
        self.send_header("Content-Length", str(len(body)))
        self.end_headers()
        self.wfile.write(body)

    def log_message(self, *_):
        pass


def outbox(level, first, destination=BRIDGE, more=(), kinds=(0,)):
    proof = {"commitment": "src1", "proof": f"{level:02}"}
    routes[f"/global/block/head/helpers/proofs/outbox/{level}/messages?index=0"] = proof
    paid = [{"prim": "Pair", "args": [{"bytes": f"00{kind:02x}" + "00" * 20}, {"int": "1"}]} for kind in kinds]
    calls = [{"destination": to, "entrypoint": "withdraw",
              "parameters": {"prim": "Pair", "args": [{}, {"prim": "Pair", "args": [{"int": str(first + i)}, paid]}]}}
             for i, to in enumerate([destination, *more])]
    return {"outbox_level": level, "messages": [{"message_index": 0, "message": {"transactions": calls}}]}


def executes(dsn, directory):
    def sent(payer):
        return (directory / f"sent-{payer}").read_text().split()

    routes[EXECUTABLE] = [outbox(1, 1), outbox(2, 2), outbox(3, 100), outbox(4, 1), outbox(5, 100, "KT1other")]
    said = dsn("a,b", "execute")
    check(said.startswith("3 executed") and said.count("paid already") == 2, said)
    check((sent("a"), sent("b")) == (["0x01", "0x05"], ["0x02"]), "each unpaid message is sent once")
    said = dsn("empty,c", "execute", code=1)
    check("failed for empty" in said and said.count("paid already") == 1 and sent("c") == ["0x02"], said)

    routes[EXECUTABLE + "?outbox_level=9"] = [outbox(9, 9)]
    check(dsn("d", "execute", 9) == "1 executed" and sent("d") == ["0x09"], "one level, at the second attempt")
    said = dsn("late", "execute", 9)
    check(said.startswith("1 executed") and "paid already" not in said, f"an execution that is seen late: {said}")
    check("LEVEL: expected" in dsn("d", "execute", "9x", code=2), "a bad level")
    for payers in "a,a", "a,", ",".join(map(str, range(101))):
        check("different accounts" in dsn(payers, "execute", code=2), payers)

    routes.update({CEMENTED: {"level": 151_000}, "/global/block/head/level": 152_000})
    check("level 1 expire in about 200 levels" in dsn("a", "withdrawals"), "an outbox that expires soon")
    routes[CEMENTED] = {"level": 100_000}
    check("expire in about" not in dsn("a", "withdrawals"), "51,200 levels of 6 s are over three days")
    (directory / "constants").write_text(json.dumps({"smart_rollup_max_active_outbox_levels": 100_300}))
    check("level 1 expire in about 300 levels" in dsn("a", "withdrawals"), "L1 has a shorter period")
    (directory / "constants").unlink()
    routes[VALUE + "/time"] = SHORT_BLOCKS
    check("level 1 expire in about 51200 levels" in dsn("a", "withdrawals"), "so many of 3 s are not")
    check("within 5 levels" in dsn("a", "force", "0xabcd"), "the timeout with blocks of 3 s")
    routes.update({VALUE + "/time": struct.pack("<QII", 1, 1, 1).hex(), CEMENTED: {"level": 10}})
    check("expire in about" not in dsn("a", "withdrawals"), "a new message, with the blocks of dsn dev")
    routes.update({VALUE + "/time": None, CEMENTED: {"level": 151_000}})
    check("within 3 levels" in dsn("a", "force", "0xabcd"), "the timeout of a kernel that stores no time")
    step("execute")


def moves_tokens(dsn, directory):
    def calls():
        return [tuple(call.values()) for call in json.loads((directory / "transfers").read_text())]

    fa2, ticket = f"{ISSUER}:7", f"{ISSUER}:ticket:{TICKET_HASH}"
    check("carries only tez" in dsn("a", "deposit", 5, "61", fa2, code=1), "version 2")
    (directory / "storage").write_text("")
    check("cannot read the bridge" in dsn("a", "deposit", 5, "61", fa2, code=1), "another network")
    (directory / "storage").write_text(f'Pair (Right "{ROLLUP}")\n     6\n     7\n     8\n     9\n     10\n')
    for why, source, amount, token in (
            ("AMOUNT: expected", "a", 0, fa2), ("AMOUNT: expected", "a", 1.5, fa2),
            ("AMOUNT: expected", "a", 2**120, fa2), ("TOKEN: expected", "a", 1, ISSUER),
            ("TOKEN: expected", "a", 1, f"{USER}:ticket:7:none"),
            ("TOKEN: expected", "a", 1, f"{ISSUER}:ticket:7:0xa"),
            ("TOKEN: expected", "a", 1, f"{ISSUER}:ticket::none"),
            ("TOKEN: expected", "a", 1, f"{ISSUER}:ticket:7:0x{'00' * 1025}"), ("contents", "a", 1, ticket),
            ("--source: expected", "unknown", 1, fa2)):
        check(why in dsn(source, "deposit", amount, "61", token, code=2), f"{source} {amount} {token}")
    check(not (directory / "transfers").exists(), "a refusal sends nothing")

    amount, operator = 2**120 - 1, f'(Pair "{USER}" "{BRIDGE}" 7)'
    check(dsn("a", "deposit", amount, "61", fa2) == f"{amount} of {fa2} deposited", "FA2")
    check(calls() == [(ISSUER, "0", "update_operators", f"{{ Left {operator} }}"),
                      (BRIDGE, "0.1", "deposit_fa2", f'Pair "{ROLLUP}" 0x61 "{USER}" "{ISSUER}" 7 {amount}'),
                      (ISSUER, "0", "update_operators", f"{{ Right {operator} }}")], str(calls()))
    check("holds only 5" in dsn("a", "deposit", 6, "61", f"{ISSUER}:ticket:7:0xabcd", code=1), "too few tickets")
    check(not (directory / "announcement").exists(), "and no fee is paid")
    check(dsn("a", "deposit", 5, "61", f"{ISSUER}:ticket:7:0xabcd") == f"5 of {ticket} deposited", "a ticket")
    said = (directory / "announcement").read_text() + (directory / "transfer").read_text()
    check(f'0.1 from a to {BRIDGE} --entrypoint announce_ticket --arg Pair "{ROLLUP}" 0x61 "{USER}"' in said, said)
    check(f"5 tickets from a to {BRIDGE} with entrypoint deposit_ticket and contents Pair 7 (Some 0xabcd)" in said,
          said)
    dsn("a", "claim", USER, ticket)
    said = (directory / "transfer").read_text()
    check(f'claim_token --arg Pair "{USER}" 0x01{ISSUER_HASH}{TICKET_HASH} ' in said, said)

    routes[EXECUTABLE] = [outbox(6, 100, more=[BRIDGE]), outbox(7, 7, more=[BRIDGE, BRIDGE]),
                          outbox(8, 100, more=["KT1other"])]
    said = dsn("f", "execute")
    check(said.startswith("2 executed") and "level 6: paid already" in said, f"messages with several calls: {said}")
    step("tokens")


def set_kernel(cluster, is_old):
    """Today's kernel without the path of its kinds of accounts stands for one that predates tza."""
    kernel = (cluster.build / "tests/kernel/kernel_bank.wasm").read_bytes()
    routes[VALUE + "/kernel/boot.wasm"] = (older(kernel, b"/stage/kinds") if is_old else kernel).hex()


def needs_a_refund(dsn, cluster):
    set_kernel(cluster, is_old=True)
    (cluster.directory / "transfer").unlink()
    for source, *token in (TZA,), ("keyless",), (TZA, f"{ISSUER}:7"):
        said = dsn(source, "deposit", 1, "61", *token, code=2)
        check("kernel predates this kind of account" in said and "\n" not in said, said)
    check(not (cluster.directory / "transfer").exists(), "a refused deposit was sent")
    for source in "a", TZ5:
        check("1 tez deposited" in dsn(source, "deposit", 1, "61"), source)
    set_kernel(cluster, is_old=False)
    check("1 tez deposited" in dsn(TZA, "deposit", 1, "61"), "today's kernel")
    step("no deposit from an account that the kernel cannot refund")


def heeds_announcements(dsn, cluster):
    kernel = cluster.build / "rollup-kernel/kernel.wasm"
    proposal = "--rollup", ROLLUP, "--until", 1, "--kernel", kernel, "--output", cluster.directory / "proposal"
    running = cluster.run(cluster.tool("dsn"), "upgrade", "propose", "--force", *proposal).stdout.split()[-1]
    routes[VALUE + "/kernel/boot.wasm"] = kernel.read_bytes().hex()
    other = "11" * 32
    routes["/global/block/head/level"], allow = 69, "--allow-pending-upgrade"
    for level, root, warning in (0, "00" * 32, None), (0, running, None), (70, other, "from level 70"):
        routes[VALUE + "/upgrade"] = struct.pack("<QQ", 1, level).hex() + root
        said = dsn("a", "deposit", 1, "61", code=2 if warning else 0)
        check(f"{root} {warning}" in said if warning else said == "1 tez deposited", said)
    for level, warning in (69, "from level 69"), (0, "at any time"):
        routes[VALUE + "/upgrade"] = struct.pack("<QQ", 1, level).hex() + other
        (cluster.directory / "transfer").unlink()
        for token in (), (f"{BRIDGE}:0",):
            said = dsn("a", "deposit", 1, "61", *token, "--allow-halted", code=2)
            check("notice has ended" in said and allow in said, f"a deposit that no exit protects: {said}")
        check(not (cluster.directory / "transfer").exists(), "a refused deposit was sent")
        said = dsn("a", "deposit", 1, "61", allow)
        check(f"{other} {warning}" in said and "1 tez deposited" in said, said)
    routes[VALUE + "/upgrade/lapses"] = f"{100900:016x}"
    check("at any time until level 100900" in dsn("a", "deposit", 1, "61", allow), "the level of the lapse")
    del routes[VALUE + "/upgrade"]
    routes[VALUE + "/settings/next"] = struct.pack("<I", 300).hex() + "00" * 54
    for head in 69, 300:
        routes["/global/block/head/level"] = head
        check("new settings take effect at level 300" in dsn("a", "deposit", 1, "61", code=2), "pending settings")
        check("1 tez deposited" in dsn("a", "deposit", 1, "61", allow), "the override")
    del routes[VALUE + "/settings/next"]
    step("announcements")


def shows_an_announcement(cluster, url):
    kernel = b"\0asm\1\0\0\0\7\22\2\12kernel_run\0\0\1m\2\0"
    page = b"\0" + struct.pack(">I", len(kernel)) + kernel
    root = hashlib.blake2b(page, digest_size=32).hexdigest()
    final = VALUE.replace("head", "finalized")
    routes[f"{final}/pages/{2**64 - 5}/{root}"] = page.hex()
    routes[final + "/upgrade/lapses"] = f"{100900:016x}"
    routes[final + "/upgrade/exits"] = "00" * 56
    routes[final + "/namespace"] = routes[final + "/dsn/wrapper"] = routes[final + "/time"] = None
    cases = ((70, 80, root, 2, "notice ended at level 70; waiting for exits"), (0, 86500, root, 0, "at level 100900"),
             (0, 86501, root, 2, "lapses within a day"), (0, 100900, "00" * 32, 2, "the last one lapsed"))
    for notice_ends, level, announced, code, text in cases:
        routes[final + "/upgrade"] = struct.pack("<QQ", 1, notice_ends).hex() + announced
        routes["/global/block/head/level"] = level
        done = cluster.run(cluster.tool("dsn"), "upgrade", "status", "--rollup-node-url", url, code=code)
        check(text in done.stdout + done.stderr, done)
    routes.update({final + "/time": SHORT_BLOCKS, final + "/upgrade": struct.pack("<QQ", 1, 0).hex() + root})
    for level, code in (72100, 0), (72101, 2):
        routes["/global/block/head/level"] = level
        cluster.run(cluster.tool("dsn"), "upgrade", "status", "--rollup-node-url", url, code=code)
    step("announcements")


def withdrawal(receiver):
    """The record of 5 tez for an address that begins with these bytes."""
    return receiver.ljust(44, "0") + struct.pack("<Q", 5 * 10**6).hex()


def shows_the_end_of_a_wait(cluster, url):
    final = VALUE.replace("head", "finalized")
    routes.update({final + "/upgrade": struct.pack("<QQ", 1, 70).hex() + "11" * 32,
                   final + "/upgrade/exits": struct.pack("<7Q", 3, 0, 0, 2, 0, 1, 500).hex(),
                   final + "/withdrawals/2/paid": None, final + "/bridge": "00" * 20 + struct.pack("<I", 3600).hex()})
    for receiver, level, time, advice in (
            ("0004", 0, None, "make and execute a new withdrawal: the wait then ends 352800 levels later"),
            ("0007", 1000, None, "the wait ends at level 353800"),
            ("0004", 1000, SHORT_BLOCKS, "the wait ends at level 706600"),
            ("0004", None, None, None), ("0003", 0, None, None), ("00ff", 1000, None, None), ("0104", 0, None, None)):
        routes.update({final + "/withdrawals/2": withdrawal(receiver), final + "/time": time,
                       final + "/upgrade/exits/later": None if level is None else struct.pack("<QQ", 2, level).hex()})
        said = cluster.run(cluster.tool("dsn"), "upgrade", "status", "--rollup-node-url", url, code=None).stdout
        check("dsn bridge resend 2\n" in said, said)
        check(re.findall("if L1 refuses its receiver, (.*)", said) == ([advice] if advice else []), said)
    step("a wait ends without a payment only for some kinds of receivers")


def explains_tz5(dsn, directory):
    note = "; L1 pays a tz5 receiver only before protocol 027"
    routes[EXECUTABLE] = [outbox(11, 1, kinds=(0, 4)), outbox(12, 3, kinds=(4,)), outbox(13, 4, kinds=(255,))]
    said = dsn("h", "execute", code=1)
    check((directory / "sent-h").read_text().split() == ["0x13", "0x11", "0x12"], "tz5 comes last, and is tried once")
    check(said.startswith("2 executed") and said.count(note) == 1, said)
    check(f"level 11: --octez-client has failed for h{note}" in said, said)

    routes.update({VALUE + "/state/withdrawals": f"{3:016x}", VALUE + "/withdrawals/3/paid": "01000000",
                   VALUE + "/withdrawals/1/message": struct.pack("<3I", 2, 11, 0).hex(),
                   VALUE + "/withdrawals/3/message": struct.pack("<3I", 1, 12, 0).hex(),
                   "/local/outbox/pending?outbox_level=11": [outbox(11, 1) | {"status": "executable"}]})
    for number, receiver in enumerate(("0000", "0004", "0004"), 1):
        routes[f"{VALUE}/withdrawals/{number}"] = withdrawal(receiver)
    said = dsn("h", "withdrawals")
    check(re.findall(r"5 tez to \w+, (.*)", said) == ["executable", "executable" + note, "executed"], said)
    step("messages for tz5 accounts")


def reads_receivers(dsn, directory):
    address = "0x" + "ab" * 20
    check(dsn("a", "deposit", 1, address).startswith("1 tez deposited"), "20 bytes in hex")
    check(f'" {address} ' in (directory / "transfer").read_text(), "they keep their meaning")
    routes[VALUE + "/wallets"] = "09"
    check("sent, but no id" in dsn("a", "deposit", 1, address, "--timeout", "1ms", code=3), "L1 never has it")
    check(f'" 0xff00{address[2:]} ' in (directory / "transfer").read_text(), "an Ethereum account")
    step("receivers")
    (directory / "tz1.key").touch(0o600)
    (directory / "tz1.key").write_text("11" * 32)
    dsn("a", "force", "--action", "x", "--sign-key", directory / "tz1.key", "--max-fee", 1, "--timeout", "1ms", code=3)
    check(f"0x{b'DSC'.hex()}01" in (directory / "transfer").read_text(), "a call of version 1")
    step("a forced call has the version that every kernel takes")
    sent = (directory / "transfer").read_text()
    signed = re.search(f"0x({b'DSC'.hex()}[0-9a-f]+)", sent)[1]
    (directory / "transfer").unlink()
    dsn("a", "force", signed, "--sign-key", directory / "tz1.key", "--timeout", "1ms", code=3)
    check((directory / "transfer").read_text() == sent, "the same bytes")
    wallets = routes.pop(VALUE + "/wallets")
    dsn("a", "force", signed, "--sign-key", directory / "tz1.key", "--timeout", "1ms")
    check(re.search(f"0x[0-9a-f]{{80}}{signed}[0-9a-f]{{128}}", (directory / "transfer").read_text()),
          "without wallets, the key signs these bytes as any others")
    routes[VALUE + "/wallets"] = wallets
    (directory / "transfer").unlink()
    unavailable.add(VALUE + "/wallets")
    said = dsn("a", "force", signed, "--sign-key", directory / "tz1.key", "--timeout", "1ms", code=1)
    check("503" in said and not (directory / "transfer").exists(), f"nothing is sent after a failed read: {said}")
    unavailable.clear()
    step("a key does not sign a wallet call again")


def forces_only_a_payable_withdrawal(dsn, cluster):
    transfer, only_tz7, only_tza = cluster.directory / "transfer", "80" + "00" * 31, "00" * 31 + "80"
    for is_old, kinds, source, refusal in ((False, None, "a", "has not seen"), (False, only_tz7, "a", "has not seen"),
                                           (False, only_tza, "a", None), (False, None, "keyless", None),
                                           (True, None, TZA, "kernel predates")):
        set_kernel(cluster, is_old)
        routes[VALUE + "/state/kinds"] = kinds
        transfer.unlink(missing_ok=True)
        said = dsn(source, "force", "--action", f"withdraw 1 tez to {TZA}", "--sign-key", cluster.directory / "tz1.key",
                   "--max-fee", 1, "--timeout", "1ms", code=2 if refusal else 3)
        check((refusal or "submitted") in said and transfer.exists() == (refusal is None), said)
    step("a forced withdrawal needs a kind of receiver that the kernel knows")


def follows_an_exit(dsn: Callable[..., str], directory: pathlib.Path) -> None:
    transfer, before, block = directory / "transfer", dict(routes), "B" + "L" * 50
    final, state = VALUE.replace("head", "finalized"), VALUE.replace("head", block)

    def item() -> str:
        call = re.findall("0x([0-9a-f]+)", transfer.read_text())[0]
        return f"{struct.pack('<I', 70).hex()}{'00' * 21}05050a{len(call) // 2:08x}{call}"

    def force(code: int, words: str) -> None:
        transfer.unlink(missing_ok=True)
        said = dsn("a", "force", "--action", f"withdraw 1 tez to {USER}", "--sign-key", directory / "tz1.key",
                   "--max-fee", 1, "--timeout", "1m" if code < 3 else "2s", code=code)
        check(words in said and ("is in the outbox" in said) == (code == 0), said)

    routes.update({"/global/block/finalized/hash": block, final + "/log": f"{1:016x}", final + "/log/1": item,
                   state + "/log/1": item, state + "/state/bridge": "00" * 16, state + "/state/calls": None,
                   state + "/state/withdrawals": f"{5000:016x}", state + "/withdrawals": f"{1600:016x}",
                   state + "/state/spent/0/*": None})
    force(3, "waits for the committee to order it; the kernel forces it by level 73")
    routes[state + "/state/bridge"] = "01" + "00" * 15
    force(1, "the kernel refused the exit")
    routes[state + "/state/spent/0/*"] = ""
    force(3, "waits for room in the outbox, in a queue of 3400")
    routes[state + "/withdrawals"] = f"{5000:016x}"
    force(0, "id item-1")
    routes.clear()
    routes.update(before)
    step("force succeeds only for an exit in the outbox")


def explains_refusals(cluster, url):
    dsn, owner = cluster.tool("dsn"), "tz1KqTpEZ7Yob7QbPE4Hy4Wo8fHG8LhKxZSx"
    said = cluster.run(dsn, "bridge", "claim", owner, "--rollup-node-url", url, code=1).stderr
    check(f"nothing to claim for {owner}" in said, said)
    step("refusals")


def serves_a_guest(dsn, directory):
    """Of four messages in level 20, the first is executed, and Octez cannot decode the second."""
    def pending():
        sent = (directory / "sent-g").read_text() if (directory / "sent-g").exists() else ""
        left = [{"message_index": index} for index in (2, 3) if f"0x2{index}" not in sent]
        return [{"outbox_level": 20, "status": "executable", "messages": left}] if left else []

    routes.update({VALUE + "/dsn/wrapper": b"DSNW".ljust(224, b"\0").hex(), VALUE + "/dsn/state/out": f"{5:016x}",
                   VALUE + "/dsn/bridge": "00" * 20 + "07000000", EXECUTABLE: pending,
                   EXECUTABLE + "?outbox_level=20": pending, "/local/outbox/pending?outbox_level=20": pending,
                   CEMENTED: {"level": 30},
                   "/global/block/head/outbox/20/messages": [{"message_index": index} for index in "023"]})
    for index in range(4):
        routes[f"{VALUE}/dsn/sent/{index + 1}"] = struct.pack("<II", 20, index).hex()
    for place, index in enumerate("023"):
        proof = {"commitment": "src1", "proof": "2" + index}
        routes[f"/global/block/head/helpers/proofs/outbox/20/messages?index={place}"] = proof
    said = dsn("g", "withdrawals")
    check(said.splitlines() == ["1: level 20, index 0, executed", "2: level 20, index 1, invalid, or too old to know",
                                "3: level 20, index 2, executable", "4: level 20, index 3, executable",
                                "5: waits for the outbox"], said)
    routes.update({VALUE + "/dsn/sent": f"{1:016x}", VALUE + "/dsn/sent/1": None})
    later = dsn("g", "withdrawals")
    check(later.splitlines() == ["1: executed or expired", *said.splitlines()[1:]], later)
    (directory / "storage").write_text("")
    check((dsn("g", "execute"), dsn("g", "execute")) == ("2 executed", "0 executed"), "each is executed once")
    check((directory / "sent-g").read_text().split() == ["0x22", "0x23"], "each has its own proof")

    routes[VALUE + "/dsn/time"] = SHORT_BLOCKS
    check("within 29 levels" in dsn("g", "force", "0xabcd"), "the wrapper's timeout with blocks of 3 s")
    del routes[VALUE + "/dsn/time"]
    check("within 15 levels" in dsn("g", "force", "0xabcd"), "the wrapper's timeout")
    said = (directory / "transfer").read_text()
    check(re.fullmatch(r'send smart rollup message hex:\["00[0-9a-f]{40}09abcd"\] from g\n', said), said)
    for why, *words in (("1 to 4073 bytes", "force", "00" * 4074), ("1 to 4073 bytes", "force", "abc"),
                        ("1 to 4073 bytes", "force"), ("no wallet calls", "force", "--action", "pay"),
                        ("needs DSN's contract", "deposit", 1, "61"), ("needs DSN's contract", "claim", USER),
                        ("needs DSN's contract", "resend", 1)):
        refusal = dsn("g", *words, code=2)
        check(why in refusal and "\n" not in refusal, refusal)
    check((directory / "transfer").read_text() == said, "a refusal sends nothing")

    del routes[VALUE + "/dsn/wrapper"], routes[VALUE + "/bridge"]
    (directory / "sent-g").unlink()
    check(dsn("g", "execute") == "2 executed", "after the guest has left DSN")
    step("a wrapped kernel")


def follows_an_evm_exit(dsn: Callable[..., str]) -> None:
    final, levels = VALUE.replace("head", "finalized"), itertools.count(0, 15)
    slots = f"{final}/evm/slots/{EVM_FEE_ADDRESS}/"
    routes.update({VALUE + "/dsn/wrapper": b"DSNW".ljust(224, b"\0").hex(),
                   VALUE + "/evm/config/ticketer": "00" * 20,
                   "/global/block/head/level": lambda: next(levels), slots + "*": None,
                   slots + "0" * 64: f"{9 << 8 | 1:064x}", final + "/dsn/state/out": f"{300:016x}"})
    for queue, sent, code, words in (("c50182012c09", 1, 3, "299 withdrawals, which moves with each new block"),
                                     ("c50182012c08", 1, 0, "succeeded"),
                                     ("c782012c82012c09", 200, 3, "queue of 100 withdrawals; ask later"),
                                     ("c782012c82012c09", 300, 0, "succeeded")):
        routes.update({final + "/evm/outbox/queue": queue, final + "/dsn/out/sent": f"{sent:016x}"})
        said = dsn("a", "outcome", "00" * 32, "--timeout", "1m" if sent == 1 else "1ms", code=code)
        check(words in said, said)
    step("an EVM exit has succeeded only once it is in the outbox")


def test(args, directory, clusters):
    cluster = Cluster(directory, args.build, count=4)
    clusters.append(cluster)
    client = directory / "client"
    client.write_text(CLIENT)
    client.chmod(0o755)
    (directory / "storage").write_text(f'Pair (Right "{ROLLUP}") 6 7\n')
    (directory / "script").write_text(json.dumps(recorded()["bridge_v4 with everything"]["script"]))
    node = http.server.ThreadingHTTPServer(("127.0.0.1", 0), Node)
    threading.Thread(target=node.serve_forever, daemon=True).start()
    flags = "--rollup-node-url", f"http://127.0.0.1:{node.server_port}", "--octez-client", client
    flags += "--rollup", ROLLUP

    def dsn(source, *words, code=0):
        done = cluster.run(cluster.tool("dsn"), "bridge", *flags, "--source", source, *words, code=code)
        return (done.stdout + done.stderr).strip()

    executes(dsn, directory)
    moves_tokens(dsn, directory)
    needs_a_refund(dsn, cluster)
    reads_receivers(dsn, directory)
    forces_only_a_payable_withdrawal(dsn, cluster)
    follows_an_exit(dsn, directory)
    explains_tz5(dsn, directory)
    heeds_announcements(dsn, cluster)
    shows_an_announcement(cluster, flags[1])
    shows_the_end_of_a_wait(cluster, flags[1])
    explains_refusals(cluster, flags[1])
    serves_a_guest(dsn, directory)
    follows_an_evm_exit(dsn)


main(__doc__, test)

#!/usr/bin/env python3
"""One transaction from the client to the kernel: submits it and prints its path with times.

Everything is waited for by asking, with deadlines that a busy machine keeps too (DEADLINE seconds for each
stage, 90 by default)."""

import hashlib
import itertools
import json
import os
import pathlib
import re
import subprocess
import sys
import time
from datetime import datetime, timezone

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[1]))
from scripts.localnet.layout import ROOT, SERVICES, TRANSACTIONS, LaunchError
from scripts.localnet.network import Network
from scripts.localnet.probes import http_get, poll

try:
    NETWORK = Network(os.environ)
except LaunchError as error:
    sys.exit(f"demo: FAILED: {error}")
DEADLINE = float(os.environ.get("DEADLINE", "90"))
SUBMIT_MAX = 600  # the longest --timeout that dsn submit takes
ROLLUP, SEQUENCER, FEEDER, OBSERVER = (NETWORK.urls[name] for name in SERVICES)
PATHS = ["/index", "/digest", "/head", "/state/app/root"]


class Failure(Exception):
    """The demo did not do what it is there to show."""


def say(text):
    print(text, flush=True)


def get_text(url):
    """What a URL answers; None while nobody answers or the answer is an error."""
    code, body = http_get(url, 5)
    return body.removesuffix("\n") if code == 200 else None


def get(url):
    """The same as JSON."""
    text = get_text(url)
    return None if text is None else json.loads(text)


def until(ask, what):
    if not (answer := poll(ask, DEADLINE)):
        raise Failure(f"{what}: not within {DEADLINE:.0f} s")
    return answer


def transaction_port(node):
    return NETWORK.url(node, TRANSACTIONS)


# ---- the two states --------------------------------------------------------------------------------


def rollup_value(path, block="head"):
    return get(f"{ROLLUP}/global/block/{block}/durable/wasm_2_0_0/value?key={path}")


def rollup_number(path, block="head"):
    text = rollup_value(path, block)
    return int(text, 16) if text else None


def optimistic_value(path):
    return get_text(f"{SEQUENCER}/state/value?path={path}")


# ---- the path --------------------------------------------------------------------------------------


def submit():
    """The receipt of one transaction whose batch is known at every level, and the transaction."""
    deadline = time.monotonic() + DEADLINE
    for attempt in itertools.count(1):
        text = f"demo {datetime.now(timezone.utc).isoformat()} {os.urandom(8).hex()}"
        done = subprocess.run([NETWORK.tool("dsn"), "submit", "--transactions-url", transaction_port(1), "--text",
                               text, "--probes", "--timeout", f"{min(DEADLINE, SUBMIT_MAX):.0f}s"],
                              stdin=subprocess.DEVNULL, stdout=subprocess.PIPE, text=True, check=False)
        if done.returncode != 0:
            raise Failure("the transaction was not taken")
        receipt = json.loads(done.stdout)
        if "accepted_us" in receipt and "certified_us" in receipt:
            return text, receipt
        say(f"          (try {attempt}: a batch was sealed between the probes and the transaction; again)")
        if time.monotonic() > deadline:
            raise Failure(f"{attempt} times in a row a batch was sealed between probes and transaction")


def posted(what, index):
    """(time, L1 level, name, first, last) of what carries the pre-block, from the sequencer's log."""
    pattern = re.compile(rf"^(\S+) \S+ \w+: level (\d+): {what} (\d+) to (\d+)$")
    for line in (NETWORK.directory / "sequencer.log").read_text(errors="replace").splitlines():
        match = pattern.match(line)
        if match and int(match[4]) <= index <= int(match[5]):
            when = datetime.fromisoformat(match[1].replace("Z", "+00:00"))
            return when.timestamp(), int(match[2]), match[3], int(match[4]), int(match[5])
    return None


def included_level(message):
    """L1 level that a posted message was included in."""
    answer = get(f"{ROLLUP}/local/batcher/queue/{message}") or {}
    text = json.dumps(answer)
    match = re.search(r'"level": (\d+)', text)
    return int(match[1]) if "included" in text and match else None


def attested_level(slot, head):
    """L1 level at which a slot became available that was given to the rollup node at `head`."""
    for item in get(f"{ROLLUP}/publisher/1/local/dal/injected/operations/statuses") or []:
        level = item["status"].get("layer1", {}).get("level", 0)
        if item["status"]["operation"]["slot_index"] == slot and level > head:
            status = get(f"{ROLLUP}/levels/{level}/slots/{slot}/status")
            return level + status["attestation_lag"] if isinstance(status, dict) else None
    return None


def applied_level(index):
    """The first level whose state has applied the pre-block."""
    level = until(lambda: get(f"{ROLLUP}/global/block/head/level"), "the rollup's level")
    while level > 1 and (rollup_number("/index", level - 1) or 0) >= index:
        level -= 1
    return level


def show_path(text, receipt):
    sent = receipt["sent_ms"] / 1000
    index, position = receipt["index"], receipt["position"]

    def at(seconds, line):
        say(f"{seconds:9.3f} s  {line}")

    digest = hashlib.blake2b(text.encode(), digest_size=32).hexdigest()
    say(f'transaction  "{text}"\n             BLAKE2b-256 {digest}')
    at(0, f"submitted to node 1 at {transaction_port(1)}")
    at(receipt["accepted_us"] / 1e6, f"accepted: batch {receipt['batch']} is on disk at node 1")
    at(receipt["certified_us"] / 1e6, "certified: the header that names it has a quorum of signatures")
    at(receipt["committed_us"] / 1e6, f"committed in pre-block {index} (index {index}, position {position})")
    optimistic = until(lambda: time.time() if optimistic_value(f"/blocks/{index}") else None,
                       f"pre-block {index} in the sequencer's optimistic state")
    at(optimistic - sent, f"in the optimistic state at {SEQUENCER}/state/value?path=/blocks/{index}")
    if NETWORK.mode == "reveal":
        until(lambda: (get(f"{FEEDER}/status") or {}).get("last", 0) >= index, f"the pages of pre-block {index}")
        at(time.time() - sent, "its pages are where the rollup node reveals them from")
    when, head, name, first, last = until(
        lambda: posted(r"(scmsg\w+): segment of pre-blocks", index) or posted(r"slot (\d+) with pre-blocks", index),
        f"a message or a slot that carries pre-block {index}")
    if name.startswith("scmsg"):
        at(when - sent, f"posted in message {name} (segment of pre-blocks {first} to {last})")
        level = until(lambda: included_level(name), f"message {name} in a block")
        at(time.time() - sent, f"message included at level {level}")
    else:
        slot = name
        at(when - sent, f"payload published on slot index {slot} (pre-blocks {first} to {last})")
        level = until(lambda: attested_level(int(slot), head), f"slot {slot} is attested")
        at(time.time() - sent, f"attested by the bakers at level {level}: the kernel may read it")
    until(lambda: (rollup_number("/index") or 0) >= index, f"pre-block {index} applied by the kernel")
    applied = time.time() - sent
    at(applied, f"applied by the kernel at level {applied_level(index)}")
    return digest


def compare_states(index, position, digest):
    """What was submitted is where the receipt says, in both states, and the states agree."""
    until(lambda: (get(f"{SEQUENCER}/status") or {}).get("lag_preblocks") == 0, "the rollup has caught up")
    block = rollup_value(f"/blocks/{index}")
    listed = get(f"{SEQUENCER}/blocks/{index}")
    if not block or not listed or position >= len(listed) or listed[position] != digest:
        raise Failure(f"pre-block {index} of the rollup does not hold the transaction at {position}: {listed}")
    if digest not in block:
        raise Failure(f"/blocks/{index} of the rollup does not hold the transaction: {block}")
    say(f"             the rollup's /blocks/{index} holds it at position {position} of {len(listed)}")

    def equal():
        return all(rollup_value(path) == optimistic_value(path) is not None
                   for path in [*PATHS, f"/blocks/{index}"])
    until(equal, "the rollup's state and the optimistic state agree")
    say(f"             rollup and optimistic state agree on {', '.join([*PATHS, f'/blocks/{index}'])}")
    say(f"             (pre-block {rollup_number('/index')} is the last one applied)")
    found = until(lambda: get(f"{OBSERVER}/v1/transactions/{digest}"), "the observer has the transaction")
    if (index, position) not in [(place["preblock"], place["position"]) for place in found["places"]]:
        raise Failure(f"the observer has it elsewhere: {found}")
    say(f"             found by its hash at {OBSERVER}/v1/transactions/{digest}")


def main():
    os.chdir(ROOT)
    keep = os.environ.get("KEEP", "0") not in ("", "0")
    spammer = None
    try:
        NETWORK.start()
    except (LaunchError, OSError) as failure:  # it leaves nothing of its own, and what else runs is not ours to stop
        say(f"demo: FAILED: {failure}")
        return 1
    try:
        say("demo: seven nodes are ready")
        NETWORK.ready_seconds = round(DEADLINE)
        NETWORK.start_service("rollup")
        NETWORK.wait_ready("rollup")
        if NETWORK.mode == "reveal":
            NETWORK.start_service("feeder")
        NETWORK.start_service("sequencer", "--log-level", "debug")
        NETWORK.wait_ready("sequencer")
        say(f"demo: rollup node and sequencer are ready, payload by mode {NETWORK.mode}")
        NETWORK.start_service("observer")
        NETWORK.wait_ready("observer")
        say(f"demo: see it at {OBSERVER}")
        spammer = subprocess.Popen(  # pylint: disable=consider-using-with
            [NETWORK.tool("dsn-spammer"), "--transactions-url", transaction_port(3), "--sleep", "100", "--min-size",
             "64", "--max-size", "512", "--duration", "30s"],
            stdin=subprocess.DEVNULL, stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL)
        text, receipt = submit()
        digest = show_path(text, receipt)
        spammer.terminate()
        spammer.wait()
        compare_states(receipt["index"], receipt["position"], digest)
        if keep:
            NETWORK.start_service("spammer")
        say("demo: done")
        return 0
    except (Failure, LaunchError, OSError) as failure:
        say(f"demo: FAILED: {failure}; logs are in {NETWORK.directory}")
        return 1
    finally:
        if spammer is not None and spammer.poll() is None:
            spammer.kill()
        if not keep:
            NETWORK.processes.stop()
            say("demo: stopped; KEEP=1 make demo leaves it running")
        else:
            say(f"demo: left running: {OBSERVER}, {SEQUENCER} and {ROLLUP}; make kill-dsn stops everything")


if __name__ == "__main__":
    sys.exit(main())

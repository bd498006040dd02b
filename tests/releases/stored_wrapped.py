"""A wrapped kernel with its guest's storage, an outbox message and a transfer that nobody has ordered yet."""

import re

import recorded
import stored_network
from tests.lib import release
from tests.lib.harness import TRANSACTIONS, check, step, until
from tests.lib.wrapped import WrappedRollup, external, listed

# The guest's own /dsn and /kernel are moved by the wrapper, and the long value takes several pieces of a saved state.
SENT = [b"hello", b"w/index\0not DSN's", b"w/dsn/own\0moved", b"w/kernel/own\0moved too", b"w/long\0" + b"x" * 3000,
        b"b", b"t", b"ofirst"]
MOVED = {"/dsn/guest/dsn/own": b"moved", "/dsn/guest/kernel/own": b"moved too"}


def inject_for_version_1(rollup):
    """It has no prefix for a short list. Returns the messages."""
    route, sent = "/local/batcher/injection", [b"A" * 3000, b"B" * 3000]
    for refused in ["61", "62"], [""], [sent[0].hex(), "", sent[1].hex()]:
        rollup.wait_answer(route, 500, "version 1 of the wrapper", refused)
    for messages, status in (sent, "included"), ([b"t"], "unknown"):
        ids = rollup.wait_answer(route, 200, body=[message.hex() for message in messages])
        rollup.wait_answer(f"/local/batcher/queue/{ids[0]}", 200, status)
    return external(*sent, b"t")


def write(stage):
    cluster = stage.new_members(*recorded.FEW_ROUNDS)
    rollup = WrappedRollup(cluster)
    rollup.originate("--bridge-timeout", 25200)
    cluster.start_all("--init", "--bridge-node-url", rollup.url)
    rollup.start_sequencer()
    rollup.wait_ready()
    messages = [rollup.transfer(b"ordered")]
    rollup.expect(messages)
    for message in SENT:
        last = rollup.submit(message)["preblock"]
    rollup.expect(messages := messages + external(*SENT))
    rollup.settle(last)
    rollup.wait(lambda: rollup.figure("saved_index") >= last and rollup.value("/dsn/sent/1"), "all is stored")
    stored_network.stop(rollup.sequencer)
    cluster.terminate(*cluster.members)
    waiting = rollup.transfer(b"waiting")
    stage.remember(storage={path: value.hex() for path, value in rollup.storage().items()}, last=last,
                   messages=[message.hex() for message in messages], waiting=waiting.hex(),
                   sent=rollup.value("/dsn/sent/1").hex())
    level = rollup.level()
    until(lambda: rollup.level() > level + 3, 30, "L1 has finalized the transfer")


def check_version_1(cluster, rollup):
    check(rollup.wait_answer("/v1/rollup", 200)["wrapper_version"] == 1, "the version of the release's wrapper")
    check(rollup.sequencer.log.read_text().count("can lose deposits") == 1, rollup.sequencer.tail())
    rollup.wait_answer("/v1/transactions", 400, "87381 messages; expected at most 1200", b"\1\0x" * 87381)
    check_warnings(cluster, rollup, "version 1, which can lose .*users can corrupt")


def check_warnings(cluster, rollup, words):
    check(len(re.findall(f"WARN .*{words}", rollup.sequencer.log.read_text())) == 1, rollup.sequencer.tail())
    home = cluster.home(1)
    cluster.run_until(lambda done: re.search(f"^WRONG +rollup .* of {words}", done.stdout, re.M),
                      cluster.tool("dsn"), "doctor", "--committee", cluster.committee, "--key", home / "key",
                      "--network-key", home / "network-key", "--data-dir", cluster.data(1), "--bridge-node-url",
                      rollup.url)


def upgrade_ahead_of_l1(rollup, kernel):
    """L1 gets these pre-blocks together, so its old wrapper queues the later ones. Returns the messages."""
    sent = [listed(b"one message", b"for version 1"), rollup.upgrade_message(kernel), b"t", b"queued by either"]
    rollup.start_sequencer("--batcher-url", rollup.feeder_url, "--backlog-levels", 0)  # or a slow run gets 429
    rollup.wait_answer("/v1/rollup", 200)
    for number, message in enumerate(sent):
        answer = rollup.submit(message)
        check(answer["has_read"] is (True if number > 1 and answer["has_run"] else None), f"{number}: {answer}")
        check(answer["dropped"] is (False if number > 1 and answer["has_run"] else None), f"{number}: {answer}")
        rollup.wait_answer(f"/v1/state?path=/count&after={answer['preblock']}", 200)
    for differs in listed(b"short"), b"\x40\0".ljust(66, b"x") * 100:
        status, refusal = rollup.ask("/v1/transactions", differs)
        check(status == 429 and "upgrade is final" in refusal["message"], f"{status} {refusal}")
    rollup.wait(lambda: rollup.figure("saved_index") == answer["preblock"], "the state is saved")
    rollup.start_sequencer()
    rollup.wait(lambda: rollup.wait_answer("/v1/rollup", 200)["wrapper_version"] == 4, "it names today's wrapper")
    answer = rollup.submit(listed(b"t", b"never read"))
    check(answer["has_read"] is (False if answer["has_run"] else None), f"{answer}")
    return external(*sent, b"t")


def to_member(cluster):
    """A list of 257 messages without a zero byte, which an argument cannot have."""
    return (cluster.tool("dsn"), "submit", "--transactions-url", cluster.url(1, TRANSACTIONS), "--level", "committed",
            "--text", ("\1\1" + "x" * 257) * 257)


def upgrade_from_version_2(rollup, kernel):
    """The release's wrapper takes a list first, and nobody admits a long one until L1 has replaced it. Returns the
    messages."""
    cluster, long = rollup.cluster, listed(*[b""] * 257)
    check(rollup.wait_answer("/v1/rollup", 200)["wrapper_version"] == 2, "the version of the release's wrapper")
    check_warnings(cluster, rollup, "version 2, under which users can corrupt")
    rollup.wait_answer("/v1/transactions", 400, "257 messages; expected at most 256", long)
    rollup.wait_answer("/local/batcher/injection", 500, "expected at most 256", [""] * 257)
    cluster.run_until(lambda done: "wrapper has version 2" in done.stdout + done.stderr, *to_member(cluster))
    parts, upgrade = (b"one list", b"of two messages"), rollup.upgrade_message(kernel)
    rollup.start_sequencer("--batcher-url", rollup.feeder_url, "--backlog-levels", 0)  # L1 gets nothing
    rollup.wait_answer("/v1/rollup", 200)
    for message in listed(*parts), upgrade:
        answer = rollup.submit(message)
        check(answer["dropped"] is None, f"{answer}")
    rollup.wait_answer(f"/v1/state?path=/count&after={answer['preblock']}", 200)
    rollup.wait_answer("/v1/transactions", 429, "upgrade is final", long)
    rollup.wait_answer("/local/batcher/injection", 429, "upgrade is final", [""] * 257)
    rollup.submit(listed(*parts))
    rollup.start_sequencer()
    rollup.wait(lambda: rollup.value("/kernel/boot.wasm", "finalized") == kernel.read_bytes(), "the upgrade is final")
    cluster.run_until(lambda done: done.returncode == 0, *to_member(cluster))
    rollup.wait_ready()
    return external(*parts, upgrade, *parts, *[b"x" * 257] * 257)


def upgrade_from_version_3(rollup, kernel):
    """The release's wrapper takes a list first. Returns the messages."""
    check(rollup.wait_answer("/v1/rollup", 200)["wrapper_version"] == 3, "the version of the release's wrapper")
    check_warnings(rollup.cluster, rollup, "version 3, under which users can flood")
    parts, upgrade = (b"one list", b"of two messages"), rollup.upgrade_message(kernel)
    for message in listed(*parts), upgrade:
        rollup.submit(message)
    rollup.wait(lambda: rollup.value("/kernel/boot.wasm", "finalized") == kernel.read_bytes(), "the upgrade is final")
    return external(*parts, upgrade)


UPGRADES = {release.FOURTH: upgrade_ahead_of_l1, release.FIFTH: upgrade_from_version_2,
            release.SIXTH: upgrade_from_version_3}


def check_opens(stage):
    cluster, facts = stage.stored_members(), stage.recall()
    storage = {path: bytes.fromhex(value) for path, value in facts["storage"].items()}
    messages = [bytes.fromhex(message) for message in facts["messages"]]
    rollup = WrappedRollup(cluster)
    rollup.start_node(rollup.preimages / "installer.wasm")
    rollup.start_sequencer()
    rollup.settle(facts["last"])
    check(rollup.storage() == storage, f"the guest has {rollup.storage()}, and had {storage}")
    check(rollup.figure("state_copies_total") == 0, f"the saved state was not used: {rollup.sequencer.tail()}")
    step("without members, the rollup node and the sequencer have the guest's storage")

    def send(*sent):
        for message in sent:
            last = rollup.submit(message)["preblock"]
        messages.extend(external(*sent))
        rollup.expect(messages)
        rollup.settle(last)

    # They report nothing of L1's log, so the transfer goes on waiting.
    cluster.start_all("--retain-for", rollup.url, "--backlog-levels", 0)
    is_version_1 = stage.commit == release.FOURTH
    if is_version_1:
        messages += inject_for_version_1(rollup)
    send(b"under the release's wrapper", b"osecond")
    if is_version_1:
        check_version_1(cluster, rollup)
    level = int.from_bytes(rollup.value("/level"), "little")
    kernel = rollup.wrap(version=2)
    messages += UPGRADES[stage.commit](rollup, kernel)
    check(rollup.submit(listed(b"w/undone\0x", b"@"))["dropped"] is not False, "a list that recurses was kept")
    send(b"under today's wrapper", b"othird")
    check(rollup.value("/undone") is None, "today's wrapper has kept half of a list")
    check(rollup.value("/kernel/boot.wasm") == kernel.read_bytes(), "the upgrade did not install today's wrapper")
    check(int.from_bytes(rollup.value("/level"), "little") >= level, "the guest's level number went back")

    cluster.terminate(*cluster.members)
    cluster.start_all("--bridge-node-url", rollup.url)
    messages.append(bytes.fromhex(facts["waiting"]))
    rollup.expect(messages)
    send(b"end")
    now = rollup.storage() | {path: rollup.value(path) for path in MOVED}
    kept = {path: value for path, value in storage.items() if path not in ("/count", "/level")}
    check(now.items() >= (kept | MOVED | {"/version": b"guest version 2"}).items(), f"the guest has {now}")
    rollup.wait(lambda: rollup.value("/dsn/sent/3"), "the outbox messages are numbered on")
    check(rollup.value("/dsn/sent/1").hex() == facts["sent"], "the first outbox message has another place")
    check(rollup.figure("divergences_total") == 0, rollup.sequencer.tail())
    step("today's wrapper has the storage, the outbox and the waiting transfer")

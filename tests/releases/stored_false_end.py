"""A closed store whose last pre-blocks have no certificates, and are not those of the certified chain."""

import shutil
import tempfile

import recorded
import recorded_chain
import stored_signer
from tests.lib import release
from tests.lib.bond_statements import Key, header
from tests.lib.harness import check, step, until
from tests.lib.signers import wait_line

LEFT_OUT = "network/*.log", "*.saved", "motion-*"
OWN_FILES = LEFT_OUT
PORT_BASE = 10550
PEERS, FORKED = (1, 2, 3), 4
# The member notices a fork only where a fetched run begins, and a run has 4 MiB.
FALSE_PREBLOCKS, TRUE_COUNT, TRUE_BYTES = 30, 96, 60_000


def members(stage):
    stage.own(recorded.take_turn(PORT_BASE))
    return stage.fixed_members("network", PORT_BASE, *recorded.FEW_ROUNDS)


def start_peers(cluster):
    for n in PEERS:
        cluster.start(n)
    cluster.wait_ready(PEERS)


def order_without_certificates(cluster, after):
    """The peers' signers have attested other pre-blocks already. Returns the digests that the fourth member serves."""
    with tempfile.TemporaryDirectory() as folder:
        signers = []
        for n in PEERS:
            key, path = cluster.home(n) / "key", f"{folder}/{n}.socket"
            signers.append(cluster.spawn([cluster.build / release.SIGNER, "--key", key, "--data-dir", f"{folder}/{n}",
                                          "--socket", path], f"signer-{n}"))
            wait_line(signers[-1], "serving on")
            for index in range(after + 1, after + 2 * FALSE_PREBLOCKS):
                stored_signer.attest(path, Key.read(key), header(1, index))
            cluster.start(n, "--key", "", "--signer", path)
        cluster.start(FORKED)
        cluster.wait_ready([FORKED])
        listener = cluster.listen(FORKED)
        listener.reach(cluster.submit([FORKED], "false", "--count", FALSE_PREBLOCKS, "--window", 1).finish()[-1].index)
        digests = [item.digest.hex() for item in listener.stop()]
        check(cluster.value(FORKED, "certified_index") == after, f"{cluster.status(FORKED)}")
        cluster.terminate(*cluster.members)
        for signer in signers:
            signer.kill()
    return digests


def write(stage):
    """The peers go back to a backup, and hand over several times while the fourth member is down."""
    cluster = members(stage)
    cluster.start_all("--init")
    shared = len(recorded_chain.extend(cluster, "shared"))
    cluster.terminate(*cluster.members)
    for n in PEERS:
        shutil.copytree(cluster.data(n), cluster.home(n) / "backup")
    false = order_without_certificates(cluster, shared)
    for n in PEERS:
        shutil.rmtree(cluster.data(n))
        (cluster.home(n) / "backup").rename(cluster.data(n))
    start_peers(cluster)
    cluster.submit([1], "true", "--count", TRUE_COUNT, "--window", 8, size=TRUE_BYTES).finish()
    for _ in range(4):
        cluster.operate("submit", cluster.motion(signers=PEERS))
        cluster.handed_over()
    cluster.start(FORKED)
    until((cluster.data(FORKED) / "meta/CERTIFIED_ONLY").exists, 20, cluster.nodes[FORKED].tail)
    cluster.wait_complete(FORKED)
    digests = recorded_chain.extend(cluster, "last")
    check(digests[shared] != false[shared], "the chain has not forked")
    stage.remember(digests=digests, shared=shared)
    cluster.terminate(*cluster.members)


def check_opens(stage):
    cluster, facts = members(stage), stage.recall()
    (cluster.data(FORKED) / "meta/RANGE").unlink()  # a cache, from which the member could make the mark again
    cluster.start_all()
    recorded_chain.check_continues(cluster, facts["digests"])
    step("the members go on with the certified chain")

    # A member serves uncertified pre-blocks only if nobody has the certified ones. Then only the mark hides them.
    cluster.terminate(*cluster.members)
    [first_run] = cluster.data(FORKED).glob(f"history/{facts['shared'] + 1}-*.run")
    first_run.unlink()
    for n in PEERS:
        for folder in "meta", "batches":  # the first epoch's store
            shutil.rmtree(cluster.data(n) / folder)
    cluster.start_all()
    until(lambda: "missing here: no peer" in cluster.nodes[FORKED].log.read_text(), 60, cluster.nodes[FORKED].tail)
    listener = cluster.listen(FORKED, from_id=facts["shared"])
    listener.reach(facts["shared"] + 1)
    first = listener.stop()[0]
    check(first.id > facts["shared"] + 1, f"the member serves its false pre-block {first.id}")
    step(f"without the certified pre-blocks, the member skips from {facts['shared']} to {first.id}")

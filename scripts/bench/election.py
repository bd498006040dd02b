"""An open election in a benchmark's committee. In each period, the members read 64 bids from a stand-in for L1."""

from scripts.localnet.layout import HTTP, LaunchError
from scripts.localnet.network import Network, run
from scripts.localnet.probes import http_get, poll
from tests.lib import formats
from tests.lib.committee_record import committee_record
from tests.lib.election import L1, MINIMUM_TEZ, entry_of, with_terms
from tests.lib.harness import free_port_base

BIDS = 64
PERIOD_S = 20


def open_election(cluster: Network, l1: L1) -> None:
    """No candidate's node runs, so the members keep dialling them, and the committee keeps its size."""
    motion, port = cluster.directory / "motion", free_port_base(5)

    def operate(word: str, *flags: object) -> None:
        run([cluster.committee_arguments()[0], "committee", word, "--committee", cluster.committee, *flags])

    l1.network = formats.digest(bytes.fromhex(committee_record(cluster.committee))).hex()
    for n in range(BIDS):
        key = formats.public_key(formats.uint(n, 32))
        l1.operations.append((0, key, entry_of(key, formats.uint(BIDS + n, 32), port), MINIMUM_TEZ + n))
    operate("next", "--output", motion, "--quotas", "all:daily=100000GB")
    motion.write_bytes(with_terms(motion.read_bytes(), 1, PERIOD_S))
    for key_file in cluster.directory.glob("*/offline-key"):
        operate("sign", motion, "--offline-key", key_file)
    operate("submit", motion)
    if not poll(lambda: all(has_snapshot(cluster, n) for n in cluster.members), 60):
        raise LaunchError(f"the members do not read L1: {cluster.directory}")


def has_snapshot(cluster: Network, n: int) -> bool:
    metrics = http_get(f"{cluster.url(n, HTTP)}/metrics", 10)[1]
    return "dsn_election_seats 1\n" in metrics and "dsn_election_unable 0\n" in metrics

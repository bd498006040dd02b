"""The payments of a seed, and the ways in which they reach the rollup."""

import collections
import concurrent.futures
import contextlib
import threading

from tests.cluster.lib.harness import check, until
from tests.payments.model import FEES, STEP_LIMIT, Payment

import dsn  # isort: skip

AT_ONCE = 100  # for each sender
TEZ = 1_000_000
WAIT = 600
DELIVERIES = {"once": 85, "after_timeout": 6, "again": 3, "twice_at_once": 4, "forced": 1, "forced_copy": 1}
FAULTS = {"": 96, "trap": 1, "divide": 1, "loop": 1, "recurse": 1}


def draw(random, weights, count):
    """In these shares, so that a small run has each of them too."""
    shares = [name for name, weight in weights.items() for _ in range(weight)]
    return random.sample(shares * (count // len(shares) + 1), count)


def plan(random, senders, receivers, count):
    """In bursts of one sender. The last one is poor: whether its payments succeed depends on their order."""
    payments = []
    for number, fault, delivery in zip(range(count), draw(random, FAULTS, count), draw(random, DELIVERIES, count),
                                       strict=True):
        sender = senders[number // AT_ONCE % len(senders)]
        withdraws = random.random() < 0.02
        mutez = random.randrange(1, 3 * TEZ if sender == senders[-1] else TEZ) + withdraws * TEZ
        to = random.choice(receivers + ([] if withdraws else senders))
        payments.append(Payment(number, sender, "withdraw" if withdraws else "pay", mutez, to, fault, 300, delivery))
    for endless in [payment for payment in payments if payment.fault == "loop"][::2]:
        endless.max_fee += FEES.price(0, STEP_LIMIT)
    return payments


def lane(payment):
    return payment.number // AT_ONCE % 2


class Traffic:
    def __init__(self, network, signers, expires):
        urls = network.urls["observer"], network.urls["sequencer-2"]
        self.node = dsn.bridge.RollupNode(network.urls["rollup"], 60)
        self.signers, self.expires = {signer.address: signer for signer in signers}, expires
        # Two bursts run at a time, each at another URL: a server takes 128 connections from one address.
        self.clients = [dsn.Rollup(*order) for order in (urls, urls[::-1])]
        self.readers = [dsn.Rollup(url) for url in urls]
        self.hasty = dsn.Rollup(urls[0], timeout=0.005)
        self.pools = [concurrent.futures.ThreadPoolExecutor(AT_ONCE) for _ in self.clients]
        self.lock = threading.Lock()
        self.counts = collections.Counter()
        self.futures = []

    def count(self, name):
        with self.lock:
            self.counts[name] += 1

    def start(self, payments):
        self.futures += [self.pools[lane(payment)].submit(self.pay, payment) for payment in payments]

    def pay(self, payment):
        """The payment, its outcome, and the count of its runs that a read found right afterwards."""
        client = self.clients[lane(payment)]
        try:
            payment.transaction = client.sign(self.signers[payment.sender], payment.action(), max_fee=payment.max_fee,
                                              expires=self.expires, wait=WAIT)
            outcome = getattr(self, payment.delivery)(client, payment.transaction)
            check(outcome.hash == dsn.transaction_hash(payment.transaction), f"{payment}: {outcome}")
            return payment, outcome, self.read_runs(client, payment, outcome)
        except Exception:
            self.count("errors")
            raise
        finally:
            self.count("done")

    def read_runs(self, client, payment, outcome):
        """The sequencer that gave the outcome is rarely behind it, so every fourth read goes to a fixed one."""
        path = f"/state/app/runs/{payment.number:016x}"
        if payment.number % 4 == 0 and outcome.kind == "transaction":
            reader = self.readers[payment.number // 4 % 2]
            return reader.state(path, after=outcome.preblock, wait=WAIT).number
        return client.state(path, wait=WAIT).number

    def once(self, client, transaction):
        """A call whose sender cannot pay the fee is not ordered, so it goes through L1."""
        for _ in range(WAIT // 20):
            try:
                return client.send(transaction, wait=20)
            except dsn.Rejected as rejection:
                check(rejection.outcome.cause == "fee", f"refused: {rejection.outcome}")
                break
            except dsn.Error as error:
                check(error.transaction == transaction, f"{error!r} lacks the signed bytes")
                if "(422 " in str(error):
                    break
        self.count("forced after a refusal")
        return self.forced(client, transaction)

    def after_timeout(self, client, transaction):
        try:
            self.hasty.send(transaction, wait=0)
        except dsn.Error as error:
            self.count("timeouts" if isinstance(error, dsn.Unsure) else "refusals")
            transaction = error.transaction
        return self.once(client, transaction)

    def again(self, client, transaction):
        self.once(client, transaction)
        return self.once(client, transaction)

    def twice_at_once(self, client, transaction):
        with concurrent.futures.ThreadPoolExecutor(1) as pool:
            copy = pool.submit(self.once, self.clients[client is self.clients[0]], transaction)
            outcome = self.once(client, transaction)
            copy.result()
        return outcome

    def forced(self, client, transaction):
        """The rollup node may be down, or lose the operation. Another copy does no harm."""
        for _ in range(WAIT // 30):
            with contextlib.suppress(dsn.Error):
                return client.force(transaction, send=self.send_to_l1, wait=30)
        return client.force(transaction, send=self.send_to_l1, wait=WAIT)

    def forced_copy(self, client, transaction):
        self.send_to_l1(client.force_operation(transaction))
        return self.once(client, transaction)

    def send_to_l1(self, operation):
        def is_taken():
            with contextlib.suppress(dsn.Unreachable):
                self.node.send_locally(operation)
                return True

        until(is_taken, 60, "the rollup node takes a forced call")

    def close(self):
        for pool in self.pools:
            pool.shutdown(wait=False, cancel_futures=True)

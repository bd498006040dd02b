"""The payments of a seed, and the ways in which they reach the rollup."""

import collections
import concurrent.futures
import contextlib
import threading

from tests.lib.harness import check, until
from tests.payments.model import FEES, STEP_LIMIT, Payment

import dsn  # isort: skip

AT_ONCE = 100  # for each sender
STRAGGLERS = 20  # a burst starts when at most so many calls of the burst before it are unanswered
TEZ = 1_000_000
ISSUER = "KT1BEqzn5Wx8uJrZNvuS9DVHmLvG9td3fDLi"
# A typical amount of tez and of each token.
UNITS = {None: TEZ, dsn.fa2_token(ISSUER, 0): 1000, dsn.fa2_token(ISSUER, 2**100): 10**30,
         dsn.Ticket(ISSUER, 0).token: 10**18}
TOKENS = [token for token in UNITS if token]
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
        withdraws = random.random() < 0.03
        token = random.choice(TOKENS) if random.random() < 0.4 else None
        amount = random.randrange(1, (3 if sender == senders[-1] else 1) * UNITS[token]) + withdraws * UNITS[token]
        to = random.choice(receivers + ([] if withdraws else senders))
        payments.append(Payment(number, sender, "withdraw" if withdraws else "pay", amount, token, to, fault, 400,
                                delivery))
    for endless in [payment for payment in payments if payment.fault == "loop"][::2]:
        endless.max_fee += FEES.price(0, STEP_LIMIT)
    return payments


def lane(payment):
    return payment.number // AT_ONCE % 2


class Traffic:
    def __init__(self, network, signers, expires, count):
        urls = network.urls["observer"], network.urls["sequencer-2"]
        self.node = dsn.bridge.RollupNode(network.urls["rollup"], 60)
        self.signers, self.expires = {signer.address: signer for signer in signers}, expires
        # Two bursts run at a time, each at another URL: a server takes 128 connections from one address.
        info = dsn.Rollup(*urls).info(WAIT)
        self.clients = [dsn.Rollup(*order, rollup_node_url=network.urls["rollup"], address=info.address,
                                   bridge=info.bridge.contract, any_receiver=True)  # for refunds
                        for order in (urls, urls[::-1])]
        self.readers = [dsn.Rollup(url) for url in urls]
        self.hasty = dsn.Rollup(urls[0], timeout=0.005)
        self.pools = [concurrent.futures.ThreadPoolExecutor(AT_ONCE + STRAGGLERS) for _ in self.clients]
        # The calls of a burst are signed first, and then sent together.
        self.bursts = [threading.Barrier(min(AT_ONCE, count - first)) for first in range(0, count, AT_ONCE)]
        self.lock = threading.Lock()
        self.counts = collections.Counter()
        self.futures = []
        self.deposited = collections.Counter()  # by token
        self.unanswered, self.peaks = collections.Counter(), collections.Counter()  # calls, by burst

    def count(self, name):
        with self.lock:
            self.counts[name] += 1

    @contextlib.contextmanager
    def in_flight(self, burst):
        self.bursts[burst].wait()
        with self.lock:
            self.unanswered[burst] += 1
            self.peaks[burst] = max(self.peaks[burst], self.unanswered[burst])
        yield
        with self.lock:
            self.unanswered[burst] -= 1

    def deposit(self, deposits):
        """Each is (receiver, token, amount). Returns when both clients have seen them all."""
        def send(receiver, token, amount):
            if token:
                return self.clients[0].deposit_token(receiver, token, amount, wait=WAIT)
            return self.clients[0].deposit(receiver, amount, wait=WAIT)

        with concurrent.futures.ThreadPoolExecutor(len(deposits)) as pool:
            last = max(outcome.item for outcome in pool.map(lambda deposit: send(*deposit), deposits))
        self.clients[1].outcome(f"item-{last}", wait=WAIT)
        for _, token, amount in deposits:
            self.deposited[token] += amount

    def start(self, payments):
        self.futures += [self.pools[lane(payment)].submit(self.pay, payment) for payment in payments]

    def pay(self, payment):
        """The payment, its outcome, and the count of its runs that a read found right afterwards."""
        client = self.clients[lane(payment)]
        try:
            payment.transaction = client.sign(self.signers[payment.sender], payment.action(), max_fee=payment.max_fee,
                                              expires=self.expires, wait=WAIT)
            with self.in_flight(payment.number // AT_ONCE):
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
        for _ in range(WAIT // 10):
            try:
                return client.send(transaction, wait=10)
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

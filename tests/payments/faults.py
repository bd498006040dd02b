"""The faults of the seeded payments test other than kills, and the users who sign again during them."""

import contextlib
import time

from tests.lib.harness import step, until
from tests.lib.namespaces import NotPermitted
from tests.lib.release import skip
from tests.payments.disks import Disks
from tests.lib.payments_network import MEMBERS, SEQUENCERS
from tests.payments.second_signatures import ADMITTED_SECONDS, Users

USERS = 32
STALLED_WAYS = ["stalled", "stalled", "stalled", "late_and_relayed", "late_and_relayed", "overdraft", "overdraft"]
STALL_SECONDS = ADMITTED_SECONDS + 5


class NoFaults:
    def fund_users(self, traffic, first_number):
        pass

    def plan(self, turns):
        pass

    def strike(self, turn):
        pass

    def quiet_l1(self):
        return contextlib.nullcontext()

    def end(self):
        pass

    def finish(self):
        return []

    def check(self, final, model):
        return 0

    def close(self):
        pass


class Faults:
    """A turn lasts from the start of some payments to the kill that follows them."""

    def __init__(self, network, rng):
        self.network, self.rng = network, rng
        try:
            self.disks = Disks([network.directory / name for name in SEQUENCERS])
        except NotPermitted as refusal:
            skip(f"{refusal}; --kills-only needs no mount namespace")
        self.reorganisations = f"reorg=15%:2,seed={rng.randrange(1 << 31)}"
        self.full_disk = contextlib.ExitStack()
        self.users, self.turns, self.by_turn = None, 0, {}

    def fund_users(self, traffic, first_number):
        self.users = Users(traffic, self.rng, first_number, USERS)
        traffic.deposit(self.users.funds())

    def plan(self, turns):
        self.turns = turns
        self.by_turn = dict(zip(self.rng.sample(range(1, turns + 1), 3), ["stall", *SEQUENCERS], strict=True))
        self.network.set_l1_faults(self.reorganisations)

    def strike(self, turn):
        self.full_disk.close()
        fault = self.by_turn.get(turn)
        if fault == "stall":
            self.stall()
        elif fault:
            self.full_disk.enter_context(self.disks.full(self.network.directory / fault))
            step(f"the disk of {fault} is full")
        spread = USERS - len(STALLED_WAYS)
        for _ in range(turn * spread // self.turns - (turn - 1) * spread // self.turns):
            self.users.start()

    def stall(self):
        """The kernel's clock stops while the wall clock passes the calls' expiry."""
        members = self.rng.sample(MEMBERS, 2)
        with self.network.paused(members):
            for way in STALLED_WAYS:
                self.users.start(way)
            end = time.time() + STALL_SECONDS
            until(lambda: self.network.check_alive() or time.time() > end, 2 * STALL_SECONDS, "the end of the stall")
        step(f"{' and '.join(members)} paused for {STALL_SECONDS} s")

    @contextlib.contextmanager
    def quiet_l1(self):
        """For operations that must arrive."""
        self.network.set_l1_faults("")
        yield
        self.network.set_l1_faults(self.reorganisations)

    def end(self):
        self.full_disk.close()
        self.network.set_l1_faults("")

    def finish(self):
        """The users' calls."""
        return self.users.finish()

    def check(self, final, model):
        """Returns the mutez of the users' deposits that no reorganisation dropped."""
        self.users.check(model)
        return self.users.check_deposits(final)

    def close(self):
        if self.users:
            self.users.close()
        self.disks.close()

"""The explorer in Chromium, with Octez' rollup node behind it."""

import contextlib

from payments import WAIT, new_signer, start

from tests.lib.explorer_visit import Visit
from tests.lib.webdriver import Browser
from tests.lib.harness import check, free_port_base, step
from tests.lib.observer import Observer


def explorer(world):
    """The explorer follows a withdrawal until it is paid, and the receiver can then claim it."""
    rollup, send = start(world)
    l1, signer = world.l1, new_signer(world.l1, "ed25519")
    observer = Observer(world.cluster, "observer", free_port_base(1), "--sequencer-url", *world.sequencers)
    check(rollup.deposit(signer.address, 5 * 10**6, source=l1.user, send=send, wait=WAIT).ok, "the deposit failed")
    with contextlib.closing(Browser(world.directory, free_port_base(1))) as browser:
        visit = Visit(browser, f"http://127.0.0.1:{observer.port}", world.directory)
        rollup.send(rollup.sign(signer, f"withdraw 2 tez to {l1.user}", max_fee=1000), WAIT)
        visit.open("outcome/withdrawal-1", "2 tez")
        states = {}

        def is_paid():
            states[state := visit.sees("#payout .status")] = True
            return "Paid" in state

        l1.wait(is_paid, lambda: f"the withdrawal is paid: {list(states)}", levels=60)
        visit.keep("paid")
    check("Pending" in states and "Expired" not in states, f"the page has shown {list(states)}")
    before = l1.balance(l1.user)
    rollup.claim(l1.user, send=send)
    check(l1.balance(l1.user) > before + 1.9e6, "the claim pays 2 tez")
    step(f"the page has shown: {', '.join(filter(None, states))}")

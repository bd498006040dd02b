"""The wrapper's limit of frames, in Octez' interpreter."""

from guest import Guest
from guest_commands import call, store_job, write
from tests.lib.harness import check

SILENT_FRAMES = 59930  # above those that write
WRITING_FRAMES = 20


def wrapped_frames(world):
    """A transfer nests 59,950 calls and writes in the last ones. An endless recursion is stopped by the wrapper."""
    world.prepare("inbox")
    guest = Guest(world, steps=10**8)
    guest.originate_forwarder()

    def transfer(what, writing_frames, **added):
        """Wasmer's stack is too small for it, so there is one fallback."""
        guest.submit([store_job("NEST_AT_TRANSFER", writing_frames, SILENT_FRAMES)])
        items = guest.node.number("/dsn/log") + 1
        with guest.expecting(what, fallbacks=1, **added):
            guest.transfer()
            world.l1.wait(lambda: guest.progress("items") == items, "the guest finishes the transfer", levels=100)
        names = [path for path in guest.storage() if len(path) == 240]
        check(len(names) == WRITING_FRAMES, f"{what}: the guest has {len(names)} names, expected {WRITING_FRAMES}")

    transfer(f"a transfer with {SILENT_FRAMES + WRITING_FRAMES} frames", WRITING_FRAMES, transfers=1)
    # Octez' own limit would stop the rollup for good.
    transfer("a transfer with an endless recursion", 2**32 - 1, traps=1, undone=2, dropped_items=1)
    guest.submit([call("DELETE", "/job"), write("/later")])
    guest.compare()

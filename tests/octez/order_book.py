"""examples/order-book on Octez: timers, Rust's heap, and a migration."""

import os
import pathlib
import shutil
import subprocess
from collections.abc import Callable

from deployment import Deployment
from payments import WAIT, new_signer, sender
from tests.lib.harness import check, step
from tests.lib.order_book import TOKEN, copy_example, follow_guide
from tests.lib.sandbox import get

import dsn  # isort: skip

LASTING_ORDERS = 5


def build_kernels(world: Deployment) -> tuple[pathlib.Path, pathlib.Path]:
    (folder := world.directory / "application").mkdir()

    def make(name: str) -> pathlib.Path:
        environment = os.environ | {"BUILD": str(world.build)}
        done = subprocess.run(["make"], cwd=folder, env=environment, capture_output=True, text=True, check=False)
        check(done.returncode == 0, done.stdout + done.stderr)
        return pathlib.Path(shutil.copy(folder / "build/kernel.wasm", folder / name))

    copy_example(folder)
    old = make("old.wasm")
    follow_guide(folder)
    return old, make("new.wasm")


def expire_and_compare(world: Deployment, rollup: dsn.Rollup, signer: dsn.TezosSigner) -> None:
    """Nobody sends anything after this order, so only the sequencer's wake-up can make it expire."""
    url = next(iter(world.sequencers))

    def expired() -> list[str]:
        return [each["id"] for each in get(url + "/v1/outcomes?event=expired")["outcomes"]]

    before = expired()
    check(rollup.call(signer, f"buy 1 of {TOKEN} at 0.1 tez for 2 s", wait=WAIT).ok, "the order failed")
    world.l1.wait(lambda: len(expired()) > len(before), "the order expires")
    (timer,) = set(expired()) - set(before)
    check(rollup.outcome(timer, final=True, wait=WAIT).ok, "the timer failed on Octez")
    real = world.node.tree("/state") | world.node.tree("/tables")
    for path, value in real.items():
        check(rollup.state(path).value == bytes.fromhex(value), f"{path} is {value} on Octez")
    check(get(url + "/status")["divergences_total"] == 0, "the optimistic state diverged")
    step(f"an order expired on the idle rollup; {len(real)} values equal the sequencer's")


def rehearse(world: Deployment, kernel: pathlib.Path) -> None:
    said = world.cluster.run(world.cluster.tool("dsn"), "upgrade", "rehearse", "--kernel", kernel, "--rollup-node-url",
                             world.url, seconds=600).stdout
    rows = ["orders", str(LASTING_ORDERS), str(LASTING_ORDERS)]
    check(rows in [line.split() for line in said.splitlines()] and "layout 0 becomes 1; calls: 3," in said, said)
    step(f"a rehearsal on the state of Octez' rollup node:\n{said}")


def run_order_book(world: Deployment, upgrade_to: Callable[[Deployment, pathlib.Path], None]) -> None:
    old, new = build_kernels(world)
    world.prepare("inbox")
    contract = world.operator.run("deploy_bridge").split()[-1]
    world.originate("--application", "own", "--bridge", contract, "--bridge-timeout", 1, installer=True, kernel=old)
    world.start(member_flags=("--bridge-node-url", world.url), sequencer_flags=("--next-kernel", new))
    rollup = world.client()
    signer = new_signer(world.l1, "ed25519")
    deposited = rollup.deposit(signer.address, 5 * 10**6, source=world.l1.user, send=sender(world), wait=WAIT)
    check(deposited.ok, "the deposit failed")
    for _ in range(LASTING_ORDERS):
        check(rollup.call(signer, f"buy 1 of {TOKEN} at 0.1 tez for 3600 s", wait=WAIT).ok, "the order failed")
    expire_and_compare(world, rollup, signer)

    rehearse(world, new)
    upgrade_to(world, new)
    layout = bytes.fromhex(world.node.value("/state/layout"))
    check(layout[:8] == bytes([1, 0, 0, 0, 3, 0, 0, 0]), f"expected layout 1 after three calls: {layout.hex()}")
    check(world.node.value("/state/app/note") == b"[1, 2, 3, 4, 5]".hex(), "the migration did not see every order")
    check(world.node.tree("/state/tables/old_orders") == {}, "the old table was not dropped")
    step("the new kernel migrated the orders in three calls")
    check(rollup.call(signer, "cancel 3", wait=WAIT).ok, "an order from before the upgrade cannot be cancelled")
    expire_and_compare(world, rollup, signer)

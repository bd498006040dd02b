"""A migration of examples/payments destroys the balances and then fails, under traffic, on Octez or on dsn-rollup."""

import pathlib
from collections.abc import Callable
from typing import Any

from tests.lib.harness import check, step
from tests.lib.payments_upgrade import APPLICATION, TEZ, WAIT, Holding, Users

import dsn  # isort: skip

ROOT = pathlib.Path(__file__).resolve().parents[2]
DEFINITION = "const struct application application = {"
MIGRATION = """#include "rollup-kernel/application/migration.h"

static bool migrate(struct dsn_migration *migration)
{
    dsn_require(migration->call < 2, "on purpose");
    dsn_table_drop(migration->call == 0 ? &balances : &holdings);
    return false;
}
"""
FAILURE = "failed, and the previous kernel runs: its migration from layout 0 failed: on purpose"


def build_failing_kernel(cluster: Any) -> pathlib.Path:
    directory = pathlib.Path(cluster.directory)
    source, kernel = directory / "failing.c", directory / "failing.wasm"
    text = (ROOT / APPLICATION / "application.c").read_text()
    source.write_text(text.replace(DEFINITION, f"{MIGRATION}{DEFINITION} .layout = 1, .migrate = migrate,"))
    cluster.run("env", f"APPLICATION={source}", ROOT / "scripts/build_kernel.sh", kernel,
                cluster.build / "rollup-kernel/libsodium", seconds=600)
    check("\nlayout: 1\n" in cluster.run(cluster.tool("dsn"), "kernel", "info", kernel).stdout, "no layout is shown")
    return kernel


class TableUsers(Users):
    """Their rollup has had tables from its start."""

    def check_balances(self, unmoved: set[Holding]) -> None:
        super().check_balances(set())


def rehearse_failure(users: TableUsers, cluster: Any, kernel: pathlib.Path) -> None:
    said = cluster.run(cluster.tool("dsn"), "upgrade", "rehearse", "--kernel", kernel, "--rollup-node-url",
                       users.node_url, code=2, seconds=600).stderr
    check("the new kernel fails its trial: its migration from layout 0 failed: on purpose" in said, said)
    step("a rehearsal on the rollup node's state finds the same failure")


def fail_under_traffic(users: TableUsers, cluster: Any, upgrade: Callable[[], None]) -> None:
    def stored(path: str) -> Any:
        return dsn.NodeReader(users.node_url).state(path).value

    kernel = stored("/kernel/boot.wasm")
    users.trade_during(upgrade)
    check(stored("/kernel/boot.wasm") == kernel, "the old kernel is not back")
    check(stored("/fault/undone") == users.rollup.state("/fault/undone").value, "the sequencer has another reason")
    said = cluster.run(cluster.tool("dsn"), "upgrade", "status", "--rollup-node-url", users.node_url, code=2).stdout
    check(FAILURE in said, said)
    users.repeat_calls(cluster)

    call = users.rollup.sign(users.idle, f"withdraw 4 tez to {users.idle.address}", max_fee=1000, expires=dsn.NEVER)
    left = users.rollup.force(call, send=users.send, wait=WAIT)
    final = users.rollup.outcome(left.id, final=True, wait=WAIT)
    check([each.amount for each in final.withdrawals] == [4 * TEZ], f"the exit: {final}")
    step("the old kernel is back with every balance, and a forced exit is final")

"""examples/evm crosses the migration from protocol 026 to 027."""

import contextlib

from examples.evm.tests import evm as example
from examples.evm.tests.evm import ADDRESSES, TEZ, WITHDRAWALS
from examples.evm.tests.loads import TZA_ACCOUNT
from examples.evm.tests.octez import Users, start_with_bridge
from tests.lib.harness import check, step
from tests.lib.sandbox import COMMITMENT_LEVELS, NEXT_PROTOCOL
from tests.octez.deployment import Deployment

LEVELS_BEFORE = 8


def evm_migration(world: Deployment) -> None:
    """The EVM example crosses from protocol 026 to 027. A tza account deposits, and only then gets withdrawals."""
    world.l1.use_next_octez()
    contract, l1 = start_with_bridge(world), world.l1
    with contextlib.closing(example.Project(world.directory / "project")) as project:
        users = Users(world, project, contract)

        def order(receiver: str) -> str:
            return str(project.run("cast", "calldata", "withdraw(string)", receiver))

        def expect_refusal(receiver: str) -> None:
            call = {"from": ADDRESSES[0], "to": WITHDRAWALS, "data": order(receiver), "value": hex(TEZ)}
            answer = users.rpc.ask("eth_call", call, "latest")
            check("first deposit from one" in str(answer), f"a withdrawal to {receiver} gives {answer}")

        users.deposit(ADDRESSES[0], 100)
        expect_refusal(TZA_ACCOUNT)
        early, _ = l1.new_key("receiver")
        last = l1.schedule_migration(LEVELS_BEFORE)
        users.send(WITHDRAWALS, order(early), 7 * TEZ)
        check(l1.level() < last, "the withdrawal came after the migration")
        l1.wait(lambda: l1.level() > last + 1, "protocol 027 begins", 3 * LEVELS_BEFORE)
        check(l1.block("protocols")["protocol"] == NEXT_PROTOCOL, "L1 has not migrated")
        check(l1.balance(early) == 0, "L1 has paid the withdrawal under 026")

        keyring = l1.new_tza_account("keyring", 100)
        expect_refusal(keyring)
        users.deposit(ADDRESSES[1], 5, source="keyring")
        owned = l1.balance(keyring)
        users.send(WITHDRAWALS, order(keyring), 3 * TEZ)
        users.send(WITHDRAWALS, order(TZA_ACCOUNT), 2 * TEZ)  # nobody has initialized it
        users.compare("a tza account has deposited")

    expected = {early: 7 * 10**6, keyring: owned + 3 * 10**6, TZA_ACCOUNT: 2 * 10**6, contract: 93 * 10**6}
    l1.wait(lambda: {address: l1.balance(address) for address in expected} == expected,
            f"L1 has the balances {expected}", 6 * COMMITMENT_LEVELS)
    step("L1 has paid a withdrawal from before the migration, and two to tza accounts")

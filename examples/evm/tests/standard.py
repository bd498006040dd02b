"""scripts/standard-contracts.sh, on a chain whose setup has not funded the senders."""

from examples.evm.tests import evm
from examples.evm.tests.evm import ADDRESSES, KEYS
from tests.lib.harness import check, step

SCRIPT = evm.EXAMPLE / "scripts/standard-contracts.sh"
CREATE2, MULTICALL3, SAFE_FACTORY = CONTRACTS = (
    "0x4e59b44847b379578588920cA78FbF26c0B4956C", "0xcA11bde05977b3631167028862bE2a173976CA11",
    "0x914d7Fec6aaC8cd542e72Bca78B30650d45643d7")


def unavailable(folder):
    """Variables with which `make run` finds no package, and so starts without these contracts."""
    folder.mkdir()
    return {"PACKAGE_CACHE": str(folder), "npm_config_cache": str(folder), "npm_config_offline": "true"}


def check_contracts(project, rpc):
    """Both factories create at the address that CREATE2 gives, and Multicall3 answers."""
    salt, code = "0x" + evm.word(7), "0x60015ff3"
    for factory in CREATE2, SAFE_FACTORY:
        wanted = project.run("cast", "create2", "--deployer", factory, "--salt", salt, "--init-code", code)
        made = rpc("eth_call", {"to": factory, "data": salt + code[2:]}, "latest")
        check(len(made) == 42 and made in wanted.lower(), f"{factory} makes {made}, and cast says {wanted}")
    balance = project.run("cast", "call", "--rpc-url", rpc.url, MULTICALL3, "getEthBalance(address)", ADDRESSES[4])
    check(int(balance, 16) == rpc.balance(ADDRESSES[4]), f"Multicall3 answers {balance}")


def standard(story):
    project, rpc = story.project, story.rpc

    def expect_problems(text, count, *wallet):
        lines = project.run(SCRIPT, rpc.url, *wallet, fails=True).splitlines()
        check([text in line for line in lines] == [True] * count, f"expected {count} times {text!r}: {lines}")

    expect_problems("0000000000000000 wei; deposit them", 3)
    before, wallet = rpc.balance(ADDRESSES[3]), ("--private-key", KEYS[3])
    expect_problems("only replay-protected", 2, *wallet)
    rpc.start("--empty-blocks", 0, "--rpc.allow-unprotected-txs")
    check(project.run(SCRIPT, rpc.url, *wallet) == "", "the script is not silent")
    check_contracts(project, rpc)
    height, spent = rpc.height(), before - rpc.balance(ADDRESSES[3])
    project.run(SCRIPT, rpc.url, *wallet)
    check(rpc.height() == height and spent // 10**16 == 12, f"a second run sent something, or {spent} wei were spent")
    step("a key pays 0.12 tez once for the standard contracts, also if the first attempt fails")

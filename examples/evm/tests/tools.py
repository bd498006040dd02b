"""Foundry and Hardhat on the example, with no setting but the URL, a key and the EVM version."""

import json
import re
import shutil

from examples.evm.tests import evm
from examples.evm.tests.evm import ADDRESSES, KEYS
from tests.lib.harness import check, step


def foundry(world):
    """forge script deploys a token and an NFT, and cast uses them."""
    project = world.connect()
    url, (owner, friend) = project.variables["ETH_RPC_URL"], ADDRESSES[:2]
    said = project.run("forge", "script", "script/Deploy.s.sol:Deploy", "--rpc-url", url, "--broadcast",
                       "--private-key", KEYS[0])
    check("ONCHAIN EXECUTION COMPLETE & SUCCESSFUL" in said, said)
    token, nft = (re.search(rf"contract {name} (0x\w+)", said)[1] for name in ("Token", "Collectible"))
    step("forge script has deployed both")

    def expect(wanted, *words, **options):
        said = project.run("cast", *words, **options)
        check(wanted.lower() in said.lower(), f"cast {words} printed {said!r}, without {wanted!r}")

    def send(*words):
        receipt = json.loads(project.run("cast", "send", "--json", "--private-key", KEYS[1], *words))
        return receipt["transactionHash"], receipt["status"] == "0x1"

    expect(friend, "call", nft, "ownerOf(uint256)(address)", 1)
    paid, succeeded = send(token, "transfer(address,uint256)", owner, "1ether")
    check(succeeded, "the transfer failed")
    expect(str(99 * 10**18), "call", token, "balanceOf(address)(uint256)", friend)
    expect(paid, "logs", "--from-block", 0, "--address", token, "Transfer(address indexed,address indexed,uint256)",
           friend)
    expect("Transaction successfully executed", "run", paid)
    check(send("--legacy", nft, "transferFrom(address,address,uint256)", friend, owner, 1)[1], "the NFT stayed")
    expect(owner, "call", nft, "ownerOf(uint256)(address)", 1)

    mint = nft, "mint(address,uint256)", friend, 2
    expect("only the creator mints", "send", "--private-key", KEYS[1], *mint, fails=True)
    failed, succeeded = send("--gas-limit", 100_000, *mint)
    check(not succeeded, "anybody can mint")
    expect("only the creator mints", "receipt", failed)


def hardhat(world):
    """Ignition deploys a token and an NFT, and a Hardhat script uses them."""
    project = world.connect()
    folder = shutil.copytree(evm.HERE / "hardhat", project.folder / "hardhat")
    shutil.copytree(evm.EXAMPLE / "contracts/src", folder / "contracts")
    shutil.copy(project.folder / "package.json", folder)
    (folder / "node_modules").symlink_to(project.folder / "node_modules")
    # The variable answers Ignition's question whether to deploy.
    said = project.run("hardhat", "ignition", "deploy", "ignition/modules/Both.cjs", "--network", "dsn",
                       within="hardhat", HARDHAT_IGNITION_CONFIRM_DEPLOYMENT="yes")
    check("successfully deployed" in said, said)
    step("Ignition has deployed both")
    project.run("hardhat", "run", "use.cjs", "--network", "dsn", within="hardhat")

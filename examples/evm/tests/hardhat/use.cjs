// Uses what Ignition has deployed, and deploys once more without it.
const assert = require('node:assert/strict');
const {ethers} = require('hardhat');
const addresses = require('./ignition/deployments/chain-1337/deployed_addresses.json');

async function main() {
  const [owner, friend] = await ethers.getSigners();
  const token = await ethers.getContractAt('Token', addresses['Both#Token'], friend);
  const nft = await ethers.getContractAt('Collectible', addresses['Both#Collectible'], friend);
  await (await token.transfer(owner, 2)).wait();
  assert.equal(await token.balanceOf(friend), 3n);
  await (await nft.transferFrom(friend, owner, 7)).wait();
  assert.equal(await nft.ownerOf(7), owner.address);
  await assert.rejects(nft.mint(friend, 8), /only the creator mints/);

  const second = await (await ethers.deployContract('Token')).waitForDeployment();
  assert.equal(await second.balanceOf(owner), ethers.parseEther('1000000'));
}

main();

// viem and ethers, with their defaults, deploy and use the token and the NFT.
import assert from 'node:assert/strict';
import test from 'node:test';
import {setTimeout} from 'node:timers/promises';
import * as ethers from 'ethers';
import * as viem from 'viem';
import {privateKeyToAccount} from 'viem/accounts';
import {localhost} from 'viem/chains';
import {KEYS, URL, artifact, until} from './common.mjs';

const WS_URL = URL.replace('http', 'ws');

test('viem', async () => {
  const [owner, friend] = KEYS.slice(1).map((key) => privateKeyToAccount(key));
  const client = viem.createWalletClient({account: owner, chain: localhost, transport: viem.http(URL)})
    .extend(viem.publicActions);
  const mined = async (hash) => {
    const receipt = await client.waitForTransactionReceipt({hash: await hash});
    assert.equal(receipt.status, 'success');
    return receipt;
  };
  const deploy = async (name) => {
    const {contractAddress} = await mined(client.deployContract(artifact(name)));
    return viem.getContract({address: contractAddress, abi: artifact(name).abi, client});
  };
  const token = await deploy('Token');
  const nft = await deploy('Collectible');

  const {logs} = await mined(token.write.transfer([friend.address, 5n]));
  assert.deepEqual(viem.parseEventLogs({abi: token.abi, logs})[0].args, {from: owner.address, to: friend.address, value: 5n});
  assert.equal(await token.read.balanceOf([friend.address]), 5n);
  const minted = await client.writeContractSync({...artifact('Collectible'), address: nft.address, functionName: 'mint',
    args: [owner.address, 7n]});
  assert.equal(minted.status, 'success');
  await mined(nft.write.safeTransferFrom([owner.address, friend.address, 7n]));
  assert.equal(await nft.read.ownerOf([7n]), friend.address);
  assert.equal((await nft.getEvents.Transfer({tokenId: 7n}, {fromBlock: minted.blockNumber})).length, 2);

  await assert.rejects(nft.write.mint([friend.address, 8n], {account: friend}), /only the creator mints/);
  await assert.rejects(token.write.transfer([owner.address, 6n], {account: friend}), /ERC20InsufficientBalance/);
  await assert.rejects(nft.read.ownerOf([8n]), /ERC721NonexistentToken/);
});

test('ethers', async (t) => {
  const provider = new ethers.JsonRpcProvider(URL);
  const socket = new ethers.WebSocketProvider(WS_URL);
  t.after(() => Promise.all([provider.destroy(), socket.destroy()]));
  const [owner, friend] = KEYS.slice(3).map((key) => new ethers.Wallet(key, provider));
  const deploy = async (name) => {
    const {abi, bytecode} = artifact(name);
    return (await new ethers.ContractFactory(abi, bytecode, owner).deploy()).waitForDeployment();
  };
  const token = await deploy('Token');
  const nft = await deploy('Collectible');

  const heard = [];
  await token.connect(socket).on(token.filters.Transfer(null, friend.address), ({args}) => heard.push(args.value));
  await socket.getBlockNumber();
  const receipt = await (await token.transfer(friend, 5n)).wait(3);
  assert.equal(receipt.logs[0].args.value, 5n);
  assert.equal(await token.balanceOf(friend), 5n);
  await until(() => heard.length, 'the subscription has the event');
  assert.deepEqual(heard, [5n]);
  await (await nft.mint(friend, 7n)).wait();
  assert.equal(await nft.ownerOf(7n), friend.address);
  assert.equal((await nft.queryFilter('Transfer')).length, 1);

  // ethers repeats a nonce for 250 ms, which is longer than a transaction takes.
  const sent = [];
  for (let i = 0; i < 5; i++) {
    sent.push(await token.transfer(friend, 1n));
    await setTimeout(0); // on a busy machine, Node can read the answer before it runs ethers' overdue timer
  }
  await sent.at(-1).wait();
  assert.equal(await token.balanceOf(friend), 10n);

  await assert.rejects(nft.connect(friend).mint(friend, 8n), {reason: 'only the creator mints'});
  await assert.rejects(token.connect(friend).transfer.staticCall(owner, 11n), /ERC20InsufficientBalance/);
});

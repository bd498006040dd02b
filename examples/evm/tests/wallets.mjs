// What wallets and bundlers rely on: estimate times price bounds the cost, and a call with enough gas succeeds.
import assert from 'node:assert/strict';
import fs from 'node:fs';
import test from 'node:test';
import * as ethers from 'ethers';
import * as viem from 'viem';
import {entryPoint07Abi, getUserOperationHash, toPackedUserOperation} from 'viem/account-abstraction';
import {localhost} from 'viem/chains';
import {CHAIN_ID, Chain, Sender, URL, artifact} from './common.mjs';

const {concat, encodeFunctionData, numberToHex, pad, parseEther, parseGwei, size} = viem;
const NOBODY = pad('0xdead', {size: 20});
const WITHDRAWALS = '0xff00000000000000000000000000000000000001';
const chain = new Chain(URL);
const balanceOf = async (address) => BigInt(await chain.call('eth_getBalance', address, 'latest'));
const clientOf = ({account}) => viem.createWalletClient({account, chain: localhost, transport: viem.http(URL), pollingInterval: 100})
  .extend(viem.publicActions);

/** `send` gets the balance, and returns the hash and the fee that it has left room for. */
async function sendsEverything(name, send) {
  const sender = await chain.sender(name);
  const {hash, fee} = await send(sender, await balanceOf(sender.address));
  const receipt = await chain.receipt(hash);
  assert.deepEqual([receipt.status, receipt.l1Fee], ['0x1', '0x0']);
  assert.equal(await balanceOf(sender.address), fee - BigInt(receipt.gasUsed) * BigInt(receipt.effectiveGasPrice));
}

test('"Max" with ethers', (t) => sendsEverything('ethers max', async (sender, balance) => {
  const provider = new ethers.JsonRpcProvider(URL);
  t.after(() => provider.destroy());
  const wallet = new ethers.Wallet(sender.key, provider);
  const {maxFeePerGas, maxPriorityFeePerGas} = await provider.getFeeData();
  const gasLimit = await wallet.estimateGas({to: NOBODY});
  const fee = gasLimit * maxFeePerGas;
  const {hash} = await wallet.sendTransaction({to: NOBODY, value: balance - fee, gasLimit, maxFeePerGas, maxPriorityFeePerGas});
  return {hash, fee};
}));

for (const type of ['eip1559', 'legacy']) {
  test(`"Max" with viem, as ${type}`, () => sendsEverything(`viem max ${type}`, async (sender, balance) => {
    const client = clientOf(sender);
    const prices = type === 'legacy' ? {gasPrice: await client.getGasPrice()} : await client.estimateFeesPerGas();
    const gas = await client.estimateGas({to: NOBODY, value: 1n, prepare: false});
    const fee = gas * (prices.gasPrice ?? prices.maxFeePerGas);
    return {hash: await client.sendTransaction({to: NOBODY, value: balance - fee, gas, ...prices}), fee};
  }));
}

/** Creation code that calls ecAdd with a point off the curve and 1,500,000 gas, and returns whether the identity works then. */
const AFTER_A_FAILURE = '0x60015f525f5f60805f60066216e360fa505f5f60205f6004611000fa5f5260205ff3';

/** Calls ecrecover 600 times, and returns how many calls succeeded. */
const MANY_RECOVERIES = concat(['0x60015f52601b602052600160405260016060525f', ...Array(600).fill('0x5f5f60805f60015afa01'), '0x5f5260205ff3']);

test('precompiles share no budget', async () => {
  const sender = await chain.sender('precompiles');
  for (const [data, result] of [[AFTER_A_FAILURE, 1], [MANY_RECOVERIES, 600]]) {
    assert.equal(await chain.number('eth_call', {data}, 'latest'), result);
    const {contractAddress} = await chain.send(sender.sign({data, gas: 16_000_000n}));
    assert.equal(await chain.number('eth_getCode', contractAddress, 'latest'), result);
  }
});

test('too many slow precompiles fail the whole transaction, and never only a later call', async () => {
  const sender = await chain.sender('slow');
  const {abi, bytecode} = artifact('Workload');
  const p256verify = '0x5b5f5f5f5f6101005afa505f56';
  const deploy = async (data) => (await chain.send(sender.sign({data}))).contractAddress;
  const [to, looping] = [await deploy(bytecode), await deploy(concat([numberToHex(0x6000 + size(p256verify)), '0x8060095f395ff3', p256verify]))];
  for (const [gas, status] of [[500_000n, '0x1'], [10_000_000n, '0x0']]) {
    const data = encodeFunctionData({abi, functionName: 'relay', args: [2n, looping, gas, '0x', false]});
    assert.equal((await chain.send(sender.sign({to, data, gas: 12_000_000n, maxFeePerGas: parseGwei('50')}))).status, status);
  }
});

test('an account delegates its code with viem, and still sends transactions', async () => {
  const client = clientOf(await chain.sender('delegating'));
  const mined = async (hash) => client.waitForTransactionReceipt({hash: await hash});
  const {abi, bytecode} = artifact('Workload');
  const {contractAddress} = await mined(client.deployContract({abi, bytecode}));
  const {address} = client.account;
  const authorizationList = [await client.signAuthorization({contractAddress, executor: 'self'})];
  const first = await mined(client.writeContract({abi, address, functionName: 'store', args: [1n, 5n], authorizationList}));
  const second = await mined(client.writeContract({abi, address, functionName: 'store', args: [2n, 6n]}));
  assert.deepEqual([first.type, first.status, second.status], ['eip7702', 'success', 'success']);
  assert.equal(await client.getCode({address}), concat(['0xef0100', contractAddress]));
  assert.deepEqual(await Promise.all(['0x1', '0x2'].map((slot) => chain.number('eth_getStorageAt', address, slot, 'latest'))), [5, 6]);
  const {authorizationList: [listed]} = await client.getTransaction({hash: first.transactionHash});
  assert.deepEqual([listed.address, listed.nonce], [contractAddress, authorizationList[0].nonce]);
});

test('an ERC-4337 bundler', async (t) => {
  const bundler = clientOf(await chain.sender('bundler'));
  const mined = async (hash) => {
    const receipt = await bundler.waitForTransactionReceipt({hash: await hash});
    assert.equal(receipt.status, 'success');
    return receipt;
  };
  const published = (name) => JSON.parse(fs.readFileSync(`${process.env.ENTRY_POINT}/${name}.json`));
  const deploy = async (name, ...args) => (await mined(bundler.deployContract({...published(name), args}))).contractAddress;
  const entryPoint = await deploy('EntryPoint');
  const factory = {abi: published('SimpleAccountFactory').abi, address: await deploy('SimpleAccountFactory', entryPoint)};

  /** A SimpleAccount, which calls ecrecover to check each operation. */
  async function user(name) {
    const {account} = Sender.named(name);
    const args = [account.address, 0n];
    const sender = await bundler.readContract({...factory, functionName: 'getAddress', args});
    await mined(bundler.writeContract({...factory, functionName: 'createAccount', args}));
    await chain.receipt(await chain.fund(sender, parseEther('10')));
    let nonce = 0n;
    return {
      next: (to, data, callGasLimit, value = 0n) => ({sender, nonce: nonce++, callGasLimit, verificationGasLimit: 150_000n, owner: account,
        callData: encodeFunctionData({abi: published('SimpleAccount').abi, functionName: 'execute', args: [to, value, data]})}),
    };
  }

  async function signed({owner, ...fields}, price, preVerificationGas) {
    const userOperation = {...fields, preVerificationGas, maxFeePerGas: price, maxPriorityFeePerGas: price, signature: '0x'};
    const raw = getUserOperationHash({chainId: CHAIN_ID, entryPointAddress: entryPoint, entryPointVersion: '0.7', userOperation});
    return toPackedUserOperation({...userOperation, signature: await owner.signMessage({message: {raw}})});
  }

  const handleOps = (operations) => ({abi: entryPoint07Abi, address: entryPoint, functionName: 'handleOps',
    args: [operations, bundler.account.address]});

  /** The reference bundler's formula, for a bundle of one: 21,000, the calldata, 18,300, and 4 for each word. */
  async function usualGas(fields, price) {
    const bytes = viem.toBytes(encodeFunctionData(handleOps([await signed(fields, price, 100_000n)])));
    return BigInt(bytes.reduce((gas, byte) => gas + (byte ? 16 : 4), 21_000 + 18_300 + 4 * Math.ceil(bytes.length / 32)));
  }

  /** Returns the receipt. The bundler must not lose. */
  async function bundle(operations, price, successes = operations.map(() => true)) {
    const before = await balanceOf(bundler.account.address);
    const receipt = await mined(bundler.writeContract({...handleOps(operations), gasPrice: price}));
    const events = viem.parseEventLogs({abi: entryPoint07Abi, eventName: 'UserOperationEvent', logs: receipt.logs});
    assert.deepEqual(events.map(({args}) => args.success), successes);
    const gain = await balanceOf(bundler.account.address) - before;
    assert.ok(gain >= 0n, `the bundler has lost ${-gain} wei at ${price} wei a gas`);
    return receipt;
  }

  const [alice, stranger] = [await user('alice'), await user('stranger')];
  const {abi, bytecode} = artifact('Workload');
  const workload = (await mined(bundler.deployContract({abi, bytecode}))).contractAddress;
  const call = (functionName, ...args) => encodeFunctionData({abi, functionName, args});
  const quoted = await bundler.getGasPrice();

  await t.test('loses nothing with the usual preVerificationGas, at a price at which the gas covers the bytes', async () => {
    const price = parseGwei('12');
    for (const value of [1n, 2n, 3n]) {
      const fields = alice.next(workload, call('store', 0n, value), 100_000n);
      await bundle([await signed(fields, price, await usualGas(fields, price))], price);
    }
  });

  /** As on other rollups: an operation's share of the bytes, in gas. A call to an account without code has only that cost. */
  async function withBytes(fields) {
    const data = encodeFunctionData(handleOps([await signed(fields, quoted, 10_000_000n)]));
    const forBytes = await chain.call('eth_estimateGas', {to: NOBODY, data, gasPrice: numberToHex(quoted), from: bundler.account.address});
    assert.ok(BigInt(forBytes) * quoted >= BigInt(size(data)) * 10n ** 12n, 'the estimate lacks the bytes');
    return signed(fields, quoted, BigInt(forBytes));
  }

  await t.test('loses nothing at the quoted price, with the estimate for its bytes as preVerificationGas', async () => {
    await bundle([await withBytes(alice.next(workload, call('store', 0n, 4n), 100_000n))], quoted);
  });

  await t.test('loses nothing on withdrawals, of which only one that cannot pay its fee reverts', async () => {
    const withdraw = encodeFunctionData({abi: viem.parseAbi(['function withdraw(string)']), args: ['tz1KqTpEZ7Yob7QbPE4Hy4Wo8fHG8LhKxZSx']});
    const operations = [stranger.next(WITHDRAWALS, withdraw, 150_000n, 10n ** 12n), alice.next(WITHDRAWALS, withdraw, 150_000n, parseEther('1'))];
    const {logs} = await bundle(await Promise.all(operations.map(withBytes)), quoted, [false, true]);
    assert.equal(logs.filter(({address}) => address === WITHDRAWALS).length, 1);
  });

  await t.test("runs an operation that needs a precompile, after a stranger's that has wasted gas in one", async () => {
    const wasting = call('relay', 2n, pad('0x06', {size: 20}), 1_500_000n, concat([pad('0x01'), pad('0x', {size: 96})]), false);
    const copying = call('relay', 2n, pad('0x04', {size: 20}), 10_000n, '0x2a', false);
    const operations = [stranger.next(workload, wasting, 1_700_000n), alice.next(workload, copying, 100_000n)];
    const {logs} = await bundle(await Promise.all(operations.map(withBytes)), quoted);
    const calls = viem.parseEventLogs({abi, eventName: 'Called', logs}).map(({args}) => [args.success, args.output]);
    assert.deepEqual(calls, [[false, '0x'], [true, '0x2a']]);
  });
});

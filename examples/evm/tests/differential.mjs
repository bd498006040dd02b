// Sends seeded transactions to the rollup, and has anvil make blocks of the same transactions in the same order.
// Receipts, roots, traces, calls, code, storage and balances must be equal.
import assert from 'node:assert/strict';
import {decodeEventLog, getContractAddress, keccak256, numberToHex, slice} from 'viem';
import {Chain, Sender, URL, artifact} from './common.mjs';
import {Generator, PRICE, SLOTS} from './transactions.mjs';

const [seed, rounds] = process.argv.slice(2).map(Number);
const rollup = new Chain(URL);
const anvil = new Chain(process.env.ANVIL_URL);
const {abi} = artifact('Workload');

const senders = Array.from({length: 6}, (_, n) => Sender.named(`sender ${n} of seed ${seed}`));
const [workload, token] = [0n, 1n].map((nonce) => getContractAddress({from: senders[0].address, nonce}).toLowerCase());
const contracts = [workload, token];
const generator = new Generator(seed, workload, token, contracts);
/** Fees differ between the chains, so a balance is compared with its fees added. */
const fees = new Map([[rollup, {}], [anvil, {}]]);
const counts = {};

const only = (object, ...names) => Object.fromEntries(names.map((name) => [name, object[name]]));
const count = (name) => counts[name] = (counts[name] ?? 0) + 1;

async function same(what, read) {
  const [ours, theirs] = await Promise.all([rollup, anvil].map(read));
  assert.deepEqual({[what]: ours}, {[what]: theirs});
  return ours;
}

async function receiptOf(chain, hash) {
  const receipt = await chain.call('eth_getTransactionReceipt', hash);
  assert.ok(receipt, `${chain.url} has not run ${hash}`);
  const paid = fees.get(chain);
  paid[receipt.from] = (paid[receipt.from] ?? 0n) + BigInt(receipt.gasUsed) * BigInt(receipt.effectiveGasPrice) +
    BigInt(receipt.l1Fee ?? 0);
  return {
    ...only(receipt, 'status', 'gasUsed', 'cumulativeGasUsed', 'type', 'from', 'to', 'contractAddress', 'logsBloom', 'transactionIndex'),
    logs: receipt.logs.map((log) => only(log, 'address', 'topics', 'data', 'logIndex')),
  };
}

function record(fields, receipt) {
  count(`type ${Number(receipt.type)}`);
  count(receipt.status === '0x1' ? 'successes' : BigInt(receipt.gasUsed) === fields.gas ? 'out of gas' : 'reverts');
  if (!fields.to && receipt.status === '0x1') count('creations');
}

let tracesLeft = 120;

/** Balances differ by the fees, and anvil does not use geth's words for every error. */
async function compareTraces(hash, gasUsed) {
  // For a SELFDESTRUCT to the contract itself, anvil repeats an earlier transfer.
  const frame = (call) => call.type === 'SELFDESTRUCT' ? call.type : ({
    ...only(call, 'type', 'from', 'to', 'gas', 'gasUsed', 'input', 'output'), failed: 'error' in call, value: BigInt(call.value ?? 0),
    logs: call.logs?.map((log) => only(log, 'address', 'topics', 'data')), calls: call.calls?.map(frame)});
  const slots = (accounts) => Object.entries(accounts).filter(([, {storage}]) => storage).map(([name, {storage}]) => [name, storage]);
  await same(`traces of ${hash}`, async (chain) => {
    const trace = (tracer, tracerConfig) => chain.call('debug_traceTransaction', hash, {tracer, tracerConfig});
    const {pre, post} = await trace('prestateTracer', {diffMode: true});
    const calls = await trace('callTracer', {withLog: true});
    // In geth the first call has the transaction's gas and its receipt's gasUsed. anvil reports other numbers there.
    if (chain === rollup) assert.equal(calls.gasUsed, gasUsed);
    return {calls: frame({...calls, gas: 0, gasUsed}), pre: slots(pre), post: slots(post)};
  });
}

/** With anvil's newest. Returns the receipts. */
async function compareBlock(block) {
  const receipts = [];
  for (const hash of block.transactions) {
    receipts.push(await same(`receipt of ${hash}`, (chain) => receiptOf(chain, hash)));
    if (tracesLeft-- > 0) await compareTraces(hash, receipts.at(-1).gasUsed);
  }
  await same(`block ${block.number}`, async (chain) => only(
    chain === rollup ? block : await anvil.call('eth_getBlockByNumber', 'latest', false),
    'transactions', 'transactionsRoot', 'receiptsRoot', 'logsBloom', 'gasUsed'));
  return receipts;
}

/** The results are equal, and the rollup may take more gas. */
async function comparePrecompiles(block) {
  const receipts = [];
  for (const hash of block.transactions) {
    const [ours, theirs] = await Promise.all([rollup, anvil].map((chain) => receiptOf(chain, hash)));
    const [result, expected] = [ours, theirs].map(({logs}) => only(decodeEventLog({abi, ...logs[0]}).args, 'success', 'output'));
    assert.deepEqual({[hash]: result}, {[hash]: expected});
    assert.ok(BigInt(ours.gasUsed) >= BigInt(theirs.gasUsed), `${hash} is cheaper than on anvil`);
    receipts.push({...ours, ...result});
  }
  return receipts;
}

/** Sends them all at once, and returns their receipts. */
async function run(transactions, compare = compareBlock) {
  const raws = await Promise.all(transactions.map(([sender, fields]) => sender.sign(fields)));
  const hashes = raws.map((raw) => keccak256(raw));
  const numbers = await Promise.all(raws.map(async (raw) => Number((await rollup.send(raw)).blockNumber)));
  const receipts = [];
  for (const number of [...new Set(numbers)].sort((a, b) => a - b)) {
    const block = await rollup.call('eth_getBlockByNumber', numberToHex(number), false);
    for (const hash of block.transactions) await anvil.call('eth_sendRawTransaction', raws[hashes.indexOf(hash)]);
    await anvil.call('evm_mine');
    (await compare(block)).forEach((receipt, n) => {
      const at = hashes.indexOf(block.transactions[n]);
      record(transactions[at][1], receipts[at] = receipt);
    });
  }
  return receipts;
}

function remember(fields, receipt) {
  const isCreate = fields.to === workload && fields.data?.startsWith(generator.encode('create', 0, '0x', false).slice(0, 10));
  const address = receipt.status === '0x1' && (isCreate ? slice(receipt.logs.find((log) => log.address === workload).topics[1], 12)
    : receipt.contractAddress);
  if (address && BigInt(address) && !contracts.includes(address)) contracts.push(address);
}

let answeredCalls = 0;

async function compareCall({to, data, value, gas}) {
  const call = {from: senders[0].address, to, data, value: numberToHex(value ?? 0), gas: numberToHex(gas)};
  await same(`eth_call of ${JSON.stringify(call)}`, async (chain) => {
    const {result, error} = await chain.ask('eth_call', call, 'latest');
    if (result !== undefined) answeredCalls++;
    return {result, reverted: error?.code === 3 ? error.data : undefined};
  });
}

async function compareState() {
  for (const address of [...senders.map((sender) => sender.address), ...generator.strangers, ...generator.delegators(), ...contracts]) {
    await same(`account ${address}`, async (chain) => ({
      balance: BigInt(await chain.call('eth_getBalance', address, 'latest')) + (fees.get(chain)[address] ?? 0n),
      nonce: await chain.call('eth_getTransactionCount', address, 'latest'),
      code: await chain.call('eth_getCode', address, 'latest'),
      tokens: await chain.call('eth_call', {to: token, data: generator.encode('balanceOf', address)}, 'latest'),
      storage: await Promise.all(
        Array.from({length: SLOTS}, (_, slot) => chain.call('eth_getStorageAt', address, numberToHex(slot), 'latest'))),
    }));
  }
}

// A call to the fee account costs less gas (EIP-3651).
await anvil.call('anvil_setCoinbase', (await rollup.call('eth_getBlockByNumber', 'latest', false)).miner);
for (const {address} of senders) {
  await rollup.receipt(await rollup.fund(address));
  await anvil.call('anvil_setBalance', address, await rollup.call('eth_getBalance', address, 'latest'));
}
await run(['Workload', 'Token'].map((name) => [senders[0], {data: artifact(name).bytecode, gas: 3_000_000n, gasPrice: PRICE}]));

// This sender has code from now on.
const own = senders.at(-1);
await run([[own, {to: own.address, data: generator.encode('store', 1, 1), maxFeePerGas: PRICE, maxPriorityFeePerGas: PRICE,
  authorizationList: [await own.account.signAuthorization({address: workload, chainId: 0, nonce: 1})]}]]);
own.nonce++;

for (const areValid of [true, false, false]) {
  const calls = await Promise.all(generator.precompileCalls(areValid).map((call) => generator.envelope(call)));
  const results = await run(calls.map((fields, n) => [senders[n % senders.length], fields]), comparePrecompiles);
  results.forEach(({success, output}, n) => assert.ok(!areValid || (success && output !== '0x'), `precompile call ${n} returned nothing`));
}

for (let round = 0; round < rounds; round++) {
  for (const each of generator.authorities) each.nonce = await rollup.number('eth_getTransactionCount', each.address, 'latest');
  const actions = await Promise.all(Array.from({length: 20}, () => generator.envelope(generator.action(), true)));
  if (round === 1) actions.push(await generator.envelope(generator.longCreation()));
  for (const fields of actions.slice(0, 5)) await compareCall(fields);
  const receipts = await run(actions.map((fields) => [generator.random.pick(senders), fields]));
  actions.forEach((fields, n) => remember(fields, receipts[n]));
}
await compareState();

for (const name of ['type 0', 'type 1', 'type 2', 'type 4', 'successes', 'reverts', 'out of gas', 'creations']) {
  assert.ok(counts[name] > 0, `no ${name} in ${rounds} rounds`);
}
assert.ok(generator.authorities.some(({nonce}) => nonce > 0), `no delegation in ${rounds} rounds`);
assert.ok(answeredCalls > 0, `no eth_call had a result in ${rounds} rounds`);
console.log(`seed ${seed}: ${contracts.length} contracts are equal, after ${JSON.stringify(counts)}`);

// The gateway's methods, as geth answers them.
import assert from 'node:assert/strict';
import test from 'node:test';
import {concat, encodeErrorResult, encodeFunctionData, keccak256, numberToHex, pad, parseAbi, parseEther, parseGwei, size, toRlp} from 'viem';
import WebSocket from 'ws';
import {Chain, URL, artifact, post, until} from './common.mjs';

const BASE_FEE = parseGwei('1');
const BYTE_FEE = 10n ** 12n;
const FEE_ACCOUNT = pad('0x0fee', {size: 20});
const HEADER_BYTES = 128;
const WITHDRAWALS = '0xff00000000000000000000000000000000000001';
const NOBODY = pad('0xdead', {size: 20});
const UNKNOWN_HASH = keccak256('0x01');

const chain = new Chain(URL);
const {abi, bytecode} = artifact('Workload');
const hex = numberToHex;
const word = (value) => hex(value, {size: 32});
const creator = await chain.sender('rpc');
const {contractAddress: workload} = await chain.send(creator.sign({data: bytecode}));
const call = (functionName, ...args) => ({to: workload, data: encodeFunctionData({abi, functionName, args})});
const transact = (...words) => chain.send(creator.sign(call(...words)));
const withdraw = encodeFunctionData({abi: parseAbi(['function withdraw(string)']), args: ['tz1KqTpEZ7Yob7QbPE4Hy4Wo8fHG8LhKxZSx']});
const noted = (logs) => logs.map((log) => Number(log.topics[1]));

async function refused(code, message, method, ...params) {
  const {error, result} = await chain.ask(method, ...await Promise.all(params));
  assert.ok(error, `${method} answers ${JSON.stringify(result)}, not ${message}`);
  assert.match(error.message, message);
  assert.equal(error.code, code, error.message);
  return error;
}

test('a block has the hash of its header, and is found by every name', async () => {
  const receipt = await transact('note', 1);
  const block = await chain.call('eth_getBlockByHash', receipt.blockHash, true);
  const integer = (name) => block[name] === '0x0' ? '0x' : pad(block[name], {size: size(block[name])});
  assert.equal(block.hash, keccak256(toRlp([
    block.parentHash, block.sha3Uncles, block.miner, block.stateRoot, block.transactionsRoot, block.receiptsRoot, block.logsBloom,
    ...['difficulty', 'number', 'gasLimit', 'gasUsed', 'timestamp'].map(integer), block.extraData, block.mixHash, block.nonce,
    integer('baseFeePerGas'), block.withdrawalsRoot, integer('blobGasUsed'), integer('excessBlobGas'),
    block.parentBeaconBlockRoot, block.requestsHash])));
  assert.deepEqual(await chain.call('eth_getBlockByNumber', block.number, true), block);
  assert.deepEqual(await chain.call('eth_getBlockReceipts', block.number), [receipt]);
  assert.deepEqual([await chain.call('eth_getTransactionByHash', receipt.transactionHash)], block.transactions);
  assert.deepEqual([await chain.call('eth_getTransactionByBlockHashAndIndex', block.hash, '0x0')], block.transactions);
  assert.equal(await chain.call('eth_getBlockTransactionCountByNumber', block.number), '0x1');

  const next = await transact('note', 2);
  assert.equal(await chain.call('eth_call', call('hashOf', block.number), next.blockNumber), block.hash);
  assert.equal((await chain.call('eth_getBlockByNumber', hex(Number(block.number) + 1), false)).parentHash, block.hash);
  assert.equal((await chain.call('eth_getBlockByNumber', 'earliest', false)).number, '0x0');
  for (const [method, ...params] of [['eth_getBlockByNumber', '0xffffff', false], ['eth_getBlockByHash', UNKNOWN_HASH, false],
    ['eth_getTransactionByHash', UNKNOWN_HASH], ['eth_getTransactionReceipt', UNKNOWN_HASH]]) {
    assert.equal(await chain.call(method, ...params), null, method);
  }
});

test('an earlier block has its own state', async () => {
  const first = await transact('store', 3, 11);
  const second = await transact('store', 3, 22);
  const stored = (block) => chain.number('eth_getStorageAt', workload, '0x3', block);
  assert.deepEqual(
    await Promise.all([hex(first.blockNumber - 1), first.blockNumber, {blockHash: first.blockHash}, second.blockNumber].map(stored)),
    [0, 11, 11, 22]);
  assert.equal(await chain.number('eth_getTransactionCount', creator.address, first.blockNumber), creator.nonce - 1);
  assert.equal(await chain.call('eth_getCode', workload, '0x0'), '0x');
  await refused(-32000, /header not found/, 'eth_getBalance', NOBODY, '0xffffff');
});

test('a sender pays the larger of its gas and its L1 bytes, and the fee account gets that', async () => {
  /** `expected` gives gasUsed and l1Fee for the cost of the bytes. */
  async function pay(gas, price, expected) {
    const raw = await creator.sign({to: NOBODY, value: 7n, gas, maxFeePerGas: price, maxPriorityFeePerGas: price});
    const receipt = await chain.send(raw);
    const change = async (address) => BigInt(await chain.call('eth_getBalance', address, receipt.blockNumber)) -
      BigInt(await chain.call('eth_getBalance', address, hex(receipt.blockNumber - 1)));
    const [gasUsed, l1Fee] = expected(BYTE_FEE * BigInt(size(raw) + HEADER_BYTES));
    assert.deepEqual([receipt.gasUsed, receipt.effectiveGasPrice, receipt.l1Fee].map(BigInt), [gasUsed, price, l1Fee]);
    const fee = gasUsed * price + l1Fee;
    assert.deepEqual(await Promise.all([creator.address, NOBODY, FEE_ACCOUNT].map(change)), [-fee - 7n, 7n, fee]);
    return receipt;
  }

  await pay(2n ** 24n + 1n, BASE_FEE, (bytes) => [bytes / BASE_FEE, 0n]);
  await pay(21_000n, BASE_FEE, (bytes) => [21_000n, bytes - 21_000n * BASE_FEE]);
  const generous = await pay(2_000_000n, 100n * BASE_FEE, () => [21_000n, 0n]);
  const {reward: [[copied]]} = await chain.call('eth_feeHistory', '0x1', generous.blockNumber, [20]);
  assert.ok(BigInt(copied) <= BASE_FEE, `Foundry would copy a tip of ${BigInt(copied)} wei, which buys nothing`);
  const price = BASE_FEE + 5n;
  const receipt = await pay(2_000_000n, price, (bytes) => [(bytes + price - 1n) / price, 0n]);

  const history = await chain.call('eth_feeHistory', '0x2', receipt.blockNumber, [10, 90]);
  assert.equal(history.oldestBlock, hex(receipt.blockNumber - 1));
  assert.deepEqual(history.baseFeePerGas.map(BigInt), [BASE_FEE, BASE_FEE, BASE_FEE]);
  const {gasLimit} = await chain.call('eth_getBlockByHash', receipt.blockHash, false);
  assert.equal(history.gasUsedRatio[1], Number(receipt.gasUsed) / Number(gasLimit));
  assert.deepEqual(history.reward[1], ['0x5', '0x5']);
  assert.ok(BigInt(await chain.call('eth_gasPrice')) >= BASE_FEE);
});

test('an estimate is enough gas, and not much more', async () => {
  const fields = call('relay', 0, workload, 1_000_000, call('create', 0, '0x6110005ff3', false).data, false);
  const large = {data: '0x6110005ff3'}; // its gas costs more than its bytes
  const estimate = async (more) => BigInt(await chain.call('eth_estimateGas', {from: creator.address, ...more}));
  const gas = await estimate(large);
  assert.equal((await chain.send(creator.sign({...large, gas: gas * 97n / 100n}))).status, '0x0');
  assert.equal((await chain.send(creator.sign({...large, gas}))).status, '0x1');
  const nested = await estimate(fields);
  assert.equal((await chain.send(creator.sign({...fields, gas: nested}))).status, '0x1');
});

test('an estimate covers the bytes on L1 and a withdrawal, and not much more', async () => {
  const accessList = [{address: workload, storageKeys: [UNKNOWN_HASH, word(1)]}];
  for (const fields of [{to: NOBODY}, {to: NOBODY, data: pad('0x', {size: 100_000})}, {to: NOBODY, accessList}, {data: bytecode},
    {to: WITHDRAWALS, data: withdraw, value: BYTE_FEE}, {...call('relay', 0, WITHDRAWALS, 1_000_000, withdraw, false), value: parseEther('1')}]) {
    const gas = BigInt(await chain.call('eth_estimateGas', {from: creator.address, ...fields, value: hex(fields.value ?? 0)}));
    const {status, l1Fee, gasUsed, logs} = await chain.send(creator.sign({...fields, gas}));
    assert.deepEqual([status, l1Fee, logs.some(({address}) => address === WITHDRAWALS)], ['0x1', '0x0', 'value' in fields]);
    assert.ok(gas < BigInt(gasUsed) * 5n / 4n + 50_000n, `${gas} were estimated, and ${BigInt(gasUsed)} used`);
  }
});

test('the cap on tips leaves out the gas that pays a withdrawal', async () => {
  const fields = {to: WITHDRAWALS, data: withdraw, value: BYTE_FEE};
  const gas = BigInt(await chain.call('eth_estimateGas', {from: creator.address, ...fields, value: hex(BYTE_FEE)}));
  const receipt = await chain.send(creator.sign({...fields, gas, maxFeePerGas: parseGwei('32'), maxPriorityFeePerGas: parseGwei('30')}));
  assert.equal(receipt.status, '0x1');
  assert.ok(BigInt(receipt.gasUsed) * BigInt(receipt.effectiveGasPrice) < parseEther('0.1'));
});

test('a revert has code 3 and its data', async () => {
  const reason = encodeErrorResult({abi: [{type: 'error', name: 'Error', inputs: [{type: 'string'}]}], args: ['as asked']});
  for (const method of ['eth_call', 'eth_estimateGas']) {
    assert.equal((await refused(3, /^execution reverted: as asked$/, method, call('fail', 0), 'latest')).data, reason);
    assert.equal((await refused(3, /^execution reverted/, method, call('fail', 1), 'latest')).data,
      encodeErrorResult({abi, errorName: 'Refused', args: [7]}));
    await refused(-32000, /invalid opcode/, method, call('fail', 3), 'latest');
    await refused(-32000, /insufficient funds/, method, {from: NOBODY, to: workload, value: hex(parseEther('1'))}, 'latest');
  }
  await refused(-32000, /out of gas/, 'eth_call', {...call('fail', 4), gas: hex(100_000)}, 'latest');
  await refused(-32000, /gas required exceeds allowance/, 'eth_estimateGas', {...call('fail', 4), gas: hex(100_000)});
});

test('logs are found by range, hash, address and topic', async () => {
  const receipts = [await transact('note', 10), await transact('note', 11), await transact('note', 12)];
  const range = {fromBlock: receipts[0].blockNumber, toBlock: receipts[2].blockNumber};
  const found = async (filter) => noted(await chain.call('eth_getLogs', filter));
  assert.deepEqual(await chain.call('eth_getLogs', range), receipts.flatMap((receipt) => receipt.logs));
  assert.deepEqual(await found({...range, toBlock: receipts[1].blockNumber}), [10, 11]);
  assert.deepEqual(await found({...range, address: [NOBODY, workload], topics: [null, [word(12), word(10)]]}), [10, 12]);
  assert.deepEqual(await found({...range, address: NOBODY}), []);
  assert.deepEqual(await found({...range, topics: [word(10)]}), []);
  assert.deepEqual(await found({blockHash: receipts[1].blockHash}), [11]);
  await refused(-32602, /invalid block range/, 'eth_getLogs', {fromBlock: range.toBlock, toBlock: range.fromBlock});
  await refused(-32000, /unknown block/, 'eth_getLogs', {blockHash: UNKNOWN_HASH});
});

test('a filter returns each change once', async () => {
  const from = hex(await chain.number('eth_blockNumber'));
  const logs = await chain.call('eth_newFilter', {fromBlock: from, address: workload, topics: [null, [word(20), word(22)]]});
  const blocks = await chain.call('eth_newBlockFilter');
  const pending = await chain.call('eth_newPendingTransactionFilter');
  const receipts = [await transact('note', 20), await transact('note', 21)];
  assert.deepEqual(await chain.call('eth_getFilterChanges', logs), receipts[0].logs);
  receipts.push(await transact('note', 22));
  assert.deepEqual(noted(await chain.call('eth_getFilterChanges', logs)), [22]);
  assert.deepEqual(await chain.call('eth_getFilterChanges', logs), []);
  assert.deepEqual(noted(await chain.call('eth_getFilterLogs', logs)), [20, 22]);
  const hashes = await chain.call('eth_getFilterChanges', blocks);
  const wanted = receipts.map((receipt) => receipt.blockHash);
  assert.deepEqual(hashes.filter((hash) => wanted.includes(hash)), wanted);
  assert.deepEqual(await chain.call('eth_getFilterChanges', pending), receipts.map((receipt) => receipt.transactionHash));

  assert.equal(await chain.call('eth_uninstallFilter', logs), true);
  assert.equal(await chain.call('eth_uninstallFilter', logs), false);
  await refused(-32000, /filter not found/, 'eth_getFilterChanges', logs);
});

test('subscriptions send every head and the matching logs, until they are ended', async (t) => {
  const socket = new WebSocket(URL.replace('http', 'ws'));
  t.after(() => socket.terminate());
  const messages = [];
  socket.on('message', (text) => messages.push(JSON.parse(text)));
  await until(() => socket.readyState === WebSocket.OPEN, 'the socket opens');
  let last = 0;
  const ask = async (method, ...params) => {
    const id = ++last;
    socket.send(JSON.stringify({jsonrpc: '2.0', id, method, params}));
    return (await until(() => messages.find((message) => message.id === id), `${method} is answered`)).result;
  };
  const got = (id) => messages.filter((message) => message.params?.subscription === id).map((message) => message.params.result);
  const reach = (id, receipt) => until(() => got(id).some((head) => head.hash === receipt.blockHash), 'the head arrives');

  const heads = await ask('eth_subscribe', 'newHeads');
  const logs = await ask('eth_subscribe', 'logs', {address: workload, topics: [null, word(31)]});
  const pending = await ask('eth_subscribe', 'newPendingTransactions');
  assert.match(heads, /^0x[0-9a-f]+$/);
  const receipts = [await transact('note', 30), await transact('note', 31)];
  await until(() => got(logs).length && got(pending).length === 2, 'the log and both hashes arrive');
  assert.deepEqual(got(pending), receipts.map((receipt) => receipt.transactionHash));
  assert.equal(await ask('eth_unsubscribe', logs), true);
  await reach(heads, await transact('note', 31));
  await reach(heads, await transact('note', 32));
  assert.deepEqual(got(logs), receipts[1].logs);
  got(heads).slice(1).forEach((head, n) => assert.equal(head.parentHash, got(heads)[n].hash));
});

test('eth_sendRawTransactionSync returns the receipt, and the state has the transaction at once', async () => {
  const sender = await chain.sender('sync');
  const patiently = async (raw) => {
    const {result, error} = await chain.ask('eth_sendRawTransactionSync', await raw);
    return error?.code === 4 ? chain.receipt(error.data) : result ?? assert.fail(JSON.stringify(error));
  };
  for (let value = 1; value <= 10; value++) {
    const receipt = await patiently(sender.sign(call('store', 0, value)));
    assert.equal(await chain.number('eth_getStorageAt', workload, '0x0', 'latest'), value);
    assert.equal(await chain.number('eth_getTransactionCount', sender.address, 'latest'), value);
    assert.deepEqual(await chain.call('eth_getTransactionReceipt', receipt.transactionHash), receipt);
  }
  assert.equal((await patiently(sender.sign(call('fail', 0)))).status, '0x0');
  await refused(-32000, /nonce too low/, 'eth_sendRawTransactionSync', sender.sign({to: NOBODY, nonce: 0}));
});

test('later nonces wait for the gap, and can be replaced', async () => {
  const sender = await chain.sender('gap');
  const send = async (fields) => chain.call('eth_sendRawTransaction', await sender.sign({to: NOBODY, ...fields}));
  const hashes = [];
  for (const nonce of [3, 1, 2]) hashes[nonce] = await send({nonce});
  await refused(-32000, /already known/, 'eth_sendRawTransaction', sender.sign({to: NOBODY, nonce: 2}));
  await refused(-32000, /replacement transaction underpriced/, 'eth_sendRawTransaction', sender.sign({to: NOBODY, nonce: 2, value: 1n}));
  const replaced = hashes[2];
  hashes[2] = await send({nonce: 2, maxFeePerGas: parseGwei('4'), maxPriorityFeePerGas: 10n});
  await transact('note', 0);
  assert.equal((await chain.call('eth_getTransactionByHash', hashes[3])).blockNumber, null);
  assert.equal(await chain.call('eth_getTransactionReceipt', hashes[1]), null);
  assert.equal(await chain.number('eth_getTransactionCount', sender.address, 'pending'), 0);

  hashes[0] = await send({nonce: 0});
  assert.equal(await chain.number('eth_getTransactionCount', sender.address, 'pending'), 4);
  for (const hash of hashes) assert.equal((await chain.receipt(hash)).status, '0x1');
  assert.equal(await chain.call('eth_getTransactionByHash', replaced), null);
});

test('a nonce can be at most 1,023 ahead, and transactions run in order however they arrive', async () => {
  const sender = await chain.sender('many');
  const signed = (nonce) => sender.sign({to: NOBODY, nonce, gas: 21_000n});
  await refused(-32000, /nonce too high/, 'eth_sendRawTransaction', signed(1024));
  await chain.call('eth_sendRawTransaction', await signed(1023));
  const receipts = await Promise.all(Array.from({length: 100}, (_, n) => chain.send(signed(99 - n))));
  assert.deepEqual(receipts.map((receipt) => receipt.status), Array(100).fill('0x1'));
  assert.equal(await chain.number('eth_getTransactionCount', sender.address, 'pending'), 100);
});

test('an invalid transaction gets the error of geth, and costs nothing', async () => {
  const sender = await chain.sender('invalid');
  const balance = BigInt(await chain.call('eth_getBalance', sender.address, 'latest'));
  for (const [message, fields] of [
    [/insufficient funds for gas \* price \+ value/, {value: balance}],
    [/insufficient funds/, {value: balance - 21_000n * parseGwei('3'), gas: 21_000n}], // the bytes cost more than that gas
    [/intrinsic gas too low/, {gas: 20_999n}],
    [/floor data gas/, {gas: 40_000n, data: `0x${'11'.repeat(1000)}`}],
    [/gas limit too high/, {gas: 2n ** 63n}],
    [/max fee per gas less than block base fee/, {maxFeePerGas: BASE_FEE - 1n}],
    [/invalid chain id/, {chainId: 1}],
    [/max initcode size exceeded/, {to: undefined, data: pad('0x', {size: 49_153})}],
    [/oversized data/, {data: pad('0x', {size: 131_073})}],
    [/empty auth list/, {type: 'eip7702', authorizationList: []}],
    [/transaction type not supported/, {blobVersionedHashes: [concat(['0x01', pad('0x', {size: 31})])], maxFeePerBlobGas: 1n}],
  ]) {
    await refused(-32000, message, 'eth_sendRawTransaction', sender.sign({to: NOBODY, nonce: 0, ...fields}));
  }
  const valid = await sender.sign({to: NOBODY, nonce: 0});
  for (const raw of ['0x', '0x02', valid.slice(0, -2), concat([valid, '0x00'])]) {
    await refused(-32000, /rlp|too short/i, 'eth_sendRawTransaction', raw);
  }
  assert.equal(BigInt(await chain.call('eth_getBalance', sender.address, 'pending')), balance);
  assert.equal((await chain.send(valid)).status, '0x1');
});

test('Otterscan gets a block, the trace of a reverted call, and the creator of a contract', async () => {
  assert.equal(await chain.call('ots_getApiLevel'), 8);
  const inner = call('note', 40).data;
  const failed = await chain.send(creator.sign({...call('relay', 0, workload, 100_000, inner, true), value: 3n}));
  const [hash, number] = [failed.transactionHash, Number(failed.blockNumber)];
  assert.equal((await chain.call('erigon_getHeaderByNumber', number)).hash, failed.blockHash);
  const details = await chain.call('ots_getBlockDetails', number);
  assert.deepEqual([details.block.transactionCount, BigInt(details.totalFees)], [1, BigInt(failed.gasUsed) * BASE_FEE]);
  assert.deepEqual(await chain.call('ots_getBlockDetailsByHash', failed.blockHash), details);

  const trace = await chain.call('ots_traceTransaction', hash);
  assert.deepEqual(trace[1], {type: 'CALL', depth: 1, from: workload, to: workload, value: '0x3', input: inner, output: '0x'});
  assert.equal(await chain.call('ots_getTransactionError', hash), trace[0].output);
  assert.equal((await chain.call('debug_traceTransaction', hash, {tracer: 'callTracer'})).revertReason, 'undone');
  assert.deepEqual(await chain.call('ots_getInternalOperations', hash), [{type: 0, from: workload, to: workload, value: '0x3'}]);
  assert.equal((await chain.call('ots_searchTransactionsBefore', workload, 0, 25)).txs[0].hash, hash);

  const made = await transact('create', 7, '0x60015ff3', false);
  const child = `0x${made.logs[0].topics[1].slice(26)}`;
  assert.deepEqual(await chain.call('ots_getContractCreator', child), {hash: made.transactionHash, creator: workload});
  assert.equal((await chain.call('ots_getContractCreator', workload)).creator, creator.address);
  assert.equal(await chain.call('ots_getContractCreator', NOBODY), null);
  assert.deepEqual([await chain.call('ots_hasCode', child, 'latest'), await chain.call('ots_hasCode', child, number)], [true, false]);
});

test('JSON-RPC has batches, its own errors, and CORS', async () => {
  const request = (id, method) => ({jsonrpc: '2.0', id, method});
  const answers = await post(URL, JSON.stringify([request(1, 'eth_chainId'), request('b', 'eth_mine'), request(3, 'net_version')]));
  assert.deepEqual([1, 'b', 3].map((id) => answers.find((answer) => answer.id === id)).map(({result, error}) => result ?? error.code),
    ['0x539', -32601, '1337']);
  assert.equal((await post(URL, '{"jsonrpc": ')).error.code, -32700);
  assert.ok((await post(URL, JSON.stringify(Array.from({length: 5000}, (_, id) => request(id, 'eth_chainId'))))).error);
  for (const params of [[], ['0x12', 'latest'], [NOBODY, 'soon']]) await refused(-32602, /./, 'eth_getBalance', ...params);
  await refused(-32602, /./, 'eth_sendRawTransaction', 'hello');

  const {headers} = await fetch(URL, {method: 'OPTIONS', headers:
    {Origin: 'http://localhost:5173', 'Access-Control-Request-Method': 'POST', 'Access-Control-Request-Headers': 'content-type'}});
  assert.equal(headers.get('Access-Control-Allow-Origin'), '*');
});

// transfers.mjs PAYMENTS.wasm HASHER.wasm PROBE.wasm: instructions and host calls of a signed tz1 transfer in
// examples/payments, with its share of the pre-block and the level. Fails above the limits. All kernels went through
// ../cost.py, and HASHER has ../cost_application.c.
import assert from 'node:assert/strict';
import { createHash, createPrivateKey, createPublicKey, sign } from 'node:crypto';
import { readFileSync } from 'node:fs';
import { OWN, REVEAL, Rollup, hasher, join, little, times } from '../cost_rollup.mjs';
import { Probe } from './probe.mjs';

const [INSTRUCTIONS_MAX, HOST_CALLS_MAX] = [1_700_000, 3];
const [TRANSFERS, BALANCE, OPENING, MUTEZ, EXPIRES] = [500, 1e9, 7e6, 1_500_000, 600];
const BASE58 = '123456789ABCDEFGHJKLMNPQRSTUVWXYZabcdefghijkmnopqrstuvwxyz';
const PKCS8_ED25519 = Buffer.from('302e020100300506032b657004220420', 'hex');

const [payments, hash] = [readFileSync(process.argv[2]), hasher(readFileSync(process.argv[3]))];
const probe = new Probe(process.argv[4]);
const big = (n, width) => little(n, width).reverse();
const sha256 = (data) => createHash('sha256').update(data).digest();

function base58(prefix, payload) {
  const data = join(prefix, payload);
  let text = '';
  for (let n = BigInt('0x' + join(data, sha256(sha256(data)).subarray(0, 4)).toString('hex')); n > 0n; n /= 58n) {
    text = BASE58[Number(n % 58n)] + text;
  }
  return text;
}

function account(number) {
  const secret = createPrivateKey({ key: join(PKCS8_ED25519, little(number, 32)), format: 'der', type: 'pkcs8' });
  const key = createPublicKey(secret).export({ format: 'der', type: 'spki' }).subarray(-32);
  return { secret, key, payee: sha256(key).subarray(0, 20) };
}

function pay({ secret, key }, tez, receiver) {
  const nonce = 2 ** 52;
  const action = `pay ${tez} tez to ${base58([6, 161, 159], receiver)}`;
  const text = `Tezos Signed Message: rollup ${rollupText}, expires 1970-01-01T00:10:00Z, max fee 2000, nonce ${nonce}: ${action}`;
  const signature = sign(null, hash(join([5, 1], big(text.length, 4), text)), secret);
  return join('DSC', [1, 0], key, big(nonce, 8), big(EXPIRES, 4), big(2000, 8), signature, action);
}

// No account takes part twice. A first call of the sender gives both accounts a row.
function transfer(number) {
  const sender = account(number);
  const bytes = pay(sender, MUTEZ / 1e6, sender.payee);
  return { bytes, opening: pay(sender, OPENING / 1e6, sender.payee), path: `/state/app/balance/${probe.verify(rollupText, bytes)}` };
}

function play(rollup, calls, each) {
  for (let i = 0; i < calls.length; i += each) rollup.preblock([rollup.batch(calls.slice(i, i + each))]);
  rollup.play();
}

function countBalances(rollup, mutez) {
  const leaves = [...rollup.storage.values].filter(([path]) => path.startsWith('/state/tables/balance/l'));
  return join(...leaves.map(([, value]) => value)).toString('hex').split(big(mutez, 8).toString('hex')).length - 1;
}

// One level, after those that store the configuration and open the accounts. test_cost.c of ../tables counts the host
// calls in a table that is too large for the kernel's cache.
function measure(transfers, each) {
  const rollup = new Rollup(payments, hash, OWN, REVEAL);
  rollup.play();
  for (const { path } of transfers) rollup.storage.values.set(path, big(BALANCE, 8));
  play(rollup, transfers.map(({ opening }) => opening), 100);
  play(rollup, transfers.map(({ bytes }) => bytes), each);
  assert.equal(countBalances(rollup, OPENING + MUTEZ), transfers.length);
  const [instructions, calls] = ['instructions', 'calls'].map((name) => rollup.runs.reduce((sum, run) => sum + run[name], 0) / transfers.length);
  const grouped = (n) => Math.round(n).toLocaleString('en').replaceAll(',', ' ');
  console.log(`${grouped(instructions).padStart(14)}  tz1 transfer in pre-blocks of ${each}: ${calls.toFixed(2)} host calls`);
  return { instructions, calls };
}

const rollupText = base58([6, 124, 117], new Rollup(payments, hash, OWN, REVEAL).address);
const transfers = times(TRANSFERS, transfer);
const { instructions, calls } = measure(transfers, 100);
assert(instructions <= INSTRUCTIONS_MAX && calls <= HOST_CALLS_MAX, 'a transfer costs too much');
measure(transfers.slice(0, 120), 10);

// transfers.mjs PAYMENTS.wasm HASHER.wasm PROBE.wasm: instructions and host calls of a signed tz1 transfer in
// examples/payments, with its share of the pre-block and the level. Fails above the limits. All kernels went through
// ../cost.py, and HASHER has ../cost_application.c.
import assert from 'node:assert/strict';
import { createHash, createPrivateKey, createPublicKey, sign } from 'node:crypto';
import { readFileSync } from 'node:fs';
import { OWN, REVEAL, Rollup, hasher, join, little, times } from '../cost_rollup.mjs';
import { Probe } from './probe.mjs';

const [INSTRUCTIONS_MAX, HOST_CALLS_MAX] = [1_600_000, 6];
const [TRANSFERS, BALANCE, MUTEZ, EXPIRES] = [1000, 1e9, 1_500_000, 600];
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

// No account takes part twice, so the kernel's cache never has a balance.
function transfer(i, rollupText) {
  const secret = createPrivateKey({ key: join(PKCS8_ED25519, little(i, 32)), format: 'der', type: 'pkcs8' });
  const key = createPublicKey(secret).export({ format: 'der', type: 'spki' }).subarray(-32);
  const receiver = sha256(key).subarray(0, 20);
  const nonce = 2 ** 52 + i;
  const action = `pay 1.5 tez to ${base58([6, 161, 159], receiver)}`;
  const text = `Tezos Signed Message: rollup ${rollupText}, expires 1970-01-01T00:10:00Z, max fee 2000, nonce ${nonce}: ${action}`;
  const signature = sign(null, hash(join([5, 1], big(text.length, 4), text)), secret);
  const bytes = join('DSC', [1, 0], key, big(nonce, 8), big(EXPIRES, 4), big(2000, 8), signature, action);
  const paths = [probe.verify(rollupText, bytes), '0000' + receiver.toString('hex')].map((hex) => `/state/app/balance/${hex}`);
  return { bytes, paths };
}

// One level, after a first one that stores the configuration.
function measure(transfers, each) {
  const rollup = new Rollup(payments, hash, OWN, REVEAL);
  rollup.play();
  for (const { paths } of transfers) for (const path of paths) rollup.storage.values.set(path, big(BALANCE, 8));
  for (let i = 0; i < transfers.length; i += each) rollup.preblock([rollup.batch(transfers.slice(i, i + each).map(({ bytes }) => bytes))]);
  rollup.play();
  for (const { paths } of transfers) assert.deepEqual(join(rollup.storage.values.get(paths[1])), big(BALANCE + MUTEZ, 8));
  const [instructions, calls] = ['instructions', 'calls'].map((name) => rollup.runs.reduce((sum, run) => sum + run[name], 0) / transfers.length);
  const grouped = (n) => Math.round(n).toLocaleString('en').replaceAll(',', ' ');
  console.log(`${grouped(instructions).padStart(14)}  tz1 transfer in pre-blocks of ${each}: ${calls.toFixed(2)} host calls`);
  return { instructions, calls };
}

const rollupText = base58([6, 124, 117], new Rollup(payments, hash, OWN, REVEAL).address);
const transfers = times(TRANSFERS, (i) => transfer(i, rollupText));
const { instructions, calls } = measure(transfers, 100);
assert(instructions <= INSTRUCTIONS_MAX && calls <= HOST_CALLS_MAX, 'a transfer costs too much');
measure(transfers.slice(0, 240), 10);

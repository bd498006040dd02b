// wasm.mjs VECTORS MASK PROBE.wasm [MASK PROBE.wasm]...: the vectors in kernels that have the schemes of MASK, with counted
// instructions (../cost.py). Checks verdicts, senders and prices, and prints what a payment takes in each scheme.
import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { Probe } from './probe.mjs';

const SCHEMES = ['tz1', 'tz2', 'tz3', 'ethereum'];
// A whole transfer may take 1.6 million.
const TZ1_INSTRUCTIONS_MAX = 1_350_000;

function checkAlterations(probe, { name, rollup, transaction }) {
  assert.equal(probe.verify(rollup.slice(0, -1) + 'g', transaction), 'refused', `${name} for another rollup`);
  for (let i = 0; i < transaction.length; i++) {
    const altered = Buffer.from(transaction);
    altered[i] ^= 1 << i % 7;
    assert.equal(probe.verify(rollup, altered), 'refused', `${name} with byte ${i} altered`);
  }
}

function check(vectors, mask, path) {
  const probe = new Probe(path);
  assert.equal(probe.exports.schemes(), mask);
  for (const vector of vectors) {
    const { name, sender, rollup, transaction } = vector;
    const isBuilt = (mask >> transaction[4] & 1) === 1;
    assert.equal(probe.verify(rollup, transaction), isBuilt ? sender : 'refused', name);
    if (!isBuilt || !name.includes('payment')) continue;
    if (name.startsWith('tz1')) assert(probe.instructions <= TZ1_INSTRUCTIONS_MAX, `${name}: ${probe.instructions} instructions`);
    if (!name.endsWith('_0')) continue;
    console.log(`${SCHEMES[transaction[4]]}: ${probe.instructions} instructions, ${probe.charged} charged, ${probe.stack} bytes of stack`);
    checkAlterations(probe, vector);
  }
}

const [vectorsPath, ...probes] = process.argv.slice(2);
const vectors = readFileSync(vectorsPath, 'utf8').trim().split('\n').slice(1).map((line) => line.split(' '))
  .map(([name, sender, rollup, hex]) => ({ name, sender, rollup, transaction: Buffer.from(hex, 'hex') }));
assert(vectors.length > 100 && probes.length > 0);
for (let i = 0; i < probes.length; i += 2) check(vectors, Number(probes[i]), probes[i + 1]);

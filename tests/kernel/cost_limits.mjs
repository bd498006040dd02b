// cost_limits.mjs PLAIN.wasm OWN.wasm [NAME]: the limits of docs/build/kernel.md#work-limits, in counted instructions and host
// calls. Both kernels went through cost.py; OWN has cost_application.c. NAME selects the cases that contain it.
import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { DAL, LOG, OWN, REVEAL, Rollup, forced, hasher, join, little, times } from './cost_rollup.mjs';

const [plain, own] = process.argv.slice(2, 4).map((path) => readFileSync(path));
const hash = hasher(own);
const RUN_MAX = 4e9;
const LEVEL_MAX = 64e9;
const HOST_CALL = 70_000; // its price, less the kernel's instructions around it
const COUNT = '/state/app/count';

const sum = (runs, of) => runs.reduce((total, run) => total + of(run), 0);
const work = (run) => run.instructions + HOST_CALL * run.calls;

// `make test` leaves these to `make test-full`. Other cases reach the same limits with signatures, hashes and traps.
const LONG = ['a token at', 'the log at', '1-byte transactions in full', 'a level that ends'];

function test(name, application, story, mode = REVEAL) {
  if (!name.includes(process.argv[4] ?? '')) return;
  if (process.env.TEST_SHORT && LONG.some((start) => name.startsWith(start))) return;
  const rollup = new Rollup(application === OWN ? own : plain, hash, application, mode);
  story(rollup);
  const runs = rollup.levels.flat();
  const most = (of) => Math.max(...runs.map(of));
  console.log(`${name}: ${rollup.levels.length} levels, ${runs.length} runs, of at most ` +
    `${most((run) => run.instructions).toExponential(2)} instructions and ${most((run) => run.calls)} host calls`);
  assert.ok(most(work) <= RUN_MAX, 'a run is too long');
  for (const level of rollup.levels) assert.ok(sum(level, work) <= LEVEL_MAX, 'a level is too long');
  assert.equal(rollup.number('/index'), rollup.index);
  assert.equal(rollup.number('/fault/faulty'), 0);
  assert.equal(rollup.storage.has('/run'), 0);
}

// One level, which must need several runs.
function playLong(rollup, messages) {
  rollup.play(messages);
  assert.ok(rollup.levels.at(-1).length > 1, 'no limit was reached');
}

function playToEnd(rollup) {
  while (rollup.number('/index') < rollup.index && rollup.levels.length < 10) rollup.play();
}

const badCall = (rollup) => rollup.call(1, []).fill(9, 32, 40);

test('bad signatures in one batch', OWN, (rollup) => {
  rollup.preblock([rollup.batch(Array(2500).fill(badCall(rollup)))]);
  playLong(rollup);
  assert.equal(rollup.number(COUNT), 2500);
});

test('1-byte transactions', LOG, (rollup) => {
  // This host copies a value at each write, so the log's list must stay short.
  const batch = rollup.batch(Array(10_000).fill('x'));
  times(60, () => rollup.preblock([batch]));
  playLong(rollup);
});

test('1-byte transactions in full batches', OWN, (rollup) => {
  rollup.preblock(Array(4).fill(rollup.batch(Array(159_990).fill('x'))));
  playLong(rollup);
  assert.equal(rollup.number(COUNT), 4 * 159_990);
});

test('tiny batches', OWN, (rollup) => {
  times(40, () => rollup.preblock(Array(256).fill(rollup.batch(['x']))));
  playLong(rollup);
  assert.equal(rollup.number(COUNT), 40 * 256);
});

test('repeated pages of one byte', OWN, (rollup) => {
  times(2, () => rollup.preblock(Array(256).fill(rollup.batch([Buffer.alloc(100)], 1)), 1));
  playLong(rollup);
  assert.equal(rollup.number(COUNT), 512);
});

test('DAL slots of junk before the payload', OWN, (rollup) => {
  rollup.preblock([rollup.batch(Array(300).fill('w'))]);
  const junk = times(2048, (i) => join(little(i, 2), Buffer.alloc(180)));
  playLong(rollup, [rollup.publish([...Array(20).fill(junk), [...rollup.pages.values()]])]);
  assert.equal(rollup.number(COUNT), 300);
}, DAL);

test('bridge items', OWN, (rollup) => {
  rollup.play(Array(2000).fill(forced(badCall(rollup))));
  rollup.play();
  playLong(rollup);
  assert.equal(rollup.number(COUNT), 2000);
});

test('endless loops', OWN, (rollup) => {
  rollup.preblock([rollup.batch(times(40, (i) => 'lx'[i % 2]))]);
  playLong(rollup);
  assert.deepEqual([rollup.number(COUNT), rollup.number('/fault/skipped')], [20, 20]);
});

test('cheap traps', OWN, (rollup) => {
  rollup.preblock([rollup.batch(times(2400, (i) => 'xt'[i % 2]))]);
  playToEnd(rollup);
  assert.equal(rollup.levels.length, 2);
  assert.ok(rollup.levels[0].length > 900 && rollup.levels[0].length < 980);
  assert.deepEqual([rollup.number(COUNT), rollup.number('/fault/skipped')], [1200, 1200]);
});

test('costly traps, and a forced item in the backlog', OWN, (rollup) => {
  rollup.preblock([rollup.batch(times(100, (i) => 'xT'[i % 2]))]);
  rollup.play([forced('f')]);
  rollup.play();
  const before = rollup.number(COUNT);
  assert.ok(before >= 28 && before <= 30, `${before}: a level has work for 15 of these traps`);
  playToEnd(rollup);
  assert.equal(rollup.number('/state/app/first'), before);
  assert.deepEqual([rollup.number(COUNT), rollup.number('/fault/skipped')], [51, 50]);
});

test('a level that ends between the two tries of a trap', OWN, (rollup) => {
  rollup.preblock(Array(10).fill(rollup.batch(['T'])));
  playToEnd(rollup);
  assert.deepEqual(rollup.levels.map((runs) => runs.length), [15 + 1, 5 + 1]);
  assert.equal(rollup.number('/fault/skipped'), 10);
});

test('a token at 2,400 tx/s', OWN, (rollup) => {
  const receiver = Buffer.alloc(40);
  times(360, (i) => rollup.preblock([rollup.batch(times(40, (j) => rollup.call(40 * i + j + 1, receiver)))]));
  playLong(rollup);
  assert.equal(rollup.number(`/state/app/balance/${receiver.toString('hex')}`), 6 * 2400);
});

test('the log at 24,000 tx/s of 512 bytes', LOG, (rollup) => {
  const batch = rollup.batch(Array(100).fill(Buffer.alloc(512)));
  times(360, () => rollup.preblock(Array(4).fill(batch)));
  playLong(rollup);
});

test('360 pre-blocks of one transaction', OWN, (rollup) => {
  times(360, () => rollup.preblock([rollup.batch(['x'])]));
  rollup.play();
  assert.ok(sum(rollup.levels[0], (run) => run.calls) < 360 * 20);
});

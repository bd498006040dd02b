// What the page does not show, in Node against a real network: concurrent calls, resent and forced copies, and expiry.

import assert from "node:assert/strict";
import { Rollup, addressOf } from "dsn";
import { Wallet } from "ethers";

const rollup = new Rollup("http://127.0.0.1:64000");
const alice = Wallet.createRandom();
const bob = await addressOf(Wallet.createRandom());
const pay = `pay 0.000001 tez to ${bob}`;
const received = (options) => rollup.stateU64("balance", bob, options);

const early = await rollup.call(alice, pay).catch((error) => error);
assert.deepEqual([early.name, early.outcome.cause], ["Rejected", "fee"]);
await rollup.deposit(alice.address, 1_000_000);
const first = await rollup.send(early.transaction);
assert.deepEqual([first.status, first.sender], ["applied", alice.address.toLowerCase()]);

for (let count = 2n; count <= 20n; count++) {
  await rollup.call(alice, pay);
  assert.equal(await received(), count);
}
const outcomes = await Promise.all(Array.from({ length: 20 }, () => rollup.call(alice, pay)));
assert.deepEqual(outcomes.map(({ status }) => status), Array(20).fill("applied"));
await assert.rejects(rollup.call(alice, pay, { expires: new Date(1000) }), ({ outcome }) => outcome.cause === "expired");

const exit = await rollup.sign(alice, pay, { expires: "never" });
const [resent, copy, forced] = await Promise.all([rollup.send(early.transaction), rollup.force(early.transaction), rollup.force(exit)]);
for (const same of [resent, copy]) assert.deepEqual([same.id, same.status, same.preblock], [first.id, "applied", first.preblock]);
assert.deepEqual([forced.kind, forced.status], ["forced", "applied"]);
assert.equal(await received(), 41n);
assert.equal((await rollup.outcome(forced.id, { final: true })).finality, "final");
assert.equal(await received({ final: true }), 41n);

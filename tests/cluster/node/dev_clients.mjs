// node dev_clients.mjs PUBLIC_KEY ACTION: what clients_follow of dev_history.py does, in the JavaScript package's folder.

import assert from "node:assert/strict";
import { execSync } from "node:child_process";
import { setTimeout as sleep } from "node:timers/promises";
import { Network, Rollup, addressOf } from "dsn";

const [publicKey, action] = process.argv.slice(2);
const signer = { publicKey: async () => publicKey, sign: () => assert.fail("a dry run has no signature") };
const [caller, watcher, reader] = [0, 1, 2].map(() => new Rollup(String(process.env.DSN_SEQUENCER_URL)));
/** @param {string} command */
const run = (command) => execSync(command, { encoding: "utf8" });
const call = () => String(run(`dsn call --sign-key net/alice.key --action '${action}'`).match(/[0-9a-f]{64}/));
const tries = async () => assert.equal((await caller.dryRun(signer, action)).status, "applied");

await tries();
const kept = (await caller.info()).preblock;
run("dsn advance 2d");
await tries();

const stream = await watcher.events();
for (let i = 0; i < 3; i++) {
  const hash = call();
  await Promise.all([caller.outcome(hash), reader.outcome(hash)]);
}
const network = new Network(String(process.env.DSN_SEQUENCER_URL));
const last = (await caller.info()).preblock;
const preblocks = network.follow(last - 1, { patienceMs: 300_000 });
const { digest } = (await preblocks.next()).value;
const rows = reader.table("balance").scan({ pageSize: 1 });
await rows.next();
const idle = assert.rejects(network.follow(last).next(), { code: "wrong_chain" });
const metrics = async () => (await fetch(`${process.env.DSN_SEQUENCER_URL}/metrics`)).text();
while (!(await metrics()).includes("\ndsn_observer_listeners 2\n")) await sleep(100);
await metrics(); // a turn in which the follower reads its first event
run(`dsn rewind ${kept}`);
await idle;
await assert.rejects(preblocks.next(), { code: "wrong_chain" });
await assert.rejects(rows.next(), { code: "wrong_chain" });
await assert.rejects(network.follow(kept, { digest }).next(), { code: "wrong_chain" });
await caller.history(await addressOf(signer));
await tries();
await watcher.info();
for await (const { name } of stream) if (name === "gap") break;
assert.ok((await watcher.tables()).length);
assert.ok((await reader.tables()).length);

// node dev_clients.mjs PUBLIC_KEY ACTION: what clients_follow of dev_history.py does, in the JavaScript package's folder.

import assert from "node:assert/strict";
import { execSync } from "node:child_process";
import { Rollup, addressOf } from "dsn";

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
run(`dsn rewind ${kept}`);
await caller.history(await addressOf(signer));
await tries();
await watcher.info();
for await (const { name } of stream) if (name === "gap") break;
assert.ok((await watcher.tables()).length);
assert.ok((await reader.tables()).length);

// A page of another origin has a location, and cannot read the header DSN-Dev.
const nodeFetch = fetch;
Object.assign(globalThis, { location: {} });
globalThis.fetch = async (url, options) => {
  const answer = await nodeFetch(url, options);
  return new Response(answer.body, { status: answer.status, headers: [...answer.headers].filter(([name]) => name !== "dsn-dev") });
};
const page = new Rollup(String(process.env.DSN_SEQUENCER_URL));
for (let i = 0; i < 3; i++) await page.outcome(call());
run(`dsn rewind ${kept}`);
assert.ok((await page.tables()).length);

// The public calls of the JavaScript client, for clients.py, which copies this file into the package. Each line of input is
// [group, given, name, url, count], and gets the CPU seconds of so many calls.

import { createPrivateKey, randomBytes, randomUUID, sign } from "node:crypto";
import { readFileSync } from "node:fs";
import { createInterface } from "node:readline";
import { Network, NodeReader, Rollup, verifyProof } from "dsn";

const TOKEN = "KT18amZmM5W7qDWVt2pH6uj7sCEd3kbzLrHT:7";
const [{ FileStore }, { writeBase58 }, { digestOf }] = await Promise.all(["file_store", "address", "proof"].map((name) => import(`./${name}.js`)));

/** @typedef {Record<string, () => unknown>} Calls */

/** @param {AsyncIterable<unknown>} items @param {number} count */
async function take(items, count) {
  for await (const item of items) if (item && --count === 0) return;
}

/** @param {string} url @param {any} given @returns {Calls} */
function network(url, { committee: path, small, large, followed }) {
  const [client, committee] = [new Network(url), readFileSync(path)];
  return {
    "submit, 32 B": () => client.submit(randomBytes(32)),
    "submit, 200 kB": () => client.submit(Buffer.concat([randomBytes(32)], 200_000)),
    "find": () => client.find(small.hash),
    "proof, 32 B": () => client.proof(small.hash),
    "proof, 200 kB": () => client.proof(large.hash),
    "verify, 32 B": () => client.verify(small.hash, committee),
    "verify, 200 kB": () => client.verify(large.hash, committee),
    "follow, 20 pre-blocks": () => take(client.follow(small.preblock - 1), followed),
    "follow, 200 kB": () => take(client.follow(large.preblock - 1), 1),
  };
}

/** @param {Rollup | NodeReader} client @param {string} me @returns {Calls} */
function reads(client, me) {
  const table = client.table("balance");
  return {
    "state": () => client.state("/index"),
    "stateU64, stateAmount": async () => [await client.stateU64("absent", me), await client.stateAmount("absent", me)],
    "tables, count": async () => [await client.tables(), await table.count()],
    "get": () => table.get(me),
    "page, 100 rows": () => table.page(),
    "scan, 10 pages": () => take(table.scan({ pageSize: 10 }), 100),
  };
}

/** @param {string} url @param {any} given @returns {Calls} */
const reader = (url, { me }) => reads(new NodeReader(url), me);

/** @param {string} url @param {any} given @returns {Calls} */
function rollup(url, { node, folder, key, publicKey, me, signed, hash }) {
  const client = new Rollup(url, { rollupNodeUrl: node, store: new FileStore(`${folder}/calls`) });
  const secret = createPrivateKey({ key: Buffer.from(`302e020100300506032b657004220420${key}`, "hex"), format: "der", type: "pkcs8" });
  const signer = { publicKey: async () => writeBase58("0d0f25d9", Buffer.from(publicKey, "hex")),
    sign: async (/** @type {string} */ payload) => ({ prefixSig: writeBase58("09f5cd8612", sign(null, digestOf(Buffer.from(payload, "hex")), secret)) }) };
  const pay = `pay 0.001 tez to ${me}`;
  return {
    "info": () => client.info(),
    "sign": () => client.sign(signer, pay),
    "call": () => client.call(signer, pay),
    "call, 2 kB": () => client.call(signer, "x".repeat(2048)),
    "call with an id": () => client.call(signer, pay, { id: randomUUID() }),
    "resume_call, pending_calls": async () => [await client.call(signer, pay, { id: "one" }), await client.resumeCall("one"), await client.pendingCalls()],
    "a call to its forget_call": async () => {
      await client.call(signer, pay, { id: "forgotten" });
      await client.resumeCall("forgotten", { final: true });
      await client.forgetCall("forgotten");
    },
    "checkSigner": () => client.checkSigner(signer),
    "send, again": () => client.send(signed),
    "call_status": () => client.callStatus(signed),
    "dry_run": () => client.dryRun(signer, pay),
    "outcome": () => client.outcome(hash),
    ...reads(client, me),
    "history, 1": () => client.history(me, { limit: 1 }),
    "history, 100": () => client.history(me),
    "events, 100": async () => take(await client.events({ after: 0 }), 100),
    "deposit": () => client.deposit(me, 1_000_000),
    "deposit_token": () => client.depositToken(me, TOKEN, 1),
    "force": async () => client.force(await client.sign(signer, pay)),
    "a withdrawal to its claim": async () => {
      await client.executeWithdrawal((await client.call(signer, `withdraw 1 tez to ${me}`)).withdrawals[0].id);
      await client.claim(me);
    },
  };
}

/** @param {string} _url @param {any} given @returns {Calls} */
const offline = (_url, { proof, committee }) => ({ verify_proof: () => verifyProof(proof, committee) });

/** @type {Record<string, typeof offline>} */
const GROUPS = { network, rollup, reader, offline };
/** @type {Record<string, Calls>} */
const made = {};
for await (const line of createInterface({ input: process.stdin })) {
  const [group, given, name, url, count] = JSON.parse(line);
  const call = (made[group + url] ??= GROUPS[group](url, given))[name];
  const before = process.cpuUsage();
  for (let done = 0; done < count; done++) await call();
  const { user, system } = process.cpuUsage(before);
  console.log((user + system) / 1e6);
}

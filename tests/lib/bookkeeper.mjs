// node bookkeeper.mjs URL SEED PAYEE ORDERS: bookkeeper.py, in the JavaScript package's folder.

import { createPrivateKey, createPublicKey, sign } from "node:crypto";
import { readFileSync } from "node:fs";
import { setTimeout as sleep } from "node:timers/promises";
import { blake2b } from "@noble/hashes/blake2.js";
import { sha256 } from "@noble/hashes/sha2.js";
import { createBase58check } from "@scure/base";
import { Network, Refused, Rollup } from "dsn";

const WAIT_MS = 1_800_000;
const [url, seed, payee, orders] = process.argv.slice(2);

/** @param {string} prefix @param {Uint8Array} bytes */
const base58 = (prefix, bytes) => createBase58check(sha256).encode(Buffer.concat([Buffer.from(prefix, "hex"), bytes]));
const key = createPrivateKey({ key: Buffer.from(`302e020100300506032b657004220420${seed}`, "hex"), format: "der", type: "pkcs8" });
const signer = {
  publicKey: async () => base58("0d0f25d9", createPublicKey(key).export({ format: "der", type: "spki" }).subarray(-32)),
  /** @param {string} payload */
  sign: async (payload) => ({ prefixSig: base58("09f5cd8612", sign(null, blake2b(Buffer.from(payload, "hex"), { dkLen: 32 }), key)) }),
};

/** @param {unknown[]} fields */
const record = (...fields) => console.log(JSON.stringify(fields));

/** @param {Network} network */
async function follow(network) {
  for (;;) {
    try {
      for await (const { index, digest, transactions } of network.follow(0, { patienceMs: WAIT_MS })) {
        record("preblock", index, digest, transactions.length);
      }
    } catch (failure) {
      if (!(failure instanceof Refused)) throw failure;
      record("changed", failure.code);
      await sleep(500);
    }
  }
}

/** @param {import("dsn").Stream} stream */
async function watch(stream) {
  for await (const { name, outcome } of stream) {
    if (!outcome) record("gap");
    else if (name === "final") record("final", outcome.id);
  }
}

/** @param {Rollup} rollup */
async function pay(rollup) {
  for (let number = 1; ; number++) {
    while (Number(readFileSync(orders, "utf8")) < number) await sleep(100);
    record("paying", number);
    const { id } = await rollup.call(signer, `pay 0.${String(number).padStart(6, "0")} tez to ${payee}`, { waitMs: WAIT_MS });
    const row = await rollup.table("balance").get(payee);
    record("paid", id, Number(row?.value.balance), (await rollup.history(payee)).outcomes[0].id,
      (await rollup.dryRun(signer, `pay 1 tez to ${payee}`)).status);
  }
}

const rollup = new Rollup(url);
await Promise.all([watch(await rollup.events({ account: payee, patienceMs: WAIT_MS })), follow(new Network(url)), pay(rollup)]);

// replica_user.mjs URL STOP_FILE: replica_user.py with the JavaScript client.

import assert from "node:assert/strict";
import { existsSync } from "node:fs";
import { Network, Unsure } from "./index.js";

const [url, stopFile] = process.argv.slice(2);
const last = `last ${process.pid}`;

async function served(read) {
  for (;;) {
    try {
      return await read();
    } catch (failure) {
      if (!failure.message.includes("503 Service Unavailable")) throw failure;
    }
    await new Promise((resolve) => setTimeout(resolve, 500));
  }
}

async function write() {
  const network = new Network(url, { timeoutMs: 120_000 });
  const written = new Map();
  for (let number = 0, newest = 0; !existsSync(stopFile); number++) {
    const text = `${process.pid} ${number}`;
    const receipt = await network.submit(text).catch((error) => (error instanceof Unsure ? null : Promise.reject(error)));
    if (!receipt) continue;
    written.set(text, receipt.preblock);
    for (let read = 0; read < 3; read++) {
      assert.deepEqual((await served(() => network.find(receipt.hash))).places.map((place) => place.preblock), [receipt.preblock]);
    }
    for (let read = 0; read < 3; read++) {
      const index = await served(() => network.servers[0].call("/v1/status", (status) => status.archive.last, 120_000));
      assert.ok(index >= newest, `pre-block ${index} after ${newest}`);
      newest = index;
    }
    console.log("read back");
  }
  await network.submit(last);
  return written;
}

async function follow() {
  const followed = new Map();
  let index = 0;
  for await (const preblock of new Network(url, { timeoutMs: 120_000 }).follow()) {
    assert.equal(preblock.index, ++index);
    for (const text of preblock.transactions.map((bytes) => Buffer.from(bytes).toString())) {
      assert.ok(!followed.has(text), `${text} came twice`);
      followed.set(text, index);
    }
    if (followed.has(last)) return followed;
  }
}

const [written, followed] = await Promise.all([write(), follow()]);
for (const [text, index] of written) assert.equal(followed.get(text), index);

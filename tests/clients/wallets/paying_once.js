// A call with an id is applied at most once. A seeded adversary interleaves tabs, crashes them at any step, loses requests and
// answers, runs any copy that was ever sent, and changes the chain. It also spoils signatures, damages records, and falsely answers
// `signature` or an early `never`. clients/js/payments.js states the invariant.

import assert from "node:assert/strict";
import { execFile } from "node:child_process";
import { cpSync, mkdtempSync, readFileSync, readdirSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { test } from "node:test";
import { promisify } from "node:util";
import { DsnError, IdInUse, Rollup, wasApplied } from "dsn";
import { FileStore } from "dsn/file-store";
import { INFO, hashOf, hex, outcomeOf } from "./mock.js";

const SEEDS = Number(process.env.SEEDS ?? 60);
const IDS = ["a", "b", "c"];
const ACTION_OFFSET = 110; // of an Ethereum account's call
const SIGNATURE_OFFSET = 45; // here only a first byte of 0x11 is valid
const DAY = 86_400;
const TRANSACTION = /(?<="transaction":")[0-9a-f]+/;
const signerOf = (digit, sign = async () => false) => ({ address: `0x${digit.repeat(40)}`,
  signTypedData: () => sign().then((isSpoilt) => `0x${isSpoilt ? "21" : "11"}${"11".repeat(63)}1b`) });

const idsOf = (calls) => calls.map(({ id }) => id).sort();

class Crash extends Error {}

/** A rollup as docs/build/calls.md describes it, with the store and the chance of one run. */
class World {
  now = INFO.time_ms / 1000;
  chain = 1;
  faults = 0;
  texts = new Map();
  stored = new Set();
  sent = new Map(); // by hash: { id, expires, isValid, isPruned, ran: { ok, final, chain } }
  paid = new Set(); // the ids that were applied at some time since the last quiet moment
  signatures = 0;
  reads = 0;
  isClockHeld = false;

  constructor(t, seed, isDev = false) {
    this.random = () => (seed = (Math.imul(seed, 1664525) + 1013904223) >>> 0) / 2 ** 32;
    this.isDev = isDev;
    const { fetch } = globalThis;
    globalThis.fetch = (url, { body }) => this.fetch(new URL(url).pathname, body);
    t.after(() => (globalThis.fetch = fetch));
  }

  happens = (chance) => this.random() < chance * this.faults;
  pick = (list) => list[Math.floor(this.random() * list.length)];
  canRun = (call) => call.isValid && !call.ran && call.expires > this.now;

  /** Between two steps of a client, others run. */
  async step(mayCrash = true) {
    for (let turns = this.faults * this.random() * 60; turns > 0; turns--) await null;
    const call = this.pick([...this.sent.values()]);
    if (call && this.canRun(call) && call.expires <= this.now + DAY && this.happens(0.05)) this.run(call);
    if (call?.ran && !call.ran.final && this.happens(0.1)) call.ran.ok = this.random() < 0.5;
    if (call?.ran && this.happens(0.2)) call.ran.final = true;
    if (this.happens(0.01) && !this.isClockHeld) this.now += 700;
    this.check();
    if (mayCrash && this.happens(0.02)) throw new Crash();
  }

  run(call) {
    call.ran = { ok: !this.happens(0.6), final: false, chain: this.chain };
    this.check();
  }

  check() {
    const live = [...this.sent.values()].filter((call) => this.canRun(call) || (call.ran && (call.ran.ok || !call.ran.final)));
    if (new Set(live.map(({ id }) => id)).size < live.length) this.broken = "two calls of one id can be applied";
    for (const call of live) if (call.ran?.ok) this.paid.add(call.id);
  }

  /** A replacement drops what is not final. A rewind or a new network drops more, with the copies on their way. */
  changeChain(isReset) {
    this.chain++;
    for (const [hash, call] of this.sent) {
      if (isReset && (!this.isDev || !call.ran || this.random() < 0.7)) this.sent.delete(hash);
      else if (!call.ran?.final) call.ran = undefined;
      else if (isReset) call.ran.chain = this.chain;
    }
  }

  answer(path, body) {
    if (path === "/v1/rollup") return [200, { ...INFO, time_ms: this.now * 1000, rewinds: this.isDev ? this.chain : undefined }];
    const hash = hashOf(body);
    const call = this.sent.get(hash) ?? { id: Buffer.from(body).toString("latin1", ACTION_OFFSET), expires: Buffer.from(body).readUInt32BE(33) };
    const outcome = ({ ok, final, chain }) => outcomeOf({ hash, status: chain < this.chain ? "duplicate" : ok ? "applied" : "failed",
      cause: ok ? "none" : "application", finality: final ? "final" : "optimistic" });
    call.isValid = body[SIGNATURE_OFFSET] === 0x11;
    if (path === "/v1/call-status") {
      if (!call.isValid) return [400, { code: "bad_transaction", message: "the kernel refuses it" }];
      if (call.isPruned) return [200, { hash, status: "unknown", outcome: null }];
      if (call.expires > this.now && this.happens(0.1)) {
        this.isClockHeld = true; // or the answer could look true by the time it is checked
        return [200, { hash, status: "never", outcome: null }];
      }
      if (call.ran?.chain < this.chain) return [200, { hash, status: call.expires > this.now ? "pending" : "unknown", outcome: null }];
      if (!call.ran) return [200, { hash, status: this.canRun(call) ? "pending" : "never", outcome: null }];
      return [200, { hash, status: !call.ran.final ? "pending" : call.ran.ok ? "applied" : "failed", outcome: outcome(call.ran) }];
    }
    if (!this.stored.has(hex(body))) this.broken = "a call was sent before it was stored";
    this.sent.set(hash, call);
    this.check();
    const cause = call.expires <= this.now ? "expired" : call.expires > this.now + DAY ? "lifetime"
      : !call.isValid || this.happens(0.1) ? "signature" : this.happens(0.15) && "fee";
    if (cause) return [422, { code: "refused", message: cause, outcome: outcomeOf({ status: "refused", cause }) }];
    if (this.happens(0.3)) return [504, { code: "uncertain", message: "no answer" }];
    if (!call.ran) this.run(call);
    return [200, { hash, preblock: 1, outcome: outcome(call.ran) }];
  }

  async fetch(path, body) {
    await this.step(false);
    if (this.happens(0.05)) throw new Error("the request is lost");
    const [status, said] = this.answer(path, body);
    const headers = { "DSN-Rollup": INFO.address, "DSN-History": String(this.chain) };
    await this.step(false);
    if (this.happens(0.1)) throw new Error("the answer is lost");
    return new Response(JSON.stringify(said), { status, headers });
  }

  store = {
    get: (key) => this.step().then(() => (++this.reads && this.texts.get(key)) ?? null),
    keys: () => this.step().then(() => [...this.texts.keys()]),
    swap: async (key, expected, next) => {
      await this.step();
      if ((this.texts.get(key) ?? null) !== expected) return false;
      if (next === null) this.texts.delete(key);
      else this.stored.add(TRANSACTION.exec(this.texts.set(key, next).get(key))?.[0]);
      await this.step();
      return true;
    },
  };

  signer = signerOf("1", () => this.step().then(() => ++this.signatures && this.happens(0.15)));
  tab = (options) => new Rollup("http://127.0.0.1:1", { store: this.store, ...options });
  pay = (tab, id, options) => tab.call(this.signer, id, { id, waitMs: 0, ...options });
  records = () => [...this.texts.values()].filter((text) => TRANSACTION.test(text)).map((text) => JSON.parse(text));
  after = (seconds) => new Date((this.now + seconds) * 1000);

  /** Changes some calls' signatures, until the function that it returns restores the store. */
  damage() {
    const spoil = (call) => `${call.slice(0, 2 * SIGNATURE_OFFSET)}3${call.slice(2 * SIGNATURE_OFFSET + 1)}`;
    const damaged = [...this.texts].filter(([, text]) => TRANSACTION.test(text) && this.happens(0.1))
      .map(([key, text]) => [key, text, text.replace(TRANSACTION, spoil)]);
    for (const [key, , bad] of damaged) this.stored.add(TRANSACTION.exec(this.texts.set(key, bad).get(key))[0]);
    return () => damaged.forEach(([key, good, bad]) => this.texts.get(key) === bad && this.texts.set(key, good));
  }

  finalize() {
    for (const { ran } of this.sent.values()) if (ran) ran.final = true;
  }
}

async function act(world, tab) {
  const id = world.pick(IDS);
  const pay = () => world.pay(tab, id, world.happens(0.05) ? { expires: world.after(7 * DAY) } : {});
  const outcome = await world.pick([pay, pay, () => tab.pendingCalls({ waitMs: 0 }).then(() => null),
    async () => (await tab.resumeCall(id, { waitMs: 0 }))?.outcome])().catch((error) => {
    if (!(error instanceof Crash || error instanceof DsnError || error.message.startsWith("expires: "))) throw error;
  });
  if (outcome && wasApplied(outcome)) assert.ok(world.paid.has(id), "a false payment");
}

test("whatever happens, an id is paid at most once, and then once", async (t) => {
  for (let seed = 1; seed <= SEEDS; seed++) {
    await t.test(`seed ${seed}`, async (t) => {
      const world = new World(t, Math.imul(seed, 2654435761), seed % 3 === 0);
      world.faults = 1;
      for (let round = 0; round < 10; round++) {
        const tabs = [world.tab(), world.tab()];
        const restore = world.damage();
        await Promise.all([...tabs, ...tabs].map((tab) => act(world, tab)));
        restore();
        world.isClockHeld = false;
        if (world.happens(0.15)) world.changeChain(world.isDev || world.happens(0.5));
        world.paid.clear();
        world.check();
      }
      world.faults = 0;
      const listed = await world.tab().pendingCalls();
      assert.deepEqual(idsOf(listed), idsOf(world.records().filter(({ settled }) => !settled)));
      world.finalize();
      for (const id of IDS) {
        const wasNeverRefused = ({ signature, transaction }) => !signature && transaction[2 * SIGNATURE_OFFSET] !== "1";
        if (world.records().some((record) => record.id === id && wasNeverRefused(record))) {
          world.now += DAY; // it could run until it expires, for all that the client knows
          assert.ok(await world.tab().forgetCall(id));
        }
        const calls = () => [...world.sent.values()].filter((call) => call.id === id && call.ran);
        const isUnknown = calls().some(({ ran }) => ran.chain < world.chain);
        await world.pay(world.tab(), id).catch((error) => assert.ok(isUnknown && error instanceof DsnError, error));
        assert.ok(isUnknown || calls().filter(({ ran }) => ran.ok).length === 1, `${id} is not paid`);
      }
      assert.equal(world.broken, undefined);
    });
  }
});

test("a double click signs once, another id pays again, and an id has one action and sender", async (t) => {
  const world = new World(t, 1);
  const tab = world.tab();
  const pay = (id, action = "pay", signer = world.signer) => tab.call(signer, action, { id });
  const [first, second] = await Promise.all([pay("1"), pay("1")]);
  assert.deepEqual([world.signatures, first], [1, second]);
  assert.notEqual((await pay("2")).hash, first.hash);
  await assert.rejects(pay("1", "pay more"), (error) => error instanceof IdInUse && error.action === "pay" && !error.transaction);
  await assert.rejects(pay("1", "pay", signerOf("2")), IdInUse);
  for (const id of [undefined, null, 17, "", "x".repeat(257), "\ud800"]) await assert.rejects(pay(id), /^TypeError: id: /);
  await assert.rejects(new Rollup("http://127.0.0.1:1").call(world.signer, "pay", { id: "1" }), /^TypeError: .* needs the option `store`/);
  assert.equal(world.sent.size, 2);
});

test("a call whose answer was lost is listed until it has been resumed", async (t) => {
  const world = new World(t, 1);
  await world.pay(world.tab(), "told");
  await assert.rejects(world.tab().call(world.signer, "lost", { id: "lost", onSigned: () => assert.fail() }));
  const listed = async () => (await world.tab().pendingCalls()).map(({ id, last }) => `${id} ${last}`).sort();
  assert.deepEqual(await listed(), ["lost null", "told applied"]);
  await world.tab().send((await world.tab().pendingCalls()).find(({ id }) => id === "lost").transaction);
  world.finalize();
  assert.deepEqual(await listed(), ["lost null"]);
  assert.equal((await world.tab().resumeCall("lost", { final: true })).status, "applied");
  assert.deepEqual([await listed(), await world.tab().resumeCall("other"), world.signatures], [[], null, 2]);
});

test("a full store refuses a new id, and forgets only what is settled and old", async (t) => {
  const world = new World(t, 1);
  const tab = world.tab({ storeKeepMs: 0, storeCallsMax: 3 });
  for (const id of IDS) await world.pay(tab, id);
  await assert.rejects(world.pay(tab, "d"), /nothing was signed: the store has 3 calls/);
  world.finalize();
  await tab.pendingCalls();
  await assert.rejects(world.pay(world.tab({ storeCallsMax: 3 }), "d"), /nothing was signed/);
  for (let id = 0; id < 20; id++) {
    await world.pay(tab, String(id));
    await tab.pendingCalls(world.finalize());
  }
  const [key] = world.texts.keys();
  const { id } = JSON.parse(world.texts.get(key));
  world.texts.set(key, "{");
  await assert.rejects(world.pay(tab, id), /damaged/);
  assert.equal(world.signatures, 23);
});

test("a script settles its calls before their outcomes go, and fills no store", async (t) => {
  const world = new World(t, 1);
  t.mock.method(Date, "now", () => 1000 * world.now);
  for (let id = 0; id < 180; id++) {
    await world.pay(world.tab({ storeCallsMax: 61 }), String(id)); // just large enough
    world.finalize();
    world.now += DAY / 2;
    for (const call of world.sent.values()) call.isPruned = call.expires < world.now - DAY;
  }
  world.reads = 0;
  assert.deepEqual(await world.tab().pendingCalls(), []);
  assert.ok(world.reads < 5);
  assert.equal(world.texts.size, world.records().length);
  assert.equal(world.records().filter(({ id }) => id >= 120).length, 60);
});

test("without its outcome, only an applied call is forgotten in time", async (t) => {
  const world = new World(t, 1);
  t.mock.method(Date, "now", () => 1000 * world.now);
  await world.pay(world.tab(), "told");
  await assert.rejects(world.pay(world.tab(), "lost", { onSigned: () => assert.fail() }));
  await world.tab().send(world.records()[1].transaction);
  await assert.rejects(async () => world.tab().forgetCall("lost"), /is pending/);
  for (const call of world.sent.values()) call.isPruned = true;
  world.now += 29 * DAY;
  await assert.rejects(world.pay(world.tab(), "told"), /Unsure: .*last known result is "applied"/);
  assert.equal((await world.tab().pendingCalls()).length, 2);
  world.now += DAY;
  await world.pay(world.tab({ storeCallsMax: 2 }), "new");
  assert.deepEqual(idsOf(await world.tab().pendingCalls()), ["lost", "new"]);
  assert.deepEqual([await world.tab().forgetCall("lost"), await world.tab().forgetCall("lost"), world.texts.size], [true, false, 2]);
});

test("an applied call stays until its result was told", async (t) => {
  const world = new World(t, 1);
  t.mock.method(Date, "now", () => 1000 * world.now);
  await assert.rejects(world.pay(world.tab(), "lost", { onSigned: () => assert.fail() }));
  await world.tab().send(world.records()[0].transaction);
  for (const id of ["a", "b"]) {
    world.finalize();
    world.now += 31 * DAY;
    await world.pay(world.tab(), id);
  }
  assert.ok(idsOf(await world.tab().pendingCalls()).includes("lost"));
  assert.deepEqual([wasApplied(await world.pay(world.tab(), "lost")), world.signatures], [true, 3]);
});

test("a late expiry blocks no id", async (t) => {
  const world = new World(t, 1);
  t.mock.method(Date, "now", () => 1000 * world.now);
  await assert.rejects(world.pay(world.tab(), "a", { expires: world.after(DAY + 1) }), /^TypeError: expires: .*24 hours/);
  await world.pay(world.tab(), "a", { expires: world.after(DAY) });
  world.sent.clear(); // a rewind
  world.now -= DAY;
  await assert.rejects(world.pay(world.tab(), "a"), /^Rejected: .*forgetCall frees the id/);
  assert.ok(await world.tab().forgetCall("a"));
  assert.deepEqual([wasApplied(await world.pay(world.tab(), "a")), world.signatures], [true, 2]);
});

function folder(t) {
  const path = mkdtempSync(join(tmpdir(), "dsn-calls-"));
  t.after(() => rmSync(path, { recursive: true }));
  return path;
}

test("processes that share a FileStore lose no swap, and leave nothing behind", async (t) => {
  // The key is absent at each third step, so creations and removals race too.
  const count = `import { FileStore } from "dsn/file-store";
    const store = new FileStore(process.argv[1]), won = [0, 0, 0];
    await Promise.all([1, 2, 3].map(async () => {
      for (let tries = 0; tries < 30; tries++) {
        const text = await store.get("k");
        if (await store.swap("k", text, ["1", "2", null][Number(text)])) won[Number(text)]++;
      }
    }));
    console.log(JSON.stringify(won));`;
  const path = folder(t);
  const runs = await Promise.all([1, 2].map(() => promisify(execFile)(process.execPath, ["--input-type=module", "-e", count, path])));
  const won = [0, 1, 2].map((step) => runs.reduce((sum, { stdout }) => sum + JSON.parse(stdout)[step], 0));
  const last = Number(await new FileStore(path).get("k"));
  assert.ok(won[2] > 0);
  assert.deepEqual(won, [0, 1, 2].map((step) => won[2] + Number(step < last)));
  assert.equal(readdirSync(join(path, "texts")).length, Math.sign(last));
});

test("damage to a FileStore stops only its own id, and is not taken for absence", { timeout: 120_000 }, async (t) => {
  const world = new World(t, 1);
  const [path, tab] = [folder(t), () => world.tab({ store: new FileStore(path) })];
  const [keys, texts, running] = [join(path, "keys"), join(path, "texts"), tab()];
  await world.pay(running, "old");
  for (const name of readdirSync(texts)) if (TRANSACTION.test(readFileSync(join(texts, name), "utf8"))) rmSync(join(texts, name));
  for (const key of [...readdirSync(keys), "."]) writeFileSync(join(keys, key, ".DS_Store"), "");
  writeFileSync(join(keys, `${INFO.address}-${"0".repeat(64)}`), "");
  await world.pay(tab(), "new");
  assert.deepEqual((await tab().pendingCalls()).map(({ id, last }) => `${id} ${last}`), ["new applied", "old unreadable"]);
  await assert.rejects(world.pay(tab(), "old"), /damaged/);
  assert.ok(await tab().forgetCall("old"));
  assert.deepEqual(idsOf(await tab().pendingCalls()), ["new"]);
  rmSync(keys, { recursive: true });
  for (const client of [running, tab()]) await assert.rejects(world.pay(client, "new"), /the store .*keys/);
  assert.equal(world.signatures, 2);
});

test("a stored FileStore opens", async (t) => {
  const world = new World(t, 1);
  const path = folder(t);
  cpSync(new URL("call_store_v1", import.meta.url), path, { recursive: true });
  const tab = world.tab({ store: new FileStore(path) });
  assert.deepEqual((await tab.pendingCalls()).map(({ id }) => id), ["in doubt é"]);
  assert.equal((await tab.call(world.signer, "paid", { id: "paid" })).finality, "final");
  assert.equal(world.signatures + world.sent.size, 0);
});

// The checks before a deposit, through a real Taquito toolkit and an L1 that repeats what Octez answered.

import assert from "node:assert/strict";
import { test } from "node:test";
import { TezosToolkit } from "@taquito/taquito";
import { Rollup, Unreachable } from "dsn";
import { CONTRACT, INFO, VECTORS, refuse, serve } from "./mock.js";
import { ORIGINATIONS } from "./tezos.js";

const { sender } = VECTORS.calls[0];
const shown = (kind, state) => [{ kind, kernel: "11", state, notice_ends: 9, seconds_left: 0, lapses: 99 }];

/** A test may change `l1` later. The wallet throws "sent". */
async function rollupOf(t, l1, options = {}) {
  const answer = (request) => {
    const last = request.url.pathname.split("/").at(-1);
    const level = Number(request.url.pathname.split("/")[4]);
    if (level < (l1.oldest ?? l1.level) || (last === "whitelist" && l1.hidesWhitelist)) return refuse(404, "not_found")(request);
    if (last === "header") return { level: l1.level + 9 };
    if (last === String(level)) return { operations: [[], [], [], level === l1.level ? l1.operations : []] };
    if (last === "whitelist") return l1.whitelist ?? null;
    if (last === "script" && l1.failures-- > 0) return refuse(502, "bad_gateway")(request);
    return (l1.script && { script: l1.script, balance: "0" }[last]) ?? refuse(404, "not_found")(request);
  };
  const { url } = await serve(t, { "/v1/rollup": () => ({ ...INFO, halt: l1.halt ?? null, announcements: "announced" in l1 ? l1.announced : [],
    bridge: { ...INFO.bridge, contract: l1.address } }), "*": answer });
  const tezos = new TezosToolkit(url);
  t.mock.method(tezos.wallet, "transfer", () => assert.fail("sent"));
  t.mock.method(tezos.wallet, "pkh", async () => sender);
  return new Rollup(url, { tezos, address: INFO.address, bridge: l1.address, ...options });
}

test("only version 4 gets a deposit, and the ways out of every bridge stay open", async (t) => {
  const { mock } = t.mock.method(console, "warn", () => {});
  for (const [name, origination] of Object.entries(ORIGINATIONS)) {
    const [rollup, isNewest] = [await rollupOf(t, origination), name.startsWith("bridge_v4")];
    assert.equal((await rollup.inspectBridge()).verdict, isNewest ? "empty" : "foreign", name);
    await assert.rejects(rollup.deposit(sender, 1_000_000), isNewest ? /sent/ : /foreign code.*allowForeignBridge/, name);
    if (!isNewest) await assert.rejects(rollup.depositToken(sender, `${CONTRACT}:0`, 1), /foreign code/, name);
    await assert.rejects(rollup.force("00"), /sent/, name);
    await assert.rejects(rollup.claim(sender), /sent/, name);
  }
  assert.equal(mock.callCount(), 0);
});

test("the override takes an earlier bridge only if L1 shows that it started empty", async (t) => {
  const deposit = async (l1) => (await rollupOf(t, l1, { allowForeignBridge: true })).deposit(sender, 1_000_000);
  for (const [name, origination] of Object.entries(ORIGINATIONS).filter(([name]) => /^bridge(?!_v4)/.test(name))) {
    await assert.rejects(deposit(origination), { empty: /sent/, planted: /planted storage/ }[origination.verdict], name);
  }
  await assert.rejects(deposit({ ...ORIGINATIONS.bridge_v3, oldest: ORIGINATIONS.bridge_v3.level + 1 }), /no receipt of its origination/);
  await assert.rejects(deposit({ address: CONTRACT }), /does not show its code/);
});

test("nothing is paid to addresses that only a server names", async (t) => {
  for (const missing of ["address", "bridge"]) {
    const rollup = await rollupOf(t, ORIGINATIONS["bridge_v4 with everything"], { [missing]: undefined });
    await assert.rejects(rollup.deposit(sender, 1_000_000), /needs the options address/);
    await assert.rejects(rollup.depositToken(sender, `${CONTRACT}:0`, 1), /needs the options address/);
    await assert.rejects(rollup.force("00"), /needs the options address/);
    await assert.rejects(rollup.claim(sender), /sent/);
  }
});

test("each refusal, also for a check that could not run, has its own override", async (t) => {
  t.mock.method(console, "warn", () => {});
  const all = { allowForeignBridge: true, allowWhitelist: true, allowHalted: true, allowPendingUpgrade: true };
  for (const [option, change] of [["allowForeignBridge", ORIGINATIONS["other code"]], ["allowForeignBridge", { script: {} }],
    ["allowWhitelist", { whitelist: [sender] }], ["allowHalted", { halt: { reason: "it is halted" } }],
    ["allowWhitelist", { hidesWhitelist: true }], ["allowHalted", { halt: { cause: "handover", reason: "it is halted" } }],
    ...[shown("kernel", "notice"), shown("kernel", "ready"), shown("settings", "exits"), null].map((announced) => ["allowPendingUpgrade", { announced }])]) {
    const l1 = { ...ORIGINATIONS["bridge_v4 with everything"], ...change };
    const refusing = await rollupOf(t, l1, { ...all, [option]: false });
    await assert.rejects(refusing.deposit(sender, 1_000_000), new RegExp(option));
    await assert.rejects(refusing.depositToken(sender, `${CONTRACT}:0`, 1), new RegExp(option));
    await assert.rejects(refusing.force("00"), /sent/);
    await assert.rejects((await rollupOf(t, l1, { [option]: true })).deposit(sender, 1_000_000), /sent/);
  }
});

test("no deposit follows the end of a notice", async (t) => {
  const honest = ORIGINATIONS["bridge_v4 with everything"];
  for (const state of ["exits", "ready"]) {
    const l1 = { ...honest, announced: shown("kernel", "notice") };
    const rollup = await rollupOf(t, l1, { allowHalted: true });
    await rollup.info(); // which is reused for calls
    l1.announced = shown("kernel", state);
    await assert.rejects(rollup.deposit(sender, 1_000_000), /has ended.*allowPendingUpgrade/);
    await assert.rejects(rollup.depositToken(sender, `${CONTRACT}:0`, 1), /has ended.*allowPendingUpgrade/);
    await assert.rejects(rollup.force("00"), /sent/);
  }
});

test("a failed request for the code is repeated, and is never taken for foreign code", async (t) => {
  const { mock } = t.mock.method(console, "warn", () => {});
  const honest = ORIGINATIONS["bridge_v4 with everything"];
  const deposit = async (l1, options) => (await rollupOf(t, l1, options)).deposit(sender, 1_000_000);
  await assert.rejects(deposit({ ...honest, failures: 2 }), /sent/);
  await assert.rejects(deposit({ ...ORIGINATIONS["other code"], failures: 2 }), /foreign code/);
  await assert.rejects(deposit({ ...honest, failures: Infinity }),
    (error) => error instanceof Unreachable && /the request for its code failed/.test(error.message));
  await assert.rejects(deposit({ ...honest, failures: Infinity }, { allowForeignBridge: true }), Unreachable);
  assert.equal(mock.callCount(), 0);
});

// The checks before a deposit, through a real Taquito toolkit and an L1 that repeats what Octez answered.

import assert from "node:assert/strict";
import { test } from "node:test";
import { TezosToolkit } from "@taquito/taquito";
import { Rollup, Unreachable } from "dsn";
import { CONTRACT, INFO, VECTORS, refuse, serve } from "./mock.js";
import { ORIGINATIONS } from "./tezos.js";

const { sender } = VECTORS.calls[0];

/** A test may change `l1` later. The wallet throws "sent". */
async function rollupOf(t, l1, options = {}) {
  const answer = (request) => {
    const last = request.url.pathname.split("/").at(-1);
    if (last === "whitelist") return l1.whitelist ?? null;
    if (last === "script" && l1.failures-- > 0) return refuse(502, "bad_gateway")(request);
    return (l1.script && { script: l1.script, balance: "0" }[last]) ?? refuse(404, "not_found")(request);
  };
  const { url } = await serve(t, { "/v1/rollup": () => ({ ...INFO, halt: l1.halt ?? null, announcements: "announced" in l1 ? l1.announced : [],
    bridge: { ...INFO.bridge, contract: l1.address } }), "*": answer });
  const tezos = new TezosToolkit(url);
  t.mock.method(tezos.wallet, "transfer", () => assert.fail("sent"));
  t.mock.method(tezos.wallet, "pkh", async () => sender);
  return new Rollup(url, { tezos, ...options });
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
  await assert.rejects((await rollupOf(t, ORIGINATIONS.bridge_v3, { allowForeignBridge: true })).deposit(sender, 1_000_000), /sent/);
  await assert.rejects((await rollupOf(t, { address: CONTRACT })).deposit(sender, 1_000_000), /sent/);
  assert.match(mock.calls.map((call) => call.arguments).join(), /foreign code.*does not show its code/);
});

test("a foreign bridge, a whitelist and a halt are refused, each unless its own option is set", async (t) => {
  t.mock.method(console, "warn", () => {});
  const all = { allowForeignBridge: true, allowWhitelist: true, allowHalted: true };
  for (const [option, change] of [["allowForeignBridge", ORIGINATIONS["other code"]], ["allowForeignBridge", { script: {} }],
    ["allowWhitelist", { whitelist: [sender] }], ["allowHalted", { halt: { reason: "it is halted" } }]]) {
    const l1 = { ...ORIGINATIONS["bridge_v4 with everything"], ...change };
    const refusing = await rollupOf(t, l1, { ...all, [option]: false });
    await assert.rejects(refusing.deposit(sender, 1_000_000), new RegExp(option));
    await assert.rejects(refusing.depositToken(sender, `${CONTRACT}:0`, 1), new RegExp(option));
    await assert.rejects(refusing.force("00"), /sent/);
    await assert.rejects((await rollupOf(t, l1, { [option]: true })).deposit(sender, 1_000_000), /sent/);
  }
});

test("a handover that waits gives a deposit only a warning", async (t) => {
  const { mock } = t.mock.method(console, "warn", () => {});
  const during = (cause) => rollupOf(t, { ...ORIGINATIONS["bridge_v4 with everything"], halt: { cause, reason: "it is halted", exits_work: true } });
  await assert.rejects((await during("clock")).deposit(sender, 1_000_000), /allowHalted/);
  await assert.rejects((await during("handover")).deposit(sender, 1_000_000), /sent/);
  assert.deepEqual(mock.calls.map((call) => call.arguments), [["dsn: it is halted"]]);
});

test("no deposit follows the end of a notice, and other announcements get a warning", async (t) => {
  const { mock } = t.mock.method(console, "warn", () => {});
  const shown = (kind, state) => [{ kind, kernel: "11", state, notice_ends: 9, seconds_left: 0, lapses: 99 }];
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
  for (const [announced, allowPendingUpgrade, warning] of [[shown("kernel", "ready"), true, /has ended/],
    [shown("kernel", "notice"), false, /before level 9/], [shown("settings", "exits"), false, /new settings/],
    [null, false, /whether a new kernel is announced/]]) {
    await assert.rejects((await rollupOf(t, { ...honest, announced }, { allowPendingUpgrade })).deposit(sender, 1_000_000), /sent/);
    assert.match(mock.calls.at(-1).arguments[0], warning);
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
  assert.equal(mock.callCount(), 0);
  await assert.rejects(deposit({ ...honest, failures: Infinity }, { allowForeignBridge: true }), /sent/);
  assert.equal(mock.callCount(), 1);
});

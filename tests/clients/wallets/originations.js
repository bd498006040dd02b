// The bridge's initial storage, through a real Taquito toolkit and an L1 that repeats what Octez answered.

import assert from "node:assert/strict";
import { test } from "node:test";
import { TezosToolkit } from "@taquito/taquito";
import { Rollup, Unreachable } from "dsn";
import { CONTRACT, INFO, VECTORS, refuse, serve } from "./mock.js";
import { ORIGINATIONS } from "./tezos.js";

const { sender } = VECTORS.calls[0];

/** The node has pruned the levels below `oldest`. A test may change `l1` later. The wallet throws "sent". */
async function rollupOf(t, l1, options = {}) {
  const answer = (request) => {
    const { level, script, operations, head = 1000, oldest = 0 } = l1;
    l1.requests++;
    const [block, ...rest] = request.url.pathname.split("/").slice(4);
    if (rest.at(-1) === "whitelist") return l1.whitelist ?? null;
    if (rest.at(-1) === "script" && l1.failures-- > 0) return refuse(502, "bad_gateway")(request);
    const at = block.startsWith("head") ? head - Number(block.slice(5)) : Number(block);
    const answers = { "": { operations: [[], [], [], at === level ? operations : []] }, header: { level: at },
      ...(at >= level && { script, balance: "0" }) };
    return (at >= oldest && answers[rest.at(-1) ?? ""]) || refuse(404, "not_found")(request);
  };
  const { url } = await serve(t, { "/v1/rollup": () => ({ ...INFO, halt: l1.halt, announcements: "announced" in l1 ? l1.announced : [],
    bridge: { ...INFO.bridge, contract: l1.address } }),
    "/v1/state": () => ({ preblock: 3, finality: "final", value: l1.fault ?? null }), "*": answer });
  const tezos = new TezosToolkit(url);
  t.mock.method(tezos.wallet, "transfer", () => assert.fail("sent"));
  t.mock.method(tezos.wallet, "pkh", async () => sender);
  return new Rollup(url, { tezos, ...options });
}

test("no deposit goes to a bridge with planted storage, and one that cannot be checked gets a warning", async (t) => {
  const { mock } = t.mock.method(console, "warn", () => {});
  const cases = Object.entries(ORIGINATIONS).map(([name, each]) => [name, each, !name.startsWith("bridge") ? "foreign" : each.verdict]);
  cases.push(["pruned", ORIGINATIONS["bridge_v3 with a credit"], "unknown", 900], ["pruned", ORIGINATIONS["bridge_v4 with everything"], "empty", 900]);
  for (const [name, origination, verdict, oldest] of cases) {
    const [rollup, warnings] = [await rollupOf(t, { ...origination, oldest }), mock.callCount()];
    assert.equal((await rollup.inspectBridge()).verdict, verdict, name);
    await assert.rejects(rollup.deposit(sender, 1_000_000), { planted: /planted storage/, foreign: /foreign code/ }[verdict] ?? /sent/, name);
    assert.equal(mock.callCount() - warnings, Number(verdict === "unknown"), name);
    if (verdict === "planted") await assert.rejects(rollup.depositToken(sender, `${CONTRACT}:0`, 1), /planted storage/, name);
  }
});

test("a foreign bridge, a whitelist and a halt are refused, each unless its own option is set", async (t) => {
  t.mock.method(console, "warn", () => {});
  const all = { allowForeignBridge: true, allowWhitelist: true, allowHalted: true };
  for (const [option, change] of [["allowForeignBridge", ORIGINATIONS["other code"]], ["allowForeignBridge", { script: {} }],
    ["allowWhitelist", { whitelist: [sender] }], ["allowHalted", { fault: "61" }], ["allowHalted", { halt: { reason: "it is halted" } }]]) {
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

test("only a final origination's verdict is kept, and a rolling node is searched once", async (t) => {
  const [honest, planted] = [ORIGINATIONS.bridge_v3, ORIGINATIONS["bridge_v3 with a credit"]];
  const otherBranch = JSON.parse(JSON.stringify(honest.operations).replaceAll(honest.address, planted.address));
  const l1 = { ...planted };
  let rollup = await rollupOf(t, l1);
  const expect = async (verdict, requestsMax, change) => {
    Object.assign(l1, change, { requests: 0 });
    assert.equal((await rollup.inspectBridge()).verdict, verdict);
    assert.ok(l1.requests <= requestsMax, `${l1.requests} requests`);
  };
  await expect("empty", 30, { head: planted.level + 1, operations: otherBranch });
  await expect("planted", 30, { head: planted.level + 2, operations: planted.operations });
  await expect("planted", 0);

  rollup = await rollupOf(t, l1);
  await expect("unknown", 30, { head: 10_000_000, oldest: 9_000_000 });
  await expect("unknown", 5);
  await expect("planted", 30, { oldest: 0 });
});

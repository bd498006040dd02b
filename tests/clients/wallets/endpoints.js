// An answer belongs to the rollup and the question asked. ../test_endpoints.py has the same cases for Python.

import assert from "node:assert/strict";
import { test } from "node:test";
import { Network, Rollup } from "dsn";
import { INFO, VECTORS, disconnect, inTurn, ordered, outcomeOf, refuse, serve } from "./mock.js";

const { sender, transaction } = VECTORS.calls[0];
const OTHER = "sr16gW4duQ14BRJ1Yj4HzGxgxUsZXhU8j2S2";
const FOREIGN = { name: "Refused", code: "wrong_rollup", message: new RegExp(`serves the rollup ${OTHER}, expected ${INFO.address}`) };
const MUTEZ = 2_000_000;

const event = (name, id) => `id: ${id}\nevent: ${name}\ndata: ${JSON.stringify(outcomeOf())}\n\n`;

/** Changing the result's `address` puts another server behind its URL. */
async function sequencer(t, address, value) {
  const state = { address, routes: {
    "/v1/rollup": () => ({ ...INFO, address: state.address }),
    "/readyz": () => "ready",
    "/v1/state": () => ({ preblock: 41, finality: "final", value: `0${value}` }),
    "/v1/outcomes/item-1": () => outcomeOf(),
    "/v1/transactions": refuse(422, "refused", { outcome: outcomeOf({ status: "refused", cause: "signature" }) }),
    "/v1/outcomes": ({ response }) => void response.write(event("head", "1.0") + event("final", `${value}.0`)),
  } };
  const answer = (request) => {
    if (state.isUnnamed) request.response.removeHeader("DSN-Rollup");
    else request.response.setHeader("DSN-Rollup", state.address);
    return (state.routes[request.url.pathname] ?? refuse(404, "not_found"))(request);
  };
  return Object.assign(state, await serve(t, { "/v1/rollup": answer, "*": answer }));
}

const valueAt = async (rollup, waitMs) => (await rollup.state("/a", { waitMs })).value[0];

test("no answer of another rollup counts", async (t) => {
  for (const address of [INFO.address, undefined]) {
    const [ours, theirs] = [await sequencer(t, INFO.address, 1), await sequencer(t, OTHER, 9)];
    const [both, one] = [new Rollup([ours.url, theirs.url], { address }), new Rollup(ours.url, { address })];
    assert.deepEqual([await valueAt(both), await valueAt(one)], [1, 1]);
    if (address) assert.equal(await valueAt(new Rollup([theirs.url, ours.url], { address })), 1);
    ours.address = OTHER;
    const waitMs = 0;
    for (const rollup of [one, both]) {
      for (const read of [() => valueAt(rollup, 0), () => rollup.state("/a", { final: true, waitMs }), () => rollup.outcome("item-1", { waitMs }),
        () => rollup.outcome("item-2", { waitMs }), () => rollup.history(sender, { waitMs }), () => rollup.events({ patienceMs: 0 }),
        () => rollup.info({ waitMs }), () => rollup.send(transaction, { waitMs })]) await assert.rejects(read, FOREIGN);
    }
    ours.close();
    await assert.rejects(valueAt(both, 0), FOREIGN);
  }
});

test("no answer counts that names no rollup", async (t) => {
  const server = Object.assign(await sequencer(t, INFO.address, 1), { isUnnamed: true });
  server.routes["/v1/transactions"] = ordered();
  const [rollup, waitMs] = [new Rollup(server.url), 600_000];
  for (const read of [() => valueAt(rollup, waitMs), () => rollup.outcome("item-2", { waitMs })]) await assert.rejects(read, { code: "no_rollup" });
  await assert.rejects(rollup.send(transaction, { waitMs: 0 }), { name: "Unsure" });
});

test("nothing goes to a node that names no rollup", async (t) => {
  const node = await serve(t, { "/global/smart_rollup_address": refuse(404, "not_found"), "/l1/claim": () => ({}) });
  await assert.rejects(new Rollup((await serve(t)).url, { rollupNodeUrl: node.url }).claim(sender), { status: 404 });
  assert.equal(node.seen("/l1/claim").length, 0);
});

test("nothing goes to the node of another rollup", async (t) => {
  const node = await serve(t, { "/global/smart_rollup_address": () => OTHER, "/l1/claim": () => ({}) });
  await assert.rejects(new Rollup((await serve(t)).url, { rollupNodeUrl: node.url }).claim(sender), FOREIGN);
  assert.equal(node.seen("/l1/claim").length, 0);
});

test("observers of two networks are not mixed", async (t) => {
  const observer = (chain) => serve(t, { "*": (request) => {
    request.response.setHeader("DSN-Chain", chain);
    return { chain };
  } });
  const [first, second] = [await observer("aa"), await observer("bb")];
  const network = new Network([first.url, second.url]);
  assert.deepEqual(await network.proof("00"), { chain: "aa" });
  first.close();
  await assert.rejects(network.proof("00"), { code: "wrong_chain" });
});

test("each request of a Network begins at the first URL", async (t) => {
  const [first, second] = [await serve(t, { "*": inTurn(disconnect, () => ({ from: 1 })) }), await serve(t, { "*": () => ({ from: 2 }) })];
  const network = new Network([first.url, second.url]);
  assert.deepEqual([await network.proof("00"), await network.proof("00")], [{ from: 2 }, { from: 1 }]);
  assert.deepEqual(first.seen("/readyz"), []);
});

test("a Network asks for a missing answer until the wait is over", async (t) => {
  const [network, begun] = [new Network((await serve(t)).url), Date.now()];
  await assert.rejects(network.find("00", { waitMs: 300 }), { status: 404 });
  assert.ok(Date.now() - begun >= 300);
});

test("only a refusal by all observers ends the wait", async (t) => {
  const locked = await serve(t, { "*": refuse(401, "unauthenticated") });
  await assert.rejects(new Network(locked.url).proof("00", { waitMs: 600_000 }), { status: 401 });
  assert.equal(locked.seen("/v1/transactions/00/proof").length, 1);
  const late = await serve(t, { "*": inTurn(refuse(404, "not_found"), () => ({ from: 2 })) });
  assert.deepEqual(await new Network([locked.url, late.url]).proof("00", { waitMs: 600_000 }), { from: 2 });
});

test("an observer with a ready sequencer is preferred", async (t) => {
  const [stuck, good] = [await sequencer(t, INFO.address, 0), await sequencer(t, INFO.address, 5)];
  stuck.routes["/readyz"] = ({ response }) => response.setHeader("DSN-Sequencer", "unready") && "ready";
  let value = 0; // a busy machine can miss the second that /readyz gets
  for (let tries = 0; tries < 20 && value === 0; tries++) value = await valueAt(new Rollup([stuck.url, good.url]));
  assert.equal(value, 5);
});

test("a stream leaves a server that is not ready, and reads follow", { timeout: 120_000 }, async (t) => {
  const [stuck, good] = [await sequencer(t, INFO.address, 0), await sequencer(t, INFO.address, 5)];
  let nowMs = 0;
  t.mock.method(performance, "now", () => (nowMs += 5000));
  stuck.routes["/v1/outcomes"] = ({ response }) => {
    stuck.routes["/readyz"] = refuse(503, "not_ready");
    const beat = setInterval(() => response.write(event("head", "1.0")), 20);
    response.on("close", () => clearInterval(beat));
  };
  const rollup = new Rollup([stuck.url, good.url]);
  for await (const { cursor } of await rollup.events()) {
    assert.equal(cursor, "5.0");
    break;
  }
  assert.equal(await valueAt(rollup), 5);
  good.routes["/readyz"] = refuse(503, "not_ready");
  assert.equal(await valueAt(new Rollup([stuck.url, good.url])), 0, "without a ready one, the first is used");
});

/** When the deposit is sent, item 1 is final and item 2 is not. Then the final log has these amounts. */
async function reorganised(t, amounts, { step = 3, routes = {} } = {}) {
  let [items, applied, level] = [2, 1, 10];
  const { url } = await serve(t, {
    "/v1/rollup": () => ({ ...INFO, bridge: { ...INFO.bridge, items, applied, final_items: applied, level: (level += step) } }),
    "/l1/deposit": () => ({ items: (items = applied = amounts.length) }),
    "/global/smart_rollup_address": () => INFO.address,
    ...routes,
    ...Object.fromEntries(amounts.map((amount, index) =>
      [`/v1/outcomes/item-${index + 1}`, () => outcomeOf({ item: index + 1, deposit: { amount: String(amount), receiver: sender } })])),
  });
  return new Rollup(url, { rollupNodeUrl: url });
}

test("a deposit finds its item after a reorganisation", async (t) => {
  for (const [amounts, number] of [[[MUTEZ, MUTEZ], 2], [[MUTEZ, MUTEZ, 9], 2], [[MUTEZ, MUTEZ, MUTEZ], 3], [[MUTEZ, 9, MUTEZ], 3]]) {
    const rollup = await reorganised(t, amounts);
    assert.equal((await rollup.deposit(sender, MUTEZ, { waitMs: 60_000 })).item, number);
  }
});

test("an equal item is not returned before the deposit can be final", async (t) => {
  const rollup = await reorganised(t, [MUTEZ, MUTEZ], { step: 0 });
  await assert.rejects(rollup.deposit(sender, MUTEZ, { waitMs: 0 }), { name: "Unsure", message: /look at item-2/ });
});

test("an earlier equal deposit is not taken for a lost one", async (t) => {
  const deposit = async (before) => (await reorganised(t, [MUTEZ, MUTEZ], { routes: {
    "/global/block/head/durable/wasm_2_0_0/value": inTurn(() => `00000000${before}`, () => "01000000aa"),
    "/v1/outcomes/item-3": refuse(400, "bad_request"), // ends the wait
  } })).deposit(sender, MUTEZ, { waitMs: 60_000 });
  await assert.rejects(deposit("aa"), { name: "Unsure" });
  assert.equal((await deposit("bb")).item, 2);
});

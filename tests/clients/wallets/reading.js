// Reads are never older than an outcome that the client has returned, and a stream resumes where it broke.

import assert from "node:assert/strict";
import { once } from "node:events";
import { test } from "node:test";
import { InMemorySigner } from "@taquito/signer";
import { Rollup } from "dsn";
import { INFO, VECTORS, disconnect, inTurn, ordered, outcomeOf, refuse, serve } from "./mock.js";

const { secret_key, transaction, hash, sender, sender_bytes } = VECTORS.calls[0];
const stateAt = (preblock, value, finality = "optimistic") => () => ({ preblock, finality, value });

/** Each event is [id, name, data]. The connection then stays open, unless `ends`. */
const stream = (events, ends = false) => ({ response, headers }) => {
  assert.equal(headers.accept, "text/event-stream");
  response.write(events.map(([id, name, data]) => `id: ${id}\nevent: ${name}\ndata: ${JSON.stringify(data)}\n\n`).join(""));
  if (ends) response.end();
};

test("a read after a call waits for its pre-block, also at a server that lags", async (t) => {
  const lagging = await serve(t, { "/v1/transactions": ordered(), "/v1/state": inTurn(refuse(503, "behind"), stateAt(40, "0000000000000001")) });
  const other = await serve(t, { "/v1/state": inTurn(disconnect, stateAt(41, "ff00000000000002")) });
  const rollup = new Rollup([lagging.url, other.url]);
  await rollup.send(transaction);
  assert.equal(await rollup.stateU64("balance", sender), 0xff00000000000002n);
  const queries = [lagging, other].flatMap((server) => server.seen("/v1/state")).map(({ query }) => `${query.path} ${query.after}`);
  assert.deepEqual(queries, Array(4).fill(`/state/app/balance/${sender_bytes} 41`));
});

test("a read waits for an item between two pre-blocks", async (t) => {
  const sequencer = (applied) => serve(t, { "/v1/rollup": () => ({ ...INFO, bridge: { ...INFO.bridge, applied } }),
    "/v1/state": stateAt(41, `0${applied}`), "/v1/transactions": ordered({ kind: "forced", item: 2, position: null }) });
  const rollup = new Rollup([(await sequencer(1)).url, (await sequencer(2)).url]);
  await rollup.send(transaction);
  assert.deepEqual((await rollup.state("/a")).value, Uint8Array.of(2));
});

test("a history is paged, and has the last outcome", async (t) => {
  const page = (preblock, ids, more) => () => ({ outcomes: ids.map((id) => outcomeOf({ id })), cursor: "5.1", more, preblock, complete_from: 1 });
  const server = await serve(t, { "/v1/transactions": ordered(),
    "/v1/outcomes": inTurn(page(40, ["b"], true), page(41, ["c", "b"], true), page(40, ["a"], false)) });
  const rollup = new Rollup(server.url);
  await rollup.send(transaction);
  const first = await rollup.history(sender, { limit: 2 });
  const last = await rollup.history(sender, { before: first.cursor });
  assert.deepEqual([...first.outcomes, ...last.outcomes].map(({ id }) => id), ["c", "b", "a"]);
  assert.equal(last.cursor, null);
  assert.deepEqual(server.seen("/v1/outcomes").slice(1).map(({ query }) => [query.account, query.order, query.limit, query.after]),
    [[sender, "desc", "2", undefined], [sender, "desc", "100", "5.1"]]);
  for (const options of [{ limit: 0 }, { limit: 1001 }, { before: "x" }]) await assert.rejects(rollup.history(sender, options), TypeError);
});

test("a name in the state can have parts", async (t) => {
  const server = await serve(t, { "/v1/state": stateAt(1, "0000000000000009") });
  assert.equal(await new Rollup(server.url).stateU64("BTC/XTZ"), 9n);
  assert.equal(server.seen("/v1/state")[0].query.path, "/state/app/BTC/XTZ");
  for (const name of ["/BTC", "BTC/", "BTC//XTZ", "BTC XTZ"]) await assert.rejects(new Rollup(server.url).stateU64(name), TypeError);
});

test("every outcome raises `after`, and an older one does not lower it", async (t) => {
  const server = await serve(t, { "/v1/outcomes/item-1": () => outcomeOf({ preblock: 50 }), "/v1/transactions": ordered(),
    "/v1/outcomes": stream([["60.0", "optimistic", outcomeOf({ preblock: 60 })]]),
    "/v1/state": stateAt(99, null), "/v1/dry-run": () => ({ outcome: outcomeOf({ preblock: 100 }) }) });
  const rollup = new Rollup(server.url);
  assert.equal(await rollup.stateU64("total"), 0n);
  await rollup.outcome("item-1");
  await rollup.send(transaction);
  await rollup.dryRun(new InMemorySigner(secret_key), "pay");
  await rollup.state("/a");
  for await (const update of await rollup.events()) if (update) break;
  await rollup.state("/a");
  await rollup.state("/a", { after: 7 });
  assert.deepEqual(server.seen("/v1/state").map(({ query }) => query.after), ["0", "50", "60", "7"]);
  assert.equal(server.seen("/v1/dry-run")[0].query.after, "50");
});

test("`final` accepts only final answers", async (t) => {
  const server = await serve(t, { "/v1/state": inTurn(stateAt(9, "01"), stateAt(9, "02", "final")),
    [`/v1/outcomes/${hash}`]: inTurn(refuse(404, "not_found"), () => outcomeOf(), () => outcomeOf({ finality: "final", preblock: 9 })) });
  const rollup = new Rollup(server.url);
  assert.equal((await rollup.outcome(`0x${hash.toUpperCase()}`, { final: true })).finality, "final");
  assert.deepEqual((await rollup.state("/a", { final: true })).value, Uint8Array.of(2));
  assert.equal(server.seen(`/v1/outcomes/${hash}`)[0].query.wait, "final");
  assert.equal(server.seen("/v1/state")[0].query.final, "true");
});

test("a permanent refusal is not retried", async (t) => {
  const server = await serve(t, { "/v1/state": refuse(400, "bad_path"), "/v1/outcomes": refuse(501, "no_outcomes") });
  const rollup = new Rollup(server.url);
  await assert.rejects(rollup.state("/a b"), { code: "bad_path" });
  await assert.rejects(rollup.events(), { code: "no_outcomes" });
  await assert.rejects(rollup.outcome("item-9", { waitMs: 0 }), { status: 404 });
  await assert.rejects(rollup.outcome("../rollup"), TypeError);
  assert.deepEqual(["/v1/state", "/v1/outcomes", "/v1/outcomes/item-9"].map((path) => server.seen(path).length), [1, 1, 1]);
});

test("a stream resumes after its last event, with its filters, at another URL", async (t) => {
  const first = await serve(t, { "/v1/outcomes": inTurn(stream([["1.0", "head", {}]], true),
    stream([["1.0", "head", {}], ["2.0", "optimistic", outcomeOf()], ["2.5", "head", {}]], true), disconnect) });
  const second = await serve(t, { "/v1/outcomes": stream([["3.0", "gap", {}], ["3.1", "changed", outcomeOf({ status: "failed" })],
    ["3.2", "unknown", {}], ["4.0", "final", outcomeOf({ status: "failed" })]]) });
  const updates = [];
  for await (const { name, outcome, cursor } of await new Rollup([first.url, second.url]).events({ account: sender, event: "a&b" })) {
    updates.push(`${cursor} ${name} ${outcome?.status}`);
    if (name === "final") break;
  }
  assert.deepEqual(updates, ["2.0 optimistic applied", "3.0 gap undefined", "3.1 changed failed", "4.0 final failed"]);
  assert.deepEqual(first.seen("/v1/outcomes").map(({ query }) => query.after), [undefined, "1.0", "2.5"]);
  const [{ query, response }] = second.seen("/v1/outcomes");
  assert.deepEqual(query, { account: sender, event: "a&b", after: "2.5" });
  if (!response.closed) await once(response, "close");
});

test("close() ends a loop that waits, and its connection", { timeout: 12_000 }, async (t) => {
  const server = await serve(t, { "/v1/outcomes": stream([["1.0", "head", {}]]) });
  const updates = await new Rollup(server.url).events();
  const closed = once(server.seen("/v1/outcomes")[0].response, "close");
  setTimeout(() => updates.close(), 50);
  for await (const update of updates) assert.fail(update.name);
  await closed;
  assert.equal(updates.cursor, "1.0");
});

test("a stream after a bare index joins no two chains", async (t) => {
  const changed = refuse(409, "wrong_chain", {}, { "DSN-History": "bb" });
  const server = await serve(t, { "/v1/rollup": ({ response }) => response.setHeader("DSN-History", "aa") && INFO,
    "/v1/outcomes": inTurn(changed, changed, stream([["0.0", "head", {}]])) });
  const rollup = new Rollup(server.url);
  await rollup.info();
  await assert.rejects(new Rollup(server.url).events({ after: 7, history: "aa" }), { code: "wrong_chain" });
  for await (const { name } of await rollup.events({ after: 7 })) if (!assert.equal(name, "gap")) break;
  assert.deepEqual(server.seen("/v1/outcomes").map(({ query }) => query), [{ after: "7", history: "aa" }, { after: "7", history: "aa" }, { after: "0" }]);
});

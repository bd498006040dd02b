// A call is signed once, and its bytes are sent until an endpoint gives the outcome.

import assert from "node:assert/strict";
import { test } from "node:test";
import { InMemorySigner } from "@taquito/signer";
import { Rejected, Rollup } from "dsn";
import { INFO, VECTORS, disconnect, hang, hashOf, hex, inTurn, ordered, outcomeOf, refuse, serve } from "./mock.js";

const POST = "/v1/transactions";
const { secret_key, transaction } = VECTORS.calls[0];
const noFee = refuse(422, "refused", { outcome: outcomeOf({ status: "failed", cause: "fee", reason: "no balance" }) });
const bodiesOf = (...servers) => servers.flatMap((server) => server.seen(POST)).map(({ body }) => hex(body));

function countedSigner(t) {
  const signer = new InMemorySigner(secret_key);
  return { signer, signed: t.mock.method(signer, "sign").mock };
}

test("the same bytes follow a timeout, a lost connection and an error, through each URL", async (t) => {
  const first = await serve(t, { [POST]: inTurn(hang, refuse(504, "uncertain"), () => ({ hash: "00", outcome: outcomeOf() })) });
  const second = await serve(t, { [POST]: inTurn(disconnect, refuse(503, "no_state"), ordered({ fee: "9" })) });
  const { signer, signed } = countedSigner(t);
  const outcome = await new Rollup([first.url, second.url], { timeoutMs: 2000 }).call(signer, "pay");
  assert.equal(outcome.fee, "9");
  assert.ok(bodiesOf(first).length >= 3 && bodiesOf(second).length >= 3);
  assert.equal(new Set(bodiesOf(first, second)).size, 1);
  assert.equal(signed.callCount(), 1);
});

test("without an answer the caller gets the bytes, and can send them later", async (t) => {
  const [down, up] = [await serve(t, { [POST]: disconnect }), await serve(t, { [POST]: ordered() })];
  const { signer, signed } = countedSigner(t);
  const error = await new Rollup(down.url).call(signer, "pay", { waitMs: 300 }).catch((error) => error);
  assert.deepEqual([error.name, error.hash], ["Unsure", hashOf(error.transaction)]);
  assert.equal((await new Rollup(up.url).send(error.transaction)).status, "applied");
  assert.deepEqual([...new Set(bodiesOf(down, up))], [hex(error.transaction)]);
  assert.equal(signed.callCount(), 1);
});

test("a failed call resolves, and is not sent again", async (t) => {
  const server = await serve(t, { [POST]: ordered({ status: "failed", reason: "too low" }) });
  assert.equal((await new Rollup(server.url).send(transaction)).reason, "too low");
  assert.deepEqual(bodiesOf(server), [transaction]);
});

test("a refusal by the admission check has the reason and the bytes", async (t) => {
  const [closed, server] = [await serve(t), await serve(t, { [POST]: noFee })];
  closed.close();
  const error = await new Rollup([closed.url, server.url]).send(transaction).catch((error) => error);
  assert.ok(error instanceof Rejected, error);
  assert.deepEqual([error.outcome.cause, hex(error.transaction), bodiesOf(server).length], ["fee", transaction, 1]);
  assert.match(error.message, /no balance/);
});

test("a call that nobody took is not reported as unsure", async (t) => {
  for (const [status, code] of [[503, "consensus_down"], [503, "sequencer_down"], [401, "unauthenticated"]]) {
    const server = await serve(t, { [POST]: refuse(status, code) });
    await assert.rejects(new Rollup(server.url).send(transaction, { waitMs: 0 }), { name: "Refused", code });
  }
});

test("bytes that are no call are never sent", async (t) => {
  const server = await serve(t);
  await assert.rejects(new Rollup(server.url).send(hex("hello")), /expected a wallet call/);
  assert.deepEqual(bodiesOf(server), []);
});

test("a refusal drops the cached fees, and a new kind of wallet is noticed", async (t) => {
  const signer = new InMemorySigner(secret_key);
  for (const answer of [noFee, ordered({ status: "failed", cause: "fee" })]) {
    let info = INFO;
    const rollup = new Rollup((await serve(t, { [POST]: answer, "/v1/rollup": () => info })).url);
    const maxFee = async () => Buffer.from(await rollup.sign(signer, "pay")).readBigUInt64BE(49);
    const before = await maxFee();
    info = { ...INFO, fees: { ...INFO.fees, call: "500" } };
    await rollup.call(signer, "pay").catch(() => {});
    assert.equal(await maxFee(), before + 480n);
  }
  let wallets = [];
  const rollup = new Rollup((await serve(t, { "/v1/rollup": () => ({ ...INFO, wallets }) })).url);
  await assert.rejects(rollup.sign(signer, "pay"), /accepts no wallets/);
  wallets = ["tz1"];
  await rollup.sign(signer, "pay");
});

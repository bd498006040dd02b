// The bridge on Tezos: a real Taquito toolkit sends the operations to a mock of an L1 node, and Taquito checks their
// parameters against each contract. tests/browser/payments.py covers the local L1.

import assert from "node:assert/strict";
import { test } from "node:test";
import { PrefixV2, b58Encode } from "@taquito/utils";
import { Rollup, tokenBytes } from "dsn";
import { CONTRACT, INFO, PINNED, VECTORS, disconnect, hex, inTurn, outcomeOf, refuse, serve } from "./mock.js";
import { assertTyped, contractOf, tezosNode } from "./tezos.js";

const { transaction, hash, sender, sender_bytes } = VECTORS.calls[0];
const CONTRACTS = ["bridge.tz", "bridge_v2.tz", "bridge_v3.tz", "bridge_v4.tz"].map(contractOf);
const COMMITMENT = b58Encode(new Uint8Array(32), PrefixV2.SmartRollupCommitmentHash);
const depositOf = (amount, receiver = sender) => ({ url }) =>
  outcomeOf({ id: url.pathname.split("/").pop(), item: Number(url.pathname.split("-").pop()), kind: "deposit", deposit: { amount, receiver } });

function assertTransfer(content, amount, entrypoint, value) {
  assert.deepEqual([content.kind, content.destination, content.amount, content.parameters], ["transaction", CONTRACT, amount, { entrypoint, value }]);
  for (const contract of CONTRACTS) assertTyped(contract, { entrypoint, value });
}

const intoRollup = (bytes) => ({ prim: "Pair", args: [{ string: INFO.address }, { bytes }] });

/** Withdrawals 6 and 7 are message 2 of level 90. Withdrawal 8 is in no message. */
function withdrawals(more = {}) {
  const value = sender_bytes + "80841e0000000000";
  const values = { "/state/withdrawals": "0000000000000008", "/withdrawals/6/message": "020000005a00000002000000", "/withdrawals/7": value, "/withdrawals/8": value, ...more };
  return ({ query }) => ({ preblock: 50, finality: "final", value: values[query.path] ?? null });
}

test("deposit, force and claim call the contract", async (t) => {
  const { tezos, sent } = await tezosNode(t);
  const { url } = await serve(t, { "/v1/outcomes/item-5": depositOf("1000000"), "/v1/outcomes/item-6": depositOf("2500000", CONTRACT),
    "/v1/outcomes/item-7": depositOf("2500000"), "/v1/outcomes/item-8": () => outcomeOf({ hash, status: "duplicate" }),
    [`/v1/outcomes/${hash}`]: () => outcomeOf({ id: hash }) });
  const rollup = new Rollup(url, { tezos, ...PINNED });
  assert.equal((await rollup.deposit(sender, 2_500_000n)).id, "item-7");
  assert.equal((await rollup.force(transaction)).id, hash);
  await rollup.claim(sender);
  assert.equal(sent.length, 3);
  assertTransfer(sent[0], "2500000", "deposit", intoRollup(sender_bytes));
  assertTransfer(sent[1], "1000000", "force", intoRollup(transaction));
  assertTransfer(sent[2], "0", "claim", { string: sender });
});

test("another payer's equal deposit is not taken for one's own", async (t) => {
  const { tezos } = await tezosNode(t);
  const log = { "/log/5": "00".repeat(25), "/log/6": `00000000${sender_bytes.slice(2)}` };
  const { url, seen } = await serve(t, { "/v1/outcomes/item-5": depositOf("1000000"), "/v1/outcomes/item-6": depositOf("1000000"),
    "/v1/rollup": () => ({ ...INFO, bridge: { ...INFO.bridge, final_items: 4, applied: 6 } }),
    "/v1/state": withdrawals(log), "/l1/deposit": () => ({}) });
  for (const options of [{ tezos, ...PINNED }, { localSource: sender, rollupNodeUrl: url }]) {
    assert.equal((await new Rollup(url, options).deposit(sender, 1_000_000)).id, "item-6");
  }
  assert.equal(JSON.parse(seen("/l1/deposit")[0].body).source, sender);
});

test("no deposit comes from an account that the kernel cannot refund", async (t) => {
  for (const refunds_all_accounts of [undefined, false, true]) {
    const { url, seen } = await serve(t, { "/v1/outcomes/item-5": depositOf("1000000"), "/v1/state": refuse(404, "not_found"),
      "/v1/rollup": () => ({ ...INFO, bridge: { ...INFO.bridge, refunds_all_accounts } }), "/l1/deposit": () => ({}) });
    const rollup = new Rollup(url, { localSource: "tzaPhaTwNim6Ami148TskLqvqGXZ6R1sG5hU", rollupNodeUrl: url });
    if (refunds_all_accounts) {
      await rollup.deposit(sender, 1_000_000);
    } else {
      await assert.rejects(rollup.deposit(sender, 1_000_000), /predates tza accounts/);
      await assert.rejects(rollup.depositToken(sender, `${CONTRACT}:7`, 1), /predates tza accounts/);
    }
    assert.equal(seen("/l1/deposit").length, refunds_all_accounts ? 1 : 0);
  }
});

test("an operation that fails in its block is an error", async (t) => {
  const { tezos } = await tezosNode(t, { status: "failed" });
  await assert.rejects(new Rollup((await serve(t)).url, { tezos, ...PINNED }).deposit(sender, 1_000_000), /has the status failed on Tezos/);
});

test("a withdrawal is executed once it is cemented, with the rollup node's proof", async (t) => {
  const { tezos, sent } = await tezosNode(t);
  const outbox = (status) => () => (sent.length > 0 ? [] : [{ outbox_level: 90, status, messages: [{ message_index: 2 }] }]);
  const node = await serve(t, { "/global/block/head/level": () => 100, "/local/outbox/pending": inTurn(outbox("pending"), outbox("pending"), outbox("executable")),
    "/global/block/head/helpers/proofs/outbox/90/messages": ({ query }) => ({ commitment: COMMITMENT, proof: `0${query.index}` }) });
  const { url } = await serve(t, { "/v1/state": withdrawals() });
  const rollup = new Rollup(url, { tezos, rollupNodeUrl: node.url, token: "secret" });
  assert.deepEqual(await rollup.withdrawal("withdrawal-7"),
    { id: "withdrawal-7", amount: "2000000", token: null, to: sender, status: "pending", message: { outboxLevel: 90, messageIndex: 2 } });
  assert.equal((await rollup.executeWithdrawal("withdrawal-7")).status, "executed");
  assert.deepEqual(sent.map((content) => [content.kind, content.rollup, content.cemented_commitment, content.output_proof]),
    [["smart_rollup_execute_outbox_message", INFO.address, COMMITMENT, "02"]]);
  assert.deepEqual(node.seen("/local/outbox/pending").map(({ headers }) => headers.authorization), Array(4).fill(undefined));
});

test("a withdrawal's status claims no more than is known", async (t) => {
  const status = async (id, state, routes) => {
    const rollupNodeUrl = routes && (await serve(t, { "/global/block/head/level": () => 100, "/local/outbox/pending": () => [], ...routes })).url;
    return (await new Rollup((await serve(t, { "/v1/state": withdrawals(state) })).url, { rollupNodeUrl }).withdrawal(id)).status;
  };
  assert.equal(await status("withdrawal-8"), "queued");
  assert.equal(await status("withdrawal-7"), "sent");
  assert.equal(await status("withdrawal-7", { "/withdrawals/6/paid": "01000000" }), "executed");
  assert.equal(await status("withdrawal-7", {}, { "/global/block/head/level": () => 89 }), "sent");
  assert.equal(await status("withdrawal-7", {}, { "/global/block/head/level": () => 900_000 }), "sent");
  assert.equal(await status("withdrawal-7", {}, { "/local/outbox/pending": () => [{ outbox_level: 90, status: "lost", messages: [{ message_index: 2 }] }] }), "expired");
  await assert.rejects(status("withdrawal-9"), /no such withdrawal/);
});

test("a refund to an unknown kind of account is shown in hex", async (t) => {
  const address = `004d${"07".repeat(20)}`;
  const rollup = new Rollup((await serve(t, { "/v1/state": withdrawals({ "/withdrawals/7": `${address}0500000000000000` }) })).url);
  assert.equal((await rollup.withdrawal("withdrawal-7")).to, address);
});

test("a withdrawal of a token, and one that was undone", async (t) => {
  const token = `${CONTRACT}:7`;
  const value = `${sender_bytes}${"00".repeat(8)}${hex(tokenBytes(token))}05000000000000000100000000000000`;
  const rollup = new Rollup((await serve(t, { "/v1/state": withdrawals({ "/withdrawals/7": value, "/withdrawals/9": value }) })).url);
  assert.deepEqual(await rollup.withdrawal("withdrawal-7"),
    { id: "withdrawal-7", amount: String(2n ** 64n + 5n), token, to: sender, status: "sent", message: { outboxLevel: 90, messageIndex: 2 } });
  await assert.rejects(rollup.withdrawal("withdrawal-9"), /no such withdrawal/);
});

test("a deposit whose confirmation fails may have been made", async (t) => {
  const operation = { opHash: "oo1", confirmation: () => Promise.reject(new Error("the node is down")) };
  const tezos = { rpc: (await tezosNode(t)).tezos.rpc, wallet: { transfer: () => ({ send: async () => operation }) } };
  await assert.rejects(new Rollup((await serve(t)).url, { tezos, ...PINNED }).deposit(sender, 1_000_000), { name: "Unsure", hash: "oo1" });
});

test("a forced copy that has expired gives the outcome of the copy that ran", async (t) => {
  const node = await serve(t, { "/l1/force": () => ({}) });
  const { url } = await serve(t, { "/v1/outcomes/item-5": () => outcomeOf({ hash, status: "refused", cause: "expired" }),
    [`/v1/outcomes/${hash}`]: () => outcomeOf({ id: hash }) });
  assert.equal((await new Rollup(url, { rollupNodeUrl: node.url }).force(transaction)).status, "applied");
});

test("equal deposits at the same time get different items", async (t) => {
  const node = await serve(t, { "/l1/deposit": () => ({}) });
  const rollup = new Rollup((await serve(t, { "/v1/state": refuse(403, "forbidden"), "*": depositOf("1000000") })).url, { rollupNodeUrl: node.url });
  const outcomes = await Promise.all([1, 2, 3].map(() => rollup.deposit(sender, 1_000_000)));
  assert.deepEqual(outcomes.map(({ id }) => id).sort(), ["item-5", "item-6", "item-7"]);
  assert.equal((await rollup.deposit(sender, 1_000_000)).id, "item-8", "the server still counts four items");
});

test("an operation on L1 is never sent twice", async (t) => {
  const node = await serve(t, { "/l1/deposit": inTurn(disconnect, refuse(400, "refused")), "/l1/force": () => ({}) });
  const rollup = new Rollup((await serve(t)).url, { rollupNodeUrl: node.url });
  await assert.rejects(rollup.deposit(sender, 1_000_000), { name: "Unsure", message: /look at item-5/ });
  await assert.rejects(rollup.deposit(sender, 1_000_000), { name: "Refused" });
  await assert.rejects(rollup.deposit(sender, 999_999), /mutez: expected an integer from 1000000/);
  await assert.rejects(rollup.force(transaction, { waitMs: 100 }), (error) => error.name === "Unsure" && hex(error.transaction) === transaction);
  assert.deepEqual([node.seen("/l1/deposit").length, node.seen("/l1/force").length], [2, 1]);
});

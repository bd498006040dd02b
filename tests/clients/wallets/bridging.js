// The bridge on Tezos: a real Taquito toolkit sends the operations to a mock of an L1 node, and Taquito checks their
// parameters against both contracts. tests/browser/payments.py covers the local L1.

import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import { test } from "node:test";
import { Contract } from "@taquito/michel-codec";
import { InMemorySigner } from "@taquito/signer";
import { TezosToolkit } from "@taquito/taquito";
import { PrefixV2, b58Encode } from "@taquito/utils";
import { Rollup } from "dsn";
import { CONTRACT, INFO, VECTORS, disconnect, hex, inTurn, outcomeOf, refuse, serve } from "./mock.js";

const { secret_key, public_key, transaction, hash, sender, sender_bytes } = VECTORS.calls[0];
const CONTRACTS = ["bridge.tz", "bridge_v2.tz"].map((name) => Contract.parse(readFileSync(new URL(name, import.meta.url), "utf8")));
const PROTOCOL = "PtSeouLouXkxhg39oWzjxDWaCydNfR3RxCUrNe4Q9Ro8BTehcbh";
const COMMITMENT = b58Encode(new Uint8Array(32), PrefixV2.SmartRollupCommitmentHash);
const depositOf = (amount, receiver = sender) => ({ url }) =>
  outcomeOf({ id: url.pathname.split("/").pop(), kind: "deposit", deposit: { amount, receiver } });

/** Each injected operation makes a block. `sent` has their contents. */
async function tezosNode(t, status = "applied") {
  const sent = [];
  const id = (prefix) => b58Encode(new Uint8Array(32).fill(sent.length), prefix);
  const withResult = (contents, status) => contents.map((content) => ({ ...content, metadata: { operation_result: { status, consumed_milligas: "1000" } } }));
  const header = () => ({ hash: id(PrefixV2.BlockHash), level: 100 + sent.length, protocol: PROTOCOL });
  const block = () => ({ ...header(), header: header(), operations: [[], [], [], [{ hash: id(PrefixV2.OperationHash), contents: withResult(sent.slice(-1), status) }]] });
  const answers = {
    constants: () => ({ hard_gas_limit_per_operation: "1040000", hard_gas_limit_per_block: "1040000", hard_storage_limit_per_operation: "60000",
      cost_per_byte: "250", origination_size: 257, minimal_block_delay: "1" }),
    chain_id: () => "NetXdQprcVkpaWU",
    protocols: () => ({ protocol: PROTOCOL, next_protocol: PROTOCOL }),
    hash: () => header().hash,
    header,
    manager_key: () => public_key,
    [sender]: () => ({ counter: "1", balance: "100000000" }),
    simulate_operation: (body) => ({ contents: withResult(JSON.parse(body).operation.contents, "applied") }),
    operations(body) {
      const [{ contents }] = JSON.parse(body);
      sent.push(...contents);
      return [{ contents: withResult(contents, "applied") }];
    },
    operation: () => id(PrefixV2.OperationHash),
  };
  const { url } = await serve(t, { "*": ({ url, body }) => (answers[url.pathname.split("/").pop()] ?? block)(body) });
  const tezos = new TezosToolkit(url);
  tezos.setSignerProvider(new InMemorySigner(secret_key));
  return { tezos, sent };
}

function assertTransfer(content, amount, entrypoint, value) {
  assert.deepEqual([content.kind, content.destination, content.amount, content.parameters], ["transaction", CONTRACT, amount, { entrypoint, value }]);
  const typed = JSON.parse(JSON.stringify(value).replace(INFO.address, CONTRACT)); // Taquito's type checker knows no sr1
  for (const contract of CONTRACTS) contract.assertDataValid(typed, { ...contract.entryPoint(`%${entrypoint}`), annots: [] });
}

const intoRollup = (bytes) => ({ prim: "Pair", args: [{ string: INFO.address }, { bytes }] });

/** Withdrawals 6 and 7 are message 2 of level 90. Withdrawal 8 is in no message. */
function withdrawals(more = {}) {
  const value = sender_bytes + "80841e0000000000";
  const values = { "/withdrawals/6/message": "020000005a00000002000000", "/withdrawals/7": value, "/withdrawals/8": value, ...more };
  return ({ query }) => ({ preblock: 50, finality: "final", value: values[query.path] ?? null });
}

test("deposit, force and claim call the contract", async (t) => {
  const { tezos, sent } = await tezosNode(t);
  const { url } = await serve(t, { "/v1/outcomes/item-5": depositOf("1000000"), "/v1/outcomes/item-6": depositOf("2500000", CONTRACT),
    "/v1/outcomes/item-7": depositOf("2500000"), "/v1/outcomes/item-8": () => outcomeOf({ hash, status: "duplicate" }),
    [`/v1/outcomes/${hash}`]: () => outcomeOf({ id: hash }) });
  const rollup = new Rollup(url, { tezos });
  assert.equal((await rollup.deposit(sender, 2_500_000n)).id, "item-7");
  assert.equal((await rollup.force(transaction)).id, hash);
  await rollup.claim(sender);
  assert.equal(sent.length, 3);
  assertTransfer(sent[0], "2500000", "deposit", intoRollup(sender_bytes));
  assertTransfer(sent[1], "1000000", "force", intoRollup(transaction));
  assertTransfer(sent[2], "0", "claim", { string: sender });
});

test("an operation that fails in its block is an error", async (t) => {
  const { tezos } = await tezosNode(t, "failed");
  await assert.rejects(new Rollup((await serve(t)).url, { tezos }).deposit(sender, 1_000_000), /has the status failed on Tezos/);
});

test("a withdrawal is executed once it is cemented, with the rollup node's proof", async (t) => {
  const { tezos, sent } = await tezosNode(t);
  const outbox = (status) => () => (sent.length > 0 ? [] : [{ outbox_level: 90, status, messages: [{ message_index: 2 }] }]);
  const node = await serve(t, { "/global/block/head/level": () => 100, "/local/outbox/pending": inTurn(outbox("pending"), outbox("pending"), outbox("executable")),
    "/global/block/head/helpers/proofs/outbox/90/messages": ({ query }) => ({ commitment: COMMITMENT, proof: `0${query.index}` }) });
  const { url } = await serve(t, { "/v1/state": withdrawals() });
  const rollup = new Rollup(url, { tezos, rollupNodeUrl: node.url, token: "secret" });
  assert.deepEqual(await rollup.withdrawal("withdrawal-7"),
    { id: "withdrawal-7", amount: "2000000", to: sender, status: "pending", message: { outboxLevel: 90, messageIndex: 2 } });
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

test("equal deposits at the same time get different items", async (t) => {
  const node = await serve(t, { "/l1/deposit": () => ({}) });
  const rollup = new Rollup((await serve(t, { "*": depositOf("1000000") })).url, { rollupNodeUrl: node.url });
  const outcomes = await Promise.all([1, 2, 3].map(() => rollup.deposit(sender, 1_000_000)));
  assert.deepEqual(outcomes.map(({ id }) => id).sort(), ["item-5", "item-6", "item-7"]);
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

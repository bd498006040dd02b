// Tokens of both clients against Taquito's packer and type checker. run.py writes the Python client's results.

import assert from "node:assert/strict";
import { test } from "node:test";
import { blake2b } from "@noble/hashes/blake2.js";
import { Contract, packDataBytes } from "@taquito/michel-codec";
import { b58DecodeAddress } from "@taquito/utils";
import { Rollup, fa2Token, ticketToken, tokenBytes, tokenText } from "dsn";
import { CONTRACT, INFO, PINNED, VECTORS, hex, outcomeOf, refuse, serve } from "./mock.js";
import { assertTyped, contractOf, textOf, tezosNode } from "./tezos.js";

const { sender, sender_bytes } = VECTORS.calls[0];
const PYTHON = JSON.parse(textOf("python_tokens.json"));
const AMOUNT = BigInt(PYTHON.amount);
const ISSUER = PYTHON.issuer;
const FA2 = `${ISSUER}:263`;
const BRIDGE = contractOf("bridge_v3.tz");
// As TZIP-12 declares it.
const FA2_CONTRACT = Contract.parse(`parameter (or (unit %other) (list %update_operators
  (or (pair %add_operator (address %owner) (pair (address %operator) (nat %token_id)))
      (pair %remove_operator (address %owner) (pair (address %operator) (nat %token_id))))));
  storage unit; code { CDR; NIL operation; PAIR }`);

const ticketOf = ({ id, metadata }) => ({ ticketer: ISSUER, tokenId: BigInt(id), metadata });
const depositOf = (token) => ({ url }) =>
  outcomeOf({ id: url.pathname.split("/").pop(), kind: "deposit", deposit: { amount: String(AMOUNT), token, receiver: sender } });
const withoutFees = (content) =>
  Object.fromEntries(Object.entries(content).filter(([name]) => !["source", "fee", "counter", "gas_limit", "storage_limit"].includes(name)));

test("a token's text and bytes", () => {
  const hash = b58DecodeAddress(ISSUER, "hex").slice(2, 42);
  assert.equal(fa2Token(ISSUER, 263), FA2);
  assert.deepEqual([hex(tokenBytes(FA2)), PYTHON.bytes], Array(2).fill(`00${hash}${"0107".padStart(40, "0")}`));
  for (const ticket of PYTHON.tickets) {
    const option = ticket.metadata === null ? { prim: "None" } : { prim: "Some", args: [{ bytes: ticket.metadata }] };
    const packed = packDataBytes({ prim: "Pair", args: [{ int: ticket.id }, option] }).bytes;
    const id = hex(blake2b(Buffer.from(packed, "hex"), { dkLen: 32 })).slice(0, 40);
    assert.deepEqual([ticketToken(ticketOf(ticket)), ticket.token], Array(2).fill(`${ISSUER}:ticket:${id}`));
    assert.equal(hex(tokenBytes(ticket.token)), `01${hash}${id}`);
    assert.equal(tokenText(tokenBytes(ticket.token)), ticket.token);
  }
  for (const text of [ISSUER, `${ISSUER}:07`, `${ISSUER}:${2n ** 120n}`, `${sender}:1`, `${ISSUER}:ticket:00`, undefined]) {
    assert.throws(() => tokenBytes(text), /^TypeError: token: expected/);
  }
});

test("an FA2 deposit is one batch that leaves no operator behind", async (t) => {
  const { tezos, batches } = await tezosNode(t);
  const { url } = await serve(t, { "/v1/outcomes/item-5": depositOf(null), "/v1/outcomes/item-6": depositOf(`${ISSUER}:1`),
    "/v1/state": refuse(404, "not_found"), "*": depositOf(FA2) });
  assert.equal((await new Rollup(url, { tezos, ...PINNED }).depositToken(sender, FA2, AMOUNT)).id, "item-7");
  assert.deepEqual(batches.map((batch) => batch.map(withoutFees)), [PYTHON.deposit]);

  const [add, deposit, remove] = PYTHON.deposit;
  const operator = { prim: "Pair", args: [{ string: sender }, { string: CONTRACT }, { int: "263" }] };
  for (const [{ destination, amount, parameters }, prim] of [[add, "Left"], [remove, "Right"]]) {
    assert.deepEqual([destination, amount, parameters.value], [ISSUER, "0", [{ prim, args: [operator] }]]);
    assertTyped(FA2_CONTRACT, parameters);
  }
  assert.deepEqual([deposit.destination, deposit.amount, deposit.parameters.value.args.flatMap(Object.values)],
    [CONTRACT, "100000", [INFO.address, sender_bytes, sender, ISSUER, "263", String(AMOUNT)]]);
  assertTyped(BRIDGE, deposit.parameters);
});

test("a ticket's deposit and a claim call the contract", async (t) => {
  const { tezos, sent, batches } = await tezosNode(t);
  const ticket = PYTHON.tickets.at(-1);
  const rollup = new Rollup((await serve(t, { "/v1/state": refuse(404, "not_found"), "*": depositOf(ticket.token) })).url, { tezos, ...PINNED });
  await assert.rejects(rollup.depositToken(sender, ticket.token, AMOUNT), /a ticket's text lacks its contents/);
  await rollup.depositToken(sender, ticketOf(ticket), AMOUNT);
  await rollup.claim(sender, FA2);
  assert.deepEqual(batches.map((batch) => batch.map(withoutFees)), [ticket.deposit, [PYTHON.claim]]);

  const [announce, transfer, claim] = sent;
  assert.deepEqual([announce, claim].map(({ amount, parameters }) => [parameters.entrypoint, amount, parameters.value.args.flatMap(Object.values)]),
    [["announce_ticket", "100000", [INFO.address, sender_bytes, sender]], ["claim_token", "0", [sender, PYTHON.bytes]]]);
  for (const { parameters } of [announce, claim]) assertTyped(BRIDGE, parameters);
  assert.deepEqual([transfer.kind, transfer.destination, transfer.ticket_ticketer, transfer.ticket_amount], ["transfer_ticket", CONTRACT, ISSUER, String(AMOUNT)]);
  const value = { prim: "Ticket", args: [{ string: ISSUER }, transfer.ticket_ty, transfer.ticket_contents, { int: transfer.ticket_amount }] };
  assertTyped(BRIDGE, { entrypoint: transfer.entrypoint, value });
});

test("no token goes to an older contract or kernel", async (t) => {
  for (const [contract, tokens, message] of [["bridge.tz", [], /takes only tez/], ["bridge_v2.tz", [], /takes only tez/],
    ["bridge_v3.tz", null, /predates tokens/], ["bridge_v3.tz", undefined, /predates tokens/]]) {
    const { tezos, sent } = await tezosNode(t, { contract });
    const { url } = await serve(t, { "/v1/rollup": () => ({ ...INFO, bridge: { ...INFO.bridge, tokens } }) });
    await assert.rejects(new Rollup(url, { tezos, ...PINNED }).depositToken(sender, FA2, 1), message);
    assert.deepEqual(sent, []);
  }
});

test("a batch that fails in its block is an error", async (t) => {
  const { tezos } = await tezosNode(t, { status: "backtracked" });
  await assert.rejects(new Rollup((await serve(t)).url, { tezos, ...PINNED }).depositToken(sender, FA2, 1), { name: "Error", message: /status backtracked/ });
});

// A server that answers as a test tells it to, in the shapes of docs/reference/http.md.

import { once } from "node:events";
import { readFileSync } from "node:fs";
import { createServer } from "node:http";
import { buffer } from "node:stream/consumers";
import { blake2b } from "@noble/hashes/blake2.js";

export const VECTORS = JSON.parse(readFileSync(new URL("wallet_calls_v1.json", import.meta.url)));
export const VECTORS_V2 = JSON.parse(readFileSync(new URL("wallet_calls_v2.json", import.meta.url)));
export const CONTRACT = "KT1RJ6PbjHpwc3M5rw5s2Nbmefwbuwbdxton";
export const INFO = { address: VECTORS.rollup, preblock: 3, finalized: 1, time_ms: 1798481400000, outcomes: true, complete_from: 1,
  wallets: ["tz1", "tz2", "tz3", "ethereum"], fees: { call: "20", byte: "2", million_steps: "30" },
  surcharges: {}, call_versions: [1, 2], announcements: [], halt: null,
  bridge: { contract: CONTRACT, items: 4, final_items: 4, level: 1, applied: 4, locked: "0", withdrawals: 0, tokens: [], refunds_all_accounts: true } };
export const PINNED = { address: INFO.address, bridge: CONTRACT };

export const hex = (bytes) => Buffer.from(bytes).toString("hex");
export const hashOf = (bytes) => hex(blake2b(bytes, { dkLen: 32 }));
export const outcomeOf = (fields = {}) => ({ id: "item-1", kind: "transaction", status: "applied", cause: "none", reason: null,
  finality: "optimistic", preblock: 41, position: 0, hash: null, deposit: null, events: [], withdrawals: [], ...fields });

// A handler gets { url, query, body, headers, response }. It returns the JSON of a 200, or nothing if it has answered itself.
export const ordered = (fields) => ({ body }) => ({ hash: hashOf(body), preblock: 41, outcome: outcomeOf(fields) });
export const refuse = (status, code, more = {}, headers = {}) => ({ response }) => {
  response.writeHead(status, headers).end(JSON.stringify({ code, message: code, ...more }));
};
export const disconnect = ({ response }) => void response.destroy();
export const hang = () => {};

/** One handler for each request, and then the last one again. */
export const inTurn = (...handlers) => (request) => (handlers.length > 1 ? handlers.shift() : handlers[0])(request);

/** `routes` has a handler for each path; "*" is for the others. The server ends with the test. */
export async function serve(t, routes = {}) {
  const requests = [];
  const server = createServer(async (incoming, response) => {
    const url = new URL(incoming.url, "http://mock");
    const request = { url, query: Object.fromEntries(url.searchParams), body: await buffer(incoming), headers: incoming.headers, response };
    requests.push(request);
    response.setHeader("DSN-Rollup", INFO.address);
    const handler = { "/v1/rollup": () => INFO, "/global/smart_rollup_address": () => INFO.address, ...routes }[url.pathname] ?? routes["*"] ?? refuse(404, "not_found");
    const answer = await handler(request);
    if (answer !== undefined) response.setHeader("Content-Type", "application/json").end(JSON.stringify(answer));
  });
  await once(server.listen(0, "127.0.0.1"), "listening");
  const close = () => {
    server.close();
    server.closeAllConnections();
  };
  t.after(close);
  return { url: `http://127.0.0.1:${server.address().port}`, close, seen: (path) => requests.filter(({ url }) => url.pathname === path) };
}

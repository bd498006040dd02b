// Reads the answers of the rollup API. docs/reference/http.md. Whatever these functions throw makes the answer unusable.

import { hexToBytes } from "@noble/hashes/utils.js";
import { readBase58 } from "./address.js";

const ROLLUP_PREFIX = "067c75";

/** @param {unknown} condition @param {string} what */
export function expect(condition, what) {
  if (!condition) throw new Error(`expected ${what}`);
}

/** @param {any} said @returns {import("./index.js").Outcome} */
export function readOutcome(said) {
  const hasLists = Array.isArray(said?.events) && Array.isArray(said.withdrawals);
  expect(hasLists && typeof said.status === "string" && Number.isSafeInteger(said.preblock), "an outcome");
  return said;
}

/** Also true for a duplicate of a call that was applied.
 * @param {import("./index.js").Outcome} outcome */
export const wasApplied = ({ status, cause }) => status === "applied" || (status === "duplicate" && cause === "none");

/** The address goes into the text that a wallet signs, so it must be nothing else.
 * @param {any} said @returns {import("./index.js").Info} */
export function readInfo(said) {
  expect(readBase58(said.address, ROLLUP_PREFIX, 20), "an sr1 address");
  expect(Number.isSafeInteger(said.time_ms) && Array.isArray(said.wallets), "time_ms and wallets");
  expect(["call", "byte", "million_steps"].every((name) => /^\d{1,20}$/.test(said.fees?.[name])), "three fees");
  expect(Object.values(said.surcharges).every((price) => /^\d{1,20}$/.test(price)), "surcharges in decimal");
  expect(Array.isArray(said.call_versions), "a list of call_versions");
  expect(said.announcements === null || Array.isArray(said.announcements), "a list of announcements or null");
  expect(said.halt !== undefined, "a halt or null");
  expect(said.bridge === null || ["items", "final_items", "level"].every((name) => Number.isSafeInteger(said.bridge?.[name])), "a bridge or null");
  return said;
}

/** @param {any} said @param {string | null} history @returns {import("./index.js").State} */
export function readState({ preblock, finality, value }, history) {
  return { preblock, finality, value: value === null ? null : hexToBytes(value), history };
}

/** @param {any} said @param {number} preblockMin @returns {import("./index.js").Page} */
export function readPage({ outcomes, cursor, more, preblock, complete_from }, preblockMin) {
  expect(Array.isArray(outcomes) && (!more || typeof cursor === "string"), "a list of outcomes");
  expect(preblock >= preblockMin, `the outcomes up to pre-block ${preblockMin} or later, got those up to ${preblock}`);
  return { outcomes: outcomes.map(readOutcome), cursor: more ? cursor : null, complete_from };
}

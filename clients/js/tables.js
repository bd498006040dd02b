// An application's tables, as Rollup and NodeReader give them. index.d.ts describes each method, and docs/build/tables.md the rules.

import { bytesToHex } from "@noble/hashes/utils.js";
import { addressBytes } from "./address.js";
import { checkOptions, durationArgument, integerArgument, textArgument } from "./arguments.js";
import { isPermanent } from "./endpoints.js";
import { DsnError, Refused } from "./errors.js";
import { encodeKey } from "./fields.js";
import { numberOf } from "./tokens.js";

/** @import { Field, RangeOptions, RowPage, State, StateOptions, TableInfo } from "./index.js" */

/** The state that a read asks for, and the time that it may take.
 * @typedef {{ final: boolean, after: number | undefined, waitMs: number, history?: string }} Freshness */

/** `filters` has some of key, prefix, low and high, as the caller gave them.
 * @typedef {{ filters: Record<string, unknown>, descending: boolean, limit: number, cursor: string | null }} Query */

/** DSN's API, or a rollup node. `pages` ends with the one without a cursor, and none is of an earlier pre-block than the one before.
 * @typedef {{ describe(name: string, freshness: Freshness): Promise<TableInfo>,
 *   pages(name: string, query: Query, freshness: Freshness): AsyncGenerator<RowPage, void, void> }} Source */

export const KEY = /^([0-9a-f]{2}){1,64}$/;
const CURSOR = /^([0-9a-f]{2}){1,64}(\.[0-9a-f.]{1,63})?$/; // the last key, and its history
const WAIT_MS = 60_000;
const PAGE_ROWS_MAX = 1000;
const STATE_OPTIONS = ["final", "after", "history", "waitMs"];
const RANGE_OPTIONS = ["prefix", "low", "high", "descending", ...STATE_OPTIONS];

/** @param {StateOptions} options @param {string[]} names @returns {Freshness} */
export function freshnessArgument(options, names = STATE_OPTIONS) {
  const { final = false, after, history, waitMs = WAIT_MS } = checkOptions(options, names);
  if (after !== undefined) integerArgument("after", after, 0n, BigInt(Number.MAX_SAFE_INTEGER));
  return { final, after: after === undefined ? after : Number(after), history: historyArgument(history), waitMs: durationArgument("waitMs", waitMs) };
}

/** @param {unknown} history */
export const historyArgument = (history) =>
  history == null ? undefined : textArgument("history", history, /^[0-9a-f.]{1,63}$/, "the `history` of a state or page");

/** @param {string | null} cursor @returns {[string | null, string]} Its key, and its history or "". */
export function splitCursor(cursor) {
  const [key, ...history] = cursor?.split(".") ?? [null];
  return [key, history.join(".")];
}

/** @param {RangeOptions} options @param {number} limit @param {string | null} cursor @returns {Query} */
function rangeQuery({ prefix = [], low = [], high = [], descending = false }, limit, cursor = null) {
  if (cursor !== null) textArgument("cursor", cursor, CURSOR, "the cursor of a page");
  return { filters: { prefix, low, high }, descending, limit: Number(integerArgument("limit", limit, 1n, BigInt(PAGE_ROWS_MAX))), cursor };
}

/** The filters as stored bytes in hex. One without fields selects every row, so it is left out.
 * @param {Query} query @param {Field[]} key @returns {Partial<Record<string, string>>} */
export function encodeFilters({ filters }, key) {
  const encoded = Object.entries(filters).map(([name, given]) => [name, encodeKey(name, key, given, name === "key")]);
  return Object.fromEntries(encoded.filter(([, hex]) => hex !== ""));
}

/** A refusal that the client itself has found.
 * @param {string} where @param {number} status @param {string} code @param {string} message */
export const refusal = (where, status, code, message) => new Refused(where, status, { code, message, outcome: undefined }, undefined);

/** True if reading the state again at this server changes nothing.
 * @param {Error} failure */
export const isLasting = (failure) =>
  isPermanent(failure) || (failure instanceof Refused && (failure.status === 404 || failure.code === "bad_table"));

/** @template {{ name: string }} T
 * @param {string} where @param {T[]} tables @param {string} name */
export function findTable(where, tables, name) {
  const found = tables.find((table) => table.name === name);
  if (found) return found;
  const expected = tables.length > 0 ? `expected ${tables.map((table) => table.name).join(", ")}` : "the application has none";
  throw refusal(where, 404, "no_table", `no table ${JSON.stringify(name.slice(0, 40))}; ${expected}`);
}

/** @param {{ state(path: string, options: StateOptions): Promise<State> }} reader
 * @param {string} name @param {string | Uint8Array} key @param {number} size @param {StateOptions} options */
export async function stateNumber(reader, name, key, size, options) {
  const hex = bytesToHex(key instanceof Uint8Array ? key : addressBytes(key, "key"));
  const path = `/state/app/${textArgument("name", name, /^[\w.-]+(\/[\w.-]+)*$/, "a name in the application's state")}${hex && `/${hex}`}`;
  const { value } = await reader.state(path, options);
  if (value && value.length !== size) throw new DsnError(`${path}: expected ${size} bytes, got ${value.length}`);
  return value ? numberOf(value) : 0n;
}

export class Table {
  #source;

  /** @param {Source} source @param {string} name */
  constructor(source, name) {
    this.#source = source;
    this.name = textArgument("name", name, /./, "the name of a table");
  }

  /** @param {unknown} key @param {StateOptions} options */
  async get(key, options = {}) {
    const query = { filters: { key }, descending: false, limit: 1, cursor: null };
    return (await this.#firstPage(query, freshnessArgument(options))).rows[0] ?? null;
  }

  /** @param {RangeOptions & { limit?: number, cursor?: string | null }} options */
  async page(options = {}) {
    const freshness = freshnessArgument(options, ["limit", "cursor", ...RANGE_OPTIONS]);
    return this.#firstPage(rangeQuery(options, options.limit ?? 100, options.cursor), freshness);
  }

  /** @param {RangeOptions & { pageSize?: number }} options */
  async *scan(options = {}) {
    for await (const { rows } of this.pages(options)) yield* rows;
  }

  /** @param {RangeOptions & { pageSize?: number }} options */
  async *pages(options = {}) {
    const freshness = freshnessArgument(options, ["pageSize", ...RANGE_OPTIONS]);
    yield* this.#source.pages(this.name, rangeQuery(options, options.pageSize ?? 100), freshness);
  }

  /** @param {StateOptions} options */
  async count(options = {}) {
    const freshness = freshnessArgument(options);
    const known = (await this.#source.describe(this.name, freshness)).rows;
    if (known !== null) return known;
    let count = 0;
    for await (const { rows } of this.#source.pages(this.name, rangeQuery({}, PAGE_ROWS_MAX), freshness)) count += rows.length;
    return count;
  }

  /** @param {Query} query @param {Freshness} freshness */
  async #firstPage(query, freshness) {
    return /** @type {RowPage} */ ((await this.#source.pages(this.name, query, freshness).next()).value);
  }
}

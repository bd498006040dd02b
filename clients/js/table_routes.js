// Tables through the routes of a sequencer or observer. docs/reference/http.md.

import { bytesToHex } from "@noble/hashes/utils.js";
import { serverWaitMs, withQuery } from "./endpoints.js";
import { DsnError, Refused } from "./errors.js";
import { NAME, keyTexts, parseField, readFields } from "./fields.js";
import { expect } from "./outcome.js";
import { KEY, encodeFilters, findTable, refusal, splitCursor } from "./tables.js";

/** @import { Field, Row, RowPage, TableInfo } from "./index.js" */
/** @import { Position } from "./positions.js" */
/** @import { Server } from "./server.js" */
/** @import { Freshness, Query } from "./tables.js" */

/** Asks one server for a path with parameters.
 * @typedef {<T>(path: string, parameters: import("./endpoints.js").Query, read: (said: any, history: string | null) => T) => Promise<T>} Ask */

/** Repeats an attempt at each server. `after` is the least position to accept.
 * @typedef {<T>(attempt: (server: Server, ms: number, after: Position) => Promise<T>, freshness: Freshness) => Promise<T>} Retry */

/** One attempt. `id` names the server and the finality.
 * @typedef {{ ask: Ask, server: Server, id: string }} Attempt */

const TYPES_AGE_MS_MAX = 60_000; // for which the types of fields are reused; a new kernel can change them

/** A proxy may drop the query, so this checks the state that each answer names.
 * @param {Server} server @param {number} ms @param {Position} least @param {Freshness} freshness @returns {Ask} */
export const askState = (server, ms, { history, preblock: after }, { final, history: given }) => (path, parameters, read) =>
  server.call(withQuery(path, { ...parameters, after, history: history || undefined, final: final || undefined,
    timeout_ms: serverWaitMs(ms) }), (/** @type {any} */ said, /** @type {string} */ named) => {
    if (given && named && named !== given) throw refusal(server.url, 409, "wrong_chain", "the rollup's chain has changed");
    expect(said.preblock >= after, `the state of pre-block ${after} or later, got that of ${said.preblock}`);
    expect(!final || said.finality === "final", "a final state");
    return read(said, named || null);
  }, ms, undefined);

/** @param {any} said @returns {TableInfo} */
function readTable({ name, key, value, rows }) {
  expect(typeof name === "string" && NAME.test(name) && (rows === null || Number.isSafeInteger(rows)), "a table's name and rows");
  const parse = (/** @type {Field} */ field) => parseField(field.name, field.type);
  return { name, key: key.map(parse), value: value.map(parse), rows };
}

/** @param {TableInfo} table @param {Query} query @param {string | undefined} key @param {any} said @returns {Omit<RowPage, "history">} */
function readRows(table, query, key, { rows: given, next, preblock, finality }) {
  /** @type {Row[]} */
  const rows = given.map((/** @type {any} */ row) => ({ key: readFields(table.key, row.key), value: readFields(table.value, row.value) }));
  const textsOf = (/** @type {Row} */ row) =>
    table.key.map(({ name }) => row.key[name]).map((value) => (value instanceof Uint8Array ? bytesToHex(value) : String(value)));
  const hasKey = !key || rows.every((row) => JSON.stringify(textsOf(row)) === JSON.stringify(keyTexts(table.key, key)));
  const cursor = key ? null : next;
  expect(rows.length <= query.limit && hasKey, "the rows that were asked for");
  expect(cursor === null || (typeof cursor === "string" && KEY.test(cursor) && cursor !== query.cursor), "the cursor of a further page");
  return { rows, cursor, preblock, finality };
}

export class TableRoutes {
  #retry;
  /** @type {Map<string, { tables: TableInfo[], time: number }>} By server and finality, because an upgrade does not reach them together. */
  #known = new Map();

  /** @param {Retry} retry */
  constructor(retry) {
    this.#retry = retry;
  }

  /** @param {Freshness} freshness */
  async tables(freshness) {
    return structuredClone(await this.#run((attempt) => this.#list(attempt), freshness));
  }

  /** @param {string} name @param {Freshness} freshness */
  describe(name, freshness) {
    return this.#run((attempt) => this.#find(attempt, name), freshness);
  }

  /** All of one history, because an earlier page may have rows that another history never had.
   * @param {string} name @param {Query} query @param {Freshness} freshness */
  async *pages(name, query, freshness) {
    let [cursor, history] = splitCursor(query.cursor);
    if (history && history !== (freshness.history ?? history)) throw new TypeError("history: expected that of the cursor");
    history ||= freshness.history ?? "";
    let preblock = 0;
    do {
      /** @type {RowPage} */
      const page = await this.#run((attempt) => this.#page(attempt, name, { ...query, cursor }), { ...freshness, history }, preblock);
      ({ cursor, preblock } = page);
      history ||= page.history ?? "";
      yield cursor && page.history ? { ...page, cursor: `${cursor}.${page.history}` } : page;
    } while (cursor !== null);
  }

  /** @template T
   * @param {(attempt: Attempt) => Promise<T>} use @param {Freshness} freshness @returns {Promise<T>} */
  #run(use, freshness, preblock = 0) {
    return this.#retry(async (server, ms, after) => {
      const id = `${server.url} ${freshness.final}`;
      const least = { ...after, preblock: Math.max(after.preblock, preblock) };
      try {
        return await use({ ask: askState(server, ms, least, freshness), server, id });
      } catch (failure) {
        if (failure instanceof DsnError) this.#known.delete(id);
        throw failure;
      }
    }, freshness);
  }

  /** @param {Attempt} attempt */
  async #list({ ask, id }) {
    /** @type {TableInfo[]} */
    const tables = await ask("/v1/tables", {}, (said) => said.tables.map(readTable));
    this.#known.set(id, { tables, time: performance.now() });
    return tables;
  }

  /** @param {Attempt} attempt @param {string} name */
  async #find(attempt, name) {
    return findTable(attempt.server.url, await this.#list(attempt), name);
  }

  /** Only types that were just read can prove the caller wrong.
   * @param {Attempt} attempt @param {string} name @param {Query} query */
  async #encode(attempt, name, query) {
    const withFilters = (/** @type {TableInfo} */ table) => ({ table, filters: encodeFilters(query, table.key) });
    const known = this.#known.get(attempt.id);
    try {
      if (known && performance.now() - known.time < TYPES_AGE_MS_MAX) return withFilters(findTable(attempt.server.url, known.tables, name));
    } catch (error) {
      if (!(error instanceof TypeError || error instanceof Refused)) throw error;
    }
    return withFilters(await this.#find(attempt, name));
  }

  /** @param {Attempt} attempt @param {string} name @param {Query} query */
  async #page(attempt, name, query) {
    const { table, filters } = await this.#encode(attempt, name, query);
    const [key, prefix, from, to] = [filters.key, filters.prefix, filters.low, filters.high].map((hex) => hex && JSON.stringify(keyTexts(table.key, hex)));
    const parameters = key ? { key } : { prefix, from, to, order: query.descending ? "desc" : "asc", limit: query.limit, cursor: query.cursor ?? undefined };
    return attempt.ask(`/v1/tables/${name}`, parameters, (said, history) => ({ ...readRows(table, query, filters.key, said), history }));
  }
}

// A rollup's state through rollup nodes alone, for when no sequencer answers or is trusted. docs/build/tables.md.

import { blake2b } from "@noble/hashes/blake2.js";
import { bytesToHex, hexToBytes, utf8ToBytes } from "@noble/hashes/utils.js";
import { badArgument, checkOptions, textArgument, timeoutArgument } from "./arguments.js";
import { Endpoints } from "./endpoints.js";
import { Unreachable } from "./errors.js";
import { decodeFields, digitsOf } from "./fields.js";
import { expect } from "./outcome.js";
import { readAddress } from "./rollup_server.js";
import { Origin, Server, readJson } from "./server.js";
import { ABOVE_ALL, BadTable, LEAF_BYTES, LEAVES_IN_VALUE, LIST_PATH, StoredTable, findMoved, parseList } from "./stored_tables.js";
import { Table, encodeFilters, findTable, freshnessArgument, isLasting, refusal, splitCursor, stateNumber } from "./tables.js";
import { numberOf } from "./tokens.js";

/** @import { RollupOptions, RowPage, State, StateOptions, TableInfo } from "./index.js" */
/** @import { Declaration, Entry, Span } from "./stored_tables.js" */
/** @import { Freshness, Query } from "./tables.js" */

const KEPT_VALUES_MAX = 256; // of 16 KiB at most
/** A node lists subkeys only all at once. This is enough for two million addresses. */
const SUBKEYS_CHARS_MAX = 128 << 20;

/** The storage of one block at one node. Pages are reused, so a read must not mix blocks. */
class Block {
  preblock = 0;
  deadline = Infinity; // for further requests, as of performance.now()
  /** @type {State["finality"]} */
  finality;
  #ms;
  #durable = "";
  /** @type {Map<string, Uint8Array | null>} */
  #values = new Map();
  /** @type {Map<string, string[]>} */
  #keys = new Map();

  /** @param {Server} server @param {boolean} final @param {number} ms */
  constructor(server, final, ms) {
    this.server = server;
    this.finality = final ? "final" : "optimistic";
    this.#ms = ms;
  }

  /** Chooses the block. Call it first. */
  async open() {
    const hash = await this.server.call(`/global/block/${this.finality === "final" ? "finalized" : "head"}/hash`, (/** @type {unknown} */ said) => {
      expect(typeof said === "string" && /^[0-9A-Za-z]{1,64}$/.test(said), "the hash of a block");
      return said;
    }, this.#ms, undefined);
    this.#durable = `/global/block/${hash}/durable/wasm_2_0_0`;
    this.preblock = Number(numberOf((await this.value("/index"))?.subarray(0, 8) ?? new Uint8Array()));
    return this;
  }

  /** @param {string} path @returns {Promise<Uint8Array | null>} */
  async value(path) {
    const known = this.#values.get(path);
    if (known === undefined && performance.now() > this.deadline) {
      throw new Unreachable(`${this.server.url}: no whole page in time; ask for fewer rows, or wait longer`);
    }
    const read = (/** @type {any} */ said) => (said === null ? null : hexToBytes(said));
    const value = known === undefined ? await this.server.call(`${this.#durable}/value?key=${path}`, read, this.#ms, undefined) : known;
    this.#values.delete(path);
    if ((value?.length ?? 0) <= LEAVES_IN_VALUE * LEAF_BYTES) this.#values.set(path, value);
    const [leastRecent] = this.#values.keys();
    if (this.#values.size > KEPT_VALUES_MAX) this.#values.delete(leastRecent);
    return value;
  }

  /** @param {string} path */
  async keys(path) {
    const keys = this.#keys.get(path) ?? (await this.#listKeys(path));
    this.#keys.set(path, keys);
    return keys;
  }

  /** @param {string} name */
  async find(name) {
    return findTable(this.server.url, parseList(await this.value(LIST_PATH)), name);
  }

  /** @param {string} path @returns {Promise<string[]>} */
  async #listKeys(path) {
    const target = `${this.#durable}/subkeys?key=${path}`;
    try {
      return await this.server.within(target, this.#ms, async (/** @type {unknown} */ deadline) => {
        const names = await readJson((await this.server.open(target, deadline, undefined)).pieces, SUBKEYS_CHARS_MAX);
        return names.filter((/** @type {string} */ name) => name.match(/^([0-9a-f]{2})+$/)).sort();
      });
    } catch (failure) {
      if (![401, 403].includes(Object(failure).status)) throw failure;
      throw refusal(this.server.url, 403, "no_subkeys",
        `rows may still be below ${path}, and the node's ACL refuses to list them; read single keys, or use another node`);
    }
  }
}

/** @param {Block} block @param {string} path @returns {Promise<State>} */
async function readValue(block, path) {
  const value = await block.value(path);
  const moved = value ? null : await findMoved(path, () => block.value(LIST_PATH));
  const row = moved && (await (await new StoredTable(block, moved.declared).open()).get(moved.key));
  return { preblock: block.preblock, finality: block.finality, value: row === null ? value : hexToBytes(row), history: null };
}

/** @param {Block} block @param {Declaration} declared @returns {Promise<TableInfo>} */
async function describe(block, declared) {
  const table = await new StoredTable(block, declared).open();
  const isCounted = await table.oldKeys().then((keys) => keys.length === 0, (failure) => {
    if (failure.code !== "no_subkeys") throw failure;
    return false;
  });
  return { name: declared.name, key: declared.key, value: declared.value, rows: isCounted ? table.rows : null };
}

/** A cursor is the last key. Release 0.4.0 appended 4 bytes that stand for the table.
 * @param {Declaration} table @param {string} cursor */
function keyOfCursor(table, cursor) {
  const digits = digitsOf(table.key);
  const tag = bytesToHex(blake2b(utf8ToBytes(table.name), { dkLen: 32 }).slice(0, 4));
  if (cursor.length !== digits && cursor.slice(digits) !== tag) {
    throw badArgument("cursor", `the cursor of a page of ${table.name}`, cursor);
  }
  return cursor.slice(0, digits);
}

/** @param {Partial<Record<string, string>>} filters @param {string | null} after @param {boolean} descending @returns {Span} */
function spanOf({ prefix = "", low = "", high = "" }, after, descending) {
  const [lows, ends] = [[prefix, low], [prefix + ABOVE_ALL, high + ABOVE_ALL]];
  if (after && descending) ends.push(after);
  else if (after) lows.push(`${after}00`);
  return { low: lows.sort()[lows.length - 1], end: ends.sort()[0] };
}

/** @param {Block} block @param {string} name @param {Query} query @returns {Promise<RowPage>} */
async function readPage(block, name, query) {
  const declared = await block.find(name);
  const filters = encodeFilters(query, declared.key);
  const span = spanOf(filters, query.cursor && keyOfCursor(declared, query.cursor), query.descending);
  const table = await new StoredTable(block, declared).open();
  /** @type {Entry[]} */
  const entries = [];
  if (filters.key) {
    const value = await table.get(filters.key);
    if (value !== null) entries.push([filters.key, value]);
  } else {
    for await (const entry of table.entries(span, query.descending)) if (entries.push(entry) > query.limit) break;
  }
  const rows = entries.slice(0, query.limit).map(([key, value]) => ({ key: decodeFields(declared.key, key), value: decodeFields(declared.value, value) }));
  const cursor = entries.length > query.limit ? entries[query.limit - 1][0] : null;
  return { rows, cursor, preblock: block.preblock, finality: block.finality, history: null };
}

/** The Source of a NodeReader. */
class Nodes {
  #endpoints;
  #rollup;

  /** @param {Endpoints} endpoints @param {Origin} rollup */
  constructor(endpoints, rollup) {
    this.#endpoints = endpoints;
    this.#rollup = rollup;
  }

  /** Uses the block `kept` for as long as its node serves it, and else one that is no older.
   * @template T
   * @param {(block: Block) => Promise<T>} use @param {Freshness} freshness @param {Block | null} kept @returns {Promise<[T, Block]>} */
  read(use, { final, after = 0, history, waitMs }, kept = null) {
    if (history) throw new TypeError("history: a rollup node has only L1's state, and names no history");
    const [least, end] = [Math.max(after, kept?.preblock ?? 0), performance.now() + waitMs];
    /** @param {Server} server @param {number} ms @returns {Promise<[T, Block]>} */
    const attempt = async (server, ms) => {
      let block = kept;
      kept = null;
      if (block?.server !== server) {
        this.#rollup.check(server.url, await server.call("/global/smart_rollup_address", readAddress, ms, undefined));
        block = await new Block(server, final, ms).open();
      }
      if (block.preblock < least) {
        throw new Unreachable(`${server.url}: its ${block.finality} state has pre-block ${block.preblock}, expected ${least} or later`);
      }
      block.deadline = Math.max(end, performance.now() + ms);
      return [await use(block), block];
    };
    return this.#endpoints.retry((server, ms) => attempt(server, ms).catch((failure) => {
      if (failure instanceof BadTable) throw refusal(server.url, 500, "bad_table", failure.message);
      throw failure;
    }), waitMs, (failure) => isLasting(failure) || [401, 403, 404].includes(Object(failure).status));
  }

  /** @param {string} name @param {Freshness} freshness */
  async describe(name, freshness) {
    return (await this.read(async (block) => describe(block, await block.find(name)), freshness))[0];
  }

  /** @param {string} name @param {Query} query @param {Freshness} freshness */
  async *pages(name, query, freshness) {
    let [cursor] = splitCursor(query.cursor);
    const suffix = query.cursor?.slice(cursor?.length) ?? ""; // a server's history, which it checks when the scan returns there
    /** @type {Block | null} */
    let kept = null;
    do {
      /** @type {[RowPage, Block]} */
      const [page, used] = await this.read((block) => readPage(block, name, { ...query, cursor }), freshness, kept);
      [cursor, kept] = [page.cursor, used];
      yield { ...page, cursor: cursor && cursor + suffix };
    } while (cursor !== null);
  }
}

export class NodeReader {
  #nodes;

  /** @param {string | string[]} urls @param {RollupOptions} options */
  constructor(urls, options = {}) {
    const { address, token, timeoutMs } = checkOptions(options, ["address", "token", "timeoutMs"]);
    const list = [urls].flat().map((url) => textArgument("url", url, /^\s*https?:\/\/./i, "http://HOST:PORT or https://HOST:PORT"));
    if (list.length === 0) throw new TypeError("expected the URL of at least one rollup node");
    const servers = list.map((url) => new Server(url, token, undefined, undefined));
    this.#nodes = new Nodes(new Endpoints(servers, timeoutArgument(timeoutMs)), new Origin("rollup", address));
  }

  /** @param {string} path @param {StateOptions} options */
  async state(path, options = {}) {
    textArgument("path", path, /^(?=.{2,250}$)(\/[\w.-]+)+$/, "a path such as /state/app/NAME");
    return (await this.#nodes.read((block) => readValue(block, path), freshnessArgument(options)))[0];
  }

  /** @param {string} name @param {string | Uint8Array} key @param {StateOptions} options */
  stateU64(name, key = new Uint8Array(), options = {}) {
    return stateNumber(this, name, key, 8, options);
  }

  /** @param {string} name @param {string | Uint8Array} key @param {StateOptions} options */
  stateAmount(name, key = new Uint8Array(), options = {}) {
    return stateNumber(this, name, key, 16, options);
  }

  /** @param {StateOptions} options */
  async tables(options = {}) {
    const list = async (/** @type {Block} */ block) => Promise.all(parseList(await block.value(LIST_PATH)).map((table) => describe(block, table)));
    return (await this.#nodes.read(list, freshnessArgument(options)))[0];
  }

  /** @param {string} name */
  table(name) {
    return new Table(this.#nodes, name);
  }
}

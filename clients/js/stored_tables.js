// Reads tables from the values of one block. docs/spec/tables.md has the format. Keys and values are hex.
//
// The work is bounded for any bytes. A tree has at most 10 levels of branches, a page's keys must lie between those that its parent
// gives it, and a page that is marked as having rows must have one. So each leaf that a range reads, except for its first and last,
// gives a new row.

import { bytesToHex } from "@noble/hashes/utils.js";
import { DsnError } from "./errors.js";
import { NAME, digitsOf, parseField } from "./fields.js";
import { expect } from "./outcome.js";
import { viewOf } from "./withdrawals.js";

/** `keys` gives the subkeys that are hex, sorted.
 * @typedef {{ value(path: string): Promise<Uint8Array | null>, keys(path: string): Promise<string[]> }} Storage */
/** @typedef {{ name: string, key: import("./index.js").Field[], value: import("./index.js").Field[], movedFrom: string,
 *   hasOldValues: boolean }} Declaration */
/** @typedef {{ low: string, end: string }} Span The keys from `low` to before `end`. */
/** @typedef {[key: string, value: string]} Entry */

export const LIST_PATH = "/tables";
export const LEAF_BYTES = 512;
export const LEAVES_IN_VALUE = 32;
export const ABOVE_ALL = "g"; // no hex digit is as large
const LIST_HEAD = "dsn-tables 1";
const TABLES_MAX = 32;
const KEY_BYTES_MAX = 64;
const VALUE_BYTES_MAX = 160;
const HEAD_BYTES = 40;
const HEIGHT_MAX = 10;
const BRANCH_BYTES = 2048;
const CHILD_BYTES = 3;
const LONG_HEAD = 0xff;

/** The stored bytes are damaged, or of a later format. */
export class BadTable extends DsnError {}

/** @param {Span} span @param {string} key */
const covers = ({ low, end }, key) => low <= key && key < end;

/** @template T @param {T[]} items @param {boolean} descending */
const inOrder = (items, descending) => (descending ? items.reverse() : items);

/** @param {string} line @returns {Declaration} */
function parseDeclaration(line) {
  const [name, ...parts] = line.split("|");
  const [movedFrom = "", mark] = parts.slice(2);
  expect(NAME.test(name) && [2, 3, 4].includes(parts.length) && /^[\w.-]*$/.test(movedFrom) && [undefined, "moved"].includes(mark),
    `NAME|KEY|VALUE, got ${JSON.stringify(line.slice(0, 60))}`);
  const [key, value] = parts.slice(0, 2).map((text) => text.split(",").filter((item) => item.trim()).map((item) => {
    const [field, type = ""] = item.split(":");
    return parseField(field.trim(), type.trim());
  }));
  expect(key.length > 0 && digitsOf(key) <= 2 * KEY_BYTES_MAX && digitsOf(value) <= 2 * VALUE_BYTES_MAX, `possible sizes for the rows of ${name}`);
  return { name, key, value, movedFrom, hasOldValues: movedFrom !== "" && !mark };
}

/** @param {Uint8Array | null} value */
export function parseList(value) {
  const [head, ...lines] = (value?.length ? new TextDecoder().decode(value) : LIST_HEAD).replace(/\n$/, "").split("\n");
  try {
    expect(head === LIST_HEAD && lines.length <= TABLES_MAX,
      `"${LIST_HEAD}" and at most ${TABLES_MAX} tables, got ${JSON.stringify(head.slice(0, 30))} and ${lines.length}`);
    return lines.map(parseDeclaration);
  } catch (error) {
    throw new BadTable(`${LIST_PATH}: ${/** @type {Error} */ (error).message}`);
  }
}

/** The table and key of the row that a value of state_put becomes, or null.
 * @param {string} path @param {() => Promise<Uint8Array | null>} readList */
export async function findMoved(path, readList) {
  const [, name, key] = /^\/state\/app\/([^/]+)\/((?:[0-9a-f]{2})+)$/.exec(path) ?? [];
  const listed = name ? await readList() : null;
  // A kernel of another kind may have a value of its own at that path.
  if (!listed || !new TextDecoder().decode(listed).startsWith("dsn-tables ")) return null;
  const declared = parseList(listed).find((table) => table.movedFrom === name && digitsOf(table.key) === key.length);
  return declared ? { declared, key } : null;
}

/** Empty also if an entry is cut short, or if the keys do not rise.
 * @param {Uint8Array | undefined} page @param {boolean} isLeaf */
function parsePage(page, isLeaf) {
  /** @type {Entry[]} */
  const entries = [];
  if (!page || page.length < 2) return [];
  const end = 2 + viewOf(page).getUint16(0, true);
  let [at, key] = [2, ""];
  while (end <= page.length && at + 3 <= end) {
    const size = isLeaf ? page[at] : CHILD_BYTES;
    const isLong = isLeaf || page[at] === LONG_HEAD;
    const [shared, added] = isLong ? [page[at + 1], page[at + 2]] : [page[at] >> 3, page[at] & 7];
    at += isLong ? 3 : 1;
    const following = key.slice(0, 2 * shared) + bytesToHex(page.subarray(at, at + added));
    if (2 * shared > key.length || following.length > 2 * KEY_BYTES_MAX || (entries.length > 0 && following <= key)) return [];
    [key, at] = [following, at + added + size];
    entries.push([key, bytesToHex(page.subarray(at - size, at))]);
  }
  return at === end ? entries : [];
}

/** The index of the first key that is not below `key`.
 * @param {string[]} keys @param {string} key */
function placeOf(keys, key) {
  let [low, high] = [0, keys.length];
  while (low < high) {
    const middle = (low + high) >>> 1;
    if (keys[middle] < key) low = middle + 1;
    else high = middle;
  }
  return low;
}

export class StoredTable {
  rows = 0; // without those that have not moved
  #height = 0;
  #root = 0;
  #storage;
  #folder;
  #old;
  #hasOldValues;
  #keyDigits;
  #valueDigits;

  /** @param {Storage} storage @param {Declaration} declared */
  constructor(storage, { name, key, value, movedFrom, hasOldValues }) {
    this.#storage = storage;
    this.#folder = `/state/tables/${name}`;
    this.#old = movedFrom && `/state/app/${movedFrom}`;
    this.#hasOldValues = hasOldValues;
    this.#keyDigits = digitsOf(key);
    this.#valueDigits = digitsOf(value);
  }

  /** Reads the head. Call it first. */
  async open() {
    const path = `${this.#folder}/head`;
    const head = await this.#storage.value(path);
    if (!head?.length) return this;
    const [version, keyBytes, valueBytes, height] = head;
    if (version !== 1 || head.length !== HEAD_BYTES) {
      throw new BadTable(`${path}: expected version 1 and ${HEAD_BYTES} bytes, got version ${version} and ${head.length}`);
    }
    if (2 * keyBytes !== this.#keyDigits || 2 * valueBytes !== this.#valueDigits || height > HEIGHT_MAX) {
      throw new BadTable(`${path}: expected the declared sizes, and a height up to ${HEIGHT_MAX}`);
    }
    [this.#height, this.#root, this.rows] = [height, viewOf(head).getUint32(4, true), Number(viewOf(head).getBigUint64(8, true))];
    return this;
  }

  /** @param {string} key */
  async get(key) {
    const { value: row } = await this.#inPages({ low: key, end: `${key}00` }, false).next();
    return row ? row[1] : this.#old ? this.#oldValue(key) : null;
  }

  /** Of the values of `moved_from`, in order. */
  async oldKeys() {
    return this.#hasOldValues ? this.#storage.keys(this.#old) : [];
  }

  /** @param {Span} span @param {boolean} descending @returns {AsyncGenerator<Entry, void, void>} */
  async *entries(span, descending) {
    const keys = await this.oldKeys();
    const rows = this.#inPages(span, descending);
    const [first, end] = [placeOf(keys, span.low), placeOf(keys, span.end)];
    let row = (await rows.next()).value;
    for (let i = first; i < end; i++) {
      const key = keys[descending ? first + end - 1 - i : i];
      if (key.length !== this.#keyDigits) continue;
      for (; row && (descending ? row[0] > key : row[0] < key); row = (await rows.next()).value) yield row;
      if (row && row[0] === key) continue; // a row hides the old value
      const value = await this.#oldValue(key);
      if (value === null) throw new BadTable(`${this.#old}/${key}: expected a value`);
      yield [key, value];
    }
    if (row) yield row;
    yield* rows;
  }

  /** @param {string} key */
  async #oldValue(key) {
    const value = await this.#storage.value(`${this.#old}/${key}`);
    if (value && 2 * value.length !== this.#valueDigits) {
      throw new BadTable(`${this.#old}/${key}: expected ${this.#valueDigits / 2} bytes, got ${value.length}`);
    }
    return value && bytesToHex(value);
  }

  /** @param {Span} span @param {boolean} descending */
  async *#inPages(span, descending) {
    if (this.rows > 0) yield* this.#walk(this.#height, this.#root, { low: "", end: ABOVE_ALL }, span, descending);
  }

  /** @param {number} level @param {number} number @param {Span} covered @param {Span} span @param {boolean} descending
   * @returns {AsyncGenerator<Entry, void, void>} */
  async *#walk(level, number, covered, span, descending) {
    if (level === 0) {
      yield* inOrder(await this.#readLeaf(number, covered), descending).filter(([key]) => covers(span, key));
      return;
    }
    for (const { child, below } of inOrder(await this.#readBranch(number, covered), descending)) {
      if (below.low < span.end && span.low < below.end) yield* this.#walk(level - 1, child, below, span, descending);
    }
  }

  /** Its rows, without the ids of calls.
   * @param {number} number @param {Span} covered */
  async #readLeaf(number, covered) {
    const [path, start] = [`${this.#folder}/l${Math.floor(number / LEAVES_IN_VALUE)}`, (number % LEAVES_IN_VALUE) * LEAF_BYTES];
    const entries = parsePage((await this.#storage.value(path))?.subarray(start, start + LEAF_BYTES), true);
    const rows = entries.filter(([key]) => key.length === this.#keyDigits);
    if (rows.length === 0 || !rows.every(([key, value]) => covers(covered, key) && value.length === this.#valueDigits)) {
      throw new BadTable(`${path}: leaf ${number} is damaged`);
    }
    return rows;
  }

  /** The children that have rows.
   * @param {number} number @param {Span} covered */
  async #readBranch(number, covered) {
    const path = `${this.#folder}/b${number}`;
    const entries = parsePage((await this.#storage.value(path))?.subarray(0, BRANCH_BYTES), false);
    const bounds = [covered.low, ...entries.slice(1).map(([key]) => key), covered.end];
    const children = entries.flatMap(([, value], i) => {
      const bits = parseInt(value.slice(4) + value.slice(2, 4) + value.slice(0, 2), 16);
      return bits & 1 ? [{ child: bits >> 1, below: { low: bounds[i], end: bounds[i + 1] } }] : [];
    });
    if (children.length === 0 || entries[0][0] !== "" || bounds.some((bound, i) => i > 0 && bound < bounds[i - 1])) {
      throw new BadTable(`${path}: the branch is damaged`);
    }
    return children;
  }
}

// The stored records of calls with an id, and their bound. docs/spec/formats.md#a-clients-record-of-a-call has the format.

import { bytesToHex, utf8ToBytes } from "@noble/hashes/utils.js";
import { DsnError } from "./errors.js";
import { digestOf } from "./proof.js";

/** @import { CallStatus, CallStore, Outcome, PendingCall } from "./index.js" */

/** A record is in doubt while `settled` is null. A `history` of null stands for every history.
 * @typedef {{ version: 1, rollup: string, id: string, sender: string, action: string, transaction: string, created: number,
 *   last: PendingCall["last"],
 *   settled: { status: CallStatus["status"], outcome: Outcome | null, history: string | null, time: number } | null }} CallRecord */

/** `text` is as it was stored.
 * @typedef {{ key: string, text: string, record: CallRecord }} Entry */

const VISITS = 4; // for each new record, so that tidying outruns growth
const FINAL_MS = 60_000; // after which a call is worth a question

export class CallRecords {
  #store;
  #keepMs;
  #callsMax;
  #count = 0; // as listed last, with this object's changes since
  /** @type {string[]} What is left of the last listing. */
  #unvisited = [];
  /** @type {Map<string, number>} This object's new records that it has not visited, oldest first, with their times. */
  #young = new Map();

  /** @param {CallStore} store @param {number} keepMs @param {number} callsMax */
  constructor(store, keepMs, callsMax) {
    this.#store = store;
    this.#keepMs = keepMs;
    this.#callsMax = callsMax;
  }

  /** @param {string} rollup @param {string} id */
  keyOf(rollup, id) {
    return `${rollup}-${bytesToHex(digestOf(utf8ToBytes(id)))}`;
  }

  /** A record that cannot be read may be a payment, so it is never taken for an absent one.
   * @param {string} key @returns {Promise<Entry | null>} */
  async read(key) {
    const text = (await this.#store.get(key)) ?? null;
    if (text === null) return null;
    const record = parse(text);
    if (!record || this.keyOf(record.rollup, record.id) !== key) throw new Unreadable(`the store's record ${key} is damaged, or of a later release`);
    return { key, text, record };
  }

  /** Here and below, null or false means that the record has changed since it was read.
   * @param {string} key @param {Entry | null} earlier
   * @param {Pick<CallRecord, "rollup" | "id" | "sender" | "action" | "transaction">} call */
  async put(key, earlier, call) {
    const entry = await this.#swap(key, earlier, { version: 1, ...call, created: Date.now(), last: null, settled: null });
    if (entry && !earlier) this.#count++;
    if (entry) this.#young.set(key, entry.record.created);
    return entry;
  }

  /** @param {Entry} entry @param {Partial<CallRecord>} fields */
  change(entry, fields) {
    return this.#swap(entry.key, entry, { ...entry.record, ...fields });
  }

  /** @param {Entry} entry @param {CallStatus} final @param {string | null} history */
  async settle(entry, { status, outcome }, history) {
    const { settled } = entry.record;
    if (settled?.status === status && settled.history === history) return true;
    return (await this.change(entry, { settled: { status, outcome, history, time: Date.now() } })) !== null;
  }

  /** @param {string} rollup */
  async *inDoubt(rollup) {
    for (const key of await this.#store.keys()) {
      const entry = key.startsWith(`${rollup}-`) ? await this.read(key) : null;
      if (entry && !entry.record.settled) yield entry;
    }
  }

  /** Visits a few records, or all of a full store. Only those of `rollup` can be settled.
   * @param {string} rollup @param {(entry: Entry, isOld: boolean) => Promise<boolean>} settle */
  async makeRoom(rollup, settle) {
    const isFull = () => this.#count >= this.#callsMax;
    if (this.#unvisited.length === 0 || isFull()) {
      const keys = await this.#store.keys();
      const start = Math.floor(Math.random() * keys.length); // a short-lived program visits other records each time
      this.#unvisited = [...keys.slice(start), ...keys.slice(0, start)];
      this.#count = keys.length;
    }
    for (let visits = 0; (visits < VISITS || isFull()) && this.#unvisited.length > 0; visits++) {
      const [key, created = Infinity] = this.#young.entries().next().value ?? [];
      const isDue = visits < VISITS / 2 && Date.now() - created >= FINAL_MS && this.#young.delete(String(key));
      await this.#visit(String(isDue ? key : this.#unvisited.pop()), rollup, settle);
    }
    if (isFull()) {
      throw new DsnError(`nothing was signed: the store has ${this.#count} calls that are in doubt or recent; raise storeCallsMax or lower storeKeepMs`);
    }
  }

  /** @param {string} key @param {string} rollup @param {(entry: Entry, isOld: boolean) => Promise<boolean>} settle */
  async #visit(key, rollup, settle) {
    const entry = await this.read(key).catch((error) => (error instanceof Unreadable ? null : Promise.reject(error)));
    if (!entry) return;
    const { settled, created, last } = entry.record;
    const ageMs = Date.now() - (settled?.time ?? created);
    if (settled) {
      if (ageMs >= this.#keepMs && (await this.#store.swap(key, entry.text, null))) this.#count--;
    } else if (entry.record.rollup === rollup && (ageMs >= this.#keepMs || (last && ageMs >= FINAL_MS))) {
      await settle(entry, ageMs >= this.#keepMs);
    }
  }

  /** @param {string} key @param {Entry | null} earlier @param {CallRecord} record @returns {Promise<Entry | null>} */
  async #swap(key, earlier, record) {
    const text = JSON.stringify(record);
    const isSwapped = await this.#store.swap(key, earlier?.text ?? null, text);
    if (typeof isSwapped !== "boolean") throw new TypeError("store: expected swap() to give true or false");
    return isSwapped ? { key, text, record } : null;
  }
}

class Unreadable extends DsnError {}

/** @param {string} text @returns {CallRecord | null} */
function parse(text) {
  try {
    const record = JSON.parse(text);
    const hasTexts = ["rollup", "id", "sender", "action", "transaction"].every((name) => typeof record[name] === "string");
    return record.version === 1 && hasTexts && typeof record.settled === "object" ? record : null;
  } catch {
    return null;
  }
}

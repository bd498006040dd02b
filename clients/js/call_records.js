// The stored records of calls with an id, and their bound. docs/spec/formats.md#a-clients-record-of-a-call has the format.
//
// A record in doubt has a mark: another key, which is stored before the record and removed after it is settled. So a list of the keys
// shows any process the few records that need a question, and it need not read the others.

import { bytesToHex, utf8ToBytes } from "@noble/hashes/utils.js";
import { DsnError } from "./errors.js";
import { digestOf } from "./proof.js";

/** @import { CallStatus, CallStore, Outcome, PendingCall } from "./index.js" */

/** A record is in doubt while `settled` is null. A `history` of null stands for every history.
 * @typedef {{ version: 1, rollup: string, id: string, sender: string, action: string, transaction: string, created: number,
 *   opened: number, since: number, last: PendingCall["last"], signature: "valid" | "refused" | null,
 *   settled: { status: CallStatus["status"], outcome: Outcome | null, history: string | null } | null }} CallRecord */

/** Settles or removes a record if it can. `takesNews` allows a failure that the application was not told.
 * @typedef {(entry: Entry, takesNews: boolean) => Promise<boolean>} Settler */

/** `text` is as it was stored.
 * @typedef {{ key: string, text: string, record: CallRecord }} Entry */

const VISITS = 4; // of any records for each new one, so that tidying outruns growth
const FULL_VISITS = 1000; // before a full store refuses
const MARK_VISITS = 2; // of records in doubt for each new one
const FINAL_MS = 60_000; // after which a call is worth a question
const ORPHAN_MS = 86_400_000; // after which the record of a mark will not come any more
const KEY = /^\w+-[0-9a-f]{64}$/;
const MARK = /^\w+-[0-9a-f]{64}-\d{1,15}$/;

export class Unreadable extends DsnError {}

/** @param {string} text */
const hashOf = (text) => bytesToHex(digestOf(utf8ToBytes(text)));

/** The JSON object with its checksum as the first field.
 * @param {string} body */
const sealed = (body) => `{"checksum":"${hashOf(body)}",${body.slice(1)}`;

/** @param {Entry} entry */
const markOf = ({ key, record }) => `${key}-${record.opened}`;

/** @param {string} mark */
const timeOf = (mark) => Number(mark.slice(mark.lastIndexOf("-") + 1));

/** At random, so that a short-lived program visits others each time.
 * @param {string[]} keys */
const takeAny = (keys) => keys.splice(Math.floor(Math.random() * keys.length), 1)[0];

/** One entry that fails stops no other id.
 * @param {unknown} error */
const forgive = (error) => (error instanceof DsnError ? null : Promise.reject(error));

export class CallRecords {
  #store;
  #keepMs;
  #callsMax;
  #count = 0; // as listed last, with this object's changes since
  /** @type {Set<string>} Likewise. */
  #marks = new Set();
  /** @type {string[]} What is left of the last listing. */
  #unvisited = [];

  /** @param {CallStore} store @param {number} keepMs @param {number} callsMax */
  constructor(store, keepMs, callsMax) {
    this.#store = store;
    this.#keepMs = keepMs;
    this.#callsMax = callsMax;
  }

  /** @param {string} rollup @param {string} id */
  keyOf(rollup, id) {
    return `${rollup}-${hashOf(id)}`;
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
    const entry = await this.#open(key, earlier, { version: 1, ...call, created: Date.now(), last: null, signature: null });
    if (entry && !earlier) this.#count++;
    return entry;
  }

  /** It swaps a record in doubt too, which makes durable what another process has only just written.
   * @param {Entry} entry */
  reopen(entry) {
    return entry.record.settled ? this.#open(entry.key, entry, entry.record) : this.#swap(entry.key, entry, entry.record);
  }

  /** What the application is told. A signature that has once been valid stays so.
   * @param {Entry} entry @param {CallRecord["last"]} last @param {CallRecord["signature"]} seen */
  async note(entry, last, seen) {
    const { key, record } = entry;
    const signature = record.signature === "valid" ? "valid" : (seen ?? record.signature);
    if (last !== record.last || signature !== record.signature) await this.#swap(key, entry, { ...record, last, signature, since: Date.now() });
  }

  /** @param {Entry} entry @param {CallStatus} final @param {string | null} history */
  async settle(entry, { status, outcome }, history, isNews = true) {
    const { key, record } = entry;
    if (record.settled?.status === status && record.settled.history === history) return true;
    const isSettled = null !== await this.#swap(key, entry, { ...record, settled: { status, outcome, history },
      since: isNews ? Date.now() : record.since, signature: outcome ? "valid" : record.signature });
    if (isSettled) await this.#unmark(markOf(entry));
    return isSettled;
  }

  /** @param {Entry} entry */
  isOld({ record }) {
    return Date.now() - record.since >= this.#keepMs;
  }

  /** @param {Entry} entry */
  async remove(entry) {
    const isRemoved = await this.#delete(entry.key, entry.text);
    if (isRemoved) await this.#unmark(markOf(entry));
    return isRemoved;
  }

  /** @param {string} key */
  async removeUnreadable(key) {
    const text = (await this.#store.get(key)) ?? null;
    const isUnreadable = await this.read(key).then(() => false, (error) => error instanceof Unreadable || Promise.reject(error));
    return isUnreadable && text !== null && this.#delete(key, text);
  }

  /** Of a record that cannot be read, it gives what the mark says.
   * @param {string} rollup @returns {AsyncGenerator<Entry | { id: string, created: number }>} */
  async *inDoubt(rollup) {
    for (const mark of await this.#store.keys()) {
      if (!mark.startsWith(`${rollup}-`) || !MARK.test(mark)) continue;
      const found = await this.#marked(mark).catch(async (error) =>
        (await forgive(error)) ?? { id: (await Promise.resolve(this.#store.get(mark)).catch(forgive)) ?? "", created: timeOf(mark) });
      if (found) yield found;
    }
  }

  /** Visits a few records, or many of a full store. Only those of `rollup` can be settled.
   * @param {string} rollup @param {Settler} settle */
  async makeRoom(rollup, settle) {
    const isFull = () => this.#count >= this.#callsMax;
    if (this.#unvisited.length === 0 || isFull()) {
      const keys = await this.#store.keys();
      this.#unvisited = keys.filter((key) => KEY.test(key));
      this.#marks = new Set(keys.filter((key) => MARK.test(key)));
      this.#count = this.#unvisited.length;
    }
    const latest = Date.now() - FINAL_MS;
    const due = [...this.#marks].filter((mark) => mark.startsWith(`${rollup}-`) && timeOf(mark) <= latest);
    for (let visits = 0; visits < MARK_VISITS && due.length > 0; visits++) {
      await this.#marked(takeAny(due)).then((entry) => entry?.record.last && settle(entry, false)).catch(forgive);
    }
    for (let visits = 0; visits < (isFull() ? FULL_VISITS : VISITS) && this.#unvisited.length > 0; visits++) {
      await this.#visit(takeAny(this.#unvisited), rollup, settle).catch(forgive);
    }
    if (isFull()) {
      throw new DsnError(`nothing was signed: the store has ${this.#count} calls that are in doubt or recent; raise storeCallsMax or lower storeKeepMs`);
    }
  }

  /** @param {string} key @param {string} rollup @param {Settler} settle */
  async #visit(key, rollup, settle) {
    let entry = await this.read(key);
    if (entry && !entry.record.settled && this.isOld(entry) && entry.record.rollup === rollup) {
      entry = (await settle(entry, true)) ? await this.read(key) : null;
    }
    if (entry?.record.settled && this.isOld(entry)) await this.remove(entry);
  }

  /** The record in doubt that has this mark. A mark that a crash or a lost race has left is removed.
   * @param {string} mark */
  async #marked(mark) {
    const entry = await this.read(mark.slice(0, mark.lastIndexOf("-")));
    if (entry && markOf(entry) === mark && !entry.record.settled) return entry;
    if ((entry && entry.record.opened >= timeOf(mark)) || Date.now() - timeOf(mark) >= ORPHAN_MS) await this.#unmark(mark);
    return null;
  }

  /** The marks of a key have rising times, so a late removal of one cannot hit the next.
   * @param {string} key @param {Entry | null} earlier @param {Omit<CallRecord, "opened" | "since" | "settled">} record */
  async #open(key, earlier, record) {
    const opened = Math.max(Date.now(), (earlier?.record.opened ?? 0) + 1);
    await this.#store.swap(`${key}-${opened}`, null, record.id);
    this.#marks.add(`${key}-${opened}`);
    return this.#swap(key, earlier, { ...record, opened, since: Date.now(), settled: null });
  }

  /** It may fail, because a mark too many does no harm.
   * @param {string} mark */
  async #unmark(mark) {
    this.#marks.delete(mark);
    try {
      const text = (await this.#store.get(mark)) ?? null;
      if (text !== null) await this.#store.swap(mark, text, null);
    } catch (error) {
      await forgive(error);
    }
  }

  /** @param {string} key @param {string} text */
  async #delete(key, text) {
    const isRemoved = await this.#store.swap(key, text, null);
    if (isRemoved) this.#count--;
    return isRemoved;
  }

  /** @param {string} key @param {Entry | null} earlier @param {CallRecord} record @returns {Promise<Entry | null>} */
  async #swap(key, earlier, record) {
    const text = sealed(JSON.stringify(record));
    const isSwapped = await this.#store.swap(key, earlier?.text ?? null, text);
    if (typeof isSwapped !== "boolean") throw new TypeError("store: expected swap() to give true or false");
    return isSwapped ? { key, text, record } : null;
  }
}

/** @param {string} text @returns {CallRecord | null} */
function parse(text) {
  try {
    const body = `{${text.slice(text.indexOf(",") + 1)}`;
    const record = JSON.parse(body);
    return sealed(body) === text && record.version === 1 ? record : null;
  } catch {
    return null;
  }
}

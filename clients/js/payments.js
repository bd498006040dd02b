// Calls with an id that the application chooses: docs/build/clients.md#paying-once.
//
// Invariant: of all calls that were ever sent for one id, at most one has been applied or can still be.
//   - A call is sent only after it has been swapped into the id's record. The loser of a race discards its signature.
//   - A record gets another call only after the rollup has said that its call failed finally, or can never run.
//   - A record is removed only after it has been settled for `keepMs`.
// A stored result is given without asking only in the history that it came from, so a rewind or another chain cannot inherit it.

import { bytesToHex, hexToBytes } from "@noble/hashes/utils.js";
import { FINAL_STATUSES, statusOf } from "./call_status.js";
import { isFailure, isPermanent } from "./endpoints.js";
import { DsnError, Refused, Unreachable, Unsure } from "./errors.js";
import { wasApplied } from "./outcome.js";
import { digestOf } from "./proof.js";
import { Rejected } from "./submission.js";
import { pause } from "./time.js";

/** @import { CallStatus, Outcome, PendingCall } from "./index.js" */
/** @import { CallRecord, CallRecords, Entry } from "./call_records.js" */

/** What this needs of a Rollup. `history` is null where a final outcome can change, as on `dsn dev`. `status` does not wait while
 * the call is pending.
 * @typedef {{ address(waitMs: number): Promise<string>, history(waitMs: number): Promise<string | null>,
 *   send(transaction: Uint8Array, waitMs: number): Promise<Outcome>,
 *   status(transaction: Uint8Array, waitMs: number): Promise<import("./call_status.js").Answer> }} Host */

/** @typedef {{ sender: string, action: string, sign(waitMs: number): Promise<Uint8Array>, onSigned?: () => void }} Order */

/** One run of `call` or `resume`. `order` is null once it may not sign any more.
 * @typedef {{ rollup: string, id: string, key: string, final: boolean, waitMs: number, end: number, wanted: Order | null, order: Order | null,
 *   isFirstLook: boolean, isAnnounced: boolean, entry: Entry | null, rejection?: Rejected }} Run */

const POLL_MS = 500;
const CHECK_MS = 1000; // for a question that only tidies the store

export class IdInUse extends DsnError {
  name = "IdInUse";

  /** @param {CallRecord} record */
  constructor({ id, action, sender }) {
    super(`the id ${JSON.stringify(id)} belongs to another call: ${JSON.stringify(action.slice(0, 200))} by ${sender}`);
    this.id = id;
    this.action = action;
    this.sender = sender;
  }
}

/** A wait of 0 means one attempt with its whole timeout, so only the caller can choose it.
 * @param {Run} run */
const leftMs = ({ waitMs, end }) => waitMs && Math.max(1, end - performance.now());

/** @param {Outcome} outcome */
const resultOf = (outcome) => (wasApplied(outcome) ? "applied" : "failed");

export class Payments {
  #records;
  #host;
  /** @type {Map<string, Promise<Entry | null>>} By key, so that a double click opens the wallet once. */
  #signing = new Map();

  /** @param {CallRecords} records @param {Host} host */
  constructor(records, host) {
    this.#records = records;
    this.#host = host;
  }

  /** @param {string} id @param {Order} order @param {number} waitMs */
  async call(id, order, waitMs) {
    const run = await this.#start(id, order, false, waitMs);
    const status = await this.#finish(run);
    if (status?.outcome) return status.outcome;
    const error = run.rejection ?? new DsnError(`the call ${JSON.stringify(id)} has expired without running; repeat it with the same id`);
    throw Object.assign(error, { transaction: run.entry ? hexToBytes(run.entry.record.transaction) : undefined });
  }

  /** @param {string} id @param {boolean} final @param {number} waitMs */
  async resume(id, final, waitMs) {
    return this.#finish(await this.#start(id, null, final, waitMs));
  }

  /** @param {number} waitMs @returns {Promise<PendingCall[]>} */
  async pending(waitMs) {
    const rollup = await this.#host.address(waitMs);
    const settle = this.#settler();
    const found = [];
    for await (const entry of this.#records.inDoubt(rollup)) {
      if (entry.record.last && (await settle(entry, false))) continue;
      const { id, action, sender, transaction, created, last } = entry.record;
      found.push({ id, action, sender, transaction: hexToBytes(transaction), created, last });
    }
    return found.sort((a, b) => a.created - b.created);
  }

  /** @param {string} id @param {Order | null} order @param {boolean} final @param {number} waitMs @returns {Promise<Run>} */
  async #start(id, order, final, waitMs) {
    const end = performance.now() + waitMs;
    const rollup = await this.#host.address(waitMs);
    return { rollup, id, key: this.#records.keyOf(rollup, id), final, waitMs, end, wanted: order, order,
      isFirstLook: true, isAnnounced: false, entry: null };
  }

  /** @param {Run} run @returns {Promise<CallStatus | null>} */
  async #finish(run) {
    try {
      for (;;) {
        const entry = await this.#records.read(run.key);
        if (entry && run.wanted && (entry.record.action !== run.wanted.action || entry.record.sender !== run.wanted.sender)) {
          throw new IdInUse(entry.record);
        }
        if (!entry && !run.order) return null;
        run.entry = entry;
        const status = await (entry ? this.#continue(run, entry) : this.#begin(run));
        if (status) return status;
      }
    } catch (error) {
      const isAboutCall = run.entry && error instanceof DsnError && !(error instanceof IdInUse);
      throw isAboutCall && run.entry ? Object.assign(error, { transaction: hexToBytes(run.entry.record.transaction) }) : error;
    }
  }

  /** Here and below, null means that the record must be read again.
   * @param {Run} run @param {Entry} entry @returns {Promise<CallStatus | null>} */
  async #continue(run, entry) {
    try {
      const { status, history } = await this.#statusOf(run, entry.record);
      if (FINAL_STATUSES.includes(status.status)) {
        if (!(await this.#records.settle(entry, status, history))) return null;
        // Whoever has seen a call pending has asked for that call's outcome, also if it is a failure.
        if (!run.order || !status.maySignAgain || (status.status === "failed" && !run.isFirstLook)) return status;
      } else {
        return await this.#pursue(run, entry, status);
      }
    } catch (failure) {
      if (!isFailure(failure) || (failure instanceof Refused && failure.code === "wrong_rollup")) throw failure;
      throw new Unsure(bytesToHex(digestOf(hexToBytes(entry.record.transaction))), failure);
    }
    return this.#begin(run);
  }

  /** @param {Run} run @param {CallRecord} record @returns {Promise<{ status: CallStatus, history: string | null }>} */
  async #statusOf(run, { transaction, settled }) {
    if (settled && (settled.history === null || settled.history === (await this.#host.history(leftMs(run))))) {
      return { status: statusOf(settled.status, "as stored", settled.outcome), history: settled.history };
    }
    try {
      return await this.#host.status(hexToBytes(transaction), leftMs(run));
    } catch (failure) {
      if (!(failure instanceof Refused && isPermanent(failure) && [400, 403].includes(failure.status))) throw failure;
      return { status: statusOf("pending", failure.message, null), history: "" }; // a copy gets the reason, or the outcome
    }
  }

  /** @param {Run} run @param {Entry} entry @param {CallStatus} status */
  async #pursue(run, entry, status) {
    if (status.status === "unknown") {
      const { settled } = entry.record;
      throw new Unreachable(status.message + (settled ? `; its status was "${settled.status}" before the chain changed` : ""));
    }
    // The swap also makes durable what another process has only just written.
    const open = run.isAnnounced && !entry.record.settled ? entry : await this.#records.change(entry, { settled: null });
    if (!open) return null;
    run.isFirstLook = false;
    this.#announce(run);
    return status.outcome ? this.#report(run, open, status.outcome) : this.#send(run, open);
  }

  /** @param {Run} run */
  async #begin(run) {
    const order = /** @type {Order} */ (run.order);
    const began = performance.now();
    const joined = this.#signing.get(run.key);
    const signing = joined ?? this.#sign(run, order).finally(() => this.#signing.delete(run.key));
    this.#signing.set(run.key, signing);
    const entry = await signing;
    run.order = null;
    run.end += performance.now() - began; // the user's time at the wallet does not count
    if (joined || !entry) return null;
    run.entry = entry;
    this.#announce(run);
    return this.#send(run, entry);
  }

  /** Null if another call has taken the record meanwhile.
   * @param {Run} run @param {Order} order */
  async #sign(run, { sender, action, sign }) {
    const { rollup, id, key } = run;
    const spent = run.entry?.record.transaction;
    const isFree = (/** @type {Entry | null} */ entry) => !entry || (entry.record.transaction === spent && ["failed", "never"].includes(entry.record.settled?.status ?? ""));
    if (!run.entry) await this.#records.makeRoom(rollup, this.#settler());
    if (!isFree(await this.#records.read(key))) return null;
    const transaction = bytesToHex(await sign(leftMs(run)));
    for (let current; isFree((current = await this.#records.read(key))); ) {
      const entry = await this.#records.put(key, current, { rollup, id, sender, action, transaction });
      if (entry) return entry;
    }
    return null;
  }

  /** @param {Run} run */
  #announce(run) {
    if (!run.isAnnounced) run.wanted?.onSigned?.();
    run.isAnnounced = true;
  }

  /** @param {Run} run @param {Entry} entry */
  async #send(run, entry) {
    try {
      const outcome = await this.#host.send(hexToBytes(entry.record.transaction), leftMs(run));
      // A refusal is about one copy: another may have run before the expiry.
      return await (outcome.status === "refused" ? this.#wait(run, outcome.reason ?? outcome.cause) : this.#report(run, entry, outcome));
    } catch (error) {
      if (!(error instanceof Rejected)) throw error;
      run.rejection = error;
      const { cause } = error.outcome;
      if (cause === "expired" && (run.order || !run.wanted)) return this.#wait(run, "it is expiring");
      if (cause === "signature") await this.#records.settle(entry, statusOf("never", "", null), null);
      else await this.#records.change(entry, { last: "rejected" });
      throw error;
    }
  }

  /** @param {Run} run @param {Entry} entry @param {Outcome} outcome */
  async #report(run, entry, outcome) {
    const last = resultOf(outcome);
    if (run.final) return this.#wait(run, "its outcome is not final");
    if (entry.record.last !== last) await this.#records.change(entry, { last });
    return statusOf(outcome.finality === "final" ? last : "pending", "the call ran", outcome);
  }

  /** @param {Run} run @param {string} why */
  async #wait(run, why) {
    const { transaction } = /** @type {Entry} */ (run.entry).record;
    if (performance.now() >= run.end) throw new Unsure(bytesToHex(digestOf(hexToBytes(transaction))), new Unreachable(`the call is pending: ${why}`));
    await pause(Math.min(POLL_MS, leftMs(run)));
    return null;
  }

  /** The function settles a record whose final status the application was told, or with `isOld` any final one. After a failure it asks
   * no more.
   * @returns {(entry: Entry, isOld: boolean) => Promise<boolean>} */
  #settler() {
    let isDown = false;
    return async (entry, isOld) => {
      if (isDown) return false;
      try {
        const { status, history } = await this.#host.status(hexToBytes(entry.record.transaction), CHECK_MS);
        const wasTold = status.status === (entry.record.last === "rejected" ? "never" : entry.record.last);
        return FINAL_STATUSES.includes(status.status) && (wasTold || isOld) && (await this.#records.settle(entry, status, history));
      } catch (failure) {
        if (!isFailure(failure)) throw failure;
        isDown = !(failure instanceof Refused && failure.status === 400);
        return false;
      }
    };
  }
}

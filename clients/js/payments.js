// Calls with an id that the application chooses: docs/build/clients.md#paying-once.
//
// Invariant: of all calls that were ever sent for one id, at most one has been applied or can still be.
//   - A call is sent only after it has been swapped into the id's record. The loser of a race discards its signature.
//   - A record gets another call only after the rollup has said that its call failed finally, or can never run.
//     That is an answer for the call's status, never the refusal of a copy alone. A damaged record gets no other call.
//   - The client removes a record only when its result is older than `keepMs`, and is final, or was `applied` and cannot be checked
//     any more. The application can remove one that the rollup would not take now.
// A stored result is given without asking only in the history that it came from, so a rewind or another chain cannot inherit it.

import { bytesToHex, hexToBytes } from "@noble/hashes/utils.js";
import { LIFETIME_MS_MAX, expiryMsOf } from "./call.js";
import { Unreadable } from "./call_records.js";
import { FINAL_STATUSES, statusOf } from "./call_status.js";
import { isFailure, isPermanent } from "./endpoints.js";
import { DsnError, Refused, Unreachable, Unsure } from "./errors.js";
import { wasApplied } from "./outcome.js";
import { digestOf } from "./proof.js";
import { Rejected } from "./submission.js";
import { pause } from "./time.js";

/** @import { CallStatus, Outcome, PendingCall } from "./index.js" */
/** @import { CallRecord, CallRecords, Entry, Settler } from "./call_records.js" */

/** What this needs of a Rollup. `history` is null where a final outcome can change, as on `dsn dev`. `status` does not wait while
 * the call is pending. `clockMs` is the rollup's.
 * @typedef {{ address(waitMs: number): Promise<string>, history(waitMs: number): Promise<string | null>, clockMs(waitMs: number): Promise<number>,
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

/** The server will not tell this client about this call.
 * @param {unknown} failure @returns {failure is Refused} */
const isDenied = (failure) => failure instanceof Refused && isPermanent(failure) && [400, 403].includes(failure.status);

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
    const settle = this.#settler(waitMs);
    /** @type {PendingCall[][]} */
    const [found, unreadable] = [[], []];
    for await (const entry of this.#records.inDoubt(await this.#host.address(waitMs))) {
      if (!("record" in entry)) {
        unreadable.push({ ...entry, action: "", sender: "", transaction: new Uint8Array(), last: "unreadable" });
      } else if (!(entry.record.last && (await settle(entry, false)))) {
        const { id, action, sender, transaction, created, last } = entry.record;
        found.push({ id, action, sender, transaction: hexToBytes(transaction), created, last });
      }
    }
    return [found, unreadable].flatMap((calls) => calls.sort((a, b) => a.created - b.created));
  }

  /** @param {string} id @param {number} waitMs */
  async forget(id, waitMs) {
    const key = this.#records.keyOf(await this.#host.address(waitMs), id);
    for (;;) {
      const entry = await this.#records.read(key).catch((error) => (error instanceof Unreadable ? undefined : Promise.reject(error)));
      if (entry === null) return false;
      if (entry && !entry.record.settled && (await this.#isLive(entry.record, waitMs))) {
        throw new DsnError(`the call ${JSON.stringify(id)} is pending, so it is not forgotten; resume it, or wait for its expiry`);
      }
      if (await (entry ? this.#records.remove(entry) : this.#records.removeUnreadable(key))) return true;
    }
  }

  /** The rollup would take it now, or its outcome can change.
   * @param {CallRecord} record @param {number} waitMs */
  async #isLive(record, waitMs) {
    const lifeMs = expiryMsOf(hexToBytes(record.transaction)) - (await this.#host.clockMs(waitMs));
    return lifeMs <= LIFETIME_MS_MAX && this.#ask(record, waitMs)
      .then(({ status }) => status.status === "pending", (failure) => (isDenied(failure) ? lifeMs > 0 : Promise.reject(failure)));
  }

  /** @param {CallRecord} record @param {number} waitMs @returns {Promise<{ status: CallStatus, history: string | null }>} */
  async #ask({ transaction, signature }, waitMs) {
    const bytes = hexToBytes(transaction);
    try {
      const answer = await this.#host.status(bytes, waitMs);
      const isEarly = answer.status.status === "never" && (await this.#host.clockMs(waitMs)) < expiryMsOf(bytes);
      return isEarly ? { ...answer, status: statusOf("pending", "the call has not expired", null) } : answer;
    } catch (failure) {
      if (!(failure instanceof Refused && failure.code === "bad_transaction" && signature === "refused")) throw failure;
      return { status: statusOf("never", "its signature is invalid", null), history: null };
    }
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
  async #statusOf(run, record) {
    const { settled } = record;
    if (settled && (settled.history === null || settled.history === (await this.#host.history(leftMs(run))))) {
      return { status: statusOf(settled.status, "as stored", settled.outcome), history: settled.history };
    }
    try {
      return await this.#ask(record, leftMs(run));
    } catch (failure) {
      if (!isDenied(failure)) throw failure;
      return { status: statusOf("pending", failure.message, null), history: "" }; // a copy gets the reason, or the outcome
    }
  }

  /** @param {Run} run @param {Entry} entry @param {CallStatus} status */
  async #pursue(run, entry, status) {
    if (status.status === "unknown") {
      const before = entry.record.settled?.status ?? entry.record.last;
      throw new Unreachable(status.message + (before ? `; its last known result is "${before}"` : ""));
    }
    const open = run.isAnnounced && !entry.record.settled ? entry : await this.#records.reopen(entry);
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
    if (!run.entry) await this.#records.makeRoom(rollup, this.#settler(leftMs(run)));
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
      await this.#records.note(entry, "rejected", cause === "signature" ? "refused" : null);
      if (cause === "lifetime") {
        error.message = `the stored call ${JSON.stringify(run.id)} expires over 24 hours after the rollup's clock, as after a rewind; forgetCall frees the id`;
      }
      throw error;
    }
  }

  /** @param {Run} run @param {Entry} entry @param {Outcome} outcome */
  async #report(run, entry, outcome) {
    const last = resultOf(outcome);
    if (run.final) return this.#wait(run, "its outcome is not final");
    await this.#records.note(entry, last, "valid");
    return statusOf(outcome.finality === "final" ? last : "pending", "the call ran", outcome);
  }

  /** @param {Run} run @param {string} why */
  async #wait(run, why) {
    const { transaction } = /** @type {Entry} */ (run.entry).record;
    if (performance.now() >= run.end) throw new Unsure(bytesToHex(digestOf(hexToBytes(transaction))), new Unreachable(`the call is pending: ${why}`));
    await pause(Math.min(POLL_MS, leftMs(run)));
    return null;
  }

  /** The function settles a record whose final status the application was told, and removes an old applied one that no server will tell
   * about. After a failure, or after `waitMs`, it asks no more.
   * @param {number} waitMs @returns {Settler} */
  #settler(waitMs) {
    let end = performance.now() + (waitMs || Infinity);
    return async (entry, takesNews) => {
      if (performance.now() >= end) return false;
      const answer = await this.#ask(entry.record, CHECK_MS).catch((failure) => {
        if (isDenied(failure)) return { status: statusOf("unknown", failure.message, null), history: "" };
        if (!isFailure(failure)) throw failure;
        end = 0;
        return null;
      });
      if (!answer) return false;
      const [{ status, history }, { last }] = [answer, entry.record];
      if (status.status === "unknown") return last === "applied" && this.#records.isOld(entry) && this.#records.remove(entry);
      const isNews = status.status !== (last === "rejected" ? "never" : last);
      const maySettle = !isNews || (takesNews && status.status !== "applied");
      return FINAL_STATUSES.includes(status.status) && maySettle && this.#records.settle(entry, status, history, isNews);
    };
  }
}

// Asks what became of a signed call. Only this answer allows a new signature: docs/build/calls.md#signing-again.

import { bytesToHex } from "@noble/hashes/utils.js";
import { isFailure, isPermanent } from "./endpoints.js";
import { Refused, Unreachable } from "./errors.js";
import { readOutcome, wasApplied } from "./outcome.js";
import { digestOf } from "./proof.js";

/** @typedef {import("./index.js").CallStatus} CallStatus */

/** @typedef {{ status: CallStatus, history: string }} Answer */

export const FINAL_STATUSES = ["applied", "failed", "never"];

/** @param {CallStatus["status"]} status @param {string} message @param {CallStatus["outcome"]} outcome @returns {CallStatus} */
export const statusOf = (status, message, outcome) => ({ status, message, outcome, maySignAgain: status === "failed" || status === "never" });

/** Another endpoint, or a later request, may know more. */
class Undecided extends Unreachable {
  /** @param {CallStatus} answer */
  constructor(answer) {
    super(answer.message);
    this.answer = answer;
  }
}

/** @param {import("./index.js").Outcome | null} outcome */
function possibleStatuses(outcome) {
  if (!outcome) return ["never", "pending", "unknown"];
  if (outcome.finality !== "final" || !["applied", "failed", "duplicate"].includes(outcome.status)) return ["pending"];
  return [wasApplied(outcome) ? "applied" : "failed"];
}

/** @param {any} said @param {string} hash @returns {CallStatus} */
function readCallStatus(said, hash) {
  if (said.hash !== hash) throw new Error("an answer for another transaction");
  const { status } = said;
  const outcome = said.outcome === null ? null : readOutcome(said.outcome);
  if (!possibleStatuses(outcome).includes(status)) throw new Error("the status does not fit the outcome");
  return statusOf(status, String(said.message), outcome);
}

/** @param {import("./endpoints.js").Endpoints} endpoints @param {Uint8Array} transaction @param {number} waitMs
 * @param {string[]} enough The statuses that end the wait. @returns {Promise<Answer>} */
export async function askCallStatus(endpoints, transaction, waitMs, enough = FINAL_STATUSES) {
  const hash = bytesToHex(digestOf(transaction));
  /** @type {Map<import("./server.js").Server, Answer>} Each server's last answer. */
  const undecided = new Map();
  /** @param {Error} failure */
  const givesUp = (failure) => (failure instanceof Undecided ? failure.answer.status === "unknown"
    : isPermanent(failure) || (failure instanceof Refused && failure.status === 404));
  /** @param {unknown} said @param {string} history */
  const read = (said, history) => ({ status: readCallStatus(said, hash), history });
  try {
    return await endpoints.retry(async (server, ms) => {
      const answer = await server.call("/v1/call-status", read, ms, transaction);
      if (enough.includes(answer.status.status)) return answer;
      undecided.set(server, answer);
      throw new Undecided(answer.status);
    }, waitMs, givesUp);
  } catch (failure) {
    if (!isFailure(failure)) throw failure;
    const answers = [...undecided.values()];
    const answer = answers.find(({ status }) => status.status === "pending") ?? answers[0];
    if (!answer) throw Object.assign(failure, { transaction });
    return answer;
  }
}

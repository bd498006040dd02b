// Finds the item that an operation on L1 became. docs/spec/kernel.md#forcing.

import { isFailure } from "./endpoints.js";
import { Unreachable } from "./errors.js";
import { pause } from "./time.js";

/** @typedef {import("./index.js").Outcome} Outcome */
/** @typedef {NonNullable<import("./index.js").Info["bridge"]>} Log */

const POLL_MS = 250;
const SETTLE_LEVELS = 3; // one block includes an operation, and two more make it final
const EARLIER_MAX = 64; // each takes a request

/** Create it before the operation is sent. */
export class ItemSearch {
  first;
  #headItems;
  #settledLevel = 0;
  #node;
  /** @type {string[]} The items that were not final, as far as the node showed them. */
  #earlier = [];

  /** @param {Log} log @param {number} knownFinal @param {import("./l1.js").RollupNode | null} node */
  constructor(log, knownFinal, node) {
    this.#node = node;
    this.first = Math.max(log.final_items, knownFinal) + 1;
    this.#headItems = log.items;
  }

  /** Call it before the operation is sent. */
  async noteEarlier() {
    try {
      for (let number = Math.max(this.first, this.#headItems - EARLIER_MAX + 1); number <= this.#headItems; number++) {
        const item = await this.#node?.readItem(number);
        if (item) this.#earlier.push(item);
      }
    } catch (failure) {
      if (!isFailure(failure)) throw failure;
    }
  }

  /** @param {(number: number, waitMs: number) => Promise<Outcome>} readItem @param {(waitMs: number) => Promise<Log>} readLog
   * @param {(outcome: Outcome) => Promise<boolean>} matches @param {Set<number>} claimed The items that other searches have returned.
   * @param {number} waitMs */
  async run(readItem, readLog, matches, claimed, waitMs) {
    const end = Date.now() + waitMs;
    const claim = (/** @type {number} */ number) => !claimed.has(number) && claimed.add(number);
    /** @type {[number, Outcome][]} Equal items that may be older than the operation. */
    const doubtful = [];
    for (let next = this.first; ; ) {
      const leftMs = Math.max(end - Date.now(), 0);
      const log = doubtful.length > 0 ? await readLog(leftMs) : null;
      if (!log || next <= log.final_items) {
        const number = next++;
        const outcome = await readItem(number, leftMs);
        if (!(await matches(outcome)) || (await this.#isEarlier(number))) continue;
        if (number <= this.#headItems) doubtful.push([number, outcome]);
        else if (claim(number)) return outcome;
      } else if (this.#isSettled(log)) {
        const [[number, outcome]] = doubtful.splice(-1);
        if (claim(number)) return outcome;
      } else if (leftMs > 0) {
        await pause(POLL_MS);
      } else {
        throw new Unreachable("the block that may have the operation is not final yet");
      }
    }
  }

  /** True if L1 had this final item before the operation was sent.
   * @param {number} number */
  async #isEarlier(number) {
    if (this.#earlier.length === 0 || number > this.#headItems) return false;
    const at = this.#earlier.indexOf((await this.#node?.readItem(number)) ?? "");
    if (at >= 0) this.#earlier.splice(at, 1);
    return at >= 0;
  }

  /** True if no later item can be the operation.
   * @param {Log} log */
  #isSettled({ level }) {
    this.#settledLevel ||= level + SETTLE_LEVELS;
    return level >= this.#settledLevel;
  }
}

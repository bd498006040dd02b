// The stream of outcomes. It resumes after its last event, at whichever endpoint answers. If the committee was replaced, it
// gives a gap, and then all outcomes of the new chain.

import { isFailure, isPermanent, withQuery } from "./endpoints.js";
import { Refused, Unreachable } from "./errors.js";
import { pause } from "./follow.js";
import { readOutcome } from "./outcome.js";
import { blame } from "./server.js";

/** @typedef {import("./index.js").Outcome} Outcome */
/** @typedef {import("./index.js").Update} Update */

const SILENCE_MS = 15_000; // three of the sequencer's heartbeats
const RECONNECT_MS = 100;
const UPDATES = ["optimistic", "changed", "final", "gap"];

export class Stream {
  cursor;
  #endpoints;
  #filters;
  #patienceMs;
  #history = ""; // of the connection
  /** @type {Set<string>} A server that lags may still serve one of these histories. */
  #left = new Set();
  #closing = new AbortController();
  /** @type {AsyncGenerator<any[]> | null} */
  #events = null;
  /** @type {import("./server.js").Server | null} */
  #server = null;
  /** @type {any[][]} The events that opened the connection. */
  #first = [];

  /** @param {import("./endpoints.js").RollupEndpoints} endpoints @param {import("./endpoints.js").Query} filters
   * @param {string} cursor @param {number} patienceMs */
  constructor(endpoints, filters, cursor, patienceMs) {
    this.cursor = cursor;
    this.#endpoints = endpoints;
    this.#filters = filters;
    this.#patienceMs = patienceMs;
  }

  async connect() {
    const { signal } = this.#closing;
    this.#first = await this.#endpoints.retry((server) => this.#resume(server), this.#patienceMs,
      (failure) => signal.aborted || isPermanent(failure));
    const [name, , id] = this.#first[0] ?? [];
    if (name === "head" && id) this.cursor = id;
    return this;
  }

  /** @param {import("./server.js").Server} server */
  async #resume(server) {
    const earlier = this.#history;
    try {
      return [await this.#open(server, this.cursor)];
    } catch (failure) {
      const isNew = earlier && !["", earlier, ...this.#left].includes(server.history);
      if (!(isNew && failure instanceof Refused && failure.code === "bad_cursor")) throw failure;
    }
    const first = await this.#open(server, "0");
    this.#left.add(earlier);
    return [["gap", null, first[2]], first];
  }

  /** @param {import("./server.js").Server} server @param {string} cursor @returns {Promise<any[]>} */
  async #open(server, cursor) {
    const { signal } = this.#closing;
    if (signal.aborted) throw new Unreachable("the stream is closed");
    this.#server = server;
    this.#events = server.events(withQuery("/v1/outcomes", { ...this.#filters, after: cursor || undefined }), SILENCE_MS, signal);
    const first = (await this.#events.next()).value;
    this.#history = first[3];
    return first;
  }

  close() {
    this.#closing.abort();
  }

  /** @returns {AsyncGenerator<Update, void, void>} */
  async *[Symbol.asyncIterator]() {
    const { signal } = this.#closing;
    try {
      while (!signal.aborted) {
        const [name, data, id] = await this.#read();
        if (signal.aborted) return;
        const outcome = UPDATES.includes(name) && name !== "gap" ? readUpdate(data) : null;
        this.cursor = id || this.cursor;
        if (outcome) this.#endpoints.positions.note(this.#history, outcome);
        if (UPDATES.includes(name)) yield /** @type {Update} */ ({ name, outcome, cursor: this.cursor });
      }
    } catch (error) {
      if (!signal.aborted) throw error;
    } finally {
      this.close();
    }
  }

  /** @returns {Promise<any[]>} The next [name, data, id]. */
  async #read() {
    while (this.#first.length === 0) {
      try {
        const event = (await this.#events?.next())?.value;
        if (event?.[0] !== "head" || (await this.#endpoints.choose()) === this.#server) return event;
        await this.#events?.return(undefined);
      } catch (failure) {
        if (!isFailure(failure) || this.#closing.signal.aborted) throw failure;
      }
      await pause(RECONNECT_MS);
      await this.connect();
    }
    return /** @type {any[]} */ (this.#first.shift());
  }
}

/** @param {unknown} data */
function readUpdate(data) {
  try {
    return readOutcome(data);
  } catch (error) {
    throw blame("the stream of /v1/outcomes", error);
  }
}

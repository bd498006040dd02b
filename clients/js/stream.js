// The stream of outcomes. It resumes after its last event, at whichever endpoint answers.

import { isFailure, isPermanent, withQuery } from "./endpoints.js";
import { Unreachable } from "./errors.js";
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
  #onOutcome;
  #closing = new AbortController();
  /** @type {AsyncGenerator<any[]> | null} */
  #events = null;
  /** @type {import("./server.js").Server | null} */
  #server = null;
  /** @type {any[] | null} The event that opened the connection. */
  #first = null;

  /** @param {import("./endpoints.js").Endpoints} endpoints @param {import("./endpoints.js").Query} filters
   * @param {string} cursor @param {number} patienceMs @param {(outcome: Outcome | null) => void} onOutcome Gets null for a gap. */
  constructor(endpoints, filters, cursor, patienceMs, onOutcome) {
    this.cursor = cursor;
    this.#endpoints = endpoints;
    this.#filters = filters;
    this.#patienceMs = patienceMs;
    this.#onOutcome = onOutcome;
  }

  async connect() {
    const { signal } = this.#closing;
    await this.#endpoints.retry(async (server) => {
      if (signal.aborted) throw new Unreachable("the stream is closed");
      this.#server = server;
      this.#events = server.events(withQuery("/v1/outcomes", { ...this.#filters, after: this.cursor || undefined }), SILENCE_MS, signal);
      this.#first = (await this.#events.next()).value;
    }, this.#patienceMs, (failure) => signal.aborted || isPermanent(failure));
    const [name, , id] = this.#first ?? [];
    if (name === "head" && id) this.cursor = id;
    return this;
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
        if (UPDATES.includes(name)) this.#onOutcome(outcome);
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
    while (!this.#first) {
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
    const event = this.#first;
    this.#first = null;
    return event;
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

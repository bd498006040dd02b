// The stream of outcomes. It resumes after its last event, at whichever endpoint answers, until it is closed. If the committee was
// replaced, it gives a gap, and then all outcomes of the new chain.

import { withChanges } from "./changes.js";
import { isFailure, isPermanent, withQuery } from "./endpoints.js";
import { Refused, Unreachable } from "./errors.js";
import { readOutcome } from "./outcome.js";
import { FOREIGN_CODE, blame } from "./server.js";
import { pause } from "./time.js";

/** @typedef {import("./index.js").Update} Update */
/** @typedef {{ patienceMs: number, history?: string, signal?: AbortSignal, onStatus?: import("./index.js").EventOptions["onStatus"] }} Options */

const SILENCE_MS = 15_000; // three of the sequencer's heartbeats
const RECONNECT_MS = 50; // doubles while connections break after their first event
const RECONNECT_MS_MAX = 1000;
const UPDATES = ["optimistic", "changed", "final"];

/** An answer that is not DSN's may be a proxy's, which has no rollup behind it for now.
 * @param {Error} failure */
const isIncurable = (failure) => isPermanent(failure) && !(failure instanceof Refused && ["no_rollup", FOREIGN_CODE].includes(failure.code));

/** Unlike a cursor, it names no history. 0 is in every one.
 * @param {string} cursor */
const isIndex = (cursor) => /^\d+$/.test(cursor) && cursor !== "0";

export class Stream {
  cursor;
  /** @type {"online" | "offline" | null} Null until the first attempt has ended. */
  #status = null;
  #endpoints;
  #filters;
  #options;
  #history; // of the connection; before the first, a bare index is taken for one of the history that the client saw last
  /** @type {Set<string>} A server that lags may still serve one of these histories. */
  #left = new Set();
  #closing = new AbortController();
  #onAbort = () => this.close();
  #reconnectMs = RECONNECT_MS;
  /** @type {AsyncGenerator<any[]> | null} */
  #events = null;
  /** @type {import("./server.js").Server | null} */
  #server = null;
  /** @type {any[][]} The events that opened the connection. */
  #first = [];

  /** @param {import("./endpoints.js").RollupEndpoints} endpoints @param {import("./endpoints.js").Query} filters
   * @param {string} cursor @param {Options} options */
  constructor(endpoints, filters, cursor, options) {
    this.cursor = cursor;
    this.#endpoints = endpoints;
    this.#filters = filters;
    this.#options = options;
    this.#history = isIndex(cursor) ? endpoints.servers[endpoints.preferred].history : "";
    options.signal?.addEventListener("abort", this.#onAbort);
    if (options.signal?.aborted) this.close();
  }

  get status() {
    return this.#closing.signal.aborted ? "closed" : (this.#status ?? "offline");
  }

  async connect() {
    const { signal } = this.#closing;
    try {
      this.#first = await this.#endpoints.retry((server) => this.#resume(server), this.#options.patienceMs, isIncurable,
        { signal, onRetry: (failure) => this.#report("offline", failure) });
      const [name, , id] = this.#first[0] ?? [];
      if (name === "head" && id) this.cursor = id;
      this.#report("online");
    } catch (error) {
      if (signal.aborted) return this;
      this.close();
      throw error;
    }
    return this;
  }

  /** @param {"online" | "offline"} status @param {Refused | Unreachable} [cause] */
  #report(status, cause) {
    if (status === this.#status || this.#closing.signal.aborted) return;
    this.#status = status;
    this.#options.onStatus?.(status, cause);
  }

  /** @param {import("./server.js").Server} server */
  async #resume(server) {
    const earlier = this.#history;
    try {
      return [await this.#open(server, this.cursor)];
    } catch (failure) {
      const isNew = earlier && !["", earlier, ...this.#left].includes(server.history);
      const lostCodes = this.#options.history ? ["bad_cursor"] : ["bad_cursor", "wrong_chain"];
      if (!(isNew && failure instanceof Refused && lostCodes.includes(failure.code))) throw failure;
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
    const history = (isIndex(cursor) && (this.#options.history ?? this.#history)) || undefined;
    this.#events = readEvents(server, withQuery("/v1/outcomes", { ...this.#filters, after: cursor || undefined, history }), signal,
      Boolean(this.#filters.rows));
    const first = (await this.#events.next()).value;
    this.#history = first[3];
    return first;
  }

  close() {
    this.#options.signal?.removeEventListener("abort", this.#onAbort);
    this.#closing.abort();
  }

  /** @returns {AsyncGenerator<Update, void, void>} */
  async *[Symbol.asyncIterator]() {
    try {
      for (let event; (event = await this.#read()) && !this.#closing.signal.aborted; ) {
        const [name, outcome, id] = event;
        this.cursor = id || this.cursor;
        if (outcome) this.#endpoints.positions.note(this.#history, outcome);
        if (outcome || name === "gap") yield { name, outcome, cursor: this.cursor };
      }
    } finally {
      this.close();
    }
  }

  /** @returns {Promise<any[] | undefined>} The next [name, outcome, id], unless it is closed. */
  async #read() {
    const { signal } = this.#closing;
    while (this.#first.length === 0 && !signal.aborted) {
      const began = performance.now();
      try {
        const event = (await this.#events?.next())?.value;
        this.#reconnectMs = RECONNECT_MS;
        if (event?.[0] !== "head" || (await this.#endpoints.choose()) === this.#server) return event;
        await this.#events?.return(undefined);
      } catch (failure) {
        if (!isFailure(failure)) throw failure;
        // A connection that is replaced at once is no outage, but a silence has been one.
        if (performance.now() - began >= SILENCE_MS - 1) this.#report("offline", failure);
      }
      await pause(this.#reconnectMs, signal);
      this.#reconnectMs = Math.min(2 * this.#reconnectMs, RECONNECT_MS_MAX);
      await this.connect();
    }
    return this.#first.shift();
  }
}

/** [name, outcome, id, history] of each event. It ends only with an error.
 * @param {import("./server.js").Server} server @param {string} path @param {AbortSignal} signal @param {boolean} hasRows */
async function* readEvents(server, path, signal, hasRows) {
  const whole = (/** @type {unknown} */ said) => said;
  const ask = (/** @type {string} */ part) => server.call(part, whole, SILENCE_MS, undefined, signal);
  try {
    for await (const [name, data, id, history] of server.events(path, SILENCE_MS, signal)) {
      const outcome = UPDATES.includes(name) ? readOutcome(data) : null;
      yield [name, outcome && hasRows ? await withChanges(outcome, ask) : outcome, id, history];
    }
  } catch (error) {
    throw blame(server.url + path, error);
  }
}

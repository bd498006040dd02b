// The URLs of one rollup. A request goes to one after the other, until one answers or its time is over.

import { Refused, Unreachable, sumUp } from "./errors.js";
import { pause } from "./follow.js";
import { Server } from "./server.js";

const PAUSE_MS = 50; // doubles after each round of failures
const PAUSE_MS_MAX = 1000;
const ATTEMPT_MS_MIN = 1000;
const SERVER_WAIT_MS_MAX = 20_000;

/** @typedef {Record<string, string | number | boolean | undefined>} Query */

/** True if asking this server again changes nothing.
 * @param {Error} failure */
export const isPermanent = (failure) =>
  failure instanceof Refused && (failure.isFinal || failure.status === 501) && failure.status !== 408;

/** @param {unknown} error @returns {error is Refused | Unreachable} */
export const isFailure = (error) => error instanceof Refused || error instanceof Unreachable;

/** @param {string} path @param {Query} query */
export function withQuery(path, query) {
  const given = Object.entries(query).filter(([, value]) => value !== undefined);
  const text = given.map(([name, value]) => `${name}=${encodeURIComponent(String(value)).replaceAll("%2F", "/")}`).join("&");
  return text ? `${path}?${text}` : path;
}

/** The server ends its wait before an exchange of `ms` times out.
 * @param {number} ms */
export const serverWaitMs = (ms) => Math.max(1, Math.min(Math.floor(0.7 * ms), SERVER_WAIT_MS_MAX));

export class Endpoints {
  #preferred = 0; // the last one that answered

  /** @param {string[]} urls @param {string | undefined} token @param {number} timeoutMs for one exchange */
  constructor(urls, token, timeoutMs) {
    this.servers = urls.map((url) => new Server(url, token));
    this.timeoutMs = timeoutMs;
  }

  /** Tries each server at least once. A round ends the retries if `givesUp` holds for all its failures.
   * @template T
   * @param {(server: Server, ms: number) => Promise<T>} attempt @param {number} waitMs
   * @param {(failure: Error) => boolean} givesUp @returns {Promise<T>} */
  async retry(attempt, waitMs, givesUp = isPermanent) {
    const end = Date.now() + waitMs;
    for (let pauseMs = PAUSE_MS; ; pauseMs = Math.min(2 * pauseMs, PAUSE_MS_MAX)) {
      const failures = [];
      for (const server of [...this.servers.slice(this.#preferred), ...this.servers.slice(0, this.#preferred)]) {
        const leftMs = waitMs > 0 ? Math.max(end - Date.now(), ATTEMPT_MS_MIN) : Infinity;
        try {
          const result = await attempt(server, Math.min(this.timeoutMs, leftMs));
          this.#preferred = this.servers.indexOf(server);
          return result;
        } catch (failure) {
          if (!isFailure(failure)) throw failure;
          failures.push(failure);
        }
      }
      const askedMs = Math.min(...failures.map((failure) => (failure instanceof Refused && failure.retryAfterMs) || 0));
      const delayMs = Math.max(pauseMs, askedMs);
      if (failures.every(givesUp) || Date.now() + delayMs >= end) throw sumUp(failures);
      await pause(delayMs);
    }
  }
}

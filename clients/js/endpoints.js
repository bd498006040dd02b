// The URLs of one network or rollup. A request goes to one after the other, until one answers or its time is over.

import { Refused, Unreachable, sumUp } from "./errors.js";
import { Positions } from "./positions.js";
import { INFO_PATH, RollupServer } from "./rollup_server.js";
import { Origin } from "./server.js";
import { pause } from "./time.js";

const PAUSE_MS = 50; // doubles after each round of failures
const PAUSE_MS_MAX = 1000;
const ATTEMPT_MS_MIN = 1000;
const SERVER_WAIT_MS_MAX = 20_000;
const READY_MS = 4000; // between questions for readiness; less than between a stream's heartbeats

/** @typedef {import("./server.js").Server} Server */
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

/** A request begins at the server that answered last. With `keepsOrder`, it always begins at the first. */
export class Endpoints {
  preferred = 0;

  /** @param {Server[]} servers @param {number} timeoutMs for one exchange */
  constructor(servers, timeoutMs, { keepsOrder = false } = {}) {
    this.servers = servers;
    this.timeoutMs = timeoutMs;
    this.keepsOrder = keepsOrder;
  }

  /** The server to ask first. */
  async choose() {
    return this.servers[this.preferred];
  }

  inOrder() {
    return [...this.servers.slice(this.preferred), ...this.servers.slice(0, this.preferred)];
  }

  /** Tries each server at least once, and not again before its Retry-After. A round of failures ends the retries before `waitMs` if
   * `givesUp` holds for all of them, or if all ask for a longer pause than is left.
   * @template T
   * @param {(server: Server, ms: number) => Promise<T>} attempt @param {number} waitMs
   * @param {(failure: Error) => boolean} givesUp
   * @param {{ signal?: AbortSignal, onRetry?: (failure: Refused | Unreachable) => void }} watch @returns {Promise<T>} */
  async retry(attempt, waitMs, givesUp = isPermanent, { signal, onRetry } = {}) {
    const end = performance.now() + waitMs;
    /** @type {Map<Server, { failure: Refused | Unreachable, due: number }>} */
    const last = new Map();
    await this.choose();
    for (let pauseMs = PAUSE_MS; ; pauseMs = Math.min(2 * pauseMs, PAUSE_MS_MAX)) {
      for (const server of this.inOrder()) {
        if ((last.get(server)?.due ?? 0) > performance.now()) continue;
        const ms = waitMs > 0 ? Math.max(end - performance.now(), ATTEMPT_MS_MIN) : Infinity;
        try {
          const result = await attempt(server, Math.min(this.timeoutMs, ms));
          if (!this.keepsOrder) this.preferred = this.servers.indexOf(server);
          return result;
        } catch (failure) {
          if (!isFailure(failure)) throw failure;
          last.set(server, { failure, due: performance.now() + (Object(failure).retryAfterMs ?? 0) });
        }
      }
      const failures = [...last.values()].map(({ failure }) => failure);
      const [now, earliest] = [performance.now(), Math.min(...[...last.values()].map(({ due }) => due))];
      if (failures.every(givesUp) || Math.max(earliest, now) >= end || signal?.aborted) throw sumUp(failures);
      onRetry?.(sumUp(failures));
      await pause(Math.min(Math.max(pauseMs, earliest - now), end - now), signal);
    }
  }
}

export class RollupEndpoints extends Endpoints {
  #askedMs = -Infinity;
  #asking = Promise.resolve();

  /** @param {string[]} urls @param {string | undefined} token @param {number} timeoutMs @param {string} [address] */
  constructor(urls, token, timeoutMs, address) {
    const rollup = new Origin("rollup", address);
    const positions = new Positions();
    super(urls.map((url) => new RollupServer(url, token, rollup, positions)), timeoutMs);
    this.rollup = rollup;
    this.positions = positions;
  }

  /** `attempt` gets the position in the `given` history, or else in the server's. Then it is repeated if its failure shows another.
   * @template T
   * @param {Server} server @param {string | undefined} given
   * @param {(seen: import("./positions.js").Position) => Promise<T>} attempt @returns {Promise<T>} */
  async readAt(server, given, attempt) {
    if (given) return attempt(this.positions.of(given));
    const { history } = server;
    try {
      return await attempt(this.positions.of(history));
    } catch (failure) {
      if (!isFailure(failure) || server.history === history) throw failure;
    }
    return attempt(this.positions.of(server.history));
  }

  /** Prefers a server that is ready. One that has lost its members or its rollup node may still answer, and cannot know what it
   * misses. */
  async choose() {
    if (this.servers.length > 1 && performance.now() - this.#askedMs >= READY_MS) {
      this.#askedMs = Infinity;
      this.#asking = this.#preferReady().finally(() => (this.#askedMs = performance.now()));
    }
    await this.#asking;
    return super.choose();
  }

  async #preferReady() {
    const ms = Math.min(this.timeoutMs, ATTEMPT_MS_MIN);
    for (const server of this.inOrder()) {
      try {
        if (!this.rollup.name) await server.call(INFO_PATH, Object, ms); // the earlier URL decides, even if it is not ready
        await server.ready(ms);
        this.preferred = this.servers.indexOf(server);
        return;
      } catch (failure) {
        if (!isFailure(failure)) throw failure;
      }
    }
  }
}

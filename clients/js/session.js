// Read-your-writes and monotonic reads at one URL with several replicas behind it: docs/operate/observer.md#replicas.
// Each URL has its own session, so that a false token from one server cannot block the others.

import { Refused } from "./errors.js";

const PAUSE_MS = 50;
const BROKEN_READS_MAX = 3;

export class Session {
  chain = ""; // empty until a replica has answered
  index = 0;

  /** @param {string | null} token The header DSN-Seen of an answer. */
  note(token) {
    const found = /^([0-9a-f]{8})\.(\d{1,15})$/.exec(token ?? "");
    if (!found) return;
    this.index = Math.max(Number(found[2]), found[1] === this.chain ? this.index : 0);
    this.chain = found[1];
  }

  /** @param {number} index A pre-block that a stream has delivered. */
  advance(index) {
    this.note(`${this.chain}.${index}`);
  }

  /** @param {string} path */
  addTo(path) {
    return this.chain ? `${path}${path.includes("?") ? "&" : "?"}seen=${this.chain}.${this.index}` : path;
  }

  /** Repeats a request without side effects if its replica is behind or gone.
   * @template T
   * @param {(leftMs: number) => Promise<T>} attempt @param {number} ms @returns {Promise<T>} */
  async read(attempt, ms) {
    const end = Date.now() + ms;
    for (let broken = 0, leftMs = ms; ; ) {
      try {
        return await attempt(leftMs);
      } catch (failure) {
        const again = failure instanceof Refused ? failure.code === "replica_behind" : ++broken < BROKEN_READS_MAX && !Object(failure).retryAfterMs;
        leftMs = end - Date.now() - PAUSE_MS;
        if (!(this.chain && again && leftMs > 0)) throw failure;
      }
      await new Promise((resolve) => setTimeout(resolve, PAUSE_MS));
    }
  }
}

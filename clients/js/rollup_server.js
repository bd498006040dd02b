// One URL of a rollup. Each of its answers counts only if it is known to come from that rollup.

import { Refused } from "./errors.js";
import { Server, historyOf } from "./server.js";

export const INFO_PATH = "/v1/rollup";
const ROLLUP_STATUSES = [200, 404, 409, 410, 422]; // the others say nothing about a rollup's state

/** @param {unknown} said */
export function readAddress(said) {
  if (typeof said !== "string" || !/^sr1[0-9A-Za-z]{33}$/.test(said)) throw new Error("expected an sr1 address");
  return said;
}

export class RollupServer extends Server {
  #rollup;
  #positions;

  /** @param {string} url @param {string | undefined} token @param {import("./server.js").Origin} rollup
   * @param {import("./positions.js").Positions} positions */
  constructor(url, token, rollup, positions) {
    super(url, token);
    this.#rollup = rollup;
    this.#positions = positions;
  }

  /** @template T
   * @param {string} path @param {(said: any, history: string) => T} read @param {number} ms @param {Uint8Array} [body] @returns {Promise<T>} */
  call(path, read, ms, body) {
    const readInfo = (/** @type {any} */ said, /** @type {string} */ history) => {
      this.#rollup.check(this.url + path, readAddress(said.address));
      return read(said, history);
    };
    return super.call(path, path === INFO_PATH ? readInfo : read, ms, body);
  }

  /** @param {Response} response @param {string} path */
  checkOrigin({ headers, status }, path) {
    if (path === "/readyz" && headers.get("DSN-Sequencer") === "unready") {
      throw new Refused(this.url + path, 503, { code: "not_ready", message: "the observer's sequencer is not ready", outcome: undefined });
    }
    const named = headers.get("DSN-Rollup");
    if (named !== null) {
      this.#rollup.check(this.url + path, readAddress(named));
    } else if (![INFO_PATH, "/readyz"].includes(path) && ROLLUP_STATUSES.includes(status)) {
      // A status below 500 would mean that a submission had no effect.
      const message = `the answer with status ${status} lacks the header DSN-Rollup`;
      throw new Refused(this.url + path, status === 200 ? 501 : 409, { code: "no_rollup", message, outcome: undefined });
    }
    this.history = historyOf(headers) || this.history;
  }

  /** Only of the routes whose outcome a Rollup returns.
   * @param {string} path @param {any} said @param {string} history */
  noteAnswer(path, said, history) {
    const hasOutcome = ["/v1/transactions", "/v1/call-status"].includes(path);
    const outcome = path.startsWith("/v1/outcomes/") ? said : hasOutcome && said.outcome;
    if (Number.isSafeInteger(outcome?.preblock)) this.#positions.note(history, outcome);
  }
}

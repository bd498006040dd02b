// One URL of a rollup. Each of its answers counts only if it is known to come from that rollup.

import { Refused, Unreachable } from "./errors.js";
import { Server } from "./server.js";

export const INFO_PATH = "/v1/rollup";
const ROLLUP_STATUSES = [200, 404, 409, 410, 422]; // the others say nothing about a rollup's state

/** @param {unknown} said */
export function readAddress(said) {
  if (typeof said !== "string" || !/^sr1[0-9A-Za-z]{33}$/.test(said)) throw new Error("expected an sr1 address");
  return said;
}

export class RollupServer extends Server {
  #rollup;
  unnamedAnswers = 0; // without the header DSN-Rollup, as from a sequencer of 0.2.0
  isDev = false; // an answer has come from `dsn dev`

  /** @param {string} url @param {string | undefined} token @param {import("./server.js").Origin} rollup */
  constructor(url, token, rollup) {
    super(url, token);
    this.#rollup = rollup;
  }

  /** @template T
   * @param {string} path @param {(said: any) => T} read @param {number} ms @param {Uint8Array} [body] @returns {Promise<T>} */
  call(path, read, ms, body) {
    const readInfo = (/** @type {any} */ said) => {
      this.#rollup.check(this.url + path, readAddress(said.address));
      return read(said);
    };
    return super.call(path, path === INFO_PATH ? readInfo : read, ms, body);
  }

  /** @param {Response} response @param {string} path @param {number} ms */
  async checkOrigin({ headers, status }, path, ms) {
    if (path === "/readyz" && headers.get("DSN-Sequencer") === "unready") {
      throw new Refused(this.url + path, 503, { code: "not_ready", message: "the observer's sequencer is not ready", outcome: undefined });
    }
    this.isDev ||= headers.get("DSN-Dev") !== null;
    const named = headers.get("DSN-Rollup");
    if (named !== null) {
      this.#rollup.check(this.url + path, readAddress(named));
    } else if (![INFO_PATH, "/readyz"].includes(path) && ROLLUP_STATUSES.includes(status)) {
      this.unnamedAnswers++;
      await this.#checkReleased(status, path, ms);
    }
  }

  /** A server of 0.2.0 names its rollup only when asked. That comes after each answer, because another server can take over the
   * URL at any time.
   * @param {number} status @param {string} path @param {number} ms */
  async #checkReleased(status, path, ms) {
    const failure = await this.call(INFO_PATH, () => null, ms).catch((/** @type {Error} */ error) => error);
    if (!failure) return;
    if (failure instanceof Refused) {
      // A token may have only the right to submit. A URL without the API has said so already.
      if (failure.status === 403 || (failure.status === 404 && status === 404)) return;
      if (failure.code === "wrong_rollup" && !(status === 200 && path === "/v1/transactions")) throw failure;
    }
    // Not a refusal, and without its cause: either would mean that a submission had no effect.
    throw new Unreachable(`${this.url}${path}: the answer's rollup is unknown: ${failure.message}`);
  }
}

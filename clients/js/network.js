// A DSN network, through its observers. What each function gives is in index.d.ts.

import { bytesToHex, hexToBytes, utf8ToBytes } from "@noble/hashes/utils.js";
import { DsnError, Refused, Unsure, sumUp } from "./errors.js";
import { follow, pause } from "./follow.js";
import { ProofError, digestOf, verifyProof } from "./proof.js";
import { Server } from "./server.js";

export class Network {
  constructor(urls, { token, timeoutMs = 30_000 } = {}) {
    this.servers = [urls].flat().map((url) => new Server(url, token));
    if (this.servers.length === 0) throw new TypeError("expected the URL of at least one observer");
    this.timeoutMs = timeoutMs;
  }

  /** Sends it once, to an observer that says it is ready, and again only to one that was too busy to take it. */
  async submit(transaction, { waitMs = 60_000 } = {}) {
    const body = typeof transaction === "string" ? utf8ToBytes(transaction) : transaction;
    const hash = bytesToHex(digestOf(body));
    const end = Date.now() + waitMs;
    for (;;) {
      const server = await this.first((server) => server.ready(this.timeoutMs), end - Date.now());
      try {
        const read = ({ preblock }) => ({ hash, preblock });
        return await server.call("/v1/transactions", read, Math.max(end - Date.now(), 1000), body);
      } catch (failure) {
        if (!(failure instanceof Refused) || failure.status >= 500) throw new Unsure(hash, failure);
        if (failure.status !== 429 || Date.now() + (failure.retryAfterMs ?? 0) > end) throw failure;
        await pause(failure.retryAfterMs);
      }
    }
  }

  find(hash, { waitMs = 0 } = {}) {
    const read = ({ size, data, places }) => ({ hash, size, data: data && hexToBytes(data), places });
    return this.ask(`/v1/transactions/${hash}`, read, waitMs);
  }

  proof(hash, { waitMs = 0 } = {}) {
    return this.ask(`/v1/transactions/${hash}/proof`, (proof) => proof, waitMs);
  }

  async verify(hash, committee, options) {
    const proven = verifyProof(await this.proof(hash, options), committee, options?.known);
    if (proven.hash !== hash.toLowerCase()) throw new ProofError(`a proof of ${proven.hash}, expected one of ${hash}`);
    return proven;
  }

  follow(after = 0, { patienceMs = 60_000 } = {}) {
    return follow(this.servers, after, this.timeoutMs, patienceMs);
  }

  ask(path, read, waitMs) {
    return this.first((server) => server.call(path, read, this.timeoutMs), waitMs);
  }

  /** What the first observer gives for which the attempt does not fail; all in turn, for `waitMs`. */
  async first(attempt, waitMs) {
    const end = Date.now() + waitMs;
    for (;;) {
      const failures = [];
      for (const server of this.servers) {
        try {
          return await attempt(server);
        } catch (failure) {
          if (!(failure instanceof DsnError)) throw failure;
          failures.push(failure);
        }
      }
      const failure = sumUp(failures);
      if (Date.now() >= end || failure.isFinal) throw failure;
      await pause();
    }
  }
}

// Pre-blocks with their transactions, one after the other, from whichever observer has them.

import { hexToBytes } from "@noble/hashes/utils.js";
import { DsnError, Refused, Unreachable, sumUp } from "./errors.js";
import { Origin, blame } from "./server.js";
import { pause } from "./time.js";

const PREBLOCK_BYTES_MAX = 3 << 20; // of its batches: docs/reference/configuration.md#limits
const RETRY_MS = 500;
const STALE_MS = 15_000; // without a pre-block, after which another observer is asked: this one may have lost the members

export const DIGEST = /^[0-9a-f]{64}$/;

/** A generator's own `return` would wait for the next pre-block, so this one aborts first. */
export function follow(servers, after, digest, options) {
  const closing = new AbortController();
  const close = () => closing.abort();
  const preblocks = (async function* () {
    options.signal?.addEventListener("abort", close);
    try {
      if (!options.signal?.aborted) yield* followAll(servers, after, digest, { ...options, signal: closing.signal });
    } finally {
      options.signal?.removeEventListener("abort", close);
    }
  })();
  const finish = preblocks.return.bind(preblocks);
  return Object.assign(preblocks, { close, return: (value) => (close(), finish(value)) });
}

/** Goes on behind the last one that was taken, wherever that is possible. Ends with an error when all observers still fail
 * `patienceMs` after the first failure, or when all say that what comes next is not kept any more, or that they have another chain.
 * `digest` is that of pre-block `after`, if it is known. */
async function* followAll(servers, after, digest, { timeoutMs, patienceMs, signal }) {
  let deadline = null; // set by a failure, cleared by a stream that works
  const chain = new Origin("chain");
  while (!signal.aborted) {
    const failures = [];
    for (const server of servers) {
      if (after === 0) chain.name = undefined; // the beginning is in every chain
      try {
        for await (const preblock of followOne(server, chain, after, digest, { timeoutMs, signal }, servers.length > 1)) {
          if (signal.aborted) return;
          if (typeof preblock === "string") {
            digest = preblock;
            continue;
          }
          deadline = null;
          if (preblock === null) continue;
          ({ index: after, digest } = preblock);
          yield preblock;
        }
      } catch (failure) {
        if (!(failure instanceof DsnError)) throw failure;
        if (signal.aborted) return;
        failures.push(failure);
        deadline ??= Date.now() + patienceMs;
      }
    }
    const isGone = failures.every((failure) => failure instanceof Refused && [404, 409].includes(failure.status));
    if (failures.length === servers.length && (isGone || Date.now() >= deadline)) throw sumUp(failures);
    const askedMs = failures.length === servers.length ? Math.min(...failures.map((failure) => failure.retryAfterMs ?? 0)) : 0;
    await pause(Math.max(RETRY_MS, Math.min(askedMs, deadline - Date.now())), signal);
  }
}

/** Yields null for a heartbeat, and the digest of pre-block `after` when it learns that.
 * Ends when there was nothing new for a while, and others may know more. */
async function* followOne(server, chain, after, digest, { timeoutMs, signal }, hasOthers) {
  let fresh = Date.now();
  const path = `/v1/events?after=${after}${digest ? `&digest=${digest}` : ""}`;
  for await (const [name, data] of server.events(path, timeoutMs, signal, chain)) {
    if (name === "preblock") {
      after += 1;
      server.session.advance(after);
      const preblock = await readPreblock(server, data, after, digest, timeoutMs, signal);
      digest = preblock.digest;
      yield preblock;
      fresh = Date.now();
    } else if (name !== "state") { // which opens every stream, also one that fails right after it
      yield null;
      if (hasOthers && Date.now() - fresh > STALE_MS) return;
    } else if (!digest && typeof data?.digest === "string" && DIGEST.test(data.digest)) {
      digest = data.digest;
      yield digest;
    }
  }
}

/** Of an event, with its transactions, which come in pages. */
async function readPreblock(server, event, index, previous, timeoutMs, signal) {
  const deadline = Date.now() + timeoutMs;
  const transactions = [];
  let held = 0;
  const check = (condition, text) => {
    if (!condition) throw blame(`${server.url}/v1/preblocks/${index}`, new Error(text));
  };

  check(event?.index === index, `sent pre-block ${event?.index}, expected ${index}`);
  const { namespace = 0 } = event;
  check(namespace === server.namespace, `sent a pre-block of namespace ${namespace}; expected namespace ${server.namespace}`);
  check(DIGEST.test(event.digest), "expected a digest of 64 hex digits");
  if (previous && (event.previous ?? previous) !== previous) {
    throw new Refused(server.url, 409, { code: "wrong_chain", message: `the chain has changed: it has another pre-block ${index - 1}` });
  }
  while (transactions.length < event.transactions) {
    const page = await askPage(server, event.digest, transactions.length, deadline - Date.now(), signal);
    held += page.reduce((sum, transaction) => sum + 2 + transaction.length, 0);
    check(page.length > 0 && held <= PREBLOCK_BYTES_MAX,
      `${held} bytes, expected ${event.transactions} transactions in ${PREBLOCK_BYTES_MAX} bytes`);
    transactions.push(...page);
  }
  return { index, digest: event.digest, timestamp: event.timestamp, transactions };
}

/** By the digest, because the URL may lead to another chain by now. After a 404, the next stream says why. */
async function askPage(server, digest, position, ms, signal) {
  try {
    return await server.call(`/v1/preblocks/${digest}/transactions?data=1&position=${position}`, readTransactions, ms, undefined, signal);
  } catch (failure) {
    throw failure instanceof Refused && failure.status === 404 ? new Unreachable(failure.message) : failure;
  }
}

const readTransactions = ({ items }) => items.map(({ data }) => hexToBytes(data));

// A DSN network, through its observers. What each function gives is in index.d.ts.

import { bytesToHex, hexToBytes, randomBytes, utf8ToBytes } from "@noble/hashes/utils.js";
import { checkOptions, signalArgument } from "./arguments.js";
import { Endpoints, isPermanent } from "./endpoints.js";
import { Refused, Unsure } from "./errors.js";
import { DIGEST, follow } from "./follow.js";
import { Handovers, joinPages } from "./handovers.js";
import { ProofError, bare, checkNamespace, digestOf, verifyLinked } from "./proof.js";
import { Origin, Server } from "./server.js";
import { pause } from "./time.js";

const PLACES_MAX = 10_000; // find() asks for no further page once it has this many
const RESEND_MS = 500;
const UNSURE_MAX = 10_000; // submissions that a Network can continue

const isBytes = (value) => ArrayBuffer.isView(value) && value.BYTES_PER_ELEMENT === 1;
const INDEX = ["an integer from 0", (value) => Number.isSafeInteger(value) && value >= 0];
const DURATION = ["a number of milliseconds", (value) => typeof value === "number" && !Number.isNaN(value)];
const OBJECT = ["an object", (value) => typeof value === "object" && value !== null];

/** By the name of an argument: what is expected, and the test for it. */
const ARGUMENTS = {
  after: INDEX,
  position: INDEX,
  knownEpoch: INDEX,
  waitMs: DURATION,
  timeoutMs: DURATION,
  patienceMs: DURATION,
  newCopy: ["a boolean", (value) => typeof value === "boolean"],
  committee: OBJECT,
  hash: ["a string", (value) => typeof value === "string"],
  known: ["a Uint8Array", isBytes],
  transaction: ["a string or a Uint8Array", (value) => typeof value === "string" || isBytes(value)],
};

function checkArguments(values) {
  for (const [name, value] of Object.entries(values)) {
    const [expected, isValid] = ARGUMENTS[name];
    if (isValid(value)) continue;
    throw new TypeError(`${name}: expected ${expected}, got ${typeof value === "number" ? value : typeof value}`);
  }
}

function readLink({ link }) {
  if (!link?.length) throw new Error("no headers that link the proof to the handover of its epoch");
  return link.map(hexToBytes);
}

function readTransaction({ size, data, places, next }) {
  if (!Array.isArray(places) || places.length === 0) throw new Error("a page without places");
  const cursor = next ? { after: next.after, position: next.position } : null;
  if (cursor) checkArguments(cursor);
  return { size, data: data && hexToBytes(data), places, next: cursor };
}

/** Reads page after page from one observer, all within `timeoutMs`. */
async function findAt(server, hash, cursor, timeoutMs) {
  const deadline = Date.now() + timeoutMs;
  let places = [];
  for (;;) {
    const path = `/v1/transactions/${hash}?after=${cursor.after}&position=${cursor.position}`;
    const page = await server.call(path, readTransaction, deadline - Date.now());
    places = places.concat(page.places);
    if (page.next === null || places.length >= PLACES_MAX) return { hash, ...page, places };
    cursor = page.next;
  }
}

/** Returns a function that asks for the proof with a `known_epoch`. */
function proofAsker(network, hash, options) {
  const { waitMs = 0, after = 0 } = options;
  checkArguments({ hash, waitMs, after });
  const path = `/v1/transactions/${bare(hash)}/proof?after=${after}&linked=1`;
  return (epoch) => network.first((server) => server.call(`${path}&known_epoch=${epoch}`, (proof) => proof, network.timeoutMs), waitMs);
}

/** All requests with one ticket are one submission. */
function post({ server, ticket, body, hash }, end, timeoutMs) {
  const read = ({ preblock, has_read: hasRead, dropped }) => ({
    hash, preblock, ...(typeof hasRead === "boolean" && { hasRead }), ...(typeof dropped === "boolean" && { dropped }),
  });
  const ms = Math.max(end - Date.now(), 1000);
  if (!ticket) return server.call("/v1/transactions", read, ms, body);
  return server.call(`/v1/transactions?ticket=${ticket}`, read, Math.min(ms, timeoutMs), body);
}

export class Network {
  #unsure = new Map(); // by hash: who got it, and with which ticket

  constructor(urls, options = {}) {
    const { token, timeoutMs = 30_000, namespace = 0 } = checkOptions(options, ["token", "timeoutMs", "namespace"]);
    checkArguments({ timeoutMs });
    checkNamespace(namespace);
    this.namespace = namespace;
    const chain = [urls].flat().length > 1 ? new Origin("chain") : undefined; // with one URL, a client survives the reset of a network
    this.servers = [urls].flat().map((url) => new Server(url, token, namespace, chain));
    if (this.servers.length === 0) throw new TypeError("expected the URL of at least one observer");
    this.timeoutMs = timeoutMs;
    this.handovers = new Handovers(namespace);
    this.endpoints = new Endpoints(this.servers, timeoutMs, { keepsOrder: true });
  }

  /** Sends it to an observer that says it is ready, and after an uncertain answer only there again, with its ticket. */
  async submit(transaction, options = {}) {
    const { waitMs = 60_000, newCopy = false } = checkOptions(options, ["waitMs", "newCopy"]);
    checkArguments({ transaction, waitMs, newCopy });
    const body = typeof transaction === "string" ? utf8ToBytes(transaction) : transaction;
    const end = Date.now() + waitMs;
    const hash = bytesToHex(digestOf(body));
    const earlier = this.#unsure.get(hash);
    if (this.#unsure.delete(hash) && !newCopy) return this.#resend({ ...earlier, body, hash }, end);
    for (;;) {
      const answer = await this.first((server) => this.offer(server, body, end, newCopy), end - Date.now());
      if (!(answer instanceof Refused)) return answer;
      const mayPass = answer.status === 429 || answer.code === "stale_ticket";
      if (!mayPass || Date.now() + (answer.retryAfterMs ?? 0) > end) throw answer;
      await pause(answer.retryAfterMs || RESEND_MS);
    }
  }

  async find(hash, options = {}) {
    const { waitMs = 0, after = 0, position = 0 } = checkOptions(options, ["waitMs", "after", "position"]);
    checkArguments({ hash, waitMs, after, position });
    const found = await this.first((server) => findAt(server, bare(hash), { after, position }, this.timeoutMs), waitMs);
    this.#unsure.delete(bare(hash).toLowerCase());
    return found;
  }

  async proof(hash, options = {}) {
    const { knownEpoch = 0 } = checkOptions(options, ["waitMs", "after", "knownEpoch"]);
    checkArguments({ knownEpoch });
    return joinPages(proofAsker(this, hash, options), knownEpoch);
  }

  async verify(hash, committee, options = {}) {
    const { known = new Uint8Array(), after = 0, waitMs = 0, strict = true } = checkOptions(options, ["waitMs", "known", "after", "strict"]);
    checkArguments({ committee, known });
    const ask = proofAsker(this, hash, options);
    const path = `/v1/transactions/${bare(hash)}/proof?after=${after}&link_after=`;
    const fetchAt = (server, index, epoch) => server.call(`${path}${index}&known_epoch=${epoch}`, readLink, this.timeoutMs);
    const proven = await this.handovers.verify(committee, known, ask, (proof, lineage) =>
      verifyLinked(proof, lineage, strict, (index) => this.first((server) => fetchAt(server, index, lineage.newestEpoch), waitMs)));
    if (proven.hash !== bare(hash).toLowerCase()) throw new ProofError(`a proof of ${proven.hash}, expected one of ${hash}`);
    if (proven.preblock <= after) throw new ProofError(`a proof for pre-block ${proven.preblock}, expected one after ${after}`);
    return proven;
  }

  follow(after = 0, options = {}) {
    const { patienceMs = 60_000, digest, signal } = checkOptions(options, ["patienceMs", "digest", "signal"]);
    checkArguments({ after, patienceMs });
    if (digest != null && !(after > 0 && typeof digest === "string" && DIGEST.test(digest))) {
      throw new TypeError(`digest: expected the 64 hex digits of pre-block \`after\`, got ${String(digest).slice(0, 70)}`);
    }
    return follow(this.servers, after, digest, { timeoutMs: this.timeoutMs, patienceMs, signal: signalArgument(signal) });
  }

  /** Submits to one observer: a receipt or a refusal. Throws Refused or Unreachable only where the next observer may be tried. */
  async offer(server, body, end, newCopy = false) {
    const hash = bytesToHex(digestOf(body));
    await server.ready(this.timeoutMs);
    const sent = { server, ticket: server.ticketPrefix && server.ticketPrefix + bytesToHex(randomBytes(16)), body, hash };
    try {
      return await post(newCopy ? { ...sent, ticket: "none" } : sent, end, this.timeoutMs);
    } catch (failure) {
      if (failure.code === "consensus_down" || failure.code === "sequencer_down") throw failure; // not taken
      if (failure instanceof Refused && failure.status < 500) return failure;
      if (newCopy || !sent.ticket) throw new Unsure(hash, failure);
      return this.#resend(sent, end, failure);
    }
  }

  /** A refusal now says nothing about the earlier copies, so only a receipt ends the doubt. */
  async #resend(sent, end, failure) {
    while (!failure || (!isPermanent(failure) && Date.now() + (failure.retryAfterMs ?? 0) < end)) {
      if (failure) await pause(failure.retryAfterMs || RESEND_MS);
      try {
        return await post(sent, end, this.timeoutMs);
      } catch (again) {
        failure = again;
      }
    }
    this.#unsure.set(sent.hash, { server: sent.server, ticket: sent.ticket });
    if (this.#unsure.size > UNSURE_MAX) this.#unsure.delete(this.#unsure.keys().next().value);
    throw new Unsure(sent.hash, failure);
  }

  /** What the first observer gives for which the attempt does not fail; all in turn, for `waitMs`. */
  first(attempt, waitMs) {
    return this.endpoints.retry(attempt, waitMs);
  }
}

// HTTP exchanges with one observer that end: in time, and with no more bytes than were allowed for, whatever it does.

import { DsnError, Refused, Unreachable } from "./errors.js";
import { Session } from "./session.js";
import { schedule } from "./time.js";

// The longest answers are a proof with a whole batch and a page of transactions: less than 3 MB both.
const ANSWER_CHARS_MAX = 1 << 22;
const PROOF_CHARS_MAX = 36 << 20; // a proof has up to 100,000 headers
const EVENT_CHARS_MAX = 1 << 20;
const CONTAINERS_SPARE = 1 << 16;
const CHARS_PER_CONTAINER = 32;
/** A proxy or a node that answers with one of these has not passed the request on, whatever its body is. */
const REFUSALS = { 401: "Unauthorized", 403: "Forbidden", 413: "Request Entity Too Large", 429: "Too Many Requests" };
const CLOSED = new Error("the exchange was closed"); // made once, because every exchange ends with it
export const FOREIGN_CODE = "http_error"; // of such a refusal

/** Whatever a bad connection or a strange answer leads to is Unreachable, and says where. */
export function blame(where, error) {
  if (error instanceof DsnError) return error;
  const cause = error.cause?.message || error.cause?.code; // Node's fetch says there what it was
  return new Unreachable(`${where}: ${error.message}${cause ? `: ${cause}` : ""}`, { cause: error });
}

/** Aborts an exchange when its time is over, or at the caller's signal. */
class Deadline {
  constructor(ms, signal) {
    this.controller = new AbortController();
    this.signal = signal;
    this.abort = () => this.controller.abort(CLOSED);
    signal?.addEventListener("abort", this.abort);
    if (signal?.aborted) this.abort();
    this.start(ms);
  }

  start(ms) {
    this.stop();
    this.cancel = schedule(() => this.controller.abort(new Error("no whole answer in time")), ms);
  }

  stop() {
    this.cancel?.();
  }

  /** Closes what is still open. */
  end() {
    this.stop();
    this.signal?.removeEventListener("abort", this.abort);
    this.abort();
  }
}

/** fetch, which also ends at its signal in Node.js 18. That version loses the signal when it collects garbage. */
function fetchUntilAbort(url, options) {
  const { signal } = options;
  return new Promise((resolve, reject) => {
    signal.addEventListener("abort", () => reject(signal.reason));
    fetch(url, options)
      .then((response) => (signal.aborted ? response.body?.cancel() : resolve(response)))
      .catch(reject);
  });
}

/** The body, in pieces that end anywhere. The signal, and whoever has enough of it, close the connection here: Node forgets an
 * answer's signal when it collects garbage, and then a stream would outlast its deadline and keep the process alive. */
async function* readText(response, signal) {
  const reader = response.body.getReader();
  const decoder = new TextDecoder();
  const close = () => reader.cancel().catch(() => {});
  signal.addEventListener("abort", close);
  try {
    if (signal.aborted) throw signal.reason;
    for (;;) {
      const { value, done } = await reader.read();
      if (signal.aborted) throw signal.reason;
      if (done) return;
      yield decoder.decode(value, { stream: true });
    }
  } finally {
    close();
  }
}

async function readAll(pieces, limit = ANSWER_CHARS_MAX) {
  let text = "";
  for await (const piece of pieces) {
    text += piece;
    if (text.length > limit) throw new Error(`an answer of more than ${limit} characters`);
  }
  return text;
}

/** An object or an array takes up to 40 times its two characters of memory, so their number is limited first. */
function parseJson(text) {
  let left = CONTAINERS_SPARE + text.length / CHARS_PER_CONTAINER;
  let isInString = false;
  for (let at = 0; at < text.length && left >= 0; at++) {
    const character = text[at];
    if (character === '"') isInString = !isInString;
    else if (character === "\\") at++;
    else if (!isInString && (character === "{" || character === "[")) left--;
  }
  if (left < 0) throw new Error(`too many values for ${text.length} characters of JSON`);
  return JSON.parse(text);
}

export const readJson = async (pieces, limit) => parseJson(await readAll(pieces, limit));

/** The header has seconds or a date. */
function retryAfterOf({ headers }) {
  const text = headers.get("Retry-After") ?? "";
  const ms = /^\d+$/.test(text) ? text * 1000 : text.endsWith(" GMT") ? Math.max(0, Date.parse(text) - Date.now()) : NaN;
  return Number.isNaN(ms) ? undefined : ms;
}

/** Observers say why; what stands between them and us may not. */
async function readRefusal(response, pieces, where) {
  const [{ status, statusText }, retryAfterMs] = [response, retryAfterOf(response)];
  const said = await readJson(pieces).catch(() => null);
  if (typeof said?.code === "string" && typeof said.message === "string") return new Refused(where, status, said, retryAfterMs);
  if (status in REFUSALS) return new Refused(where, status, { code: FOREIGN_CODE, message: REFUSALS[status] }, retryAfterMs);
  return Object.assign(new Unreachable(`${where}: ${status} ${statusText}, and no reason as JSON`), { status, retryAfterMs });
}

async function* readLines(pieces) {
  let rest = "";
  for await (const piece of pieces) {
    const lines = (rest + piece).split("\n");
    rest = lines.pop();
    if (rest.length > EVENT_CHARS_MAX) throw new Error("an event is too long");
    yield* lines;
  }
}

/** @param {Headers} headers */
export const historyOf = (headers) => /^[0-9a-f.]{1,63}$/.exec(headers.get("DSN-History") ?? "")?.[0] ?? "";

/** The rollup or the chain that all URLs of a client must serve. Unless it is given, the first answer decides. */
export class Origin {
  constructor(kind, name) {
    this.kind = kind;
    this.name = name;
  }

  check(where, found) {
    this.name ??= found;
    if (found === this.name) return;
    const message = `the URL serves the ${this.kind} ${String(found).slice(0, 64)}, expected ${this.name}`;
    throw new Refused(where, 409, { code: `wrong_${this.kind}`, message });
  }
}

export class Server {
  constructor(url, token, namespace, origin) {
    this.namespace = namespace; // undefined: any
    this.origin = origin; // undefined: any
    [url, token] = [url, token].map((value) => (typeof value === "string" ? value.trim() : value)); // as read from a file
    if (/^([^/@]*\/\/)?[^/]*@/.test(url)) throw new TypeError("a URL with a user name or password is not supported");
    if (!/^https?:$/.test(new URL(url).protocol)) throw new TypeError(`${url}: expected http://HOST:PORT or https://HOST:PORT`);
    this.url = url.replace(/\/+$/, "");
    this.headers = token ? { Authorization: `Bearer ${token}` } : {};
    this.session = new Session();
    this.history = ""; // that a rollup's server has named last
    this.ticketPrefix = ""; // of the last ready(); empty if a resend to this server could run twice
  }

  /** The body of an answer of which the head has come, and is not a refusal. With its history. It must not name another `chain`. */
  async open(path, deadline, body, headers = {}, chain = undefined) {
    const { signal } = deadline.controller;
    const method = body === undefined ? "GET" : "POST";
    const options = { method, body, headers: { ...this.headers, ...headers }, signal, redirect: "error" };
    const response = await fetchUntilAbort(this.url + this.session.addTo(path), options);
    this.checkNamespace(response, path);
    try {
      this.checkOrigin(response, path);
      if (response.headers.get("DSN-Chain")) chain?.check(this.url + path, response.headers.get("DSN-Chain"));
    } catch (error) {
      response.body?.cancel().catch(() => {});
      throw error;
    }
    this.session.note(response.headers.get("DSN-Seen"));
    if (path === "/readyz") this.ticketPrefix = /^[0-9a-f]{32}$/.exec(response.headers.get("DSN-Ticket"))?.[0] ?? "";
    const pieces = readText(response, signal);
    const history = historyOf(response.headers);
    if (response.status === 200) return { pieces, history };
    const refusal = await readRefusal(response, pieces, this.url + path);
    if (response.status === 422) this.noteAnswer(path, refusal, history);
    throw refusal;
  }

  /** Sees each answer that was read, and each refusal by the admission check.
   * @param {string} _path @param {any} _said @param {string} _history */
  noteAnswer(_path, _said, _history) {}

  /** Namespace 0 has no header. Nor has a refusal by a proxy or by access control. */
  checkNamespace(response, path) {
    const isMissing = response.status === 404 && response.headers.get("Content-Type")?.includes("json");
    const theirs = response.headers.get("DSN-Namespace") ?? (response.status === 200 || isMissing ? "0" : null);
    if (this.namespace === undefined || theirs === null || theirs === String(this.namespace)) return;
    response.body?.cancel().catch(() => {});
    const message = `the observer serves namespace ${theirs.slice(0, 10)}; expected namespace ${this.namespace}`;
    throw new Refused(this.url + path, 409, { code: "wrong_namespace", message });
  }

  /** A proxy's own answer names no chain. */
  checkOrigin(response, path) {
    const found = this.origin && response.headers.get(`DSN-${this.origin.kind}`);
    if (found) this.origin.check(this.url + path, found);
  }

  async within(path, ms, use, signal = undefined) {
    const deadline = new Deadline(ms, signal);
    try {
      return await use(deadline);
    } catch (error) {
      throw blame(this.url + path, error);
    } finally {
      deadline.end();
    }
  }

  /** What `read` makes of the answer's JSON and history.
   * @param {Uint8Array | string} [body] @param {AbortSignal} [signal] */
  call(path, read, ms, body, signal) {
    const limit = path.includes("/proof") ? PROOF_CHARS_MAX : ANSWER_CHARS_MAX;
    const attempt = (leftMs) => this.within(path, leftMs, async (deadline) => {
      const { pieces, history } = await this.open(path, deadline, body);
      const said = await readJson(pieces, limit);
      const result = read(said, history);
      this.noteAnswer(path, said, history);
      return result;
    }, signal);
    return body === undefined ? this.session.read(attempt, ms) : attempt(ms);
  }

  /** Itself, when members give it pre-blocks. */
  ready(ms) {
    return this.within("/readyz", ms, async (deadline) => {
      await readAll((await this.open("/readyz", deadline)).pieces); // or the connection would close
      return this;
    });
  }

  /** [name, data, id, history] of each server-sent event, for as long as they come, at most `silenceMs` apart, or until `signal`. */
  async *events(path, silenceMs, signal, chain = undefined) {
    const deadline = new Deadline(silenceMs, signal);
    try {
      let name = "";
      let id = "";
      const { pieces, history } = await this.open(path, deadline, undefined, { Accept: "text/event-stream" }, chain);
      for await (const line of readLines(pieces)) {
        const [, field, value] = /^(\w+): ?([^\r]*)\r?$/.exec(line) ?? [];
        if (field === "event") name = value;
        if (field === "id") id = value;
        if (field !== "data") continue;
        deadline.stop();
        yield [name, parseJson(value), id, history];
        deadline.start(silenceMs);
      }
      throw new Error("the stream has ended");
    } catch (error) {
      throw blame(this.url + path, error);
    } finally {
      deadline.end();
    }
  }
}

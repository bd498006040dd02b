// A rollup, through the URL of its observer or sequencer. index.d.ts describes each method.

import { bytesToHex, randomBytes } from "@noble/hashes/utils.js";
import { addressBytes, addressText } from "./address.js";
import { badArgument, bytesArgument, checkOptions, durationArgument, functionArgument, integerArgument, signalArgument, textArgument,
  timeoutArgument } from "./arguments.js";
import { browserStore } from "./browser_store.js";
import { LIFETIME_MS_MAX, NEVER, actionOf, encodeCall, isCall, normalized } from "./call.js";
import { CallRecords } from "./call_records.js";
import { FINAL_STATUSES, askCallStatus } from "./call_status.js";
import { checkAnnouncements, checkBridge, checkHalt, checkPinned, checkRefund, checkWhitelist } from "./deposit_checks.js";
import { RollupEndpoints, isFailure, isPermanent, serverWaitMs, withQuery } from "./endpoints.js";
import { DsnError, Refused, Unreachable, Unsure } from "./errors.js";
import { ItemSearch } from "./items.js";
import { LocalL1, RollupNode, TezosL1 } from "./l1.js";
import { inspectOrigination } from "./origination.js";
import { readInfo, readOutcome, readPage, readState } from "./outcome.js";
import { Payments } from "./payments.js";
import { digestOf } from "./proof.js";
import { checkAccount, checkAction, checkForced } from "./receivers.js";
import { accountOf, addressOf } from "./signers.js";
import { Stream } from "./stream.js";
import { Submission, isUntaken } from "./submission.js";
import { TableRoutes, askState } from "./table_routes.js";
import { Table, freshnessArgument, historyArgument, isLasting, stateNumber } from "./tables.js";
import { pause } from "./time.js";
import { AMOUNT_MAX, ticketToken, tokenBytes } from "./tokens.js";
import { readWithdrawal, viewOf } from "./withdrawals.js";

/** @import { CallOptions, EventOptions, HistoryOptions, Info, Outcome, PaymentOptions, RollupOptions, Signer, StateOptions, Ticket, Wait } from "./index.js" */
/** @import { Position } from "./positions.js" */
/** @import { Account } from "./signers.js" */
/** @import { Server } from "./server.js" */

const WAIT_MS = 60_000;
const BRIDGE_WAIT_MS = 300_000;
const INFO_WAIT_MS = 10_000;
const INFO_AGE_MS_MAX = 60_000; // for which the address, the fees and the clock's offset are reused
const POLL_MS = 500;
const LIFETIME_MS = 600_000;
const DEFAULT_MILLION_STEPS = 10n; // what the default maximum fee pays for
const U64_MAX = 2n ** 64n - 1n;
const SAFE_MAX = BigInt(Number.MAX_SAFE_INTEGER);
const BRIDGE_MUTEZ_MIN = 1_000_000; // of a deposit; also the fee of a forced transaction
const FORCED_BYTES_MAX = 4000;
const PAGE_OUTCOMES_MAX = 1000n;
const STORE_KEEP_MS = 30 * 86_400_000;
const STORE_CALLS_MAX = 100_000;
/** A call gets these causes if it was made from an info that no longer holds. */
const STALE_INFO_CAUSES = ["fee", "expired", "lifetime", "signature", "malformed"];
const OPTIONS = ["token", "timeoutMs", "tezos", "rollupNodeUrl", "address", "bridge", "ethereum", "anyReceiver", "allowForeignBridge",
  "allowWhitelist", "allowHalted", "allowPendingUpgrade", "localSource", "store", "storeKeepMs", "storeCallsMax"];
const CALL_OPTIONS = ["maxFee", "expires"];

/** Also refuses the options that are not among `others`.
 * @param {Wait} options @param {string[]} others */
function waitOption(options, defaultMs = WAIT_MS, others = []) {
  const { waitMs = defaultMs } = checkOptions(options, [...others, "waitMs"]);
  return durationArgument("waitMs", waitMs);
}

/** In seconds since 1970.
 * @param {unknown} expires */
function expiryArgument(expires) {
  if (expires === "never") return NEVER;
  const seconds = expires instanceof Date ? Math.floor(expires.getTime() / 1000) : NaN;
  if (!(seconds > NEVER && seconds < 2 ** 32)) throw badArgument("expires", 'a Date from 1970 to 2106, or "never"', expires);
  return seconds;
}

/** @param {Uint8Array | string} transaction */
function callArgument(transaction) {
  const bytes = bytesArgument("transaction", transaction);
  if (!isCall(bytes)) throw new TypeError("transaction: expected a wallet call, because other bytes would run again when resent");
  return bytes;
}

/** Half a surrogate pair has no UTF-8, so two such ids could get one key.
 * @param {unknown} id */
const idArgument = (id) => textArgument("id", id, /^\P{Surrogate}{1,256}$/u, "a string of 1 to 256 characters");

/** Null if there is no store.
 * @param {RollupOptions} options */
function recordsOf({ store = globalThis.indexedDB && browserStore, storeKeepMs = STORE_KEEP_MS, storeCallsMax = STORE_CALLS_MAX }) {
  const callsMax = Number(integerArgument("storeCallsMax", storeCallsMax, 1n, SAFE_MAX));
  durationArgument("storeKeepMs", storeKeepMs);
  if (store === undefined) return null;
  if ([store?.get, store?.swap, store?.keys].some((method) => typeof method !== "function")) {
    throw badArgument("store", "a FileStore, or an object with get, swap and keys", store);
  }
  return new CallRecords(store, storeKeepMs, callsMax);
}

/** @param {Info} info */
function bridgeOf({ bridge, wrapped }) {
  if (!bridge) throw new DsnError(`this rollup has no bridge${wrapped ? ": its wrapped kernel has its own contracts" : ""}`);
  return bridge;
}

/** @param {Uint8Array} receiver @param {string | null} token @param {bigint} amount @returns {(outcome: Outcome) => boolean} */
const isDepositOf = (receiver, token, amount) => ({ deposit }) =>
  !!deposit && deposit.receiver === addressText(receiver) && deposit.amount === String(amount) && (deposit.token ?? null) === token;

/** A request with a query can wait at the server.
 * @template T
 * @param {Server} server @param {number} ms @param {string} path @param {import("./endpoints.js").Query | null} query
 * @param {(said: any, history: string) => T} read @param {Uint8Array} [body] @returns {Promise<T>} */
const ask = (server, ms, path, query, read, body) =>
  server.call(query ? withQuery(path, { ...query, timeout_ms: serverWaitMs(ms) }) : path, read, ms, body);

export class Rollup {
  #endpoints;
  #options;
  #payments;
  #mayBeDev = false; // `dsn dev` can move its time, so its info is never reused
  /** @type {Map<Server, { history: string, item: number }>} */
  #itemsApplied = new Map();
  /** @type {{ time: number, waitMs: number | null, answer: Promise<{ info: Info, offsetMs: number }> } | null} `waitMs` is null once answered. */
  #recent = null;
  /** @type {Set<number>} The items that the running calls of deposit and force have taken as theirs. */
  #matched = new Set();
  #searches = 0;
  #tables = new TableRoutes((attempt, freshness) => this.#readState(attempt, freshness));

  /** @param {string | string[]} urls @param {RollupOptions} options */
  constructor(urls, options = {}) {
    const list = [urls].flat().map((url) => textArgument("url", url, /^\s*https?:\/\/./i, "http://HOST:PORT or https://HOST:PORT"));
    if (list.length === 0) throw new TypeError("expected the URL of at least one observer or sequencer");
    const timeoutMs = timeoutArgument(checkOptions(options, OPTIONS).timeoutMs ?? undefined);
    this.#endpoints = new RollupEndpoints(list, options.token, timeoutMs, options.address);
    this.#options = { ...options };
    const records = recordsOf(options);
    this.#payments = records && new Payments(records, {
      address: async (waitMs) => this.#endpoints.rollup.name ?? (await this.#recentInfo(waitMs)).info.address,
      history: (waitMs) => this.#ask("/v1/rollup", null, (said, history) => (readInfo(said).rewinds === undefined && history) || null, waitMs),
      clockMs: async (waitMs) => (await this.#ask("/v1/rollup", null, readInfo, waitMs)).time_ms,
      send: (transaction, waitMs) => this.send(transaction, { waitMs }),
      status: (transaction, waitMs) => askCallStatus(this.#endpoints, transaction, waitMs, [...FINAL_STATUSES, "pending"]),
    });
  }

  /** @param {Wait} options */
  async info(options = {}) {
    const waitMs = waitOption(options, INFO_WAIT_MS);
    const info = await this.#ask("/v1/rollup", null, readInfo, waitMs);
    const { bridge = info.bridge?.contract } = this.#options;
    if (info.bridge?.contract !== bridge) throw new DsnError(`the URL names the bridge ${info.bridge?.contract ?? "none"}, expected ${bridge}`);
    this.#mayBeDev = info.rewinds !== undefined;
    return info;
  }

  // ---- calls ------------------------------------------------------------------------------------

  /** @param {Signer} signer @param {string} action @param {CallOptions & Wait} options */
  async sign(signer, action, options = {}) {
    const waitMs = waitOption(options, INFO_WAIT_MS, CALL_OPTIONS);
    return this.#sign(signer, await accountOf(signer), action, options, waitMs);
  }

  /** @param {Uint8Array | string} transaction @param {Wait} options */
  async send(transaction, options = {}) {
    const waitMs = waitOption(options);
    const submission = new Submission(callArgument(transaction));
    try {
      return this.#checkInfo(await submission.run(this.#endpoints, waitMs));
    } catch (error) {
      this.#recent = null;
      throw error;
    }
  }

  /** @param {Uint8Array | string} transaction @param {Wait} options */
  async callStatus(transaction, options = {}) {
    const waitMs = waitOption(options);
    const { status } = await askCallStatus(this.#endpoints, callArgument(transaction), waitMs);
    if (status.outcome) this.#checkInfo(status.outcome);
    return status;
  }

  /** @param {Signer} signer @param {string} action @param {PaymentOptions} options */
  async call(signer, action, options = {}) {
    const waitMs = waitOption(options, WAIT_MS, ["id", "onSigned", ...CALL_OPTIONS]);
    const onSigned = functionArgument("onSigned", options.onSigned);
    const account = await accountOf(signer);
    const sign = async (/** @type {number} */ leftMs) => {
      const { expires } = options;
      // The stored call would block its id until it is valid.
      if ("id" in options && expires instanceof Date && +expires > (await this.#recentInfo(leftMs)).offsetMs + Date.now() + LIFETIME_MS_MAX) {
        throw badArgument("expires", "a time within 24 hours for a call with an id", expires.toISOString());
      }
      return this.#sign(signer, account, action, options, leftMs);
    };
    if (!("id" in options)) { // an id that is undefined by mistake must not turn the protection off
      const transaction = await sign(waitMs);
      onSigned?.();
      return this.send(transaction, { waitMs });
    }
    if (options.expires === "never") throw badArgument("expires", "a Date for a call with an id", options.expires);
    return this.#needPayments().call(idArgument(options.id), { sender: account.address, action, sign, onSigned }, waitMs);
  }

  /** @param {Wait} options */
  async pendingCalls(options = {}) {
    const waitMs = waitOption(options);
    return this.#needPayments().pending(waitMs);
  }

  /** @param {string} id @param {{ final?: boolean } & Wait} options */
  async resumeCall(id, options = {}) {
    const waitMs = waitOption(options, WAIT_MS, ["final"]);
    return this.#needPayments().resume(idArgument(id), options.final ?? false, waitMs);
  }

  /** @param {string} id @param {Wait} options */
  async forgetCall(id, options = {}) {
    const waitMs = waitOption(options);
    return this.#needPayments().forget(idArgument(id), waitMs);
  }

  /** @param {Signer} signer @param {string} action @param {CallOptions & Wait} options */
  async dryRun(signer, action, options = {}) {
    const waitMs = waitOption(options, WAIT_MS, CALL_OPTIONS);
    const account = await accountOf(signer);
    const body = encodeCall(await this.#prepare(signer, account, action, options, waitMs), account);
    return this.#checkInfo(await this.#readState((server, ms, { history, preblock }) =>
      ask(server, ms, "/v1/dry-run", { after: preblock, history: history || undefined }, (said) => readOutcome(said.outcome), body),
    freshnessArgument({ waitMs })));
  }

  /** The call has a maximum fee of 0 and an action that no application knows, so it does nothing if someone orders it.
   * @param {Signer} signer @param {Wait} options */
  async checkSigner(signer, options = {}) {
    const waitMs = waitOption(options);
    const address = await addressOf(signer);
    const body = await this.sign(signer, "prove that this account can sign", { maxFee: 0, waitMs });
    const { sender, reason } = await this.#ask("/v1/dry-run", { after: 0 }, (said) => readOutcome(said.outcome), waitMs, body);
    if (sender === address) return address;
    throw new DsnError(`${address} gave no valid signature (${reason ?? `${sender} signed`}); a smart-contract wallet (EIP-1271) cannot sign calls`);
  }

  // ---- reads ------------------------------------------------------------------------------------

  /** @param {string} id @param {{ final?: boolean } & Wait} options */
  async outcome(id, options = {}) {
    const waitMs = waitOption(options, WAIT_MS, ["final"]);
    const { final = false } = options;
    textArgument("id", id, /^((0x)?[0-9a-fA-F]{64}|(item|withdrawal|end|timer-\d{1,20})-\d{1,20})$/, "a hash, item-N, withdrawal-N, end-N or timer-N-K");
    /** @param {unknown} said */
    const read = (said) => {
      const outcome = readOutcome(said);
      if (final && outcome.finality !== "final") throw new Error("the outcome is not final yet");
      return outcome;
    };
    const query = waitMs > 0 ? { wait: final ? "final" : "optimistic" } : null;
    try {
      return await this.#ask(`/v1/outcomes/${id.replace(/^0x/, "").toLowerCase()}`, query, read, waitMs);
    } catch (failure) {
      throw failure instanceof Refused && failure.code === "behind" ? new Unreachable(failure.message) : failure;
    }
  }

  /** @param {string} path @param {StateOptions} options */
  async state(path, options = {}) {
    textArgument("path", path, /^\//, "a path such as /state/app/NAME");
    const freshness = freshnessArgument(options);
    return this.#readState((server, ms, after) => askState(server, ms, after, freshness)("/v1/state", { path }, readState), freshness);
  }

  /** @param {StateOptions} options */
  async tables(options = {}) {
    return this.#tables.tables(freshnessArgument(options));
  }

  /** @param {string} name */
  table(name) {
    return new Table(this.#tables, name);
  }

  /** @param {string} name @param {string | Uint8Array} key @param {StateOptions} options */
  stateU64(name, key = new Uint8Array(), options = {}) {
    return stateNumber(this, name, key, 8, options);
  }

  /** @param {string} name @param {string | Uint8Array} key @param {StateOptions} options */
  stateAmount(name, key = new Uint8Array(), options = {}) {
    return stateNumber(this, name, key, 16, options);
  }

  /** @param {string} account @param {HistoryOptions} options */
  async history(account, options = {}) {
    const waitMs = waitOption(options, WAIT_MS, ["limit", "before"]);
    const { limit = 100, before } = options;
    addressBytes(account, "account");
    integerArgument("limit", limit, 1n, PAGE_OUTCOMES_MAX);
    const after = before == null ? undefined : textArgument("before", before, /^[\d.]+$/, "the cursor of a page");
    const query = { account, order: "desc", limit, after };
    if (after !== undefined) return this.#ask("/v1/outcomes", query, (said) => readPage(said, 0), waitMs);
    return this.#readState((server, ms, { history, preblock }) =>
      ask(server, ms, "/v1/outcomes", { ...query, history: history || undefined }, (said) => readPage(said, preblock)),
    freshnessArgument({ waitMs }));
  }

  /** @param {EventOptions} options */
  async events(options = {}) {
    const { account, event, kind, token, rows, after, history, patienceMs = Infinity, signal, onStatus } =
      checkOptions(options, ["account", "event", "kind", "token", "rows", "after", "history", "patienceMs", "signal", "onStatus"]);
    if (token !== undefined) tokenBytes(token);
    if (account !== undefined) addressBytes(account, "account");
    const cursor = after === undefined ? "" : textArgument("after", String(after), /^[\d.]+$/, "a cursor or a pre-block's index");
    return new Stream(this.#endpoints, { account, event, kind, token, rows: rows ? true : undefined }, cursor, {
      patienceMs: durationArgument("patienceMs", patienceMs), history: historyArgument(history), signal: signalArgument(signal),
      onStatus: functionArgument("onStatus", onStatus) }).connect();
  }

  // ---- the bridge -------------------------------------------------------------------------------

  /** @param {string} receiver @param {bigint | number} mutez @param {Wait} options */
  async deposit(receiver, mutez, options = {}) {
    const waitMs = waitOption(options, BRIDGE_WAIT_MS);
    const bytes = addressBytes(receiver, "receiver");
    const amount = integerArgument("mutez", mutez, BigInt(BRIDGE_MUTEZ_MIN), SAFE_MAX);
    await checkAccount(receiver, (await this.#recentInfo()).info, this.#options);
    return this.#enter("deposit", (l1) => l1.enter("deposit", bytes, Number(amount)), waitMs, isDepositOf(bytes, null, amount));
  }

  /** @param {string} receiver @param {string | Ticket} what @param {bigint | number} units @param {Wait} options */
  async depositToken(receiver, what, units, options = {}) {
    const waitMs = waitOption(options, BRIDGE_WAIT_MS);
    const bytes = addressBytes(receiver, "receiver");
    const [token, ticket] = typeof what === "string" ? [what, null] : [ticketToken(what), what];
    tokenBytes(token);
    const amount = integerArgument("amount", units, 1n, AMOUNT_MAX);
    if (!bridgeOf(await this.info()).tokens) throw new DsnError("this rollup's kernel predates tokens, so the deposit could be locked");
    await checkAccount(receiver, (await this.#recentInfo()).info, this.#options);
    return this.#enter("deposit", (l1) => l1.depositToken(bytes, { token, ticket, amount }), waitMs, isDepositOf(bytes, token, amount));
  }

  /** @param {Uint8Array | string} transaction @param {Wait} options */
  async force(transaction, options = {}) {
    const waitMs = waitOption(options, BRIDGE_WAIT_MS);
    const bytes = bytesArgument("transaction", transaction);
    if (bytes.length === 0 || bytes.length > FORCED_BYTES_MAX) throw badArgument("transaction", `1 to ${FORCED_BYTES_MAX} bytes`, bytes.length);
    const hash = bytesToHex(digestOf(bytes));
    try {
      await checkForced(actionOf(bytes), (await this.#recentInfo()).info, this.#options, async () => (await this.state("/state/kinds")).value);
      const outcome = await this.#enter("force", (l1) => l1.enter("force", bytes, BRIDGE_MUTEZ_MIN), waitMs, (item) => item.hash === hash);
      if (!["duplicate", "refused"].includes(this.#checkInfo(outcome).status)) return outcome;
      // The kernel refuses an expired copy, also of a call that ran, and maybe with another signature.
      const status = await this.callStatus(bytes, { waitMs: 0 }).catch(() => null);
      return status?.outcome ?? (await this.outcome(hash));
    } catch (error) {
      throw error instanceof DsnError ? Object.assign(error, { transaction: bytes }) : error;
    }
  }

  async inspectBridge(options = {}) {
    checkOptions(options, []);
    return inspectOrigination(bridgeOf((await this.#recentInfo()).info).contract, this.#options);
  }

  /** @param {string} id */
  async withdrawal(id, options = {}) {
    checkOptions(options, []);
    /** @param {string} path @param {boolean} final */
    const read = async (path, final) => (await this.state(path, final ? { final, after: 0 } : {})).value;
    return readWithdrawal(id, read, await this.#findNode());
  }

  /** @param {string} id @param {Wait} options */
  async executeWithdrawal(id, options = {}) {
    const waitMs = waitOption(options, BRIDGE_WAIT_MS);
    const end = Date.now() + waitMs;
    const node = await this.#needNode();
    for (let isSent = false; ; await pause(POLL_MS)) {
      const withdrawal = await this.withdrawal(id);
      if (withdrawal.status === "executed") return withdrawal;
      if (withdrawal.status === "executable" && withdrawal.message && !isSent) {
        isSent = true;
        await (await this.#l1()).execute(withdrawal.message, node);
      } else if (withdrawal.status === "expired" || Date.now() >= end) {
        throw new DsnError(`${id} is ${withdrawal.status}${isSent ? ", although its execution was sent" : ""}`);
      }
    }
  }

  /** @param {string} owner @param {string | null} [token] */
  async claim(owner, token, options = {}) {
    checkOptions(options, []);
    if (addressBytes(owner, "owner")[0] > 1) throw badArgument("owner", "an address on Tezos", owner);
    if (token != null) tokenBytes(token);
    await (await this.#l1()).claim(owner, token ?? undefined);
  }

  // ---- private ----------------------------------------------------------------------------------

  /** @template T
   * @param {string} path @param {import("./endpoints.js").Query | null} query @param {(said: any, history: string) => T} read
   * @param {number} waitMs @param {Uint8Array} [body] @returns {Promise<T>} */
  #ask(path, query, read, waitMs, body) {
    /** @param {Error} failure */
    const givesUp = (failure) => isPermanent(failure) || (failure instanceof Refused && failure.status === 404 && !query?.wait);
    return this.#endpoints.retry((server, ms) => ask(server, ms, path, query, read, body), waitMs, givesUp);
  }

  /** `attempt` gets the least position to accept.
   * @template T
   * @param {(server: Server, ms: number, least: Position) => Promise<T>} attempt
   * @param {import("./tables.js").Freshness} freshness @returns {Promise<T>} */
  #readState(attempt, { final, after, history, waitMs }) {
    return this.#endpoints.retry((server, ms) => this.#endpoints.readAt(server, history, async (seen) => {
      if (after !== undefined) return attempt(server, ms, { ...seen, preblock: after });
      if (!final) await this.#checkItem(server, seen, ms);
      return attempt(server, ms, seen);
    }), waitMs, isLasting);
  }

  /** An item can run between two pre-blocks, so `after` does not show that another sequencer has applied it.
   * @param {Server} server @param {Position} seen @param {number} ms */
  async #checkItem(server, { history, item }, ms) {
    const known = this.#itemsApplied.get(server);
    if (item <= (known?.history === history ? known.item : 0)) return;
    const applied = await server.call("/v1/rollup", (/** @type {any} */ said) => said.bridge.applied, ms);
    if (!(applied >= item)) throw new Unreachable(`${server.url}: it has not applied item-${item} yet`);
    this.#itemsApplied.set(server, { history, item: applied });
  }

  /** @param {Outcome} outcome */
  #checkInfo(outcome) {
    if (STALE_INFO_CAUSES.includes(outcome.cause)) this.#recent = null;
    return outcome;
  }

  /** Concurrent calls that wait equally long share one request. `offsetMs` is the sequencer's clock less ours. */
  #recentInfo(waitMs = INFO_WAIT_MS) {
    const known = this.#recent;
    const isUsable = known?.waitMs === null ? Math.abs(Date.now() - known.time) <= INFO_AGE_MS_MAX : known?.waitMs === waitMs;
    if (known && isUsable && !this.#mayBeDev) return known.answer;
    const answer = this.info({ waitMs }).then((info) => ({ info, offsetMs: info.time_ms - Date.now() }));
    const recent = (this.#recent = { time: 0, waitMs, answer });
    answer.then(() => Object.assign(recent, { time: Date.now(), waitMs: null }), () => (this.#recent = null));
    return answer;
  }

  #needPayments() {
    if (this.#payments) return this.#payments;
    throw new TypeError('a call with an id needs the option `store` of Rollup, such as new FileStore(folder) from "dsn/file-store"');
  }

  /** @param {Signer} signer @param {Account} account @param {string} action @param {CallOptions} options @param {number} waitMs */
  async #sign(signer, account, action, options, waitMs) {
    const call = await this.#prepare(signer, account, action, options, waitMs);
    return encodeCall(call, account, normalized(account.scheme, await account.sign(call)));
  }

  /** @param {Signer} signer @param {Account} account @param {string} action @param {CallOptions} options @param {number} waitMs */
  async #prepare(signer, account, action, { maxFee, expires }, waitMs) {
    textArgument("action", action, /^[ -~]{1,2048}$/, "1 to 2048 printable ASCII characters");
    if (this.#recent && !this.#mayBeDev && !(await this.#recentInfo(waitMs)).info.wallets.includes(account.scheme)) this.#recent = null;
    const { info, offsetMs } = await this.#recentInfo(waitMs);
    if (!info.wallets.includes(account.scheme)) {
      throw new DsnError(`this rollup accepts ${info.wallets.join(", ") || "no wallets"}, but the signer is ${account.scheme}`);
    }
    await checkAction(action, info, this.#options, signer);
    /** @type {import("./call.js").Call} */
    const call = { version: info.call_versions.includes(2) ? 2 : 1, rollup: info.address, action,
      nonce: viewOf(randomBytes(8)).getBigUint64(0), maxFee: 0n,
      expires: expiryArgument(expires ?? new Date(Date.now() + offsetMs + LIFETIME_MS)) };
    const price = BigInt(info.fees.call) + BigInt(info.fees.byte) * BigInt(encodeCall(call, account).length) +
      BigInt(info.fees.million_steps) * DEFAULT_MILLION_STEPS + BigInt(info.surcharges[account.scheme] ?? 0);
    call.maxFee = integerArgument("maxFee", maxFee ?? price, 0n, U64_MAX);
    return call;
  }

  async #findNode() {
    const url = this.#options.rollupNodeUrl ?? (await this.#recentInfo()).info.rollup_node_url;
    const address = async () => this.#endpoints.rollup.name ?? (await this.info()).address;
    return url ? new RollupNode(url, this.#endpoints.timeoutMs, address) : null;
  }

  async #needNode() {
    const node = await this.#findNode();
    if (!node) throw new DsnError("this URL names no rollup node: set the option rollupNodeUrl, and on Tezos the option tezos");
    await node.checkRollup();
    return node;
  }

  async #l1() {
    const { info } = await this.#recentInfo();
    const { contract } = bridgeOf(info);
    return this.#options.tezos ? new TezosL1(this.#options.tezos, info.address, contract) : new LocalL1(await this.#needNode(), this.#options.localSource);
  }

  /** True also if the server does not show the item. The log names the signer of the operation, which is never a contract.
   * @param {Outcome} outcome @param {Uint8Array} source @param {number} waitMs */
  async #isFrom({ item }, source, waitMs) {
    if (source[0] !== 0) return true;
    const read = async (/** @type {number | undefined} */ after) => (await this.state(`/log/${item}`, { after, waitMs })).value;
    try {
      const logged = (await read(0)) ?? (await read(undefined)); // the second waits for a server that has the item
      return logged === null || bytesToHex(logged.slice(4, 25)) === bytesToHex(source.slice(1));
    } catch (failure) {
      if (failure instanceof Refused && [403, 404].includes(failure.status)) return true;
      throw failure;
    }
  }

  /** Sends the operation, and returns the outcome of its item. Concurrent equal operations each take another item.
   * @param {string} name @param {(l1: LocalL1 | TezosL1) => Promise<void>} send @param {number} waitMs
   * @param {(outcome: Outcome) => boolean} matches */
  async #enter(name, send, waitMs, matches) {
    const l1 = await this.#l1();
    checkPinned(this.#options);
    if (name === "deposit" && this.#options.tezos) {
      checkBridge(await this.inspectBridge(), this.#options);
      await checkWhitelist((await this.#recentInfo()).info.address, this.#options, this.#endpoints.timeoutMs);
    }
    const payer = name === "deposit" && (await l1.source());
    const source = payer && addressBytes(payer, "source");
    const info = await this.info();
    if (name === "deposit") {
      checkRefund(info, payer || undefined);
      checkHalt(info, this.#options);
      checkAnnouncements(info, this.#options);
    }
    const isOurs = async (/** @type {Outcome} */ item) => matches(item) && (!source || this.#isFrom(item, source, waitMs));
    const { positions, servers, preferred } = this.#endpoints;
    const search = new ItemSearch(bridgeOf(info), positions.of(servers[preferred].history).item, await this.#findNode()); // this sequencer may be behind
    const { first } = search;
    let isSent = false;
    this.#searches++;
    try {
      await search.noteEarlier();
      await send(l1);
      isSent = true;
      return await search.run((number, leftMs) => this.outcome(`item-${number}`, { waitMs: leftMs }),
        async (leftMs) => bridgeOf(await this.info({ waitMs: leftMs })), isOurs, this.#matched, waitMs);
    } catch (failure) {
      if (!isFailure(failure) || (!isSent && isUntaken(failure))) throw failure;
      const message = `${name}: sent to L1, and no outcome came; look at item-${first} and later items: ${failure.message}`;
      throw Object.assign(new Unsure(`item-${first}`, failure), { message });
    } finally {
      if (--this.#searches === 0) this.#matched.clear();
    }
  }
}

// A payment page for ../application.c. docs/build/dapp.md explains it step by step.

import { Rejected, Rollup, addressOf, wasApplied } from "dsn";
import { deposit, forgetDeposit, noteArrival, noteChain, showDeposit } from "./deposits.js";
import { onSubmit, showLocks, whileLocked } from "./form.js";
import { Problem, isOtherRollup, messageOf } from "./problems.js";
import { TezosWallet } from "./tezos_wallet.js";
import {
  clearActivity, find, fundsText, say, sayResult, showAccount, showAnnouncements, showBalance, showConnection, showOtherRollup,
  showOutcome, showPayout, showStatus, shorten,
} from "./view.js";
import { followWallet, keys, signerOf } from "./wallets.js";

/** @typedef {{ name: string, signer: import("dsn").Signer, address: string }} Account */

const OBSERVER = "http://127.0.0.1:64000";
const rollup = new Rollup(OBSERVER);
const FOREVER = { waitMs: Infinity };
const CHOSEN = "payments: the chosen account";
const DAMAGED = "The record of an earlier payment is damaged, and it may be this one. Have you checked the activity, and want to pay?";
const POLL_MS = 1000;
const tezosWallet = new TezosWallet(onTezosWalletChanged);
const proven = new Set(); // addresses that have given a valid signature

/** @type {Account} */
let account;
let choices = 0; // a slow choice of an account must not replace a later one
let following = new AbortController();

const pause = () => new Promise((done) => setTimeout(done, POLL_MS));
const newId = () => crypto.getRandomValues(new Uint32Array(4)).join("-");

/** @param {unknown} error */
function report(error) {
  if (!isOtherRollup(error)) return void say(messageOf(error), true);
  following.abort();
  showOtherRollup();
}

// ---- the account --------------------------------------------------------------------------------

/** @param {string} name tezos, tz1, tz2, tz3 or ethereum */
async function choose(name, message = "") {
  const choice = ++choices;
  const signer = name === "tezos" ? await tezosWallet.signer() : signerOf(name);
  followWallet(signer, onAccountsChanged);
  if (name === "ethereum") say("Waiting for the wallet…");
  const address = await addressOf(signer);
  const others = (await Promise.all(Object.values(keys).map(addressOf))).filter((other) => other !== address);
  if (choice !== choices) return;
  account = { name, signer, address };
  sessionStorage.setItem(CHOSEN, name);
  showAccount(name, address, others);
  showLocks(address);
  showDeposit(address);
  say(message);
  follow(address).catch(report);
  await whileLocked(address, () => resume(address));
}

/** @param {string[]} addresses none if the user has locked or disconnected the wallet */
function onAccountsChanged(addresses) {
  if (sessionStorage.getItem(CHOSEN) === "ethereum" && addresses.length > 0) choose("ethereum").catch(report);
}

/** @param {boolean} isConnected */
function onTezosWalletChanged(isConnected) {
  showConnection(isConnected);
  if (isConnected) choose("tezos").catch(report);
  else if (sessionStorage.getItem(CHOSEN) === "tezos") choose("tz1", "The wallet is disconnected. This is a throw-away key.").catch(report);
}

/** @param {string} address @returns {Promise<void>} */
async function follow(address) {
  following.abort();
  const { signal } = (following = new AbortController());
  const refreshBalance = coalesced(() => readBalance(address, signal).catch(report));
  clearActivity();
  const updates = await rollup.events({ account: address, after: 0, signal, onStatus: showStatus });
  refreshBalance();
  for await (const { outcome } of updates) {
    if (!outcome && find("#activity li")) return startAgain(address);
    if (outcome && outcome.status !== "duplicate") show(outcome);
    refreshBalance();
  }
}

/** The message about an earlier result may be wrong too.
 * @param {string} address */
function startAgain(address) {
  if (!find("fieldset").disabled) say("");
  return follow(address);
}

/** The calls that come while `read` runs make it run once more.
 * @param {() => Promise<void>} read */
function coalesced(read) {
  let calls = 0;
  return async () => {
    if (calls++ > 0) return;
    for (; calls > 0; calls--) {
      calls = 1;
      await read();
    }
  };
}

/** @param {string} address @param {AbortSignal} signal */
async function readBalance(address, signal) {
  /** @type {import("dsn").Table<{ account: string }, { balance: bigint }>} */
  const balances = rollup.table("balance");
  const optimistic = (await balances.get(address, FOREVER))?.value.balance ?? 0n;
  const final = (await balances.get(address, { final: true, after: 0, ...FOREVER }))?.value.balance ?? 0n;
  /** @type {import("dsn").Table<{ account: string, token: string }, { amount: bigint }>} */
  const holdings = rollup.table("token");
  const tokens = [];
  for await (const { key, value } of holdings.scan({ prefix: address, ...FOREVER })) tokens.push({ amount: value.amount, token: key.token });
  if (!signal.aborted) showBalance(optimistic, final, tokens);
}

/** @param {import("dsn").Outcome} outcome */
function show(outcome) {
  const row = showOutcome(outcome, account.address, OBSERVER);
  const [withdrawal] = outcome.withdrawals;
  showPayout(row, withdrawal ? "queued" : null);
  if (withdrawal && outcome.finality === "final") followWithdrawal(row, withdrawal);
  if (!outcome.deposit) return;
  noteArrival(outcome);
  showDeposit(account.address);
}

// ---- payments -----------------------------------------------------------------------------------

/** The user can switch the wallet's account at any time. A smart-contract wallet can receive a deposit, but never sign.
 * @param {Account} shown @param {boolean} isDeposit */
async function checkWallet({ signer, address }, isDeposit) {
  const needsProof = isDeposit && !proven.has(address);
  say(needsProof ? "Sign once, to prove that this account can spend a deposit…" : "Preparing…");
  const current = await (needsProof ? rollup.checkSigner(signer, FOREVER) : addressOf(signer));
  if (current !== address) throw new Problem(`Nothing was sent: the wallet is now at ${current}. Choose the wallet again to use that account.`);
  if (needsProof) proven.add(address);
}

/** @param {string} action */
const sayWaiting = (action) => say(`Signed: ${shorten(action)}. Waiting for the rollup; a reload is safe.`);

/** @param {Account} payer @param {string} action */
async function pay({ signer, address }, action) {
  const calls = await rollup.pendingCalls(FOREVER);
  for (const damaged of calls.filter((call) => call.last === "unreadable")) {
    if (!confirm(DAMAGED)) throw new Problem("Nothing was sent.");
    await rollup.forgetCall(damaged.id);
  }
  const id = calls.find((call) => call.sender === address && call.action === action && call.last !== "applied")?.id ?? newId();
  try {
    const outcome = await rollup.call(signer, action, { id, onSigned: () => sayWaiting(action), ...FOREVER });
    correctWhenFinal(id, action, outcome, sayResult(action, outcome));
  } catch (error) {
    if (!(error instanceof Rejected && error.transaction)) throw error;
    const isShown = say(messageOf(error), true);
    if (error.outcome.cause === "lifetime") return void (await rollup.forgetCall(id)); // a rewind has taken the time back
    rollup.callStatus(error.transaction, FOREVER).then(() => correctWhenFinal(id, action, null, isShown), report);
  }
}

/** Continues the calls that an earlier visit or another tab has left. One that was rejected waits for the user.
 * @param {string} address */
async function resume(address) {
  for (const { id, action, sender, last } of await rollup.pendingCalls(FOREVER)) {
    if (sender !== address || last === "rejected") continue;
    sayWaiting(action);
    try {
      const outcome = (await rollup.resumeCall(id, FOREVER))?.outcome;
      correctWhenFinal(id, action, outcome, sayResult(action, outcome));
    } catch (error) {
      report(error); // a call whose result the sequencer no longer has must not hold up the later ones
    }
  }
}

/** L1 can still change a result that is not final, and a refused call can still run.
 * @param {string} id @param {string} action @param {import("dsn").Outcome | null | undefined} told @param {() => boolean} isShown */
function correctWhenFinal(id, action, told, isShown) {
  const expected = !told ? "never" : wasApplied(told) ? "applied" : "failed";
  rollup.resumeCall(id, { final: true, ...FOREVER }).then((last) => {
    if (isShown() && last?.status !== expected) sayResult(action, last?.outcome);
  }, (error) => isShown() && report(error));
}

/** @param {import("./form.js").Order} order */
async function submit({ verb, amount, token, to }) {
  const payer = account;
  const funds = token ? `${amount} of ${token}` : fundsText({ amount });
  await checkWallet(payer, verb === "deposit");
  if (verb !== "deposit") return pay(payer, `${verb} ${funds} to ${to}`);
  say("Preparing…");
  await deposit(rollup, payer.address, amount, token || null).finally(() => showDeposit(account.address));
}

// ---- withdrawals --------------------------------------------------------------------------------

/** @typedef {import("dsn").Outcome["withdrawals"][0]} Withdrawal */

/** No request shows whether a credit was claimed, so only a claim from this row counts as paid.
 * @param {HTMLElement} row @param {Withdrawal} withdrawal */
async function followWithdrawal(row, withdrawal) {
  const button = find("button", row);
  button.onclick = async () => {
    button.disabled = true;
    await claim(withdrawal).then(() => showPayout(row, "paid"), report);
    button.disabled = false;
  };
  for (let status; row.isConnected && status !== "executed"; await pause()) {
    status = (await rollup.withdrawal(withdrawal.id).catch(() => null))?.status;
    if (status) showPayout(row, status);
  }
}

/** @param {Withdrawal} withdrawal */
async function claim({ id, amount, token, to }) {
  say("Waiting for Tezos to release the withdrawal…");
  try {
    await rollup.executeWithdrawal(id);
    await rollup.claim(to, token);
    say(`${fundsText({ amount, token })} paid to ${to} on Tezos.`);
  } catch (error) {
    if (!String(error).includes("no credit")) throw error;
    say(`An earlier claim has paid this withdrawal to ${to} on Tezos.`);
  }
}

// ---- the start ----------------------------------------------------------------------------------

for (const name of ["tezos", "tz1", "tz2", "tz3", "ethereum"]) {
  find(`[data-wallet=${name}]`).onclick = () => choose(name).catch(report);
}
find("#copy").onclick = async () => {
  if (!account) return;
  find("#copy").textContent = await navigator.clipboard.writeText(account.address).then(() => "Copied", () => "Not copied");
  await pause();
  find("#copy").textContent = "Copy";
};
find("#copy").hidden = !navigator.clipboard; // a browser gives it only to pages from this machine or over TLS
find("#connect").onclick = () => tezosWallet.connect().catch(report);
find("#disconnect").onclick = () => tezosWallet.disconnect().catch(report);
find("#unsent").onclick = () => {
  forgetDeposit(account.address);
  showDeposit(account.address);
  say("");
};
find("#reload").onclick = () => location.reload();
onSubmit((order) => whileLocked(account.address, () => submit(order)), report);
const readInfo = () => rollup.info().then((info) => {
  showAnnouncements(info);
  noteChain(info);
  if (account) showDeposit(account.address);
}, () => {}); // the stream reports an outage
readInfo();
setInterval(readInfo, 10_000);
tezosWallet.reconnect().then((isConnected) => {
  showConnection(isConnected);
  if (choices === 0) return choose(sessionStorage.getItem(CHOSEN) ?? (isConnected ? "tezos" : "tz1"));
}).catch(report);

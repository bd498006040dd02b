// A payment page for ../application.c. docs/build/dapp.md explains it step by step.

import { DsnError, Rejected, Rollup, Unsure, addressOf, wasApplied, wasDeclined } from "dsn";
import { TezosWallet } from "./tezos_wallet.js";
import {
  find, fundsText, hexOf, say, showAccount, showAnnouncements, showBalance, showConnection, showOutcome, showPayout, unitsOf,
} from "./view.js";
import { followWallet, keys, signerOf } from "./wallets.js";

const OBSERVER = "http://127.0.0.1:64000";
const rollup = new Rollup(OBSERVER);
const tezosWallet = new TezosWallet(onTezosWalletChanged);

/** @type {{ name: string, signer: import("dsn").Signer, address: string, updates: import("dsn").Stream }} */
let account;
let choices = 0; // a slow choice of an account must not replace a later one
const RETRY = "It may still be applied. Retrying here with the same values cannot pay twice.";
const POLL_MS = 1000;
const claimed = new Set();
const proven = new Set(); // addresses that have given a valid signature

const pause = () => new Promise((done) => setTimeout(done, POLL_MS));

/** @param {string} name tezos, tz1, tz2, tz3 or ethereum @param {string} message
 * @returns {Promise<void>} */
async function choose(name, message = "") {
  const choice = ++choices;
  const signer = name === "tezos" ? await tezosWallet.signer() : signerOf(name);
  followWallet(signer, onAccountsChanged);
  const address = await addressOf(signer);
  const others = (await Promise.all(Object.values(keys).map(addressOf))).filter((other) => other !== address);
  const updates = await rollup.events({ account: address, after: 0 });
  if (choice !== choices) return updates.close();
  account?.updates.close();
  account = { name, signer, address, updates };
  showAccount(name, address, others);
  say(message);
  await readBalance(address).catch(report);
  for await (const { outcome } of updates) {
    if (!outcome && find("#activity").hasChildNodes()) return choose(name);
    if (outcome && outcome.status !== "duplicate") show(outcome);
    await readBalance(address).catch(report);
  }
}

/** @param {string[]} addresses none if the user has locked or disconnected the wallet */
function onAccountsChanged(addresses) {
  if (account?.name === "ethereum" && addresses.length > 0) choose("ethereum").catch(report);
}

/** @param {boolean} isConnected */
function onTezosWalletChanged(isConnected) {
  showConnection(isConnected);
  if (isConnected) choose("tezos").catch(report);
  else if (!account || account.name === "tezos") choose("tz1", "The wallet is disconnected. This is a throw-away key.").catch(report);
}

/** @param {string} address */
async function readBalance(address) {
  /** @type {import("dsn").Table<{ account: string }, { balance: bigint }>} */
  const balances = rollup.table("balance");
  const optimistic = (await balances.get(address))?.value.balance ?? 0n;
  const final = (await balances.get(address, { final: true, after: 0 }))?.value.balance ?? 0n;
  /** @type {import("dsn").Table<{ account: string, token: string }, { amount: bigint }>} */
  const holdings = rollup.table("token");
  const tokens = [];
  for await (const { key, value } of holdings.scan({ prefix: address })) tokens.push({ amount: value.amount, token: key.token });
  if (address === account.address) showBalance(optimistic, final, tokens);
}

/** @param {import("dsn").Outcome} outcome */
function show(outcome) {
  const row = showOutcome(outcome, account.address, OBSERVER);
  const [withdrawal] = outcome.withdrawals;
  const button = find("button", row);
  button.hidden = !withdrawal || outcome.finality !== "final" || claimed.has(withdrawal.id);
  button.onclick = () => claim(withdrawal).then(() => (button.hidden = true), report);
  showPayout(row, withdrawal ? "queued" : null);
  if (withdrawal && outcome.finality === "final") followWithdrawal(row, withdrawal.id);
}

/** No request shows whether a credit was claimed, so only this page's own claim counts as paid.
 * @param {HTMLElement} row @param {string} id */
async function followWithdrawal(row, id) {
  /** @type {import("dsn").Withdrawal["status"]} */
  let status = "queued";
  for (; row.isConnected && !claimed.has(id); await pause()) {
    if (status !== "executed") status = (await rollup.withdrawal(id).catch(() => null))?.status ?? status;
    showPayout(row, status);
  }
  if (claimed.has(id)) showPayout(row, "paid");
}

/** The user can switch the wallet's account at any time. A smart-contract wallet can receive a deposit, but never sign.
 * @param {typeof account} shown @param {boolean} isDeposit */
async function checkWallet({ signer, address }, isDeposit) {
  const needsProof = isDeposit && !proven.has(address);
  if (needsProof) say("Sign once, to prove that this account can spend a deposit…");
  const current = await (needsProof ? rollup.checkSigner(signer) : addressOf(signer));
  if (current !== address) throw new Error(`Nothing was sent: the wallet is now at ${current}. Choose the wallet again to use that account.`);
  if (needsProof) proven.add(address);
}

/** An action that was not applied is signed again only when its earlier call cannot be applied any more.
 * @param {import("dsn").Signer} signer @param {string} address @param {string} action */
async function call(signer, address, action) {
  const key = `${address} ${action}`;
  const earlier = sessionStorage.getItem(key);
  const mustResend = earlier && !(await rollup.callStatus(earlier, { waitMs: 0 })).maySignAgain;
  const transaction = mustResend ? earlier : hexOf(await rollup.sign(signer, action));
  sessionStorage.setItem(key, transaction);
  const outcome = await rollup.send(transaction);
  if (wasApplied(outcome)) sessionStorage.removeItem(key);
  return { outcome, transaction };
}

/** @param {import("dsn").Outcome} outcome */
function sayOutcome(outcome, advice = "") {
  return wasApplied(outcome) ? say(`Applied in pre-block ${outcome.preblock}.`) : say(`Failed: ${outcome.reason ?? outcome.cause}.${advice}`, true);
}

/** Replaces the message about a call when its status is final, unless another message has replaced it already.
 * @param {string | Uint8Array} transaction @param {() => boolean} isShown */
async function sayWhenFinal(transaction, isShown) {
  while (isShown()) {
    const answer = await rollup.callStatus(transaction, { waitMs: 0 }).catch(() => null);
    if (isShown() && answer?.status === "never") say("The call has expired, and was never applied.", true);
    else if (isShown() && answer?.outcome?.finality === "final") sayOutcome(answer.outcome);
    await pause();
  }
}

/** @param {string} verb pay, withdraw or deposit @param {string} amount @param {string} token or "" for tez @param {string} to */
async function submit(verb, amount, token, to) {
  const units = unitsOf(amount, token);
  const { signer, address } = account;
  if (verb !== "deposit" && !to) throw new Error(`Enter the address to ${verb} to.`);
  await checkWallet(account, verb === "deposit");
  say(verb === "deposit" ? "Waiting for the deposit to be final on Tezos…" : "Signing…");
  if (verb === "deposit") {
    sayOutcome(await (token ? rollup.depositToken(address, token, units) : rollup.deposit(address, units)));
    return;
  }
  const { outcome, transaction } = await call(signer, address, `${verb} ${amount} ${token ? `of ${token}` : "tez"} to ${to}`);
  if (outcome.finality === "final") sayOutcome(outcome);
  else sayWhenFinal(transaction, sayOutcome(outcome, ` ${RETRY}`));
}

/** @param {{ id: string, amount: string, token: string | null, to: string }} withdrawal */
async function claim({ id, amount, token, to }) {
  say("Waiting for Tezos to release the withdrawal…");
  try {
    await rollup.executeWithdrawal(id);
    await rollup.claim(to, token);
  } catch (error) {
    if (!String(error).includes("no credit")) throw error; // else an earlier claim has paid this withdrawal
  }
  claimed.add(id);
  say(`${fundsText({ amount, token })} paid to ${to} on Tezos.`);
}

/** @param {Error} error */
function report(error) {
  if (wasDeclined(error)) say("You declined in the wallet. Nothing was sent.", true);
  else if (error instanceof DsnError && error.transaction) {
    const cause = error instanceof Rejected ? `The call was not ordered: ${error.outcome.reason}` : error.message;
    sayWhenFinal(error.transaction, say(`${error instanceof Unsure ? "No answer came" : cause}. ${RETRY}`, true));
  } else say(error instanceof Unsure ? "No answer came. It may still be applied, so watch the activity before you repeat it." : error.message, true);
}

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
find("form").onsubmit = (event) => {
  event.preventDefault();
  if (!account) return;
  const button = /** @type {HTMLButtonElement} */ (event.submitter);
  button.disabled = true; // a second click would be a second payment
  const [amount, token, to] = ["#amount", "#token", "#to"].map((field) => find(field).value.trim());
  submit(button.value, amount, token, to).catch(report).finally(() => (button.disabled = false));
};
const readAnnouncements = () => rollup.info().then(showAnnouncements, () => {}); // the other requests report an outage
readAnnouncements();
setInterval(readAnnouncements, 10_000);
say("Connecting. The rollup starts with `make run` in examples/payments.");
tezosWallet.reconnect().then((isConnected) => (isConnected ? undefined : choose("tz1"))).catch(report);

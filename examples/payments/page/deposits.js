// A deposit is an operation on Tezos. It has no id, so a repeated one pays twice. The page therefore stores each deposit before it
// is sent, and takes no other for that account until it has arrived, or the user says that it was not sent.

import { DsnError, Unsure, wasDeclined } from "dsn";
import { Problem } from "./problems.js";
import { fundsText, say, sayResult, showAwaitedDeposit } from "./view.js";

/** It will become an item above `after`.
 * @typedef {{ chain: string, after: number, amount: string, token: string | null }} Awaited */

const running = new Set(); // addresses
let chain = "";

/** @param {string} address */
const keyOf = (address) => `payments: the deposit to ${address.toLowerCase()}`;

/** @param {import("dsn").Info} info */
export function noteChain({ address, rewinds = 0 }) {
  chain = `${address} ${rewinds}`;
}

/** @param {string} address @returns {Awaited | null} */
const awaitedDeposit = (address) => JSON.parse(localStorage.getItem(keyOf(address)) ?? "null");

/** @param {string} address */
export const forgetDeposit = (address) => localStorage.removeItem(keyOf(address));

/** A wallet's other errors can come after it has sent the operation.
 * @param {unknown} error */
const hadNoEffect = (error) => wasDeclined(error) || error instanceof TypeError || (error instanceof DsnError && !(error instanceof Unsure));

/** @param {import("dsn").Rollup} rollup @param {string} address @param {bigint} amount @param {string | null} token */
export async function deposit(rollup, address, amount, token) {
  const forever = { waitMs: Infinity };
  const info = await rollup.info(forever);
  noteChain(info);
  if (awaitedDeposit(address)?.chain === chain) throw new Problem("Nothing was sent: your earlier deposit has not arrived yet.");
  const after = Math.max(info.bridge?.final_items ?? 0, info.bridge?.applied ?? 0);
  localStorage.setItem(keyOf(address), JSON.stringify({ chain, after, amount: String(amount), token }));
  const isWaiting = say("Waiting for the deposit to be final on Tezos…");
  running.add(address);
  try {
    const outcome = await (token ? rollup.depositToken(address, token, amount, forever) : rollup.deposit(address, amount, forever));
    if (!noteArrival(outcome) && isWaiting()) sayResult(`deposit ${fundsText({ amount, token })}`, outcome);
  } catch (error) {
    if (hadNoEffect(error)) forgetDeposit(address);
    if (hadNoEffect(error) || isWaiting()) throw error; // else the stream may have brought the result already
  } finally {
    running.delete(address);
  }
}

/** True if this is the outcome of a stored deposit. It then says the result.
 * @param {import("dsn").Outcome} outcome */
export function noteArrival(outcome) {
  const { deposit: made, item } = outcome;
  const awaited = made && awaitedDeposit(made.receiver);
  if (!awaited || Number(item) <= awaited.after || made.amount !== awaited.amount || (made.token ?? null) !== awaited.token) return false;
  forgetDeposit(made.receiver);
  sayResult(`deposit ${fundsText(made)}`, outcome);
  return true;
}

/** Shows the stored deposit, unless this page still waits for it in `deposit`, or it was for another network or before a rewind.
 * @param {string} address */
export function showDeposit(address) {
  const awaited = awaitedDeposit(address);
  showAwaitedDeposit(running.has(address) || (chain && awaited?.chain !== chain) ? null : awaited);
}

// The form. It refuses what could only fail, because a failed call costs a fee. It is locked while its account waits for a result.

import { addressBytes, tokenBytes } from "dsn";
import { Problem, expectationOf } from "./problems.js";
import { find } from "./view.js";

/** @typedef {{ verb: string, amount: bigint, token: string, to: string }} Order `token` is empty for mutez. */

const TEZ = 1_000_000n;
const MUTEZ_MAX = BigInt(Number.MAX_SAFE_INTEGER);
const TOKENS_MAX = 2n ** 120n - 1n;

/** @type {Map<string, number>} For each address, how many results it waits for. */
const locks = new Map();
let shown = "";

/** @param {string} address of the page's account */
export function showLocks(address) {
  shown = address;
  find("fieldset").disabled = (locks.get(address) ?? 0) > 0;
}

/** @param {string} address @param {() => Promise<void>} work */
export async function whileLocked(address, work) {
  /** @param {number} change */
  const count = (change) => {
    locks.set(address, (locks.get(address) ?? 0) + change);
    showLocks(shown);
  };
  count(1);
  await work().finally(() => count(-1));
}

/** @param {string} verb @param {string} text with at most six decimals @param {string} token */
function readAmount(verb, text, token) {
  const [whole, fraction = ""] = text.split(".");
  if (token && fraction) throw new Problem("A token's amount is a whole number of its smallest unit.");
  const amount = BigInt(token ? whole : whole + fraction.padEnd(6, "0"));
  if (!token && verb !== "pay" && amount < TEZ) throw new Problem(`The least that you can ${verb} is 1 tez.`);
  if (amount === 0n) throw new Problem("Enter an amount above 0.");
  if (amount > (token ? TOKENS_MAX : MUTEZ_MAX)) throw new Problem("That amount is too large.");
  return amount;
}

/** @param {string} name @param {() => unknown} read */
function check(name, read) {
  try {
    read();
  } catch (error) {
    throw new Problem(`Check the ${name}: ${expectationOf(error)}.`);
  }
}

/** @param {string} verb pay, withdraw or deposit @returns {Order} */
function readOrder(verb) {
  const [amount, token, to] = ["#amount", "#token", "#to"].map((field) => find(field).value.trim());
  if (token) check("token", () => tokenBytes(token));
  if (verb !== "deposit" && !to) throw new Problem(`Enter the address to ${verb} to.`);
  if (verb !== "deposit") check("receiver", () => addressBytes(to));
  return { verb, amount: readAmount(verb, amount, token), token, to };
}

/** @param {(order: Order) => Promise<void>} submit @param {(error: unknown) => void} report */
export function onSubmit(submit, report) {
  find("form div").onclick = ({ detail: clicks }) => clicks < 2; // a result can come between the two clicks of a double click
  find("form").onsubmit = async (event) => {
    event.preventDefault();
    try {
      await submit(readOrder(/** @type {HTMLButtonElement} */ (event.submitter).value));
    } catch (error) {
      report(error);
    }
  };
}

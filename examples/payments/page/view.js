// Puts values on the page. Reasons and events come from the rollup, so they go in as text and never as HTML.

import { wasApplied } from "dsn";

/** @param {string} selector @param {ParentNode} parent */
export const find = (selector, parent = document) => /** @type {HTMLInputElement} */ (parent.querySelector(selector));

/** @param {bigint | string} mutez */
export const tez = (mutez) => `${String(mutez).padStart(7, "0").replace(/\d{6}$/, ".$&").replace(/\.?0*$/, "")} tez`;

/** @param {{ amount?: bigint | string, token?: string | null }} funds in mutez, or in the token's smallest unit */
export const fundsText = ({ amount = 0n, token }) => (token ? shorten(`${amount} of ${token}`) : tez(amount));

/** @param {string} text */
export const shorten = (text) => text.replace(/\b(tz\d|KT1|0x|ticket:)(\w{4})\w{25,}(\w{4})\b/g, "$1$2…$3");

let messages = 0;

/** Returns a function that tells whether this is still the page's message.
 * @param {string} text */
export function say(text, isProblem = false) {
  const number = ++messages;
  find("#message").textContent = text;
  find("#message").className = isProblem ? "problem" : "soft";
  return () => number === messages;
}

/** After a success it empties the amount, so that only a new entry pays again. Returns what `say` does.
 * @param {string} action @param {import("dsn").Outcome | null} [outcome] none if the call has expired */
export function sayResult(action, outcome) {
  const named = shorten(action);
  if (!outcome) return say(`Expired, and never applied: ${named}.`, true);
  if (!wasApplied(outcome)) return say(`Failed: ${outcome.reason ?? outcome.cause} (${named}).`, true);
  find("#amount").value = "";
  return say(`Applied in pre-block ${outcome.preblock}: ${named}.`);
}

/** @param {string} status of the stream */
export function showStatus(status) {
  find("#offline").hidden = status !== "offline";
}

/** @param {{ amount: string, token: string | null } | null} funds */
export function showAwaitedDeposit(funds) {
  find("#awaited").hidden = !funds;
  find("#awaited span").textContent = funds && fundsText(funds);
}

export function showOtherRollup() {
  find("#other").hidden = false;
  find("main").hidden = true;
}

export function clearActivity() {
  find("#balance").textContent = "–";
  find("#final").textContent = "Connecting…";
  find("#tokens").hidden = true;
  find("#activity").replaceChildren();
}

/** @param {string} name @param {string} address @param {string[]} others */
export function showAccount(name, address, others) {
  for (const button of document.querySelectorAll("nav button")) {
    button.ariaPressed = String(button.matches(`[data-wallet=${name}]`));
  }
  find("#address").textContent = address;
  find("#accounts").replaceChildren(...others.map((other) => new Option("A throw-away key of this page", other)));
}

/** @param {boolean} isConnected to a Tezos wallet */
export function showConnection(isConnected) {
  find("#connect").textContent = isConnected ? "Change account" : "Connect wallet";
  find("#connect").className = isConnected ? "" : "primary";
  find("#disconnect").hidden = find("[data-wallet=tezos]").hidden = !isConnected;
}

/** @param {import("dsn").Info} info */
export function showAnnouncements({ announcements, halt }) {
  const lines = (announcements ?? []).map(({ kind, state, seconds_left }) =>
    `The committee has announced ${kind === "kernel" ? "a new kernel" : "new settings"}, which could take all funds. ` +
    (state === "notice"
      ? `If you do not trust it, your withdrawal must be final by ${new Date(Date.now() + 1000 * seconds_left).toLocaleString()}.`
      : "Its notice has ended, so new deposits and withdrawals depend on it."));
  if (halt) lines.unshift("The rollup is halted, and runs no payment. Do not deposit.");
  find("#announced").textContent = lines.join("\n");
  find("#announced").hidden = lines.length === 0;
}

/** @param {bigint} optimistic @param {bigint} final @param {{ amount: bigint, token: string }[]} tokens */
export function showBalance(optimistic, final, tokens) {
  find("#tokens").textContent = tokens.map(fundsText).join("\n");
  find("#tokens").hidden = tokens.length === 0;
  find("#balance").textContent = tez(optimistic);
  find("#final").textContent = `Final balance: ${tez(final)}`;
}

/** @param {import("dsn").Outcome} outcome @param {string} address */
function titleOf({ id, sender, action, deposit, events }, address) {
  const payment = events.find(({ name }) => name === "payment");
  if (deposit) return `deposit ${fundsText(deposit)}`;
  if (payment && sender !== address) return `receive ${fundsText(payment.fields)} from ${sender}`;
  return action ?? id;
}

/** @param {import("dsn").Outcome["events"][0]} event */
function eventText({ name, fields }) {
  const { amount, token, fee, ...parties } = fields;
  const parts = [...Object.entries(parties).map((field) => field.join(" ")), amount && `amount ${fundsText({ amount, token })}`, fee && `fee ${tez(fee)}`];
  return `${name}: ${parts.filter(Boolean).join(", ")}`;
}

/** Adds the outcome's row, or updates it. Returns the row.
 * @param {import("dsn").Outcome} outcome @param {string} address of the page's account @param {string} explorer its URL */
export function showOutcome(outcome, address, explorer) {
  const { id, kind, sender, status, reason, cause, finality, fee, events } = outcome;
  if (!document.getElementById(id)) {
    find("#activity").prepend(/** @type {HTMLTemplateElement} */ (document.getElementById("row")).content.cloneNode(true));
    find("#activity li").id = id;
  }
  const row = find(`#${CSS.escape(id)}`);
  const result = status === "applied" ? "Applied" : `Failed: ${reason ?? cause}`;
  row.className = status;
  find(".title", row).textContent = shorten(titleOf(outcome, address));
  find(".title", row).setAttribute("href", `${explorer}/#/${kind === "transaction" ? "tx" : "outcome"}/${id}`);
  find(".result", row).textContent = sender === address ? `${result} · fee ${tez(fee)}` : result;
  find(".events", row).textContent = shorten(events.map(eventText).join("\n"));
  find(".finality", row).textContent = finality;
  find(".finality", row).className = `finality ${finality}`;
  return row;
}

const PAYOUTS = {
  queued: "The withdrawal is queued in the rollup.",
  sent: "The withdrawal was sent to Tezos.",
  pending: "The withdrawal is pending until Tezos cements it.",
  executable: "The withdrawal is executable on Tezos.",
  expired: "The withdrawal has expired, and must be sent again.",
  executed: "The withdrawal is executed. Claim it, unless somebody already has.",
  paid: "The withdrawal is paid.",
};

/** A row that is paid stays so.
 * @param {HTMLElement} row @param {keyof PAYOUTS | null} status null without a withdrawal */
export function showPayout(row, status) {
  if (row.dataset.payout === "paid") return;
  row.dataset.payout = status ?? "";
  find("button", row).hidden = status !== "executable" && status !== "executed";
  find(".payout", row).textContent = status && PAYOUTS[status];
  find(".payout", row).hidden = !status;
}

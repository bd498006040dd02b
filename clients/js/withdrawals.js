// Finds a withdrawal and its outbox message in the rollup's storage. docs/rollup/storage.md has the paths.

import { addressText } from "./address.js";
import { textArgument } from "./arguments.js";
import { DsnError } from "./errors.js";

const MESSAGE_WITHDRAWALS_MAX = 16;
const WITHDRAWAL_BYTES = 30;
const MESSAGE_BYTES = 12;

/** @typedef {(path: string, final: boolean) => Promise<Uint8Array | null>} Read */

/** @param {Uint8Array} bytes */
export const viewOf = (bytes) => new DataView(bytes.buffer, bytes.byteOffset, bytes.length);

/** A message is stored with its first withdrawal. Null if this withdrawal is in no message yet.
 * @param {number} number @param {Read} read */
async function findMessage(number, read) {
  for (let first = number; first > Math.max(number - MESSAGE_WITHDRAWALS_MAX, 0); first--) {
    const bytes = await read(`/withdrawals/${first}/message`, true);
    if (bytes?.length !== MESSAGE_BYTES) continue;
    const [count, outboxLevel, messageIndex] = [0, 4, 8].map((offset) => viewOf(bytes).getUint32(offset, true));
    return number < first + count ? { first, outboxLevel, messageIndex } : null;
  }
  return null;
}

/** @param {string} id @param {Read} read @param {import("./l1.js").RollupNode | null} node
 * @returns {Promise<import("./index.js").Withdrawal>} */
export async function readWithdrawal(id, read, node) {
  const number = Number(textArgument("id", id, /^withdrawal-[1-9]\d{0,14}$/, "withdrawal-N").slice("withdrawal-".length));
  const settled = await read(`/withdrawals/${number}`, true);
  const bytes = settled ?? (await read(`/withdrawals/${number}`, false));
  if (bytes?.length !== WITHDRAWAL_BYTES) throw new DsnError(`${id}: the rollup has no such withdrawal`);
  const withdrawal = { id, amount: String(viewOf(bytes).getBigUint64(22, true)), to: addressText(bytes.slice(0, 22)) };

  const found = settled && (await findMessage(number, read));
  if (!found) return { ...withdrawal, status: "queued", message: null };
  const { first, ...message } = found;
  const isPaid = (await read(`/withdrawals/${first}/paid`, true)) !== null;
  return { ...withdrawal, status: isPaid ? "executed" : ((await node?.statusOf(message)) ?? "sent"), message };
}

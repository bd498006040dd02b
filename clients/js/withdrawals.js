// Finds a withdrawal and its outbox message in the rollup's storage. docs/spec/kernel.md#durable-storage has the paths.

import { addressOrHex } from "./address.js";
import { textArgument } from "./arguments.js";
import { DsnError } from "./errors.js";
import { TOKEN_BYTES, numberOf, tokenText } from "./tokens.js";

const MESSAGE_WITHDRAWALS_MAX = 16;
const ADDRESS_BYTES = 22;
const TEZ_BYTES = ADDRESS_BYTES + 8; // a token's withdrawal continues with the token and its amount
const AMOUNT_BYTES = 16;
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

/** A call that failed leaves its withdrawals behind, with numbers above the count.
 * @param {number} number @param {Read} read @param {boolean} final */
async function stored(number, read, final) {
  const count = numberOf((await read("/state/withdrawals", final)) ?? new Uint8Array());
  return number <= count ? read(`/withdrawals/${number}`, final) : null;
}

/** @param {string} id @param {Read} read @param {import("./l1.js").RollupNode | null} node
 * @returns {Promise<import("./index.js").Withdrawal>} */
export async function readWithdrawal(id, read, node) {
  const number = Number(textArgument("id", id, /^withdrawal-[1-9]\d{0,14}$/, "withdrawal-N").slice("withdrawal-".length));
  const settled = await stored(number, read, true);
  const bytes = settled ?? (await stored(number, read, false));
  const isToken = bytes?.length === TEZ_BYTES + TOKEN_BYTES + AMOUNT_BYTES;
  if (!isToken && bytes?.length !== TEZ_BYTES) throw new DsnError(`${id}: the rollup has no such withdrawal`);
  const withdrawal = { id, amount: String(numberOf(bytes.slice(isToken ? -AMOUNT_BYTES : ADDRESS_BYTES).reverse())),
    token: isToken ? tokenText(bytes.slice(TEZ_BYTES, -AMOUNT_BYTES)) : null, to: addressOrHex(bytes.slice(0, ADDRESS_BYTES)) };

  const found = settled && (await findMessage(number, read));
  if (!found) return { ...withdrawal, status: "queued", message: null };
  const { first, ...message } = found;
  const isPaid = (await read(`/withdrawals/${first}/paid`, true)) !== null;
  return { ...withdrawal, status: isPaid ? "executed" : ((await node?.statusOf(message)) ?? "sent"), message };
}

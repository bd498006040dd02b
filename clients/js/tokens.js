// FA2 tokens and tickets, as text and as their 41 bytes in a rollup's state. docs/build/bridge.md#tokens.

import { blake2b } from "@noble/hashes/blake2.js";
import { bytesToHex, hexToBytes } from "@noble/hashes/utils.js";
import { addressText, readBase58 } from "./address.js";
import { badArgument, bytesArgument, checkOptions, integerArgument } from "./arguments.js";

/** @typedef {import("./index.js").Ticket} Ticket */

export const TOKEN_BYTES = 41;
export const AMOUNT_MAX = 2n ** 120n - 1n; // also of an FA2 token_id
const TICKET_ID_MAX = 2n ** 256n - 1n;
const CONTRACT_PREFIX = "025a79";
const [FA2, TICKET] = ["00", "01"];
const TICKET_TYPE = { prim: "pair", args: [{ prim: "nat" }, { prim: "option", args: [{ prim: "bytes" }] }] };

/** Big-endian.
 * @param {Uint8Array} bytes */
export const numberOf = (bytes) => BigInt(`0x0${bytesToHex(bytes)}`);

/** @param {string} token @param {string} name of the argument */
export function tokenBytes(token, name = "token") {
  const [, address, id, hash] = (typeof token === "string" && token.match(/^(\w+):(?:(0|[1-9]\d{0,36})|ticket:([0-9a-f]{40}))$/)) || [];
  const contract = readBase58(address, CONTRACT_PREFIX, 20);
  if (!contract || BigInt(id ?? 0) > AMOUNT_MAX) throw badArgument(name, "KT1...:ID with an id below 2^120, or KT1...:ticket:HEX", token);
  return hexToBytes((hash ? TICKET : FA2) + bytesToHex(contract) + (hash ?? BigInt(id).toString(16).padStart(40, "0")));
}

/** @param {Uint8Array} bytes */
export function tokenText(bytes) {
  const hex = bytesToHex(bytes);
  const id = bytes.slice(21);
  const isValid = bytes.length === TOKEN_BYTES && (hex.startsWith(TICKET) || (hex.startsWith(FA2) && numberOf(id) <= AMOUNT_MAX));
  if (!isValid) throw badArgument("bytes", `the ${TOKEN_BYTES} bytes of a token`, hex);
  const contract = addressText(Uint8Array.of(1, ...bytes.slice(1, 21), 0));
  return hex.startsWith(TICKET) ? `${contract}:ticket:${bytesToHex(id)}` : `${contract}:${numberOf(id)}`;
}

/** @param {string} contract @param {bigint | number} tokenId */
export const fa2Token = (contract, tokenId) => tokenText(tokenBytes(`${contract}:${integerArgument("tokenId", tokenId, 0n, AMOUNT_MAX)}`));

/** @param {Ticket} ticket */
function readTicket(ticket) {
  if (!readBase58(ticket?.ticketer, CONTRACT_PREFIX, 20)) throw badArgument("ticketer", "a KT1 address", ticket?.ticketer);
  const { ticketer, tokenId, metadata = null } = checkOptions(ticket, ["ticketer", "tokenId", "metadata"]);
  const hex = metadata === null ? null : bytesToHex(bytesArgument("metadata", metadata));
  return { ticketer, id: integerArgument("tokenId", tokenId, 0n, TICKET_ID_MAX), hex };
}

/** In hex, as Micheline encodes an integer that is not negative: six bits, then seven in each further byte.
 * @param {bigint} number */
function packedNumber(number) {
  const groups = [Number(number & 0x3fn)];
  for (let rest = number >> 6n; rest > 0n; rest >>= 7n) groups.push(Number(rest & 0x7fn));
  return bytesToHex(Uint8Array.from(groups, (group, i) => (i < groups.length - 1 ? group | 0x80 : group)));
}

/** @param {Ticket} ticket */
export function ticketToken(ticket) {
  const { ticketer, id, hex } = readTicket(ticket);
  const option = hex === null ? "0306" : `05090a${(hex.length / 2).toString(16).padStart(8, "0")}${hex}`;
  const digest = blake2b(hexToBytes(`05070700${packedNumber(id)}${option}`), { dkLen: 32 });
  return `${ticketer}:ticket:${bytesToHex(digest.slice(0, 20))}`;
}

/** What Taquito's `transferTicket` takes, without the destination. The amount is text, because a number would lose digits.
 * @param {Ticket} ticket @param {bigint} amount */
export function ticketTransfer(ticket, amount) {
  const { ticketer, id, hex } = readTicket(ticket);
  const option = hex === null ? { prim: "None" } : { prim: "Some", args: [{ bytes: hex }] };
  return { ticketContents: { prim: "Pair", args: [{ int: String(id) }, option] }, ticketTy: TICKET_TYPE, ticketTicketer: ticketer,
    ticketAmount: String(amount) };
}

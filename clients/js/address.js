// Accounts as text and as their 22 bytes in a rollup's state. docs/rollup/calls.md.

import { sha256 } from "@noble/hashes/sha2.js";
import { bytesToHex, hexToBytes } from "@noble/hashes/utils.js";
import { createBase58check } from "@scure/base";
import { badArgument } from "./arguments.js";

const BASE58_LENGTH_MAX = 200; // decoding takes quadratic time
const ETHEREUM_TAG = "ff00";

/** In hex: the base58 prefix of tz1 to tz5 and KT1, and what surrounds the hash in the 22 bytes. */
const TEZOS_FORMS = [
  ["06a19f", "0000", ""],
  ["06a1a1", "0001", ""],
  ["06a1a4", "0002", ""],
  ["06a1a6", "0003", ""],
  ["06a1a9", "0004", ""],
  ["025a79", "01", "00"],
];

const base58 = createBase58check(sha256);

/** Null unless `text` holds `size` bytes after this prefix, which is hex.
 * @param {unknown} text @param {string} prefix @param {number} size */
export function readBase58(text, prefix, size) {
  if (typeof text !== "string" || text.length > BASE58_LENGTH_MAX) return null;
  try {
    const bytes = base58.decode(text);
    return bytesToHex(bytes.slice(0, -size)) === prefix ? bytes.slice(-size) : null;
  } catch {
    return null;
  }
}

/** @param {string} address @param {string} name of the argument */
export function addressBytes(address, name = "address") {
  if (typeof address === "string" && /^0x[0-9a-fA-F]{40}$/.test(address)) return hexToBytes(ETHEREUM_TAG + address.slice(2));
  for (const [prefix, before, after] of TEZOS_FORMS) {
    const hash = readBase58(address, prefix, 20);
    if (hash) return hexToBytes(before + bytesToHex(hash) + after);
  }
  throw badArgument(name, "a valid tz, KT1 or 0x address", address);
}

/** An Ethereum address is in lower case, as in outcomes.
 * @param {Uint8Array} bytes */
export function addressText(bytes) {
  const hex = bytesToHex(bytes);
  if (hex.startsWith(ETHEREUM_TAG)) return `0x${hex.slice(ETHEREUM_TAG.length)}`;
  const form = TEZOS_FORMS.find(([, before]) => hex.startsWith(before));
  if (!form) throw new Error(`${hex} is no address`);
  return base58.encode(hexToBytes(form[0] + hex.slice(form[1].length, form[1].length + 40)));
}

// Accounts as text and as their 22 bytes in a rollup's state. docs/spec/formats.md#wallet-calls.

import { sha256 } from "@noble/hashes/sha2.js";
import { keccak_256 } from "@noble/hashes/sha3.js";
import { bytesToHex, concatBytes, hexToBytes, utf8ToBytes } from "@noble/hashes/utils.js";
import { createBase58check } from "@scure/base";
import { badArgument } from "./arguments.js";

const BASE58_LENGTH_MAX = 200; // decoding takes quadratic time
const ETHEREUM_TAG = "ff00";
const ETHEREUM_FORM = /^0x[0-9a-fA-F]{40}$/;

/** In hex: the base58 prefix of tz1 to tz5, tz7, tza and KT1, and what surrounds the hash in the 22 bytes. */
const TEZOS_FORMS = [
  ["06a19f", "0000", ""],
  ["06a1a1", "0001", ""],
  ["06a1a4", "0002", ""],
  ["06a1a6", "0003", ""],
  ["06a1a9", "0004", ""],
  ["06a1ae", "0007", ""],
  ["06a1f1", "00ff", ""],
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

/** @param {string} prefix in hex @param {Uint8Array} payload */
export const writeBase58 = (prefix, payload) => base58.encode(concatBytes(hexToBytes(prefix), payload));

/** Digits of one case have no checksum; mixed case has that of EIP-55.
 * @param {string} digits */
function hasValidCase(digits) {
  const lower = digits.toLowerCase();
  if (digits === lower || digits === digits.toUpperCase()) return true;
  const hash = bytesToHex(keccak_256(utf8ToBytes(lower)));
  return [...lower].every((digit, i) => digits[i] === (hash[i] >= "8" ? digit.toUpperCase() : digit));
}

/** What `addressBytes` expected in place of this text.
 * @param {string} text */
function expectedOf(text) {
  if (ETHEREUM_FORM.test(text)) return "an address with a valid checksum (EIP-55); a digit may be mistyped";
  if (text.startsWith("0x")) return "an address with 40 hex digits after 0x";
  if (text.startsWith("sr1")) return "an address of an account or contract, not of a rollup";
  if (!/^(tz|KT1)/.test(text)) return "an address: tz, KT1 or 0x";
  return text.length === 36 ? "an address with a valid checksum; a character may be mistyped" : "an address of 36 characters";
}

/** @param {string} address @param {string} name of the argument */
export function addressBytes(address, name = "address") {
  if (typeof address === "string" && ETHEREUM_FORM.test(address) && hasValidCase(address.slice(2))) {
    return hexToBytes(ETHEREUM_TAG + address.slice(2));
  }
  for (const [prefix, before, after] of TEZOS_FORMS) {
    const hash = readBase58(address, prefix, 20);
    if (hash) return hexToBytes(before + bytesToHex(hash) + after);
  }
  const text = typeof address === "string" ? address : "";
  throw badArgument(name, expectedOf(text), text.length > 44 ? "a longer text" : address); // which could be a secret key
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

/** For bytes from a rollup, which may be an account of a kind that Tezos has added since.
 * @param {Uint8Array} bytes */
export function addressOrHex(bytes) {
  try {
    return addressText(bytes);
  } catch {
    return bytesToHex(bytes);
  }
}

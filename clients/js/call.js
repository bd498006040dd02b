// Wallet calls: what a wallet signs, and the transaction that carries the signature. docs/spec/formats.md#wallet-calls.

import { bytesToHex, concatBytes, hexToBytes, utf8ToBytes } from "@noble/hashes/utils.js";

/** @typedef {import("./index.js").Scheme} Scheme */

/** The fields that a sender signs. `expires` is in seconds since 1970, or NEVER.
 * @typedef {{ rollup: string, action: string, nonce: bigint, expires: number, maxFee: bigint, version: 1 | 2 }} Call */

export const NEVER = 0;
export const LIFETIME_MS_MAX = 86_400_000; // the kernel takes a call that expires later only through L1

const MAGIC = utf8ToBytes("DSC");
const SECP256K1_ORDER = 0xfffffffffffffffffffffffffffffffebaaedce6af48a03bbfd25e8cd0364141n;

/** @type {Scheme[]} In the order of their bytes. */
export const SCHEMES = ["tz1", "tz2", "tz3", "ethereum"];
// For each scheme: 5 bytes of header, the signer, 20 bytes of numbers and the signature.
const SIZES = [[32, 64], [33, 64], [33, 64], [20, 65]];
const ACTION_OFFSETS = SIZES.map(([signer, signature]) => 5 + signer + 20 + signature);

/** @param {number | bigint} value @param {number} size */
const bigEndian = (value, size) => hexToBytes(value.toString(16).padStart(2 * size, "0"));

/** @param {Call} call */
const expiryOf = ({ expires }) => (expires === NEVER ? "never" : new Date(expires * 1000).toISOString().replace(".000", ""));

/** @param {Uint8Array} transaction */
export const isCall = (transaction) => MAGIC.every((byte, i) => transaction[i] === byte) && [1, 2].includes(transaction[MAGIC.length]);

/** Empty unless it is a wallet call.
 * @param {Uint8Array} transaction */
export function actionOf(transaction) {
  const start = ACTION_OFFSETS[transaction[MAGIC.length + 1]];
  return isCall(transaction) && start ? new TextDecoder().decode(transaction.subarray(start)) : "";
}

/** Of a wallet call, in milliseconds since 1970.
 * @param {Uint8Array} transaction */
export function expiryMsOf(transaction) {
  const start = 5 + SIZES[transaction[MAGIC.length + 1]][0] + 8;
  return 1000 * parseInt(bytesToHex(transaction.subarray(start, start + 4)), 16);
}

/** A packed Micheline string. Temple and Kukai show it as text only if the hex is in lower case.
 * @param {Call} call */
export function payloadOf(call) {
  const { rollup, maxFee, nonce, action } = call;
  const text = call.version === 1
    ? `Tezos Signed Message: rollup ${rollup}, expires ${expiryOf(call)}, max fee ${maxFee}, nonce ${nonce}: ${action}`
    : `Tezos Signed Message: ${action}\n\nExpires: ${expiryOf(call)}\nMax fee: ${maxFee}\nDSN rollup: ${rollup}\nNonce: ${nonce}`;
  return `0501${bytesToHex(concatBytes(bigEndian(text.length, 4), utf8ToBytes(text)))}`;
}

/** EIP-712, without the domain's type, which ethers and viem derive.
 * @param {Call} call */
export function typedDataOf(call) {
  const { action, rollup, maxFee, nonce } = call;
  const fields = { action: "string", rollup: "string", expires: "string", maxFee: "uint64", nonce: "uint64" };
  return {
    domain: { name: "DSN", version: String(call.version) },
    types: { Call: Object.entries(fields).map(([name, type]) => ({ name, type })) },
    primaryType: "Call",
    message: { action, rollup, expires: expiryOf(call), maxFee, nonce },
  };
}

/** The one form of a secp256k1 signature that the kernel accepts. Hardware signers also give the higher s, and a v of 0 or 1.
 * @param {Scheme} scheme @param {Uint8Array} signature */
export function normalized(scheme, signature) {
  if (scheme !== "tz2" && scheme !== "ethereum") return signature;
  const s = BigInt(`0x${bytesToHex(signature.subarray(32, 64))}`);
  const isHigh = s > SECP256K1_ORDER / 2n && s < SECP256K1_ORDER;
  const result = concatBytes(signature.subarray(0, 32), bigEndian(isHigh ? SECP256K1_ORDER - s : s, 32));
  if (scheme === "tz2") return result;
  const v = signature[64];
  if (![0, 1, 27, 28].includes(v)) throw new TypeError(`signer: expected a signature whose v is 27, 28, 0 or 1, got ${v}`);
  return concatBytes(result, Uint8Array.of(27 + ((v % 27) ^ Number(isHigh)))); // negating s mirrors the point that v names
}

/** Without a signature it has zeros there, which only a dry run accepts.
 * @param {Call} call @param {{ scheme: Scheme, key: Uint8Array }} account @param {Uint8Array} signature */
export function encodeCall(call, { scheme, key }, signature = new Uint8Array(scheme === "ethereum" ? 65 : 64)) {
  return concatBytes(MAGIC, Uint8Array.of(call.version, SCHEMES.indexOf(scheme)), key, bigEndian(call.nonce, 8),
    bigEndian(call.expires, 4), bigEndian(call.maxFee, 8), signature, utf8ToBytes(call.action));
}

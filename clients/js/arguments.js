// Checks the arguments of the rollup client. Each error is a TypeError that says what was expected.

import { hexToBytes } from "@noble/hashes/utils.js";

/** @param {string} name @param {string} expected @param {unknown} value */
export function badArgument(name, expected, value) {
  const isShown = ["string", "number", "bigint"].includes(typeof value);
  const got = typeof value === "string" ? JSON.stringify(value.slice(0, 70)) : isShown ? value : typeof value;
  return new TypeError(`${name}: expected ${expected}, got ${got}`);
}

/** @param {string} name @param {unknown} value @param {RegExp} pattern @param {string} expected */
export function textArgument(name, value, pattern, expected) {
  if (typeof value !== "string" || !pattern.test(value)) throw badArgument(name, expected, value);
  return value;
}

/** @param {string} name @param {unknown} value @param {bigint} min @param {bigint} max */
export function integerArgument(name, value, min, max) {
  const integer = typeof value === "number" && Number.isSafeInteger(value) ? BigInt(value) : value;
  if (typeof integer !== "bigint" || integer < min || integer > max) {
    throw badArgument(name, `an integer from ${min} to ${max}`, value);
  }
  return integer;
}

/** @param {string} name @param {unknown} value */
export function durationArgument(name, value) {
  if (typeof value !== "number" || !(value >= 0)) throw badArgument(name, "a number of milliseconds", value);
  return value;
}

/** A misspelt option would be ignored, even one that pins the rollup.
 * @template {object} T
 * @param {T} options @param {string[]} names */
export function checkOptions(options, names) {
  if (Object.prototype.toString.call(options) !== "[object Object]") throw badArgument("options", "an object", options);
  const unknown = Object.keys(options).find((name) => !names.includes(name));
  if (unknown !== undefined) throw new TypeError(`no option ${JSON.stringify(unknown.slice(0, 70))}; expected ${names.join(", ") || "none"}`);
  return options;
}

/** For one exchange.
 * @param {unknown} value */
export function timeoutArgument(value = 15_000) {
  if (typeof value !== "number" || !(value > 0)) throw badArgument("timeoutMs", "a number of milliseconds above 0", value);
  return value;
}

/** @template T
 * @param {string} name @param {T} value */
export function functionArgument(name, value) {
  if (value !== undefined && typeof value !== "function") throw badArgument(name, "a function", value);
  return value;
}

/** @param {unknown} value */
export function signalArgument(value) {
  if (value !== undefined && !(value instanceof AbortSignal)) throw badArgument("signal", "an AbortSignal", value);
  return value;
}

/** Returns a copy, so that every resend has the same bytes.
 * @param {string} name @param {unknown} value */
export function bytesArgument(name, value) {
  if (value instanceof Uint8Array) return Uint8Array.from(value);
  return hexToBytes(textArgument(name, value, /^(0x)?([0-9a-f]{2})*$/i, "a Uint8Array or hex").replace(/^0x/i, ""));
}

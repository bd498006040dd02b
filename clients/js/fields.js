// The fields of a table's keys and values: as JavaScript values, as stored bytes, and as the API's JSON. Stored bytes are hex
// here, because hex sorts as they do. rollup-kernel/application/tables.h lists the types.

import { bytesToHex, hexToBytes, utf8ToBytes } from "@noble/hashes/utils.js";
import { addressBytes, addressText } from "./address.js";
import { badArgument } from "./arguments.js";
import { expect } from "./outcome.js";
import { TOKEN_BYTES, tokenBytes, tokenText } from "./tokens.js";

/** @import { Field, FieldValue, Fields } from "./index.js" */

export const NAME = /^[\w-]{1,24}$/;
const DECIMALS_MAX = 38;
const NUMBER_SIZES = new Map(Object.entries({ u8: 1, u16: 2, u32: 4, u64: 8, u128: 16, i64: 8, tez: 8, time: 8 }));
const SIZES = new Map([...NUMBER_SIZES, ["bool", 1], ["address", 22], ["token", TOKEN_BYTES]]);
const UTF8 = new TextDecoder("utf-8", { fatal: true, ignoreBOM: true });
/** Names that promises, JSON, frameworks and test libraries look for in any object. */
const PROBED = /^(then|toJSON|length|inspect|nodeType|tagName|hasAttribute|asymmetricMatch|[^A-Za-z0-9].*)$/;

/** @param {string} name @param {string} type @returns {Field} */
export function parseField(name, type) {
  const [, number, decimals] = /^(u8|u16|u32|u64|u128|i64)\.(\d+)$/.exec(type) ?? [];
  const [, sized, length] = /^(text|bytes)(\d+)$/.exec(type) ?? [];
  const kind = number ?? sized ?? type;
  const field = { name, type, kind, size: SIZES.get(kind) ?? Number(length), decimals: Number(decimals ?? 0) };
  expect(typeof name === "string" && NAME.test(name) && field.size > 0 && field.size <= 255 && field.decimals <= DECIMALS_MAX,
    `a field of a type that this client knows, got ${`${name}: ${type}`.slice(0, 60)}`);
  return field;
}

/** @param {Field[]} fields */
export const digitsOf = (fields) => fields.reduce((sum, { size }) => sum + 2 * size, 0);

/** @param {Field[]} fields */
const namesOf = (fields) => fields.map(({ name }) => name).join(", ");

/** The number whose stored bytes are zeros.
 * @param {Field} field */
const minimumOf = ({ kind }) => (kind === "i64" ? -(2n ** 63n) : 0n);

// ---- from stored bytes ----------------------------------------------------------------------------

/** @param {Field} field @param {string} hex */
function decodeNumber(field, hex) {
  const units = BigInt(`0x${hex}`) + minimumOf(field);
  if (field.decimals === 0) return units;
  const digits = String(units < 0n ? -units : units).padStart(field.decimals + 1, "0");
  return `${units < 0n ? "-" : ""}${digits.slice(0, -field.decimals)}.${digits.slice(-field.decimals)}`;
}

/** Up to the first zero. As in the API, each byte that is no part of a character becomes U+FFFD.
 * @param {Uint8Array} bytes */
function decodeText(bytes) {
  let text = "";
  for (let at = 0; at < bytes.length && bytes[at] !== 0; ) {
    const length = Math.max(Math.clz32(~bytes[at] << 24), 1); // the first byte's leading ones
    try {
      text += UTF8.decode(bytes.subarray(at, at + length));
      at += length;
    } catch {
      text += "\ufffd";
      at++;
    }
  }
  return text;
}

/** @param {Field} field @param {string} hex @returns {FieldValue} */
function decode(field, hex) {
  if (NUMBER_SIZES.has(field.kind)) return decodeNumber(field, hex);
  if (field.kind === "bool") return hex !== "00";
  const bytes = hexToBytes(hex);
  if (field.kind === "bytes") return bytes;
  if (field.kind === "text") return decodeText(bytes);
  try {
    return field.kind === "token" ? tokenText(bytes) : /^01.*(?!00)..$/.test(hex) ? hex : addressText(bytes);
  } catch {
    return hex;
  }
}

/** The first fields, as many as `hex` has.
 * @param {Field[]} fields @param {string} hex @returns {[Field, string][]} */
function split(fields, hex) {
  let at = 0;
  return fields.flatMap((field) => (at < hex.length ? [/** @type {[Field, string]} */ ([field, hex.slice(at, (at += 2 * field.size))])] : []));
}

/** A misspelt field must not read as undefined, which `?? 0n` would turn into a wrong balance.
 * @param {[string, FieldValue][]} entries @returns {Fields} */
function guarded(entries) {
  return new Proxy(Object.fromEntries(entries), {
    get(fields, name) {
      if (typeof name === "symbol" || name in fields || PROBED.test(name)) return Reflect.get(fields, name);
      throw new TypeError(`no field "${name}"; expected ${Object.keys(fields).join(", ") || "none, because the table is a set"}`);
    },
  });
}

/** @param {Field[]} fields @param {string} hex */
export const decodeFields = (fields, hex) => guarded(split(fields, hex).map(([field, part]) => [field.name, decode(field, part)]));

/** The first fields of a key, as the API takes them.
 * @param {Field[]} fields @param {string} hex */
export const keyTexts = (fields, hex) => split(fields, hex).map(([field, part]) => (field.kind === "bytes" ? part : String(decode(field, part))));

// ---- to stored bytes ------------------------------------------------------------------------------

/** @param {Field} field @param {unknown} value */
function encodeNumber(field, value) {
  const { name, size, decimals } = field;
  const isExact = typeof value === "bigint" || typeof value === "string" || Number.isSafeInteger(value);
  const [, whole, fraction = ""] = (isExact && /^(-?\d{1,39})(?:\.(?=\d{1,99}$)(\d*?)0*)?$/.exec(String(value))) || [];
  const stored = whole && fraction.length <= decimals ? BigInt(whole + fraction.padEnd(decimals, "0")) - minimumOf(field) : -1n;
  if (stored >= 0n && stored < 256n ** BigInt(size)) return stored.toString(16).padStart(2 * size, "0");
  const [low, high] = ["00", "ff"].map((byte) => decodeNumber(field, byte.repeat(size)));
  throw badArgument(name, `${decimals ? `a string with at most ${decimals} decimals` : "an integer"} from ${low} to ${high}`, value);
}

/** Throws a TypeError that names the field.
 * @param {Field} field @param {unknown} value */
function encode(field, value) {
  const { name, kind, size } = field;
  if (NUMBER_SIZES.has(kind)) return encodeNumber(field, value);
  if (kind === "bool") {
    if (typeof value !== "boolean") throw badArgument(name, "true or false", value);
    return value ? "01" : "00";
  }
  if (kind === "bytes") {
    if (!(value instanceof Uint8Array) || value.length !== size) throw badArgument(name, `a Uint8Array of ${size} bytes`, value);
    return bytesToHex(value);
  }
  if (typeof value !== "string") throw badArgument(name, `a string for ${field.type}`, value);
  if (kind === "text") {
    const bytes = utf8ToBytes(value);
    if (bytes.length > size || decodeText(bytes) !== value) throw badArgument(name, `at most ${size} bytes of UTF-8 without a zero`, value);
    return bytesToHex(bytes).padEnd(2 * size, "0");
  }
  if (value.length === 2 * size && /^[0-9a-f]*$/.test(value)) return value;
  return bytesToHex(kind === "address" ? addressBytes(value, name) : tokenBytes(value, name));
}

/** `given` has the key's first fields: one value, an array of values, or an object by name.
 * @param {string} argument @param {Field[]} fields @param {unknown} given @param {boolean} isWhole */
export function encodeKey(argument, fields, given, isWhole) {
  let values = Array.isArray(given) ? given : [given];
  if (Object.prototype.toString.call(given) === "[object Object]") {
    const named = new Map(Object.entries(Object(given)));
    const unknown = [...named.keys()].find((name) => !fields.some((field) => field.name === name));
    if (unknown !== undefined) throw new TypeError(`${argument}: no field "${unknown.slice(0, 30)}" in the key; expected ${namesOf(fields)}`);
    values = fields.slice(0, named.size).map(({ name }) => {
      if (!named.has(name)) throw new TypeError(`${argument}: ${name} is missing; expected the first fields of ${namesOf(fields)}`);
      return named.get(name);
    });
  }
  if (values.length > fields.length || (isWhole && values.length < fields.length)) {
    throw badArgument(argument, `${isWhole ? "all" : "the first"} fields of ${namesOf(fields)}`, values.length);
  }
  return Array.from(values, (value, i) => encode(fields[i], value)).join("");
}

// ---- from the API's JSON --------------------------------------------------------------------------

/** @param {Field} field @param {any} said @returns {FieldValue} */
function readValue(field, said) {
  const expected = `${field.type} for ${field.name}, got ${JSON.stringify(said)?.slice(0, 60)}`;
  if (NUMBER_SIZES.has(field.kind)) {
    // A number with other decimals shows that the type has changed since it was read.
    expect((String(said).split(".")[1] ?? "").length === field.decimals, expected);
    return decodeNumber(field, encodeNumber(field, said === 2 ** 53 ? BigInt(said) : said)); // exact, although not "safe"
  }
  expect(field.kind === "bool" ? typeof said === "boolean" : typeof said === "string", expected);
  return field.kind === "bytes" ? hexToBytes(encode(field, hexToBytes(said))) : said;
}

/** @param {Field[]} fields @param {any} said */
export function readFields(fields, said) {
  expect(Object.keys(said).length === fields.length, `the fields ${namesOf(fields)}`);
  return guarded(fields.map((field) => [field.name, readValue(field, said[field.name])]));
}

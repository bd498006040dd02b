// Quint values that depend on the bits of a circuit.
//
//   {kind: 'bool', bit}
//   {kind: 'atom', bits}     an integer or a string: a bit for each value that it can have; exactly one is true
//   {kind: 'set', bits}      a bit for each element that it can have
//   {kind, parts}            a 'list', 'tuple', 'record' or 'map': its keys do not depend on any bit
//
// A plain value is JSON in Quint's trace format, ITF. Its key is its text, in which sets, maps and records are sorted.
import {FALSE, TRUE, all, and, any, iff, isConstant, ite, not, or} from './circuit.mjs';

export const bool = bit => ({kind: 'bool', bit});

function withBits(kind, pairs) {
  const bits = new Map();
  for (const [key, bit] of pairs) if (bit !== FALSE) bits.set(key, or(bits.get(key) ?? FALSE, bit));
  if (kind === 'atom' && bits.size === 1) bits.set([...bits.keys()][0], TRUE);
  return {kind, bits};
}

export const atom = pairs => withBits('atom', pairs);
export const set = pairs => withBits('set', pairs);
export const compound = (kind, pairs) => ({kind, parts: new Map(pairs)});
export const sequence = (kind, values) => compound(kind, values.entries());
export const mapParts = (value, change) => compound(value.kind, [...value.parts].map(([key, v]) => [key, change(v, key)]));

export function constant(plain) {
  if (typeof plain === 'boolean') return bool(plain ? TRUE : FALSE);
  if (typeof plain !== 'object') return atom([[plain, TRUE]]);
  if (Array.isArray(plain)) return sequence('list', plain.map(constant));
  if ('#tup' in plain) return sequence('tuple', plain['#tup'].map(constant));
  if ('#set' in plain) return set(plain['#set'].map(element => [keyOf(constant(element)), TRUE]));
  if ('#map' in plain) return compound('map', plain['#map'].map(([key, v]) => [keyOf(constant(key)), constant(v)]));
  return compound('record', Object.entries(plain).map(([name, v]) => [name, constant(v)]));
}

const parsed = new Map();
export function fromKey(key) {
  if (!parsed.has(key)) parsed.set(key, constant(JSON.parse(key)));
  return parsed.get(key);
}

function compoundKey(value, texts) {
  const keys = [...value.parts.keys()];
  if (value.kind === 'list') return `[${texts}]`;
  if (value.kind === 'tuple') return `{"#tup":[${texts}]}`;
  if (value.kind === 'map') return `{"#map":[${keys.map((key, i) => `[${key},${texts[i]}]`).sort()}]}`;
  return `{${keys.map((name, i) => `"${name}":${texts[i]}`).sort()}}`;
}

const setKey = keys => `{"#set":[${keys.sort()}]}`;

function fixed(bit) {
  if (!isConstant(bit)) throw new Error('this value must not depend on a choice or on the state');
  return bit === TRUE;
}

// The key of the value when `read` tells the bits.
export function keyOf(value, read = fixed) {
  if (value.kind === 'bool') return String(read(value.bit));
  if (value.parts) return compoundKey(value, [...value.parts.values()].map(part => keyOf(part, read)));
  const present = [...value.bits].filter(([, bit]) => read(bit)).map(([key]) => key);
  return value.kind === 'set' ? setKey(present) : JSON.stringify(present[0]);
}

export const plainOf = (value, read) => JSON.parse(keyOf(value, read));

// Every way to take one [text, bit] of each list, as [texts, bit].
const product = lists => lists.reduce((ways, list) =>
  ways.flatMap(([texts, a]) => list.map(([text, b]) => [[...texts, text], and(a, b)])).filter(([, bit]) => bit !== FALSE),
[[[], TRUE]]);

// [key, bit] for each value that it can have.
export function cases(value) {
  if (value.kind === 'bool') return [['false', not(value.bit)], ['true', value.bit]].filter(([, bit]) => bit !== FALSE);
  if (value.kind === 'atom') return [...value.bits].map(([plain, bit]) => [JSON.stringify(plain), bit]);
  if (value.parts) return product([...value.parts.values()].map(cases)).map(([texts, bit]) => [compoundKey(value, texts), bit]);
  return product([...value.bits].map(([key, bit]) => [[key, bit], [null, not(bit)]]))
    .map(([keys, bit]) => [setKey(keys.filter(key => key !== null)), bit]);
}

export const bitOf = (value, key) => value.bits.get(key) ?? FALSE;
export const bothKeys = (a, b) => [...new Set([...a.bits.keys(), ...b.bits.keys()])];

export function partOf(value, key) {
  if (!value.parts.has(key)) throw new Error(`the ${value.kind} may lack the key ${key}`);
  return value.parts.get(key);
}

function requireSameKeys(a, b) {
  if (a.kind !== b.kind || a.parts.size !== b.parts.size) throw new Error(`two ${a.kind}s here must have equal sizes`);
}

export function equal(a, b) {
  if (a.kind === 'bool') return iff(a.bit, b.bit);
  if (a.kind === 'atom') return any([...a.bits].map(([plain, bit]) => and(bit, bitOf(b, plain))));
  if (a.kind === 'set') return all(bothKeys(a, b).map(key => iff(bitOf(a, key), bitOf(b, key))));
  requireSameKeys(a, b);
  return all([...a.parts].map(([key, part]) => equal(part, partOf(b, key))));
}

export function merge(condition, a, b) {
  if (a === b || condition === TRUE) return a;
  if (condition === FALSE) return b;
  if (a.kind === 'bool') return bool(ite(condition, a.bit, b.bit));
  if (a.bits) return withBits(a.kind, bothKeys(a, b).map(key => [key, ite(condition, bitOf(a, key), bitOf(b, key))]));
  requireSameKeys(a, b);
  return mapParts(a, (part, key) => merge(condition, part, partOf(b, key)));
}

// The value of the one [value, bit] whose bit is true.
export const select = options => options.slice(1).reduce((rest, [value, bit]) => merge(bit, value, rest), options[0][0]);

// `count` bits of which exactly one is true, from a binary number of fresh bits. The last stands for all higher numbers.
export function oneHot(count, fresh) {
  const digits = Array.from({length: Math.ceil(Math.log2(count))}, () => fresh());
  const bits = Array.from({length: count - 1}, (_, i) => all(digits.map((digit, d) => (i >> d & 1 ? digit : not(digit)))));
  return {digits, bits: [...bits, not(any(bits))]};
}

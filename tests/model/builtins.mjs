// The operators of Quint that the model uses, on the values of values.mjs. A lambda is a JavaScript function.
import {FALSE, TRUE, all, and, any, ite, not, or} from './circuit.mjs';
import {atom, bitOf, bool, bothKeys, cases, compound, constant, equal, fromKey, keyOf, mapParts, merge, partOf, plainOf, select,
  sequence, set} from './values.mjs';

const pairs = (a, b) => [...a.bits].flatMap(([x, p]) => [...b.bits].map(([y, q]) => [x, y, and(p, q)]));

const arithmetic = operation => (a, b) => atom(pairs(a, b).map(([x, y, bit]) => {
  const result = operation(x, y);
  if (!Number.isSafeInteger(result)) throw new Error(`the operands may be ${x} and ${y}`);
  return [result, bit];
}));

function comparison(holds) {
  return (a, b) => {
    const ways = pairs(a, b);
    const good = ways.filter(([x, y]) => holds(x, y));
    return bool(good.length === ways.length ? TRUE : any(good.map(([, , bit]) => bit)));
  };
}

const iadd = arithmetic((x, y) => x + y);
const elements = s => [...s.bits].map(([key, bit]) => [fromKey(key), bit]);
const items = list => [...list.parts.values()];
const span = (from, to) => Array.from({length: to - from}, (_, i) => from + i);
const combine = operation => (a, b) => set(bothKeys(a, b).map(key => [key, operation(bitOf(a, key), bitOf(b, key))]));
const fold = (s, first, next) => elements(s).reduce((sum, [element, bit]) => merge(bit, next(sum, element), sum), first);

function setBy(map, key, change) {
  const chosen = new Map(cases(key));
  for (const text of chosen.keys()) partOf(map, text);
  return mapParts(map, (part, text) => (chosen.has(text) ? merge(chosen.get(text), change(part), part) : part));
}

// The keys of a set that does not depend on any bit.
export const fixedKeys = s => plainOf(s)['#set'].map(element => JSON.stringify(element));

export const builtins = {
  eq: (a, b) => bool(equal(a, b)),
  neq: (a, b) => bool(not(equal(a, b))),
  not: a => bool(not(a.bit)),

  iadd,
  isub: arithmetic((x, y) => x - y),
  imul: arithmetic((x, y) => x * y),
  idiv: arithmetic((x, y) => Math.trunc(x / y)),
  imod: arithmetic((x, y) => x % y),
  iuminus: a => atom([...a.bits].map(([x, bit]) => [0 - x, bit])),
  ilt: comparison((x, y) => x < y),
  ilte: comparison((x, y) => x <= y),
  igt: comparison((x, y) => x > y),
  igte: comparison((x, y) => x >= y),

  Set: (...values) => set(values.flatMap(cases)),
  to: (a, b) => constant({'#set': span(plainOf(a), plainOf(b) + 1)}),
  tuples: (a, b) => set(pairs(a, b).map(([x, y, bit]) => [keyOf(sequence('tuple', [fromKey(x), fromKey(y)])), bit])),
  powerset: s => set(fixedKeys(s).reduce((subsets, key) => subsets.flatMap(keys => [keys, [...keys, [key, TRUE]]]), [[]])
    .map(keys => [keyOf(set(keys)), TRUE])),
  contains: (s, value) => bool(any(cases(value).map(([key, bit]) => and(bit, bitOf(s, key))))),
  union: combine(or),
  intersect: combine(and),
  exclude: combine((a, b) => and(a, not(b))),
  subseteq: (a, b) => bool(all([...a.bits].map(([key, bit]) => or(not(bit), bitOf(b, key))))),
  size: s => fold(s, constant(0), count => iadd(count, constant(1))),
  filter: (s, keeps) => set([...s.bits].map(([key, bit]) => [key, and(bit, keeps(fromKey(key)).bit)])),
  map: (s, image) => set(elements(s).flatMap(([e, bit]) => cases(image(e)).map(([key, is]) => [key, and(bit, is)]))),
  exists: (s, holds) => bool(any(elements(s).map(([e, bit]) => ite(bit, holds(e).bit, FALSE)))),
  forall: (s, holds) => bool(all(elements(s).map(([e, bit]) => ite(bit, holds(e).bit, TRUE)))),
  fold,

  mapBy: (s, image) => compound('map', fixedKeys(s).map(key => [key, image(fromKey(key))])),
  keys: map => set([...map.parts.keys()].map(key => [key, TRUE])),
  get: (map, key) => select(cases(key).map(([text, bit]) => [partOf(map, text), bit])),
  set: (map, key, value) => setBy(map, key, () => value),
  setBy,

  Tup: (...values) => sequence('tuple', values),
  item: (tuple, position) => partOf(tuple, plainOf(position) - 1),
  Rec: (...args) => compound('record', span(0, args.length / 2).map(i => [plainOf(args[2 * i]), args[2 * i + 1]])),
  field: (record, name) => partOf(record, [...name.bits.keys()][0]),
  with: (record, name, value) => compound('record', [...record.parts, [plainOf(name), value]]),

  List: (...values) => sequence('list', values),
  range: (a, b) => constant(span(plainOf(a), plainOf(b))),
  length: list => constant(list.parts.size),
  indices: list => constant({'#set': [...list.parts.keys()]}),
  nth: (list, index) => select([...index.bits].map(([i, bit]) => [partOf(list, i), bit])),
  append: (list, value) => sequence('list', [...items(list), value]),
  slice: (list, from, to) => sequence('list', span(plainOf(from), plainOf(to)).map(i => partOf(list, i))),
  select: (list, keeps) => sequence('list', items(list).filter(item => plainOf(keeps(item)))),
  foldl: (list, first, next) => items(list).reduce((sum, item) => next(sum, item), first),
};
